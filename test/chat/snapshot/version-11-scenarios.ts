/*
 * The scenarios of `golden-version-11.test.ts`. Their last states have every record and field that version 11
 * added. `found` creates a room, `vouch` is a single sign-on, `attach` is a login over IRC, and `make-pass`
 * creates the login code that `enter` uses.
 */

import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { NO_MESSAGE, accountIndex, clientKey } from '../../../src/chat/ids.ts';
import type { FactorProof } from '../../../src/chat/rules/second-factors.ts';
import { SEED, STEP_MS, codeAt } from '../../support/authenticator.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { Chat, LIMITS, create, logout, n1, send, type TestConnection } from '../harness.ts';
import { NODE, recorderOf } from './golden-scenario.ts';

const NOW_MS = 1_700_000_000_000;
const KEY = 'f'.repeat(32);

const unchanged = (machine: ChatMachine) => machine;

/** Starts a chat in which ann, bob and eve are the accounts 1 to 3, and are in bob's room #ops. */
function start(beforeStep: typeof unchanged) {
  const chat = new Chat({}, { version: 11 });
  const signUp = (name: string) => chat.createUser(name, n1, 'hash');
  const [ann, bob, eve] = [signUp('ann'), signUp('bob'), signUp('eve')];
  chat.do(NODE, { kind: 'clock', wallTimeMs: NOW_MS });

  chat.do(bob, { kind: 'found', room: '#ops', entry: 'open', shows: 'all' });
  for (const user of [ann, eve]) chat.do(user, { kind: 'join', room: '#ops' });
  return { chat, ann, bob, eve, ...recorderOf(chat, beforeStep) };
}

/** The right code, this many time steps after `NOW_MS`. */
function code(use: FactorProof['use'], timeSteps = 0): FactorProof {
  const wallTimeMs = NOW_MS + timeSteps * STEP_MS;
  return { use, code: codeAt(wallTimeMs), seed: use === 'enrol' ? SEED : '', wallTimeMs };
}

export function playLogins(beforeStep = unchanged) {
  const { chat, eve, steps, step, operate } = start(beforeStep);
  const set = (name: string, value: string) => operate({ kind: 'settings', values: [{ name, value }] });
  const passwordOf = (name: string) => {
    const id = `${name}123`;
    const { account, credentialVersion } = chat.machine.credentialById(id)!;
    return { id, proof: { kind: 'checked', account, credentialVersion, passwordMatches: true } } as const;
  };
  const logIn = (name: string, factor: FactorProof) =>
    step(chat.connect(), { kind: 'login', ...passwordOf(name), factor }, factor.use);
  const emailedLink = (name: string) => {
    const { account, credentialVersion } = passwordOf(name).proof;
    return { kind: 'renew-password', account, credentialVersion, passwordHash: 'new' } as const;
  };
  const device = (digit: string) => {
    const connection = chat.connect();
    chat.do(connection, { kind: 'hello-device', client: clientKey(digit.repeat(32)), floor: 1 });
    return { ...connection, nextRequest: 1 };
  };

  // After a day, eve's device is logged out. Her IRC client and her plain connection are not.
  step(device('a'), { kind: 'login', ...passwordOf('eve') });
  step(device('b'), { kind: 'attach', ...passwordOf('eve'), after: NO_MESSAGE });
  set('loginDays', '1');
  chat.advanceTime(DAY_MS);
  step(NODE, { kind: 'expire-logins' });
  step(eve, { kind: 'make-pass', key: KEY });
  step(eve, { kind: 'app', name: 'irssi', key: KEY });

  // A code works once, and five wrong ones delay the next.
  logIn('ann', code('enrol'));
  step(chat.connect(), { kind: 'login', ...passwordOf('ann') });
  logIn('ann', code('otp'));
  const laptop = device('c');
  step(laptop, { kind: 'login', ...passwordOf('ann'), factor: code('otp', 1) }, 'otp');
  for (let n = 0; n < 5; n += 1) logIn('ann', { ...code('otp', 2), code: '000000' });
  logIn('ann', code('otp', 2));

  // A login code and a push subscription inherit the sign-in.
  step(laptop, { kind: 'make-pass', key: KEY });
  step(device('d'), { kind: 'enter', id: 'ann123', key: KEY });
  step(laptop, { kind: 'make-pass', key: KEY });
  operate({ kind: 'push', push: 'on', contact: 'mailto:root@m.test' });
  chat.do(NODE, { kind: 'sign-push', key: 'key' });
  step(laptop, { kind: 'push', address: 'https://p.test', key: 'k', auth: 'a' });

  // bob removes his factor, and an operator removes sue's. Neither can use an emailed link afterwards.
  const earlierLink = emailedLink('bob');
  logIn('bob', code('enrol'));
  logIn('bob', code('unenrol', 1));
  step(chat.connect(), earlierLink);
  step(chat.connect(), { kind: 'create', name: 'sue', passwordHash: 'hash', factor: code('enrol') });
  operate({ kind: 'reset', name: 'sue', passwordHash: 'once', forMs: DAY_MS, removesFactor: true });
  step(chat.connect(), emailedLink('sue'));

  // A required factor ends bob's login.
  operate({ kind: 'grant-admin', name: 'bob' });
  set('secondFactor', '"administrators"');
  step(chat.connect(), { kind: 'login', ...passwordOf('bob') });

  // Under `sso require all`, eve's password only links her account.
  const provider = { issuer: 'https://i.test', client: 'chat', secret: 's', name: '', only: '', days: 30 };
  operate({ kind: 'login', login: 'on', mail: 'verified', ...provider });
  operate({ kind: 'require-sso', required: 'all' });
  step(chat.connect(), create('sid', 'hash'));
  step(chat.connect(), { kind: 'login', ...passwordOf('eve') });
  const identity = { company: KEY, name: 'e', mail: '', displayName: '' };
  step(chat.connect(), { kind: 'vouch', ...identity, owner: passwordOf('eve') }, 'link');

  return { machine: chat.machine, steps };
}

export function playConversations(beforeStep = unchanged) {
  const { chat, ann, bob, eve, steps, step, operate, lastMessage } = start(beforeStep);

  // Only ann's first message crosses no other.
  const post = { kind: 'send', to: '#ops', text: 'hi', wallTimeMs: NOW_MS } as const;
  step(ann, { ...post, seenUpTo: lastMessage() });
  const message = lastMessage();
  for (const to of ['#ops', 'ann']) chat.do(bob, send(to, 'unseen'));
  step(ann, { ...post, seenUpTo: message });
  step(ann, { ...post, to: 'bob', seenUpTo: 0 });
  for (const kind of ['reply', 'comment'] as const)
    step(ann, { kind, message, text: 'hi', seenUpTo: message });
  const file = { id: KEY, name: 'a.txt', type: 'text/plain', bytes: 1, checksum: '' };
  const files = { kind: 'files', target: { kind: 'reply', message }, parts: [{ text: 'hi', file }] } as const;
  step(ann, withTicket(chat.machine, ann, { ...files, seenUpTo: message }));

  // A star leaves the section as it is.
  for (const conversation of ['#ops', 'bob']) step(ann, { kind: 'section', conversation, name: 'Work' });
  step(ann, { kind: 'star', conversation: '#ops', star: true });
  for (const name of ['Work', '']) step(bob, { kind: 'section', conversation: '#ops', name });

  // Only an administrator adds or removes others, which the audit log records.
  const setMember = (user: TestConnection, name: string, isMember: boolean) =>
    step(user, { kind: 'user-group', userGroup: user === ann ? 'OnCall' : 'oncall', name, isMember });
  setMember(ann, 'ann', true);
  setMember(ann, 'bob', true);
  operate({ kind: 'grant-admin', name: 'ann' });
  for (const isMember of [true, false]) setMember(ann, 'bob', isMember);
  step(chat.connect(), create('oncall'));

  // A ban and a purge each end a membership.
  setMember(eve, 'eve', true);
  operate({ kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 });
  setMember(eve, 'eve', true);
  operate({ kind: 'ban', name: 'eve', note: '' });

  return { machine: chat.machine, steps };
}

export function playLater(beforeStep = unchanged) {
  const { chat, ann, bob, eve, steps, step, operate, lastMessage } = start(beforeStep);
  const once = { nowMs: NOW_MS, dueMs: NOW_MS + 400_000, repeat: '' };
  const weekly = { ...once, repeat: 'tue 22:20 UTC' };
  const nextWeekMs = once.dueMs + 7 * DAY_MS;
  const schedule = (to: string, timing = once, user = ann) =>
    step(user, { kind: 'schedule', to, timing, text: 'hi' });
  const fire = (number: number, timing = once, { lateMs = 0, nextMs = 0 } = {}) => {
    const nowMs = timing.dueMs + lateMs;
    step(
      NODE,
      { kind: 'fire', account: accountIndex(1), number, timing: { ...timing, nowMs }, nextMs },
      `fire:${number}`,
    );
  };

  // After a restore, ann's item 1 is `paused`, and item 2 is still `restored`.
  for (const to of ['#ops', 'bob']) schedule(to);
  chat.machine.pauseScheduledPosts();
  fire(1);

  // Item 3 is saved. Of the reminders, 4 has fired, 5 has fired and waits again, and 6 is dropped.
  chat.do(bob, send('#ops', 'first'));
  step(ann, { kind: 'save', message: lastMessage() });
  chat.do(bob, send('#ops', 'second'));
  for (const message of [lastMessage(), NO_MESSAGE, NO_MESSAGE] as const)
    step(ann, { kind: 'remind', timing: once, message, text: 'tea' });
  for (const number of [4, 5]) fire(number);
  step(ann, { kind: 'later-change', number: 5, timing: { ...once, dueMs: nextWeekMs }, text: 'coffee' });
  step(ann, { kind: 'later-drop', number: 6 });

  // Post 7 is sent only once. Of the repeats, 8 is sent, 9 is missed, and 10 has an unknown time zone.
  for (const timing of [once, weekly, weekly, weekly]) schedule('#ops', timing);
  for (const number of [7, 7]) fire(number);
  fire(8, weekly, { nextMs: nextWeekMs, lateMs: HOUR_MS });
  fire(9, weekly, { nextMs: nextWeekMs, lateMs: HOUR_MS + 1 });
  fire(10, weekly);

  // Posts 11 to 16 each fail for another reason.
  const sue = chat.createUser('sue');
  for (const to of ['#ops', '#ops', '#ops', 'bob', 'sue', 'sue']) schedule(to);
  chat.do(bob, { kind: 'room', room: '#ops', setting: 'writes', to: 'operators' });
  fire(11);
  chat.do(bob, { kind: 'room', room: '#ops', setting: 'writes', to: 'nobody' });
  fire(12);
  chat.do(ann, { kind: 'leave', room: '#ops' });
  fire(13);
  chat.do(bob, { kind: 'block', name: 'ann' });
  fire(14);
  chat.do(sue, logout);
  for (let n = 0; n < LIMITS.mailboxMessages; n += 1) chat.do(ann, send('sue', 'unread'));
  fire(15);
  operate({ kind: 'delete', name: 'sue' });
  fire(16);

  // A purge drops eve's first post. A ban fails her second, and a reset fails bob's.
  schedule('ann', once, eve);
  operate({ kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 });
  for (const user of [eve, bob]) schedule('ann', once, user);
  operate({ kind: 'ban', name: 'eve', note: '' });
  operate({ kind: 'reset', name: 'bob', passwordHash: 'once', forMs: DAY_MS, revokesAll: true });
  operate({ kind: 'delete', name: 'RemindServ' });

  return { machine: chat.machine, steps };
}
