/*
 * The founder of a grown cluster loses its disk, and is first started without `joining`. It founds a second
 * cluster, which the other nodes dial. No client reaches it, and the operator then discards its folder.
 */

import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import type { ClusterNode } from '../../../src/raft/driver/cluster-node.ts';
import { openFolder } from '../../../src/raft/storage/open-folder.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { LoneNode } from '../../raft/driver/support/lone-node.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { World } from '../world/world.ts';

const FOUNDER = nodeId('n1');

/** Call this while the founder's process is down. */
export function foundSecondCluster(world: World, faultId: number): void {
  const founder = foundAlone(world, faultId);

  for (const host of world.hosts.filter(({ isPaused }) => !isPaused))
    host.act(({ node }) => {
      if (!node.status().members.some(({ id }) => id === FOUNDER)) return;

      // Only this side dials, because the founder knows no peers.
      const admission = founder.admit(node.greetingFor(FOUNDER));
      if (admission.kind === 'refused') node.refused(FOUNDER, admission.why);

      if (!reports(founder, host.id) || !reports(node, FOUNDER))
        throw new BrokenInvariant('Two Clusters Report Each Other', `${host.id} has met a second ${FOUNDER}`);
      world.checker.census.counts.secondClustersMet += 1;
    });
}

const reports = ({ linkProblems }: Pick<ClusterNode<unknown>, 'linkProblems'>, other: NodeId): boolean =>
  linkProblems.some(({ kind, peer }) => kind === 'other-cluster' && peer === other);

function foundAlone(world: World, faultId: number): ClusterNode<number> {
  const stream = world.dice.of('second cluster', faultId);
  const disk = new SimDisk();
  const folder = openFolder({
    disk,
    nodeId: FOUNDER,
    segmentBytes: 65_536,
    randomBytes: (count) => stream.bytes(count),
    configured: [FOUNDER],
    onAlarm: () => undefined,
    onFailure: () => undefined,
  });

  const lone = new LoneNode(folder, world.settings.raft);
  lone.turn();
  disk.completeAll();
  return lone.node;
}
