/* Browser IRC clients connect over a WebSocket at `/irc`. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { ClientAddresses } from '../../../src/transport/http/http-gate.ts';
import { ircSocketHandler, openWebSockets } from '../../../src/transport/http/web-sockets.ts';
import { within } from '../../support/until.ts';
import { IrcChat } from './irc-harness.ts';

let chat: IrcChat;
let server: Server;
beforeAll(async () => {
  chat = await IrcChat.start();
  server = createServer();
  const handler = ircSocketHandler({
    irc: chat.ircServer,
    reach: () => 'loopback',
    addresses: new ClientAddresses(),
  });
  openWebSockets(server, () => null, new Map([['/irc', handler]]));
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
afterAll(async () => {
  server.close();
  await chat.stop();
});

test.each(['text.ircv3.net', 'binary.ircv3.net'])(
  'IRC over WebSocket carries one line per message with the subprotocol %s',
  async (protocol) => {
    const { port } = server.address() as AddressInfo;
    const socket = new WebSocket(`ws://127.0.0.1:${port}/irc`, [protocol]);
    const lines: string[] = [];
    const binaryFlags = new Set<boolean>();
    const nick = protocol.slice(0, 4);
    const welcomed = new Promise<void>((resolve) => {
      socket.on('message', (data: Buffer, binary: boolean) => {
        binaryFlags.add(binary);
        lines.push(data.toString());
        if (lines.at(-1)?.includes(' PONG ') === true) resolve();
      });
    });
    await once(socket, 'open');
    expect(socket.protocol).toBe(protocol);
    for (const line of [`NICK ${nick}`, `USER ${nick} 0 * :Zoé`, 'PING é']) socket.send(line);
    await within('the PONG has arrived', welcomed);
    expect(lines[0]).toBe(`:n1.conclave 001 ${nick} :Welcome to Conclave, ${nick}`);
    expect(lines.at(-1)).toBe(':n1.conclave PONG n1.conclave é');
    expect(lines.some((line) => /[\r\n]/.test(line))).toBe(false);
    expect([...binaryFlags]).toEqual([protocol.startsWith('binary')]);
    socket.close();
    await once(socket, 'close');
  },
);
