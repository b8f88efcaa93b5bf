/*
 * Cuts the network between hosted processes. Their open connections break, and new ones find no route. The
 * test's own code, and so the user, still reaches every node.
 */

import type { Socket } from 'node:net';
import { runAs, type HostedProcess } from './hosted-process.ts';

type Endpoint = Pick<HostedProcess, 'host' | 'nodeId'>;

/** Says on which side of the cut a process is. One on `both` reaches all others. */
export type SideOf = (process: Endpoint) => 'minority' | 'rest' | 'both';

const NO_CUT: SideOf = () => 'both';

let sideOf = NO_CUT;
const connections = new Map<Socket, { readonly client: HostedProcess; readonly server: HostedProcess }>();

export function areSeparated(one: Endpoint, other: Endpoint): boolean {
  const sides = [sideOf(one), sideOf(other)];
  return sides.includes('minority') && sides.includes('rest');
}

/** Remembers a client's socket, so that a later cut can break it. */
export function trackConnection(socket: Socket, client: HostedProcess, server: HostedProcess): void {
  connections.set(socket, { client, server });
  socket.once('close', () => connections.delete(socket));
}

/** Replaces the current cut, if there is one. */
export function cutNetwork(sides: SideOf): void {
  sideOf = sides;
  for (const [socket, { client, server }] of connections)
    if (areSeparated(client, server)) runAs(client, () => socket.destroy());
}

export function healNetwork(): void {
  sideOf = NO_CUT;
}
