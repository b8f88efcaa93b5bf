import { WebSocket } from 'ws';
import { ChatShell } from '../../../src/client/chat-client.ts';
import type { ClientPlatform } from '../../../src/client/client-shell.ts';
import { roomMethods } from '../../../src/client/room-methods.ts';
import type { Host } from '../../support/private-network.ts';
import { ADDRESSES } from './machine.ts';

export type Bot = ReturnType<typeof connectBot>;

/** Connects the client library from this host to the nodes. `received` has the texts of others' messages. */
export function connectBot(from: Host) {
  const connect: ClientPlatform['connect'] = ({ host, port }, listener) => {
    const socket = new WebSocket(`ws://${host}:${port}/pipe`, { agent: from.agent({}) });
    socket.on('open', () => listener.opened());
    socket.on('message', (data) => listener.received(data as Buffer));
    socket.on('close', () => listener.ended('closed'));
    socket.on('error', () => undefined);
    return {
      write: (text) => socket.send(text),
      abandon: () => socket.removeAllListeners('message').removeAllListeners('close').terminate(),
    };
  };

  const received: string[] = [];
  const nodes = ADDRESSES.map((host, index) => ({ id: `n${index + 1}`, host, port: 8001 }));
  const client = new ChatShell(
    { nodes, as: 'device', learnNodes: 'never', notices: true, beats: true },
    { connect, saved: null, save: null },
    { onMessage: ({ text }) => void received.push(text) },
  );
  return Object.assign(client, roomMethods(client.commandSender), { received });
}
