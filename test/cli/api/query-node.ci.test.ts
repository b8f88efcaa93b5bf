/*
 * `queryNode` fetches a node's /status, and classifies the node as up or down. `statusWith` builds the status
 * of a healthy n1.
 */

import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { Writable } from 'node:stream';
import { afterEach, describe, expect, it } from 'vitest';
import { requestHttp, queryNode } from '../../../src/cli/api/query-node.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { until, within } from '../../support/until.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { portsForTest } from '../../support/ports-for-test.ts';

let server: Server | undefined;

afterEach(() => {
  server?.closeAllConnections();
  server?.close();
  server = undefined;
});

/** Starts an HTTP server with a fixed response. With a `body` of null, it never responds. */
async function startServer(code: number, body: string | null): Promise<{ host: string; port: number }> {
  server = createServer((_request, reply) => {
    if (body !== null) reply.writeHead(code).end(body);
  });
  await new Promise<void>((resolve) => server?.listen(0, '127.0.0.1', resolve));
  return { host: '127.0.0.1', port: (server.address() as { port: number }).port };
}

/** Listens on the first of these ports that is free. */
async function listenOnFirst(listener: Server, ports: readonly number[]): Promise<number> {
  for (const port of ports) {
    const isInUse = await new Promise<boolean>((resolve) => {
      listener.once('error', () => resolve(true));
      listener.listen(port, '127.0.0.1', () => resolve(false));
    });
    if (!isInUse) return port;
  }
  throw new Error('all of them are taken');
}

describe('queryNode', () => {
  it('returns the status of a running node', async () => {
    const http = await startServer(200, JSON.stringify(statusWith({})));
    expect(await queryNode(nodeId('n1'), http)).toEqual({ kind: 'up', node: 'n1', status: statusWith({}) });
  });

  it.each<[string, number, string | null, string, failure?: string]>([
    ['another node', 200, JSON.stringify(statusWith({ node: 'n2' })), 'is not node n1'],
    ['another program', 200, '<html>', 'does not answer with JSON', 'other'],
    ['a program that returns null', 200, 'null', 'is not node n1'],
    ['a failing node', 500, '{}', 'answers with status 500'],
    ['a process that was halted', 200, null, 'does not answer', 'timeout'],
  ])('reports the node as down if the address belongs to %s', async (_, code, body, why, ...[failure]) => {
    const http = await startServer(code, body);
    expect(await queryNode(nodeId('n1'), http)).toEqual({
      kind: 'down',
      node: 'n1',
      why: `127.0.0.1:${http.port} ${why}`,
      failure,
    });
  });

  it('escapes terminal control characters in the response, which may be forged', async () => {
    const alarms = ['\u001b]0;title\u0007\u009b2J\u202e', 'two\nlines'];
    const answer = await queryNode(
      nodeId('n1'),
      await startServer(200, JSON.stringify(statusWith({ alarms }))),
    );
    expect(answer).toMatchObject({
      status: { alarms: ['\\u{1b}]0;title\\u{7}\\u{9b}2J\\u{202e}', 'two\nlines'] },
    });
  });

  it('rejects a deeply nested response and an endless one', async () => {
    const deep = `{"node":"n1","a":${'['.repeat(200_000)}${']'.repeat(200_000)}}`;
    expect((await queryNode(nodeId('n1'), await startServer(200, deep))).kind).toBe('down');

    // The reader must give up near `maxBytes`. The bound below leaves room for the buffers of the sockets.
    let sentBytes = 0;
    server?.close();
    server = createServer((_request, reply) => {
      const writeForever = (): void => {
        while (!reply.destroyed) {
          sentBytes += 65_536;
          if (!reply.write(Buffer.alloc(65_536, ' '))) return void reply.once('drain', writeForever);
        }
      };
      writeForever();
    });
    await new Promise<void>((resolve) => server?.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${(server.address() as { port: number }).port}`;
    await expect(requestHttp(address, '/status', { timeoutMs: 60_000, maxBytes: 1e6 })).rejects.toThrow(
      'too large',
    );
    expect(sentBytes).toBeLessThan(100e6);
  });

  it('does not time out because its own process was blocked', async () => {
    const http = await startServer(200, JSON.stringify(statusWith({})));
    const pending = queryNode(nodeId('n1'), http);
    // Blocks this process for longer than the query's timeout.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500);
    expect((await pending).kind).toBe('up');
  });

  it('reaches a node on a port that web browsers block', async () => {
    const listener = createServer((_request, reply) => reply.end(JSON.stringify(statusWith({}))));
    server = listener;
    const port = await listenOnFirst(listener, [10_080, 6_697, 6_679, 6_566, 5_061, 4_190]);
    const answer = await queryNode(nodeId('n1'), { host: '127.0.0.1', port });
    expect(answer.kind).toBe('up');
  });

  it('reports a server that does not speak HTTP', async () => {
    const chat = createTcpServer((socket) =>
      socket.end('To get started, log in\n').on('error', () => undefined),
    );
    await new Promise<void>((resolve) => chat.listen(0, '127.0.0.1', resolve));
    const { port } = chat.address() as { port: number };
    const answer = await queryNode(nodeId('n1'), { host: '127.0.0.1', port });
    expect(answer).toMatchObject({ why: `127.0.0.1:${port} does not speak HTTP` });
    chat.close();
  });

  it('reports a refused connection', async () => {
    const [port = 0] = await portsForTest(1);
    expect(await queryNode(nodeId('n1'), { host: '127.0.0.1', port })).toMatchObject({
      kind: 'down',
      why: `127.0.0.1:${port} refuses connections`,
    });
  });

  it('reports that the port is unknown if the configuration sets it to 0', async () => {
    expect(await queryNode(nodeId('n1'), { host: '127.0.0.1', port: 0 })).toMatchObject({
      why: 'its HTTP port is unknown, because the configuration sets it to 0',
    });
  });
});

describe('a download', () => {
  it('fails if the disk fills up after the whole body has arrived, but before all of it was read', async () => {
    // The reply buffers its second part while the destination is busy with the first.
    let sendRest = (): void => undefined;
    server = createServer((_request, reply) => {
      reply.writeHead(200, { 'content-length': 4 }).write('ab');
      sendRest = () => void reply.end('cd');
    });
    await new Promise<void>((resolve) => server?.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };

    let source: IncomingMessage | undefined;
    const destination = new Writable({
      highWaterMark: 1,
      write(_chunk, _encoding, done) {
        sendRest();
        void until('the body has arrived', () => source?.complete).then(() => done(new Error('disk full')));
      },
    }).on('pipe', (reply: IncomingMessage) => (source = reply));

    const download = requestHttp(`127.0.0.1:${port}`, '/', {
      timeoutMs: 600_000,
      openDestination: () => destination,
    });
    await expect(within('the download ends', download)).rejects.toThrow('disk full');
  });
});
