/* What the data of a stored release must hold, and allow, once the current release serves it. */

import { beforeAll, describe, expect, it } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { MachineClocks } from '../support/machine-clocks.ts';
import { downloadAsOperator } from '../support/operator-download.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { expectStoredData } from '../releases/expect-stored-data.ts';
import { openCopy } from '../releases/opened-state.ts';
import { expectOk } from '../releases/recording/conversations.ts';
import { GIF, sendForId } from '../releases/recording/version-6.ts';
import { PASSWORD } from '../releases/recording/version-7.ts';
import { loginWithCode } from '../releases/recording/version-11.ts';
import { moveFactor } from '../releases/recording/version-12.ts';
import { linesOf, stateOf } from '../releases/snapshot-contents.ts';
import { contentsOf } from '../releases/stored-release.ts';
import { WebhookClient } from '../releases/webhook-client.ts';
import { SETTLING_MS } from '../../src/chat/lasting-offset.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { webhookShareOf } from '../../src/chat/state/shares.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { formatAddress } from '../../src/config/address.ts';
import { siteOf, type StoredCluster } from './stored-cluster.ts';

/** The name and code of the webhook in #hall, in the data of releases that have webhooks. */
const [HOOK_NAME, HOOK_CODE] = ['kettle', 'code-of-the-stored-data'];

export async function takeSnapshot(cluster: RealCluster, id: string): Promise<void> {
  const request = { method: 'POST', path: '/snapshot' } as const;
  const reply = await sendAdminRequest(formatAddress(cluster.node(id).http), request, cluster.credentials);
  expect(reply.code, reply.message).toBe('done');
}

/**
 * Declares tests that run in order, once all three nodes run the current release with the cluster's `clocks`.
 */
export function testUpgradedData(version: string, stored: () => StoredCluster): void {
  // `contents` describes the stored data, with the commands that were asked of the old release and its
  // replies.
  const contents = contentsOf(version);
  const hasWebhook = contents.talk?.asked.some(({ command }) => command === 'hooks|#hall') === true;
  const hasAdministrators = contents.version7 !== undefined;
  const hasRooms = contents.talk !== undefined;
  const hasVersion8 = contents.version8 !== undefined;
  const hasVersion11 = contents.version11 !== undefined;
  let storedChat: ChatState;
  let cluster: RealCluster;
  let clocks: MachineClocks;

  beforeAll(() => {
    ({ storedChat, cluster, clocks } = stored());
  });

  const storedIdOf = (text: string) => linesOf(storedChat).find((it) => it.text === text)?.id;

  /** Logs in to a stored account that has no password. */
  async function logIn(name: string, node: string): Promise<Dialogue> {
    const user = new Dialogue(await cluster.connect(node));
    await expectOk(user, `0|${name}123`);
    return user;
  }

  /** Makes a node take a snapshot, and stops it. Resolves with the chat in that snapshot. */
  async function stopAfterSnapshot(id: string): Promise<ChatState> {
    await cluster.hashesAtOneIndex();
    await takeSnapshot(cluster, id);
    expect(await cluster.kill(id, 'SIGTERM')).toEqual({ code: 0, signal: null });
    return stateOf((await openCopy(cluster.dataDir(id), id, cluster.ids)).snapshot);
  }

  it('keeps all stored data', async () => {
    await expectStoredData(contents, async () => new Dialogue(await cluster.connect('n2')));
  });

  // Releases before version 9 always deleted, and those before 0.6.0 kept history for 365 days.
  it('deletes no history on any node', async () => {
    for (const id of cluster.ids)
      expect(await cluster.status(id)).toMatchObject({
        whenFull: 'refuse',
        history: { historyDays: 36_500, historyLines: 1_000_000 },
        versions: { behaviour: NEWEST },
      });
  });

  if (!hasVersion8)
    it('shows how to undo that, however long the cluster was down', async () => {
      expect(await conclave.report(cluster, 'status')).toContain('limits whenFull=delete-oldest');
    });

  if (hasAdministrators)
    it('serves the stored files of webhooks and of pinned messages', async () => {
      const replies = contents.version7?.flatMap(({ reply }) => reply).join('\n') ?? '';
      const paths = new Set(replies.match(/\/files\/[0-9a-f]{32}\/[\w.]+/g));
      // Each of the scenario's two rounds has two files of each kind.
      expect(paths.size).toBe(8);
      for (const path of paths) expect(await downloadAsOperator(cluster, 'n2', path), path).toEqual(GIF);
    });

  it('supports rooms and history afterwards', async () => {
    const [ann, bob] = [await cluster.connect('n1'), await cluster.connect('n3')];
    for (const [client, name] of [
      [ann, 'ann-of-today'],
      [bob, 'bob-of-today'],
    ] as const)
      await client.ask(`1|${name}`);
    expect(await ann.ask('create|#today')).toBe('[you created #today]');
    expect(await bob.ask('join|#today')).toBe('[you are in #today]');
    expect(await ann.nextLine()).toBe('[bob-of-today joined #today]');
    expect(await bob.ask('3|#today|hello')).toBe('[sent to #today]');
    expect(await ann.nextLine()).toBe('bob-of-today in #today: hello');
    expect(await ann.ask('history|#today|1')).toMatch(/ bob-of-today: hello\]$/);
  });

  it('lets an operator grant the role of administrator, who can then ban a user', async () => {
    const [admin, max] = [new Dialogue(await cluster.connect('n1')), await cluster.connect('n3')];
    await admin.ask('1|admin-of-today|a long password');
    await max.ask('1|max-of-today');

    // The ban is denied until the operator grants the role.
    expect(await admin.askTagged('#q|admin|ban|max-of-today|spam')).toEqual([
      expect.stringMatching(/^#q\|denied\|/),
    ]);

    const granted = await conclave.attempt(cluster, 'users', 'grant-admin', 'admin-of-today');
    expect(granted).toMatchObject({ code: 0, stderr: '' });
    expect(await admin.ask('admin|ban|max-of-today|spam')).toEqual(['[max-of-today is deactivated]']);

    // The banned user cannot log in, and is told the reason.
    const login = await new Dialogue(await cluster.connect('n2')).askTagged('#q|0|max-of-today123');
    expect(login).toEqual([expect.stringMatching(/^#q\|denied\|.*spam/)]);
  });

  if (hasWebhook)
    it('lets a webhook from before gain a room, and post to both rooms', async () => {
      const creator = await logIn('host', 'n2');
      await creator.ask('create|#kitchen');
      const added = await creator.ask(`hook|#kitchen|${HOOK_NAME}|${HOOK_CODE}`);
      expect(added.at(-1)).toContain('kettle-bot posts to #kitchen');

      for (const channel of ['#kitchen', '#hall']) {
        const text = `boiling in ${channel}`;
        const reply = await fetch(`${siteOf(cluster, 'n2')}/hooks/${HOOK_CODE}`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ channel, text }),
        });
        expect(reply.status, await reply.text()).toBe(200);
        expect((await creator.ask(`history|${channel}|1`)).join()).toContain(text);
      }
    });

  it('adds a stored user to a private room', async () => {
    const [owner, wayne] = [await logIn('ann-of-today', 'n1'), await logIn('wayne', 'n3')];
    await expectOk(owner, 'create|#private|invited');

    expect(await owner.ask('add|#private|wayne')).toContain('[you added wayne to #private]');
    await expectOk(wayne, '3|#private|thanks');
  });

  if (hasRooms)
    it('adds a user to a stored room, who then follows a stored message', async () => {
      const [host, wayne] = [await logIn('host', 'n1'), await logIn('wayne', 'n3')];
      expect(await host.ask('add|#hall|wayne')).toContain('[you added wayne to #hall]');

      // Only the reply after `follow` is in the user's Activity.
      const thread = storedIdOf('is there tea?');
      await sendForId(host, `comment|${thread}|not yet`);
      await expectOk(wayne, `follow|${thread}|yes`);
      await sendForId(host, `comment|${thread}|a fresh pot`);

      const activity = (await wayne.ask('activity')).join('\n');
      expect(activity).toContain('a fresh pot');
      expect(activity).not.toContain('not yet');
    });

  if (hasRooms)
    it('marks the thread of a stored message as read', async () => {
      const [host, wayne] = [await logIn('host', 'n1'), await logIn('wayne', 'n3')];
      const thread = storedIdOf('is there tea?');
      const reply = await sendForId(host, `comment|${thread}|a second pot`);
      const unread = async (): Promise<string> => (await wayne.ask('activity-unread')).join('\n');
      expect(await unread()).toContain('a second pot');

      await expectOk(wayne, `thread-read|${thread}|${reply}`);
      expect(await unread()).not.toContain('a second pot');
    });

  if (hasWebhook)
    it('lets a stored webhook edit a new post, and post a file', async () => {
      const webhook = new WebhookClient(siteOf(cluster, 'n2'), HOOK_CODE);
      await webhook.edit(await webhook.post('#hall', 'heating'), 'whistling');
      await webhook.postFile('#hall', 'steam.gif');

      const history = (await (await logIn('host', 'n1')).ask('history|#hall')).join('\n');
      expect(history).toMatch(/whistling[^]*steam\.gif/);
      expect(history).not.toContain('heating');
    });

  if (hasVersion11)
    it('accepts the code of a stored second factor', async () => {
      await expectOk(new Dialogue(await cluster.connect('n1')), loginWithCode('otp', 'lin1'));
    });

  if (hasVersion11)
    it('moves a stored second factor to another phone', async () => {
      await expectOk(new Dialogue(await cluster.connect('n1')), moveFactor(`0|lin2123|${PASSWORD}`));
    });

  // This comes after the tests of codes, because it disturbs the nodes' readings of each other's clocks.
  it('sends the scheduled post of a stored user', async () => {
    // The stored data is old, and timers wait after such an outage. That time passes now, but the date stays.
    clocks.skip(2 * SETTLING_MS, { errorMs: -2 * SETTLING_MS });
    for (const id of cluster.ids)
      await until(`${id} has a settled date`, async () => (await cluster.status(id))?.isDateSettled);

    const wayne = await logIn('wayne', 'n3');
    await expectOk(wayne, 'schedule|#private|now|on time');

    await until('the post is sent', async () =>
      (await wayne.ask('history|#private')).join().includes('on time'),
    );
  });

  // This comes after the last sign-up, because guests need sign-up by invitation.
  it('makes a stored user a guest, who can no longer write to a stranger', async () => {
    const { name, password } = contents.accounts.find((it) => it.password !== null)!;
    await conclave(cluster, 'users', 'registration', 'invited');
    await conclave(cluster, 'users', 'make-guest', name);

    const guest = new Dialogue(await cluster.connect('n2'));
    await expectOk(guest, `0|${name}123|${password}`);
    expect(await guest.askTagged('#q|3|bob-of-today|hello')).toEqual([
      expect.stringMatching(/^#q\|not-found\|/),
    ]);
  });

  describe('with a snapshot of the newest rules', () => {
    let snapshot: ChatState;
    const accountOf = (name: string) => [...snapshot.accounts.values()].find((it) => it.name === name)!.index;

    beforeAll(async () => {
      snapshot = await stopAfterSnapshot('n3');
    });

    it('restarts a node, which reaches the state hash of the others', async () => {
      expect(snapshot.rules).toBe(NEWEST);

      cluster.start('n3');
      await cluster.untilNodeReady('n3');
      await expectOk(await logIn('wayne', 'n3'), '3|#private|back again');
      expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    });

    it('has every stored account, webhook and audit entry', () => {
      const recordsOf = ({ accounts, hooks, people }: ChatState) => [
        ...Array.from(accounts.values(), ({ index, name }) => ({ index, name })),
        ...Array.from(hooks.values(), ({ account, key }) => ({ account, key })),
        ...people.auditLog.values(),
      ];
      expect(recordsOf(snapshot)).toEqual(expect.arrayContaining(recordsOf(storedChat)));
    });

    if (hasRooms)
      it('has every stored line of history, with its text and file', () => {
        const historyOf = (state: ChatState) =>
          linesOf(state).map(({ id, kind, text, file }) => ({ id, kind, text, file }));
        const stored = historyOf(storedChat);
        expect(stored.length).toBeGreaterThan(0);
        expect(historyOf(snapshot).slice(0, stored.length)).toEqual(stored);
      });

    if (hasWebhook)
      it("counts a webhook's lines and files against its creator only from version 8 on", () => {
        const [bot, ofCreator] = [accountOf('kettle-bot'), webhookShareOf(accountOf('host'))];

        // The stored data has one line of the bot, which announces that it has joined.
        const [stored, ...later] = linesOf(snapshot).filter(({ sender }) => sender === bot);
        expect(stored?.share).toBe(hasVersion8 ? ofCreator : bot);
        expect(new Set(later.map(({ share }) => share))).toEqual(new Set([ofCreator]));

        expect(snapshot.files.bytesOf(ofCreator)).toBeGreaterThan(0);
        expect(snapshot.files.bytesOf(bot)).toBe(0);
      });

    if (hasAdministrators && !hasVersion8)
      it("leaves a webhook's stored files in its bot's share", () => {
        expect(snapshot.files.bytesOf(accountOf('ci1-bot'))).toBeGreaterThan(0);
        expect(snapshot.files.bytesOf(webhookShareOf(accountOf('ada')))).toBe(0);
      });
  });
}
