import { logIndex, term, type LogIndex, type Term } from '../../../src/raft/core/ids.ts';
import type { VotingStatus } from '../../../src/raft/core/membership.ts';
import type { LogPosition } from '../../../src/raft/core/snapshot-meta.ts';
import type { HardState } from '../../../src/raft/core/effect.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { seededRandom, type Random } from '../../../src/raft/core/random.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { sealEntry } from '../../../src/raft/codec/entries-and-messages.ts';
import type { DiskLogStore, LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';
import { openLog } from '../../../src/raft/storage/log-writer.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

export const FOLDER_ID = '000102030405060708090a0b0c0d0e0f';

/** The contents of a log, in a form that `toEqual` can compare. */
export interface LogContents {
  readonly hardState: HardState;
  /** The position before the first entry, as "index@term". */
  readonly base: string;
  readonly entries: readonly string[];
}

export const LOG_START: LogPosition = { index: logIndex(0), term: term(0) };

export const EMPTY_LOG: LogContents = {
  hardState: { term: term(0), votedFor: null, standing: 'voting' },
  base: '0@0',
  entries: [],
};

export const contentsOf = (log: Pick<RecoveredLog, 'hardState' | 'base' | 'entries'>): LogContents => ({
  hardState: log.hardState,
  base: `${log.base.index}@${log.base.term}`,
  entries: log.entries.map(formatEntry),
});

/** Each expected state lists all entries again, so their texts are cached. */
const entryTexts = new WeakMap<Entry, string>();

function formatEntry(entry: Entry): string {
  const { index, term, kind, bytes } = entry;
  const text = entryTexts.get(entry) ?? `${index}@${term} ${kind} ${Buffer.from(bytes).toString('base64')}`;
  entryTexts.set(entry, text);
  return text;
}

function randomPayload(random: Random, maxBytes: number): Uint8Array {
  const payload = new Uint8Array(random.below(maxBytes));
  for (let at = 0; at < payload.length; at += 1) payload[at] = random.below(256);
  return payload;
}

export const entryOf = (
  index: number,
  inTerm: number,
  payload: Uint8Array | string = `entry ${index}`,
): Entry =>
  sealEntry(term(inTerm), logIndex(index), {
    kind: 'commands',
    clusterTimeMs: index * 10,
    payload: typeof payload === 'string' ? new TextEncoder().encode(payload) : payload,
  });

export const hardStateOf = (
  inTerm: number,
  votedFor: string | null,
  votingStatus: VotingStatus = 'voting',
): HardState => ({
  term: term(inTerm),
  votedFor: votedFor === null ? null : nodeId(votedFor),
  standing: votingStatus,
});

export const positionOf = (index: number, inTerm: number): LogPosition => ({
  index: logIndex(index),
  term: term(inTerm),
});

export const batchOf = (fields: {
  readonly hardState?: HardState;
  readonly reset?: LogPosition;
  readonly truncateFrom?: number;
  readonly entries?: readonly Entry[];
}): LogBatch => ({
  hardState: fields.hardState ?? null,
  reset: fields.reset ?? null,
  truncateFrom: fields.truncateFrom === undefined ? null : logIndex(fields.truncateFrom),
  entries: fields.entries ?? [],
});

/**
 * A test fixture for a log on a simulated disk. It records every appended batch and every acknowledgement.
 */
export class LogFixture {
  readonly disk = new SimDisk();
  readonly alarms: string[] = [];
  readonly failures: string[] = [];
  /** The expected contents: first those recovered by `open`, then one state for each appended batch. */
  states: LogContents[] = [EMPTY_LOG];
  /** The number of batches confirmed as durable since `open`. */
  acknowledged = 0;
  recovered: RecoveredLog | null = null;
  readonly #segmentBytes: number;
  readonly #random: Random;
  #store: DiskLogStore | null = null;
  #base = LOG_START;
  #entries: readonly Entry[] = [];
  #hardState: HardState = EMPTY_LOG.hardState;

  constructor(segmentBytes = 8192, seed = 1) {
    this.#segmentBytes = segmentBytes;
    this.#random = seededRandom(seed);
  }

  get store(): DiskLogStore {
    if (this.#store === null) throw new Error('the log is not open');
    return this.#store;
  }

  /**
   * Opens the log as a newly started process would, given where its snapshot ends. Throws whatever `openLog`
   * throws.
   */
  open(snapshot: LogPosition | null = null): RecoveredLog {
    this.#store = null;
    const { recovered, store } = openLog({
      disk: this.disk,
      folderId: FOLDER_ID,
      pastFolderIds: [],
      snapshot,
      segmentBytes: this.#segmentBytes,
      randomBytes: (count) => Uint8Array.from({ length: count }, () => this.#random.below(256)),
      onAlarm: (alarm) => this.alarms.push(alarm),
      onFailure: (error) => this.failures.push(error.code),
    });
    this.#store = store;
    this.recovered = recovered;
    this.states = [contentsOf(recovered)];
    this.acknowledged = 0;
    this.#base = recovered.base;
    this.#entries = recovered.entries;
    this.#hardState = recovered.hardState;
    return recovered;
  }

  append(batch: LogBatch): void {
    if (batch.reset !== null) this.#base = batch.reset;
    const before = batch.reset === null ? this.#entries : [];
    const from = batch.truncateFrom;
    const kept = from === null ? before : before.filter(({ index }) => index < from);
    this.#entries = [...kept, ...batch.entries];
    this.#hardState = batch.hardState ?? this.#hardState;
    this.states.push(contentsOf({ hardState: this.#hardState, base: this.#base, entries: this.#entries }));
    const number = this.states.length - 1;
    this.store.append(batch, () => {
      if (number !== this.acknowledged + 1) throw new Error(`batch ${number} was acknowledged out of order`);
      this.acknowledged = number;
    });
  }

  /** Appends each batch, and completes its writes and its durability mark. */
  appendDurably(...batches: readonly LogBatch[]): void {
    for (const batch of batches) {
      this.append(batch);
      this.disk.completeAll();
      this.store.markEnd();
      this.disk.completeAll();
    }
  }

  /**
   * A random batch that a Raft core could request next: a vote, a truncation, and entries smaller than
   * `maxPayload` bytes.
   */
  randomBatch(random: Random, maxPayload: number): LogBatch {
    const current = this.#hardState.term;
    const hardState =
      random.below(4) === 0 ? hardStateOf(current + 1, ['n1', 'n2', null][random.below(3)] ?? null) : null;
    const last = this.#base.index + this.#entries.length;
    const cut =
      random.below(5) === 0 && this.#entries.length > 0
        ? last - random.below(Math.min(this.#entries.length, 4))
        : null;
    const first = cut ?? last + 1;

    // A leader also sends entries of earlier terms, so they may be older than those that they replace.
    // The terms do not draw from `random`, whose sequence the recorded scenarios rely on.
    const newestTerm: Term = hardState?.term ?? current;
    let inTerm: number = (this.#entries.find(({ index }) => index === first - 1) ?? this.#base).term;
    const entries = Array.from({ length: random.below(4) }, (_, i) => {
      inTerm += this.#random.below(newestTerm - inTerm + 1);
      return entryOf(first + i, inTerm, randomPayload(random, maxPayload));
    });

    const truncateFrom: LogIndex | null = cut === null ? null : logIndex(cut);
    return { hardState, reset: null, truncateFrom, entries };
  }
}
