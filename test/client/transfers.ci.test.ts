/* Transfers that stall. Each node is an HTTP server whose responses the test writes. */

import { getEventListeners, once } from 'node:events';
import { readdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { fileMethods } from '../../src/client/file-methods.ts';
import { ClientError, type CommandSender } from '../../src/client/requests.ts';
import { until } from '../support/until.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const FILE = { name: 'a.bin', bytes: Uint8Array.from({ length: 100_000 }, (_, index) => index % 251) };
const STORED = { id: 'a'.repeat(32), name: 'a.bin' };

async function startNode() {
  const exchanges: { request: IncomingMessage; response: ServerResponse }[] = [];
  const server = createServer((request, response) => exchanges.push({ request, response }));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/files?ticket=t`,
    next: () => until('a request arrives', async () => exchanges.shift()),
  };
}

/** Starts two nodes, and a fake client that is connected to the first. */
async function start() {
  const [first, second] = [await startNode(), await startNode()];
  const client = { node: first, connections: 1, isClosed: false, commands: [] as string[] };
  const files = fileMethods({
    async runCommand(line: string) {
      if (client.isClosed) throw new ClientError('CLOSED', 'The client is closed.');
      client.commands.push(line);
      return { text: client.node.url, lines: ['id=17'] };
    },
    connectionCount: () => client.connections,
  } as unknown as CommandSender);

  return { first, second, client, files };
}

const passSeconds = (seconds: number): Promise<unknown> => vi.advanceTimersByTimeAsync(seconds * 1_000);

function openFiles(): readonly string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return [];
    }
  });
}

describe('a stalled transfer', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }));
  afterEach(() => void vi.useRealTimers());

  it('follows the client through two moves, posts once, and leaves no listener or timer', async () => {
    const { first, second, client, files } = await start();
    const { signal } = new AbortController();
    const sent = files.sendFile('#hall', FILE, { signal });
    for (const node of [second, first]) {
      await buffer((await client.node.next()).request);
      client.node = node;
      await passSeconds(3);
    }

    const { request, response } = await first.next();
    expect(request.headers['content-length']).toBe('100000');
    expect((await buffer(request)).equals(FILE.bytes)).toBe(true);
    response.end('{"id":"third"}');
    await sent;

    expect(client.commands.filter((line) => line.startsWith('file|'))).toEqual(['file|#hall|third|']);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
    expect(vi.getTimerCount()).toBe(0);
  });

  it.for([
    ['after a reconnect', 2, 2],
    ['after a long stall, if the client has not moved', 1, 11],
  ] as const)("restarts at a proxy's address %s", async ([, connections, seconds]) => {
    const { first, client, files } = await start();
    const read = files.readFile(STORED);
    const { response } = await first.next();
    client.connections = connections;
    await passSeconds(seconds);

    (await first.next()).response.end('whole');
    expect(await read).toEqual(new TextEncoder().encode('whole'));
    await expect.poll(() => response.destroyed).toBe(true);
  });

  it('is not repeated during a short stall at the connected node', async () => {
    const { first, client, files } = await start();
    const sent = files.sendFile('#hall', FILE);
    const { request, response } = await first.next();
    await buffer(request);
    await passSeconds(9);

    response.end('{"id":"a"}');
    await sent;
    expect(client.commands.filter((line) => line === 'upload|100000')).toHaveLength(1);
  });

  it('continues at a slow node that the client has left, and moves if it stalls again', async () => {
    const { first, second, client, files } = await start();
    const read = files.readFile(STORED);
    const slow = await first.next();
    client.node = second;
    await passSeconds(2);
    const spare = await second.next();

    slow.response.write('wh');
    await expect.poll(() => spare.response.destroyed).toBe(true);
    expect(slow.response.destroyed).toBe(false);

    await passSeconds(3);
    (await second.next()).response.end('whole');
    expect(await read).toEqual(new TextEncoder().encode('whole'));
  });

  it('continues if the next node has no space for a second copy', async () => {
    const { first, second, client, files } = await start();
    const sent = files.sendFile('#hall', FILE);
    const slow = await first.next();
    await buffer(slow.request);
    client.node = second;
    await passSeconds(2);
    (await second.next()).response.writeHead(507).end();

    // A third request for a URL shows that the refusal has arrived.
    await expect
      .poll(() =>
        passSeconds(1).then(() => client.commands.filter((line) => line === 'upload|100000').length),
      )
      .toBeGreaterThan(2);
    slow.response.end('{"id":"slow"}');
    await sent;
    expect(client.commands.at(-1)).toBe('file|#hall|slow|');
  });

  it('ends at both nodes when its signal aborts', async () => {
    const { first, second, client, files } = await start();
    const abort = new AbortController();
    const read = files.readFile(STORED, { signal: abort.signal });
    const stalled = await first.next();
    client.node = second;
    await passSeconds(2);
    const spare = await second.next();

    abort.abort(new Error('enough'));
    await expect(read).rejects.toMatchObject({ code: 'NOT_DONE', cause: abort.signal.reason });
    await expect.poll(() => stalled.response.destroyed && spare.response.destroyed).toBe(true);
  });

  it.runIf(process.platform === 'linux')('ends and closes its file when the client is closed', async () => {
    const folder = temporaryFolder();
    const path = join(folder, 'larger-than-socket-buffers');
    writeFileSync(path, new Uint8Array(30_000_000));

    const { first, client, files } = await start();
    const onError = vi.fn<(error: unknown) => void>();
    files.setPicture(path).catch(onError);
    await first.next();
    expect(openFiles()).toContain(path);

    client.isClosed = true;
    await expect
      .poll(() => passSeconds(2).then(() => onError.mock.lastCall))
      .toMatchObject([{ code: 'CLOSED' }]);
    await expect.poll(openFiles).not.toContain(path);
  });
});
