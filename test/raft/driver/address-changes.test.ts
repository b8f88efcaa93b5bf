/*
 * A node may have one peer address in the log and another in the configuration. `places` lists the addresses
 * to try.
 *
 * The address in the log is `n2:1` for n2, and a moved node has `n2.new:1`. A test node's `nodes` is its
 * configuration, which it reads at each start, and `dials` are the peers that it wants to connect to.
 */

import { describe, expect, it } from 'vitest';
import { addressesOf, startMemoryCluster, type TestNode } from './support/memory-cluster.ts';

const movedAddresses = (id: TestNode['id']) => ({
  id,
  peer: `${id}.new:1`,
  client: `${id}.new:2`,
  http: `${id}.new:3`,
});
const addressesInLog = ({ node }: TestNode): readonly string[] =>
  node.status().members.map(({ peer }) => peer);
const dialTargetOf = ({ dials }: TestNode, id: string) => dials.find((peer) => peer.id === id);

describe('changing node addresses', () => {
  it('dials old and new addresses if all nodes move at once, and records the new ones', () => {
    const cluster = startMemoryCluster(3);
    for (const node of cluster.nodes) cluster.kill(node);
    for (const node of cluster.nodes) node.nodes = cluster.nodes.map(({ id }) => movedAddresses(id));

    // n1 starts alone. It tries n2's configured address first, and then the one in the log.
    cluster.start(cluster.at(0));
    expect(dialTargetOf(cluster.at(0), 'n2')).toEqual({
      id: 'n2',
      address: 'n2:1',
      places: ['n2.new:1', 'n2:1'],
    });

    cluster.start(cluster.at(1));
    cluster.start(cluster.at(2));
    const newAddresses = ['n1.new:1', 'n2.new:1', 'n3.new:1'];
    expect(
      cluster.runTicks(500, () =>
        cluster.nodes.every((node) => addressesInLog(node).join() === newAddresses.join()),
      ),
    ).toBe(true);
    expect(cluster.leader!.node.status().members[1]).toMatchObject(movedAddresses(cluster.at(1).id));
  });

  it('spreads a node’s new address through the log if only its own configuration has it', () => {
    const cluster = startMemoryCluster(3);
    const third = cluster.at(2);
    cluster.kill(third);
    third.nodes = [...third.nodes.slice(0, 2), movedAddresses(third.id)];
    cluster.start(third);

    expect(
      cluster.runTicks(500, () => cluster.nodes.every((node) => addressesInLog(node)[2] === 'n3.new:1')),
    ).toBe(true);

    // n1 tries the new address before the one in its own configuration. The other members have not moved.
    expect(dialTargetOf(cluster.at(0), 'n3')?.places).toEqual(['n3.new:1', 'n3:1']);
    expect(addressesInLog(third).slice(0, 2)).toEqual(['n1:1', 'n2:1']);
  });

  it('ignores a new address that only another node’s configuration has', () => {
    const cluster = startMemoryCluster(3);
    const first = cluster.at(0);
    cluster.kill(first);
    first.nodes = [addressesOf(first.id), movedAddresses(cluster.at(1).id), movedAddresses(cluster.at(2).id)];
    cluster.start(first);

    cluster.runTicks(200);
    expect(addressesInLog(cluster.leader!)).toEqual(['n1:1', 'n2:1', 'n3:1']);
  });
});
