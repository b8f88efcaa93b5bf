import { observedStateOf, captureCoreStart } from '../../../../src/raft/checker/observed-state.ts';
import { TraceChecker } from '../../../../src/raft/checker/trace-checker.ts';
import type { TraceStep } from '../../../../src/raft/checker/trace-file.ts';
import { Tracer } from '../../../../src/raft/checker/tracer.ts';
import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { logIndex, type NodeId, type Term } from '../../../../src/raft/core/ids.ts';
import type { Input } from '../../../../src/raft/core/input.ts';
import type { Member } from '../../../../src/raft/core/membership.ts';
import type { Message } from '../../../../src/raft/core/messages.ts';
import type { RaftOptions } from '../../../../src/raft/core/options.ts';
import { seededRandom } from '../../../../src/raft/core/random.ts';
import type { SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import { NodeCore, nodeOf } from '../../../../src/raft/driver/node-core.ts';
import {
  aligned,
  withoutLastEntries,
  diskOf,
  EMPTY_DISK,
  withoutUpTo,
  withSnapshot,
  withWrite,
  type Disk,
} from './disk.ts';
import { command } from './entries.ts';
import { folderOf, membersPayload, readMembership } from './memberships.ts';
import { effectsOf, optionsOf, type EffectOf, type ServerSetup } from './server.ts';

/** A message or a whole snapshot in transit between two nodes. */
export interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message | { readonly kind: 'snapshot'; readonly term: Term; readonly meta: SnapshotMeta };
}

/**
 * An envelope with the folder generations of both ends when it was sent. A node with another generation never
 * receives it.
 */
interface SentEnvelope extends Envelope {
  readonly fromGeneration: number;
  readonly toGeneration: number;
}

interface Node {
  core: NodeCore;
  readonly setup: ServerSetup;
  disk: Disk;
  /** Writes that were requested but have not completed. */
  writes: EffectOf<'persist'>[];
  up: boolean;
  /** Starts at 1, and increases each time the node's data folder is replaced or loses data. */
  generation: number;
  /** For each peer, the folder generation that this node is connected to. */
  readonly peerGenerations: Map<NodeId, number>;
}

/** Several Raft cores, with a network and disks that the test controls. */
export class Cluster {
  readonly ids: readonly NodeId[];
  readonly effects: Array<{ readonly node: NodeId; readonly effect: Effect }> = [];
  inTransit: SentEnvelope[] = [];
  /** If true, writes complete at once. Otherwise they wait for `save`. */
  autoCompleteWrites = true;
  /** Decides which messages are delivered. The others are lost. */
  delivers: (envelope: Envelope) => boolean = () => true;
  readonly #nodes: ReadonlyMap<NodeId, Node>;
  readonly #tracer = new Tracer(readMembership, nodeOf);
  #checker: TraceChecker | null = null;
  #lastSeed = 0;

  constructor(ids: readonly NodeId[], setup: (id: NodeId) => ServerSetup = () => ({})) {
    this.ids = ids;
    this.#nodes = new Map(ids.map((id) => [id, this.#newNode({ members: ids, ...setup(id), id })]));
  }

  /** Checks every later step against the rules of the Raft paper. Call it before the first step. */
  checkSteps(): void {
    this.#checker = new TraceChecker('complete');
    for (const id of this.ids)
      this.#check(() => this.#tracer.start(id, captureCoreStart(this.core(id), 'new')));
  }

  core(id: NodeId): NodeCore {
    return this.#node(id).core;
  }

  isUp(id: NodeId): boolean {
    return this.#node(id).up;
  }

  /** The contents of a node's disk, whether or not the node is up. */
  disk(id: NodeId): Disk {
    return this.#node(id).disk;
  }

  /** Whether a node's disk holds this entry, in its log or in its snapshot. */
  holds(id: NodeId, entry: Entry): boolean {
    const { snapshot, base, log } = this.#node(id).disk;
    return entry.index <= (snapshot?.index ?? 0) || log[entry.index - base.index - 1] === entry;
  }

  get leaders(): readonly NodeId[] {
    return this.ids.filter((id) => this.isUp(id) && this.core(id).role === 'leader');
  }

  step(id: NodeId, input: Input): readonly Effect[] {
    const node = this.#node(id);
    if (!node.up) return [];
    const { ticksUntilDue, transferTarget } = node.core;
    const effects = node.core.step(input);
    this.#check(() => this.#tracer.step(id, { input, effects, after: observedStateOf(node.core) }));
    const hasActed = effects.length > 0 || node.core.transferTarget !== transferTarget;
    if (input.kind === 'tick' && ticksUntilDue > 1 && hasActed)
      throw new Error(`${id} acted on a tick, but had said that nothing is due for ${ticksUntilDue}`);
    for (const effect of effects) {
      this.effects.push({ node: id, effect });
      if (effect.kind === 'send') this.#send(id, effect.to, effect.message);
      if (effect.kind === 'send-snapshot') this.#send(id, effect.to, { ...effect, kind: 'snapshot' });
      if (effect.kind === 'persist') node.writes.push(effect);
    }
    return this.autoCompleteWrites && effectsOf(effects, 'persist').length > 0
      ? [...effects, ...this.save(id)]
      : effects;
  }

  /** Completes the oldest `count` pending writes, with a single `persisted` input. */
  save(id: NodeId, count = Number.POSITIVE_INFINITY): readonly Effect[] {
    const node = this.#node(id);
    const done = node.writes.splice(0, Math.min(count, node.writes.length));
    const last = done.at(-1);
    if (last === undefined) return [];
    node.disk = done.reduce(withWrite, node.disk);
    return this.step(id, { kind: 'persisted', ticket: last.ticket });
  }

  tick(id: NodeId, times = 1): void {
    for (const peer of this.ids) this.#connect(id, peer);
    for (let n = 0; n < times; n += 1) this.step(id, { kind: 'tick' });
  }

  /** Delivers messages, including the responses that they cause, until none is in transit. */
  deliverAll(): void {
    for (let envelope = this.inTransit.shift(); envelope !== undefined; envelope = this.inTransit.shift()) {
      this.deliver(envelope);
    }
  }

  deliver(envelope: SentEnvelope): void {
    const { from, to, message, fromGeneration, toGeneration } = envelope;
    const receiver = this.#nodes.get(to);
    if (
      receiver === undefined ||
      !receiver.up ||
      toGeneration !== receiver.generation ||
      !this.delivers(envelope)
    ) {
      this.lose(envelope);
      return;
    }
    // Only messages from the newest connection count, and the receiver learns the sender's folder before the
    // first one.
    if (fromGeneration === this.#node(from).generation) this.#connect(to, from);
    if (fromGeneration !== receiver.peerGenerations.get(from)) return;
    if (message.kind !== 'snapshot') this.step(to, { kind: 'receive', from, message });
    else {
      receiver.disk = withSnapshot(receiver.disk, message.meta);
      this.step(to, { kind: 'snapshot-received', from, term: message.term, meta: message.meta });
    }
  }

  /** Drops a message. If it is a snapshot, the sender is notified, as its driver would do. */
  lose({ from, to, message }: SentEnvelope): void {
    if (message.kind === 'snapshot') this.step(from, { kind: 'snapshot-not-sent', to });
  }

  /** Advances time. In each round every node ticks once, and then all messages are delivered. */
  advance(ticks: number): void {
    for (let n = 0; n < ticks; n += 1) {
      for (const id of this.ids) this.tick(id);
      this.deliverAll();
    }
  }

  /** Makes this node the leader, by ticking only it until it wins an election. */
  elect(id: NodeId): void {
    for (let n = 0; n < 100 && this.core(id).role !== 'leader'; n += 1) {
      this.tick(id);
      this.deliverAll();
    }
    if (this.core(id).role !== 'leader') throw new Error(`${id} was not elected`);
  }

  /** Partitions these nodes from the rest. */
  isolate(...ids: readonly NodeId[]): void {
    this.delivers = ({ from, to }) => ids.includes(from) === ids.includes(to);
  }

  heal(): void {
    this.delivers = () => true;
  }

  propose(id: NodeId, name = 0): readonly Effect[] {
    return this.step(id, {
      kind: 'propose',
      proposals: [command(name)],
      awaited: name % 2 === 0 ? 'here' : 'anywhere',
    });
  }

  changeMembers(id: NodeId, members: readonly Member[]): readonly Effect[] {
    return this.step(id, { kind: 'change-members', payload: membersPayload(members), clusterTimeMs: 0 });
  }

  /**
   * Takes a durable snapshot at the node's commit index, and discards the log up to `trailing` entries before
   * it.
   */
  compact(id: NodeId, members: Uint8Array, trailing = 0): void {
    const node = this.#node(id);
    const { commitIndex, log } = node.core;
    const meta = {
      index: commitIndex,
      term: log.termAt(commitIndex) ?? log.baseTerm,
      clusterTimeMs: 0,
      members,
    };
    const dropUpTo = logIndex(Math.max(log.baseIndex, commitIndex - trailing));
    node.disk = withSnapshot(node.disk, meta);
    this.step(id, { kind: 'snapshot-taken', meta, dropUpTo });
    node.disk = withoutUpTo(node.disk, dropUpTo);
  }

  /** Simulates a power failure, in which pending writes are lost. */
  crash(id: NodeId): void {
    const node = this.#node(id);
    this.#check(() => this.#tracer.crash(id, 'power failed'));
    node.up = false;
    node.writes = [];
  }

  /** Replaces the data folder of a stopped node with an empty one. */
  wipeDisk(id: NodeId): void {
    const node = this.#node(id);
    node.generation += 1;
    node.disk = EMPTY_DISK;
  }

  /**
   * Removes the last `lost` entries from a stopped node's log. The loss is detected, so the node gets a new
   * folder ID.
   */
  loseLogTail(id: NodeId, lost = 0): void {
    const node = this.#node(id);
    node.generation += 1;
    node.disk = withoutLastEntries(aligned(node.disk), lost);
  }

  /** The ID of the node's current data folder, as it would announce it to its peers. */
  folderId(id: NodeId): string {
    return folderOfGeneration(id, this.#node(id).generation);
  }

  restart(id: NodeId): void {
    const node = this.#node(id);
    node.disk = aligned(node.disk);
    node.core = this.#newCore(id, node, { ...optionsOf(node.setup), random: this.#random(), ...node.disk });
    node.writes = [];
    node.up = true;
    this.#check(() => this.#tracer.start(id, captureCoreStart(node.core, 'new')));
    for (const peer of this.ids) node.peerGenerations.set(peer, this.#node(peer).generation);
  }

  /** The terms of the entries in the node's in-memory log. */
  terms(id: NodeId): readonly number[] {
    const { log } = this.core(id);
    return log.slice(log.firstIndex, log.lastIndex, Number.POSITIVE_INFINITY).map((entry) => entry.term);
  }

  #check(traced: () => TraceStep | null): void {
    const step = this.#checker === null ? null : traced();
    if (step !== null) this.#checker?.checkStep(step);
  }

  #send(from: NodeId, to: NodeId, message: Envelope['message']): void {
    const { generation, peerGenerations } = this.#node(from);
    this.inTransit.push({
      from,
      to,
      message,
      fromGeneration: generation,
      toGeneration: peerGenerations.get(to) ?? 0,
    });
  }

  /** Connects `id` to the current data folder of `peer`, if both are up. */
  #connect(id: NodeId, peer: NodeId): void {
    const [node, { up, generation }] = [this.#node(id), this.#node(peer)];
    if (!node.up || !up || node.peerGenerations.get(peer) === generation) return;
    node.peerGenerations.set(peer, generation);
  }

  #node(id: NodeId): Node {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  #newNode(setup: ServerSetup): Node {
    const options = { ...optionsOf(setup), random: setup.options?.random ?? this.#random() };
    const peerGenerations = new Map(this.ids.map((id) => [id, 1]));
    const node = { setup, disk: diskOf(options), writes: [], up: true, generation: 1, peerGenerations };
    return Object.assign(node, { core: this.#newCore(options.id, node, options) });
  }

  #newCore(
    id: NodeId,
    { generation, peerGenerations }: Pick<Node, 'generation' | 'peerGenerations'>,
    options: RaftOptions,
  ): NodeCore {
    const folder = (peer: NodeId): string => folderOfGeneration(peer, peerGenerations.get(peer) ?? 0);
    return new NodeCore({
      ...options,
      folderId: folderOfGeneration(id, generation),
      folders: { incomingFolder: folder, outgoingFolder: folder },
    });
  }

  #random(): ReturnType<typeof seededRandom> {
    this.#lastSeed += 1;
    return seededRandom(this.#lastSeed);
  }
}

const folderOfGeneration = (id: NodeId, generation: number): string =>
  generation === 1 ? folderOf(id) : `${folderOf(id)}, number ${generation}`;
