/*
 * The IRC commands about users. Strings such as `profile|away|lunch` are commands of the pipe protocol, the
 * chat's own line protocol. Generators yield to let other clients run, and `when: 'open'` means that a
 * command needs a login.
 * Three-digit strings are IRC numeric replies. Those whose text does not explain them are:
 * - 301 away message, 302 USERHOST, 303 ISON, 352 WHO, 354 WHOX
 * - in WHOIS: 311 user, 312 server, 319 rooms, 320 guest or status; in WHOWAS: 314 user
 * - in MONITOR: 730 online, 731 offline, 732 list
 */

import { parseWhole } from '../../../base/whole-number.ts';
import type { PublicProfile } from '../../../chat/views/people-views.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { accountOf, awayText, profileOf, realNameOf } from '../conversation-lines.ts';
import { HOST, NETWORK, accountNamed } from '../irc-context.ts';
import { firstCharacters, fromIrc, wrapWords } from '../irc-line.ts';
import { errorText } from '../error-text.ts';
import { IS_GUEST } from '../guest-notices.ts';
import { MAX_WATCHED, prefixOf } from '../room-list.ts';
import { serviceNamed } from './services.ts';
import { isThisServer, splitList, matcherOf, refuse, type IrcJob, type Commands } from './command.ts';
import type { IrcSession } from '../session.ts';

/**
 * Comparing a name with a mask costs one extra unit of the client's rate limit per this many characters of
 * the mask.
 */
const CHARACTERS_PER_WORK_UNIT = 10;
/** The most people in the answer to one `WHO`. */
const MAX_WHO_RESULTS = 500;
/** How many rooms `WHOIS` examines before it yields. */
const ROOMS_PER_STEP = 256;
const MAX_AWAY_CHARACTERS = 100;
/** The maximum length of a line of names. */
const LIST_CHARACTERS = 400;

/** Commands about people: accounts, who is online, and profiles. */
export const peopleCommands: Commands = {
  WHO: { when: 'open', minParams: 0, run: who },
  WHOIS: { when: 'open', minParams: 0, run: whois },
  WHOWAS: { when: 'open', minParams: 0, run: whowas },
  ISON: {
    when: 'open',
    minParams: 1,
    run: (session, params) => {
      const nicks = params.flatMap((param) => param.split(' '));
      const profiles = nicks.flatMap((nick) => profileOf(session, nick) ?? []);
      const services = nicks.flatMap((nick) => serviceNamed(nick) ?? []);
      const online = new Set([...services, ...profiles.filter((it) => it.isOnline).map((it) => it.name)]);
      const lines = wrapWords([...online], ' ', LIST_CHARACTERS);
      for (const line of online.size === 0 ? [''] : lines) session.reply('303', line);
    },
  },
  USERHOST: {
    when: 'open',
    minParams: 1,
    run: (session, params) => {
      // IRC allows five nicks. In the reply, `+` means here and `-` away.
      const found = params.slice(0, 5).flatMap((nick) => profileOf(session, nick) ?? []);
      session.reply(
        '302',
        found
          .map((it) => `${it.name}=${awayText(it) === null ? '+' : '-'}${session.userOf(it.name)}@${HOST}`)
          .join(' '),
      );
    },
  },
  MONITOR: { when: 'open', minParams: 1, run: monitor },
  AWAY: { when: 'open', minParams: 0, run: away },
  SETNAME: { when: 'open', minParams: 1, run: setName },
};

/** Users belong to no single server, because their clients may be connected to several nodes. */
const NO_SERVER = '*';

/** The flags of a `WHO` reply: `H` (here) or `G` (gone), the prefix of the user's rank, and `B` for a bot. */
const flagsOf = (profile: PublicProfile, rankPrefix: string): string =>
  `${awayText(profile) === null ? 'H' : 'G'}${rankPrefix}${profile.isBot ? 'B' : ''}`;

/**
 * Handles `WHO`. Options such as `%tcn,7` (WHOX) select the fields of the reply by letter, and give a token
 * to echo.
 */
function* who(session: IrcSession, [mask = '*', options = '']: readonly string[]): IrcJob {
  // For `%tcn,7`, the letters are `tcn` and the token is `7`. Anything before the `%` is ignored.
  const [, letters = '', token = '0'] = /^[^%]*%([a-z]*)(?:,(\w+))?/i.exec(options) ?? [];
  const format = { letters, token };

  if (mask.startsWith('#')) {
    const room = session.rooms.find(mask)?.name ?? mask;
    for (const member of yield* session.rooms.members(mask)) {
      const profile = profileOf(session, member.name);
      if (profile !== null) sendWhoEntry(session, format, profile, room, prefixOf(member));
      yield;
    }
  } else {
    // These entries belong to no room (`*`), so they have no rank either.
    yield* forMatchingUsers(session, mask, (profile) => sendWhoEntry(session, format, profile, '*', ''));
  }

  session.reply('315', mask, 'End of WHO list');
}

/** The WHOX fields that a client has asked for, and its token. Without letters, it gets the classic reply. */
interface WhoFormat {
  readonly letters: string;
  readonly token: string;
}

/** Sends one user's line of the reply to `WHO`. */
function sendWhoEntry(
  session: IrcSession,
  { letters, token }: WhoFormat,
  profile: PublicProfile,
  room: string,
  rankPrefix: string,
): void {
  const { name } = profile;
  const realName = realNameOf(session, profile);
  const user = session.userOf(name);
  const flags = flagsOf(profile, rankPrefix);
  // In the classic reply, the real name follows the number of hops, which is always 0.
  if (letters === '') return session.reply('352', room, user, HOST, NO_SERVER, name, flags, `0 ${realName}`);

  // The fields are always sent in this order, whatever the order of the requested letters.
  const fields: readonly (readonly [letter: string, value: string])[] = [
    ['t', token],
    ['c', room],
    ['u', user],
    ['i', '255.255.255.255'], // The IP address, which is hidden.
    ['h', HOST],
    ['s', NO_SERVER],
    ['n', name],
    ['f', flags],
    ['d', '0'], // The number of hops.
    ['l', '0'], // The idle time.
    ['a', accountOf(session, name) ?? '0'],
    ['o', 'n/a'], // The operator level.
    ['r', realName],
  ];
  const requested = fields.filter(([letter]) => letters.includes(letter));
  return session.reply('354', ...requested.map(([, value]) => value));
}

/**
 * Calls `onMatch` for the users who match a mask. An exact nick finds that user. Otherwise the mask is
 * matched against the nick and real name of online users who share a room with the client, because all users
 * are invisible (mode +i) to others. The mask `0` means everyone.
 */
function* forMatchingUsers(
  session: IrcSession,
  mask: string,
  onMatch: (user: PublicProfile) => void,
): IrcJob {
  const exactMatch = /[*?]/.test(mask) ? null : profileOf(session, mask);
  if (exactMatch !== null) {
    onMatch(exactMatch);
    return;
  }

  const online = yield* session.views.online(session.account);
  session.chargeWork(online.length);

  const matches = matcherOf(mask === '0' ? '*' : mask);
  let found = 0;
  for (const name of online) {
    session.chargeWork(mask.length / CHARACTERS_PER_WORK_UNIT);
    const profile = profileOf(session, name);
    const isFound =
      profile !== null &&
      (matches(name) || matches(realNameOf(session, profile))) &&
      (session.isMe(name) || session.watch.sharesRoom(name));
    if (isFound) {
      onMatch(profile);
      found += 1;
    }
    if (found === MAX_WHO_RESULTS) return;
    yield;
  }
}

/** Handles `WHOIS nick`, and `WHOIS server nick`. Of a list of nicks, only the first is answered. */
function* whois(session: IrcSession, params: readonly string[]): IrcJob {
  const query = params.at(-1) ?? '';
  const [name] = splitList(query);
  const [server = ''] = params.length > 1 ? params : [];
  if (name === undefined) return session.reply('431', 'No nickname given');
  if (server !== '' && !isThisServer(session, server)) return session.reply('402', server, 'No such server');

  const service = serviceNamed(name);
  if (service !== null) {
    session.reply('311', service, service, HOST, '*', `Type /msg ${service} HELP`);
    session.reply('312', service, session.context.server, NETWORK);
  } else {
    const profile = profileOf(session, name);
    if (profile === null) session.reply('401', name, 'No such nick');
    else yield* sendWhois(session, profile);
  }

  return session.reply('318', query, 'End of /WHOIS list');
}

function* sendWhois(session: IrcSession, profile: PublicProfile): IrcJob {
  const { name } = profile;
  session.reply('311', name, session.userOf(name), HOST, '*', realNameOf(session, profile));

  // Only the rooms that this client is in are listed.
  const rooms: string[] = [];
  for (const [index, room] of session.rooms.all.entries()) {
    const member = session.views.member(session.account, room, name);
    if (member !== null) rooms.push(`${prefixOf(member)}${room}`);
    if ((index + 1) % ROOMS_PER_STEP === 0) yield;
  }
  for (const line of wrapWords(rooms, ' ', LIST_CHARACTERS)) session.reply('319', name, line);

  const away = awayText(profile);
  if (away !== null) session.reply('301', name, away);
  if (profile.isBot) session.reply('335', name, 'is a bot');
  if (accountOf(session, name) !== null) session.reply('330', name, name, 'is logged in as');
  if (profile.isGuest) session.reply('320', name, IS_GUEST);
  if (profile.status !== '') session.reply('320', name, profile.status);
}

/** Shows past temporary accounts with this nick, or else the permanent one, even while it is online. */
function whowas(session: IrcSession, [name, count]: readonly string[]): void {
  if (name === undefined || name === '') {
    session.reply('431', 'No nickname given');
    return;
  }

  const hasPassword = accountOf(session, name) !== null;
  const profile = hasPassword ? profileOf(session, name) : null;
  if (profile === null) sendDepartures(session, name, parseWhole(count ?? '', { notation: 'any' }) ?? 0);
  else sendLastQuit(session, name, profile);

  session.reply('369', name, 'End of WHOWAS');
}

/** Sends the latest `max` temporary accounts that had this nick, or all of them if `max` is 0. */
function sendDepartures(session: IrcSession, name: string, max: number): void {
  const { records, server } = session.context;
  const departures = records.departures(name);
  if (departures.length === 0) session.reply('406', name, 'There was no such nickname');

  for (const temporary of max > 0 ? departures.slice(0, max) : departures) {
    session.reply('314', temporary.name, temporary.user, HOST, '*', temporary.realName);
    session.reply('312', temporary.name, server, new Date(temporary.atMs).toISOString());
  }
}

/** Sends an account's names, and the time at which one of its clients last quit, if this node knows it. */
function sendLastQuit(session: IrcSession, name: string, profile: PublicProfile): void {
  const { records, server, chat } = session.context;
  const account = accountNamed(chat, name);
  const quit = account === undefined ? undefined : records.lastQuit(account);
  const serverInfo = quit === undefined ? NETWORK : new Date(quit.atMs).toISOString();

  session.reply('314', profile.name, profile.name, HOST, '*', realNameOf(session, profile));
  session.reply('330', profile.name, profile.name, 'was logged in as');
  session.reply('312', profile.name, server, serverInfo);
}

function away(session: IrcSession, [text = '']: readonly string[]): void {
  const cleanText = firstCharacters(profileText(text), MAX_AWAY_CHARACTERS);
  session.request(requestLine('profile', 'away', cleanText), (reply) => {
    if (reply.code !== 'ok') refuse(session, reply.code, session.nick, errorText(reply));
    else if (cleanText === '') session.reply('305', 'You are no longer marked as being away');
    else session.reply('306', 'You have been marked as being away');
  });
}

function setName(session: IrcSession, [text = '']: readonly string[]): void {
  const cleanText = profileText(text);
  session.request(requestLine('profile', 'name', cleanText), (reply) => {
    if (reply.code !== 'ok') session.fail('SETNAME', 'INVALID_REALNAME', errorText(reply));
    else if (session.capabilities.has('setname'))
      session.answer({
        source: session.mask,
        command: 'SETNAME',
        params: [cleanText === '' ? session.nick : cleanText],
      });
  });
}

/** Removes colours, which profiles lack, and replaces `|`, which separates fields in the pipe protocol. */
const profileText = (text: string): string => (fromIrc(text) ?? '').replaceAll('|', '/').trim();

/**
 * Handles `MONITOR`, the client's list of watched nicks: `+` adds, `-` removes, `C` clears, `L` lists, and
 * `S` shows who is online.
 */
function monitor(session: IrcSession, [subcommand = '', names = '']: readonly string[]): void {
  const { watch } = session;
  const sendStatuses = (listed: readonly string[]): void => {
    const online: string[] = [];
    const offline: string[] = [];
    for (const name of listed) {
      const profile = profileOf(session, name);
      if (profile?.isOnline === true) {
        online.push(session.maskOf(profile.name));
        watch.markOnline(profile.name);
      } else offline.push(name);
    }
    for (const line of wrapWords(online, ',', LIST_CHARACTERS)) session.reply('730', line);
    for (const line of wrapWords(offline, ',', LIST_CHARACTERS)) session.reply('731', line);
  };

  switch (subcommand.toUpperCase()) {
    case '+': {
      const all = splitList(names);
      const rejected = all.filter((nick) => watch.add(nick) === 'full');
      sendStatuses(all.filter((nick) => !rejected.includes(nick)));
      if (rejected.length > 0)
        session.reply('734', `${MAX_WATCHED}`, rejected.join(','), 'Monitor list is full.');
      return;
    }
    case '-':
      for (const name of splitList(names)) watch.remove(name);
      return;
    case 'C':
      watch.clear();
      return;
    case 'L':
      for (const line of wrapWords(watch.names, ',', LIST_CHARACTERS)) session.reply('732', line);
      session.reply('733', 'End of MONITOR list');
      return;
    case 'S':
      sendStatuses(watch.names);
      return;
    default:
      session.reply('400', 'MONITOR', 'MONITOR takes + - C L or S');
  }
}
