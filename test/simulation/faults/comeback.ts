import { handOver } from '../world/hand-over.ts';
import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

/** The time in which the leader builds up a backlog, and in which it later catches up with its successor. */
const PHASE_MS = 30;

/**
 * Stalls the leader's log reads, so that it stops applying evicted entries. Meanwhile it is isolated for
 * `forMs`, loses its uncommitted entries to a successor, and is made the leader again.
 */
export function deposeAndReinstate(world: World, leader: NodeHost, forMs: number): void {
  const after = (ms: number, act: () => void): void =>
    world.in(ms * MS, () => {
      if (world.isFaultPhase) act();
    });
  leader.stalls.stall('log', 'reads', (forMs + 4 * PHASE_MS) * MS);
  after(PHASE_MS, () => world.mesh.isolate(leader.id, 1));
  after(forMs + PHASE_MS, () => world.mesh.isolate(leader.id, -1));
  after(forMs + 2 * PHASE_MS, () => {
    const successor = world.operator.leader;
    if (successor !== undefined) handOver(successor, leader.id);
  });
}
