/*
 * Tests the commands that clean up after a user, against real nodes: deleting an account with its messages,
 * a full purge, and abandoned rooms. The commands themselves run in this process.
 */

import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { run } from '../../src/cli/main.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await conclave('limits whenFull=refuse');
});

afterAll(() => cluster?.remove());

/** Runs a command, checks its exit code, and returns all its output. */
async function conclave(line: string, exitCode = 0): Promise<string> {
  let output = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text, ...rest) => {
      output += String(text);
      rest.find((argument) => typeof argument === 'function')?.();
      return true;
    }),
  );

  const argv = ['node', 'conclave', ...line.split(' '), '--config', cluster.config.file];
  const code = await run(argv, THIS_RELEASE);
  for (const spy of spies) spy.mockRestore();

  expect(code, output).toBe(exitCode);
  return output;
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

  expect(await conclave('users delete eve --with-messages')).toBe(
    'Deleted 2 messages from eve.\nDeleted the account eve.\n',
  );
  expect(await conclave('users delete eve --with-messages', 1)).toContain('no account eve');
  expect(await conclave('users purge eve')).toContain('Deleted 0 messages');

  await conclave('users delete mal');
  expect(await conclave('users purge mal')).toContain('Deleted 2 messages');
});

it('users show prints the reason of a ban, or yes for a ban without one', async () => {
  await asNewUser('zed');
  expect(await conclave('users show zed')).toContain('\nbanned=-\n');

  await conclave('users ban zed');
  expect(await conclave('users show zed')).toContain('\nbanned=yes\n');

  await conclave('users ban zed spam');
  expect(await conclave('users show zed')).toContain('\nbanned=spam\n');
});

it('an operator lists, restores and deletes an abandoned room', async () => {
  await asNewUser('bob', 'create|#sales');
  await asNewUser('cleo', 'join|#sales', '3|#sales|figures', 'leave|#sales');

  const [advice, number] = /rooms restore (\d+)/.exec(await conclave('users delete bob')) ?? [];
  expect(await conclave('rooms list --abandoned')).toMatch(new RegExp(`${number} +#sales +open +5 `));
  expect(await conclave(`${advice} cleo --as a|b`, 1)).toContain('Nothing was done');
  expect(await conclave(`${advice} cleo --as old-sales`)).toContain('Restored #old-sales');
  expect(await conclave(`rooms delete ${number}`, 1)).toContain('no abandoned room');

  await asNewUser('dan', 'create|#misc');
  await asNewUser('fay', 'join|#misc', '3|#misc|hello', 'leave|#misc');
  await conclave('users delete dan');
  const listed = JSON.parse(await conclave('rooms list --abandoned --json'));
  await conclave(`rooms delete ${listed.number}`);

  expect(await conclave('rooms list --abandoned --json')).toBe('');
  expect(await conclave('audit')).toMatch(/rooms restore +#old-sales.*rooms delete +#misc/s);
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
  const download = () => fetch(new URL(path, uploadUrl));

  const [advice] = /rooms restore \d+/.exec(await conclave('users delete gus')) ?? [];
  expect((await download()).status).toBe(404);

  const folder = join(dirname(cluster.config.file), 'hal-files');
  await conclave(`users export hal --files ${folder}`);
  expect(readdirSync(folder)).toEqual([expect.stringContaining('terms.txt')]);

  await conclave(`${advice} hal`);
  expect(await (await download()).text()).toBe('terms');
});
