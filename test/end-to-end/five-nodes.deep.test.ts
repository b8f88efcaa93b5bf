import { afterEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';

let clusterToRemove: RealCluster | undefined;

afterEach(async () => {
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

describe('a five-node cluster', () => {
  it('survives losing the leader and a follower at once, and converges when they return', async () => {
    const cluster = await RealCluster.launch({ nodes: 5 });
    clusterToRemove = cluster;
    const leader = await cluster.leader();
    const [follower = '', ...survivors] = cluster.others(leader);
    const [first = '', second = ''] = survivors;
    const wayne = await cluster.connect(first);
    const mason = await cluster.connect(second);
    await wayne.ask('1|wayne');
    await mason.ask('1|mason');
    expect(await mason.ask('3|wayne|before')).toBe('Sender mason sends a new message before to wayne');
    expect(await wayne.nextLine()).toBe('mason: before');

    await Promise.all([cluster.kill(leader), cluster.kill(follower)]);
    expect(await mason.ask('3|wayne|after')).toBe('Sender mason sends a new message after to wayne');
    expect(await wayne.nextLine()).toBe('mason: after');
    expect(await wayne.ask('3|mason|still here')).toBe(
      'Sender wayne sends a new message still here to mason',
    );
    expect(await mason.nextLine()).toBe('wayne: still here');

    cluster.start(leader);
    cluster.start(follower);
    await cluster.untilReady();
    const hashes = await cluster.hashesAtOneIndex();
    expect(hashes).toHaveLength(5);
    expect(new Set(hashes).size).toBe(1);
    const onOldLeader = await cluster.connect(leader);
    expect(await onOldLeader.ask('2')).toBe('Showing all accounts: wayne,mason');
  });
});
