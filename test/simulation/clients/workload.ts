import { CODE, MADE } from '../world/account-keeper.ts';
import type { Stream } from '../world/dice.ts';

/** Accounts that anybody may log in as, read and delete. */
const WILD_ACCOUNTS = 5;

/** The texts of a run: each is sent once, so that it can be told what became of it. */
export class Texts {
  #count = 0;

  next(): string {
    this.#count += 1;
    return `m${this.#count}`;
  }
}

/** What opens every mailbox that is open to whoever asks: their contents are compared too. */
export const openingLines: readonly string[] = Array.from(
  { length: WILD_ACCOUNTS },
  (_, account) => `4|w${account}123`,
);

export const certainAccount = (client: number): string => `c${client}`;

/** Two accounts share the devices. */
export const deviceAccount = (client: number): string => `d${client % 2}`;

const wildAccount = (stream: Stream): string => `w${stream.below(WILD_ACCOUNTS)}`;
/** Some of the wild accounts have a password, and some who use it get it wrong. */
const password = (stream: Stream): string =>
  stream.chance(0.6) ? `|${stream.chance(0.9) ? 'right' : 'wrong'}` : '';

/** What the owner of a certain account asks for: to send, to list. */
export function certainLine(stream: Stream, certain: number, texts: Texts): string {
  const luck = stream.next();
  if (luck < 0.8) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (luck < 0.9) return '2';
  return stream.chance(0.5) ? '2|c.*' : '2|w[0-2]';
}

/** What everybody else asks for: anything. */
export function wildLine(stream: Stream, certain: number, texts: Texts): string {
  const luck = stream.next();
  const account = wildAccount(stream);
  if (luck < 0.2) return `1|${account}${password(stream)}`;
  if (luck < 0.32) return `0|${account}123${password(stream)}`;
  if (luck < 0.6) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (luck < 0.7) return `4|${account}123`;
  if (luck < 0.82) return `5|${account}123`;
  if (luck < 0.93) return '2';
  return stream.chance(0.5) ? '2|w.*' : '2|nobody';
}

const PASSES = ['a-code-that-nobody-guesses', 'another-code-like-that'];

/** What came with operators who look after people: passwords that change, and invitations. */
export function peopleLine(stream: Stream): string {
  const account = wildAccount(stream);
  const luck = stream.next();
  if (luck < 0.4) return `0|${account}123|${MADE}${stream.chance(0.8) ? '|right' : ''}`;
  if (luck < 0.5) return `pass|${stream.pick(PASSES)}`;
  if (luck < 0.6) return `enter|${account}123|${stream.pick(PASSES)}`;
  if (luck < 0.8) return `password|${stream.pick(['right', 'right', 'wrong', MADE])}|right`;
  return `register|${stream.chance(0.8) ? CODE : 'none'}|${account}|right`;
}

/** What came with company logins: passwords of programs, tickets of a provider, and links in mails. */
export function loginLine(stream: Stream): string {
  const account = wildAccount(stream);
  const luck = stream.next();
  if (luck < 0.3) return `app|${stream.pick(['irssi', 'bot'])}|${stream.pick(PASSES)}`;
  if (luck < 0.4) return `unapp|${stream.pick(['irssi', 'bot'])}`;
  if (luck < 0.65) return `0|${account}123|${stream.pick(PASSES)}`;
  if (luck < 0.85) return `vouch|${account}|any`;
  if (luck < 0.95) return `0|${account}123|${linkFor(account)}|right`;
  return 'mail|';
}

const LINK = 'link-of-';
/** What was mailed to somebody who has forgotten the password. */
const linkFor = (account: string): string => `${LINK}${account}`;
/** Whose account such a link is for; null: it is none. */
export const accountOfLink = (typed: string): string | null =>
  typed.startsWith(LINK) ? typed.slice(LINK.length) : null;

/** What a device asks for. `own`: messages of its own, in rooms and to devices. */
export function deviceLine(stream: Stream, certain: number, texts: Texts, own: readonly number[]): string {
  const luck = stream.next();
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  // Nobody changes what a program of another kind waits for.
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  if (luck < 0.35) return `3|${room}|${texts.next()}`;
  if (luck < 0.5) return `3|${device}|${texts.next()}`;
  if (luck < 0.55) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (luck < 0.6) return `create|${room}${stream.pick(['', '|invited', '|all', '|invited|all'])}`;
  if (luck < 0.7) return `join|${room}`;
  if (luck < 0.74) return `leave|${room}`;
  if (luck < 0.76) return `invite|${room}|${device}`;
  if (luck < 0.78) return `${stream.pick(['remove', 'owner'])}|${room}|${device}`;
  if (luck < 0.8) return `topic|${room}|${texts.next()}`;
  if (luck < 0.84) return `edit|${mine}|${texts.next()}`;
  if (luck < 0.86) return `delete|${mine}`;
  if (luck < 0.88) return `read|${stream.pick([room, device])}|${mine}`;
  if (luck < 0.9) return `${stream.pick(['block', 'unblock', 'unblock'])}|${device}`;
  if (luck < 0.95) return `history|${stream.pick([room, device])}`;
  return stream.pick(['search|m1', 'search|m', 'chats', 'rooms', `members|${room}`, 'who', 'blocked']);
}

/** Codes of webhooks: those that make them and those that post know them. */
export const HOOK_CODES = ['monitoring-in-the-den', 'builds-that-have-failed'] as const;
const BROWSER = `push|https://push.example/1|B${'A'.repeat(86)}|${'A'.repeat(22)}`;

const EMOJI = ['👍', '🎉', '❤️'];

/** What people do with what was said, with rooms and with their names, from version 4 of the rules on. `seen`: lines that the device was shown. */
export function everydayLine(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const luck = stream.next();
  if (luck < 0.15) return `reply|${line}|${texts.next()}`;
  if (luck < 0.23) return `notice|${room}|${texts.next()}`;
  if (luck < 0.38) return `react|${line}|${stream.pick(EMOJI)}`;
  if (luck < 0.46) return `unreact|${line}|${stream.pick(EMOJI)}`;
  if (luck < 0.54) return `pin|${line}`;
  if (luck < 0.58) return `unpin|${line}`;
  if (luck < 0.62) return `edit|${mine}|${texts.next()}`;
  if (luck < 0.68) return `rank|${room}|${device}|${stream.pick(['operator', 'member', 'banned', 'none'])}`;
  if (luck < 0.74)
    return `room|${room}|${stream.pick(['shows|all', 'shows|joining', 'entry|open', 'entry|invited', 'name|#attic'])}`;
  if (luck < 0.76) return 'room|#attic|name|#den';
  if (luck < 0.8) return `profile|${stream.pick(['name', 'status', 'away'])}|${texts.next()}`;
  if (luck < 0.84) return `notify|${room}|${stream.pick(['all', 'mentions', 'none'])}`;
  if (luck < 0.86) return 'welcome';
  if (luck < 0.9) return `hook|${room}|${stream.pick(['alerts', 'builds'])}|${stream.pick(HOOK_CODES)}`;
  if (luck < 0.91) return `unhook|${room}|alerts`;
  if (luck < 0.92) return stream.pick([BROWSER, 'unpush|https://push.example/1']);
  return stream.pick([
    `show|${line}`,
    `reactions|${room}|1|1000`,
    `pins|${room}`,
    `outsiders|${room}`,
    'people|d',
    'chats',
    `history|${room}`,
  ]);
}

/** What keeps order in rooms and among conversations, from version 5 of the rules on. */
export function orderLine(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const luck = stream.next();
  // Mostly all may write: otherwise little would be said.
  if (luck < 0.2) return `room|${room}|writes|${stream.pick(['all', 'all', 'all', 'operators', 'nobody'])}`;
  if (luck < 0.25) return `room|${room}|topics|${stream.pick(['all', 'operators'])}`;
  if (luck < 0.35) return `rank|${room}|${device}|${stream.pick(['speaker', 'speaker', 'member'])}`;
  if (luck < 0.5) return `delete|${line}`;
  if (luck < 0.62) return `unread|${line}`;
  if (luck < 0.7) return `read|${stream.pick([room, device])}|${mine}${stream.pick(['', '|seen'])}`;
  if (luck < 0.76) return `star|${stream.pick([room, device])}|${stream.pick(['yes', 'no'])}`;
  if (luck < 0.84) return `talk|d0,d1,w${stream.below(2)}`;
  if (luck < 0.86) return `comment|${line}|${texts.next()}`;
  if (luck < 0.88) return `reply|${line}|${texts.next()}`;
  if (luck < 0.9) return `file|${room}|${newFile(stream)}|${texts.next()}`;
  // Where no program reads that takes texts as they are.
  if (luck < 0.93) return `answer|${mine}|${newFile(stream)}|${texts.next()}`;
  if (luck < 0.94) return `profile|quiet|${stream.pick(['2026-12-21T18:00Z', ''])}`;
  return stream.pick([
    'chats',
    'rooms',
    `members|${room}`,
    'history|#old',
    `3|#old|${texts.next()}`,
    stream.pick(['leave|#old', `invite|#old|${device}`]),
  ]);
}

/** What people do where an import has brought something. Mostly they write nothing: otherwise it would stay for ever. */
export function movedLine(stream: Stream, texts: Texts): string {
  const device = deviceAccount(stream.below(2));
  const luck = stream.next();
  if (luck < 0.05) return `3|#team|${texts.next()}`;
  if (luck < 0.1) return `3|eva|${texts.next()}`;
  if (luck < 0.3) return `hook|#team|${stream.pick(['alerts', 'builds'])}|${stream.pick(HOOK_CODES)}`;
  if (luck < 0.4) return `topic|#team|${texts.next()}`;
  return stream.pick([
    'join|#team',
    'leave|#team',
    `invite|#team|${device}`,
    `remove|#team|${device}`,
    'members|#team',
    'history|#team',
    'history|eva',
    'search|old',
  ]);
}

/** The IDs of uploaded pictures start with this. */
export const PICTURE = 'ffff';
/** Few, so that users and messages compete for them. */
const somePicture = (stream: Stream): string => PICTURE.padEnd(31, '0') + stream.below(8);
const USER_CODES = ['AnInvitationOfAUser', 'AnotherInvitationOfAUser'];

/** What any account does from version 6 of the rules on. Wild accounts are also banned and deleted meanwhile. */
export function personalLine(stream: Stream): string {
  const luck = stream.next();
  if (luck < 0.3)
    return `picture|${stream.chance(0.85) ? somePicture(stream) : stream.pick(['', newFile(stream)])}`;
  if (luck < 0.5) return `invitation|${stream.pick(USER_CODES)}`;
  if (luck < 0.75) return `activity-read|${stream.between(1, 60)}${stream.pick(['', '', '|only'])}`;
  if (luck < 0.87) return `profile|until|${stream.pick(['2026-12-21T18:00Z', ''])}`;
  return `profile|hours|${stream.pick(['22:00-07:00 Europe/Berlin', ''])}`;
}

/** Signs up with the invitation of a user. */
export const invitedLine = (stream: Stream): string =>
  `register|${stream.pick(USER_CODES)}|${wildAccount(stream)}|right`;

/** What devices do from version 6 of the rules on. `own` and `seen` are as for `everydayLine`. */
export function version6Line(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den', '#hall', '#den', '#Höhle']);
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const luck = stream.next();
  if (luck < 0.3) {
    const to = stream.pick([room, deviceAccount(stream.below(2)), `reply=${mine}`, `comment=${mine}`]);
    const ids = Array.from({ length: stream.between(1, 4) }, () =>
      (stream.chance(0.1) ? somePicture : newFile)(stream),
    );
    return `files|${to}|${[...ids, ...(stream.chance(0.1) ? ids : [])].join()}|${texts.next()}`;
  }
  if (luck < 0.4) return `comment|${line}|${texts.next()}`;
  if (luck < 0.5) return `mute|${line}|${stream.pick(['yes', 'yes', 'no'])}`;
  // `Hall` collides with the name of a room, and `Dén` gets the name `#den` unless that is taken.
  if (luck < 0.65) return `room|${room}|display|${stream.pick(['Höhle', 'Höhle', 'HÖHLE', 'Hall', ''])}`;
  if (luck < 0.7) return `create|#${stream.pick(['Höhle', 'Dén'])}${stream.pick(['', '|invited'])}`;
  if (luck < 0.75) return `${stream.pick(['join', 'leave'])}|#${stream.pick(['Höhle', 'Dén'])}`;
  return personalLine(stream);
}

/** The ID of one that was uploaded. */
const newFile = (stream: Stream): string => Buffer.from(stream.bytes(16)).toString('hex');

function recipient(stream: Stream, certain: number): string {
  if (stream.chance(0.03)) return 'nobody';
  if (certain > 0 && stream.chance(0.6)) return certainAccount(stream.below(certain));
  return stream.chance(0.5) ? wildAccount(stream) : `${wildAccount(stream)}123`;
}
