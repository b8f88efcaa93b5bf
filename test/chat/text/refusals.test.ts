/*
 * `refusalIn` parses the text of a refusal back into its reason, as clients need it. Each entry of `REFUSALS`
 * is `[reply code, sentence, variant for an empty subject?]`. A sentence may have the placeholders {subject}
 * and {limit}. `refused(reason, subject, limit)` builds a refusal, and the `…Reply` functions wrap one in the
 * reply that a client receives.
 */

import { expect, it } from 'vitest';
import {
  conversationReply,
  invalidReply,
  inDoubtReply,
  busyReply,
} from '../../../src/chat/protocol/replies.ts';
import { refused } from '../../../src/chat/state/result.ts';
import { REFUSALS, refusalIn, refusalText, type Refusal } from '../../../src/chat/text/refusals.ts';
import { nameFault } from '../../../src/chat/text/visible-text.ts';

it('refusalIn recovers the reason, subject and limit from every refusal text', () => {
  for (const reason of Object.keys(REFUSALS) as readonly Refusal[]) {
    const [, sentence, withoutSubject]: readonly [string, string, string?] = REFUSALS[reason];
    expect(refusalIn(conversationReply(refused(reason, '#den', 12)).text)).toEqual({
      reason,
      subject: sentence.includes('{subject}') ? '#den' : '',
      limit: sentence.includes('{limit}') ? '12' : '',
    });
    if (withoutSubject !== undefined)
      expect(refusalIn(conversationReply(refused(reason, '', 12)).text)).toMatchObject({
        reason,
        subject: '',
      });
  }
});

// Each row is a reply's text, and the fields expected from it.
it.each([
  // A room name with a letter that is not allowed.
  [invalidReply(nameFault('büro', 'bad-room-name') ?? '').text, { reason: 'bad-room-name', subject: 'büro' }],
  // Too many wrong guesses.
  [
    busyReply(refusalText('guessed-too-often', { limit: 8 })).text,
    { reason: 'guessed-too-often', limit: '8' },
  ],
  // A reply with an unknown outcome, prefixed with the node's address.
  [
    `127.0.0.1:8001: ${inDoubtReply(refusalText('no-majority', { limit: 5 })).text}`,
    { reason: 'no-majority' },
  ],
  // The subject is the operator's free text.
  [
    '[an operator has closed this account: ann owns the room]',
    { reason: 'banned', subject: 'ann owns the room' },
  ],
])('refusalIn finds the reason in "%s"', (text, expected) => {
  expect(refusalIn(text)).toMatchObject(expected);
});

it('refusalIn returns null for a reply that is not a refusal', () => {
  expect(refusalIn('[you are in #general]')).toBeNull();
});
