/*
 * A machine is replaced by one with the same name, an empty folder and another address. The old machine keeps
 * greeting the other nodes, also while its successor is down. Only those greetings are simulated.
 */

import type { Greeting } from '../../../src/raft/driver/peers.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { NodeProcess } from '../world/node-process.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

const GREET_EVERY_MS = 100;

/** Call this before the old process is killed. `faultId` makes the new address unique. */
export function replaceMachine(world: World, host: NodeHost, faultId: number): void {
  host.addresses = { ...host.addresses, peer: `${host.id}-${faultId}:1` };

  for (const other of world.hosts) {
    const greeting = other === host ? undefined : host.process?.node.greetingFor(other.id);
    if (greeting !== undefined) keepGreeting(world, greeting);
  }
}

function keepGreeting(world: World, greeting: Greeting): void {
  world.in(GREET_EVERY_MS * MS, () => {
    if (!world.isFaultPhase) return;
    keepGreeting(world, greeting);

    world.host(greeting.to).act((process) => {
      if (!knowsSuccessor(world, process, greeting)) return;

      const { from, to, address } = greeting;
      if (process.node.admit(greeting).kind === 'admitted')
        throw new BrokenInvariant('A Replaced Machine Stays Out', `${to} admits ${from} at ${address}`);
      world.checker.census.counts.replacedMachinesRefused += 1;
    });
  });
}

/** Whether the node has committed a successor of the sender, and the sender knows no later membership. */
function knowsSuccessor({ checker }: World, { node: { core } }: NodeProcess, greeting: Greeting): boolean {
  if (core?.membershipCommitted !== true || core.membershipIndex < (greeting.listedAt ?? 0)) return false;

  const records = checker.history.memberships
    .filter(({ index }) => index <= core.membershipIndex)
    .map(({ members }) => members.find(({ id }) => id === greeting.from));
  const wasMember = records.some((it) => it?.folderId === greeting.folderId);
  const latest = records.at(-1);
  if (!wasMember || latest === undefined) return false;
  return latest.folderId !== greeting.folderId && latest.peer !== greeting.address;
}
