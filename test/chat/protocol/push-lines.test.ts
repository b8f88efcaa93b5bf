/*
 * A push is a line that delivers a message without a request. A plain connection gets "NAME: TEXT"
 * (`pushLine`), and a client, which has sent `hello`, gets "@ID|NAME|TIME|TEXT" (`clientPushLine`). No sender
 * may be able to forge one of the server's own lines that way.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import {
  GREETING,
  clientLoggedOutNotice,
  clientPushLine,
  collectedLines,
  formatAsNotice,
  formatReply,
  invalidReply,
  loggedOutNotice,
  inDoubtReply,
  noMatchReply,
  nothingDone,
  pushLine,
  replyTo,
  textOf,
  busyReply,
  type ShortResult,
} from '../../../src/chat/protocol/replies.ts';
import { LIST_ALL_PREFIX, LIST_MATCHED_PREFIX } from '../../../src/chat/text/read-replies.ts';
import { nameFault } from '../../../src/chat/text/visible-text.ts';
import type { Request } from '../../../src/chat/protocol/requests.ts';

const name = fc.stringMatching(/^[A-Za-z0-9_.-]{1,32}$/).filter((candidate) => nameFault(candidate) === null);
/** Random texts, and texts that imitate the server's own lines. */
const text = fc.oneof(
  fc.string({ unit: 'binary', minLength: 1 }).map((raw) => raw.replaceAll('\n', '')),
  fc.constantFrom('hi', ' ann is now logged in', "wayne doesn't exist", 'hello to wayne', '\u001b[2J'),
);

const message = (from: string, body: string) => ({ id: messageId(1), from, wallTimeMs: 0, text: body });

/** Joins the pieces of a long reply. The generator `textOf` returns its last piece instead of yielding it. */
const wholeText = (tag: string | null, lines: Iterable<string>): string => {
  let whole = '';
  const pieces = textOf(tag, lines);
  let piece = pieces.next();
  for (; piece.done !== true; piece = pieces.next()) whole += piece.value;
  return whole + piece.value;
};

/**
 * Every line that the server itself may write to a plain connection, filled with the given names and text.
 * Replies appear without a tag, with the tag 7, and as notices.
 */
const serverLines = (user: string, other: string, body: string): string[] => {
  const requests: Request[] = [
    { kind: 'send', to: other, text: body },
    { kind: 'delete', id: `${user}123` },
    { kind: 'collect', id: `${user}123` },
    { kind: 'hello', clientId: 'x'.repeat(22), floor: 1, as: 'program' },
  ];
  const results: ShortResult[] = [
    { kind: 'created', name: user },
    { kind: 'name-taken', name: user },
    { kind: 'logged-in', name: user },
    { kind: 'not-recognized', id: body },
    { kind: 'check-again' },
    { kind: 'logged-out' },
    { kind: 'sent', id: messageId(1), sender: user, recipient: other, wallTimeMs: 0, state: 'pushed' },
    { kind: 'sent', id: messageId(1), sender: user, recipient: other, wallTimeMs: 0, state: 'kept' },
    { kind: 'no-recipient', to: body },
    { kind: 'mailbox-full', recipient: other, limit: 1 },
    { kind: 'not-logged-in' },
    { kind: 'nothing-kept' },
    { kind: 'no-account', id: body },
    { kind: 'login-first' },
    { kind: 'deleted' },
    { kind: 'mailbox-not-empty' },
    { kind: 'hello' },
    { kind: 'expired' },
    { kind: 'below-floor', floor: 1 },
    { kind: 'conflict' },
    { kind: 'too-many-outstanding', limit: 1 },
    { kind: 'replaced' },
    { kind: 'acknowledged' },
    { kind: 'not-a-client' },
    { kind: 'full', what: 'accounts', limit: 1 },
    { kind: 'unreadable' },
    { kind: 'noted' },
  ];
  const replies = [
    ...requests.flatMap((request) => results.map((result) => replyTo(request, result))),
    ...[invalidReply, nothingDone, busyReply, inDoubtReply, noMatchReply].map((make) => make(body)),
  ];
  return [
    GREETING,
    `${LIST_ALL_PREFIX}${user},${other}`,
    `${LIST_MATCHED_PREFIX}${user}`,
    loggedOutNotice('elsewhere'),
    loggedOutNotice('deleted'),
    clientLoggedOutNotice('elsewhere'),
    ...replies.flatMap((reply) => [
      formatReply(null, reply),
      formatReply('7', reply),
      formatAsNotice('hello', reply),
    ]),
    ...[null, '7'].map((tag) =>
      wholeText(tag, collectedLines(`${user}123`, [message(other, body), message(user, body)])),
    ),
  ].flatMap((lines) => lines.replace(/\n$/u, '').split('\n'));
};

describe('pushed message lines', () => {
  it('cannot be confused with a reply or notice, whatever the name and text', async () => {
    // A push starts with "NAME: ". A server line may start like that only with a reserved name.
    const looksLikePush = /^[A-Za-z0-9_.-]{1,32}: /u;
    await fc.assert(
      fc.property(name, name, text, (user, other, body) => {
        for (const line of serverLines(user, other, body)) {
          const apparentSender = looksLikePush.exec(line)?.[0].slice(0, -2);
          if (apparentSender !== undefined) expect(nameFault(apparentSender)).toMatch(/ is reserved$/);
        }
      }),
    );
  });

  it('contain no control characters, and only plain connections get several lines', async () => {
    await fc.assert(
      fc.property(name, fc.string({ unit: 'binary' }), (user, body) => {
        const plain = pushLine(message(user, body)).match(/[^\n]*\n/g) ?? [];
        expect(plain).toHaveLength(body.split('\n').length);
        const client = clientPushLine(message(user, body));
        for (const line of [...plain, client]) {
          // No control character, line or paragraph separator, or right-to-left override before the newline.
          expect(line).toMatch(/^[^\p{Cc}\u2028\u2029\u202e]*\n$/u);
        }
      }),
    );
  });

  it('leave ordinary text unchanged', () => {
    expect(pushLine(message('mason', 'Grüße, 你好 👨‍👩‍👧 | \\n'))).toBe('mason: Grüße, 你好 👨‍👩‍👧 | \\n\n');
    expect(clientPushLine(message('mason', 'a|b'))).toBe('@1|mason|1970-01-01T00:00:00.000Z|a|b\n');
  });
});
