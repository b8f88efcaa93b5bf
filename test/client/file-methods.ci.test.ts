/*
 * To send a file, the client gets an upload URL with the command `upload|…`, uploads the file over HTTP, and
 * then posts the message. A retry gets a new URL, which may be on another node.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer as createTlsServer } from 'node:https';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { CommandSender } from '../../src/client/requests.ts';
import { fileMethods } from '../../src/client/file-methods.ts';

const FILE = { name: 'photo.jpg', bytes: new Uint8Array(300_000) };

describe('sendFile retries', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close().closeAllConnections();
  });

  /**
   * Starts one HTTP server for each handler. Returns a fake command sender, whose upload URLs point to each
   * server in turn.
   */
  const startNodes = async (...handlers: readonly RequestListener[]): Promise<CommandSender> => {
    const urls: string[] = [];
    for (const handler of handlers) {
      const server = createServer(handler).listen(0, '127.0.0.1');
      servers.push(server);
      await once(server, 'listening');
      urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}/files?ticket=t`);
    }
    let next = 0;
    return {
      runCommand: async (line: string) =>
        line.startsWith('upload|')
          ? { text: urls[next++ % urls.length] ?? '' }
          : { lines: ['id=17;at=2026-12-21T21:00:00.000Z'] },
      escapeField: (text: string) => text,
    } as unknown as CommandSender;
  };

  it('gives up after two nodes drop the connection, since the file may be crashing them', async () => {
    let dropped = 0;
    const dropConnection: RequestListener = (request) => {
      dropped += 1;
      request.socket.destroy();
    };
    const sender = await startNodes(dropConnection, dropConnection, dropConnection);
    await expect(fileMethods(sender).sendFile('#hall', FILE)).rejects.toMatchObject({
      code: 'NOT_DONE',
      message: expect.stringContaining('The connection broke 2 times during the upload of photo.jpg'),
    });
    expect(dropped).toBe(2);
  });

  /** Returns the upload URL of a server whose certificate is from an unknown authority. */
  const startUntrustedNode = async (): Promise<string> => {
    const [cert, key] = ['first.pem', 'first.key.pem'].map((name) =>
      readFileSync(new URL(`../support/certificates/${name}`, import.meta.url)),
    );
    const server = createTlsServer({ cert, key }).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    return `https://127.0.0.1:${(server.address() as AddressInfo).port}/files?ticket=t`;
  };

  it('succeeds at the next node after a TLS error', async () => {
    const sender = await startNodes((request, response) => {
      request.resume().once('end', () => response.end('{"id":"a"}'));
    });
    vi.spyOn(sender, 'runCommand').mockResolvedValueOnce({ text: await startUntrustedNode() } as never);
    await expect(fileMethods(sender).sendFile('#hall', FILE)).resolves.toMatchObject({ id: 17 });
  });

  it('suggests NODE_EXTRA_CA_CERTS if the certificate is from an unknown authority', async () => {
    const text = await startUntrustedNode();
    const sender = { runCommand: async () => ({ text }) } as unknown as CommandSender;
    await expect(fileMethods(sender).sendFile('#hall', FILE)).rejects.toMatchObject({
      code: 'NOT_DONE',
      message: expect.stringContaining('unknown authority; set NODE_EXTRA_CA_CERTS'),
    });
  });

  it('succeeds after one dropped connection and two unreachable nodes', async () => {
    const accept: RequestListener = (request, response) => {
      request.resume().once('end', () => response.end('{"id":"a"}'));
    };
    const sender = await startNodes((request) => request.socket.destroy(), accept, accept, accept);
    // Makes the second and third nodes unreachable.
    for (const server of servers.slice(1, 3)) server.close();
    await expect(fileMethods(sender).sendFile('#hall', FILE)).resolves.toMatchObject({ id: 17 });
  });
});
