/*
 * Runs the client over real sockets against two fake nodes that share one fake cluster. In that cluster,
 * `give` delivers a message to an account, `sends` lists the messages that took effect, and the outcome
 * `mute` leaves a command unanswered.
 */

import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text as readAll } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ClientReply } from '../../src/client/client-types.ts';
import { ClientError } from '../../src/client/requests.ts';
import { createClient, createCommandClient } from '../../src/client/create-client.ts';
import { pipedChat } from '../../src/client/terminal/terminal-chat.ts';
import { DEATHS_BY_DEPTH } from '../support/deaths.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { FakeCluster } from './fake-cluster.ts';
import { FakeServer } from './fake-server.ts';

let cluster: FakeCluster;
let servers: FakeServer[];

beforeEach(async () => {
  cluster = new FakeCluster();
  servers = [await FakeServer.start('n1', cluster), await FakeServer.start('n2', cluster)];
});

afterEach(async () => {
  await Promise.all(servers.map((server) => server.stop()));
});

const nodes = () => servers.map(({ node }) => node);

/** The server that the client connected to last, given the node IDs of all its connections. */
const currentServer = (connected: readonly string[]): FakeServer =>
  servers.find(({ node }) => node.id === connected.at(-1))!;

describe('createCommandClient over real sockets', () => {
  it.each(DEATHS_BY_DEPTH)('fails over from a %s node, and runs each command exactly once', async (death) => {
    const connected: string[] = [];
    const shown: string[] = [];
    const client = createCommandClient({
      nodes: nodes(),
      onStatus: (status) => void (status.kind === 'connected' && connected.push(status.node.id)),
      onMessage: ({ text }) => void shown.push(text),
    });
    await client.send('1|ann');
    cluster.give('ann123', 'kept');
    await client.send('3|zoe|before');

    // The client's node stops while 50 commands are in flight.
    const inFlight = Array.from({ length: 50 }, (_, n) => client.send(`3|zoe|${n}`));
    const stopped = currentServer(connected);
    if (death === 'killed') await stopped.stop();
    else stopped.silence();
    const replies = await Promise.all(inFlight);

    expect(replies.every(({ code }) => code === 'ok')).toBe(true);
    expect(cluster.sends).toEqual(
      ['before', ...Array.from({ length: 50 }, (_, n) => String(n))].map((text) => `ann123: ${text}`),
    );
    // The message that the client received before the failover is not shown again.
    expect(shown).toEqual(['kept']);
    expect(connected).toHaveLength(2);
    expect(await client.close()).toBe('all-answered');
  });

  it('rejects an invalid command, and any command after close', async () => {
    const client = createCommandClient({ nodes: nodes() });
    await expect(client.send('#1|2')).rejects.toBeInstanceOf(ClientError);
    await client.close();
    await expect(client.send('2')).rejects.toMatchObject({ code: 'CLOSED' });
  });

  it('reports unanswered commands when close times out', async () => {
    cluster.nextOutcomes.push('mute');
    const client = createCommandClient({ nodes: nodes() });
    const reply = client.send('1|ann');

    // `close` waits for 1 ms. The reply is `unknown` if the command was sent by then, and otherwise
    // `unavailable`.
    expect(await client.close(1)).toBe('some-unanswered');
    expect(['unknown', 'unavailable']).toContain((await reply).code);
  });

  it('resends an interrupted command from its state file in the next run', async () => {
    const folder = temporaryFolder();
    const stateFile = join(folder, 'state.json');
    const first = createCommandClient({ nodes: nodes(), stateFile });
    await first.send('1|ann');
    cluster.nextOutcomes.push('mute', 'mute');
    const interrupted = first.send('3|zoe|hello');
    expect(await first.close(1)).toBe('some-unanswered');
    // `kept` means that the command is saved for the next run.
    expect((await interrupted).code).toBe('kept');

    // The second run resends the command. No caller waits for its reply, so that goes to `onLateReply`.
    const lateReplies: ClientReply[] = [];
    cluster.nextOutcomes.length = 0;
    const second = createCommandClient({
      nodes: nodes(),
      stateFile,
      onLateReply: (reply) => void lateReplies.push(reply),
    });
    expect(await second.close()).toBe('all-answered');
    expect(cluster.sends).toEqual(['ann123: hello']);
    expect(lateReplies.map(({ line, code }) => [line, code])).toContainEqual(['3|zoe|hello', 'ok']);
  });
});

describe('pipedChat', () => {
  it('sends each input line, prints plain replies, and returns true if all were answered', async () => {
    const output = new PassThrough();
    const errors = new PassThrough();
    const input = new PassThrough();
    input.end('/create ann\n\n3|zoe|raw\r\n/to zoe\nplain\n');
    expect(await pipedChat({ nodes: nodes() }, { input, output, errors })).toBe(true);
    expect(cluster.sends).toEqual(['ann123: raw', 'ann123: plain']);
    expect(await readAll(output.end())).toBe(
      'logged in\nmessage has been delivered\nzoe is offline: saved in their mailbox\n',
    );
    expect(await readAll(errors.end())).toContain('connected to');
  });

  it('returns false if an input line was invalid', async () => {
    const input = new PassThrough();
    input.end('hello\n');
    const errors = new PassThrough();
    expect(await pipedChat({ nodes: nodes() }, { input, output: new PassThrough(), errors })).toBe(false);
    expect(await readAll(errors.end())).toContain('No conversation is open');
  });
});

describe("a device with a program's state file", () => {
  it('warns once in each run, with the remedy', async () => {
    const folder = temporaryFolder();
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    onTestFinished(() => {
      emitWarning.mockRestore();
    });

    for (const as of ['program', 'device', 'program'] as const) {
      const client = createClient({ nodes: nodes(), as, stateFile: join(folder, 'bot.json') });
      await client.login('mason');
      await client.close();
    }

    const kind = { type: 'ConclaveWarning', code: 'not-a-device' };
    expect(emitWarning.mock.calls).toEqual([
      [expect.stringMatching(/no room messages.*Its state file.*delete .*bot\.json/), kind],
    ]);
  });

  it("prints the warning on a script's standard error", async () => {
    const stateFile = join(temporaryFolder(), 'state.json');
    const program = createCommandClient({ nodes: nodes(), stateFile });
    await program.send('1|ann');
    await program.close();

    const [input, output, errors] = [new PassThrough(), new PassThrough(), new PassThrough()];
    input.end('2\n');
    expect(await pipedChat({ nodes: nodes(), stateFile }, { input, output, errors })).toBe(true);
    expect(await readAll(errors.end())).toMatch(/no room messages.*Its state file/);
  });
});
