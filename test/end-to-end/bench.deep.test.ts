/* Runs `conclave bench` against one shared cluster. The last test kills its majority. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LoadResult } from '../../src/cli/local/bench.ts';
import { ChatLoad } from '../../src/cli/local/chat-load.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

async function storedMessageCount(): Promise<number> {
  const leader = await cluster.leader();
  return (await cluster.status(leader))?.messages ?? Number.NaN;
}

describe('conclave bench', () => {
  it('reports the rate, and every acknowledged message is stored', async () => {
    const words = 'bench --seconds 1 --in-flight 8 --connections 2 --json'.split(' ');
    const { code, stdout, stderr } = await conclave.attempt(cluster, ...words);
    expect([code, stderr]).toEqual([0, '']);
    const result = JSON.parse(stdout) as LoadResult;
    expect(result).toMatchObject({ inFlight: 8, connections: 2, refused: 0, unanswered: 0, pushed: null });
    expect(result.rate).toBeGreaterThan(0);
    expect(await storedMessageCount()).toBe(result.acknowledgedInAll);
  });

  it('reports the accounts and messages that --online leaves in the cluster', async () => {
    const before = await storedMessageCount();
    const words = 'bench --seconds 1 --in-flight 4 --spread --online'.split(' ');
    const stdout = await conclave(cluster, ...words);
    expect(stdout).toMatch(/^\d+ messages per second acknowledged, 4 in flight over 4 connections$/m);
    expect(stdout).toMatch(/^latency to the recipient: p50 /m);

    // The benchmark says how many messages it left, and the cluster must have exactly that many more.
    const [, count] =
      /^left in the cluster: the benchmark accounts, whose names start with b\w{8}, and (\d+) messages between them where history is kept$/m.exec(
        stdout,
      ) ?? [];
    expect(await storedMessageCount()).toBe(before + Number(count));
  });

  it('gives its accounts a password if the cluster requires one', async () => {
    // `openAccounts` says from where accounts without a password may be used.
    await conclave(cluster, 'settings', 'openAccounts=nowhere');
    await cluster.hashesAtOneIndex();
    const words = 'bench --seconds 1 --in-flight 1 --online'.split(' ');
    const { code, stderr } = await conclave.attempt(cluster, ...words);
    expect([code, stderr]).toEqual([0, '']);

    // A load with offline recipients can create its accounts too.
    const nodes = [cluster.node('n1').client];
    const accounts = async (): Promise<number> => (await cluster.status('n1'))!.accounts;
    const before = await accounts();
    await new ChatLoad({ nodes, recipients: 'offline', mailboxes: 4, textLength: 100 }).prepare();
    expect(await accounts()).toBe(before + 4);
  });

  it('signs up with an invitation of its own if the cluster requires one', async () => {
    await conclave(cluster, 'users', 'registration', 'invited');
    const words = 'bench --seconds 1 --in-flight 2 --online'.split(' ');
    const { code, stderr } = await conclave.attempt(cluster, ...words);
    expect([code, stderr]).toEqual([0, '']);
    expect(await conclave(cluster, 'invitations', 'list')).not.toContain('bench');
  });

  it('rejects a non-numeric --in-flight with exit code 2', async () => {
    const { stderr } = await conclave.exits(2, cluster, 'bench', '--in-flight', 'many');
    expect(stderr).toContain('It must be a whole number from 1 to 9999999.');
  });

  it('refuses to run when there is no leader', async () => {
    for (const id of cluster.ids.slice(1)) await cluster.kill(id);
    await until('the last node has no leader', async () => (await cluster.status('n1'))?.leader === null);
    const { stderr } = await conclave.exits(2, cluster, 'bench', '--seconds', '1');
    expect(stderr).toMatch(/^conclave: the cluster in .* is not ready for a benchmark: /);
  });
});
