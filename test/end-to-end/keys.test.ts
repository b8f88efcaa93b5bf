import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { readSecretFile } from '../../src/secrets/secret-file.ts';
import { Command, type CommandResult } from '../support/command.ts';
import { Crowd } from '../support/crowd.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { until } from '../support/until.ts';

let crowd: Crowd;

beforeAll(async () => {
  if (IS_DEEP) crowd = await Crowd.gather();
});

afterAll(() => crowd?.disperse());

const conclave = (...args: readonly string[]): Promise<CommandResult> =>
  Command.run([...args, '--config', crowd.raised.config.file], crowd.raised.folder);

const secretFile = (): string => join(crowd.raised.folder, 'cluster.secret.json');

/** Waits until all nodes say this of their keys. */
async function untilKeys(expected: { readonly secrets: number; readonly plainPeers: string }): Promise<void> {
  await until(`all nodes have keys like ${JSON.stringify(expected)}`, async () => {
    const statuses = await Promise.all(crowd.raised.ids.map((id) => crowd.raised.status(id)));
    return statuses.every(
      (status) =>
        status?.keys?.secrets === expected.secrets && status.keys.plainPeers === expected.plainPeers,
    );
  });
}

const post = (id: string, path: string): Promise<Response> =>
  fetch(`http://${formatAddress(crowd.raised.node(id).http)}${path}`, { method: 'POST' });

// One cluster goes through all of it, under load.
describe.runIf(IS_DEEP)('a cluster that had no secret', () => {
  it('takes one up node by node, while people and programs talk', async () => {
    const made = await conclave('secret', 'new');
    expect([made.code, made.stderr]).toEqual([0, '']);
    for (const id of crowd.raised.ids) {
      expect(await crowd.raised.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
      crowd.raised.start(id);
      await crowd.raised.untilNodeReady(id);
      await crowd.untilHeard();
      const { stdout } = await conclave('status');
      expect(stdout).toContain(id === 'n3' ? 'conclave.js secret finish' : 'no secret yet');
      expect((await conclave('secret', 'finish')).code).toBe(id === 'n3' ? 0 : 2);
    }
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await crowd.untilHeard();
  });

  it('goes by operators from then on, and not by where somebody sits', async () => {
    const leader = await crowd.raised.leader();
    const refused = await post(leader, '/transfer');
    expect(refused.status).toBe(403);
    expect(await refused.text()).toContain('CONCLAVE_KEY');
    expect(await conclave('transfer', 'n2')).toMatchObject({ code: 0, stderr: '' });
  });

  it('takes commands of an operator who has nothing but his key, until that is revoked', async () => {
    const elsewhere = join(crowd.raised.folder, 'data');
    const added = await conclave('keys', 'add', 'anna');
    expect([added.code, added.stderr]).toEqual([0, '']);
    expect((await conclave('keys')).stdout).toMatch(/^anna +\d{4}-\d\d-\d\d$/m);
    const key = { CONCLAVE_KEY: join(crowd.raised.folder, 'anna.key.json') };
    const transfer = (): Promise<CommandResult> => Command.run(['transfer'], elsewhere, '', key);

    await until('all nodes know the key', async () => (await transfer()).code === 0);
    await until('the log says who it was', () =>
      crowd.raised.ids.some((id) =>
        crowd.raised
          .linesOf(id)
          .some((line) => line.includes('"operator":"anna","request":"POST /transfer"')),
      ),
    );

    expect((await conclave('keys', 'revoke', 'anna')).code).toBe(0);
    await until('no node takes the key', async () => (await transfer()).code !== 0);
    expect((await transfer()).stderr).toContain("rejected this command's key");
  });

  it('takes in a node that has the secret, wherever it is typed, and tells one without what it lacks', async () => {
    const join = ['--join', formatAddress(crowd.raised.node('n1').http)];
    const n4 = await ExtraNode.prepare(crowd.raised, 'n4');
    const elsewhere = mkdtempSync(`${crowd.raised.folder}-elsewhere-`);
    try {
      const without = await Command.run(['node', 'n4', ...join, ...n4.addresses], elsewhere);
      expect([without.code, without.stderr]).toEqual([2, expect.stringContaining('cluster.secret.json')]);
      n4.start(...join, ...n4.addresses);
      await n4.untilMember('voter');
      await n4.kill('SIGTERM');
      n4.start();
      await n4.untilMember('voter');
      expect((await conclave('members', 'remove', 'n4')).code).toBe(0);
    } finally {
      await n4.kill();
      rmSync(elsewhere, { recursive: true, force: true });
    }
  });

  it('changes its secret while everybody talks, and restarts nothing', async () => {
    const [old = ''] = readSecretFile(secretFile()).secrets;
    const pids = crowd.raised.ids.map((id) => crowd.raised.process(id).pid);
    expect((await conclave('secret', 'new')).code).toBe(0);
    await untilKeys({ secrets: 2, plainPeers: 'refused' });
    await crowd.untilHeard();
    expect((await conclave('secret', 'finish')).code).toBe(0);
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await crowd.untilHeard();
    expect(readSecretFile(secretFile()).secrets).not.toContain(old);
    expect(crowd.raised.ids.map((id) => crowd.raised.process(id).pid)).toEqual(pids);
  });

  it('does not finish a change of the secret while a node is too slow to tell which it has', async () => {
    const slow = await crowd.raised.follower();
    crowd.raised.signal(slow, 'SIGSTOP');
    expect((await conclave('secret', 'new')).code).toBe(0);
    const refused = await conclave('secret', 'finish').finally(() => crowd.raised.signal(slow, 'SIGCONT'));
    expect([refused.code, readSecretFile(secretFile()).secrets.length]).toEqual([2, 2]);
    expect(refused.stderr).toMatch(new RegExp(`secret finish --without .*${slow}`));
    await untilKeys({ secrets: 2, plainPeers: 'refused' });
    crowd.raised.signal(slow, 'SIGSTOP');
    const finished = await conclave('secret', 'finish', '--without', slow).finally(() =>
      crowd.raised.signal(slow, 'SIGCONT'),
    );
    expect(finished.stdout).toContain(`${slow} did not respond. Copy the file there`);
    await untilKeys({ secrets: 1, plainPeers: 'refused' });
    await crowd.untilHeard();
  });

  it('keeps its keys when their file is spoiled, and says so, also of rights that are too wide', async () => {
    const before = readFileSync(secretFile());
    writeFileSync(secretFile(), before.subarray(0, 200));
    await crowd.raised.untilSaid('n1', 'is not valid JSON');
    await crowd.untilHeard();
    writeFileSync(secretFile(), before);
    chmodSync(secretFile(), 0o644);
    await crowd.raised.untilSaid('n1', 'chmod 600');
    expect((await conclave('transfer')).stderr).toContain('chmod 600');
    chmodSync(secretFile(), 0o600);
  });

  it('says its secrets to nobody, and has lost nothing', async () => {
    await crowd.expectNothingLost();
    const { secrets } = readSecretFile(secretFile());
    const said = [
      ...crowd.raised.ids.flatMap((id) => crowd.raised.linesOf(id)),
      ...(await Promise.all(crowd.raised.ids.map((id) => crowd.raised.status(id)))).map((status) =>
        JSON.stringify(status),
      ),
      execFileSync('ps', ['-A', '-ww', '-o', 'args']).toString(),
    ].join('\n');
    for (const secret of secrets) expect(said.includes(secret)).toBe(false);
  });
});
