/*
 * The part of the recorded scenario that stores every record, field and command that rules version 7 added
 * (docs/reference/stored-formats.md). It has two rounds: one for the snapshots, and one for the log after
 * them. The names of a round's accounts and rooms end in its number.
 */

import { TestMailServer } from '../../support/mail-server.ts';
import { until } from '../../support/until.ts';
import type { Dialogue } from '../dialogue.ts';
import type { StoredConversations } from '../release-contents.ts';
import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { GIF, sendForId, upload } from './version-6.ts';

export const PASSWORD = 'of an administrator';
/**
 * The limit `storedMessages` during a flood. History may use half of it, which is much more than the rest of
 * the scenario stores.
 */
export const FLOOD_LIMIT = 1_400;
export const USUAL_LIMIT = 1_000_000;
/** The first day that the deletion by date keeps. The other imports of the scenario are newer. */
const FIRST_KEPT_DAY = '2011-01-01';
const [DELETED_MS, KEPT_MS] = [Date.UTC(2010, 0, 1), Date.UTC(2012, 0, 1)];
/** The number of the scenario's first account. */
export const WAYNE = 1;

export class Version7Scenario {
  readonly #cluster: ScenarioCluster;
  /** The first administrator. */
  readonly #ada: Dialogue;
  /** A user who floods the chat. */
  readonly #flo: Dialogue;
  readonly #rounds: number[] = [];

  private constructor(cluster: ScenarioCluster, ada: Dialogue, flo: Dialogue) {
    this.#cluster = cluster;
    this.#ada = ada;
    this.#flo = flo;
  }

  /** Runs the part before the snapshots. */
  static async begin(cluster: ScenarioCluster): Promise<Version7Scenario> {
    const ada = await cluster.connect('n1');
    const it = new Version7Scenario(cluster, ada, await cluster.connect('n2'));
    await expectOk(it.#ada, `1|ada|${PASSWORD}`);
    await expectOk(it.#flo, '1|flo');
    await it.#cluster.operate('/people/ada/admin');
    await it.#storeAll();
    return it;
  }

  /** Call it after the snapshots. Repeats everything, so that the log after them has each command too. */
  async afterSnapshot(): Promise<void> {
    // The scenario of version 11 has logged her out, by requiring a second factor.
    await expectOk(this.#ada, `0|ada123|${PASSWORD}`);
    await this.#storeAll();
  }

  /** Returns queries and refused commands with their replies. Call it after the last operator command. */
  async recordReplies(): Promise<StoredConversations['asked']> {
    const ofEachRound = (commands: (round: number) => readonly string[]) => this.#rounds.flatMap(commands);
    const commands = [
      `0|ada123|${PASSWORD}`,
      'flags|on',
      'administration',
      ...['invitations', 'webhooks', 'rooms', 'audit'].map((list) => `administration|${list}`),
      ...ofEachRound((round) => [
        `people|@eve${round}`,
        `members|#orphan-${round}`,
        `members|#club-${round}`,
        `outsiders|#club-${round}`,
        `history|#alerts-${round}`,
        `history|#builds-${round}`,
        `history|#archive-${round}`,
        `pins|#flood-${round}`,
        `search|dots${round}`,
        `search|firstdrop${round}`,
      ]),
      ...ofEachRound((round) => [`0|uma${round}123`, `join|#club-${round}`, `join|#orphan-${round}`]),
    ];
    const reader = await this.#cluster.connect('n2');
    const asked = [];
    for (const command of commands) asked.push({ command, reply: await reader.askTagged(`#q|${command}`) });
    return asked;
  }

  async #storeAll(): Promise<void> {
    const round = this.#rounds.push(this.#rounds.length + 1);
    await this.#changeRoles(round);
    await this.#banAndInvite(round);
    await this.#requireSso();
    await this.#postWithWebhook(round);
    await this.#deleteByDate(round);
    await this.#flood(round);
  }

  /** Adds two administrators with an invitation each. One loses the role, and with it the invitation. */
  async #changeRoles(round: number): Promise<void> {
    for (const name of [`abe${round}`, `ex${round}`]) {
      const administrator = await this.#createUser(`${name}|${PASSWORD}`);
      await this.#cluster.operate(`/people/${name}/admin`);
      await expectOk(administrator, `admin|invite|theInvitationFrom${name}|from ${name}`);
    }
    await this.#cluster.operate(`/people/ex${round}/admin`, {}, 'DELETE');
    const reply = (await this.#ada.ask(`admin|invite|theRevokedCodeOfRound${round}|a mistake`)).join();
    await expectOk(this.#ada, `admin|revoke|${/invitation (\d+)/.exec(reply)?.[1]}`);
  }

  /**
   * `eve` stays banned, and her room gets a new owner. `bo` is banned and reactivated. Both had invited
   * `uma`, whose invitations are void. `vic` has a valid one from afterwards, although he had been removed.
   */
  async #banAndInvite(round: number): Promise<void> {
    const [ada, club, orphan] = [this.#ada, `#club-${round}`, `#orphan-${round}`];
    const [eve, bo, uma, vic, wes] = [
      `eve${round}`,
      `bo${round}`,
      `uma${round}`,
      `vic${round}`,
      `wes${round}`,
    ];
    const [asUma, asVic, asWes] = [
      await this.#createUser(uma),
      await this.#createUser(vic),
      await this.#createUser(wes),
    ];
    await expectOk(
      await this.#createUser(eve),
      `create|${orphan}|invited`,
      `create|#ownerless-${round}`,
      ...['ada', uma, vic].map((name) => `invite|${orphan}|${name}`),
    );
    await expectOk(
      await this.#createUser(bo),
      `create|${club}|invited`,
      ...['ada', uma, vic, wes].map((name) => `invite|${club}|${name}`),
    );
    for (const member of [ada, asVic]) await expectOk(member, `join|${club}`, `join|${orphan}`);
    await expectOk(asWes, `join|${club}`, `invite|${club}|flo`);
    await expectOk(asUma, 'bye');
    await expectOk(ada, `admin|ban|${eve}|has left`, `admin|owner|${orphan}|${vic}`);
    await expectOk(ada, `admin|ban|${bo}|a mistake`, `admin|unban|${bo}`);
    // Removing `wes` deletes his invitation of `flo`.
    await expectOk(
      await this.#cluster.connect('n3'),
      `0|${bo}123`,
      `remove|${club}|${wes}`,
      `remove|${club}|${vic}`,
      `invite|${club}|${vic}`,
    );
    await this.#cluster.operate(`/rooms/club-${round}/owner`, { name: 'ada' });
    await this.#sendPasswordLink(wes);
  }

  /** Email is off again afterwards, so that a node that opens this data contacts no server. */
  async #sendPasswordLink(name: string): Promise<void> {
    const server = await TestMailServer.open();
    try {
      await this.#cluster.operate(`/people/${name}/address`, { mail: `${name}@example.com` });
      await this.#cluster.operate('/mail', { server: server.address, from: 'chat@example.com' });
      await expectOk(this.#ada, `admin|password-link|${name}`);
      await this.#cluster.operate('/mail', { server: 'off' });
    } finally {
      server.close();
    }
  }

  /** The setting can only be turned on while single sign-on is on, and stays stored afterwards. */
  async #requireSso(): Promise<void> {
    await this.#cluster.operate('/login', { issuer: 'on' });
    for (const required of ['off', 'on']) await this.#cluster.operate('/login/required', { required });
    await this.#cluster.operate('/login', { issuer: 'off' });
  }

  /** Gives one webhook three rooms, and removes one. Posts a text, and a thread's reply with two files. */
  async #postWithWebhook(round: number): Promise<void> {
    const [name, code] = [`ci${round}`, `the-shared-code-of-round-${round}`];
    for (const room of ['alerts', 'builds', 'unhooked'].map((it) => `#${it}-${round}`))
      await expectOk(this.#ada, `create|${room}`, `hook|${room}|${name}|${code}`);
    await expectOk(this.#ada, `admin|unhook|#unhooked-${round}|${name}`);
    const post = async (
      path: string,
      fields: Readonly<Record<string, string>>,
      ...files: string[]
    ): Promise<string> => {
      const body = new FormData();
      for (const [key, value] of Object.entries(fields)) body.append(key, value);
      for (const file of files) body.append('file', new File([GIF], file));
      const headers = { authorization: `Bearer ${code}` };
      const response = await fetch(`${this.#cluster.urlOf('n2')}${path}`, { method: 'POST', headers, body });
      if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
      return response.text();
    };
    const channel = `#builds-${round}`;
    await post(`/hooks/${code}`, { text: 'for the first room' });
    const { ts } = JSON.parse(await post('/api/chat.postMessage', { channel, text: 'a build' })) as {
      readonly ts: string;
    };
    const reply = { channel, thread_ts: ts, text: `dots${round} of the build` };
    await post(`/hooks/${code}`, reply, 'before.gif', 'after.gif');
  }

  /** Imports a room with two lines, and deletes the older one. */
  async #deleteByDate(round: number): Promise<void> {
    const line = { by: 0, answersBeforeMs: 0, kind: 'text', reactions: [], file: null, isPinned: false };
    await this.#cluster.operate('/import', {
      origin: `slack A-${round}`,
      beginning: { kind: 'room', name: `#archive-${round}`, topic: '', aside: '' },
      authors: [{ account: WAYNE, name: 'wayne' }],
      after: 0,
      lines: [
        { ...line, text: 'too old', laterMs: DELETED_MS },
        { ...line, text: 'new enough', laterMs: KEPT_MS - DELETED_MS },
      ],
      opening: {
        members: [{ account: WAYNE, rank: 'member' }],
        entry: 'open',
        shows: 'all',
        writes: 'all',
        topics: 'all',
      },
    });
    await expectOk(this.#ada, `join|#archive-${round}`);
    const { count } = await this.#cluster.operate('/messages/delete', { before: FIRST_KEPT_DAY });
    if (count !== 1) throw new Error(`The deletion by date removed ${String(count)} messages instead of 1.`);
  }

  /**
   * Floods a room until its first text is removed. A message with two files is older, but stays because its
   * second file is pinned.
   */
  async #flood(round: number): Promise<void> {
    const [flo, room] = [this.#flo, `#flood-${round}`];
    await expectOk(flo, `create|${room}|open|all`);
    await expectOk(this.#ada, `join|${room}`);
    const first = await sendForId(
      flo,
      `files|${room}|${await upload(flo)},${await upload(flo)}|dots${round}`,
    );
    await expectOk(flo, `pin|${Number(first) + 1}`);
    const drop = await sendForId(flo, `3|${room}|firstdrop${round}`);
    await this.#cluster.operate('/limits', { storedMessages: FLOOD_LIMIT });
    await until('the flood removes its own first line', async () => {
      await expectOk(flo, ...Array.from({ length: 50 }, () => `3|${room}|drip`));
      return !(await flo.ask(`show|${drop}`)).join().includes('firstdrop');
    });
    await this.#cluster.operate('/limits', { storedMessages: USUAL_LIMIT });
  }

  /** `account` is a name, or a name and a password. */
  async #createUser(account: string): Promise<Dialogue> {
    const user = await this.#cluster.connect('n3');
    await expectOk(user, `1|${account}`);
    return user;
  }
}
