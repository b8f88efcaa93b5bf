/* Runs `conclave init` in an empty folder, and starts a node from the files that it creates. */

import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { BIN, Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

let folder: string;
const ports = new ReservedPorts();
const node: { command: Command | null } = { command: null };

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(async () => {
  node.command?.kill();
  await node.command?.ended;
  ports.release();
});

it('conclave init creates a working cluster whose operator commands require its secret', async () => {
  // The marker of an earlier, grown cluster must not make the new node wait for that one.
  const marker = join(folder, 'cluster.config.json.grown');
  writeFileSync(marker, '');

  const result = await conclave.attempt({ folder }, 'init', '127.0.0.1');
  expect([result.code, result.stderr]).toEqual([0, '']);
  expect(existsSync(marker)).toBe(false);
  expect(result.stdout).toContain(`cd ${realpathSync(folder)} && ${BIN} node n1`);
  expect(result.stdout).toContain(`${BIN} doctor`);
  expect(statSync(join(folder, 'cluster.secret.json')).mode & 0o777).toBe(0o600);

  const again = await conclave.attempt({ folder }, 'init', '127.0.0.1');
  expect([again.code, again.stderr]).toEqual([2, expect.stringContaining('already exists')]);

  // Replaces the default ports with free ones.
  const file = join(folder, 'cluster.config.json');
  const [peer, client, http] = await ports.take(3);
  const text = readFileSync(file, 'utf8')
    .replace(':7001', `:${peer}`)
    .replace(':6666', `:${client}`)
    .replace(':8001', `:${http}`);
  writeFileSync(file, text);
  node.command = new Command(['node', 'n1'], folder);
  await until(
    'the cluster is healthy',
    async () => (await conclave.attempt({ folder }, 'status')).code === 0,
  );

  expect(await conclave({ folder }, 'snapshot')).toMatch(/^n1: took a snapshot of \d+ bytes/);
  expect((await conclave.exits(2, { folder }, 'snapshot', 'n7')).stderr).toContain('unknown node n7');
  const withoutKey = await fetch(`http://127.0.0.1:${http}/snapshot`, { method: 'POST' });
  expect(withoutKey.status).toBe(403);

  // A lost secret file cannot simply be replaced while a node uses the secret.
  rmSync(join(folder, 'cluster.secret.json'));
  const replaced = await conclave.attempt({ folder }, 'secret', 'new');
  expect([replaced.code, replaced.stderr]).toEqual([
    2,
    expect.stringContaining('the secret is in use on n1'),
  ]);
});

it("conclave init leaves a trial cluster's data alone, and uses a folder of its own", async () => {
  mkdirSync(join(folder, 'data/n1'), { recursive: true });
  writeFileSync(join(folder, 'data/n1/identity.json'), '{}');
  const stdout = await conclave(
    { folder },
    'init',
    '--invite-only',
    '192.0.2.11',
    '192.0.2.12',
    '192.0.2.13',
  );
  expect(stdout).toContain(`scp -rp ./cluster 192.0.2.12:${realpathSync(folder)}/\n`);
  expect(stdout).toContain(`On 192.0.2.12:\n         cd ${realpathSync(folder)}/cluster && ${BIN} node n2\n`);
  expect(statSync(join(folder, 'cluster/cluster.secret.json')).mode & 0o777).toBe(0o600);
});
