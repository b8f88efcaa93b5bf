/*
 * Moves two nodes between release 0.7.1, whose newest rules are version 7, and the current program. Going
 * back works until `conclave upgrade`. The tests run in order.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NEWEST } from '../../src/chat/version-table.ts';
import { formatAddress } from '../../src/config/address.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { openCopy } from '../releases/opened-state.ts';
import { expectOk } from '../releases/recording/conversations.ts';
import { unpackProgram } from '../releases/stored-release.ts';
import { WebhookClient, type PostAddress } from '../releases/webhook-client.ts';
import { BIN, Command, type CommandResult } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

const OLD_RULES = 7;
const HOOK_CODE = 'the-code-of-the-old-webhook';

describe('a cluster that release 0.7.1 created', () => {
  let cluster: RealCluster;
  let oldProgram: string;
  let webhook: WebhookClient;
  /** A post that the current program made under the old rules. */
  let earlyPost: PostAddress;

  const conclave = (...args: readonly string[]) => Command.run(args, cluster.folder);

  async function oldConclave(...args: readonly string[]): Promise<CommandResult> {
    const command = new Command(args, cluster.folder, oldProgram);
    const end = await within(`${args.join(' ')} of 0.7.1 ended`, command.ended);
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

  const rulesOfNodes = () =>
    Promise.all(cluster.ids.map(async (id) => (await cluster.status(id))?.versions.behaviour));

  /** What a stopped node's snapshot and log hold. `doubt` is null unless the log looks damaged. */
  async function contentsOf(id: string) {
    const { snapshotIndex, hashes, folder } = await openCopy(cluster.dataDir(id), id, cluster.ids);
    return { snapshotIndex, hashes, doubt: folder.doubt };
  }

  beforeAll(async () => {
    cluster = await RealCluster.prepare({ nodes: 2 });
    oldProgram = unpackProgram('0.7.1', join(cluster.folder, 'old'));
    webhook = new WebhookClient(`http://${formatAddress(cluster.node('n1').http)}`, HOOK_CODE);

    for (const id of cluster.ids) cluster.start(id, oldProgram);
    await cluster.untilReady();
    await until('0.7.1 uses its newest rules', async () =>
      (await rulesOfNodes()).every((rules) => rules === OLD_RULES),
    );

    await expectOk(new Dialogue(await cluster.connect('n2')), '1|bob');
    const ann = new Dialogue(await cluster.connect('n1'));
    await expectOk(ann, '1|ann', 'create|#ops', `hook|#ops|ci|${HOOK_CODE}`, '3|#ops|written by 0.7.1');
  });

  afterAll(() => cluster?.remove());

  it('refuses `conclave upgrade` while a node runs 0.7.1, and names it', async () => {
    await restart(['n1'], BIN);

    // The wording depends on which node is the leader.
    const { code, stdout, stderr } = await conclave('upgrade');
    expect(stdout + stderr).toMatch(/n2 runs a program that does not read|upgrade n2 first/);
    expect(code).toBe(1);
    expect(await rulesOfNodes()).toEqual([OLD_RULES, OLD_RULES]);
  });

  it('refuses the commands of version 8 until `conclave upgrade`, although all nodes support them', async () => {
    await restart(['n2'], BIN);
    const ann = await logInAsAnn();

    expect(await ann.ask('add|#ops|bob')).toEqual([expect.stringContaining('"add" is no command')]);
    expect(await ann.ask('follow|1|yes')).toEqual([expect.stringContaining('"follow" is no command')]);

    earlyPost = await webhook.post('#ops', 'posted before the switch');
    await expect(webhook.edit(earlyPost, 'edited')).rejects.toThrow('cant_update_message');

    for (const args of [
      ['settings', 'teamName=Acme'],
      ['invitations', 'create', '--each', '--to', 'eve@example.com'],
    ])
      expect(await conclave(...args)).toMatchObject({ code: 1, stderr: expect.stringContaining('upgrade') });
  });

  it('goes back to 0.7.1, which reads the snapshot, log and backup of the current program', async () => {
    expect(await conclave('backup', 'before.backup')).toMatchObject({ code: 0 });
    expect(await conclave('snapshot')).toMatchObject({ code: 0 });
    const ann = await logInAsAnn();
    await expectOk(ann, '3|#ops|written after the snapshot');
    const history = await ann.ask('history|#ops');

    await restart(cluster.ids, oldProgram);

    expect(await (await logInAsAnn()).ask('history|#ops')).toEqual(history);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    expect(await oldConclave('backup', '--verify', 'before.backup')).toMatchObject({ code: 0 });
  });

  it('accepts the commands of version 8 after `conclave upgrade`, but no edit of an earlier post', async () => {
    await restart(cluster.ids, BIN);
    await until('the upgrade succeeds', async () => (await conclave('upgrade')).code === 0);
    await cluster.untilNewestRules();

    expect(await (await logInAsAnn()).ask('add|#ops|bob')).toContain('[you added bob to #ops]');
    await webhook.edit(await webhook.post('#ops', 'posted after the switch'), 'edited');
    await expect(webhook.edit(earlyPost, 'edited')).rejects.toThrow('message_not_found');
  });

  it('stops 0.7.1 on the upgraded data with an explanation, and keeps every entry', async () => {
    // n1 gets a snapshot in the new format. n2 has the switch only in its log.
    expect(await conclave('snapshot', 'n1')).toMatchObject({ code: 0 });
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
    expect(history).toMatch(/written by 0\.7\.1[^]*added bob to the room/);
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it('writes backups that 0.7.1 refuses to restore, with an explanation', async () => {
    expect(await conclave('backup', 'after.backup')).toMatchObject({ code: 0 });

    const restored = await oldConclave('restore', 'after.backup', '--data', 'restored');
    expect(restored).toMatchObject({ code: 2, stderr: expect.stringContaining(`version ${NEWEST}`) });
    expect(existsSync(join(cluster.folder, 'restored'))).toBe(false);
    expect(await conclave('backup', '--verify', 'after.backup')).toMatchObject({ code: 0 });
  });
});
