/*
 * However full its buffers are, a connection's commands are executed in order, and each gets one reply, in
 * order. Commands have a tag, as in `#7|3|bob|hello`, which each line of the reply repeats. The code `+`
 * marks a line that is not the reply's last. `TEST_SEED` selects other runs.
 */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { ClientAddresses } from '../../src/transport/http/http-gate.ts';
import { openWebSockets, pipeSocketHandler } from '../../src/transport/http/web-sockets.ts';
import { serveChat } from '../support/served-chat.ts';
import { until } from '../support/until.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';

/** How many commands of a WebSocket may wait. */
const PIPELINED = 16;

/** One command for each way in which a reply comes about. */
const COMMANDS = {
  'from the log': (tag: number) => `3|bob|message ${tag}`,
  'after a read': () => 'chats',
  'after a password check': () => '0|ann123|the password',
  'in pieces': () => '2',
  'at once, and long': () => 'help',
  'at once': () => 'nonsense',
};

const commands = (maxLength: number) =>
  fc.array(fc.constantFrom(...(Object.keys(COMMANDS) as (keyof typeof COMMANDS)[])), {
    maxLength,
    size: 'max',
  });

const linesOf = (kinds: readonly (keyof typeof COMMANDS)[]): readonly string[] =>
  kinds.map((kind, at) => `#${at + 1}|${COMMANDS[kind](at + 1)}\n`);

const answeredTags = (output: string): readonly number[] =>
  Array.from(output.matchAll(/^#(\d+)\|[a-z]/gm), ([, tag]) => Number(tag));

const tagsOf = (lines: readonly string[]): readonly number[] => lines.map((_, at) => at + 1);

describe("a connection's commands", () => {
  it('are executed and answered in order, while its client stalls and its buffers are tiny', async () => {
    const options = fc.record({
      pipelinedPerConnection: fc.integer({ min: 1, max: 8 }),
      outputBytesPerConnection: fc.integer({ min: 1, max: 2_000 }),
    });
    // The client sends this many bytes, and then stops or resumes reading.
    const paces = fc.array(fc.tuple(fc.integer({ min: 1, max: 200 }), fc.boolean()), { minLength: 1 });
    let wasPaused = false;

    const property = fc.property(options, commands(40), paces, (limits, kinds, pace) => {
      const chat = new PipeHarness(limits);
      const bob = chat.createUser('bob');
      const ann = chat.connect({ framing: 'lines' });
      ann.send('1|ann|the password');

      const lines = linesOf(kinds);
      for (let rest = lines.join(''), turn = 0; rest !== ''; turn += 1) {
        const [bytes, isReading] = pace[turn % pace.length]!;
        ann.sendRaw(rest.slice(0, bytes));
        rest = rest.slice(bytes);
        wasPaused ||= ann.isPaused;
        if (isReading) ann.resumeReading();
        else ann.stopReading();
        chat.advance(10);
      }
      ann.resumeReading();

      expect(answeredTags(ann.readRaw())).toEqual(tagsOf(lines));
      expect(bob.readRaw().match(/message \d+/g)).toEqual(lines.join('').match(/message \d+/g));
    });

    await fc.assert(property, { numRuns: 240 });
    expect(wasPaused).toBe(true);
  });

  it('are answered in order over a WebSocket, although more are sent than may wait', async () => {
    const chat = await serveChat();
    Object.assign(chat.service.context.options, { pipelinedPerConnection: PIPELINED });

    const server = createServer();
    const handler = pipeSocketHandler({
      pipe: chat.server,
      reach: () => 'loopback',
      addresses: new ClientAddresses(),
    });
    openWebSockets(server, () => null, new Map([['/pipe', handler]]));
    await once(server.listen(0, '127.0.0.1'), 'listening');

    const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}/pipe`);
    onTestFinished(async () => {
      socket.terminate();
      server.close();
      await chat.stop();
    });
    let output = '';
    socket.on('message', (data: Buffer) => (output += data.toString()));
    await once(socket, 'open');

    const count = 10 * PIPELINED;
    const lines = linesOf(
      Array.from({ length: count }, (_, at) => (at % 2 === 0 ? 'from the log' : 'at once')),
    );
    socket.send('1|bob');
    for (const line of lines) socket.send(line);

    await until('the last command is answered', () => output.includes(`#${count}|`));
    expect(answeredTags(output)).toEqual(tagsOf(lines));
  });
});
