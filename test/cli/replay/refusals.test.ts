/*
 * The reasons that the replay page gives for a refused vote or pre-vote, for each of the core's rules.
 *
 * Each case feeds inputs to the Raft core of n1, replays its recording, and reads the page's row for the last
 * input. n2 is the candidate, and n3 the leader or a rival. `vote(n2, 3)` is n2's request for a vote in term
 * 3. `preVote(3)` asks whether n1 would vote for n2 in term 3.
 */

import { describe, expect, it } from 'vitest';
import { explain } from '../../../src/cli/replay/explain.ts';
import { replayRecording } from '../../../src/cli/replay/replay-recording.ts';
import type { NodeId } from '../../../src/raft/core/ids.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import { NodeCore } from '../../../src/raft/driver/node-core.ts';
import { logOf } from '../../raft/core/support/entries.ts';
import { ELECTION_TICKS, n2, n3, optionsOf } from '../../raft/core/support/server.ts';

const receive = (from: NodeId, message: object): Input => ({ kind: 'receive', from, message }) as Input;
/** The end of a candidate's log that equals n1's. */
const LOG = { lastLogIndex: 2, lastLogTerm: 2 };
const vote = (from: NodeId, term: number, fields = {}): Input =>
  receive(from, { kind: 'request-vote', term, ...LOG, reason: 'timeout', ...fields });
const preVote = (nextTerm: number, fields = {}): Input =>
  receive(n2, { kind: 'pre-vote', term: nextTerm - 1, nextTerm, ...LOG, ...fields });
/** The disk reports that the write with this sequence number is durable. */
const persisted = (ticket: number): Input => ({ kind: 'persisted', ticket }) as Input;
const heartbeat = (term = 2): Input => receive(n3, { kind: 'heartbeat', term, commitIndex: 0, readSeq: 0 });
const SUSPECTED: Input = { kind: 'leader-suspected', leader: n3 };
/** Inputs that make n1 the leader of term 3. */
const ELECTED = [
  ...Array.from({ length: ELECTION_TICKS }, (): Input => ({ kind: 'tick' })),
  receive(n2, { kind: 'pre-vote-response', term: 2, nextTerm: 3, granted: true }),
  persisted(1),
  receive(n2, { kind: 'request-vote-response', term: 3, granted: true }),
];

/** Explains the last of these inputs to n1, which starts in term 2 with two entries of that term. */
function rowAfter(...inputs: readonly Input[]): string {
  const options = optionsOf({ log: logOf(2, 2) });
  const { folderId } = options.readMembership(options.snapshot!.members).members[0]!;
  const folders = { incomingFolder: () => undefined, outgoingFolder: () => undefined };
  const core = new NodeCore({ ...options, folderId, folders });
  for (const input of inputs) core.step(input);

  const [stretch] = replayRecording(core.recorder.recording(0)).stretches;
  const { what, why } = explain(stretch!.steps.at(-1)!, Infinity)!;
  return `${what}: ${why}`;
}

const HEARD = "It heard n3 recently, so it still expects that leader's next message.";
const LONGER =
  'Its own log is more up-to-date. It ends with entry 2 of term 2, and that of n2 with entry 1 of term 2.';

describe('a refused vote on the replay page', () => {
  it.each([
    ['a stale term', [vote(n2, 1)], 'It is already in term 2, and n2 asks for term 1.'],
    ['an earlier vote', [vote(n3, 3), vote(n2, 3)], 'It has already voted for n3 in term 3.'],
    ['a shorter log', [vote(n2, 3, { lastLogIndex: 1 })], LONGER],
    [
      'a shorter log, after a vote in an earlier term',
      [vote(n3, 2), vote(n2, 3, { lastLogIndex: 1 })],
      LONGER,
    ],
    ['a live leader', [heartbeat(), vote(n2, 3)], HEARD],
    ['a live leader, after a vote for the same node', [vote(n2, 2), heartbeat(), vote(n2, 2)], HEARD],
    [
      'a known winner',
      [heartbeat(), vote(n2, 2, { reason: 'transfer' })],
      'It knows that n3 has won term 2.',
    ],
    [
      'its own leadership',
      [...ELECTED, vote(n2, 4, { lastLogTerm: 3, lastLogIndex: 3 })],
      'It still leads term 3 itself.',
    ],
  ])('gives as its reason %s', (_, inputs, why) => {
    expect(rowAfter(...inputs)).toBe(`n1 does not vote for n2: ${why}`);
  });

  it('is not shown for a transfer, which a live leader does not prevent', () => {
    expect(rowAfter(heartbeat(), vote(n2, 3, { reason: 'transfer' }))).toMatch(/^n1 votes for n2/);
  });
});

describe('a refused pre-vote on the replay page', () => {
  it.each([
    ['a stale term', [preVote(2)], ': It is already in term 2, and n2 asks for term 2.'],
    ['a live leader', [heartbeat(), preVote(3)], ` yet: ${HEARD}`],
    [
      'a shorter log, if the leader is gone',
      [heartbeat(), SUSPECTED, preVote(3, { lastLogIndex: 1 })],
      `: ${LONGER}`,
    ],
    [
      'both a live leader and a shorter log',
      [heartbeat(), preVote(3, { lastLogIndex: 1 })],
      `: ${HEARD} ${LONGER}`,
    ],
  ])('gives as its reason %s', (_, inputs, why) => {
    expect(rowAfter(...inputs)).toBe(`n1 would not vote for n2${why}`);
  });

  it('gives as its reason a leader that appeared while the answer waited for the disk', () => {
    // The refused request raises n1's term, so its answer to the pre-vote waits until that term is durable.
    expect(rowAfter(vote(n3, 3, { lastLogIndex: 1 }), preVote(4), heartbeat(3), persisted(1))).toBe(
      'n1 would not vote for n2: Its answer waited for the disk, and it now knows that n3 leads.',
    );
  });
});
