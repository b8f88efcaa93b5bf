import type { Entry } from '../../../src/raft/core/entry.ts';
import type { Member } from '../../../src/raft/core/membership.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import { decodeMembers } from '../../../src/raft/driver/members-payload.ts';
import type { History } from './history.ts';
import { BrokenInvariant, type Invariant } from './invariant.ts';
import type { NodeRecord } from './node-record.ts';

/** The indexes of the `members` entries in a core's log, oldest first, and the base index of that log. */
const membershipIndexesOf = new WeakMap<Raft, { readonly base: number; readonly indexes: number[] }>();

/**
 * A node uses the latest membership in its log, committed or not, or else that of its snapshot (dissertation
 * §4.1). At most one membership entry in a log is uncommitted.
 */
export const membershipFromLog: Invariant = {
  name: 'The Latest Membership In The Log Is In Force',
  stepped(history, record, core) {
    // A snapshot may have replaced the log without any entry being appended.
    const isSame = record.core === core && membershipIndexesOf.get(core)?.base === record.base;
    if (record.changedFrom === 0 && isSame) return;
    const indexes = membershipIndexesIn(record, core);
    const last = indexes.at(-1) ?? null;
    const payload =
      last === null
        ? payloadBelow(history, core.log.firstIndex)
        : core.log.entryAt(last as Entry['index']).payload;
    const expected = payload === null ? '' : describePayload(payload);
    const found = describeMembers(core.membership.members);
    if (found !== expected)
      throw new BrokenInvariant(
        this.name,
        `${record.id} goes by ${found}, and entry ${last} of its log says ${expected}`,
      );
    const uncommitted = indexes.filter(
      (index) => index > Math.max(history.committed.length, core.commitIndex),
    );
    if (uncommitted.length > 1)
      throw new BrokenInvariant(
        'One Change At A Time',
        `the log of ${record.id} has changes of the membership at ${uncommitted.join(' and ')}, none of them committed`,
      );
  },
};

const describeMembers = (members: readonly Member[]): string =>
  members.map(({ id, role, folderId }) => `${id} ${role} ${folderId}`).join();

/** A copy of the payload that was decoded last. Nearly every step needs the same one again. */
let lastDecoded: { readonly payload: Buffer; readonly description: string } | null = null;

function describePayload(payload: Uint8Array): string {
  if (lastDecoded === null || !lastDecoded.payload.equals(payload)) {
    const description = describeMembers(decodeMembers(payload).members);
    lastDecoded = { payload: Buffer.from(payload), description };
  }
  return lastDecoded.description;
}

function membershipIndexesIn({ changedFrom, base }: NodeRecord, core: Raft): readonly number[] {
  const { firstIndex, lastIndex } = core.log;
  const known = membershipIndexesOf.get(core)?.indexes;
  const from = known === undefined || changedFrom === 0 ? firstIndex : Math.max(changedFrom, firstIndex);
  const indexes = (known ?? []).filter((index) => index < from && index > base);
  for (let index = from; index <= lastIndex; index += 1)
    if (core.log.entryAt(index as Entry['index']).kind === 'members') indexes.push(index);
  membershipIndexesOf.set(core, { base, indexes });
  return indexes;
}

function payloadBelow({ memberships, committed }: History, firstIndex: number): Uint8Array | null {
  const latest = memberships.findLast(({ index }) => index < firstIndex);
  return committed[(latest?.index ?? 0) - 1]?.entry.payload ?? null;
}
