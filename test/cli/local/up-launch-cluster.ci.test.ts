/*
 * `launchCluster` starts and supervises the node processes of `conclave up`. Here they are fake nodes.
 * `printed` collects the output, in which each log line starts with its node, as in "n1 | …".
 *
 * A fake node (fake-node.js) runs normally, with n1 as the leader, unless a test gives it one of these
 * behaviours. `warns` logs the routine line "reading the log" and the warning "the disk is slow".
 * `cannot-start` logs that routine line, and fails because its port is in use. `removed` is no member, and
 * logs its pid. `disk-fails` exits with an error on SIGUSR2. `ignores-sigterm` only logs "will not stop".
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withoutColours } from '../../../src/cli/output.ts';
import { launchCluster, type LaunchedCluster } from '../../../src/cli/local/up.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { portsForTest } from '../../support/ports-for-test.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { within } from '../../support/until.ts';

const program = fileURLToPath(new URL('../fake-node.js', import.meta.url));

let folder: string;
let launched: LaunchedCluster | undefined;
let printed = '';
let outputWaiters: (() => void)[] = [];

beforeEach(() => {
  folder = temporaryFolder();
  printed = '';
  outputWaiters = [];
});

afterEach(async () => {
  launched?.kill();
  launched?.stop();
  await launched?.outcome;
  launched = undefined;
});

/** Launches three fake nodes. `behaviour` maps node IDs to the behaviours in fake-node.js. */
async function launch(
  behaviour: Readonly<Record<string, string>> = {},
  startupLog: 'all' | 'warnings' = 'all',
): Promise<LaunchedCluster> {
  const ports = await portsForTest(9);
  const addressAt = (index: number): string => `127.0.0.1:${ports[index]}`;
  const nodes = ['n1', 'n2', 'n3'].map((id, n) => ({
    id,
    peer: addressAt(3 * n),
    client: addressAt(3 * n + 1),
    http: addressAt(3 * n + 2),
  }));
  const file = join(folder, 'three.json');
  writeFileSync(file, JSON.stringify({ nodes }));
  writeFileSync(join(folder, 'behaviour.json'), JSON.stringify(behaviour));
  launched = launchCluster({
    config: loadConfig(file),
    folder,
    paint: withoutColours,
    program,
    startupLog,
    write: (text) => {
      printed += text;
      for (const check of outputWaiters.splice(0)) check();
    },
  });
  return launched;
}

/** Resolves with the match once it has been printed. */
function untilPrinted(pattern: RegExp): Promise<RegExpExecArray> {
  const match = new Promise<RegExpExecArray>((resolve) => {
    const check = (): void => {
      const match = pattern.exec(printed);
      if (match === null) outputWaiters.push(check);
      else resolve(match);
    };
    check();
  });
  return within(`${pattern.source} was printed`, match);
}

describe('launchCluster (conclave up)', () => {
  it("prints each node's log and the leader, and stops all nodes on request", async () => {
    const cluster = await launch();
    await untilPrinted(/Conclave is up: leader n1, term 1, can lose 1 more node\./);
    // No log line, each of which has a `|`, comes before the banner.
    expect(printed).toMatch(/^Starting three nodes…\n[^|]*Conclave is up/);
    for (const node of ['n1', 'n2', 'n3']) await untilPrinted(new RegExp(`^${node} \\| .*listening$`, 'm'));

    cluster.stop();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
    for (const node of ['n1', 'n2', 'n3'])
      expect(printed).toMatch(new RegExp(`^${node} \\| .*stopping$`, 'm'));
  });

  it('can hide routine startup lines, but still prints warnings and later lines', async () => {
    const cluster = await launch({ n2: 'warns' }, 'warnings');
    await untilPrinted(/Ctrl-C stops all nodes\./);
    await untilPrinted(/^n2 \| .*the disk is slow$/m);
    cluster.stop();
    await cluster.outcome;
    expect(printed).not.toContain('reading the log');
    expect(printed).toMatch(/^n2 \| .*stopping$/m);
  });

  it('prints the whole log of a start that fails', async () => {
    const cluster = await launch({ n1: 'warns', n2: 'cannot-start', n3: 'cannot-start' }, 'warnings');
    await untilPrinted(/^n[23] \| .*reading the log$/m);
    expect(await cluster.outcome).toMatchObject({ kind: 'cannot-start' });
  });

  it('does not wait for a removed node, count it, or suggest restarting it', async () => {
    const cluster = await launch({ n3: 'removed' });
    await untilPrinted(/Conclave is up: leader n1, term 1, cannot lose another node\./);
    const advice = 'is no longer in the cluster: remove it from ./three.json';
    expect(printed).toContain(`  n3  ${advice}\n`);

    const [, pid] = await untilPrinted(/^n3 \| .*is process (\d+)$/m);
    process.kill(Number(pid), 'SIGKILL');
    await untilPrinted(/^n3 \| not a member of the cluster, so there is no need to restart it$/m);
    expect(printed).not.toContain('bring it back');
    cluster.stop();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
  });

  it("prints each node's pid, and the restart command after the node is killed", async () => {
    const cluster = await launch();
    const [, pid] = await untilPrinted(/n2 {2}clients .*kill it: kill -9 (\d+)/);
    process.kill(Number(pid), 'SIGKILL');
    await untilPrinted(/to restart it/);
    expect(printed).toContain(`n2 | process ${pid} was killed by SIGKILL\n`);
    expect(printed).toContain(
      `n2 | to restart it: cd ${folder} && npx --no conclave node n2 --config ./three.json\n`,
    );
    cluster.stop();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
  });

  it('continues without a node that cannot start, and prints the reason', async () => {
    const cluster = await launch({ n2: 'cannot-start' });
    await untilPrinted(/^n2 \| cannot start; the others continue: nodes\[1\]\.client in .* is in use\.$/m);
    cluster.stop();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
  });

  it("fails with the nodes' error if too few can start", async () => {
    const cluster = await launch({ n2: 'cannot-start', n3: 'cannot-start' });
    expect(await cluster.outcome).toEqual({
      kind: 'cannot-start',
      sentence: 'nodes[1].client in /x/cluster.config.json: 127.0.0.1:6667 is in use.',
    });
    expect(printed).not.toContain('Conclave is up');
  });

  it('continues when a node exits with an error, and prints the error', async () => {
    const cluster = await launch({ n3: 'disk-fails' });
    const [, pid] = await untilPrinted(/n3 {2}clients .*kill it: kill -9 (\d+)/);
    process.kill(Number(pid), 'SIGUSR2');
    await untilPrinted(/to restart it/);
    expect(printed).toContain(`n3 | process ${pid} exited with code 1: the disk failed\n`);
    cluster.stop();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
  });

  it('ends when no node is left', async () => {
    const cluster = await launch();
    await untilPrinted(/Conclave is up/);
    cluster.kill();
    expect(await cluster.outcome).toEqual({ kind: 'none-left' });
  });

  it('can kill a node that ignores the request to stop', async () => {
    const cluster = await launch({ n1: 'ignores-sigterm' });
    await untilPrinted(/Conclave is up/);
    cluster.stop();
    await untilPrinted(/n1 \| .*will not stop/);
    cluster.kill();
    expect(await cluster.outcome).toEqual({ kind: 'stopped' });
  });
});
