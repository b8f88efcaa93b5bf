import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Workplace, slackWith, type Contents } from '../archives/made-archives.ts';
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
async function type(...args: readonly string[]): Promise<string> {
  const command = new Command(args, cluster.folder);
  const { code } = await command.ended;
  expect(code, `${command.stdout}${command.stderr}`).toBe(0);
  return command.stdout;
}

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

it.runIf(IS_DEEP)(
  'the printed commands take away the access that a newer export does not grant',
  async () => {
    const workspace = (channel: object, zoe: object = {}): Contents => ({
      'users.json': ['uma', 'vic', 'zoe'].map((name) => ({
        id: name,
        team_id: 'T0002',
        name,
        ...(name === 'zoe' && zoe),
      })),
      'channels.json': [{ id: 'C7', name: 'layoffs', creator: 'uma', ...channel }],
    });
    await type('import', await place.zip('open.zip', workspace({ members: ['uma', 'vic'] })), '--yes');
    const path = await place.zip(
      'closed.zip',
      workspace({ members: ['uma'], is_private: true }, { deleted: true }),
    );
    const report = await type('import', path);
    expect(report).toContain('#layoffs is private in Slack and open here.');
    const commands = [...report.matchAll(/ (people ban .*|import .*--restrict.*)/g)];
    expect(commands).toHaveLength(2);
    for (const [, command = ''] of commands) await type(...command.split(' '));
    expect(await type('import', path)).not.toContain('fix access');
    expect(await type('people', 'list')).not.toContain('import-');
  },
);
