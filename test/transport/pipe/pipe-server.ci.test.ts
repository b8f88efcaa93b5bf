/*
 * Tests the chat's line protocol on real sockets. Each server accepts at most 8 connections. The first line
 * of every transcript is the greeting.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { GREETING } from '../../../src/chat/protocol/replies.ts';
import { PipeServer } from '../../../src/transport/pipe/pipe-server.ts';
import { serveChat, type ServedChat } from '../../support/served-chat.ts';
import { until } from '../../support/until.ts';

/** Collects everything that the server sends until it closes the connection. */
const transcriptOf = (socket: Socket): Promise<string> =>
  new Promise((resolve, reject) => {
    let text = '';
    socket.setEncoding('utf8');
    socket.on('data', (piece: string) => (text += piece));
    socket.on('end', () => resolve(text));
    socket.on('error', reject);
  });

describe('PipeServer over TCP', () => {
  const running: ServedChat[] = [];
  const start = async (): Promise<ServedChat> => {
    const node = await serveChat(undefined, 8);
    running.push(node);
    return node;
  };
  afterEach(async () => {
    await Promise.all(running.splice(0).map((node) => node.stop()));
  });

  it('replies to piped input that ends with a half-close, as from nc -N', async () => {
    const { port } = await start();
    const socket = connect({ port, allowHalfOpen: true });
    const transcript = transcriptOf(socket);
    socket.end('1|ann\n2\n');
    expect(await transcript).toBe(
      `${GREETING}\nSuccess New Account Creation! Your new Account ID: ann123\nShowing all accounts: ann\n`,
    );
  });

  it('handles a command split over packets, several commands in a packet, and CRLF', async () => {
    const { port } = await start();
    const socket = connect({ port, noDelay: true });
    const transcript = transcriptOf(socket);
    for (const byte of '1|ann\r\n') {
      await new Promise<void>((resolve) => socket.write(byte, () => resolve()));
    }
    socket.write('2\r\n2|a..\n4|ann123\r\nbye\r\n');
    expect((await transcript).split('\n').slice(1)).toEqual([
      'Success New Account Creation! Your new Account ID: ann123',
      'Showing all accounts: ann',
      'Account matched: ann',
      'No new messages',
      'Goodbye',
      '',
    ]);
  });

  it('handles commands without a newline, ended by a pause or a half-close', async () => {
    const { port } = await start();
    const socket = connect({ port, allowHalfOpen: true });
    const transcript = transcriptOf(socket);
    socket.write('1|mason');
    await new Promise<void>((resolve) => {
      socket.on('data', (piece: string) => {
        if (piece.includes('mason123')) resolve();
      });
    });
    socket.end('2|.ason');
    expect((await transcript).split('\n').slice(1)).toEqual([
      'Success New Account Creation! Your new Account ID: mason123',
      'Account matched: mason',
      '',
    ]);
  });

  it('hashes and checks a password', async () => {
    const { port } = await start();
    const socket = connect({ port });
    const transcript = transcriptOf(socket);
    socket.write('1|ann|secret\n0|ann123|wrong\n0|ann123|secret\nbye\n');
    expect((await transcript).split('\n').slice(1)).toEqual([
      'Success New Account Creation! Your new Account ID: ann123',
      'user with ID : ann123 is not recognized in the system, please try a different name or create a new one',
      'user : ann is now logged in',
      'Goodbye',
      '',
    ]);
  });

  it('replies to 5,000 pipelined commands in order', async () => {
    const { port } = await start();
    const socket = connect({ port, allowHalfOpen: true });
    const transcript = transcriptOf(socket);
    const count = 5000;
    socket.end(`1|ann\n${Array.from({ length: count }, (_, i) => `#${i}|3|nobody|x\n`).join('')}`);

    // Leave out the greeting, the reply to `1|ann`, and the empty text after the last newline.
    const lines = (await transcript).split('\n').slice(2, -1);
    expect(lines).toEqual(
      Array.from({ length: count }, (_, i) => `#${i}|not-found|Receiver: nobody doesn't exist`),
    );
  });

  it('sends non-ASCII text as UTF-8, and counts it as delivered', async () => {
    const node = await start();
    const ann = connect(node.port, '127.0.0.1');
    const transcript = transcriptOf(ann);
    // The delivery is confirmed before Goodbye, so the second connection finds an empty mailbox.

    ann.write('1|ann\n3|ann|grüße ✓ \u{1f600}\nbye\n');
    const received = await transcript;
    expect(received).toContain('ann: grüße ✓ \u{1f600}\n');
    expect(received).toContain('Sender ann sends a new message grüße ✓ \u{1f600} to ann\n');

    const again = connect(node.port, '127.0.0.1');
    const secondTranscript = transcriptOf(again);
    again.end('0|ann123\n4|ann123\n');
    expect((await secondTranscript).split('\n').slice(2)).toEqual(['No new messages', '']);
  });

  it.runIf(process.platform === 'linux')('enables TCP keep-alive on an idle connection', async () => {
    const { port } = await start();
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'data');
    // Match the server's socket in /proc/net/tcp: local address, remote address, state, queues, timer.
    // Timer 02 is keep-alive.
    const hex = (number = 0): string => number.toString(16).toUpperCase().padStart(4, '0');
    const line = new RegExp(`:${hex(port)} \\w+:${hex(socket.localPort)} 01 \\w+:\\w+ (\\w+):`);
    await until(
      'the keep-alive timer is running',
      () => line.exec(readFileSync('/proc/net/tcp', 'utf8'))?.[1] === '02',
    );
    socket.destroy();
  });

  it('stops cleanly with clients connected', async () => {
    const node = await serveChat(undefined, 8);
    const socket = connect({ port: node.port });
    const transcript = transcriptOf(socket);
    socket.write('1|ann\n');
    await new Promise<void>((resolve) => {
      socket.on('data', (piece: string) => {
        if (piece.includes('ann123')) resolve();
      });
    });

    await node.stop();
    expect(await transcript).toContain('ann123');
  });

  it('sends a refusal to 64 excess connections, and closes further ones silently', async () => {
    const node = await start();
    // These clients keep their side open after the refusal.
    const halfOpenOptions = { port: node.port, host: '127.0.0.1', allowHalfOpen: true };
    // 8 are served, 64 get a refusal, and 5 are closed without one.
    const sockets = Array.from({ length: 8 + 64 + 5 }, () => connect(halfOpenOptions).resume());
    const received: string[] = [];
    for (const socket of sockets) socket.on('data', (bytes) => received.push(String(bytes)));
    const silent = sockets.slice(-5).map((socket) => once(socket, 'end'));

    await Promise.all(silent);
    await until('all other sockets have received a line', () => received.length >= 8 + 64);
    expect(received).toHaveLength(8 + 64);
    expect(received.filter((text) => text.startsWith(GREETING))).toHaveLength(8);
    for (const socket of sockets) socket.destroy();
  });

  it('fails to listen on a used port with an error that names the address', async () => {
    const node = await start();
    const other = new PipeServer({ closeWithinMs: 0, maxConnections: 1 });
    await expect(other.listen('127.0.0.1', node.port)).rejects.toThrow(
      `127.0.0.1:${node.port} is already in use`,
    );
  });
});
