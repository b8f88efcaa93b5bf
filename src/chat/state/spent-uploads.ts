/*
 * The uploads that each account has sent recently, from version 7 of the rules on. They ensure that an upload
 * is sent at most once.
 *
 * The state remembers the ID of a sent file, and refuses it a second time. It cannot remember all IDs for
 * good, so the upload's ticket (its signed permission) has the cluster time of its issue. A ticket is refused
 * once it is so old that the state may have dropped its file's ID. No wall clock takes part.
 */

import { DAY_MS } from '../../base/units.ts';
import { account, digest, list, whole, withMemoryCost, type ValueOf } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import { record } from '../schema/record.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from './chat-state.ts';
import { ExpiryIndex } from './containers/expiry-index.ts';
import type { StoredTables } from './containers/stored-tables.ts';

/** A ticket permits an upload for 12 hours, and the upload can be sent for 12 more. */
export const SPENT_FOR_MS = DAY_MS;
/** The most IDs that are kept for one account. Each new one rehashes them all. */
export const MAX_SPENT = 100;

/** The IDs that an account has sent, oldest first, each with the cluster time of its command. */
const SpentIds = record(
  'spentIds',
  { item: 36, fact: 44, bytes: 400 },
  { account, files: list(withMemoryCost(80, group('spentId', { id: digest, sentMs: whole }))) },
);
type SpentIds = ValueOf<typeof SpentIds>;

/** The cluster time from which no ticket of the record's files is valid. */
const expiryOf = ({ files }: SpentIds): number => (files.at(-1)?.sentMs ?? 0) + SPENT_FOR_MS;

/** The `SpentIds` of all accounts. Without `forget`, a record outlives its account until it expires. */
export class SpentUploads {
  readonly #table;
  readonly #expiry;

  constructor(tables: StoredTables) {
    this.#table = tables.of(SpentIds, (it) => it.account);
    this.#expiry = new ExpiryIndex(this.#table, expiryOf);
  }

  has(sender: AccountIndex, id: string): boolean {
    return this.#filesOf(sender).some((it) => it.id === id);
  }

  /**
   * Whether a ticket that was issued at `clusterMs` must be refused at `atMs`, because its file may have been
   * sent, and its ID dropped since.
   */
  isTooOld(sender: AccountIndex, clusterMs: number, atMs: number): boolean {
    // An ID is dropped a day after it was sent, or when `MAX_SPENT` newer ones follow it. So a dropped ID was
    // sent at least a day ago, or no later than the oldest ID of a full list. A ticket is issued before its
    // file is sent, so a ticket that is newer than both times cannot belong to a dropped ID.
    const oldestOfFullList = this.#filesOf(sender).at(-MAX_SPENT);
    return clusterMs <= Math.max(atMs - SPENT_FOR_MS, oldestOfFullList?.sentMs ?? -1);
  }

  add(sender: AccountIndex, ids: readonly string[], atMs: number): void {
    const kept = this.#filesOf(sender).filter(({ sentMs }) => sentMs > atMs - SPENT_FOR_MS);
    const files = [...kept, ...ids.map((id) => ({ id, sentMs: Math.floor(atMs) }))];
    this.#table.set({ account: sender, files: files.slice(-MAX_SPENT) });
  }

  /** Drops the record of a deleted account, whose tickets no other account can use. */
  forget(sender: AccountIndex): void {
    this.#table.delete(sender);
  }

  /** Whether any record has expired. */
  hasExpired(atMs: number): boolean {
    return this.#expiry.hasExpired(atMs);
  }

  /** Removes a bounded number of expired records. */
  expire(atMs: number): void {
    for (const it of this.#expiry.expired(atMs)) this.#table.delete(it.account);
  }

  #filesOf(sender: AccountIndex): SpentIds['files'] {
    return this.#table.get(sender)?.files ?? [];
  }
}

/** Records that the account has sent these uploads. */
export function spendUploads(
  { spentUploads, atMs }: ChatState,
  { sender, ids }: { sender: AccountIndex; ids: readonly string[] },
): void {
  spentUploads.add(sender, ids, atMs);
}
