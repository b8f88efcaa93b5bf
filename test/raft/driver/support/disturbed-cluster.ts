/* A `MemoryCluster` whose frames are the steps of an exchange, and the callers that check its promises. */

import assert from 'node:assert/strict';
import type { NodeId } from '../../../../src/base/ordered-log.ts';
import { decodeFrame, type Frame } from '../../../../src/raft/driver/frames.ts';
import type { AdminAnswer, AdminDone, AdminRequest } from '../../../../src/raft/driver/membership-policy.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from '../../../../src/raft/driver/versions.ts';
import type { Steps } from '../../../support/disturbed-steps.ts';
import { startMemoryCluster, TEST_SETTINGS, type MemoryCluster, type TestNode } from './memory-cluster.ts';

/** A few commands make several batches, and a few kilobytes make several windows of chunks. */
export const SETTINGS = {
  ...TEST_SETTINGS,
  silenceTicks: 40,
  submitter: { ...TEST_SETTINGS.submitter, batchCommands: 2 },
  snapshots: {
    ...TEST_SETTINGS.snapshots,
    chunkBytes: 1_024,
    windowBytes: 3_072,
    resendTicks: 12,
    stallTicks: 40,
  },
};

/** A caller's request. `poll` returns whether it has finished, and throws at a wrong answer. */
interface Call {
  readonly what: string;
  readonly at: TestNode;
  /** The process that got the call. Its crash leaves the call unanswered. */
  readonly process: TestNode['node'];
  readonly poll: () => boolean;
}

const textsOf = ({ machine }: TestNode): string[] =>
  machine.bodies.map((body) => Buffer.from(body).toString());

/** Probes have their own kinds. They alternate with resends, so every other loss would hit all resends. */
function kindOf(frame: Frame): string {
  if (frame.kind === 'commands' && frame.batch.count === 0) return 'probe for commands';
  if (frame.kind !== 'raft') return frame.kind;

  const { message } = frame;
  return message.kind === 'append-entries' && message.entries.length === 0
    ? 'probe for entries'
    : message.kind;
}

export class DisturbedCluster {
  readonly cluster: MemoryCluster;
  /** The roles at the start. */
  readonly first: TestNode;
  readonly follower: TestNode;
  readonly third: TestNode;
  /** A node that neither gets frames nor ticks, so that a leader does not notice its replacement. */
  frozen: TestNode | null = null;
  /** A link, such as `n1 to n2`, that loses all frames until that tick. */
  outage = { link: '', untilTick: 0 };
  /** Called after each round of turns and frames. */
  afterRound = (): void => undefined;
  /** Whether the membership is one in which the cluster may stay. */
  isSettled = (): boolean => true;
  ticks = 0;
  /** What has occurred, such as each kind of answer. */
  readonly seen = new Set<string>();
  #calls: Call[] = [];
  /** Each command's result, which is its position among the applied ones, or else what its caller knows. */
  readonly #commands = new Map<string, number | 'voided' | 'unknown'>();

  /** `program` is the release that all nodes run. The cluster still starts at version 1. */
  constructor(program = DEFAULT_SUPPORTED_VERSIONS) {
    this.cluster = startMemoryCluster(3, { settings: SETTINGS, program });
    this.first = this.cluster.leader!;
    this.follower = this.cluster.nodes.find((node) => node !== this.first)!;
    this.third = this.cluster.nodes.findLast((node) => node !== this.first)!;
  }

  /** Passes all later frames through `steps`. */
  connect(steps: Steps): void {
    this.cluster.shouldDeliver = ({ from, to, bytes }) => {
      if (!this.cluster.get(from).isUp || from === this.frozen?.id || to === this.frozen?.id) return false;

      const link = `${from} to ${to}`;
      if (link === this.outage.link && this.ticks < this.outage.untilTick) return false;

      const receiver = this.cluster.get(to);
      const { node: process } = receiver;
      steps.pass(`${link}: ${kindOf(decodeFrame(bytes, receiver.program?.batches))}`, () => {
        if (receiver.isUp && receiver.node === process) process.received(from, [bytes]);
      });
      return false;
    };
  }

  /** The leader with the highest term. */
  get leader(): TestNode | undefined {
    const leaders = this.cluster.running.filter(
      (one) => one !== this.frozen && one.node.core?.role === 'leader',
    );
    return leaders.toSorted((a, b) => b.node.core!.term - a.node.core!.term)[0];
  }

  /** The roles of the members, according to the leader. */
  get roles(): Record<NodeId, string> {
    return Object.fromEntries(
      this.leader?.node.core?.membership.members.map(({ id, role }) => [id, role]) ?? [],
    );
  }

  /** The members that can answer a call. */
  get members(): readonly TestNode[] {
    const { roles } = this;
    return this.cluster.running.filter((one) => one !== this.frozen && one.id in roles);
  }

  /** What keeps the cluster from being at rest, or null. */
  get pending(): string | null {
    const { leader, members } = this;
    if (leader === undefined) return 'an election';

    const call = this.#calls.find(({ at }) => at !== this.frozen && !at.node.isLeftOut);
    if (call !== undefined) return `${call.what} at ${call.at.id}`;

    if (!this.isSettled()) return 'the change of membership';

    const isBehind = ({ node, machine }: TestNode): boolean =>
      node.core?.commitIndex !== leader.node.core?.log.lastIndex ||
      machine.bodies.length !== leader.machine.bodies.length;
    return members.some(isBehind) ? 'replication' : null;
  }

  /** Runs until the condition holds, at most for this many ticks. Returns whether it holds. */
  run(ticks: number, until = (): boolean => false): boolean {
    const { cluster } = this;
    for (const end = this.ticks + ticks; !until(); this.afterRound()) {
      const hasMoved = cluster.step() || cluster.advanceMillisecond();
      this.#calls = this.#calls.filter(({ at, process, poll }) => at.isUp && at.node === process && !poll());
      if (hasMoved) continue;
      if (this.ticks === end) return until();

      this.ticks += 1;
      for (const one of cluster.running) if (one !== this.frozen) one.node.tick();
      if (this.ticks % 5 === 0) cluster.dialRefused();
    }
    return true;
  }

  /** Runs until the cluster is at rest, which it must reach. */
  finish(): void {
    this.run(400, () => this.pending === null);
    assert.equal(this.pending, null, `${this.pending} does not finish`);
  }

  #await(what: string, at: TestNode, poll: () => boolean): void {
    this.#calls.push({ what, at, process: at.node, poll });
  }

  /** Submits a new command. Returns whether it has been answered. */
  write(at: TestNode, bytes = 0): () => boolean {
    const text = `command ${this.#commands.size}`.padEnd(bytes, '.');
    const id = this.cluster.submit(at, text);
    const { results, voidedIds, lostIds } = at.machine;
    this.#commands.set(text, 'unknown');

    const isAnswered = (): boolean => {
      const answer = results.get(id) ?? (voidedIds.includes(id) ? 'voided' : 'unknown');
      if (answer === 'unknown' && !lostIds.includes(id)) return false;

      // The rules of version 2 multiply the position by ten.
      const isScaled = typeof answer === 'number' && answer > at.machine.bodies.length;
      this.#commands.set(text, isScaled ? answer / 10 : answer);
      this.seen.add(typeof answer === 'number' ? 'applied' : answer);
      return true;
    };
    this.#await('a command', at, isAnswered);
    return isAnswered;
  }

  /** Reads, and retries a failure at the next tick. It must see all commands acknowledged before. */
  read(at: TestNode): void {
    const begin = () => ({
      id: at.node.read(),
      tick: this.ticks,
      acknowledged: Math.max(
        0,
        ...[...this.#commands.values()].filter((result) => typeof result === 'number'),
      ),
    });

    let read = begin();
    this.#await('a read', at, () => {
      const { safeReads, failedReads, bodies } = at.machine;
      if (failedReads.includes(read.id) && read.tick < this.ticks) {
        this.seen.add('failed read');
        read = begin();
      }
      if (!safeReads.includes(read.id)) return false;
      assert(bodies.length >= read.acknowledged, `a read at ${at.id} is stale`);
      return true;
    });
  }

  /** Sends an operator's request. The returned list gets its one answer, which `check` sees at once. */
  administer(at: TestNode, request: AdminRequest, check?: AdminDone): readonly AdminAnswer[] {
    const answers: AdminAnswer[] = [];
    at.node.administer(request, (answer) => {
      assert.equal(answers.push(answer), 1, `${request.kind} is answered twice`);
      this.seen.add('inDoubt' in answer ? 'in doubt' : answer.kind);
      check?.(answer);
    });
    this.#await(request.kind, at, () => answers.length > 0);
    return answers;
  }

  /** Checks that the members have applied the same commands, each at most once and as its caller was told. */
  checkCommands(): void {
    const applied = textsOf(this.leader!);
    for (const member of this.members) assert.deepEqual(textsOf(member), applied, `${member.id} differs`);
    assert.equal(new Set(applied).size, applied.length, 'a command took effect twice');

    for (const [text, answer] of this.#commands) {
      if (answer === 'voided') assert(!applied.includes(text), 'a voided command took effect');
      else if (answer !== 'unknown') assert.equal(applied[answer - 1], text, 'a command has a wrong result');
    }
  }
}
