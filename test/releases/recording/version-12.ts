/*
 * The part of the recorded scenario that stores what rules version 12 added, and the older fields that no
 * earlier recording has. It has two rounds: one for the snapshots, and one for the log after them. The names
 * of a round's accounts and rooms end in its number.
 *
 * Only the snapshots have a guest. Guests need sign-up by invitation, and the tests create accounts without
 * one. The repeating reminder belongs to `rita`, for whom no reply is recorded, because it fires again later.
 */

import { DAY_MS } from '../../../src/base/units.ts';
import { MAX_LEFT_ROOMS } from '../../../src/chat/state/left-rooms.ts';
import { STEP_MS, codeAt } from '../../support/authenticator.ts';
import { until } from '../../support/until.ts';
import type { Dialogue } from '../dialogue.ts';
import type { StoredConversations } from '../release-contents.ts';
import { WebhookClient } from '../webhook-client.ts';
import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { sendForId } from './version-6.ts';
import { PASSWORD } from './version-7.ts';
import { LEAD_MS, enrol, nextDailyRepeat, subscribeToPush, untilReplyHas } from './version-11.ts';
import { storeWrongClocks } from './wrong-clocks.ts';

const NEW_SEED = 'MFRGGZDFMZTWQ2LKMFRGGZDFMZTWQ2LK';
/** Within an account's quota of rooms. */
const ROOMS_PER_OWNER = 65;
const deviceId = (name: string): string => `the-${name}-of-version-12-data`;

/** Moves the factor with the next step's codes, because an enrolment may have spent the current one. */
export function moveFactor(login: string): string {
  const nextMs = Date.now() + STEP_MS;
  return `move-factor|${codeAt(nextMs)}|${NEW_SEED}|${codeAt(nextMs, NEW_SEED)}|${login}`;
}

export class Version12Scenario {
  readonly #cluster: ScenarioCluster;
  readonly #rounds: number[] = [];

  private constructor(cluster: ScenarioCluster) {
    this.#cluster = cluster;
  }

  /** Call it while no other part has a connection, because it restarts the nodes. */
  static async begin(cluster: ScenarioCluster): Promise<Version12Scenario> {
    const it = new Version12Scenario(cluster);
    await storeWrongClocks(cluster);
    await expectOk(await it.#createUser('rita'), `remind|${nextDailyRepeat().repeat}||stretch`);
    return it;
  }

  /** Call it once before the snapshots and once after them, each time after the round of version 9. */
  async storeRound(): Promise<void> {
    const round = this.#rounds.push(this.#rounds.length + 1);
    const [meg, nat] = [await this.#createUser(`meg${round}`), await this.#createUser(`nat${round}`)];

    await this.#markAndClose(meg, nat, round);
    await this.#changeRoomAndProfile(meg, nat, round);
    await this.#replyWithWebhook(meg, round);
    await this.#changeDevices(round);
    await this.#guardAccount(round);
    await this.#createBots(round);
    await this.#checkProvider(round);
    await this.#admitGuests(round);
    if (round === 1) await this.#awaitReminder();
    else await this.#leaveManyRooms();
  }

  /** Call it after the last sign-up before the snapshots. */
  async addGuest(): Promise<void> {
    await this.#cluster.operate('/registration', { registration: 'invited' });
    await this.#cluster.operate('/people/gus1/guest');
  }

  /** Call it right after the snapshots. */
  async removeGuest(): Promise<void> {
    await this.#cluster.operate('/people/gus1/guest', {}, 'DELETE');
    await this.#cluster.operate('/registration', { registration: 'open' });
  }

  /** Returns queries with their replies. `Version7Scenario` records the invitations and the audit log. */
  async recordReplies(): Promise<StoredConversations['asked']> {
    const commands = this.#rounds.flatMap((round) => [
      `0|meg${round}123`,
      'flags|on',
      'chats',
      'activity-unread',
      `history|#studio-${round}`,
      `0|gus${round}123|${PASSWORD}`,
      `history|#visitors-${round}`,
      'later',
      `0|cleo123`,
      'history|#clocks',
    ]);

    const reader = await this.#cluster.connect('n2');
    const asked = [];
    for (const command of commands) asked.push({ command, reply: await reader.askTagged(`#q|${command}`) });
    return asked;
  }

  /** `meg` reads half of a thread, and closes one conversation. Both users mark another one as unread. */
  async #markAndClose(meg: Dialogue, nat: Dialogue, round: number): Promise<void> {
    const room = `#workshop-${round}`;
    await expectOk(meg, `create|${room}`, `add|${room}|nat${round}`);
    const thread = await sendForId(meg, `3|${room}|any ideas?`);
    const read = await sendForId(nat, `comment|${thread}|one`);
    await expectOk(nat, `comment|${thread}|another`);
    await expectOk(meg, `thread-read|${thread}|${read}`);

    await expectOk(meg, '3|cleo|goodbye');
    await expectOk(meg, `close|cleo|${await lastIdIn(meg, 'cleo')}`);

    await expectOk(meg, `3|nat${round}|for later`);
    await expectOk(nat, `3|meg${round}|for later too`);
    await markLastAsUnread(nat, `meg${round}`);
    await markLastAsUnread(meg, `nat${round}`);
  }

  /** Renames the room and opens its history. An ended block hides one line. */
  async #changeRoomAndProfile(meg: Dialogue, nat: Dialogue, round: number): Promise<void> {
    const room = `#studio-${round}`;
    await expectOk(meg, `room|#workshop-${round}|name|${room}`);
    await expectOk(meg, `room|${room}|shows|joining`, `room|${room}|shows|all`);

    await expectOk(meg, `block|nat${round}`);
    await expectOk(nat, `3|${room}|hidden from meg`, 'profile|away|at the dentist', 'mail|');
    await expectOk(meg, `unblock|nat${round}`);
  }

  /** The cluster remembers a post with a pending ID for two minutes. */
  async #replyWithWebhook(meg: Dialogue, round: number): Promise<void> {
    const [room, code] = [`studio-${round}`, `the-replying-code-of-round-${round}`];
    await expectOk(meg, `hook|#${room}|echo${round}|${code}`);
    const webhook = new WebhookClient(this.#cluster.urlOf('n2'), code);

    const { id } = await webhook.call('/api/v4/posts', { channel_id: room, message: 'a question' });
    const reply = { channel_id: room, message: 'an answer', root_id: id, pending_post_id: `reply:${round}` };
    await webhook.call('/api/v4/posts', reply);
  }

  /** A phone with a label takes a new client ID, and subscribes to push. Its user signs a laptop out. */
  async #changeDevices(round: number): Promise<void> {
    const [name, oldPhone] = [`dev${round}`, deviceId(`old-phone-${round}`)];
    const login = `0|${name}123|${PASSWORD}`;
    const user = await this.#createUser(`${name}|${PASSWORD}`);

    await this.#connectDevice(`laptop-${round}`, login, 'agent|Firefox (Linux)');
    const laptop = (await user.ask('sign-ins')).find((line) => line.includes('Firefox'));
    await expectOk(user, `end-sign-in|${laptop?.split('|')[0]}`);

    await this.#connectDevice(`old-phone-${round}`, login);
    const phone = await this.#connectDevice(
      `phone-${round}`,
      login,
      'agent|Safari (iOS)',
      `replaces|${oldPhone}`,
    );
    await subscribeToPush(this.#cluster, name, (line) => expectNumberedOk(phone, 2, line));
  }

  /** `mo` confirms an address through the emailed link, and moves her second factor to another phone. */
  async #guardAccount(round: number): Promise<void> {
    const login = `0|mo${round}123|${PASSWORD}`;
    const mo = await this.#createUser(`mo${round}|${PASSWORD}`);

    const server = await this.#cluster.openMailServer();
    await this.#cluster.operate('/mail', { server: server.address, from: 'chat@example.com' });
    await until('the node knows the mail server', async () =>
      (await mo.askTagged(`#t|mail|mo${round}@example.com`)).at(-1)?.startsWith('#t|ok|'),
    );
    const path = await until('the link arrives', () =>
      /\/mail\/confirm\S+/.exec(server.mails.map(({ text }) => text).join('\n')),
    );
    const response = await fetch(`${this.#cluster.urlOf('n3')}${path[0]}`, { method: 'POST' });
    if (!response.ok) throw new Error(`the address was not confirmed: ${await response.text()}`);
    await this.#cluster.operate('/mail', { server: 'off' });

    await expectOk(mo, enrol(login));
    await expectOk(mo, moveFactor(login));
  }

  /** Creates one bot, and converts another. Each stays logged in with its app password. */
  async #createBots(round: number): Promise<void> {
    const [created, converted] = [`droid${round}`, `script${round}`];
    const loginOf = ({ secret }: Readonly<Record<string, unknown>>, name: string): string =>
      `0|${name}123|${String(secret)}`;

    const first = await this.#cluster.operate('/bots', { name: created });
    await expectOk(await this.#cluster.connect('n2'), loginOf(first, created));

    await this.#createUser(converted);
    const second = await this.#cluster.operate('/bots', { name: converted, convert: true });
    await this.#connectDevice(converted, loginOf(second, converted));
  }

  /** The checks stay stored while single sign-on is off. The provider of version 9 passes them. */
  async #checkProvider(round: number): Promise<void> {
    for (const check of ['off', 'on']) await this.#cluster.operate('/login/signature', { check });
    for (const claim of ['off', `amr=mfa,key${round}`])
      await this.#cluster.operate('/login/factor', { claim });
  }

  /**
   * `gus` signs up as a guest, and `gia` is imported as one. Both become members again. An operator's
   * invitation for guests stays open.
   */
  async #admitGuests(round: number): Promise<void> {
    const [gus, gia, room] = [`gus${round}`, `gia${round}`, `#visitors-${round}`];
    const code = `theGuestCodeOfRound${round}`;
    const abe = await this.#cluster.connect('n1');
    await expectOk(abe, `0|abe${round}123|${PASSWORD}`, `create|${room}|invited`, `add|${room}|cleo`);
    await this.#cluster.operate('/registration', { registration: 'invited' });

    await this.#cluster.operate('/invitations', { guest: room.slice(1), days: 3_650 });
    await expectOk(abe, `admin|invite-guest|${code}|${room}|a customer`);
    const guest = await this.#cluster.connect('n3');
    await expectOk(guest, `register|${code}|${gus}|${PASSWORD}`, `3|${room}|thanks for having me`);

    // A guest's post fails once its recipient shares no room with the guest.
    await expectOk(guest, `schedule|cleo|${new Date(Date.now() + LEAD_MS).toISOString()}|never sent`);
    await expectOk(abe, `remove|${room}|cleo`);
    await untilReplyHas(guest, 'later', 'stranger');

    const person = { origin: `slack T G${round}`, account: 0, name: gia, displayName: '', mail: '' };
    const people = [{ ...person, passwordHash: 'matches no password', forMs: DAY_MS }];
    await this.#cluster.operate('/import/people', { from: 'slack T', people, asGuests: true });

    for (const name of [gus, gia]) await this.#cluster.operate(`/people/${name}/guest`, {}, 'DELETE');
    await this.#cluster.operate('/registration', { registration: 'open' });
  }

  async #awaitReminder(): Promise<void> {
    const rita = await this.#cluster.connect('n1');
    await expectOk(rita, '0|rita123');
    await untilReplyHas(rita, 'later', 'reminded');
  }

  /** Overflows a user's list of left rooms. It comes after all floods, which its lines would disturb. */
  async #leaveManyRooms(): Promise<void> {
    const leaver = await this.#createUser('lex');

    for (let first = 0; first <= MAX_LEFT_ROOMS; first += ROOMS_PER_OWNER) {
      const owner = await this.#createUser(`otto${first}`);
      for (let number = first; number < first + ROOMS_PER_OWNER; number++) {
        await expectOk(owner, `create|#zone-${number}|invited`, `invite|#zone-${number}|lex`);
        await expectOk(leaver, `leave|#zone-${number}`);
      }
    }
  }

  /** Logs a new device in. `greeting` has the lines that precede its `hello`. */
  async #connectDevice(name: string, login: string, ...greeting: readonly string[]): Promise<Dialogue> {
    const device = await this.#cluster.connect('n3');
    await expectOk(device, ...greeting, `hello|${deviceId(name)}|1|device`);
    await expectNumberedOk(device, 1, login);
    return device;
  }

  /** `account` is a name, or a name and a password. */
  async #createUser(account: string): Promise<Dialogue> {
    const user = await this.#cluster.connect('n3');
    await expectOk(user, `1|${account}`);
    return user;
  }
}

async function expectNumberedOk(device: Dialogue, number: number, command: string): Promise<void> {
  const reply = await device.askTagged(`#${number}|${command}`);
  if (reply.at(-1)?.startsWith(`#${number}|ok|`) !== true) throw new Error(`${command}: ${reply.join('\n')}`);
}

async function markLastAsUnread(user: Dialogue, name: string): Promise<void> {
  const id = await lastIdIn(user, name);
  await expectOk(user, `read|${name}|${id}`, `unread|${id}`);
}

/** The ID of the last line in the user's conversation with `name`. */
async function lastIdIn(user: Dialogue, name: string): Promise<string> {
  const chats = (await user.ask('chats')).join('\n');
  const [, id] = new RegExp(`^${name}\\|.*last=(\\d+)`, 'm').exec(chats) ?? [];
  if (id === undefined) throw new Error(`no conversation with ${name}: ${chats}`);
  return id;
}
