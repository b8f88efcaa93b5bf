import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { CommittedCommand, IncarnationChange, NodeId, ReadId } from '../../../src/base/ordered-log.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { decodeVersions } from '../../../src/raft/driver/versions.ts';
import type { HardState } from '../../../src/raft/core/effect.ts';
import { nodeOf } from '../../../src/raft/driver/node-core.ts';
import type { LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';
import { History } from '../invariants/history.ts';
import type { NodeRecord } from '../invariants/node-record.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { NodeProcess } from '../world/node-process.ts';
import type { World } from '../world/world.ts';
import { LogSessions } from './driver/log-sessions.ts';
import { RareEventCounter } from './rare-event-counter.ts';
import { ReferenceLog, type Executed } from './reference-log.ts';
import { sameResult } from './same-result.ts';

/** The state of a core when it was last observed. */
type Seen = Readonly<Pick<Raft, 'term' | 'role'>> & {
  readonly vote: NodeId | null;
  readonly commit: number;
  readonly log: number;
};

/**
 * Checks the events on the nodes against Raft's invariants, and against the reference model, which executes
 * the same log.
 */
export class Checker {
  readonly history: History;
  readonly reference: ReferenceLog;
  readonly census = new RareEventCounter();
  // What the checks of the drivers (`driver/`) share between nodes and processes.
  readonly sessions: LogSessions;
  /** What became of each direct command, by its serial number. */
  readonly directCommandFates = new Map<number, string>();
  readonly #world: World;
  /** How many of the model's executed items each process has applied. */
  readonly #applied = new Map<NodeHost, number>();
  /** By node and read ID, how many items were known to be executed when the read was requested. */
  readonly #reads = new Map<string, number>();
  readonly #seen = new Map<NodeHost, Seen>();
  readonly #hashAt = new Map<number, { readonly hash: string; readonly node: string }>();

  constructor(world: World) {
    this.#world = world;
    this.reference = new ReferenceLog(() => world.calendar.nowMs);
    const limits = { ...world.settings.raft, segmentBytes: world.settings.segmentBytes };
    this.history = new History(world.allIds, limits, (entry) => {
      if (entry.kind === 'version') this.#assertReadByAll(entry);
      this.reference.take(entry);
    });
    this.sessions = new LogSessions(this.history, limits.submitter);
  }

  /** How many of the model's executed items this node has applied. */
  appliedBy(host: NodeHost): number {
    return this.#applied.get(host) ?? 0;
  }

  /** The callbacks through which a node's process reports its disk writes, reads and applied commands. */
  eventsOf(host: NodeHost) {
    const { history } = this;
    return {
      recovered: (found: RecoveredLog, folderId: string) => {
        const log = withNode(found);
        this.#applied.set(host, 0);
        const { term, votedFor: vote } = log.hardState;
        this.#seen.delete(host);
        for (const key of this.#reads.keys()) if (key.startsWith(`${host.id}#`)) this.#reads.delete(key);
        const entries = log.base.index + log.entries.length;
        this.#world.record({ kind: 'started', node: host.id, entries, term, vote });
        history.started(host.id, log, folderId);
      },
      issued: (batch: LogBatch) => history.issued(host.id, withNode(batch)),
      durable: (batch: LogBatch) => {
        history.madeDurable(host.id, withNode(batch));
        const { durable, durableState } = history.record(host.id);
        this.#world.record({
          kind: 'durable',
          node: host.id,
          upTo: durable.length,
          term: durableState?.term ?? 0,
        });
      },
      readAsked: (id: ReadId) => {
        this.#reads.set(`${host.id}#${id}`, this.#world.clientOracle.known);
        this.#world.helloOracle.readAsked(host.id, id);
      },
      readSafe: (id: ReadId) => this.#readSafe(host, id),
      commandApplied: (command: CommittedCommand, result: ChatResult, hash: string) =>
        this.#commandApplied(host, command, result, hash),
      incarnationApplied: (change: IncarnationChange, hash: string) =>
        this.#incarnationApplied(host, change, hash),
      behaviourApplied: (version: number, hash: string) => this.#behaviourApplied(host, version, hash),
    };
  }

  /** Checks that a node that installed a snapshot has the reference state for that index, and reports it. */
  installed(host: NodeHost, process: NodeProcess, index: number): void {
    const hash = process.machine.stateHash();
    const ordinal = this.reference.ordinalAt(index);
    this.#applied.set(host, ordinal);
    this.history.record(host.id).appliedIndex = index;
    const last = this.reference.executed[ordinal - 1];
    const known = last?.hash ?? hash;
    if (known !== hash)
      throw new BrokenInvariant(
        'A Snapshot Is The State At Its Index',
        `${host.id} has installed a snapshot of everything up to ${index}, and its state is ${hash}, where a machine without faults has ${known}`,
      );
    this.#compareState(host, process);
  }

  /** Checks a node after it has processed one event. */
  stepped(host: NodeHost, process: NodeProcess, core: Raft): void {
    const record = this.history.record(host.id);
    if (core.commitIndex > record.appliedIndex) this.#compareState(host, process);
    this.observe(host, core);
    const hasMore = core.commitIndex > record.commitIndex;
    this.history.stepped(host.id, core);
    if (this.#world.eventLog.hasListener && (hasMore || record.changedFrom > 0)) this.#showLog(record);
  }

  #showLog({ id: node, changedFrom, log, commitIndex: commit }: NodeRecord): void {
    const keep = changedFrom > 0 ? changedFrom - 1 : log.length;
    const terms = log.slice(keep).map(({ term }) => term);
    this.#world.eventLog.notifyListener(this.#world.nowUs, { kind: 'log', node, keep, terms, commit });
  }

  /** Logs the changes in the core since it was last observed. */
  observe(host: NodeHost, core: Raft): void {
    const { term, votedFor: vote, commitIndex: commit, role } = core;
    const log = core.log.lastIndex;
    const seen = this.#seen.get(host);
    const isSame =
      seen?.term === term &&
      seen.vote === vote &&
      seen.commit === commit &&
      seen.role === role &&
      seen.log === log;
    if (isSame) return;
    this.#seen.set(host, { term, vote, commit, role, log });
    const appended = role === 'leader' && seen !== undefined && log > seen.log ? log - seen.log : 0;
    this.#world.record({ kind: 'core', node: host.id, term, vote, commit, role, log, appended });
    if (commit <= (seen?.commit ?? 0)) return;
    this.#world.record({ kind: 'committed', node: host.id, index: commit, term });
    host.triggerCrash('commit-advanced');
  }

  /** Checks that a read includes every command that was acknowledged before it was requested. */
  #readSafe(host: NodeHost, id: ReadId): void {
    const key = `${host.id}#${id}`;
    const floor = this.#reads.get(key) ?? 0;
    this.#reads.delete(key);
    this.#world.helloOracle.readSafe(host.id, id);
    const applied = this.#applied.get(host) ?? 0;
    if (applied < floor)
      throw new BrokenInvariant(
        'Linearizable Reads',
        `${host.id} may be read after ${applied} commands, though ${floor} were known to be done when the read was asked for`,
      );
  }

  /**
   * Checks that nodes at the same applied index have the same chat state and write the same format version.
   */
  #compareState(host: NodeHost, process: NodeProcess): void {
    const { appliedIndex, stateHash, versions } = process.node.status();
    const hash = `${stateHash}, written in version ${versions.writes}`;
    this.history.record(host.id).appliedIndex = appliedIndex;
    const known = this.#hashAt.get(appliedIndex);
    if (known === undefined) this.#hashAt.set(appliedIndex, { hash, node: host.id });
    else if (known.hash !== hash)
      throw new BrokenInvariant(
        'Equal Applied Index, Equal State',
        `at index ${appliedIndex} ${known.node} has ${known.hash} and ${host.id} has ${hash}`,
      );
  }

  #commandApplied(host: NodeHost, command: CommittedCommand, result: ChatResult, hash: string): void {
    const expected = this.#next(host, `command ${command.index}`);
    const isSame =
      expected.kind === 'command' &&
      expected.index === command.index &&
      expected.node === command.node &&
      expected.incarnation === command.incarnation;
    if (!isSame)
      throw new BrokenInvariant(
        'Commands Are Applied Once, In Order',
        `${host.id} applies a command of ${command.node} (incarnation ${command.incarnation}) of entry ${command.index}, where the log has ${describeExecuted(expected)}`,
      );
    this.#world.record({ kind: 'applied', node: host.id, ordinal: expected.ordinal, what: result.kind });
    if (!sameResult(expected.result, result))
      throw new BrokenInvariant(
        'Results Equal The Reference Model',
        `${host.id}, entry ${expected.index}: ${JSON.stringify(expected.command?.body)} came to ${JSON.stringify(result)}, and the model says ${JSON.stringify(expected.result)}`,
      );
    this.#compareHash(host, expected, hash);
  }

  #incarnationApplied(host: NodeHost, change: IncarnationChange, hash: string): void {
    const expected = this.#next(host, `incarnation ${change.index}`);
    const isSame =
      expected.kind === 'incarnation' &&
      expected.index === change.index &&
      expected.node === change.node &&
      expected.incarnation === change.incarnation;
    if (!isSame)
      throw new BrokenInvariant(
        'Commands Are Applied Once, In Order',
        `${host.id} begins incarnation ${change.incarnation} of ${change.node} with entry ${change.index}, where the log has ${describeExecuted(expected)}`,
      );
    this.#compareHash(host, expected, hash);
  }

  /** Checks that every member's release supports a newly committed version. */
  #assertReadByAll({ index, payload }: Entry): void {
    const { writes, behaviour } = decodeVersions(payload);
    const members = this.history.memberships.at(-1)?.members ?? [];
    const old = members.filter(({ id }) => {
      const { reads, behaviour: newest } = this.#world.host(id).release.program;
      return reads.highest < writes || newest < behaviour;
    });
    if (old.length > 0)
      throw new BrokenInvariant(
        'A Version Is Raised When All Read It',
        `entry ${index} raises it to ${writes}, and ${old.map(({ id }) => id).join(' and ')} read no such thing`,
      );
  }

  #behaviourApplied(host: NodeHost, version: number, hash: string): void {
    const expected = this.#next(host, `version ${version} of the rules`);
    if (expected.kind !== 'behaviour' || expected.version !== version)
      throw new BrokenInvariant(
        'Commands Are Applied Once, In Order',
        `${host.id} goes by version ${version} of the rules, where the log has ${expected.kind} in entry ${expected.index}`,
      );
    this.#compareHash(host, expected, hash);
  }

  /** The item that this node must apply next, according to the model. Advances the node's position. */
  #next(host: NodeHost, what: string): Executed {
    const core = host.process?.node.core ?? null;
    if (core !== null) this.history.noteCommitted(host.id, core);
    const position = this.#applied.get(host) ?? 0;
    this.#applied.set(host, position + 1);
    const expected = this.reference.executed[position];
    if (expected === undefined)
      throw new BrokenInvariant(
        'Commands Are Applied Once, In Order',
        `${host.id} applies ${what}, but the committed log holds nothing more to apply`,
      );
    return expected;
  }

  #compareHash(host: NodeHost, expected: Executed, hash: string): void {
    if (expected.hash !== hash)
      throw new BrokenInvariant(
        'Equal Applied Index, Equal State',
        `after entry ${expected.index} ${host.id} has the state ${hash}, and a machine without faults has ${expected.hash}`,
      );
  }
}

function describeExecuted(executed: Executed): string {
  const { kind, index } = executed;
  if (executed.kind === 'behaviour') return `version ${executed.version} of the rules in entry ${index}`;
  return `${kind} of ${executed.node} (incarnation ${executed.incarnation}) of entry ${index}`;
}

/** On disk, a vote names a node and its folder. This reduces it to the node ID. */
function withNode<T extends { readonly hardState: HardState | null }>(written: T): T {
  const { hardState } = written;
  if (hardState === null || hardState.votedFor === null) return written;
  return { ...written, hardState: { ...hardState, votedFor: nodeOf(hardState.votedFor) } };
}
