/*
 * The cluster secret encrypts the traffic between nodes, and authenticates operators. `conclave secret new`
 * adds a secret, and `secret finish` drops the old one (or unencrypted traffic) once all nodes have the new
 * one. An operator key lets one person run commands without the secret.
 */

import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { readSecretFile } from '../../src/secrets/secret-file.ts';
import { Command, type CommandResult } from '../support/command.ts';
import { ClusterUnderLoad } from '../support/cluster-under-load.ts';
import { conclave } from '../support/conclave.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { until } from '../support/until.ts';

let load: ClusterUnderLoad;

beforeAll(async () => {
  load = await ClusterUnderLoad.launch({ openAccounts: 'everywhere' });
});

afterAll(() => load?.remove());

const secretFile = (): string => join(load.cluster.folder, 'cluster.secret.json');

/** Waits until every node's status reports this number of secrets and this policy for unencrypted peers. */
async function untilKeys(expected: { readonly secrets: number; readonly plainPeers: string }): Promise<void> {
  await until(`all nodes have keys like ${JSON.stringify(expected)}`, async () => {
    const statuses = await Promise.all(load.cluster.ids.map((id) => load.cluster.status(id)));
    return statuses.every(
      (status) =>
        status?.keys?.secrets === expected.secrets && status.keys.plainPeers === expected.plainPeers,
    );
  });
}

const post = (id: string, path: string): Promise<Response> =>
  fetch(`http://${formatAddress(load.cluster.node(id).http)}${path}`, { method: 'POST' });

// The tests share one cluster, which starts without a secret and is under load. They run in order.
describe('cluster secret and operator keys', () => {
  it('adopts a first secret node by node under load', async () => {
    const created = await conclave.attempt(load.cluster, 'secret', 'new');
    expect([created.code, created.stderr]).toEqual([0, '']);
    for (const id of load.cluster.ids) {
      expect(await load.cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
      await load.start(id);
      await load.cluster.untilNodeReady(id);
      await load.untilProgress();

      // n3 restarts last. Until then, some node lacks the secret, and `secret finish` is refused.
      const stdout = await conclave.report(load.cluster, 'status');
      expect(stdout).toContain(id === 'n3' ? 'conclave.js secret finish' : 'no secret yet');
      expect((await conclave.attempt(load.cluster, 'secret', 'finish')).code).toBe(id === 'n3' ? 0 : 2);
    }
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await load.untilProgress();
  });

  it('requires a key for operator commands afterwards, even from localhost', async () => {
    const leader = await load.cluster.leader();
    const refused = await post(leader, '/transfer');
    expect(refused.status).toBe(403);
    expect(await refused.text()).toContain('CONCLAVE_KEY');
    await conclave.quietly(load.cluster, 'transfer', 'n2');
  });

  it('accepts commands with an operator key until the key is revoked', async () => {
    // This folder has neither the configuration nor the secret, so only the key can authenticate.
    const elsewhere = join(load.cluster.folder, 'data');
    const added = await conclave.attempt(load.cluster, 'keys', 'add', 'anna');
    expect([added.code, added.stderr]).toEqual([0, '']);
    expect(await conclave(load.cluster, 'keys')).toMatch(/^anna +\d{4}-\d\d-\d\d$/m);
    const key = { CONCLAVE_KEY: join(load.cluster.folder, 'anna.key.json') };
    const transfer = (): Promise<CommandResult> => Command.run(['transfer'], elsewhere, '', key);

    await until('all nodes know the key', async () => (await transfer()).code === 0);
    await until('the log names the operator', () =>
      load.cluster.ids.some((id) =>
        load.cluster
          .linesOf(id)
          .some((line) => line.includes('"operator":"anna","request":"POST /transfer"')),
      ),
    );

    await conclave(load.cluster, 'keys', 'revoke', 'anna');
    await until('the key is rejected', async () => (await transfer()).code !== 0);
    expect((await transfer()).stderr).toContain("rejected this command's key");
  });

  it('lets a node join with the secret, and names the missing file to one without it', async () => {
    const join = ['--join', formatAddress(load.cluster.node('n1').http)];
    const n4 = await ExtraNode.prepare(load.cluster, 'n4');
    const elsewhere = mkdtempSync(`${load.cluster.folder}-elsewhere-`);
    try {
      // This node never gets into the cluster, so load would make no difference to it.
      await load.whilePaused(async () => {
        const { code, stderr } = await conclave.attempt(
          { folder: elsewhere },
          'node',
          'n4',
          ...join,
          ...n4.addresses,
        );
        expect([code, stderr]).toEqual([2, expect.stringContaining('cluster.secret.json')]);
      });

      n4.start(...join, ...n4.addresses);
      await n4.untilMember('voter');
      // A restart needs no --join.
      await n4.kill('SIGTERM');
      await load.whilePaused(async () => {
        n4.start();
        await until('n4 listens', () => n4.status());
      });
      await n4.untilMember('voter');
      await conclave(load.cluster, 'members', 'remove', 'n4');
    } finally {
      await n4.kill();
      rmSync(elsewhere, { recursive: true, force: true });
    }
  });

  it('rotates the secret under load without a restart', async () => {
    const [old = ''] = readSecretFile(secretFile()).secrets;
    const pids = load.cluster.ids.map((id) => load.cluster.process(id).pid);

    await conclave(load.cluster, 'secret', 'new');
    await untilKeys({ secrets: 2, plainPeers: 'refused' });
    await load.untilProgress();
    await conclave(load.cluster, 'secret', 'finish');
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await load.untilProgress();

    // The old secret is gone, and the same processes still run.
    expect(readSecretFile(secretFile()).secrets).not.toContain(old);
    expect(load.cluster.ids.map((id) => load.cluster.process(id).pid)).toEqual(pids);
  });

  it('does not finish a rotation while a node is unresponsive, unless --without names it', async () => {
    const pausedNode = await load.cluster.follower();
    load.cluster.signal(pausedNode, 'SIGSTOP');
    await conclave(load.cluster, 'secret', 'new');
    await load.untilProgress();
    // The senders pause while the command only waits for the frozen node.
    await load.whilePaused(async () => {
      const refused = await conclave
        .attempt(load.cluster, 'secret', 'finish')
        .finally(() => load.cluster.signal(pausedNode, 'SIGCONT'));
      // The command fails with exit code 2, and the file keeps both secrets.
      expect([refused.code, readSecretFile(secretFile()).secrets.length]).toEqual([2, 2]);
      expect(refused.stderr).toMatch(new RegExp(`secret finish --without .*${pausedNode}`));
    });
    await untilKeys({ secrets: 2, plainPeers: 'refused' });

    load.cluster.signal(pausedNode, 'SIGSTOP');
    const finished = await conclave
      .attempt(load.cluster, 'secret', 'finish', '--without', pausedNode)
      .finally(() => load.cluster.signal(pausedNode, 'SIGCONT'));
    expect(finished.stdout).toContain(`${pausedNode} did not respond. Copy the file there`);
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await load.untilProgress();
  });

  it('keeps its keys if the secret file is corrupt, and warns about loose permissions', async () => {
    const before = readFileSync(secretFile());
    writeFileSync(secretFile(), before.subarray(0, 200));
    await load.cluster.untilLogged('n1', 'is not valid JSON');
    await load.untilProgress();
    writeFileSync(secretFile(), before);
    chmodSync(secretFile(), 0o644);
    await load.cluster.untilLogged('n1', 'chmod 600');
    expect((await conclave.exits(0, load.cluster, 'transfer')).stderr).toContain('chmod 600');
    chmodSync(secretFile(), 0o600);
  });

  it('loses no message, and leaks no secret to logs, status or process arguments', async () => {
    await load.expectNothingLost();

    const { secrets } = readSecretFile(secretFile());
    const published = [
      ...load.cluster.ids.flatMap((id) => load.cluster.linesOf(id)),
      ...(await Promise.all(load.cluster.ids.map((id) => load.cluster.status(id)))).map((status) =>
        JSON.stringify(status),
      ),
      execFileSync('ps', ['-A', '-ww', '-o', 'args']).toString(),
    ].join('\n');
    for (const secret of secrets) expect(published.includes(secret)).toBe(false);
  });
});
