import { sequenceOf } from '../../../src/raft/storage/segments.ts';
import type { NodeHost } from '../world/node-host.ts';
import type { World } from '../world/world.ts';
import { batchesOf } from './batches.ts';
import type { Fault } from './plan.ts';

/**
 * Flips a bit in the log of a single-node cluster, before the last batch, until the operator repairs the
 * disk. No peer can restore the data, so the node must refuse to start, and have all data after the repair.
 */
export function misread(world: World, host: NodeHost, fault: Extract<Fault, { kind: 'misread' }>): void {
  host.kill('crashed', { of: 'process', keep: 100 }, null, fault.id);
  host.health.mayBeSuspect();
  const stream = world.dice.of('misread', fault.id);
  const { sim } = host.disk;
  sim.settleNames();
  const segments = sim
    .list()
    .filter((name) => sequenceOf(name) !== null)
    .map((name) => ({ name, batches: batchesOf(sim.readFile(name)).slice(0, -1) }))
    .filter(({ batches }) => batches.length > 0);
  if (segments.length > 0) {
    const { name, batches } = stream.pick(segments);
    const { start, end } = stream.pick(batches);
    const at = stream.between(start, end - 1);
    const original = sim.readFile(name)[at] ?? 0;
    sim.overwrite(name, at, Uint8Array.of(original ^ (1 << stream.below(8))));
    host.health.repair = () => {
      // A snapshot may have made the segment obsolete.
      if (sim.list().includes(name)) sim.overwrite(name, at, Uint8Array.of(original));
    };
  }
  host.restartIn(fault.downMs);
}
