/* `conclave users email-imported` after an import from Slack, on real nodes. The tests run in order. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { SLACK_PEOPLE, ScratchFolder, slackWith } from '../import-export/export-fixtures.ts';
import { conclave } from '../support/conclave.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const COMMAND = ['users', 'email-imported'];

let cluster: RealCluster;
let mailServer: TestMailServer;

const recipients = (): readonly string[] => mailServer.mails.flatMap(({ to }) => to);

beforeAll(async () => {
  [cluster, mailServer] = await Promise.all([RealCluster.launch(), TestMailServer.open()]);
});
afterAll(async () => {
  mailServer?.close();
  await cluster?.remove();
});

it('is named by the import, and needs a mail server', async () => {
  const users = [...SLACK_PEOPLE, { id: 'U4', team_id: 'T0001', name: 'gus' }];
  const slack = await new ScratchFolder().zip('slack.zip', slackWith({ 'users.json': users }));
  expect(await conclave(cluster, 'import', slack, '--yes')).toContain(' users email-imported');

  expect((await conclave.exits(2, cluster, ...COMMAND, '--yes')).stderr).toContain('email is off');
});

it('sends nothing in a dry run, or if a name is unknown', async () => {
  await conclave(cluster, 'email', 'setup', mailServer.address, '--from', 'chat@example.com');

  const report = await conclave(cluster, ...COMMAND);
  expect(report).toMatch(/^Skipped 1 \(no valid address\): gus$/m);
  expect(report).toMatch(/^Would email ann <ann@example.org>\nWould email ben <ben@example.org>$/m);

  expect((await conclave.exits(2, cluster, ...COMMAND, 'ann', 'bne', '--yes')).stderr).toContain('bne');
  expect(recipients()).toEqual([]);
});

it('fails after a refusal, and emails only the rest at another leader', async () => {
  // The leader creates the key for links within a second of the setup.
  await until(
    'ann has her email',
    async () => (await conclave.attempt(cluster, ...COMMAND, 'ann', '--yes')).code === 0,
  );

  mailServer.refuses = 'mailbox is full';
  const { stderr } = await conclave.exits(1, cluster, ...COMMAND, '--yes');
  expect(stderr).toMatch(/^Failed for ben <ben@example.org>: .*mailbox is full/);

  mailServer.refuses = null;
  await cluster.kill(await cluster.leader());
  await cluster.leader();
  expect(await conclave(cluster, ...COMMAND, '--yes')).toContain('Skipped 1 (emailed already): ann');
  expect(recipients()).toEqual(['ann@example.org', 'ben@example.org']);
});

it("sets a password with a dead node's link, and then skips that person even with --again", async () => {
  const ticket = /#password=ann%7C(\S+)/.exec(mailServer.mails[0]!.text)![1]!;
  const client = await cluster.connect(await cluster.leader());
  expect(await client.ask(`0|ann123|${ticket}|plum-harbour-7`)).toContain('is now logged in');

  expect(await conclave(cluster, ...COMMAND, '--again', '--yes')).toContain('(signed in already): ann');
  expect(recipients().slice(2)).toEqual(['ben@example.org']);
  expect(await conclave(cluster, 'audit')).toMatch(/ password-link +ben\b/);
});
