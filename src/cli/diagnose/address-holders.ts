/* Checks that exactly one machine has the floating address. No single node can see that. */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { ADDRESS_UNIT } from '../../config/site.ts';
import type { NodeStatus } from '../../status/node-status.ts';

export const holdersIn = (nodes: readonly NodeStatus[]): readonly string[] =>
  nodes.filter(({ floatingAddress }) => floatingAddress?.isHeld === true).map(({ node }) => node);

/** One sentence if several of these nodes have the address, or none. Pure. */
export function addressProblems(nodes: readonly NodeStatus[]): readonly string[] {
  const address = nodes.find(({ floatingAddress }) => floatingAddress)?.floatingAddress?.address;
  const holders = holdersIn(nodes);
  if (address === undefined || holders.length === 1) return [];

  return [
    holders.length === 0
      ? `No running node has ${address}, so users cannot connect. Read keepalived's log on each machine: ${shellCommand('journalctl', [], { u: ADDRESS_UNIT + address, n: 20 })}`
      : `${joinWithAnd(holders)} each have ${address}. Allow VRRP, which is IP protocol 112, between the machines`,
  ];
}
