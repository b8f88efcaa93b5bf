/*
 * The part of the recorded scenario that stores every record, field and command that rules version 8 added
 * (`src/chat/version-table.ts`). It has two rounds: one for the snapshots, and one for the
 * log after them. The names of a round's accounts and rooms end in its number.
 *
 * Each round follows that of `Version7Scenario`, whose administrator `abe` it needs.
 *
 * `hook|ROOM|NAME|CODE` adds a webhook to a room, and `unhook|ROOM|NAME` takes it out.
 */

import { until } from '../../support/until.ts';
import type { Dialogue } from '../dialogue.ts';
import type { StoredConversations } from '../release-contents.ts';
import { WebhookClient } from '../webhook-client.ts';
import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { sendForId } from './version-6.ts';
import { FLOOD_LIMIT, PASSWORD, USUAL_LIMIT, WAYNE } from './version-7.ts';

/** A text that a post stores in this many parts. A part has at most 8,000 bytes. */
const textOfParts = (count: number): string => 'A line of the log.\n'.repeat(400 * count);
/**
 * How often a flooding webhook joins and leaves a room. Its 320 lines are over a quarter of history, because
 * the flood of version 7 leaves about 750.
 */
const FLOOD_VISITS = 160;

export class Version8Scenario {
  readonly #cluster: ScenarioCluster;
  readonly #rounds: number[] = [];

  private constructor(cluster: ScenarioCluster) {
    this.#cluster = cluster;
  }

  /** Runs the part before the snapshots. */
  static async begin(cluster: ScenarioCluster): Promise<Version8Scenario> {
    const it = new Version8Scenario(cluster);
    await it.#storeAll();
    return it;
  }

  /** Call it after the snapshots. Repeats everything, so that the log after them has each command too. */
  afterSnapshot(): Promise<void> {
    return this.#storeAll();
  }

  /** Returns queries with their replies. `Version7Scenario` records the invitations and the audit log. */
  async recordReplies(): Promise<StoredConversations['asked']> {
    const commands = this.#rounds.flatMap((round) => [
      `0|nia${round}123`,
      'flags|on',
      'rooms',
      `history|#team-${round}`,
      `outsiders|#team-${round}`,
      'threads',
      `0|pia${round}123`,
      `history|#deploys-${round}`,
    ]);

    const reader = await this.#cluster.connect('n2');
    const asked = [];
    for (const command of commands) asked.push({ command, reply: await reader.askTagged(`#q|${command}`) });
    return asked;
  }

  async #storeAll(): Promise<void> {
    // `push` returns the new length, which is this round's number.
    const round = this.#rounds.push(this.#rounds.length + 1);
    await this.#cluster.operate('/settings', { teamName: `Équipe ${round}` });
    await this.#addAndFollow(round);
    await this.#inviteTeam(round);
    await this.#importOldName(round);
    await this.#postAndEdit(round);
    await this.#floodWithWebhook(round);
  }

  /**
   * `oli` adds four users to a room. `nia` opens it and follows a thread, and `ned` leaves it unopened. `lou`
   * leaves, so a second `add` only invites him. `rex` is removed, and stays so after he declines an
   * invitation.
   */
  async #addAndFollow(round: number): Promise<void> {
    const room = `#team-${round}`;
    const [nia, ned, lou, rex] = [`nia${round}`, `ned${round}`, `lou${round}`, `rex${round}`];
    const asOli = await this.#createUser(`oli${round}`);
    const asNia = await this.#createUser(nia);
    const asLou = await this.#createUser(lou);
    const asRex = await this.#createUser(rex);
    await this.#createUser(ned);

    await expectOk(asOli, `create|${room}|invited|all`);
    await expectOk(asOli, ...[nia, ned, lou, rex].map((name) => `add|${room}|${name}`));
    await expectOk(asLou, `leave|${room}`);
    await expectOk(asOli, `add|${room}|${lou}`, `remove|${room}|${rex}`, `invite|${room}|${rex}`);
    await expectOk(asRex, `leave|${room}`);

    const followed = await sendForId(asOli, `3|${room}|who brings the cake?`);
    const unfollowed = await sendForId(asOli, `3|${room}|who does the dishes?`);
    await expectOk(asNia, `read|${room}|${unfollowed}`);
    await expectOk(asNia, `follow|${followed}|yes`, `follow|${unfollowed}|yes`, `follow|${unfollowed}|no`);
    await expectOk(asOli, `comment|${followed}|I do`, `comment|${unfollowed}|not me`);
  }

  /**
   * Leaves one invitation in each state of its email, and uses another. Email is off again afterwards, so
   * that a node that opens this data contacts no server.
   */
  async #inviteTeam(round: number): Promise<void> {
    const addressOf = (name: string): string => `${name}${round}@example.com`;
    const inviteByOperator = (to: string) =>
      this.#cluster.operate('/invitations/each', { to, days: 30, note: 'new' });

    // The mail server never confirms this round's last email, which keeps the sending node waiting. Each
    // round therefore connects to another node.
    const abe = await this.#cluster.connect(`n${round + 1}`);
    await expectOk(abe, `0|abe${round}123|${PASSWORD}`);
    const untilListed = (name: string, state: string): Promise<unknown> =>
      until(`the email to ${name} is listed as ${state}`, async () =>
        (await abe.ask('administration|invitations')).some(
          (line) => line.includes(addressOf(name)) && line.includes(`email=${state}`),
        ),
      );

    // Email is still off, so these two get none.
    const { invitees } = await inviteByOperator(`${addressOf('used')},${addressOf('unsent')}`);
    const [used] = invitees as readonly { readonly code: string }[];
    await expectOk(await this.#cluster.connect('n3'), `register|${used?.code}|una${round}|secret`, 'bye');

    const server = await this.#cluster.openMailServer();
    await this.#cluster.operate('/mail', { server: server.address, from: 'chat@example.com' });
    await inviteByOperator(addressOf('accepted'));
    await untilListed('accepted', 'sent');

    server.confirms = false;
    await expectOk(abe, `admin|invite-team|theSeedOfTheTeamInRound${round}|${addressOf('unconfirmed')}`);
    await untilListed('unconfirmed', 'unsure');
    await this.#cluster.operate('/mail', { server: 'off' });
  }

  async #importOldName(round: number): Promise<void> {
    await this.#cluster.operate('/import', {
      origin: `slack O-${round}`,
      beginning: { kind: 'room', name: `#ops-${round}`, topic: '', aside: '' },
      oldName: `運用-${round}`,
      authors: [],
      after: 0,
      lines: [],
      opening: {
        members: [{ account: WAYNE, rank: 'member' }],
        entry: 'open',
        shows: 'all',
        writes: 'all',
        topics: 'all',
      },
    });
  }

  /** A webhook shortens one post and lengthens another, repeats a third, and posts a file. */
  async #postAndEdit(round: number): Promise<void> {
    const [room, code] = [`#deploys-${round}`, `the-editing-code-of-round-${round}`];
    await expectOk(
      await this.#createUser(`pia${round}`),
      `create|${room}`,
      `hook|${room}|cd${round}|${code}`,
    );
    const webhook = new WebhookClient(this.#cluster.urlOf('n2'), code);

    await webhook.edit(await webhook.post(room, textOfParts(3)), textOfParts(2));
    await webhook.edit(await webhook.post(room, 'deploying'), textOfParts(2));

    const retried = { channel_id: room.slice(1), message: 'only once', pending_post_id: `retry:${round}` };
    await webhook.call('/api/v4/posts', retried);
    await webhook.call('/api/v4/posts', retried);

    await webhook.postFile(room, 'chart.gif');
  }

  /**
   * Floods the history with one user's webhook, until the rules remove that webhook's own first post. The
   * bot floods by joining and leaving a room, because posts have a rate limit.
   */
  async #floodWithWebhook(round: number): Promise<void> {
    const [home, flooded] = [`#spring-${round}`, `#torrent-${round}`];
    const [name, code] = [`tap${round}`, `the-flooding-code-of-round-${round}`];
    const fay = await this.#createUser(`fay${round}`);
    await expectOk(fay, `create|${home}`, `create|${flooded}`, `hook|${home}|${name}|${code}`);
    await new WebhookClient(this.#cluster.urlOf('n2'), code).post(home, 'the first drop');

    for (let visits = 0; visits < FLOOD_VISITS; visits++)
      await expectOk(fay, `hook|${flooded}|${name}|${code}`, `unhook|${flooded}|${name}`);

    await this.#cluster.operate('/limits', { storedMessages: FLOOD_LIMIT });
    await until('the flood removes its own first post', async () =>
      (await fay.ask(`history|${home}`)).every((line) => !line.includes('the first drop')),
    );
    await this.#cluster.operate('/limits', { storedMessages: USUAL_LIMIT });

    // The room ends with its last user. Otherwise its lines would disturb the next flood of version 7.
    await expectOk(fay, `leave|${flooded}`);
  }

  async #createUser(name: string): Promise<Dialogue> {
    const user = await this.#cluster.connect('n3');
    await expectOk(user, `1|${name}`);
    return user;
  }
}
