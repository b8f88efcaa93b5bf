/* The parts of Raft that hold messages back, each against a plain queue. */

import * as fc from 'fast-check';
import { it } from 'vitest';
import type { Durability } from '../../../src/raft/core/durability.ts';
import { withoutContent, type Entry } from '../../../src/raft/core/entry.ts';
import { Gate } from '../../../src/raft/core/gate.ts';
import { logIndex, term, writeSeq, type NodeId } from '../../../src/raft/core/ids.ts';
import type { AppendEntries, Message } from '../../../src/raft/core/messages.ts';
import { DiskBackedSends } from '../../../src/raft/driver/disk-backed-sends.ts';
import { decodeFrame, encodeFrame, Outbox } from '../../../src/raft/driver/frames.ts';
import { expectEqual } from '../../support/expect-equal.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { appendEntries, heartbeat, n2, n3 } from '../core/support/server.ts';
import { entryOf } from '../storage/log-fixture.ts';

const RUNS = { numRuns: randomRuns(12_000) };
const anyPeer = fc.constantFrom(n2, n3);
const stepsOf = <Step>(...steps: fc.Arbitrary<Step>[]) =>
  fc.array(fc.oneof(...steps), { minLength: 3, maxLength: 12 });

interface Sent {
  readonly to: NodeId;
  readonly message: Message;
}

const acceptance = (matchIndex: number): Message => ({
  kind: 'append-entries-accepted',
  term: term(3),
  matchIndex: logIndex(matchIndex),
});
const readResponse = (id: number): Message => ({
  kind: 'read-index-response',
  term: term(3),
  id,
  readIndex: null,
});
const vote = (granted: boolean): Message => ({ kind: 'request-vote-response', term: term(3), granted });

it('the gate releases no message before its write, and drops only what a released one replaces', async () => {
  // Only the leader of the term gets acceptances.
  const anyMessage = fc.oneof(
    fc.record({ to: fc.constant(n2), message: fc.nat(3).map(acceptance) }),
    fc.record({ to: anyPeer, message: fc.oneof(fc.nat(3).map(readResponse), fc.boolean().map(vote)) }),
  );
  const anyHeld = fc.tuple(anyMessage, fc.integer({ min: 1, max: 2 }));

  const property = fc.property(
    stepsOf<readonly [Sent, number] | 'confirm'>(anyHeld, anyHeld, fc.constant('confirm')),
    (steps) => {
      const gate = new Gate();
      let queue: (Sent & { ticket: number })[] = [];
      let confirmed = 0;

      for (const step of [...steps, 'confirm', 'confirm'] as const) {
        if (step !== 'confirm') {
          const [{ to, message }, writesAhead] = step;
          gate.withhold(writeSeq(confirmed + writesAhead), to, message);
          queue.push({ ticket: confirmed + writesAhead, to, message });
          continue;
        }

        confirmed += 1;
        const due = queue.filter(({ ticket }) => ticket <= confirmed);
        queue = queue.filter(({ ticket }) => ticket > confirmed);
        const released = gate.release({ isConfirmed: (seq) => seq <= confirmed } as Durability);

        // Every read's response stays. Of the others, a peer needs the highest acceptance and the last vote.
        const ofKind = (kind: Message['kind']) => due.filter(({ message }) => message.kind === kind);
        const matchOf = ({ message }: Sent): number => ('matchIndex' in message ? message.matchIndex : 0);
        const expected = [
          ...ofKind('read-index-response'),
          ...ofKind('append-entries-accepted')
            .sort((a, b) => matchOf(a) - matchOf(b))
            .slice(-1),
          ...[n2, n3].flatMap(
            (peer) => ofKind('request-vote-response').findLast(({ to }) => to === peer) ?? [],
          ),
        ];
        const asSet = (list: readonly Sent[]) => list.map((it) => JSON.stringify(it)).sort();
        expectEqual(asSet(released), asSet(expected));
      }
    },
  );
  await fc.assert(property, RUNS);
});

/** An append of `count` entries after the index `prev`. */
const appendOf = (prev: number, count: number, commit = 0, inTerm = 3): AppendEntries =>
  appendEntries(
    inTerm,
    { index: prev, term: inTerm },
    Array.from({ length: count }, (_, at) => entryOf(prev + 1 + at, inTerm)),
    commit,
  ) as AppendEntries;

it('appends that wait for the disk go out complete and in order, or are lost with all behind them', async () => {
  const anyAppend = fc.record({ to: anyPeer, evicted: fc.array(fc.boolean(), { maxLength: 3 }) });
  const anyEvent = fc.record({
    to: anyPeer,
    event: fc.constantFrom('read', 'read', 'fail', 'forget', 'forget-all'),
  });

  const property = fc.property(
    stepsOf<{ to: NodeId; evicted?: boolean[]; event?: string }>(anyAppend, anyEvent),
    (steps) => {
      const sent: Sent[] = [];
      const expected: Sent[] = [];
      /** Each peer's messages that wait. The first one has a read, which ends when `finish` is called. */
      const queues = new Map(
        [n2, n3].map((to) => [to, [] as { message: AppendEntries; needsRead: boolean }[]]),
      );
      const reads: { to: NodeId; isWanted: boolean; finish: (succeeds: boolean) => void }[] = [];
      let peer = n2;

      const sends = new DiskBackedSends(
        {
          readEntries(wanted, done) {
            const entries: Entry[] = wanted.map(({ index }) => entryOf(index, 3));
            reads.push({ to: peer, isWanted: true, finish: (succeeds) => done(succeeds ? entries : null) });
          },
        },
        (to, message) => sent.push({ to, message }),
        () => undefined,
      );
      const drop = (to: NodeId): void => {
        queues.get(to)!.length = 0;
        for (const read of reads) read.isWanted &&= read.to !== to;
      };

      for (const [at, { to, evicted, event }] of steps.entries()) {
        const queue = queues.get(to)!;
        peer = to;

        if (evicted !== undefined) {
          const message = appendOf(10 * at, evicted.length);
          const entries = message.entries.map((entry, position) =>
            evicted[position] ? withoutContent(entry) : entry,
          );
          if (!sends.queueIfNeeded(to, { ...message, entries }))
            sent.push({ to, message: { ...message, entries } });
          queue.push({ message, needsRead: evicted.includes(true) });
        } else if (event === 'forget') {
          sends.forget(to);
          drop(to);
        } else if (event === 'forget-all') {
          sends.forgetAll();
          [n2, n3].forEach(drop);
        } else {
          const position = reads.findIndex((read) => read.to === to);
          const [read] = position === -1 ? [] : reads.splice(position, 1);
          if (read?.isWanted && event === 'fail') drop(to);
          if (read?.isWanted && event === 'read') queue[0]!.needsRead = false;
          read?.finish(event === 'read');
        }

        while (queue[0]?.needsRead === false) expected.push({ to, message: queue.shift()!.message });
        const isReading = reads.some((read) => read.to === to && read.isWanted);
        expectEqual(isReading, queue.length > 0, 'a read is in progress while messages wait');
      }
      expectEqual(sent, expected);
    },
  );
  await fc.assert(property, { numRuns: randomRuns(6_000) });
});

it('the outbox keeps the order, drops only what a later message repeats, and holds nothing beyond a tick', async () => {
  const [small, anyTerm] = [fc.nat(2), fc.constantFrom(3, 3, 3, 4)];
  const anyMessage = fc.oneof(
    fc
      .tuple(anyTerm, small, fc.nat(1))
      .map(([inTerm, commit, readSeq]) => heartbeat(inTerm, commit, readSeq)),
    fc.tuple(fc.nat(1), fc.nat(1), small, anyTerm).map((fields): Message => appendOf(...fields)),
    small.map(acceptance),
  );
  const anySent = fc.record({ to: anyPeer, message: anyMessage });

  /** Whether a peer that gets `later` misses nothing without `earlier`. */
  function repeats(later: Message, earlier: Message): boolean {
    if (later.term !== earlier.term) return false;
    if (earlier.kind === 'append-entries-accepted')
      return later.kind === earlier.kind && later.matchIndex >= earlier.matchIndex;
    if (earlier.kind !== 'heartbeat') return false;
    if (later.kind === 'heartbeat')
      return later.commitIndex >= earlier.commitIndex && later.readSeq >= earlier.readSeq;
    if (later.kind !== 'append-entries') return false;
    return Math.min(later.leaderCommit, later.prevLogIndex + later.entries.length) >= earlier.commitIndex;
  }

  const property = fc.property(
    stepsOf<Sent | 'flush' | 'tick'>(anySent, anySent, fc.constantFrom('flush', 'tick')),
    (steps) => {
      const outbox = new Outbox();
      const queues = new Map([n2, n3].map((to) => [to, [] as Message[]]));
      const lastHeartbeats = new Map<NodeId, Message>();
      const roundOf = (message?: Message) =>
        message?.kind === 'heartbeat' ? `${message.term} ${message.readSeq}` : null;

      const send = (to: NodeId, frames: readonly Uint8Array[]): void => {
        const queued = queues.get(to)!.splice(0);
        const isFrameOf = (message: Message, frame?: Uint8Array): boolean =>
          frame !== undefined && Buffer.compare(encodeFrame({ kind: 'raft', message }), frame) === 0;

        // Each message is either the next frame, or is repeated by the message after it.
        const match = (
          [message, ...later]: readonly Message[],
          unmatched: readonly Uint8Array[],
        ): boolean => {
          if (message === undefined) return unmatched.length === 0;
          if (isFrameOf(message, unmatched[0]) && match(later, unmatched.slice(1))) return true;
          return later[0] !== undefined && repeats(later[0], message) && match(later, unmatched);
        };
        expectEqual(match(queued, frames), true, 'the frames are the queued messages');

        for (const frame of frames.map((bytes) => decodeFrame(bytes)))
          if (frame.kind === 'raft' && frame.message.kind === 'heartbeat')
            lastHeartbeats.set(to, frame.message);
        const rounds = queued.map(roundOf).filter((round) => round !== null);
        if (rounds.length > 0)
          expectEqual(roundOf(lastHeartbeats.get(to)), rounds.at(-1), 'the newest round');
      };

      for (const step of [...steps, 'tick'] as const) {
        if (typeof step !== 'string') {
          outbox.add(step.to, { kind: 'raft', message: step.message });
          queues.get(step.to)!.push(step.message);
          continue;
        }

        if (step === 'tick') outbox.tick();
        outbox.flush({ send, setPeers: () => undefined });
        for (const [to, queued] of queues) {
          const mayWait = (message: Message) =>
            step === 'flush' &&
            roundOf(message) === roundOf(lastHeartbeats.get(to)) &&
            message.kind === 'heartbeat';
          expectEqual(queued.slice(-1).every(mayWait), true, 'only a repeated heartbeat waits');
        }
      }
    },
  );
  await fc.assert(property, RUNS);
});
