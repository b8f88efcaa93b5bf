import { afterEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';

const MESSAGES = 200;

let clusterToRemove: RealCluster | undefined;

afterEach(async () => {
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

describe('a connection to a follower', () => {
  it('stays open when the leader is killed, and each command is applied once, in order', async () => {
    const cluster = await RealCluster.launch();
    clusterToRemove = cluster;
    const leader = await cluster.leader();
    const [follower = '', other = ''] = cluster.others(leader);
    const offlineUser = await cluster.connect(other);
    await offlineUser.ask('1|wayne');
    await offlineUser.ask('bye');
    const mason = await cluster.connect(follower);
    await mason.ask('1|mason');

    const texts = Array.from({ length: MESSAGES }, (_, index) => `message ${index}`);
    const halfway = MESSAGES / 2;
    for (const text of texts.slice(0, halfway)) mason.send(`3|wayne|${text}`);
    const death = cluster.kill(leader);
    for (const text of texts.slice(halfway)) mason.send(`3|wayne|${text}`);
    await death;
    const storedReply = "message from mason has been delivered to wayne's mailbox";
    for (const text of texts) expect([text, await mason.nextLine()]).toEqual([text, storedReply]);

    expect(await mason.ask('3|wayne|afterwards')).toBe(storedReply);
    expect(await mason.askAll('4|wayne123')).toEqual([
      'undelivered message for user ID wayne123: ',
      ...[...texts, 'afterwards'].map((text) => `mason sends: ${text}`),
    ]);
  });
});
