/*
 * Tests the commands that clean up after a user, against real nodes: deleting an account with its messages,
 * a full purge, and abandoned rooms. The commands themselves run in this process.
 */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newFileSigner } from '../support/file-signer.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { conclave } from '../support/conclave.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await cli('limits whenFull=refuse');
});

afterAll(() => cluster?.remove());

/** Returns both outputs of a command. */
async function cli(line: string, exitCode = 0): Promise<string> {
  const { stdout, stderr } = await conclave.exits(exitCode, cluster, ...line.split(' '));
  return stdout + stderr;
}

/** Signs up as a new user, and sends these lines. */
async function asNewUser(name: string, ...lines: readonly string[]): Promise<void> {
  const connection = await cluster.connect('n1');
  for (const line of [`1|${name}`, ...lines]) await connection.ask(line);
  connection.destroy();
}

it('users delete --with-messages deletes both, and users purge catches up after a plain deletion', async () => {
  await asNewUser('ann', 'create|#hall');
  for (const name of ['eve', 'mal']) await asNewUser(name, 'join|#hall', '3|#hall|buy', '3|ann|buy');

  expect(await cli('users delete eve --with-messages')).toBe(
    'Deleted 2 messages from eve.\nDeleted the account eve.\n',
  );
  expect(await cli('users delete eve --with-messages', 1)).toContain('no account eve');
  expect(await cli('users purge eve')).toContain('Deleted 0 messages');

  await cli('users delete mal');
  expect(await cli('users purge mal')).toContain('Deleted 2 messages');
});

it('users delete-messages empties the history, tells the room, and suggests a purge', async () => {
  const [ida, spammer] = [await cluster.connect('n1'), await cluster.connect('n1')];
  for (const line of ['1|ida', 'create|#lounge']) await ida.ask(line);
  for (const line of ['1|spammer', 'join|#lounge']) await spammer.ask(line);
  expect(await ida.nextLine()).toBe('[spammer joined #lounge]');
  for (let i = 0; i < 50; i += 1) {
    await spammer.ask(`3|#lounge|buy ${i}`);
    await ida.nextLine();
  }

  expect(await cli('users delete-messages spammer')).toMatch(
    /^Deleted 50 messages from spammer\.\nTo delete all .* users purge spammer --dry-run\n$/,
  );
  expect(await ida.nextLine()).toMatch(/^\[an operator removed what spammer wrote from \d+ to \d+\]$/);
  expect((await ida.askAll('history|#lounge')).filter((line) => line.includes('buy'))).toEqual([]);
});

it('users show prints the reason of a ban, or yes for a ban without one', async () => {
  await asNewUser('zed');
  expect(await cli('users show zed')).toContain('\nbanned=-\n');

  await cli('users ban zed');
  expect(await cli('users show zed')).toContain('\nbanned=yes\n');

  await cli('users ban zed spam');
  expect(await cli('users show zed')).toContain('\nbanned=spam\n');
});

it('an operator lists, restores and deletes an abandoned room', async () => {
  await asNewUser('bob', 'create|#sales');
  await asNewUser('cleo', 'join|#sales', '3|#sales|figures', 'leave|#sales');

  const [advice, number] = /rooms restore (\d+)/.exec(await cli('users delete bob')) ?? [];
  expect(await cli('rooms list --abandoned')).toMatch(new RegExp(`${number} +#sales +open +5 `));
  expect(await cli(`${advice} cleo --as a|b`, 1)).toContain('Nothing was done');
  expect(await cli(`${advice} cleo --as old-sales`)).toContain('Restored #old-sales');
  expect(await cli(`rooms delete ${number}`, 1)).toContain('no abandoned room');

  await asNewUser('dan', 'create|#misc');
  await asNewUser('fay', 'join|#misc', '3|#misc|hello', 'leave|#misc');
  await cli('users delete dan');
  const listed = JSON.parse(await cli('rooms list --abandoned --json'));
  await cli(`rooms delete ${listed.number}`);

  expect(await cli('rooms list --abandoned --json')).toBe('');
  expect(await cli('audit')).toMatch(/rooms restore +#old-sales.*rooms delete +#misc/s);
});

it("an abandoned room's file is served to operators, but its link works only after the room is restored", async () => {
  await asNewUser('gus', 'create|#legal');
  const hal = await cluster.connect('n1');
  await hal.askAll('1|hal');
  let uploadUrl = '';
  await until('the node has a key for upload tickets', async () => {
    uploadUrl = /http:[^&]+/.exec(await hal.ask('upload|5'))?.[0] ?? '';
    return uploadUrl !== '';
  });
  const response = await fetch(`${uploadUrl}&name=terms.txt`, { method: 'POST', body: 'terms' });
  const { id, path } = (await response.json()) as { id: string; path: string };
  for (const line of ['join|#legal', `file|#legal|${id}|`, 'leave|#legal']) await hal.askAll(line);
  hal.destroy();
  const sign = await newFileSigner(await cluster.connect('n1'), 'hal123');
  const download = () => fetch(new URL(sign(path), uploadUrl));

  const [advice] = /rooms restore \d+/.exec(await cli('users delete gus')) ?? [];
  expect((await download()).status).toBe(404);

  const folder = join(dirname(cluster.config.file), 'hal-files');
  await cli(`users export hal --files ${folder}`);
  expect(readdirSync(folder)).toEqual([expect.stringContaining('terms.txt')]);

  await cli(`${advice} hal`);
  expect(await (await download()).text()).toBe('terms');
});
