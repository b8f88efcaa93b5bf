import type { Effect } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { NodeId } from '../core/ids.ts';
import type { Input } from '../core/input.ts';
import { votersOf, type ReadMembership } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';
import type { ObservedState, CoreStart, CoreStep } from './observed-state.ts';
import type { TraceLine, TraceStep } from './trace-file.ts';

/** One line of a trace, without its node and state. */
interface TraceEvent {
  readonly name: string;
  readonly [field: string]: unknown;
}

/**
 * Turns the steps of Raft cores into a trace, which lists a run's events for `TraceChecker` to verify. A step
 * becomes one line for its input (the `cause`), and one for each effect. The format follows etcd's traces,
 * and is documented in test/simulation/trace/README.md. `nid` is always a node's name.
 */
export class Tracer {
  readonly #readMembership: ReadMembership;
  readonly #toNodeName: (server: NodeId) => NodeId;
  readonly #lastStates = new Map<string, ObservedState>();
  #steps = 0;

  /**
   * `toNodeName` turns a server ID, which is a node's name plus the ID of its data folder, into the name. A
   * trace has only names, but a core's votes and memberships may hold server IDs.
   */
  constructor(readMembership: ReadMembership, toNodeName = (server: NodeId): NodeId => server) {
    this.#readMembership = readMembership;
    this.#toNodeName = toNodeName;
  }

  /** Traces the start of a node. */
  start(nid: string, { observed, confs, ...start }: CoreStart): TraceStep {
    const namedConfs = confs.map(({ index, voters }) => ({ index, voters: voters.map(this.#toNodeName) }));
    return this.#buildStep(nid, observed, {
      name: 'InitState',
      ...start,
      baseTerm: observed.baseTerm,
      confs: namedConfs,
    });
  }

  /** Traces a crash. Returns null if the node was not running. */
  crash(nid: string, why: string): TraceStep | null {
    const observed = this.#lastStates.get(nid);
    const step = observed === undefined ? null : this.#buildStep(nid, observed, { name: 'Crash', why });
    this.#lastStates.delete(nid);
    return step;
  }

  /**
   * Traces a step in this order: cause, state changes, sent messages. Returns null for a tick or request that
   * had no effect.
   */
  step(nid: string, { input, effects, after }: CoreStep): TraceStep | null {
    const before = this.#lastStates.get(nid) ?? after;

    // The order of a trace differs from that of the effects, so each kind has its own pass.
    const events: TraceEvent[] = [];
    for (const { role, term, reason } of effectsOfKind(effects, 'role-changed'))
      events.push({ name: EVENT_FOR_ROLE[role], ofTerm: term, reason });
    for (const persist of effectsOfKind(effects, 'persist'))
      events.push(...this.#writeEvents(persist, before, after));
    if (after.commit > before.commit) events.push({ name: 'Commit', from: before.commit, to: after.commit });
    for (const send of effectsOfKind(effects, 'send')) events.push(sendEvent(nid, send));
    for (const { id, index } of effectsOfKind(effects, 'read-ready'))
      events.push({ name: 'ReadReady', readId: id, index });

    const hadNoEffect = events.length === 0 && isSameState(before, after);
    if (hadNoEffect && !ALWAYS_TRACED.has(input.kind)) return null;

    const voters = input.kind === 'snapshot-received' ? this.#votersIn(input.meta.members) : {};
    return this.#buildStep(nid, after, { ...inputEvent(nid, input), ...voters }, events);
  }

  /**
   * Returns the events for one `persist` effect: the log changes, then the write itself. `ticket` is the
   * write's sequence number, and `keep` is the last index that stays in the log before the new entries.
   */
  #writeEvents(
    effect: Extract<Effect, { kind: 'persist' }>,
    before: ObservedState,
    after: ObservedState,
  ): TraceEvent[] {
    const { ticket, hardState, reset, truncateFrom, entries } = effect;
    const events: TraceEvent[] = [];
    if (reset !== null) events.push({ name: 'InstallSnapshot', index: reset.index, logTerm: reset.term });

    if (truncateFrom !== null || entries.length > 0) {
      const lastIndexBefore = reset?.index ?? before.log;
      events.push({
        name: after.role === 'leader' ? 'Replicate' : 'Append',
        keep: truncateFrom === null ? lastIndexBefore : truncateFrom - 1,
        entries: entries.map((entry) => ({
          ...summarizeEntry(entry),
          ...(entry.kind === 'members' ? this.#votersIn(entry.payload) : {}),
        })),
      });
    }

    if (hardState === null) return [...events, { name: 'Persist', ticket }];
    const { term, votedFor } = hardState;
    const vote = votedFor === null ? null : this.#toNodeName(votedFor);
    return [...events, { name: 'Persist', ticket, hardState: { term, vote } }];
  }

  #votersIn(payload: Uint8Array): { readonly voters: readonly NodeId[] } {
    return { voters: votersOf(this.#readMembership(payload)) };
  }

  /** Builds a step's lines. A step is atomic, so every line carries the state after the whole step. */
  #buildStep(
    nid: string,
    observed: ObservedState,
    cause: TraceEvent,
    events: readonly TraceEvent[] = [],
  ): TraceStep {
    this.#steps += 1;
    this.#lastStates.set(nid, observed);

    const { term, vote, commit, role, leader, log, durable, base, standing, voters } = observed;
    const common = {
      step: this.#steps,
      nid,
      state: { term, vote, commit },
      role,
      leader,
      log,
      durable,
      base,
      standing,
    };

    const lineOf = (event: TraceEvent): TraceLine => ({ ...common, conf: [voters, []], ...event });
    return { nid, cause: lineOf(cause), events: events.map(lineOf) };
  }
}

const effectsOfKind = <Kind extends Effect['kind']>(effects: readonly Effect[], kind: Kind) =>
  effects.filter((effect): effect is Extract<Effect, { kind: Kind }> => effect.kind === kind);

/** The inputs that are traced even if they had no visible effect. */
const ALWAYS_TRACED = new Set<Input['kind']>([
  'receive',
  'read',
  'persisted',
  'snapshot-taken',
  'snapshot-received',
]);

const isSameState = (a: ObservedState, b: ObservedState): boolean =>
  a.term === b.term && a.vote === b.vote && a.commit === b.commit && a.role === b.role && a.log === b.log;

/** Returns the first event of a step, which describes its input. */
function inputEvent(node: string, input: Input): TraceEvent {
  switch (input.kind) {
    case 'tick':
      return { name: 'Tick' };
    case 'receive': {
      const { from, message } = input;
      return {
        name: `Receive${MESSAGE_NAMES[message.kind]}`,
        msg: { from, to: node, ...traceFields(message) },
      };
    }
    case 'arriving':
      return { name: 'Arriving', from: input.from };
    case 'propose':
      return { name: 'ClientRequest', count: input.proposals.length };
    case 'hurry':
      return { name: 'Hurry', to: input.to };
    case 'persisted':
      return { name: 'Ready', ticket: input.ticket };
    case 'read':
      return { name: 'ReadRequest', readId: input.id };
    case 'transfer':
      return { name: 'TransferRequest', to: input.to };
    case 'change-members':
      return { name: 'ChangeMembersRequest' };
    case 'snapshot-taken':
      return { name: 'SnapshotTaken', index: input.meta.index, dropUpTo: input.dropUpTo };
    case 'snapshot-received':
      return {
        name: 'ReceiveSnapshot',
        from: input.from,
        ofTerm: input.term,
        index: input.meta.index,
        logTerm: input.meta.term,
      };
    case 'snapshot-not-sent':
      return { name: 'SnapshotNotSent', to: input.to };
    case 'log-reads-stalled':
      return { name: 'LogReadsStalled' };
    case 'guests':
      return { name: 'Guests', ids: input.ids };
    case 'leader-suspected':
      return { name: 'LeaderSuspected', suspected: input.leader };
    default:
      return input satisfies never;
  }
}

function sendEvent(node: string, { to, message }: Extract<Effect, { kind: 'send' }>): TraceEvent {
  return { name: `Send${MESSAGE_NAMES[message.kind]}`, msg: { from: node, to, ...traceFields(message) } };
}

const EVENT_FOR_ROLE = {
  follower: 'BecomeFollower',
  'pre-candidate': 'BecomePreCandidate',
  candidate: 'BecomeCandidate',
  leader: 'BecomeLeader',
} as const;

const MESSAGE_NAMES: Readonly<Record<Message['kind'], string>> = {
  'request-vote': 'RequestVoteRequest',
  'request-vote-response': 'RequestVoteResponse',
  'pre-vote': 'PreVoteRequest',
  'pre-vote-response': 'PreVoteResponse',
  'append-entries': 'AppendEntriesRequest',
  'append-entries-accepted': 'AppendEntriesResponse',
  'append-entries-rejected': 'AppendEntriesResponse',
  heartbeat: 'HeartbeatRequest',
  'heartbeat-response': 'HeartbeatResponse',
  'read-index-request': 'ReadIndexRequest',
  'read-index-response': 'ReadIndexResponse',
  'timeout-now': 'TimeoutNow',
};

const summarizeEntry = ({ term, index, kind }: Entry) => ({ term, index, kind });

/** The message's fields under the names that the traces of etcd's specification use. */
function traceFields(message: Message): object {
  const { kind: type, term } = message;
  switch (message.kind) {
    case 'request-vote':
      return {
        type,
        term,
        logTerm: message.lastLogTerm,
        index: message.lastLogIndex,
        isTransfer: message.reason === 'transfer',
      };
    case 'pre-vote':
      return {
        type,
        term,
        nextTerm: message.nextTerm,
        logTerm: message.lastLogTerm,
        index: message.lastLogIndex,
      };
    case 'request-vote-response':
      return { type, term, reject: !message.granted };
    case 'pre-vote-response':
      return { type, term, nextTerm: message.nextTerm, reject: !message.granted };
    case 'append-entries':
      return {
        type,
        term,
        logTerm: message.prevLogTerm,
        index: message.prevLogIndex,
        entries: message.entries.map(summarizeEntry),
        commit: message.leaderCommit,
      };
    case 'append-entries-accepted':
      return { type, term, index: message.matchIndex, reject: false };
    case 'append-entries-rejected':
      return { type, term, index: message.prevLogIndex, reject: true, rejectHint: message.conflictIndex };
    case 'heartbeat':
      return { type, term, commit: message.commitIndex, readSeq: message.readSeq };
    case 'heartbeat-response':
      return { type, term, readSeq: message.readSeq };
    case 'read-index-request':
      return { type, term, readId: message.id };
    case 'read-index-response':
      return { type, term, readId: message.id, index: message.readIndex, reject: message.readIndex === null };
    case 'timeout-now':
      return { type, term };
    default:
      return message satisfies never;
  }
}
