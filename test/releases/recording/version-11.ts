/*
 * The part of the recorded scenario that stores what rules version 11 added
 * (docs/reference/stored-formats.md). It has two rounds: one for the snapshots, and one for the log after
 * them. The names of a round's accounts and rooms end in its number.
 *
 * Nodes that open this data later fire its waiting timers. So all those belong to `tim`, and reach only him
 * and `tom`, for whom no reply is recorded. Logins do not expire meanwhile, because they count cluster time.
 *
 * It stores no expired login, which takes a day, and no paused post or salt, which need a restore.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS, MINUTE_MS } from '../../../src/base/units.ts';
import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import { until } from '../../support/until.ts';
import type { Dialogue } from '../dialogue.ts';
import type { StoredConversations } from '../release-contents.ts';
import { expectOk } from './conversations.ts';
import type { ScenarioCluster } from './scenario.ts';
import { sendForId, upload } from './version-6.ts';
import { PASSWORD } from './version-7.ts';

/** The least time between setting a timer and its first occurrence. */
export const LEAD_MS = 10_000;

const tomorrow = (): string => new Date(Date.now() + DAY_MS).toISOString();
export const enrol = (line: string): string => `enrol|${SEED}|${codeAt(Date.now())}|${line}`;

/** A login with the next step's code, because an enrolment may have spent the current one. */
export const loginWithCode = (prefix: 'otp' | 'unenrol', name: string): string =>
  `${prefix}|${codeAt(Date.now() + STEP_MS)}|0|${name}123|${PASSWORD}`;

/** A daily repeat whose first occurrence is at the next possible minute. */
export function nextDailyRepeat(): { readonly repeat: string; readonly dueMs: number } {
  const dueMs = Math.ceil((Date.now() + LEAD_MS) / MINUTE_MS) * MINUTE_MS;
  return { repeat: `mon,tue,wed,thu,fri,sat,sun ${new Date(dueMs).toISOString().slice(11, 16)} UTC`, dueMs };
}

/** Push is off again afterwards, so that a node that opens this data contacts no server. */
export async function subscribeToPush(
  cluster: ScenarioCluster,
  name: string,
  send: (line: string) => Promise<void>,
): Promise<void> {
  await cluster.operate('/push', { push: 'on' });
  await cluster.operate('/push/services', { services: 'localhost:1' });
  await send(`push|https://localhost:1/${name}|B${'A'.repeat(86)}|${'A'.repeat(22)}`);
  await cluster.operate('/push', { push: 'off' });
}

export class Version11Scenario {
  readonly #cluster: ScenarioCluster;
  readonly #tim: Dialogue;
  readonly #rounds: number[] = [];

  private constructor(cluster: ScenarioCluster, tim: Dialogue) {
    this.#cluster = cluster;
    this.#tim = tim;
  }

  /**
   * Waits for a repeat to be posted. That can take a minute, so call it before the parts that store something
   * short-lived.
   */
  static async begin(cluster: ScenarioCluster): Promise<Version11Scenario> {
    const tim = await cluster.connect('n1');
    await expectOk(await cluster.connect('n2'), '1|tom', 'bye');
    await expectOk(tim, '1|tim', 'create|#timers|invited');

    const { repeat, dueMs } = nextDailyRepeat();
    await expectOk(tim, `schedule|#timers|${repeat}|every day`);
    await sleep(dueMs - Date.now());
    await untilReplyHas(tim, 'history|#timers', 'every day');

    return new Version11Scenario(cluster, tim);
  }

  /** Call it once before the snapshots and once after them, each time after the round of version 7. */
  async storeRound(): Promise<void> {
    const round = this.#rounds.push(this.#rounds.length + 1);
    await this.#cluster.operate('/settings', { loginDays: 100 * round });
    await this.#enrolFactors(round);
    await this.#passOnSignIn(round);

    const [kay, room] = [await this.#createUser(`kay${round}`), `#plans-${round}`];
    await expectOk(kay, `create|${room}|invited`, `section|${room}|Café ${round}`);
    await this.#changeUserGroup(kay, round);
    await this.#crossPosts(kay, room);
    await this.#saveAndFire(kay, room);
    await this.#startTimers(round);
  }

  /**
   * Links an account by its password. `vouch` holds the arguments of that command for a new identity. The
   * requirement stays stored, but has no effect once single sign-on is off.
   */
  async linkByPassword(name: string, vouch: string): Promise<void> {
    await this.#createUser(`${name}|${PASSWORD}`);
    await this.#cluster.operate('/login/required', { required: 'all' });
    await expectOk(await this.#cluster.connect('n1'), enrol(`link|${vouch}|${name}123|${PASSWORD}`));
  }

  /** Administrators have no factor, so they can log in only while it is optional. */
  async setFactorPolicy(secondFactor: 'administrators' | 'optional'): Promise<void> {
    await this.#cluster.operate('/settings', { secondFactor });
  }

  /** Returns queries and refused logins with their replies. */
  async recordReplies(): Promise<StoredConversations['asked']> {
    const commands = this.#rounds.flatMap((round) => [
      `0|fia${round}123|${PASSWORD}`,
      `0|kay${round}123`,
      'flags|on',
      `history|#plans-${round}`,
      'chats',
      'later',
      'user-groups',
    ]);

    const reader = await this.#cluster.connect('n2');
    const asked = [];
    for (const command of commands) asked.push({ command, reply: await reader.askTagged(`#q|${command}`) });
    return asked;
  }

  /** `fia` keeps her factor, with one wrong code. `fox` turns his off, and an operator removes `fin`'s. */
  async #enrolFactors(round: number): Promise<void> {
    const [fia, fox, fin] = [`fia${round}`, `fox${round}`, `fin${round}`];
    const user = await this.#cluster.connect('n2');

    await expectOk(user, `1|${fia}|${PASSWORD}`, enrol(`0|${fia}123|${PASSWORD}`));
    await expectOk(user, loginWithCode('otp', fia));
    await user.ask(`otp|${codeAt(0)}|0|${fia}123|${PASSWORD}`);

    await expectOk(user, enrol(`1|${fox}|${PASSWORD}`));
    await expectOk(user, loginWithCode('unenrol', fox));

    await expectOk(user, enrol(`1|${fin}|${PASSWORD}`));
    await this.#cluster.operate(`/people/${fin}/password`, { removeFactor: true });
  }

  /** Passes a sign-in on to a device, an unused login code, and a push subscription. */
  async #passOnSignIn(round: number): Promise<void> {
    const [name, code] = [`liv${round}`, `the-login-code-of-round-${round}`];
    const liv = await this.#createUser(`${name}|${PASSWORD}`);
    await expectOk(liv, `pass|${code}`);

    const tab = await this.#cluster.connect('n1');
    await tab.askTagged(`#hello|hello|the-tab-of-version-11-round-${round}|1|device`);
    await tab.askTagged(`#1|enter|${name}123|${code}`);
    await expectOk(liv, `pass|${code}-unused`);
    await subscribeToPush(this.#cluster, name, (line) => expectOk(liv, line));
  }

  /** `kay` joins by herself. An administrator adds two users, and removes one. */
  async #changeUserGroup(kay: Dialogue, round: number): Promise<void> {
    const change = (name: string, choice: string) => `user-group|OnCall${round}|${name}${round}|${choice}`;
    await expectOk(kay, change('kay', 'yes'));

    const abe = await this.#cluster.connect('n1');
    await expectOk(abe, `0|abe${round}123|${PASSWORD}`);
    await expectOk(abe, change('fia', 'yes'), change('fox', 'yes'), change('fox', 'no'));
  }

  /** Sends each kind of post as if its author had missed a line. */
  async #crossPosts(kay: Dialogue, room: string): Promise<void> {
    const seen = await sendForId(kay, `3|${room}|seen`);
    await expectOk(kay, `3|${room}|missed`);

    for (const post of [
      `3|${room}`,
      `reply|${seen}`,
      `comment|${seen}`,
      `files|${room}|${await upload(kay)}`,
    ])
      await expectOk(kay, `seen|${seen}|${post}|crossed`);
  }

  /** Leaves a saved message and a fired reminder. One post is cancelled, and one is sent early. */
  async #saveAndFire(kay: Dialogue, room: string): Promise<void> {
    const draft = `schedule|${room}|${tomorrow()}|a draft`;
    await expectOk(kay, draft, draft, 'later-drop|1', 'later-change|2|now|sent early');
    await untilReplyHas(kay, `history|${room}`, 'sent early');

    await expectOk(kay, `save|${await sendForId(kay, `3|${room}|worth saving`)}`);
    await expectOk(kay, `remind|now|${await sendForId(kay, `3|${room}|urgent`)}|answer this`);
    await untilReplyHas(kay, 'later', 'reminded');
  }

  /** Leaves three timers waiting. A fourth fails, because its owner is banned. */
  async #startTimers(round: number): Promise<void> {
    // The repeat must not come due during the recording.
    const day = new Date(Date.now() + 3 * DAY_MS).toUTCString().slice(0, 3).toLowerCase();
    await expectOk(
      this.#tim,
      `remind|${tomorrow()}||water the 🌱`,
      `schedule|tom|${tomorrow()}|once`,
      `schedule|#timers|${day} 09:00 Europe/Berlin|every week`,
    );

    await expectOk(await this.#createUser(`ben${round}`), `schedule|tom|${tomorrow()}|never sent`);
    await this.#cluster.operate(`/people/ben${round}/ban`, { reason: 'has left' });
  }

  /** `account` is a name, or a name and a password. */
  async #createUser(account: string): Promise<Dialogue> {
    const user = await this.#cluster.connect('n3');
    await expectOk(user, `1|${account}`);
    return user;
  }
}

export const untilReplyHas = (user: Dialogue, query: string, text: string): Promise<unknown> =>
  until(`${query} shows "${text}"`, async () => (await user.ask(query)).join().includes(text));
