/*
 * Runs `conclave import` and `export` on real nodes. `slackWith` builds a small Slack export with two
 * messages in #general, plus the given files. Without `--yes`, an import only prints its plan.
 */

import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ScratchFolder, slackWith, type Contents } from '../import-export/export-fixtures.ts';
import { BIN } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

let cluster: RealCluster;
let scratch: ScratchFolder;
beforeAll(async () => {
  cluster = await RealCluster.launch();
  scratch = new ScratchFolder();
});
afterAll(() => cluster.remove());

/** The built program loads the code of each command on demand. */
const built = () => ({ folder: cluster.folder, nextProgram: BIN });

/** The files of a Slack export with one more day in #general, and one direct message. */
const extraMessages = (text: string): Contents => ({
  'general/2020-09-14.json': [{ user: 'U1', text, ts: '1600084800.1' }],
  'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
  'D1/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
});

it('imports a Slack export and a later one, exports the chat, and undoes the import', async () => {
  const path = await scratch.zip('slack.zip', slackWith());
  expect(await conclave(cluster, 'import', path)).toMatch(/2 messages[^]*Nothing was changed/);
  expect(await conclave(built(), 'import', path, '--yes')).toMatch(
    /Imported 2 messages\.\nCreated 2 accounts/,
  );
  // The file starts with a byte order mark and the column names. Then it has a row for each new account.
  expect(readFileSync(join(cluster.folder, 'welcome.csv'), 'utf8')).toMatch(
    /^\ufeffmail,.*\nann@example\.org,.*,ann,/,
  );

  const later = await scratch.zip('later.zip', slackWith(extraMessages('a week later')));
  expect(await conclave(cluster, 'import', later, '--yes')).toMatch(
    /^Imported 2 messages\.\n2 messages were already here\./,
  );

  const [backup, out] = [join(scratch.folder, 'a.backup'), join(scratch.folder, 'out.zip')];
  await conclave(cluster, 'backup', backup);
  expect(await conclave(built(), 'export', backup, out)).toMatch(/2 people, 1 room, 4 messages/);
  // The export can be imported again. `--same` says that its ann and ben are the existing accounts.
  expect(await conclave(cluster, 'import', out, '--same', 'ann,ben')).toMatch(
    /^Conclave, .*: 2 people, 1 room/,
  );

  expect(await conclave(cluster, 'import', later, '--undo')).toMatch(
    /removes +#general, and 1 private conversation, with 4/,
  );
  // Undo also works by the workspace's ID, without the export file.
  rmSync(path);
  expect(await conclave(built(), 'import', 'slack T0001', '--undo', '--yes')).toMatch(
    /^Removed 2 imported conversations/,
  );
  expect(await conclave(cluster, 'import', later, '--yes')).toMatch(/^Imported 4 messages\./);
});

/**
 * Imports a workspace with an open channel. Returns a newer export, in which vic has lost access to it, and
 * zoe has left.
 */
async function newerExport(): Promise<string> {
  /** The files of an export. The arguments add fields to the channel, and to the user zoe. */
  const workspace = (channel: object, zoe: object = {}): Contents => ({
    'users.json': ['uma', 'vic', 'zoe'].map((user) => ({
      id: user,
      team_id: 'T0002',
      name: user,
      ...(user === 'zoe' && zoe),
    })),
    'channels.json': [{ id: 'C7', name: 'layoffs', creator: 'uma', ...channel }],
  });
  const open = await scratch.zip('open.zip', workspace({ members: ['uma', 'vic'] }));
  await conclave(cluster, 'import', open, '--yes');
  return scratch.zip('closed.zip', workspace({ members: ['uma'], is_private: true }, { deleted: true }));
}

it('an import revokes access that a newer export no longer grants', async () => {
  const path = await newerExport();
  expect(await conclave(cluster, 'import', path)).toMatch(/^ *revokes /m);
  await conclave(cluster, 'import', path, '--yes');
  // After the import, a new plan has nothing left to revoke.
  expect(await conclave(cluster, 'import', path)).not.toMatch(/revokes|fix access/);
  expect(await conclave(cluster, 'users', 'list')).toMatch(/zoe.*banned/);
});

it('--same gives the messages to the existing account after an undo, also when it is repeated', async () => {
  const workspace = (team: string): Contents => ({
    'users.json': [{ id: 'U1', team_id: team, name: 'kim' }],
    'channels.json': [{ id: `C${team}`, name: team, members: ['U1'] }],
    [`${team}/2020-09-13.json`]: [{ user: 'U1', text: `written in ${team}`, ts: '1600000000.1' }],
  });
  await conclave(cluster, 'import', await scratch.zip('pilot.zip', workspace('pilot')), '--yes');
  const path = await scratch.zip('real.zip', workspace('real'));
  await conclave(cluster, 'import', path, '--same', 'nobody', '--yes');
  await conclave(cluster, 'import', path, '--undo', '--yes');

  const args = ['import', path, '--same', 'kim', '--yes'];
  expect(await conclave(cluster, ...args)).toMatch(/^Imported 1 message[^]*kim replaces kim2/);
  expect(await conclave(cluster, ...args)).toMatch(/^Imported 0 messages/);
  expect(await conclave(cluster, 'users', 'export', 'kim')).toContain('written in real');
  expect(await conclave(cluster, 'users', 'export', 'kim2')).not.toContain('written in real');
});
