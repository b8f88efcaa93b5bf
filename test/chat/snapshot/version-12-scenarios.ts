/*
 * The scenarios of `golden-version-12.test.ts`. Their last states have every field that version 12 added.
 * `found` creates a room, `talk` a group conversation, and `hand-on` transfers a room. `attach` is a login
 * over IRC, `bring-people` imports accounts, and `make-pass` creates the login code that `enter` uses.
 */

import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { NO_MESSAGE, accountIndex, clientKey, messageId } from '../../../src/chat/ids.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import { Chat, checkedLogin, collect, logout, n1, send } from '../harness.ts';
import { NODE, recorderOf } from './golden-scenario.ts';

const NOW_MS = 1_700_000_000_000;
const KEY = 'f'.repeat(32);
const ANN = accountIndex(1);
const ONCE = { nowMs: NOW_MS, dueMs: NOW_MS + 400_000, repeat: '' };

const unchanged = (machine: ChatMachine) => machine;
const keyOf = (digit: string) => clientKey(digit.repeat(32));

/** Starts a chat in which ann, bob and eve are the accounts 1 to 3, and are in bob's room #ops. */
export function start(beforeStep: typeof unchanged, version = 12, limits: Partial<ChatLimits> = {}) {
  const chat = new Chat(limits, { version });
  const signUp = (name: string) => chat.createUser(name, n1, 'hash');
  const [ann, bob, eve] = [signUp('ann'), signUp('bob'), signUp('eve')];
  chat.do(NODE, { kind: 'clock', wallTimeMs: NOW_MS });

  chat.do(bob, { kind: 'found', room: '#ops', entry: 'open', shows: 'all' });
  for (const user of [ann, eve]) chat.do(user, { kind: 'join', room: '#ops' });

  const passwordOf = (name: string) => {
    const id = `${name}123`;
    const { account, credentialVersion } = chat.machine.credentialById(id)!;
    return { id, proof: { kind: 'checked', account, credentialVersion, passwordMatches: true } } as const;
  };
  return { chat, ann, bob, eve, passwordOf, ...recorderOf(chat, beforeStep) };
}

export function playSignIns(beforeStep = unchanged) {
  const { chat, bob, eve, steps, step, operate } = start(beforeStep, 12, { clientsPerAccount: 3 });
  const device = (digit: string, fields: object = {}) => {
    const connection = chat.connect();
    step(connection, { kind: 'hello-device', client: keyOf(digit), floor: 1, ...fields });
    return { ...connection, nextRequest: 1 };
  };
  const signIn = (digit: string, fields: object = {}) => {
    const connection = device(digit, fields);
    step(connection, checkedLogin(chat, 'ann123', true));
    return connection;
  };

  // A push subscription inherits the label of its client.
  const laptop = signIn('a', { label: 'Firefox' });
  operate({ kind: 'push', push: 'on', contact: 'mailto:root@m.test' });
  chat.do(NODE, { kind: 'sign-push', key: 'key' });
  step(laptop, { kind: 'push', address: 'https://p.test', key: 'k', auth: 'a' });

  // The ID of a sign-in is its cluster time. Client b is logged out, so d evicts it instead of the older a.
  signIn('b', { label: 'Safari' });
  const id = `${chat.nowMs}`;
  for (let n = 0; n < 2; n += 1) step(laptop, { kind: 'end-sign-in', id });
  for (const digit of ['c', 'd']) signIn(digit);

  // Client e takes over the position of c. With a login code, f may exceed the limit.
  chat.do(bob, send('#ops', 'hi'));
  signIn('e', { replaces: keyOf('c') });
  step(laptop, { kind: 'make-pass', key: KEY });
  step(device('f'), { kind: 'enter', id: 'ann123', key: KEY });

  // Another login returns the message that eve's first connection has fetched, but not delivered.
  chat.do(eve, logout);
  chat.do(bob, send('eve', 'hi'));
  const [first, second] = [chat.connect(), chat.connect()];
  for (const reader of [first, second]) {
    step(reader, checkedLogin(chat, 'eve123', true));
    step(reader, collect('eve123'));
  }

  return { machine: chat.machine, steps };
}

export function playCredentials(beforeStep = unchanged) {
  const { chat, eve, passwordOf, steps, step, operate } = start(beforeStep);
  const logIn = (name: string, fields: object) =>
    step(chat.connect(), { kind: 'login', ...passwordOf('ann'), ...fields }, name);
  const code = (use: 'otp' | 'enrol', timeSteps: number, seed = SEED) => {
    const wallTimeMs = NOW_MS + timeSteps * STEP_MS;
    return { use, code: codeAt(wallTimeMs, seed), seed: use === 'enrol' ? seed : '', wallTimeMs };
  };

  // An address voids the link that has set it. With a second factor, an old sign-in cannot remove it.
  const { credentialVersion } = passwordOf('ann').proof;
  for (const mail of ['a@m.test', 'b@m.test'])
    step(NODE, { kind: 'set-mail', account: ANN, mail, credentialVersion });
  const laptop = chat.connect();
  step(laptop, { kind: 'login', ...passwordOf('ann'), factor: code('enrol', 0) }, 'enrol');
  chat.advanceTime(HOUR_MS);
  step(laptop, { kind: 'mail' });

  // ann moves her factor. While the date is unsettled, a wrong code delays the next, but is not counted.
  const newFactor = code('enrol', 1, 'A'.repeat(32));
  const oldCode = code('otp', 1).code;
  logIn('move-factor', { factor: { ...newFactor, code: '000000' }, oldCode });
  logIn('move-factor', { factor: newFactor, oldCode });
  for (let n = 0; n < 2; n += 1) logIn('otp', { factor: code('otp', 2), isDateUnsettled: true });

  // ci is a new bot. eve becomes one, until a reset gives her a password.
  const addBot = (name: string, converts: boolean) => operate({ kind: 'add-bot', name, key: KEY, converts });
  addBot('ci', false);
  for (const converts of [false, true]) addBot('eve', converts);
  step(eve, send('#ops', 'hi'));
  step(NODE, { kind: 'set-mail', account: accountIndex(3), mail: 'e@m.test' });
  operate({ kind: 'reset', name: 'eve', passwordHash: 'once', forMs: DAY_MS });
  operate({ kind: 'grant-admin', name: 'bob' });
  addBot('bob', true);

  // A new issuer turns the signature check on again.
  const provider = { client: 'chat', secret: 's', name: '', only: '', days: 30, mail: 'verified' } as const;
  operate({ kind: 'sso-signature', check: 'on' });
  operate({ kind: 'login', login: 'on', issuer: 'https://i.test', ...provider });
  operate({ kind: 'sso-signature', check: 'off' });
  operate({ kind: 'login', login: 'on', issuer: 'https://j.test', ...provider });
  for (const claim of ['acr=gold', 'off', 'amr=mfa']) operate({ kind: 'sso-factor', claim });

  return { machine: chat.machine, steps };
}

export function playReading(beforeStep = unchanged) {
  const { chat, ann, bob, eve, steps, step, lastMessage } = start(beforeStep, 11);
  const post = (to = '#ops') => {
    chat.do(bob, send(to, 'hi'));
    return lastMessage();
  };

  // ann's list of opened entries is full at the upgrade, so its oldest one becomes her floor.
  for (let n = 0; n < 200; n += 1) chat.do(ann, { kind: 'activity-read', message: post(), only: true });
  chat.machine.behaviourChanged(12);
  step(ann, { kind: 'activity-read', message: lastMessage(), only: false });

  // Both lists are in the order of marking. A thread's mark only rises, and not beyond the last message.
  const [older, newer] = [post(), post()];
  for (const message of [newer, older]) step(ann, { kind: 'activity-read', message, only: true });
  for (const thread of [older, newer]) step(ann, { kind: 'thread-read', thread, message: thread });
  for (const message of [messageId(9_999), older]) step(ann, { kind: 'thread-read', thread: older, message });
  step(eve, { kind: 'thread-read', thread: newer, message: older });

  // A later `close` cannot lower the line.
  const [first, second] = [post('ann'), post('ann')];
  for (const message of [second, first]) step(ann, { kind: 'close', conversation: 'bob', message });
  step(ann, { kind: 'close', conversation: '#ops', message: newer });

  return { machine: chat.machine, steps };
}

export function playLater(beforeStep = unchanged) {
  const { chat, ann, steps, step } = start(beforeStep);
  const weekly = (weeks: number) => ({
    ...ONCE,
    dueMs: ONCE.dueMs + weeks * 7 * DAY_MS,
    repeat: 'tue 22:20 UTC',
  });
  const fire = (number: number, timing = ONCE, { lateMs = 0, nextMs = 0 } = {}) => {
    const nowMs = timing.dueMs + lateMs;
    step(
      NODE,
      { kind: 'fire', account: ANN, number, timing: { ...timing, nowMs }, nextMs },
      `fire:${number}`,
    );
  };

  // Reminder 1 fires once, 2 repeats, and 3 has an unknown time zone.
  for (const timing of [ONCE, weekly(0), weekly(0)])
    step(ann, { kind: 'remind', timing, message: NO_MESSAGE, text: 'tea' });
  fire(1);
  fire(3, weekly(0));

  // Occurrence 5 replaces 4. It is snoozed, and so stays beside 6.
  const occur = (weeks: number) => fire(2, weekly(weeks), { nextMs: weekly(weeks + 1).dueMs });
  for (const weeks of [0, 1]) occur(weeks);
  step(ann, { kind: 'later-change', number: 5, timing: { ...ONCE, dueMs: weekly(3).dueMs }, text: 'tea' });
  occur(2);

  // A clock that is ahead fails post 7, which waits again after the correction.
  step(ann, { kind: 'schedule', to: '#ops', timing: ONCE, text: 'hi' });
  for (const lateMs of [DAY_MS, -1]) fire(7, ONCE, { lateMs });

  return { machine: chat.machine, steps };
}

export function playGuests(beforeStep = unchanged) {
  const { chat, ann, bob, eve, passwordOf, steps, step, operate } = start(beforeStep);
  const invitation = {
    kind: 'invite',
    key: KEY,
    uses: 2,
    forMs: DAY_MS,
    note: '',
    guestRoom: '#ops',
  } as const;
  const makeGuest = (name: string) => operate({ kind: 'make-guest', name });

  // Guests and open sign-up exclude each other. An administrator invites only to a room that they moderate.
  operate(invitation);
  operate({ kind: 'registration', registration: 'invited' });
  operate({ kind: 'grant-admin', name: 'ann' });
  step(ann, { kind: 'administer', action: invitation });
  operate(invitation);
  const gus = chat.connect();
  step(gus, { kind: 'register', invitation: KEY, name: 'gus', passwordHash: 'hash' });
  operate({ kind: 'registration', registration: 'open' });

  // The import creates the guest uli, who is in no room.
  const uli = { origin: 's U1', account: 0, name: 'uli', displayName: '', mail: '' } as const;
  const people = [{ ...uli, passwordHash: 'once', forMs: DAY_MS }];
  step(NODE, { kind: 'bring-people', operator: 'root', from: 's', people, asGuests: true });

  // gus has only #ops and the people in it.
  chat.do(eve, { kind: 'found', room: '#deal', entry: 'open', shows: 'joining' });
  step(gus, { kind: 'join', room: '#deal' });
  step(gus, send('uli', 'hi'));
  step(gus, { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
  step(chat.connect(), { kind: 'attach', ...passwordOf('gus'), after: NO_MESSAGE });
  step(ann, { kind: 'talk', names: ['gus', 'uli'] });
  step(bob, { kind: 'hand-on', room: '#ops', name: 'gus' });

  // His post fails, because ann leaves their only room.
  step(gus, { kind: 'schedule', to: 'ann', timing: ONCE, text: 'hi' });
  chat.do(ann, { kind: 'leave', room: '#ops' });
  const timing = { ...ONCE, nowMs: ONCE.dueMs };
  step(NODE, { kind: 'fire', account: accountIndex(4), number: 1, timing, nextMs: 0 });

  // Only a room operator admits a guest. The outcome reports what the guest will see.
  const admit = (kind: 'add' | 'invite', room: string, name: string): CommandBody => ({ kind, room, name });
  step(eve, admit('invite', '#ops', 'uli'));
  step(bob, admit('invite', '#ops', 'uli'));
  step(eve, admit('invite', '#deal', 'gus'));
  step(gus, { kind: 'join', room: '#deal' });
  step(eve, admit('add', '#deal', 'uli'));
  step(bob, { kind: 'talk', names: ['eve', 'gus'] });

  // As a guest, eve leaves #deal without an owner. An operator then names one, who joins it.
  operate({ kind: 'add-bot', name: 'ci', key: KEY, converts: false });
  for (const name of ['ci', 'ann', 'eve']) makeGuest(name);
  operate({ kind: 'owner', room: '#deal', name: 'ann' });
  step(bob, { kind: 'join', room: '#deal' });
  operate({ kind: 'make-member', name: 'eve' });

  return { machine: chat.machine, steps };
}
