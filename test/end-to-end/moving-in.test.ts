import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Workplace, slackWith, type Contents } from '../import-export/made-archives.ts';
import { raiseUnderVersion5 } from '../releases/version-5-cluster.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { IS_DEEP } from '../support/random-runs.ts';

let cluster: RealCluster;
let place: Workplace;
beforeAll(async () => {
  cluster = await RealCluster.raise();
  place = new Workplace();
});
afterAll(async () => {
  place.remove();
  await cluster.remove();
});

/** What a command says. Fails if it does. */
async function typeAt({ folder }: RealCluster, ...args: readonly string[]): Promise<string> {
  const command = new Command(args, folder);
  const { code } = await command.ended;
  expect(code, `${command.stdout}${command.stderr}`).toBe(0);
  return command.stdout;
}

const type = (...args: readonly string[]): Promise<string> => typeAt(cluster, ...args);

const day = (text: string): Contents => ({
  'general/2020-09-14.json': [{ user: 'U1', text, ts: '1600084800.1' }],
  'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
  'D1/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
});

it.runIf(IS_DEEP)('a chat moves in, more of it later, out again, and is taken back', async () => {
  const path = await place.zip('slack.zip', slackWith());
  expect(await type('import', path)).toMatch(/2 messages[^]*Nothing was changed/);
  expect(await type('import', path, '--yes')).toMatch(/Imported 2 messages\.\nCreated 2 accounts/);
  expect(readFileSync(join(cluster.folder, 'welcome.csv'), 'utf8')).toMatch(
    /^\ufeffmail,.*\nann@example\.org,.*,ann,/,
  );

  const later = await place.zip('later.zip', slackWith(day('a week later')));
  expect(await type('import', later, '--yes')).toMatch(
    /^Imported 2 messages\.\n2 messages were already here\./,
  );

  const [backup, out] = [join(place.folder, 'a.backup'), join(place.folder, 'out.zip')];
  await type('backup', backup);
  expect(await type('export', backup, out)).toMatch(/2 people, 1 room, 4 messages/);
  expect(await type('import', out, '--same', 'ann,ben')).toMatch(/^Conclave, .*: 2 people, 1 room/);

  expect(await type('import', later, '--undo')).toMatch(
    /removes +#general, and 1 private conversation, with 4/,
  );
  // The export is gone by now.
  rmSync(path);
  expect(await type('import', 'slack T0001', '--undo', '--yes')).toMatch(/^Removed 2 imported conversations/);
  expect(await type('import', later, '--yes')).toMatch(/^Imported 4 messages\./);
});

/** Imports a workspace with an open channel. Returns a newer export, in which vic has lost access to it, and zoe has left. */
async function newerExport(target: RealCluster, name: string): Promise<string> {
  const workspace = (channel: object, zoe: object = {}): Contents => ({
    'users.json': ['uma', 'vic', 'zoe'].map((user) => ({
      id: user,
      team_id: 'T0002',
      name: user,
      ...(user === 'zoe' && zoe),
    })),
    'channels.json': [{ id: 'C7', name: 'layoffs', creator: 'uma', ...channel }],
  });
  const open = await place.zip(`${name}-open.zip`, workspace({ members: ['uma', 'vic'] }));
  await typeAt(target, 'import', open, '--yes');
  return place.zip(
    `${name}-closed.zip`,
    workspace({ members: ['uma'], is_private: true }, { deleted: true }),
  );
}

it.runIf(IS_DEEP)('an import takes away the access that a newer export does not grant', async () => {
  const path = await newerExport(cluster, 'new');
  expect(await type('import', path)).toMatch(/^ *revokes /m);
  await type('import', path, '--yes');
  expect(await type('import', path)).not.toMatch(/revokes|fix access/);
  expect(await type('people', 'list')).toMatch(/zoe.*banned/);
});

it.runIf(IS_DEEP)('under version 5, the printed commands take that access away', async () => {
  const old = await raiseUnderVersion5();
  onTestFinished(() => old.remove());
  const path = await newerExport(old, 'old');
  const report = await typeAt(old, 'import', path);
  expect(report).toContain('#layoffs is private in Slack and open here.');
  const commands = [...report.matchAll(/ (people ban .*|import .*--restrict.*)/g)];
  expect(commands).toHaveLength(2);
  for (const [, command = ''] of commands) await typeAt(old, ...command.split(' '));
  expect(await typeAt(old, 'import', path)).not.toContain('fix access');
  expect(await typeAt(old, 'people', 'list')).not.toContain('import-');
});
