/* What a node reports about its site's floating address, which keepalived moves between the machines. */

import { networkInterfaces } from 'node:os';
import { shellCommand } from '../base/shell-command.ts';
import { ADDRESS_UNIT, type Site } from '../config/site.ts';
import type { NodeStatus } from '../status/node-status.ts';
import type { Fitness } from './fitness.ts';

/** Longer than a machine takes to start keepalived after its node. */
const WARN_AFTER_MS = 30_000;

export function floatingAddressStatus(
  site: Site | undefined,
  { isChecked }: Fitness,
): Pick<NodeStatus, 'floatingAddress'> {
  if (site?.address === undefined) return {};

  const { address } = site;
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  return { floatingAddress: { address, isHeld: own.some((it) => it.address === address), isChecked } };
}

export function floatingAddressWarnings(site: Site | undefined, fitness: Fitness): readonly string[] {
  // keepalived checks the node every second. If it never has, count from the start of this process.
  const uncheckedMs = Math.min(fitness.uncheckedForMs, performance.now());
  if (site?.address === undefined || uncheckedMs < WARN_AFTER_MS) return [];

  const unit = `${ADDRESS_UNIT}${site.address}`;
  return [
    `keepalived does not run, so this machine cannot take over ${site.address}. Run there: ${shellCommand('systemctl enable --now', [unit])}`,
  ];
}
