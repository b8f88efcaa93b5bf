/*
 * Preloaded into a node, so that a test can cut it off from its peers without a firewall. A node sends over
 * the connections that it has dialled, and receives over those at its peer port. The parent's message
 * `{ peerPort, cut }` stalls `both` kinds, only the `outgoing` ones, or `none`.
 */

import { subscribe } from 'node:diagnostics_channel';

/** The open sockets, each with whether this node has dialled it. */
const sockets = new Map();
const stalled = new Set();
let fault = { peerPort: 0, cut: 'none' };

function update(socket) {
  const isCut = sockets.get(socket)
    ? fault.cut !== 'none'
    : fault.cut === 'both' && socket.localPort === fault.peerPort;

  if (isCut && !stalled.has(socket)) {
    stalled.add(socket);
    socket.cork();
    socket.pause();
  } else if (!isCut && stalled.delete(socket)) {
    socket.uncork();
    socket.resume();
  }
}

for (const channel of ['net.client.socket', 'net.server.socket']) {
  subscribe(channel, ({ socket }) => {
    sockets.set(socket, channel === 'net.client.socket');
    socket.once('close', () => sockets.delete(socket));
    socket.on('resume', () => stalled.has(socket) && socket.pause());
    update(socket);
  });
}

process.on('message', (message) => {
  fault = message;
  for (const socket of sockets.keys()) update(socket);
});
