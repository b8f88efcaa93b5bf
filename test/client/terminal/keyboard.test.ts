import { PassThrough } from 'node:stream';
import type { ReadStream, WriteStream } from 'node:tty';
import { expect, it } from 'vitest';
import { Keyboard } from '../../../src/client/terminal/keyboard.ts';

/**
 * A `Keyboard` on a fake terminal. `send` writes text in chunks of the given size, and `entered` collects the
 * input.
 */
function terminal() {
  const entered: string[] = [];
  const input = Object.assign(new PassThrough(), { setRawMode: () => undefined });
  const output = Object.assign(new PassThrough().resume(), { columns: 80, rows: 24 });
  const keyboard = new Keyboard(input as unknown as ReadStream, output as unknown as WriteStream, {
    line: (typed) => entered.push(typed),
    pasted: (text) => entered.push(text),
    complete: () => Promise.resolve([]),
    end: () => undefined,
  });
  const send = async (text: string, bytes: number): Promise<void> => {
    const all = Buffer.from(text);
    for (let offset = 0; offset < all.length; offset += bytes)
      input.write(all.subarray(offset, offset + bytes));
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { entered, keyboard, send };
}

const LONG_TEXT = '今日はとても良い天気です。👩‍🚀 Grüße! '.repeat(140);

it.each([1, 7, 1_022, 4_096])(
  'reads a long pasted text intact if it arrives in chunks of %d bytes',
  async (bytes) => {
    const { entered, keyboard, send } = terminal();
    // A terminal wraps pasted text in ESC[200~ and ESC[201~.
    for (const text of [LONG_TEXT, `${LONG_TEXT}\n${LONG_TEXT}`])
      await send(`\u001b[200~${text}\u001b[201~\r`, bytes);
    expect(entered).toEqual([LONG_TEXT.trimEnd(), `${LONG_TEXT}\n${LONG_TEXT}`.trimEnd()]);
    keyboard.close();
  },
);

it('reads a non-ASCII password that arrives one byte at a time', async () => {
  const { keyboard, send } = terminal();
  const answer = keyboard.askHidden('Password: ');
  await send('grüße今日\r', 1);
  expect(await answer).toBe('grüße今日');
  keyboard.close();
});

it('gives two overlapping hidden prompts one line each', async () => {
  const { entered, keyboard, send } = terminal();
  const answers = Promise.all([keyboard.askHidden('Password: '), keyboard.askHidden('Code: ')]);
  for (const line of ['sesame\r', '123456\r', 'hello\r']) await send(line, 100);
  expect([await answers, entered]).toEqual([['sesame', '123456'], ['hello']]);
  keyboard.close();
});

it.each(['/raw enrol|SEED|123456|0|ann123', 'otp|123456|0|ann123'])(
  'omits %s from the history',
  async (line) => {
    const { entered, keyboard, send } = terminal();
    // ESC[A is the arrow key that recalls the previous line.
    await send(`hello\r${line}\r\u001b[A\r`, 100);
    expect(entered).toEqual(['hello', line, 'hello']);
    keyboard.close();
  },
);
