/*
 * Runs `conclave import --as-guests` and `conclave export` on real nodes. The export has the members ann and
 * ben in #general, and the guest gus in #deal and in a direct conversation.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SLACK_PEOPLE, ScratchFolder, slackWith } from '../import-export/export-fixtures.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

let cluster: RealCluster;
let scratch: ScratchFolder;
let slack: string;
beforeAll(async () => {
  cluster = await RealCluster.launch();
  scratch = new ScratchFolder();
  slack = await scratch.zip(
    'slack.zip',
    slackWith({
      'users.json': [...SLACK_PEOPLE, { id: 'U4', team_id: 'T0001', name: 'gus', is_restricted: true }],
      'groups.json': [{ id: 'G1', name: 'deal', creator: 'U4', members: ['U4', 'U1'] }],
      'dms.json': [{ id: 'D1', members: ['U1', 'U4'] }],
      'D1/2020-09-13.json': [{ user: 'U4', text: 'psst', ts: '1600000000.1' }],
    }),
  );
});
afterAll(() => cluster.remove());

/** The role and the rooms that `users export` shows. */
async function accessOf(name: string): Promise<readonly unknown[]> {
  const lines = (await conclave(cluster, 'users', 'export', name)).trim().split('\n');
  const records = lines.map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
  return records.flatMap((it) => {
    if (it['kind'] === 'account') return it['role'] ?? 'member';
    return it['kind'] === 'room' ? it['name'] : [];
  });
}

it('offers --as-guests in its help', async () => {
  expect(await conclave(cluster, 'help', 'import')).toContain('--as-guests');
});

it('refuses --as-guests before it writes anything, if sign-up is open or a user is in both options', async () => {
  expect(await conclave(cluster, 'import', slack, '--as-guests', 'gus')).toMatch(
    /^[^]*cannot admit +Sign-up is open[^]*Fix the problems above first.* --as-guests gus --yes/,
  );
  expect((await conclave.exits(2, cluster, 'import', slack, '--as-guests', 'gus', '--yes')).stderr).toMatch(
    /^.*nothing was imported[^]*users registration invited/,
  );
  expect(
    (await conclave.exits(2, cluster, 'import', slack, '--as-guests', 'gus', '--guests', 'GUS', '--yes'))
      .stderr,
  ).toMatch(/^.*both include gus/);
  expect(existsSync(join(cluster.folder, 'welcome.csv'))).toBe(false);
});

it('imports a guest, and gives the same guest and rooms from its own export', async () => {
  await conclave(cluster, 'users', 'registration', 'invited');
  expect(await conclave(cluster, 'import', slack, '--as-guests', 'all', '--yes')).toMatch(
    /^Imported 3 messages\.\nCreated 3 accounts[^]*gus becomes a guest, in #deal, 1 new private conversation\./,
  );
  expect(await accessOf('gus')).toEqual(['guest', '#deal']);

  const [backup, out] = [join(scratch.folder, 'a.backup'), join(scratch.folder, 'out.zip')];
  await conclave(cluster, 'backup', backup);
  expect(await conclave(cluster, 'export', backup, out)).toMatch(/^.*3 people, 2 rooms/);

  // In the same cluster, the export's people and rooms get the names gus2, #deal2, and so on.
  expect(await conclave(cluster, 'import', out, '--same', 'nobody')).toMatch(/Guests get no account: gus\n/);
  expect(await conclave(cluster, 'import', out, '--same', 'nobody', '--as-guests', 'all', '--yes')).toMatch(
    /^Imported 3 messages/,
  );
  expect([await accessOf('gus2'), await accessOf('ann2')]).toEqual([
    ['guest', '#deal2'],
    ['member', '#deal2', '#general2'],
  ]);
});

it("refuses to import a member's account as a guest, and names the command that converts it", async () => {
  expect(
    (await conclave.exits(2, cluster, 'import', slack, '--as-guests', 'gus,ben', '--yes')).stderr,
  ).toMatch(/^.*nothing was imported.*\nben is a member here.*\n.*users make-guest ben/);
});

it('keeps a room and its last guest if --restrict would remove all its members', async () => {
  const workspace = (member: string): Promise<string> =>
    scratch.zip(`${member}.zip`, {
      'users.json': [
        { id: 'uma', team_id: 'T0002', name: 'uma' },
        { id: 'gil', team_id: 'T0002', name: 'gil', is_restricted: true },
      ],
      'channels.json': [{ id: 'C7', name: 'den', is_private: true, members: [member] }],
    });
  await conclave(cluster, 'import', await workspace('gil'), '--as-guests', 'gil', '--yes');

  const { stderr } = await conclave.exits(2, cluster, 'import', await workspace('uma'), '--restrict=den');
  expect(stderr).toMatch(/#den has no owner.*rooms owner[^]*gil is still in #den/);
  expect(await accessOf('gil')).toEqual(['guest', '#den']);
});
