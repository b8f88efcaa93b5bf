/*
 * Nodes record the Raft events of recent elections. `conclave replay` collects these recordings, and writes a
 * page that shows the last election step by step.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

afterEach(() => cluster.remove());

const readPage = (name: string): string => readFileSync(join(cluster.folder, name), 'utf8');

describe('conclave replay', () => {
  it('shows the election after the leader is killed, and can rebuild it from the saved page', async () => {
    cluster = await RealCluster.launch();
    const old = await cluster.leader();
    await cluster.kill(old);
    await cluster.leader();

    const result = await Command.runProgram(['replay'], cluster.folder);
    expect(result).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`No recording of ${old}: it is down.`),
    });
    // The backreference requires that all steps passed ("N of N").
    expect(readPage('replay.html')).toMatch(
      /has 2 of 3 votes[^]*had the same effects[^]*>(\d+) of \1 steps passed/,
    );

    const links = await conclave.attempt(cluster, 'replay', '--link');
    expect(links).toMatchObject({ code: 0, stderr: expect.stringContaining(`No link for ${old}`) });
    const [firstLink = '', secondLink = ''] = links.stdout.match(/http\S+/g) ?? [];
    // The cookie from one node's link also opens the page on another node.
    const cookie = (await fetch(firstLink, { redirect: 'manual' })).headers.get('set-cookie')!.split(';')[0]!;
    const served = await fetch(new URL('/replay', secondLink), { headers: { cookie } });
    expect(await served.text()).toContain('has 2 of 3 votes');

    // The saved page alone is enough to build the page again.
    await cluster.killAll();
    const again = await conclave.attempt(cluster, 'replay', 'again.html', '--from', 'replay.html');
    expect(again).toMatchObject({ code: 0, stdout: result.stdout.replace('replay.html', 'again.html') });
  });

  it('verifies nodes under load, after a snapshot installation and after a removal', async () => {
    cluster = await RealCluster.launch({ storage: { trailingBytes: 0 } });
    /** Checks that replaying the recordings reproduces all their steps ("N of N"). */
    const expectVerified = async (): Promise<void> => {
      await conclave(cluster, 'replay');
      expect(readPage('replay.html')).toMatch(/>(\d+) of \1 steps passed/);
    };

    // First, a replay runs under load, while the old leader is down.
    const old = await cluster.leader();
    await cluster.kill(old);
    await cluster.leader();
    await Promise.all([conclave.attempt(cluster, 'bench', '--seconds', '2'), expectVerified()]);

    // The others take snapshots and keep no log before them, so the old leader must install one.
    for (const id of cluster.others(old)) {
      await conclave(cluster, 'snapshot', id);
      await until(
        `${id} has a snapshot`,
        async () => ((await cluster.status(id))?.snapshot ?? null) !== null,
      );
    }
    cluster.start(old);
    await cluster.untilLogged(old, 'loaded a snapshot');
    await cluster.untilVoting(old);
    await expectVerified();

    await conclave(cluster, 'members', 'remove', await cluster.follower());
    await expectVerified();
  });
});
