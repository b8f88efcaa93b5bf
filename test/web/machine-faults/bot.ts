/* The client library, on a host of a private network. */

import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { WebSocket } from 'ws';
import { ChatShell } from '../../../src/client/chat-client.ts';
import type { ClientPlatform, ConnectionListener, ShellOptions } from '../../../src/client/client-shell.ts';
import { parseNodeList } from '../../../src/client/nodes.ts';
import { roomMethods } from '../../../src/client/room-methods.ts';
import type { Host } from '../../support/private-network.ts';
import { HOST_NAME } from './certificates.ts';
import { ADDRESSES, PROXY_ADDRESS } from './machine.ts';

/** `received` has the texts of others' messages. */
export type Bot = ReturnType<typeof startBot>;

function startBot(options: Pick<ShellOptions, 'nodes' | 'learnNodes'>, connect: ClientPlatform['connect']) {
  const received: string[] = [];
  const client = new ChatShell(
    { ...options, as: 'device', notices: true, beats: true },
    { connect, saved: null, save: null },
    { onMessage: ({ text }) => void received.push(text) },
  );
  return Object.assign(client, roomMethods(client.commandSender), { received });
}

/** Connects to the nodes' own addresses, without TLS. */
export function connectBot(from: Host): Bot {
  const nodes = ADDRESSES.map((host, index) => ({ id: `n${index + 1}`, host, port: 8001 }));

  return startBot({ nodes, learnNodes: 'never' }, ({ host, port }, listener) => {
    const socket = new WebSocket(`ws://${host}:${port}/pipe`, { agent: from.agent({}) });
    socket.on('open', () => listener.opened());
    socket.on('message', (data) => listener.received(data as Buffer));
    socket.on('close', () => listener.ended('closed'));
    socket.on('error', () => undefined);
    return {
      write: (text) => socket.send(text),
      abandon: () => socket.removeAllListeners('message').removeAllListeners('close').terminate(),
    };
  });
}

/** Connects to the chat's name, and learns further nodes as any bot does. */
export function connectTlsBot(from: Host, tls: ConnectionOptions): Bot {
  return startBot({ nodes: parseNodeList([`tls://${HOST_NAME}:6696`]) }, ({ host, port }, client) => {
    if (host !== HOST_NAME) throw new Error(`The bot was told ${host}, which the certificate does not name.`);

    let listener: ConnectionListener | null = client;
    let secured: TLSSocket | undefined;
    from.connect(PROXY_ADDRESS, port).then(
      (socket) => {
        if (listener === null) return void socket.destroy();

        secured = connectTls({ ...tls, socket: socket.setNoDelay() });
        secured.on('secureConnect', () => listener?.opened());
        secured.on('data', (bytes: Buffer) => listener?.received(bytes));
        secured.on('close', () => listener?.ended('closed'));
        secured.on('error', () => undefined);
      },
      ({ message }: Error) => listener?.ended(message),
    );

    return {
      write: (text) => void secured?.write(text),
      abandon: () => {
        listener = null;
        secured?.destroy();
      },
    };
  });
}
