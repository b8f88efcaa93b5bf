import { afterEach, describe, expect, it } from 'vitest';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let clusterToRemove: RealCluster | undefined;

afterEach(async () => {
  await clusterToRemove?.remove();
  clusterToRemove = undefined;
});

describe('a node frozen by SIGSTOP', () => {
  it('has its users marked offline, closes their connections on resuming, and loses nothing', async () => {
    const cluster = await RealCluster.launch();
    clusterToRemove = cluster;
    const leader = await cluster.leader();
    const [frozen = '', other = ''] = cluster.others(leader);
    const wayne = await cluster.connect(frozen);
    const mason = await cluster.connect(other);
    await wayne.ask('1|wayne');
    await mason.ask('1|mason');
    expect(await mason.ask('3|wayne|hi')).toBe('Sender mason sends a new message hi to wayne');
    expect(await wayne.nextLine()).toBe('mason: hi');

    cluster.signal(frozen, 'SIGSTOP');
    const sent: string[] = [];
    await until('wayne is no longer online', async () => {
      sent.push(`are you there ${sent.length}`);
      const reply = await mason.ask(`3|wayne|${sent.at(-1)}`);
      return reply === "message from mason has been delivered to wayne's mailbox";
    });
    expect(await mason.ask('3|wayne|the last')).toBe(
      "message from mason has been delivered to wayne's mailbox",
    );

    cluster.signal(frozen, 'SIGCONT');
    await wayne.untilEnd();
    await cluster.untilReady();
    const reconnected = await cluster.connect(frozen);
    expect(await reconnected.ask('0|wayne123')).toBe('user : wayne is now logged in');
    const mailbox = await reconnected.askAll('4|wayne123');
    // The first message may arrive twice, if the node froze before its delivery was recorded. The protocol
    // allows that.
    expect(mailbox.filter((line) => line !== 'mason sends: hi')).toEqual([
      'undelivered message for user ID wayne123: ',
      ...[...sent, 'the last'].map((text) => `mason sends: ${text}`),
    ]);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });
});
