/*
 * Checks that exactly one machine has the floating address, the IP address that keepalived moves to another
 * machine after a failure. Each node knows only whether its own machine has it.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { ADDRESS_UNIT } from '../../config/site.ts';
import type { NodeStatus } from '../../status/node-status.ts';

export const holdersIn = (nodes: readonly NodeStatus[]): readonly string[] =>
  nodes.filter(({ floatingAddress }) => floatingAddress?.isHeld === true).map(({ node }) => node);

/** Returns one sentence if no node has the address, or if several do. Pure. */
export function addressProblems(nodes: readonly NodeStatus[]): readonly string[] {
  const address = nodes.find(({ floatingAddress }) => floatingAddress)?.floatingAddress?.address;
  const holders = holdersIn(nodes);
  if (address === undefined || holders.length === 1) return [];

  if (holders.length > 1)
    return [
      `${joinWithAnd(holders)} each have ${address}. Allow VRRP, which is IP protocol 112, between the machines`,
    ];
  return [
    `No running node has ${address}, so users cannot connect. Read keepalived's log on each machine: ${shellCommand('journalctl', [], { u: ADDRESS_UNIT + address, n: 20 })}`,
  ];
}
