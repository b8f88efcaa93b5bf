/*
 * Fuzz tests of the chat's line protocol, whose fields are separated by `|`. The digits 0 to 6 are commands.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PipeHarness } from './pipe-harness.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

const field = fc.oneof(
  fc.constantFrom(
    '0',
    '1',
    '2',
    '3',
    '4',
    '5',
    '6',
    'ann',
    'bob',
    'ann123',
    'bob123',
    'secret',
    '.*',
    '(',
    '',
  ),
  fc.string({ unit: 'grapheme' }).map((text) => text.replaceAll(/[\r\n]/gu, ' ')),
);
const line = fc.oneof(
  { arbitrary: fc.array(field, { minLength: 1, maxLength: 4 }).map((fields) => fields.join('|')), weight: 3 },
  // Random fields almost never log in and send a message.
  fc.constantFrom('1|ann', '1|bob|secret', '0|ann123', '0|bob123|secret', '4|ann123', '5|ann123'),
  field.map((text) => `3|ann|${text}`),
);

describe('pipe protocol with random input', () => {
  it('sends one final line per tagged request, in order, without control characters', async () => {
    // These are the commands, each of which must succeed at some time.
    const situations = new Situations<string>('0', '1', '2', '3', '4', '5');
    await assertCovering(
      fc.property(fc.array(line, { maxLength: 30 }), fc.integer({ min: 1, max: 64 }), (lines, chunkSize) => {
        const chat = new PipeHarness({ unframedAfterMs: 0 });
        const person = chat.connect();

        const stream = new TextEncoder().encode(lines.map((text, i) => `#${i}|${text}\n`).join(''));
        for (let at = 0; at < stream.length; at += chunkSize)
          person.sendRaw(stream.slice(at, at + chunkSize));
        chat.settle();

        const replies = person.read();
        // The final line of a reply is `#tag|code|…`. Earlier lines are `#tag|+|…`.
        const finalTags = replies.flatMap((reply) => /^#([0-9]+)\|(?!\+)/u.exec(reply)?.[1] ?? []);
        expect(finalTags).toEqual(lines.map((_, i) => `${i}`));
        for (const reply of replies) expect(reply).toMatch(/^[^\p{Cc}]*$/u);

        for (const [tag, text] of lines.entries())
          situations.note(
            text.charAt(0),
            replies.some((reply) => reply.startsWith(`#${tag}|ok|`)),
          );
      }),
      100,
      situations.reached,
    );
  });

  it('keeps serving after arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 200 }), { maxLength: 10 }), (chunks) => {
        const chat = new PipeHarness({ maxLineBytes: 100 });
        const person = chat.connect();
        for (const chunk of chunks) person.sendRaw(chunk);
        chat.advance(60);
        person.endInput();
        expect(person.isClosed).toBe(true);
        expect(chat.connect().send('2')[0]).toMatch(/^Showing all accounts: /);
      }),
    );
  });
});
