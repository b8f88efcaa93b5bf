/* Plants exceptions in a whole node, which runs in this process. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { nodeId } from '../../src/base/ordered-log.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { LOGGED_COMMANDS } from '../../src/chat/commands/index.ts';
import { revoke } from '../../src/chat/operator/revoke.ts';
import type { Codec } from '../../src/chat/schema/field.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { ConversationViews } from '../../src/chat/views/conversation-views.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { requestHttp, type HttpReply } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { HistoryReadError } from '../../src/disk/history-file.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { Replication } from '../../src/node/replication.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { NO_INDEX } from '../../src/raft/core/ids.ts';
import { Backlog, unreadableEntriesError } from '../../src/raft/driver/backlog.ts';
import { ClusterNode } from '../../src/raft/driver/cluster-node.ts';
import { HttpGate } from '../../src/transport/http/http-gate.ts';
import { PostSubmitter } from '../../src/transport/webhooks/post-submitter.ts';
import { Feed } from '../../src/transport/irc/feed.ts';
import { FileStore } from '../../src/uploads/file-store.ts';
import { newFileSigner } from '../support/file-signer.ts';
import { LineClient } from '../support/line-client.ts';
import { portsForTest } from '../support/ports-for-test.ts';
import { takeRequestExceptions } from '../support/request-exceptions.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until, within } from '../support/until.ts';
import { IrcClient } from '../transport/irc/irc-harness.ts';

const BUG = new Error('private words');
const HOOK_CODE = 'the-code-of-a-webhook';

const throwing = (error: Error) => (): never => {
  throw error;
};

let folder: string;
let node: RunningNode;
let log: string;
let ann: LineClient;

const configFile = (): string => join(folder, 'cluster.config.json');
const httpAddress = (): string => formatAddress(node.addresses.http);

beforeEach(async () => {
  folder = temporaryFolder();
  const anyPort = '127.0.0.1:0';
  const [peerPort] = await portsForTest(1);
  const nodes = [{ id: 'n1', client: anyPort, http: anyPort, irc: anyPort, peer: `127.0.0.1:${peerPort}` }];
  writeFileSync(
    configFile(),
    JSON.stringify({ nodes, storage: { segmentBytes: 2 ** 20 }, timings: { commandTimeoutMs: 60_000 } }),
  );

  log = '';
  const logger = pino({ level: 'error' }, { write: (line) => void (log += line) });
  node = await startNode({
    config: loadConfig(configFile()),
    nodeId: nodeId('n1'),
    logger,
    release: THIS_RELEASE,
  });
  await until('the node uses the newest rules', () => node.status().versions.behaviour === NEWEST);

  ann = await LineClient.connect(node.addresses.client);
  for (const line of ['1|ann', 'create|#tea']) expect(await ask(line)).toMatch(/^ok/);
});

afterEach(async () => {
  vi.restoreAllMocks();
  ann.destroy();
  await node.stop();
});

/** Sends a line as ann, and returns the code and text of the reply. */
async function ask(command: string): Promise<string> {
  let line = await ann.ask(`#1|${command}`);
  while (!/^#1\|[a-z]/.test(line)) line = await ann.nextLine();
  return line.slice('#1|'.length);
}

function operate(method: 'POST' | 'DELETE', path: string, body = {}): Promise<HttpReply> {
  const credentials = operatorCredentials({ config: configFile() });
  return requestHttp(httpAddress(), path, { method, body, credentials, timeoutMs: 60_000 });
}

async function postAsWebhook(path: string): Promise<Response> {
  await operate('POST', '/webhooks', { room: 'tea', name: 'bot', code: HOOK_CODE });
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${HOOK_CODE}` };
  return fetch(`http://${httpAddress()}${path}`, {
    method: 'POST',
    headers,
    body: '{"channel":"#tea","text":"hi"}',
  });
}

async function joinOverIrc(): Promise<IrcClient> {
  const client = await IrcClient.connect(node.addresses.irc!.port);
  onTestFinished(() => client.drop());
  client.send('NICK bob', 'USER bob 0 * :bob', 'JOIN #tea');
  await client.until(/ 366 bob #tea/); // 366: the end of the room's names
  return client;
}

const uploadAddress = (): Promise<string> =>
  until('the node accepts files', async () => /^ok\|.*(\/files.*)/.exec(await ask('upload|2'))?.[1]);

/**
 * Throws when the next command of this kind is encoded that contains `word`. The word tells the test's
 * command from the node's own, such as the operator command with which a new leader stores its settings.
 */
function plantInEncoder(kind: string, word: string): void {
  const codec = LOGGED_COMMANDS.find((command) => command.kind === kind)!.codec as Codec<unknown>;
  const { write } = codec;

  const spy = vi.spyOn(codec, 'write').mockImplementation((writer, body) => {
    if (!JSON.stringify(body).includes(`"${word}"`)) return write(writer, body);
    spy.mockRestore();
    throw BUG;
  });
}

/** Expects that the node has counted and logged one exception, and still takes messages. */
async function expectContained(where: string): Promise<void> {
  expect(takeRequestExceptions()).toEqual([BUG]);
  expect(log).toContain(`in ${where}:`);
  expect(log).toContain('request-exceptions.ci.test.ts');
  expect(log).not.toContain(BUG.message);

  const metrics = await fetch(`http://${httpAddress()}/metrics`);
  expect(await metrics.text()).toMatch(/^conclave_request_exceptions_total\S* 1$/m);
  expect(await ask('3|#tea|still here')).toMatch(/^ok/);
}

describe('an exception before submission', () => {
  it('refuses a line over a WebSocket', async () => {
    const socket = new WebSocket(`ws://${httpAddress()}/pipe`);
    await once(socket, 'message');
    plantInEncoder('create', 'bob');
    socket.send('#1|1|bob');

    expect(String(await once(socket, 'message'))).toMatch(/^#1\|invalid\|/);
    socket.terminate();
    await expectContained('the command create');
  });

  it('refuses the handshake of a WebSocket', async () => {
    vi.spyOn(HttpGate.prototype, 'webSocketRefusal').mockImplementationOnce(throwing(BUG));
    await expect(once(new WebSocket(`ws://${httpAddress()}/pipe`), 'open')).rejects.toThrow('400');
    await expectContained('the handshake of a WebSocket');
  });

  it('refuses an upload ticket', async () => {
    await uploadAddress();
    vi.spyOn(FileStore.prototype, 'uploadRefusal').mockRejectedValueOnce(BUG);
    expect(await ask('upload|2')).toMatch(/^invalid/);
    await expectContained('the command upload');
  });

  it.each([
    ['NAMES #other', () => vi.spyOn(ConversationViews.prototype, 'resolveRoom')],
    ['CHATHISTORY LATEST #tea * 5', () => vi.spyOn(Feed.prototype, 'fetched')],
  ])('fails %s on IRC, and runs the next command', async (line, spy) => {
    const bob = await joinOverIrc();
    spy().mockImplementationOnce(throwing(BUG));
    bob.send(line, 'PING next');

    await bob.until(/FAIL [A-Z]+ INTERNAL_ERROR/);
    await bob.until(/PONG/);
    await expectContained('IRC');
  });

  it('refuses an upload with 400, which the page does not repeat', async () => {
    const url = `http://${httpAddress()}${await uploadAddress()}&name=a.txt`;
    vi.spyOn(FileStore.prototype, 'receive').mockRejectedValueOnce(BUG);
    expect((await fetch(url, { method: 'POST', body: 'hi' })).status).toBe(400);
    await expectContained('POST /files');
  });

  it('refuses an operator command with 400', async () => {
    plantInEncoder('operate', 'ban');
    expect((await operate('POST', '/people/ann/ban')).status).toBe(400);
    await expectContained('POST /people/:name/ban');
  });

  it('refuses a purge of messages with 400', async () => {
    vi.spyOn(Replication.prototype, 'isCurrentWithin').mockRejectedValueOnce(BUG);
    expect((await operate('POST', '/people/ann/unsay')).status).toBe(400);
    await expectContained('a purge of messages');
  });

  it("refuses a webhook's post with 400", async () => {
    plantInEncoder('post', 'hi');
    expect((await postAsWebhook(`/hooks/${HOOK_CODE}`)).status).toBe(400);
    await expectContained('POST /hooks/:code');
  });

  it("refuses a post to Slack's API in that API's form", async () => {
    plantInEncoder('post', 'hi');
    const response = await postAsWebhook('/api/chat.postMessage');
    expect([response.status, await response.json()]).toMatchObject([200, { error: 'internal_error' }]);
    await expectContained('POST /api/:method');
  });
});

describe('an exception after submission', () => {
  it('gives 500 for an operator command', async () => {
    await operate('POST', '/invitations');
    vi.spyOn(revoke, 'formatReply').mockImplementationOnce(throwing(BUG));
    expect((await operate('DELETE', '/invitations/1')).status).toBe(500);
    await expectContained('DELETE /invitations/:number');
  });

  it("gives 500 for a webhook's post", async () => {
    vi.spyOn(PostSubmitter.prototype, 'submit').mockImplementationOnce(async function (
      this: PostSubmitter,
      ...args
    ) {
      await this.submit(...args);
      throw BUG;
    });
    expect((await postAsWebhook(`/hooks/${HOOK_CODE}`)).status).toBe(500);
    await expectContained('POST /hooks/:code');
  });

  it('closes an IRC connection without a refusal', async () => {
    const bob = await joinOverIrc();
    vi.spyOn(Feed.prototype, 'echoOwn').mockImplementationOnce(throwing(BUG));
    bob.send('PRIVMSG #tea :hi');

    await within('the connection closed', bob.closed());
    expect(bob.lines.join()).not.toContain('FAIL');
    await expectContained('IRC');
  });
});

describe('a node stops', () => {
  it.each([
    ['an exception in apply', '3|#tea|hi', BUG, () => vi.spyOn(ChatMachine.prototype, 'apply')],
    [
      'a failed read of the log',
      '3|#tea|hi',
      unreadableEntriesError(NO_INDEX),
      () => vi.spyOn(Backlog.prototype, 'next'),
    ],
    [
      'a failed read of the history file',
      'history|#tea',
      new HistoryReadError('EIO'),
      () => vi.spyOn(ConversationViews.prototype, 'page'),
    ],
  ])('after %s', async (_, line, error, spy) => {
    spy().mockImplementationOnce(throwing(error));
    ann.send(line);
    expect(await within('the node stopped', node.failed)).toBe(error);
  });

  it('after an exception that Raft throws into a request', async () => {
    // The node's own commands must not meet the exception first.
    vi.spyOn(revoke, 'toFields').mockImplementationOnce(() => {
      vi.spyOn(ClusterNode.prototype, 'submit').mockImplementationOnce(throwing(BUG));
      return { invitation: 1 };
    });
    expect((await operate('DELETE', '/invitations/1')).status).toBe(500);
    expect(await within('the node stopped', node.failed)).toBe(BUG);
  });
});

describe('boundary values', () => {
  it('revoke no invitation', async () => {
    await operate('POST', '/invitations');
    for (const number of ['1.5', '-1.5', '-1', 'one', '9007199254740993'])
      expect((await operate('DELETE', `/invitations/${number}`)).status).toBe(400);
    expect((await operate('DELETE', '/invitations/01')).status).toBe(200);
  });

  it('name no message on IRC', async () => {
    const bob = await joinOverIrc();
    for (const id of ['9007199254740993', '1e3']) {
      bob.send(`REDACT #tea ${id}`);
      expect(await bob.until(/FAIL REDACT/)).toContain('There is no such message');
    }
  });

  it('include a file name of 100 emoji, which is shown and downloaded', async () => {
    const name = '😀'.repeat(100);
    const upload = await fetch(`http://${httpAddress()}${await uploadAddress()}&name=${name}`, {
      method: 'POST',
      body: 'hi',
    });
    const { id, path } = (await upload.json()) as { readonly id: string; readonly path: string };
    expect(await ask(`file|#tea|${id}`)).toMatch(/^ok/);

    ann.send('history|#tea|1');
    const shown = await until(
      'the file is shown',
      async () => /.*\/files\/.*/.exec(await ann.nextLine())?.[0],
    );
    expect(shown).toContain(`${name} (2 bytes)`);

    const sign = await newFileSigner(await LineClient.connect(node.addresses.client), 'ann123');
    expect(await (await fetch(`http://${httpAddress()}${sign(path)}`)).text()).toBe('hi');
  });
});
