import { PassThrough } from 'node:stream';
import type { ReadStream, WriteStream } from 'node:tty';
import type { Paint } from '../../../src/client/terminal/styled-text.ts';
import { interactiveChat } from '../../../src/client/terminal/terminal-chat.ts';
import { until } from '../../support/until.ts';

/** Renders styles as tags, such as `<bold>text</>`. */
export const tagged: Paint = (style, text) => `<${style}>${text}</>`;

/**
 * Runs `conclave chat` on an in-memory terminal. `type` enters a line and waits for the expected output,
 * `shows` only waits, and `texts` returns the numbered test messages (`<0>`, `<1>`, …) on the screen.
 */
export function fakeTerminal(options: Parameters<typeof interactiveChat>[0], paint?: Paint) {
  const input = Object.assign(new PassThrough(), { setRawMode: () => undefined });
  let screen = '';
  const output = Object.assign(new PassThrough(), { columns: 120 }).on('data', (it) => (screen += it));
  const ended = interactiveChat(options, {
    input: input as unknown as ReadStream,
    output: output as unknown as WriteStream,
    dim: (text) => paint?.('dim', text) ?? text,
    bold: (text) => paint?.('bold', text) ?? text,
    paint,
  });
  const shows = (text: string) => until(`the screen shows ${text}`, () => screen.includes(text));
  const type = async (line: string, expected: string): Promise<void> => {
    input.write(`${line}\r`);
    await shows(expected);
  };
  return {
    type,
    shows,
    screen: () => screen,
    texts: () => screen.match(/<\d+>/g) ?? [],
    async logIn(name: string): Promise<void> {
      await type(`/login ${name}`, 'Password');
      await type('', `${name}> `);
    },
    quit(): Promise<boolean> {
      input.write('/quit\r');
      return ended;
    },
  };
}
