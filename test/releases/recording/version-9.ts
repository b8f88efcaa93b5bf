/*
 * The part of the recorded scenario that stores what rules version 9 added
 * (docs/reference/stored-formats.md), and a retired data folder. It has two rounds: one for the snapshots,
 * and one for the log after them. The names of a round's accounts and rooms end in its number.
 *
 * `wrong-clocks.ts` stores `setbacks`.
 */

import { MIB } from '../../../src/base/units.ts';
import { hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { CLIENT, ConfigurableProvider, LoginBrowser } from '../../support/identity-providers.ts';
import { until } from '../../support/until.ts';
import type { Dialogue } from '../dialogue.ts';
import type { StoredConversations } from '../release-contents.ts';
import { WebhookClient } from '../webhook-client.ts';
import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { sendForId, upload } from './version-6.ts';
import { PASSWORD } from './version-7.ts';
import type { Version11Scenario } from './version-11.ts';

/** The limit `filesMB`. One large file takes all of it but the last eighth. */
const FILES_MB = 2;
const TAB_CODE = 'the-code-of-a-tab';
/** The age of each user's session at the provider. The log marks such a session as reused. */
const SESSION_AGE_S = 30;

export class Version9Scenario {
  readonly #cluster: ScenarioCluster;
  /** The owner of #depot. */
  readonly #zed: Dialogue;
  /** It shares this scenario's identity provider. */
  readonly #version11: Version11Scenario;
  readonly #rounds: number[] = [];

  private constructor(cluster: ScenarioCluster, zed: Dialogue, version11: Version11Scenario) {
    this.#cluster = cluster;
    this.#zed = zed;
    this.#version11 = version11;
  }

  /** Runs the part before the snapshots. */
  static async begin(cluster: ScenarioCluster, version11: Version11Scenario): Promise<Version9Scenario> {
    const zed = await cluster.connect('n1');
    await expectOk(zed, '1|zed', 'create|#depot');
    await expectOk(zed, `file|#depot|${await upload(zed, Buffer.alloc((7 / 8) * FILES_MB * MIB))}|`);

    const it = new Version9Scenario(cluster, zed, version11);
    await it.#storeAll();
    return it;
  }

  /** Call it right after the snapshots, because the floods of earlier versions need a chat that deletes. */
  async stopRefusing(): Promise<void> {
    await this.#cluster.operate('/limits', { filesMB: 1_000 });
    await this.#cluster.operate('/limits', { whenFull: 'delete-oldest' });
  }

  /** Repeats everything, so that the log after the snapshots has each command too. */
  afterSnapshot(): Promise<void> {
    return this.#storeAll();
  }

  /** Returns queries with their replies. `Version7Scenario` records the invitations and the audit log. */
  async recordReplies(): Promise<StoredConversations['asked']> {
    const commands = this.#rounds.flatMap((round) => [
      '0|zed123',
      `history|#found-${round}`,
      `reactions|#found-${round}`,
      `hooks|#found-${round}`,
      `join|#kept-${round}`,
    ]);

    const reader = await this.#cluster.connect('n2');
    const asked = [];
    for (const command of commands) asked.push({ command, reply: await reader.askTagged(`#q|${command}`) });
    return asked;
  }

  async #storeAll(): Promise<void> {
    const round = this.#rounds.push(this.#rounds.length + 1);

    // The file lands in the limit's last eighth, so its sender is charged for it.
    await this.#cluster.operate('/limits', { whenFull: 'refuse' });
    await this.#cluster.operate('/limits', { filesMB: FILES_MB });
    await expectOk(this.#zed, `file|#depot|${await upload(this.#zed)}|`);

    await this.#abandonRooms(round);
    await this.#purge(round);
    await this.#postWithStrictWebhook(round);
    await this.#inviteAddresses(round);

    const provider = await ConfigurableProvider.open();
    provider.sessionAgeS = SESSION_AGE_S;
    try {
      await this.#unlink(round, provider);
      await this.#retireFolder(round, `127.0.0.1:${provider.port}`);
    } finally {
      provider.close();
    }
  }

  /** Abandons three rooms. One stays so, one is restored as #found, and one is deleted. */
  async #abandonRooms(round: number): Promise<void> {
    await this.#abandon('kept', round);
    const lost = await this.#abandon('lost', round);
    await this.#cluster.operate(`/abandoned-rooms/${lost}/restore`, { name: 'zed', as: `found-${round}` });
    await this.#cluster.operate(`/abandoned-rooms/${await this.#abandon('junk', round)}`, {}, 'DELETE');
  }

  /** Deletes the last member of a room in which `zed` has written. Returns the room's number. */
  async #abandon(name: string, round: number): Promise<string> {
    const [owner, room] = [`${name}${round}`, `#${name}-${round}`];
    await expectOk(await this.#createUser(owner), `create|${room}`);
    await expectOk(this.#zed, `join|${room}`, `3|${room}|worth keeping`, `leave|${room}`);

    const { message } = await this.#cluster.operate(`/people/${owner}`, {}, 'DELETE');
    const [, number] = /rooms restore (\d+)/.exec(String(message)) ?? [];
    if (number === undefined) throw new Error(`${room} was not kept: ${String(message)}`);
    return number;
  }

  /** Purges a message, a reaction, a webhook and a room. Deleting their user then clears the ban's reason. */
  async #purge(round: number): Promise<void> {
    const [name, room, own] = [`spam${round}`, `#found-${round}`, `#spam-${round}`];
    const spammer = await this.#createUser(name);
    await expectOk(this.#zed, `invite|${room}|${name}`);
    await expectOk(spammer, `join|${room}`, `3|${room}|buy now`);
    await expectOk(spammer, `react|${await sendForId(this.#zed, `3|${room}|no thanks`)}|👎`);
    await expectOk(spammer, `create|${own}`, `hook|${own}|ad${round}|the-purged-code-of-round-${round}`);

    await this.#cluster.operate(`/people/${name}/ban`, { reason: 'to be forgotten' });
    await this.#cluster.operate(`/people/${name}/purge`, {});
    await this.#cluster.operate(`/people/${name}`, {}, 'DELETE');
  }

  /** An operator and a user each create a strict webhook. The user's posts while its creator is banned. */
  async #postWithStrictWebhook(round: number): Promise<void> {
    await this.#cluster.operate('/webhooks', { room: `found-${round}`, name: `cron${round}`, strict: true });

    const [name, room, code] = [`hal${round}`, `#strict-${round}`, `the-strict-code-of-round-${round}`];
    await expectOk(await this.#createUser(name), `create|${room}`, `hook|${room}|qa${round}|${code}|strict`);
    await this.#cluster.operate(`/people/${name}/ban`, { reason: 'has left' });

    const webhook = new WebhookClient(this.#cluster.urlOf('n2'), code);
    await webhook.edit(await webhook.post(room, 'unchanged'), 'unchanged');
  }

  /** Of three invitations, one is used, one ends when an account gets its address, and one stays open. */
  async #inviteAddresses(round: number): Promise<void> {
    const [ivy, other] = [`ivy${round}`, `other${round}@example.com`];
    const server = await this.#cluster.openMailServer();
    await this.#cluster.operate('/mail', { server: server.address, from: 'chat@example.com' });

    const { secret } = await this.#cluster.operate('/invitations', { to: `${ivy}@example.com` });
    await expectOk(await this.#cluster.connect('n3'), `register|${String(secret)}|${ivy}|secret`, 'bye');

    const abe = await this.#cluster.connect('n1');
    await expectOk(
      abe,
      `0|abe${round}123|${PASSWORD}`,
      `admin|invite|theAddressedCodeOfRound${round}|${other}`,
    );
    await this.#cluster.operate(`/people/${ivy}/address`, { mail: other });

    await this.#cluster.operate('/invitations', { to: `shared${round}@example.com`, uses: 5 });
    await this.#cluster.operate('/mail', { server: 'off' });
  }

  /**
   * Moves to a new issuer, at which three users sign on. `sue` stays linked, `sid` is unlinked, and `sal` is
   * reset. Single sign-on is off afterwards, so that a node that opens this data contacts no server.
   */
  async #unlink(round: number, provider: ConfigurableProvider): Promise<void> {
    await this.#cluster.operate('/login', {
      issuer: provider.issuer,
      ...CLIENT,
      secret: 'expired',
      only: 'everyone',
    });
    await this.#cluster.operate('/login/secret', { secret: CLIENT.secret });
    await this.#cluster.operate('/login/unlink', { all: true });

    for (const name of ['sue', 'sid', 'sal']) {
      const vouch = await this.#signOn(provider, `${name}${round}`);
      await expectOk(await this.#cluster.connect('n1'), `vouch|${vouch}`, 'bye');
    }
    await this.#cluster.operate('/login/unlink', { name: `sid${round}` });
    await this.#cluster.operate(`/people/sal${round}/password`, { revokeAll: true });
    await this.#version11.linkByPassword(`lin${round}`, await this.#signOn(provider, `lin${round}`));

    // This leaves `sue` linked to a former issuer.
    await this.#cluster.operate('/login', {
      issuer: `${provider.issuer}/moved`,
      ...CLIENT,
      only: 'everyone',
    });
    await this.#cluster.operate('/login', { issuer: 'off' });
  }

  /** Returns the arguments of `vouch`. */
  async #signOn(provider: ConfigurableProvider, name: string): Promise<string> {
    const claims = {
      sub: name,
      preferred_username: name,
      email: `${name}@example.com`,
      email_verified: true,
      amr: ['mfa'],
    };
    Object.assign(provider.claims, claims);

    const [site, browser] = [this.#cluster.urlOf('n1'), new LoginBrowser(provider.ca)];
    const providerUrl = await until(
      'the node redirects to the provider',
      async () => (await browser.open(`${site}/login?for=${hashOf(TAB_CODE)}`)).headers.location,
    );
    const { headers, text } = await browser.open(await browser.visit(providerUrl, site));
    if (headers.location === undefined)
      throw new Error(`${name} cannot sign on: ${/<main.*/s.exec(text)?.[0]}`);
    return `${headers.location.replace('/#entry=', '')}|${TAB_CODE}`;
  }

  /** Adds a member that never starts, and removes it. No node listens at `address`. */
  async #retireFolder(round: number, address: string): Promise<void> {
    const folderId = `${round}`.repeat(32);
    await this.#cluster.operate('/members', {
      id: 'n4',
      peer: address,
      client: address,
      http: address,
      folderId,
    });
    await this.#cluster.operate('/members/n4', {}, 'DELETE');
  }

  async #createUser(name: string): Promise<Dialogue> {
    const user = await this.#cluster.connect('n3');
    await expectOk(user, `1|${name}`);
    return user;
  }
}
