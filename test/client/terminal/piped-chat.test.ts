/*
 * `pipedChat` is the terminal client for scripts. The input here is two protocol commands, and `serveMs`
 * limits the wait for an available node.
 */

import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { pipedChat } from '../../../src/client/terminal/terminal-chat.ts';
import { portsForTest } from '../../support/ports-for-test.ts';

it('gives up if no node is available, and reports the address and the unsent commands', async () => {
  const [port = 0] = await portsForTest(1);
  const output = new PassThrough();
  const errors = new PassThrough();
  const complete = await pipedChat(
    { nodes: [{ id: 'n1', host: '127.0.0.1', port }] },
    { input: Readable.from(['1|zoe\n2\n']), output, errors },
    { serveMs: 300, answerMs: 60_000 },
  );
  output.end();
  errors.end();
  expect(complete).toBe(false);
  expect(await text(output)).toBe('Gave up: the service is unavailable. The command did not run.\n');
  expect(await text(errors)).toBe(
    `no node is available (127.0.0.1:${port}: connection refused); retrying, and your messages will be sent later
No node was available within 0.3 s. The remaining lines were not sent.
`,
  );
});
