/*
 * Moves two nodes between an older release and the current program. Going back works until
 * `conclave upgrade`. The tests of a release run in order.
 *
 * After `conclave upgrade`, the old release must refuse the data, and delete no entry.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NEWEST } from '../../src/chat/version-table.ts';
import { formatAddress } from '../../src/config/address.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { openCopy } from '../releases/opened-state.ts';
import { expectOk } from '../releases/recording/conversations.ts';
import { unpackProgram } from '../releases/stored-release.ts';
import { WebhookClient, type PostAddress } from '../releases/webhook-client.ts';
import { SEED, codeAt } from '../support/authenticator.ts';
import { BIN, Command, type CommandResult } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

/** Each release, with its newest version of the rules. */
const OLD_RELEASES = [
  ['0.7.1', 7],
  ['0.8.1', 8],
  ['0.9.0', 9],
  ['1.0.0', 10],
] as const;
const HOOK_CODE = 'the-code-of-the-old-webhook';
const STRICT_HOOK = 'hook|#ops|cd|the-code-of-the-strict-webhook|strict';
const COMMANDS_OF_VERSION_9 = [
  'limits whenFull=refuse',
  'users purge bob',
  'users reset-password bob --revoke-all',
  'sso unlink --all',
  'webhooks create ops cron --strict',
  'rooms restore 1 ann',
  'rooms delete 1',
];
const COMMANDS_OF_VERSION_11 = [
  'settings secondFactor=administrators',
  'settings loginDays=30',
  'users reset-password bob --remove-factor',
];

const linesOfVersion11 = (): readonly string[] => [
  'seen|0|3|#ops|crossed',
  'section|#ops|Work',
  'remind|now||call Bob',
  'schedule|bob|now|hello',
  'later',
  'user-group|oncall|ann|yes',
  `enrol|${SEED}|${codeAt(Date.now())}|1|fay|a long password`,
];

describe.each(OLD_RELEASES)('a cluster that release %s created', (release, oldRules) => {
  let cluster: RealCluster;
  let oldProgram: string;
  let webhook: WebhookClient;
  /** A post that the current program made under the old rules. */
  let earlyPost: PostAddress;

  async function oldConclave(...args: readonly string[]): Promise<CommandResult> {
    const command = new Command(args, cluster.folder, oldProgram);
    const end = await within(`${args.join(' ')} of ${release} ended`, command.ended);
    return { ...end, stdout: command.stdout, stderr: command.stderr };
  }

  async function restart(ids: readonly string[], program: string): Promise<void> {
    await Promise.all(ids.map((id) => cluster.kill(id, 'SIGTERM')));
    for (const id of ids) cluster.start(id, program);
    await cluster.untilReady();
  }

  async function logInAsAnn(): Promise<Dialogue> {
    const ann = new Dialogue(await cluster.connect('n1'));
    await expectOk(ann, '0|ann123');
    return ann;
  }

  async function expectUpgradeNeeded(...lines: readonly string[]): Promise<void> {
    for (const line of lines)
      expect(await conclave.attempt(cluster, ...line.split(' ')), line).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/conclave(\.js)? upgrade/),
      });
  }

  const rulesOfNodes = () =>
    Promise.all(cluster.ids.map(async (id) => (await cluster.status(id))?.versions.behaviour));

  /** What a stopped node's snapshot and log hold. `doubt` is null unless the log looks damaged. */
  async function contentsOf(id: string) {
    const { snapshotIndex, hashes, folder } = await openCopy(cluster.dataDir(id), id, cluster.ids);
    return { snapshotIndex, hashes, doubt: folder.doubt };
  }

  beforeAll(async () => {
    cluster = await RealCluster.prepare({ nodes: 2 });
    oldProgram = unpackProgram(release, join(cluster.folder, 'old'));
    webhook = new WebhookClient(`http://${formatAddress(cluster.node('n1').http)}`, HOOK_CODE);

    for (const id of cluster.ids) cluster.start(id, oldProgram);
    await cluster.untilReady();
    await until(`${release} uses its newest rules`, async () =>
      (await rulesOfNodes()).every((rules) => rules === oldRules),
    );

    await expectOk(new Dialogue(await cluster.connect('n2')), '1|bob');
    const ann = new Dialogue(await cluster.connect('n1'));
    await expectOk(
      ann,
      '1|ann',
      'create|#ops',
      `hook|#ops|ci|${HOOK_CODE}`,
      '3|#ops|written by the old release',
    );
  });

  afterAll(() => cluster?.remove());

  it('refuses `conclave upgrade` while a node runs that release, and names it', async () => {
    await restart(['n1'], BIN);

    // The wording depends on which node is the leader.
    const { stdout, stderr } = await conclave.exits(1, cluster, 'upgrade');
    expect(stdout + stderr).toMatch(/n2 runs a program that does not read|upgrade n2 first/);
    expect(await rulesOfNodes()).toEqual([oldRules, oldRules]);
  });

  it('refuses the commands of version 11 until `conclave upgrade`, although all nodes support them', async () => {
    await restart(['n2'], BIN);
    earlyPost = await webhook.post('#ops', 'posted before the switch');

    const ann = await logInAsAnn();
    for (const line of linesOfVersion11())
      expect(await ann.ask(line)).toEqual([expect.stringContaining(`"${line.split('|')[0]}" is no command`)]);
    await expectUpgradeNeeded(...COMMANDS_OF_VERSION_11, 'sso require all');
  });

  if (oldRules < 10)
    it('refuses the commands of version 10 too', async () => {
      expect(await (await logInAsAnn()).ask('sign-out|others')).toEqual([
        expect.stringContaining('"sign-out" is no command'),
      ]);
      await expectUpgradeNeeded('settings fileAccess=login');
    });

  if (oldRules < 9)
    it('refuses the commands of version 9 too', async () => {
      expect(await (await logInAsAnn()).ask(STRICT_HOOK)).toEqual([
        expect.stringContaining('cannot be strict yet'),
      ]);
      await expectUpgradeNeeded(...COMMANDS_OF_VERSION_9);
    });

  if (oldRules < 8)
    it('refuses the commands of version 8 too', async () => {
      const ann = await logInAsAnn();

      expect(await ann.ask('add|#ops|bob')).toEqual([expect.stringContaining('"add" is no command')]);
      expect(await ann.ask('follow|1|yes')).toEqual([expect.stringContaining('"follow" is no command')]);

      await expect(webhook.edit(earlyPost, 'edited')).rejects.toThrow('cant_update_message');

      for (const args of [
        ['settings', 'teamName=Acme'],
        ['invitations', 'create', '--each', '--to', 'eve@example.com'],
      ])
        expect((await conclave.exits(1, cluster, ...args)).stderr).toContain('upgrade');
    });

  it('goes back to that release, which reads the snapshot, log and backup of the current program', async () => {
    // Under version 9, this invitation would store its address in a new field.
    await conclave(cluster, 'invitations', 'create', '--to', 'dan@example.com');
    // The defaults of newer settings are accepted, so the old release finds names that it does not know.
    await conclave(cluster, 'settings', 'secondFactor=optional', 'loginDays=0');
    await conclave(cluster, 'backup', 'before.backup');
    await conclave(cluster, 'snapshot');
    const ann = await logInAsAnn();
    await expectOk(ann, '3|#ops|written after the snapshot');
    const history = await ann.ask('history|#ops');

    await restart(cluster.ids, oldProgram);

    expect(await (await logInAsAnn()).ask('history|#ops')).toEqual(history);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    expect(await oldConclave('backup', '--verify', 'before.backup')).toMatchObject({ code: 0 });
  });

  it('accepts the newer commands after `conclave upgrade`, but no edit of a post from before version 8', async () => {
    await restart(cluster.ids, BIN);
    await until('the upgrade succeeds', async () => (await conclave.attempt(cluster, 'upgrade')).code === 0);
    await cluster.untilNewestRules();

    expect(await (await logInAsAnn()).ask('add|#ops|bob')).toContain('[you added bob to #ops]');
    await webhook.edit(await webhook.post('#ops', 'posted after the switch'), 'edited');
    if (oldRules < 8) await expect(webhook.edit(earlyPost, 'edited')).rejects.toThrow('message_not_found');
    else await webhook.edit(earlyPost, 'edited');

    await expectOk(await logInAsAnn(), STRICT_HOOK);
    await expectOk(await logInAsAnn(), 'sign-out|others');
    await conclave(cluster, 'limits', 'whenFull=refuse');

    await expectOk(await logInAsAnn(), ...linesOfVersion11());
    for (const line of COMMANDS_OF_VERSION_11) await conclave(cluster, ...line.split(' '));
  });

  it('stops that release on the upgraded data with an explanation, and keeps every entry', async () => {
    // n1 gets a snapshot in the new format. n2 has the switch only in its log.
    await conclave(cluster, 'snapshot', 'n1');
    await cluster.hashesAtOneIndex();
    await cluster.killAll('SIGTERM');
    const before = await Promise.all(cluster.ids.map(contentsOf));

    for (const id of cluster.ids) cluster.start(id, oldProgram);
    for (const id of cluster.ids) {
      await cluster.untilEnded(id);
      expect(cluster.process(id).failure?.sentence).toMatch(
        new RegExp(`^The cluster writes version ${NEWEST} .* Nothing was changed\\.`),
      );
    }
    expect(await Promise.all(cluster.ids.map(contentsOf))).toEqual(before);

    cluster.startAll();
    await cluster.untilReady();
    const history = (await (await logInAsAnn()).ask('history|#ops')).join('\n');
    expect(history).toMatch(/written by the old release[^]*added bob to the room/);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('writes backups that the old release refuses to restore, with an explanation', async () => {
    await conclave(cluster, 'backup', 'after.backup');

    const restored = await oldConclave('restore', 'after.backup', '--data', 'restored');
    expect(restored).toMatchObject({ code: 2, stderr: expect.stringContaining(`version ${NEWEST}`) });

    // The later releases leave a data folder behind. From 1.0.0 on, a draft there prevents an empty start.
    const dataDir = join(cluster.folder, 'restored');
    if (oldRules >= 8) expect(readdirSync(dataDir)).toEqual(oldRules >= 10 ? ['n1.restoring-1'] : []);
    else expect(existsSync(dataDir)).toBe(false);
    await conclave(cluster, 'backup', '--verify', 'after.backup');
    await conclave(cluster, 'restore', 'after.backup', '--data', 'restored');
  });
});
