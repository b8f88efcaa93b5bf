/*
 * Every connection counts against a limit: that for HTTP connections, for uploads, or for its WebSocket. At
 * the limit, the node closes an earlier connection to make room.
 *
 * `startNode` starts a real HTTP server with a stub of the chat. `open(bytes)` connects and sends raw bytes,
 * and `received` is what came back. `head(path, length, headers)` is the head of a POST request.
 * `untilAtLeast(n, connections, condition)` waits until n of them meet the condition.
 *
 * `openMany(n, bytes)` opens n connections, one after another. `CODE` is the secret of a webhook, and
 * `newTicket(account)` returns an upload ticket.
 */

import { setImmediate } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { until } from '../../support/until.ts';
import { CODE, FORM_TYPE, head, isClosed, newTicket, startNode, untilAtLeast } from './flooded-node.ts';

/** With `expect`, the node replies "100 Continue", which shows that the request has arrived. */
const HEADERS = `content-type: ${FORM_TYPE}\r\nauthorization: Bearer ${CODE}\r\nexpect: 100-continue\r\n`;
const FILE_START = '--b\r\ncontent-disposition: form-data; name="file"; filename="a"\r\n\r\nbegun';
const TICKET = newTicket();
/** The routes that accept a form with a file, each with its title. */
const PATHS = [
  ['/files', `/files?ticket=${TICKET}`],
  ['/hooks/', `/hooks/${CODE}`],
  ['/api/v4/files', '/api/v4/files'],
];

describe('a form whose file does not begin', () => {
  afterEach(() => vi.useRealTimers());

  it.each(PATHS)('counts against the limit for connections on %s', async (_, path) => {
    const { open, openMany } = await startNode({ maxConnections: 8 });
    const flood = [];
    while (flood.length < 8) {
      const connection = await open(`${head(path, 1_000, HEADERS)}-`);
      await until('the request has arrived', () => connection.received.includes('Continue'));
      flood.push(connection);
    }

    // A ninth connection closes the oldest one, and no other.
    flood.push(...(await openMany(1, () => '')));
    await untilAtLeast(1, flood, isClosed);
    expect(flood.map(isClosed).lastIndexOf(true)).toBe(0);
  });

  it.each(PATHS)('ends after 10 s on %s', async (_, path) => {
    const { open } = await startNode();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const connection = await open(head(path, 1e6, HEADERS) + 'x'.repeat(300_000));
    while (!connection.received.includes('Continue')) await setImmediate();

    await vi.advanceTimersByTimeAsync(10_000);
    await untilAtLeast(1, [connection], isClosed);
  });
});

describe('uploads with one ticket', () => {
  it('take one slot for uploads, so that other connections are closed and other users can upload', async () => {
    const { openMany, post } = await startNode({ maxConnections: 8 });
    const flood = await openMany(80, () => head(`/files?ticket=${TICKET}`, 1_000, HEADERS) + FILE_START);

    // One upload and eight other connections may stay, so 71 of the 80 are closed.
    await untilAtLeast(71, flood, isClosed);
    await until('another user can upload', async () =>
      (await post(`/files?ticket=${newTicket(2)}&name=a`, 'bytes').catch(String)).startsWith('200'),
    );
  });
});

describe('a refused WebSocket', () => {
  const upgrade = (path: string): string =>
    `GET ${path} HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket\r\n` +
    'sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n';

  /** Opens 65 WebSockets to `/events`, which serves 64. The last one is `refused`. */
  async function overfillEvents() {
    const node = await startNode({ maxConnections: 2, events: { subscribe: () => () => undefined } });
    const readers = [];
    while (readers.length < 65) {
      const reader = await node.open(upgrade('/events'));
      // Status 101 completes the handshake, also for a WebSocket that the node then refuses.
      await expect.poll(() => reader.received, { interval: 1, timeout: 60_000 }).toContain(' 101 ');
      readers.push(reader);
    }
    return { ...node, readers, refused: readers.at(-1)! };
  }

  it('keeps its slot while the client does not close it', async () => {
    const { openMany, readers, refused } = await overfillEvents();
    // With the refused WebSocket, these exceed the limit of two connections.
    const idle = await openMany(2, () => '');

    await untilAtLeast(1, [refused, ...idle], isClosed);
    expect([...readers, ...idle].filter(isClosed)).toEqual([refused]);
  });

  it('cannot stop the node with an invalid frame', async () => {
    const { refused, post } = await overfillEvents();
    refused.socket.write(Buffer.from([0xff, 0xff]));

    await untilAtLeast(1, [refused], isClosed);
    expect(await post(`/hooks/${CODE}`, 'hi')).toBe('200 ok');
  });
});
