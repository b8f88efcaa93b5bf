/*
 * `troubleOf` turns a node's refusal into the problem that the page shows. The refusals here come from the
 * server's own functions, so a change of their wording fails this test.
 */

import { expect, it } from 'vitest';
import { inDoubtReply, nothingDone, busyReply } from '../../../../src/chat/protocol/replies.ts';
import type { OrderedLog } from '../../../../src/base/ordered-log.ts';
import {
  CATCHING_UP,
  EARLIER_COMMAND_TIMED_OUT,
  guessedTooOften,
  NOT_A_MEMBER,
  SHUTTING_DOWN,
  NODE_CUT_OFF,
  noAnswerIn,
  refusedBecause,
} from '../../../../src/transport/pipe/failure-reasons.ts';
import { connectionAfter, troubleOf } from '../../../../src/web/chat/session/notices.ts';

/** A replicated log that only knows its leader. */
const logWithLeader = (leader: string | null) => ({ leader: () => leader }) as unknown as OrderedLog;

it.each([
  ['a leader was lost a moment ago', nothingDone(NODE_CUT_OFF), { kind: 'electing' }],
  [
    'there has been no leader for a long time',
    nothingDone(noAnswerIn(5_000, logWithLeader(null))),
    { kind: 'too-few' },
  ],
  ['the leader finds no majority', inDoubtReply(noAnswerIn(5_000, logWithLeader('n1'))), { kind: 'too-few' }],
  ['it is catching up', nothingDone(CATCHING_UP), { kind: 'unavailable' }],
  ['it was removed', nothingDone(NOT_A_MEMBER), { kind: 'unavailable' }],
  ['it is shutting down', nothingDone(SHUTTING_DOWN), { kind: 'unavailable' }],
  [
    'disks are full',
    nothingDone(refusedBecause({ kind: 'refused', reason: 'no-room' })),
    {
      kind: 'other',
      why: 'The servers’ disks are full. The chat is read-only until an operator frees up space.',
      isFailure: true,
    },
  ],
  [
    'too many passwords were wrong',
    busyReply(guessedTooOften(8_000)),
    {
      kind: 'other',
      why: 'Too many wrong passwords came from your address. Sign-in is paused for 8 seconds. Trying again…',
    },
  ],
])("troubleOf classifies the node's refusal when %s", (_when, { code, text }, trouble) => {
  expect(troubleOf(code, text)).toEqual(trouble);

  // The same refusal of `hello` makes the client wait.
  const waiting = { kind: 'waiting', delayMs: 1, why: '', refusal: text } as const;
  expect(connectionAfter({ kind: 'moving' }, waiting)).toEqual({ kind: 'held', node: '', trouble });
});

it('reports an election, not a lost connection, when the page leaves a node that still responds', () => {
  const node = { id: 'n2', host: '127.0.0.1', port: 1 };
  const connected = { kind: 'connected', node: 'n2' } as const;
  expect(
    connectionAfter(connected, { kind: 'lost', node, why: nothingDone(NODE_CUT_OFF).text, isUp: true }),
  ).toMatchObject({
    kind: 'held',
    trouble: { kind: 'electing' },
  });
  expect(connectionAfter(connected, { kind: 'lost', node, why: '' })).toEqual({ kind: 'moving' });
});

const TOO_FEW = { kind: 'held', node: 'n1', trouble: { kind: 'too-few' } } as const;

it('stops blaming the cluster once no node replies', () => {
  const why = '127.0.0.1:1: it did not respond';
  expect(connectionAfter(TOO_FEW, { kind: 'waiting', delayMs: 1, why })).toEqual({ kind: 'alone' });
});

it('keeps the cause of a refusal when the commands behind it are refused too', () => {
  const { code, text } = nothingDone(EARLIER_COMMAND_TIMED_OUT);
  expect(connectionAfter(TOO_FEW, { kind: 'held', code, text })).toEqual(TOO_FEW);
});
