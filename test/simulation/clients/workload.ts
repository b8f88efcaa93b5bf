/*
 * Generators of random request lines for the simulated clients. The numbered operations are 0 (log in), 1
 * (create an account), 2 (list accounts), 3 (send), 4 (read the mailbox) and 5 (delete the account).
 * Operations 0, 4 and 5 take an account's ID, which is its name followed by `123`.
 */

import type { Stream } from '../world/dice.ts';

/** The one-time password that the operator sets, and an invitation code. The simulated clients know both. */
export const ONE_TIME_PASSWORD = 'made';
export const INVITATION_CODE = 'code';

/** The number of shared ("wild") accounts, which any client may log in to, read and delete. */
export const WILD_ACCOUNTS = 5;

/** Generates message texts. Each is unique in a run, so that it can be tracked. */
export class Texts {
  #count = 0;

  next(): string {
    this.#count += 1;
    return `m${this.#count}`;
  }
}

/** Requests that read every shared mailbox at the end, so that their contents are checked too. */
export const readAllMailboxesLines: readonly string[] = Array.from(
  { length: WILD_ACCOUNTS },
  (_, account) => `4|w${account}123`,
);

export const certainAccount = (client: number): string => `c${client}`;

/** All devices share two accounts. */
export const deviceAccount = (client: number): string => `d${client % 2}`;

export const wildAccount = (stream: Stream): string => `w${stream.below(WILD_ACCOUNTS)}`;
/** Some shared accounts have a password, and some attempts use a wrong one. */
const password = (stream: Stream): string =>
  stream.chance(0.6) ? `|${stream.chance(0.9) ? 'right' : 'wrong'}` : '';

/** A request of a client with its own ("certain") account: send a message or list accounts. */
export function certainLine(stream: Stream, certain: number, texts: Texts): string {
  const roll = stream.next();
  if (roll < 0.8) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (roll < 0.9) return '2';
  return stream.chance(0.5) ? '2|c.*' : '2|w[0-2]';
}

/** Any basic request, on a shared account. */
export function wildLine(stream: Stream, certain: number, texts: Texts): string {
  const roll = stream.next();
  const account = wildAccount(stream);
  if (roll < 0.2) return `1|${account}${password(stream)}`;
  if (roll < 0.32) return `0|${account}123${password(stream)}`;
  if (roll < 0.6) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (roll < 0.7) return `4|${account}123`;
  if (roll < 0.82) return `5|${account}123`;
  if (roll < 0.93) return '2';
  return stream.chance(0.5) ? '2|w.*' : '2|nobody';
}

/** Puts a shared account into several rooms, which it must leave when it is deleted. */
export const joiningLine = (stream: Stream): string =>
  `${stream.pick(['create', 'join'])}|${stream.pick(['#hall', '#den', '#yard', '#shed'])}`;

export const LOGIN_CODES = ['a-code-that-nobody-guesses', 'another-code-like-that'];

/** Password changes, login codes and invitations. */
export function passwordLine(stream: Stream): string {
  const account = wildAccount(stream);
  const roll = stream.next();
  if (roll < 0.4) return `0|${account}123|${ONE_TIME_PASSWORD}${stream.chance(0.8) ? '|right' : ''}`;
  if (roll < 0.5) return `pass|${stream.pick(LOGIN_CODES)}`;
  if (roll < 0.6) return `enter|${account}123|${stream.pick(LOGIN_CODES)}`;
  if (roll < 0.8) return `password|${stream.pick(['right', 'right', 'wrong', ONE_TIME_PASSWORD])}|right`;
  return `register|${stream.chance(0.8) ? INVITATION_CODE : 'none'}|${account}|right`;
}

/** Logins by app passwords, single sign-on and emailed links. */
export function loginLine(stream: Stream): string {
  const account = wildAccount(stream);
  const roll = stream.next();
  if (roll < 0.3) return `app|${stream.pick(['irssi', 'bot'])}|${stream.pick(LOGIN_CODES)}`;
  if (roll < 0.4) return `unapp|${stream.pick(['irssi', 'bot'])}`;
  if (roll < 0.65) return `0|${account}123|${stream.pick(LOGIN_CODES)}`;
  if (roll < 0.85) return `vouch|${account}|any`;
  if (roll < 0.95) return `0|${account}123|${linkFor(account)}|right`;
  return 'mail|';
}

/** A request that spares or signs out some of the clients of shared accounts. */
export function signOutLine(
  stream: Stream,
  clients: readonly { readonly sharedId: string | null }[],
): string {
  const ids = clients.flatMap(({ sharedId }) => (sharedId !== null && stream.chance(0.5) ? sharedId : []));
  const whom = ids.length > 0 && stream.chance(0.6) ? 'clients' : 'others';
  return ['sign-out', whom, ...ids].join('|');
}

const LINK = 'link-of-';
/** The password reset link that was emailed to an account. */
const linkFor = (account: string): string => `${LINK}${account}`;
/** The account that a reset link belongs to, or null if the text is not a link. */
export const accountOfLink = (typed: string): string | null =>
  typed.startsWith(LINK) ? typed.slice(LINK.length) : null;

/** A request of a device. `own`: IDs of the messages that it sent to rooms and to devices. */
export function deviceLine(stream: Stream, certain: number, texts: Texts, own: readonly number[]): string {
  const roll = stream.next();
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  // Never edit or delete a message that a non-device client is waiting for.
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  if (roll < 0.35) return `3|${room}|${texts.next()}`;
  if (roll < 0.5) return `3|${device}|${texts.next()}`;
  if (roll < 0.55) return `3|${recipient(stream, certain)}|${texts.next()}`;
  if (roll < 0.6) return `create|${room}${stream.pick(['', '|invited', '|all', '|invited|all'])}`;
  if (roll < 0.7) return `join|${room}`;
  if (roll < 0.74) return `leave|${room}`;
  if (roll < 0.76) return `invite|${room}|${device}`;
  if (roll < 0.78) return `${stream.pick(['remove', 'owner'])}|${room}|${device}`;
  if (roll < 0.8) return `topic|${room}|${texts.next()}`;
  if (roll < 0.84) return `edit|${mine}|${texts.next()}`;
  if (roll < 0.86) return `delete|${mine}`;
  if (roll < 0.88) return `read|${stream.pick([room, device])}|${mine}`;
  if (roll < 0.9) return `${stream.pick(['block', 'unblock', 'unblock'])}|${device}`;
  if (roll < 0.95) return `history|${stream.pick([room, device])}`;
  return stream.pick(['search|m1', 'search|m', 'chats', 'rooms', `members|${room}`, 'who', 'blocked']);
}

/** Webhook codes, shared by the clients that create webhooks and those that post to them. */
export const HOOK_CODES = ['monitoring-in-the-den', 'builds-that-have-failed'] as const;
const PUSH_ADDRESSES = ['https://push.example/1', 'https://push.example/2'];
const PUSH_LINES = [
  ...PUSH_ADDRESSES.map((address) => `push|${address}|B${'A'.repeat(86)}|${'A'.repeat(22)}`),
  ...PUSH_ADDRESSES.map((address) => `unpush|${address}`),
];

const EMOJI = ['👍', '🎉', '❤️'];

/**
 * Replies, reactions, pins, room settings and profiles. `seen`: IDs of the lines that
 * the device received.
 */
export function messageLine(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const roll = stream.next();
  if (roll < 0.15) return `reply|${line}|${texts.next()}`;
  if (roll < 0.23) return `notice|${room}|${texts.next()}`;
  if (roll < 0.38) return `react|${line}|${stream.pick(EMOJI)}`;
  if (roll < 0.46) return `unreact|${line}|${stream.pick(EMOJI)}`;
  if (roll < 0.54) return `pin|${line}`;
  if (roll < 0.58) return `unpin|${line}`;
  if (roll < 0.62) return `edit|${mine}|${texts.next()}`;
  if (roll < 0.68) return `rank|${room}|${device}|${stream.pick(['operator', 'member', 'banned', 'none'])}`;
  if (roll < 0.74)
    return `room|${room}|${stream.pick(['shows|all', 'shows|joining', 'entry|open', 'entry|invited', 'name|#attic'])}`;
  if (roll < 0.76) return 'room|#attic|name|#den';
  if (roll < 0.8) return `profile|${stream.pick(['name', 'status', 'away'])}|${texts.next()}`;
  if (roll < 0.84) return `notify|${room}|${stream.pick(['all', 'mentions', 'none'])}`;
  if (roll < 0.86) return 'welcome';
  if (roll < 0.9) return `hook|${room}|${stream.pick(['alerts', 'builds'])}|${stream.pick(HOOK_CODES)}`;
  if (roll < 0.91) return `unhook|${room}|alerts`;
  if (roll < 0.92) return stream.pick(PUSH_LINES);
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

/** Write permissions, moderation, stars and group conversations. */
export function moderationLine(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den']);
  const device = deviceAccount(stream.below(2));
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const roll = stream.next();
  // Usually let all members write, or few messages would be sent.
  if (roll < 0.2) return `room|${room}|writes|${stream.pick(['all', 'all', 'all', 'operators', 'nobody'])}`;
  if (roll < 0.25) return `room|${room}|topics|${stream.pick(['all', 'operators'])}`;
  if (roll < 0.35) return `rank|${room}|${device}|${stream.pick(['speaker', 'speaker', 'member'])}`;
  if (roll < 0.5) return `delete|${line}`;
  if (roll < 0.62) return `unread|${line}`;
  if (roll < 0.7) return `read|${stream.pick([room, device])}|${mine}${stream.pick(['', '|seen'])}`;
  if (roll < 0.76) return `star|${stream.pick([room, device])}|${stream.pick(['yes', 'no'])}`;
  if (roll < 0.84) return `talk|d0,d1,w${stream.below(2)}`;
  if (roll < 0.86) return `comment|${line}|${texts.next()}`;
  if (roll < 0.88) return `reply|${line}|${texts.next()}`;
  if (roll < 0.9) return `file|${room}|${newFile(stream)}|${texts.next()}`;
  // Reply only to its own messages, which no client that compares exact texts will read.
  if (roll < 0.93) return `answer|${mine}|${newFile(stream)}|${texts.next()}`;
  if (roll < 0.94) return `profile|quiet|${stream.pick(['2026-12-21T18:00Z', ''])}`;
  return stream.pick([
    'chats',
    'rooms',
    `members|${room}`,
    'history|#old',
    `3|#old|${texts.next()}`,
    stream.pick(['leave|#old', `invite|#old|${device}`]),
  ]);
}

/** Requests in imported conversations. Few of them write, because that prevents undoing the import. */
export function importedRoomLine(stream: Stream, texts: Texts): string {
  const device = deviceAccount(stream.below(2));
  const roll = stream.next();
  if (roll < 0.05) return `3|#team|${texts.next()}`;
  if (roll < 0.1) return `3|eva|${texts.next()}`;
  if (roll < 0.3) return `hook|#team|${stream.pick(['alerts', 'builds'])}|${stream.pick(HOOK_CODES)}`;
  if (roll < 0.4) return `topic|#team|${texts.next()}`;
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
export const USER_CODES = ['AnInvitationOfAUser', 'AnotherInvitationOfAUser'];

/** Pictures, invitations, marks and profiles. Wild accounts are also banned and deleted meanwhile. */
export function personalLine(stream: Stream): string {
  const roll = stream.next();
  if (roll < 0.3)
    return `picture|${stream.chance(0.85) ? somePicture(stream) : stream.pick(['', newFile(stream)])}`;
  if (roll < 0.5) return `invitation|${stream.pick(USER_CODES)}`;
  if (roll < 0.75) return `activity-read|${stream.between(1, 60)}${stream.pick(['', '', '|only'])}`;
  if (roll < 0.87) return `profile|until|${stream.pick(['2026-12-21T18:00Z', ''])}`;
  return `profile|hours|${stream.pick(['22:00-07:00 Europe/Berlin', ''])}`;
}

/** Signs up with the invitation of a user. */
export const invitedLine = (stream: Stream): string =>
  `register|${stream.pick(USER_CODES)}|${wildAccount(stream)}|right`;

/** Several files, threads and display names. `own` and `seen` are as for `messageLine`. */
export function fileOrThreadLine(
  stream: Stream,
  texts: Texts,
  own: readonly number[],
  seen: readonly number[],
): string {
  const room = stream.pick(['#hall', '#den', '#hall', '#den', '#Höhle']);
  const line = seen.length === 0 ? 'none' : stream.pick(seen.slice(-8));
  const mine = own.length === 0 ? 'none' : stream.pick(own);
  const roll = stream.next();
  if (roll < 0.3) {
    const to = stream.pick([room, deviceAccount(stream.below(2)), `reply=${mine}`, `comment=${mine}`]);
    const ids = Array.from({ length: stream.between(1, 4) }, () =>
      (stream.chance(0.1) ? somePicture : newFile)(stream),
    );
    return `files|${to}|${[...ids, ...(stream.chance(0.1) ? ids : [])].join()}|${texts.next()}`;
  }
  if (roll < 0.4) return `comment|${line}|${texts.next()}`;
  const threadCommand = roll >= 0.45 ? 'follow' : 'mute';
  if (roll < 0.5) return `${threadCommand}|${line}|${stream.pick(['yes', 'yes', 'no'])}`;
  // `Hall` collides with the name of a room, and `Dén` gets the name `#den` unless that is taken.
  if (roll < 0.65) return `room|${room}|display|${stream.pick(['Höhle', 'Höhle', 'HÖHLE', 'Hall', ''])}`;
  if (roll < 0.7) return `create|#${stream.pick(['Höhle', 'Dén'])}${stream.pick(['', '|invited'])}`;
  if (roll < 0.75) return `${stream.pick(['join', 'leave'])}|#${stream.pick(['Höhle', 'Dén'])}`;
  return personalLine(stream);
}

/** A device adds the other devices' account or a shared one to a room. */
export const additionLine = (stream: Stream): string =>
  `add|${stream.pick(['#hall', '#den'])}|${stream.chance(0.7) ? deviceAccount(stream.below(2)) : wildAccount(stream)}`;

/** A random ID of an uploaded file. */
export const newFile = (stream: Stream): string => Buffer.from(stream.bytes(16)).toString('hex');

function recipient(stream: Stream, certain: number): string {
  if (stream.chance(0.03)) return 'nobody';
  if (certain > 0 && stream.chance(0.6)) return certainAccount(stream.below(certain));
  return stream.chance(0.5) ? wildAccount(stream) : `${wildAccount(stream)}123`;
}

/** Messages with several files, and pins on them. `own`: IDs of the device's messages. */
export function retentionLine(stream: Stream, texts: Texts, own: readonly number[]): string {
  const roll = stream.next();
  if (roll < 0.25 && own.length > 0) return `pin|${own.at(-1)}`;
  if (roll < 0.35 && own.length > 0) return `unpin|${stream.pick(own)}`;
  if (roll < 0.55 && own.length > 0) return `edit|${stream.pick(own)}|${texts.next()}`;
  const to = stream.pick(['#hall', deviceAccount(stream.below(2))]);
  return `files|${to}|${newFile(stream)},${newFile(stream)},${newFile(stream)}|${texts.next()}`;
}
