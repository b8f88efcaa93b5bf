import { isMailAddress } from '../../../chat/text/mail-addresses.ts';
import { idOfName } from '../../../chat/text/account-ids.ts';
import { requestLine } from '../../../client/request-lines.ts';
import { createAccount, logIn, loginOf, NEW_NICK, NEW_NICK_HINT } from '../accounts.ts';
import { errorText } from '../error-text.ts';
import { accountOf, awayText, profileOf, realNameOf } from '../conversation-lines.ts';
import { run } from '../flow.ts';
import { wrapWords, type IrcLine } from '../irc-line.ts';
import { prefixOf } from '../room-list.ts';
import type { IrcSession } from '../session.ts';
import type { Commands, IrcJob } from './command.ts';
import { invite, kick, mode, topic } from './rooms.ts';
import { MAX_MODES } from './server.ts';
import { parseFields } from '../../../client/rooms.ts';

/*
 * Emulates NickServ and ChanServ, which IRC users and bots expect. Their commands map to chat commands, or
 * suggest an alternative. Messages to them may contain passwords, so they are never forwarded or stored.
 * `session.person` is the logged-in user, or null before a login. Strings such as `owner|#room|ann` are
 * commands of the chat's own line protocol.
 */

const SERVICES = ['NickServ', 'ChanServ'] as const;
type Service = (typeof SERVICES)[number];

/**
 * Returns the service with this name, or null. A host may follow the name, as in `NickServ@services.example`.
 */
export const serviceNamed = (name: string): Service | null =>
  SERVICES.find((service) => service.toLowerCase() === name.split('@')[0]?.toLowerCase()) ?? null;

const MESSAGE_COMMANDS = ['PRIVMSG', 'NOTICE', 'SQUERY'];

/** Whether the line is addressed to a service. Such lines are allowed before a login. */
export const isForService = ({ command, params: [target = ''] }: IrcLine): boolean =>
  Object.hasOwn(serviceCommands, command) ||
  (MESSAGE_COMMANDS.includes(command) && serviceNamed(target) !== null);

const aliasOf = (service: Service): Commands[string] => ({
  when: 'open',
  minParams: 0,
  run: (session, params) => runService(session, service, params.join(' ')),
});

/** Shortcuts for messages to services, such as `/ns identify secret`. */
export const serviceCommands: Commands = {
  NS: aliasOf('NickServ'),
  NICKSERV: aliasOf('NickServ'),
  CS: aliasOf('ChanServ'),
  CHANSERV: aliasOf('ChanServ'),
  IDENTIFY: {
    when: 'open',
    minParams: 1,
    run: (session, params) => runService(session, 'NickServ', `IDENTIFY ${params.join(' ')}`),
  },
};

/** Runs a command that a client has sent to a service. */
export function runService(session: IrcSession, service: Service, text: string): void {
  const [verb = '', ...words] = text.trim().split(' ');
  const rest = text.trim().slice(verb.length).trim();
  const command = SERVICE_COMMANDS[service].find((known) => known.words.includes(verb.toUpperCase()));

  // Keep the current nick for the replies. A login may change it, but the client gets the NICK line later.
  const { nick } = session;
  const say = (...lines: readonly string[]): void => {
    for (const line of lines)
      session.answer({ source: session.maskOf(service), command: 'NOTICE', params: [nick, line] });
  };

  // An empty message asks for help too.
  if (/^(HELP|SHOWCOMMANDS)?$/i.test(verb)) help(service, say);
  else if (command === undefined) say(`Unknown command. Type /msg ${service} HELP`);
  else if (session.person === null && command.for === undefined)
    say('Log in first: IDENTIFY [account] password');
  else command.run({ session, say, rest, words: words.filter((word) => word !== '') });
}

/** One call of a service command. */
interface ServiceCall {
  readonly session: IrcSession;
  /** Sends lines to the client as notices from the service. */
  readonly say: (...lines: readonly string[]) => void;
  /** The text after the command word. */
  readonly rest: string;
  readonly words: readonly string[];
}

/** A command of a service. */
interface ServiceCommand {
  /** The command's name, and its aliases from other networks. */
  readonly words: readonly string[];
  /**
   * The arguments as HELP shows them. Null for an unsupported command, which only suggests an alternative.
   */
  readonly usage: string | null;
  /** The description that HELP shows. */
  readonly does?: string;
  /** Set if the command also works before a login. */
  readonly for?: 'everybody';
  readonly run: (call: ServiceCall) => void;
}

function help(service: Service, say: ServiceCall['say']): void {
  say(`${service} is part of this server. Type /msg ${service} and one of these:`);
  for (const {
    words: [word = ''],
    usage,
    does = '',
  } of SERVICE_COMMANDS[service])
    if (usage !== null) say(`${word} ${usage}: ${does}`);
}

/**
 * Builds a command that exists on other networks but has no equivalent here. It only replies with `advice`.
 */
const unsupported = (words: readonly string[], advice: string): ServiceCommand => ({
  words,
  usage: null,
  for: 'everybody',
  run: ({ say }) => say(advice),
});

/** Prompts a client that is not logged in to identify or register with NickServ. */
export function askForPassword(session: IrcSession, nick: string): void {
  const { chat, page } = session.context;
  const isKnown = chat.credentialById(idOfName(nick)) !== undefined;
  const pageHint = page === null ? '' : `, or on ${page}`;
  const lines = isKnown
    ? [`The nick ${nick} belongs to an account. If it is yours, type: /msg NickServ IDENTIFY password`]
    : [
        'To log in, type: /msg NickServ IDENTIFY account password',
        `To create the account ${nick}, type: /msg NickServ REGISTER password${pageHint}`,
      ];
  for (const line of lines)
    session.answer({ source: session.maskOf('NickServ'), command: 'NOTICE', params: [nick, line] });
}

// ---- NickServ ----

/**
 * Handles `IDENTIFY secret` and `IDENTIFY ann secret`. A password may have spaces, so the first word counts
 * as an account only if that exists.
 */
function identify({ session, say, rest }: ServiceCall): void {
  const { person, context } = session;
  if (person?.isTemporary === false) {
    say(`You are logged in as ${person.name}`);
    return;
  }

  const [first = ''] = rest.split(' ', 1);
  const afterFirst = rest.slice(first.length).trim();
  const accountLogin = afterFirst === '' ? null : loginOf(first, afterFirst);
  const isKnown =
    accountLogin !== null && context.chat.credentialById(idOfName(accountLogin.account)) !== undefined;
  const login = isKnown ? accountLogin : loginOf(session.nick, rest);
  if (rest === '' || login === null) {
    say('The password is missing: IDENTIFY [account] password');
    return;
  }

  run(logIn(session, login, (failure) => say(failure ?? `You are logged in as ${session.nick}`)));
}

/** Handles `REGISTER password [email]`. Other networks require the email address, which is ignored here. */
function registerNick({ session, say, rest, words }: ServiceCall): void {
  const { nick, person } = session;
  const [firstWord = '', secondWord = ''] = words;
  const hasEmail = words.length === 2 && isMailAddress(secondWord);
  const password = hasEmail ? firstWord : rest;

  if (person?.isTemporary === false) say(`${nick} is your account already`);
  else if (password === '') say('The password is missing: REGISTER password');
  else if (!NEW_NICK.test(nick)) say(`${NEW_NICK_HINT}. Choose one with /nick first`);
  else {
    const success = `${nick} is your account now. Set its password in your client, as the server password or for SASL`;
    run(
      createAccount(session, nick, password, (reply) =>
        say(reply.code === 'ok' ? success : errorText(reply)),
      ),
    );
  }
}

/** Handles `SET PASSWORD old new`. The chat's reply is shown whether it succeeds or fails. */
function setPassword({ session, say, words }: ServiceCall): void {
  const [setting = '', current, chosen, ...others] = words;
  if (!/^PASS(WORD|WD)?$/i.test(setting)) say('Only the password can be set here: SET PASSWORD old new');
  else if (current === undefined || chosen === undefined || others.length > 0)
    say('Type your current password and the new one: SET PASSWORD old new');
  else
    session.request(requestLine('password', current, chosen), (reply) => say(capitalize(errorText(reply))));
}

const capitalize = (words: string): string => `${words.slice(0, 1).toUpperCase()}${words.slice(1)}`;

/**
 * On other networks GHOST disconnects a dead connection that holds the nick. Here it only logs in, if the
 * client has a temporary account or no login.
 */
function ghost(call: ServiceCall): void {
  const { session, say, words } = call;
  const canLogIn = session.person?.isTemporary !== false;
  if (canLogIn && words.length > 1) identify(call);
  else say('Not needed: several of your clients can be connected at once');
}

function info({ session, say, words: [requestedNick = session.nick] }: ServiceCall): void {
  const profile = profileOf(session, requestedNick);
  if (profile === null) {
    say(`There is no account ${requestedNick}`);
    return;
  }
  const { name } = profile;
  const accountKind = accountOf(session, name) === null ? 'a temporary account' : 'an account';
  const kind = profile.isGuest ? 'a guest' : accountKind;
  const away = awayText(profile);
  say(
    `${name} is ${kind}, called ${realNameOf(session, profile)}`,
    away === null ? `${name} is here` : `${name} is away: ${away}`,
  );
}

/**
 * The status that bots check before they trust a nick: 3 for logged in, 1 for an account without a password,
 * 0 for offline or unknown.
 */
const statusLevelOf = (session: IrcSession, name: string): number => {
  const profile = profileOf(session, name);
  if (profile?.isOnline !== true) return 0;
  return accountOf(session, name) === null ? 1 : 3;
};

const MAX_STATUS_NICKS = 16;

const NICKSERV_COMMANDS: readonly ServiceCommand[] = [
  {
    words: ['IDENTIFY', 'ID', 'LOGIN', 'AUTH'],
    usage: '[account] password',
    does: 'logs you in',
    for: 'everybody',
    run: identify,
  },
  {
    words: ['REGISTER'],
    usage: 'password',
    does: 'creates an account for your nick',
    for: 'everybody',
    run: registerNick,
  },
  {
    words: ['SET'],
    usage: 'PASSWORD old new',
    does: 'changes your password, and logs out your other clients',
    run: setPassword,
  },
  { words: ['INFO'], usage: 'nick', does: "shows a user's profile", run: info },
  {
    words: ['GHOST', 'RECOVER', 'REGAIN', 'RELEASE'],
    usage: 'account password',
    does: 'same as IDENTIFY; your other clients stay connected',
    for: 'everybody',
    run: ghost,
  },
  {
    words: ['STATUS'],
    usage: 'nick',
    does: 'for bots: shows whether a user is logged in (3) or has a temporary account (1)',
    run: ({ session, say, words }) => {
      for (const name of words.length === 0 ? [session.nick] : words.slice(0, MAX_STATUS_NICKS))
        say(`STATUS ${name} ${statusLevelOf(session, name)}`);
    },
  },
  {
    words: ['ACC'],
    usage: 'nick',
    does: 'same as STATUS, in another format',
    run: ({ session, say, words: [name = session.nick] }) =>
      say(`${name} ACC ${statusLevelOf(session, name)}`),
  },
  unsupported(['LOGOUT'], 'Type /quit: your account stays in its rooms'),
  unsupported(['DROP'], 'To delete your account, type /delete in conclave chat'),
  unsupported(
    ['GROUP', 'UNGROUP', 'LINK'],
    'An account has only one nick. Use /setname to change your display name',
  ),
  unsupported(['CERT', 'ACCESS'], 'Logins by certificate or address are not supported. Use a password'),
];

// ---- ChanServ ----

/**
 * Builds a ChanServ command that runs `MODE`. With `+o`, `OP #tea ann bob` becomes `MODE #tea +oo ann bob`.
 * It applies to the sender if no nick is given.
 */
const modeCommand =
  (modes: string) =>
  ({ session, words: [room = '', ...names] }: ServiceCall): void => {
    const people = names.length === 0 ? [session.nick] : names.slice(0, MAX_MODES);
    const [sign = '+', letter = ''] = modes;
    session.startJob(mode(session, [room, `${sign}${letter.repeat(people.length)}`, ...people]));
  };

const WRITE_RESTRICTIONS = {
  operators: 'Only operators and users with +v can post',
  nobody: 'It is archived and read-only',
} as const;

function roomInfo({ session, say, words: [name = ''] }: ServiceCall): void {
  const room = session.rooms.find(name);
  if (room === null) {
    say(`There is no room ${name}`);
    return;
  }

  const { members, entry, writes, talk: participants, topic: topicText } = room;
  const owner = session.views.ownerOf(session.account, room.name);
  const memberCount = `${members} ${members === 1 ? 'member' : 'members'}`;
  if (participants === null) {
    say(`${room.name} belongs to ${owner ?? 'nobody'}, and has ${memberCount}`);
    say(entry === 'open' ? 'Anyone can join' : 'Joining needs an invitation');
  } else {
    say(`${room.name} is a group conversation with ${participants.join(', ')}, and has ${memberCount}`);
  }

  if (writes !== 'all') say(WRITE_RESTRICTIONS[writes]);
  say(topicText === '' ? 'It has no topic' : `Topic: ${topicText.replace(/\s+/g, ' ')}`);
}

const LIST_CHARACTERS = 400;

function* listOperators({ session, say, words: [name = ''] }: ServiceCall): IrcJob {
  const members = yield* session.rooms.members(name);
  const names = members.filter((member) => prefixOf(member) === '@').map((member) => member.name);

  if (members.length === 0) say(`You are not in ${name}`);
  else if (names.length === 0) say(`${name} has no operators`);
  for (const line of wrapWords(names, ' ', LIST_CHARACTERS)) say(`Operators of ${name}: ${line}`);
}

function inviteTo({ session, say, words: [room = '', name] }: ServiceCall): void {
  if (name !== undefined && !session.isMe(name)) invite(session, [name, room]);
  else say(`Type /join ${room}. If that is refused, ask a member to invite you`);
}

/**
 * Starts or finds a group conversation, which the chat's protocol calls a `talk`. All its participants become
 * members at once.
 */
function startGroupConversation({ session, say, words }: ServiceCall): void {
  if (words.length === 0) say('The nicks are missing: TALK nick nick');
  else if (words.length === 1)
    say(`A group conversation needs at least three people. For one, type /msg ${words[0] ?? ''}`);
  else
    session.request(requestLine('talk', words.join(',')), (reply) => {
      const name = parseFields(reply.lines[0] ?? '').get('room');
      if (reply.code !== 'ok' || name === undefined) say(capitalize(errorText(reply)));
      else {
        session.rooms.joined(name);
        say(`You are in ${name}`);
      }
    });
}

function setRoom({ session, say, words: [room = '', setting = '', name = ''] }: ServiceCall): void {
  if (!/^(FOUNDER|OWNER)$/i.test(setting) || name === '')
    say('Use /mode, /topic and /invite to configure a room. To transfer it: SET #room FOUNDER nick');
  else session.requestAndEcho(requestLine('owner', room, name), (reply) => say(capitalize(errorText(reply))));
}

const CHANSERV_COMMANDS: readonly ServiceCommand[] = [
  {
    words: ['OP'],
    usage: '#room [nick]',
    does: 'makes a member an operator, like /mode +o',
    run: modeCommand('+o'),
  },
  { words: ['DEOP'], usage: '#room [nick]', does: 'undoes OP', run: modeCommand('-o') },
  {
    words: ['VOICE'],
    usage: '#room [nick]',
    does: 'lets a member post despite +m',
    run: modeCommand('+v'),
  },
  {
    words: ['DEVOICE'],
    usage: '#room [nick]',
    does: 'undoes VOICE',
    run: modeCommand('-v'),
  },
  {
    words: ['KICK'],
    usage: '#room nick [why]',
    does: 'removes a member',
    run: ({ session, words: [room = '', name = '', ...why] }) => kick(session, [room, name, why.join(' ')]),
  },
  { words: ['BAN', 'AKICK'], usage: '#room nick', does: 'bans a user', run: modeCommand('+b') },
  { words: ['UNBAN'], usage: '#room nick', does: 'lifts a ban', run: modeCommand('-b') },
  { words: ['INVITE'], usage: '#room nick', does: 'invites a user', run: inviteTo },
  {
    words: ['TOPIC'],
    usage: '#room text',
    does: 'sets the topic',
    run: ({ session, words: [room = '', ...text] }) => topic(session, [room, text.join(' ')]),
  },
  {
    words: ['TALK'],
    usage: 'nick nick',
    does: 'starts a group conversation',
    run: startGroupConversation,
  },
  { words: ['INFO', 'STATUS'], usage: '#room', does: 'shows the owner and settings', run: roomInfo },
  {
    words: ['ACCESS', 'FLAGS', 'LIST'],
    usage: '#room',
    does: 'lists the operators',
    run: (call) => call.session.startJob(listOperators(call)),
  },
  { words: ['SET'], usage: '#room FOUNDER nick', does: 'transfers the room to another member', run: setRoom },
  unsupported(['REGISTER'], 'Rooms need no registration. To create and own one, /join a new name'),
  unsupported(['DROP'], 'A room ends when its last member leaves'),
];

export const SERVICE_COMMANDS: Readonly<Record<Service, readonly ServiceCommand[]>> = {
  NickServ: NICKSERV_COMMANDS,
  ChanServ: CHANSERV_COMMANDS,
};
