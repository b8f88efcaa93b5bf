/*
 * Users sign up with shared invitations, change their addresses, and are shut out, before and after the
 * switch to version 13. Those steps alone decide which invitations stay open, and whom sign-on admits.
 */

import { expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { checkedLogin, deleteAccount } from '../harness.ts';
import type { Dice } from '../privacy/dice.ts';
import { assertAmounts } from '../situations.ts';
import { HASH, PasswordUsers } from './password-users.ts';

const NEW = VERSION_WITH.leaversInvitations;
const ADDRESSES = ['a', 'b', 'c', 'd'].map((it) => `${it}@example.com`);
const ROOMS = ['#acme', '#side'];
const STEPS = 60;

interface Invitation {
  readonly number: number;
  readonly key: string;
  readonly to: readonly string[];
  readonly guestRoom: string | undefined;
}

interface User {
  readonly name: string;
  /** Unset for an account that an operator has created. */
  readonly used?: Invitation;
  /** The address for which single sign-on has admitted the user. */
  readonly invitedAs?: string;
  mail: string;
  isGuest: boolean;
}

/** Version 8 records a sign-up only in the audit log. */
class UsersOfVersion8 extends PasswordUsers {
  static override readonly version: number = VERSION_WITH.teamInvitations;
}

/** A chat, and what its steps imply. */
class Team {
  readonly #chat = new UsersOfVersion8();
  readonly #dice: Dice;
  readonly #note: (what: string, count: number) => void;
  readonly #users = new Set<User>();
  readonly #usedByLeavers = new Set<Invitation | undefined>();
  /** Oldest first. */
  #open: readonly Invitation[] = [];
  #count = 0;
  #invitationCount = 0;

  constructor(dice: Dice, note: (what: string, count: number) => void) {
    [this.#dice, this.#note] = [dice, note];
    this.#chat.asNode({ kind: 'clock', wallTimeMs: 1.8e12 });
    for (const room of ROOMS) this.#chat.type('ann', `create|${room}|invited`);
    this.#operate({ kind: 'registration', registration: 'invited' });
    this.#chat.turnOnSso('');
  }

  get #rules(): number {
    return this.#chat.chat.machine.rulesVersion;
  }

  #operate(command: OperatorCommand): void {
    expect(this.#chat.asOperator(command), JSON.stringify(command)).toBe('ordered');
  }

  #freeAddress(): string | undefined {
    const { machine } = this.#chat.chat;
    const taken = this.#chat.chat.names().map((name) => machine.people().byName(name)?.mail.toLowerCase());
    return this.#dice.among(ADDRESSES.filter((it) => !taken.includes(it)));
  }

  #revoke(what: string, isKnown: (it: Invitation) => boolean): void {
    this.#note(what, this.#open.filter(isKnown).length);
    this.#open = this.#open.filter((it) => !isKnown(it));
  }

  switchTo(version: number): void {
    if (version === NEW) this.#revoke('revoked at the switch', (it) => this.#usedByLeavers.has(it));
    this.#chat.chat.machine.behaviourChanged(version);
    this.#chat.restore();
  }

  invite(): void {
    const dice = this.#dice;
    const number = (this.#invitationCount += 1);
    const key = `${number}`.padStart(32, '0');
    const isOld = this.#rules < VERSION_WITH.guests;
    const to = ADDRESSES.filter(() => !isOld && dice.oneIn(3));
    const guestRoom = !isOld && dice.oneIn(3) ? dice.among(ROOMS) : undefined;
    const forMs = dice.oneIn(6) ? 0 : DAY_MS;

    const recipients = to.length === 0 ? {} : { to: to.join() };
    this.#operate({ kind: 'invite', key, uses: STEPS, forMs, note: '', guestRoom, ...recipients });
    if (forMs > 0) this.#open = [...this.#open, { number, key, to, guestRoom }];
  }

  signUp(): void {
    const name = `u${(this.#count += 1)}x`;
    const used = this.#dice.oneIn(4) ? undefined : this.#dice.among(this.#open);
    if (used === undefined) {
      this.#operate({ kind: 'add', name, passwordHash: HASH, forMs: DAY_MS });
      this.#users.add({ name, mail: '', isGuest: false });
      return;
    }

    const body = { kind: 'register', invitation: used.key, name, passwordHash: HASH } as const;
    expect(this.#chat.signUpBy(name, body)).toBe('created');
    this.#users.add({ name, used, mail: '', isGuest: used.guestRoom !== undefined });
  }

  signOn(): void {
    const [name, mail] = [`u${(this.#count += 1)}x`, this.#freeAddress()];
    if (mail === undefined || this.#rules < VERSION_WITH.chosenUsers) return;

    const admitting = this.#open.filter(({ to, guestRoom }) => to.includes(mail) && guestRoom === undefined);
    this.#note('invitations at a sign-on', admitting.length);
    const body = { kind: 'vouch', company: name.padEnd(32, '0'), mail, name, displayName: '' } as const;
    const [used] = admitting;
    expect(this.#chat.signUpBy(name, body)).toBe(used === undefined ? 'sso-creates-none' : 'created');
    if (used === undefined) return;

    expect(this.#chat.chat.machine.people().byName(name)).toMatchObject({ usedInvitation: used.number });
    this.#users.add({ name, used, invitedAs: mail, mail, isGuest: false });
  }

  setAddress(): void {
    const user = this.#dice.among([...this.#users]);
    if (user === undefined) return;

    user.mail = this.#dice.oneIn(4) ? '' : (this.#freeAddress() ?? '');
    const mail = this.#dice.pick(user.mail, user.mail.toUpperCase());
    this.#operate({ kind: 'address', name: user.name, mail });
  }

  shutOut(): void {
    const user = this.#dice.among([...this.#users]);
    if (user === undefined) return;
    const { name, used, mail, invitedAs } = user;
    const knows = (it: Invitation) => it === used || it.to.some((to) => to === mail || to === invitedAs);

    const way = this.#dice.pick('ban', 'delete', 'own deletion', 'make-guest', 'ban from a room');
    const room = way === 'ban from a room' ? this.#dice.among(ROOMS)! : undefined;
    if (way === 'make-guest' && (user.isGuest || this.#rules < VERSION_WITH.guests)) return;
    if (way === 'own deletion' && (used === undefined || invitedAs !== undefined)) return;
    if (room !== undefined && !user.isGuest) return;

    if (way === 'ban') this.#operate({ kind: way, name, note: '' });
    if (way === 'delete' || way === 'make-guest') this.#operate({ kind: way, name });
    if (room !== undefined) this.#chat.do('ann', { kind: 'rank', room, name, rank: 'banned' });
    if (way === 'own deletion') {
      this.#chat.do(name, checkedLogin(this.#chat.chat, `${name}123`, true));
      expect(this.#chat.do(name, deleteAccount(`${name}123`)).kind).toBe('deleted');
    }
    if (way === 'make-guest') user.isGuest = true;
    else if (room === undefined) this.#users.delete(user);

    // Older rules revoke only at a ban or `make-guest`, and only codes that were sent to somebody.
    const isLost = (it: Invitation): boolean => knows(it) && (room === undefined || it.guestRoom === room);
    if (used !== undefined && isLost(used)) this.#usedByLeavers.add(used);
    if (this.#rules >= NEW) this.#revoke(`revoked by ${way}`, isLost);
    else if (way === 'ban' || way === 'make-guest') this.#revoke('', (it) => knows(it) && it.to.length > 0);
  }

  check(): void {
    // The list goes by the time of the last command, which a snapshot does not have.
    this.#chat.asNode({ kind: 'trim' });
    const { machine } = this.#chat.chat;
    const numbers = machine.people().invitations.map(({ number }) => number);
    expect(numbers).toEqual(this.#open.map(({ number }) => number));
  }
}

it('shutting a user out revokes exactly the invitations that they know, which alone admit to sign-on', async () => {
  const ways = ['ban', 'delete', 'own deletion', 'make-guest', 'ban from a room'];
  const counted = [
    ...ways.map((it) => `revoked by ${it}`),
    'revoked at the switch',
    'invitations at a sign-on',
  ];

  await assertAmounts(randomRuns(720), counted, (dice, note) => {
    const team = new Team(dice, note);
    const switches = [dice.pick(dice.below(20), 25), dice.pick(20 + dice.below(10), 25)]
      .map((step) => (dice.oneIn(3) ? 0 : step))
      .toSorted((a, b) => a - b);

    for (let step = 0; step < STEPS; step += 1) {
      if (step === switches[0] && step !== switches[1]) team.switchTo(NEW - 1);
      if (step === switches[1]) team.switchTo(NEW);
      team[dice.weighted({ invite: 3, signUp: 3, signOn: 1, setAddress: 3, shutOut: 3 })]();
      team.check();
    }
  });
});
