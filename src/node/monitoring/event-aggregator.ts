import type { Raft } from '../../raft/core/raft.ts';
import type { RaftEvent } from '../../raft/driver/node-status.ts';
import type { Spread, StreamMeters, StreamTraffic } from '../../status/cluster-events.ts';
import type { Message } from '../../raft/core/messages.ts';

interface AggregatorParts {
  readonly nowMs: () => number;
  readonly core: () => Raft | null;
  /** The applied index when measuring starts. */
  readonly appliedIndex: number;
  readonly countCommands: (payload: Uint8Array) => number;
}

/**
 * Aggregates the Raft events that are too frequent to send individually on a node's `/events` stream. The
 * stream instead sends a periodic sample, which reads and resets `meters` and `traffic`. The aggregator
 * exists only while the stream has subscribers.
 */
export class EventAggregator {
  readonly meters: Meters;
  readonly traffic = new Traffic();
  /** The time of each peer's last message. */
  readonly heardAtMs = new Map<string, number>();
  readonly #parts: AggregatorParts;
  #appliedIndex: number;
  #committedAtMs: number | null = null;

  constructor(parts: AggregatorParts) {
    this.#parts = parts;
    this.#appliedIndex = parts.appliedIndex;
    this.meters = new Meters(parts.nowMs(), parts.core()?.commitIndex ?? 0);
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** When the commit index last grew. */
  get committedAtMs(): number | null {
    return this.#committedAtMs;
  }

  measure(event: RaftEvent): void {
    switch (event.kind) {
      case 'sent':
        this.traffic.sent(event.to, event.message);
        return;
      case 'received':
        this.heardAtMs.set(event.from, this.#parts.nowMs());
        return;
      case 'persist':
        this.#onAppended(event);
        return;
      case 'persisted':
        this.meters.synced(event.tookMs);
        return;
      case 'commit':
        this.#committedAtMs = this.#parts.nowMs();
        this.meters.committed(event.index, this.#committedAtMs);
        return;
      case 'applied':
        this.#appliedIndex = event.to;
        return;
      case 'snapshot-installed':
        this.#appliedIndex = event.index;
        return;
      case 'role-changed':
        if (event.role !== 'leader') this.meters.onSteppedDown();
        return;
      default:
    }
  }

  #onAppended({ entries }: Extract<RaftEvent, { kind: 'persist' }>): void {
    const last = entries.at(-1);
    if (last === undefined) return;

    const { core, countCommands, nowMs } = this.#parts;
    let commands = 0;
    for (const { kind, payload } of entries) if (kind === 'commands') commands += countCommands(payload);
    this.meters.appended(last.index, commands, core()?.role === 'leader' ? 'leader' : 'other', nowMs());
  }
}

/** The maximum number of uncommitted appends that are tracked. It is only reached when nothing commits. */
const MAX_PENDING_APPENDS = 1_000;

/** Measures rates, commit latency and disk latency between two samples. */
class Meters {
  #periodStartMs: number;
  /** The commands that were appended in this period. */
  #commands = 0;
  /** The entries that were committed in this period. */
  #committed = 0;
  #commitIndex: number;
  /** The last index and the time of each uncommitted append of this leader. */
  #pendingAppends: { readonly index: number; readonly atMs: number }[] = [];
  #commitLatencies: number[] = [];
  #syncLatencies: number[] = [];

  constructor(nowMs: number, commitIndex: number) {
    this.#periodStartMs = nowMs;
    this.#commitIndex = commitIndex;
  }

  appended(lastIndex: number, commands: number, role: 'leader' | 'other', nowMs: number): void {
    this.#commands += commands;
    if (role === 'leader' && this.#pendingAppends.length < MAX_PENDING_APPENDS)
      this.#pendingAppends.push({ index: lastIndex, atMs: nowMs });
  }

  committed(index: number, nowMs: number): void {
    this.#committed += Math.max(0, index - this.#commitIndex);
    this.#commitIndex = Math.max(this.#commitIndex, index);

    const nowCommitted = this.#pendingAppends.filter((append) => append.index <= index);
    if (nowCommitted.length === 0) return;
    this.#commitLatencies.push(...nowCommitted.map(({ atMs }) => nowMs - atMs));
    this.#pendingAppends = this.#pendingAppends.slice(nowCommitted.length);
  }

  /** Stops timing the pending appends, because this node is no longer the leader. */
  onSteppedDown(): void {
    this.#pendingAppends = [];
  }

  synced(tookMs: number): void {
    this.#syncLatencies.push(tookMs);
  }

  /** Returns the measurements, and resets them. */
  take(nowMs: number): StreamMeters {
    const result: StreamMeters = {
      overMs: roundToTenths(nowMs - this.#periodStartMs),
      commands: this.#commands,
      committed: this.#committed,
      commitMs: spreadOf(this.#commitLatencies),
      syncMs: spreadOf(this.#syncLatencies),
    };

    this.#periodStartMs = nowMs;
    this.#commands = 0;
    this.#committed = 0;
    this.#commitLatencies = [];
    this.#syncLatencies = [];
    return result;
  }
}

/** Returns the median and the maximum (`most`); null if there are no values. */
function spreadOf(values: readonly number[]): Spread | null {
  const sorted = [...values].sort((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)];
  const max = sorted.at(-1);
  return median === undefined || max === undefined
    ? null
    : { median: roundToTenths(median), most: roundToTenths(max) };
}

const roundToTenths = (ms: number): number => Math.round(ms * 10) / 10;

/**
 * Counts the messages sent to each node between two samples, by kind (`what`). There may be thousands per
 * second, and the cluster page animates only a few.
 */
class Traffic {
  #counts = new Map<string, Pick<StreamTraffic, 'to' | 'what'> & { messages: number; entries: number }>();

  sent(to: string, message: Message): void {
    const what = trafficKind(message);
    if (what === null) return;

    const key = `${what} ${to}`;
    let count = this.#counts.get(key);
    if (count === undefined) {
      count = { to, what, messages: 0, entries: 0 };
      this.#counts.set(key, count);
    }

    count.messages += 1;
    if (message.kind === 'append-entries') count.entries += message.entries.length;
  }

  /** Returns the counts, and resets them. */
  take(): readonly StreamTraffic[] {
    const result = [...this.#counts.values()];
    this.#counts = new Map();
    return result;
  }
}

/** Null for election messages, which are sent as individual events. */
function trafficKind(message: Message): StreamTraffic['what'] | null {
  switch (message.kind) {
    case 'heartbeat':
      return 'heartbeat';
    case 'append-entries':
      return 'append';
    case 'append-entries-accepted':
    case 'heartbeat-response':
      return 'answer';
    case 'append-entries-rejected':
      return 'rejected';
    case 'read-index-request':
    case 'read-index-response':
      return 'other';
    case 'request-vote':
    case 'request-vote-response':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'timeout-now':
      return null;
    default:
      return message satisfies never;
  }
}
