import type { NodeHost } from '../world/node-host.ts';
import { MS } from '../world/settings.ts';
import type { World } from '../world/world.ts';

/**
 * Isolates successive leaders. As soon as a successor has reached one follower, it is isolated and the
 * previous leader returns. Each appends entries that no other node has, which produces pairs of logs where
 * the longer one ends in the earlier term.
 */
export function isolateSuccessiveLeaders(
  world: World,
  first: NodeHost,
  fault: { forMs: number; id: number },
): void {
  const stream = world.dice.of('in-turn', fault.id);
  const endsUs = world.nowUs + fault.forMs * MS;
  let isolated = first;
  let term = termOf(first);
  const poll = (): void => {
    if (!world.isFaultPhase) return;
    if (world.nowUs >= endsUs) {
      world.mesh.isolate(isolated.id, -1);
      return;
    }
    const next = establishedSuccessor(world, isolated, term);
    if (next !== undefined) {
      world.mesh.isolate(next.id, 1);
      world.mesh.isolate(isolated.id, -1);
      isolated = next;
      term = termOf(next);
    }
    world.in(stream.between(200, 2_000), poll);
  };
  world.mesh.isolate(first.id, 1);
  poll();
}

const termOf = ({ process }: NodeHost): number => process?.node.core?.term ?? 0;

/** The leader of a later term, once another connected node has an entry of that term. */
function establishedSuccessor({ hosts }: World, isolated: NodeHost, afterTerm: number): NodeHost | undefined {
  const present = hosts.filter((host) => host !== isolated);
  return present.find((host) => {
    const core = host.process?.node.core ?? null;
    if (core?.role !== 'leader' || core.term <= afterTerm) return false;
    return present.some((other) => other !== host && other.process?.node.core?.log.lastTerm === core.term);
  });
}
