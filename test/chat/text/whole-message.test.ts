/*
 * A message with several files is stored as one line for each file, with consecutive IDs. All lines but the
 * first have `isContinued`. A line's text is a caption, followed by the addresses of its files.
 *
 * `wholeMessages` groups lines into messages, and `messageAround` finds the message of one line. A whole
 * message is its first line, with the others in `further`. `partsOf` returns its lines again, and `contentOf`
 * its caption and files.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatFileAddress, type FileAddress } from '../../../src/chat/text/file-address.ts';
import {
  captionEdits,
  contentOf,
  messageAround,
  partsOf,
  wholeMessages,
  wholeText,
} from '../../../src/chat/text/whole-message.ts';

interface Line {
  readonly id: number;
  readonly kind: string;
  readonly text: string;
  readonly isContinued?: true;
}

const fileNamed = (name: string): FileAddress => ({
  id: 'a'.repeat(32),
  name,
  bytes: 12,
  type: 'text/plain',
  width: null,
  height: null,
  isGone: false,
});

const file = fc.constantFrom('a.txt', 'März 2026.pdf', '猫.png', '50%.csv').map(fileNamed);
const caption = fc.constantFrom('', 'our dog', 'two\nlines', ' indented', 'see /files/ there', '#tea');
/** One line of a message. It has several files if it was forwarded. */
const part = fc.record({
  caption,
  files: fc.array(file, { minLength: 1, maxLength: 3 }),
  isDeleted: fc.boolean(),
});
/** Up to six messages, each as a list of its lines. */
const sent = fc.array(fc.array(part, { minLength: 1, maxLength: 10 }), { maxLength: 6 });
type Sent = typeof sent extends fc.Arbitrary<infer Value> ? Value : never;

/** The lines of each message, as a node sends them. */
function linesOf(messages: Sent): Line[][] {
  let id = 0;
  return messages.map((parts) =>
    parts.map(({ caption: words, files, isDeleted }, at) => {
      const addresses = files.map((one) => `https://chat.example${formatFileAddress(one)}`);
      const text = (words === '' ? addresses : [words, ...addresses]).join(' ');
      id += 1;
      return {
        id,
        kind: isDeleted ? 'deleted' : 'text',
        text: isDeleted ? '' : text,
        ...(at > 0 && { isContinued: true }),
      };
    }),
  );
}

const isNotDeleted = ({ kind }: Line): boolean => kind !== 'deleted';
const ids = (lines: readonly Line[]): number[] => lines.map(({ id }) => id);

describe('a message with several files', () => {
  it('has the captions and files of all lines that were not deleted, and none of another message', async () => {
    await fc.assert(
      fc.property(sent, (messages) => {
        const expected = messages
          .map((parts) => parts.filter(({ isDeleted }) => !isDeleted))
          .filter((parts) => parts.length > 0)
          .map((parts) => ({
            caption: parts
              .map((one) => one.caption)
              .filter((words) => words !== '')
              .join('\n'),
            files: parts.flatMap(({ files }) => files),
          }));

        expect(wholeMessages(linesOf(messages).flat()).filter(isNotDeleted).map(contentOf)).toEqual(expected);
      }),
    );
  });

  it('reads the same when it is written as one text', async () => {
    await fc.assert(
      fc.property(fc.array(part, { minLength: 1, maxLength: 3 }), (parts) => {
        for (const message of wholeMessages(linesOf([parts]).flat())) {
          const text = wholeText(message, 'https://chat.example');
          expect(contentOf({ id: 1, kind: 'text', text })).toEqual(contentOf(message));
        }
      }),
    );
  });

  it('is the same value from each of its lines', async () => {
    await fc.assert(
      fc.property(sent, (messages) => {
        const all = linesOf(messages).flat();
        const lineWithId = (id: number): Line | undefined => all[id - 1];

        for (const lines of linesOf(messages).map((each) => each.filter(isNotDeleted)))
          for (const line of lines) expect(ids(partsOf(messageAround(line, lineWithId)))).toEqual(ids(lines));
      }),
    );
  });

  it('does not join the message before it when its first line is missing', () => {
    const lines: Line[] = [
      { id: 1, kind: 'text', text: 'other' },
      { id: 3, kind: 'text', text: 'second', isContinued: true },
      { id: 4, kind: 'text', text: 'third', isContinued: true },
    ];
    expect(wholeMessages(lines).map((message) => ids(partsOf(message)))).toEqual([[1], [3, 4]]);
  });

  it('has exactly the new caption and all its files after an edit', async () => {
    await fc.assert(
      fc.property(sent, caption, (messages, typed) => {
        for (const message of wholeMessages(linesOf(messages).flat()).filter(isNotDeleted)) {
          // Apply the edits that `captionEdits` asks for. Afterwards, it must ask for no more.
          const edits = new Map(captionEdits(message, typed).map(({ id, text }) => [id, text]));
          const [first = message, ...further] = partsOf<Line>(message).map((line) => ({
            ...line,
            text: edits.get(line.id) ?? line.text,
          }));

          expect(contentOf({ ...first, further })).toEqual({ ...contentOf(message), caption: typed });
          expect(captionEdits({ ...first, further }, typed)).toEqual([]);
        }
      }),
    );
  });

  it('is edited like any other text if it has no files', () => {
    expect(captionEdits({ id: 7, kind: 'text', text: 'tea' }, 'coffee')).toEqual([{ id: 7, text: 'coffee' }]);
  });
});

it('messageAround lists each file once if its line is a whole message already', async () => {
  await fc.assert(
    fc.property(sent, (messages) => {
      const lines = linesOf(messages).flat();
      for (const message of wholeMessages(lines))
        expect(messageAround(message, (id) => lines[id - 1])).toEqual(message);
    }),
  );
});
