import { idOfName } from '../../chat/text/account-ids.ts';
import { requestLine } from '../../client/request-lines.ts';
import { wait } from '../pipe/connection.ts';
import type { ChatReply } from './chat-link.ts';
import { errorText } from './error-text.ts';
import { profileOf, realNameOf } from './conversation-lines.ts';
import { request, requestWithRetries, waitUntilCaughtUp, type Flow } from './flow.ts';
import { isSameName } from './irc-context.ts';
import type { IrcSession, Person } from './session.ts';

/*
 * Logins, nick changes and new accounts for IRC clients.
 * `session.person` is the logged-in user, or null before a login. A temporary account has no password, and
 * ends with its connection. A mask is IRC's `nick!user@host`. Three-digit strings are IRC numeric replies,
 * and strings such as `join|#room` are commands of the pipe protocol, the chat's own line protocol.
 * A `Flow` is a coroutine that waits for the chat's replies with `yield*`.
 */

/** The form of a new account's name, valid both in IRC and in the chat. */
export const NEW_NICK = /^[A-Za-z_][A-Za-z0-9_-]{0,31}$/;
export const NEW_NICK_HINT =
  'A new nick must start with a letter or _, and have up to 32 characters of A-Z a-z 0-9 _ -';
/**
 * Matches a login name. `ann@phone` or `ann/phone` is the account `ann` on a device (one of its clients)
 * named `phone`.
 */
const LOGIN = /^([^@/]+)(?:[@/]([A-Za-z0-9_.-]{1,32}))?$/;

/** The credentials that a client logs in with. */
export interface Login {
  readonly account: string;
  /** The device name. If empty, a free device slot is used. */
  readonly device: string;
  readonly password: string;
}

/** Parses a login name; null if it is malformed. */
export function loginOf(name: string, password: string): Login | null {
  const [, account, device = ''] = LOGIN.exec(name) ?? [];
  return account === undefined || /[|\s]/.test(account) ? null : { account, device, password };
}

/**
 * Returns the error text for a refused login. The chat does not distinguish an unknown name from a wrong
 * password.
 */
export const loginErrorText = (reply: ChatReply): string =>
  reply.code === 'not-found' ? 'Wrong name or password' : errorText(reply);

/**
 * Logs in a client that has no login yet, or has a temporary account.
 * @param sendReply writes the reply, which must precede the welcome or the new nick. It gets null on success,
 *   or else the reason of the failure.
 */
export function* logIn(session: IrcSession, login: Login, sendReply: (reason: string | null) => void): Flow {
  const { registration, person } = session;

  // `attach` logs in, and `proceed` sends the welcome once the rest of IRC's handshake is done.
  if (person === null) {
    yield* waitUntilCaughtUp(session);
    const reply = yield* registration.attach(login);
    // A denied login may have taken its device already, and that may be logged in by an app password.
    if (reply.code === 'denied') session.links.renewFirst();
    if (reply.code !== 'ok') return sendReply(loginErrorText(reply));
    sendReply(null);
    return registration.proceed();
  }

  // A client must not take over another client's temporary account.
  if (session.context.chat.credentialById(idOfName(login.account))?.passwordHash === null)
    return sendReply(`${login.account} is a temporary account. Enter the name and password of your account`);

  const { mask } = session;
  const reply = yield* replaceTemporary(session, person, registration.attach(login));
  if (reply.code !== 'ok') return sendReply(loginErrorText(reply));
  sendReply(null);
  return announceNick(session, mask);
}

/**
 * Handles `NICK` after the welcome. Only a client with a temporary account can change its nick, which moves
 * it to a new such account.
 */
export function* changeNick(session: IrcSession, nick: string): Flow {
  const { person, mask, registration } = session;
  if (person === null || nick === person.name) return undefined;

  // Names ignore case, so the new temporary account could not exist beside the present one.
  if (session.isMe(nick))
    return session.reply('447', `Your nick stays ${person.name}, because its case cannot be changed`);

  if (profileOf(session, nick) !== null) return session.reply('433', nick, 'Nickname is already in use');
  if (!person.isTemporary) return yield* refuseNick(session, person, nick);
  if (!NEW_NICK.test(nick)) return session.reply('432', nick, NEW_NICK_HINT);

  const reply = yield* replaceTemporary(session, person, registration.createTemporary(nick));
  return reply.code === 'ok' ? announceNick(session, mask) : session.reply('432', nick, errorText(reply));
}

/** Matches the suffixes that people add to their nick to show that they are away, as in `ann|away`. */
const AWAY_NICK =
  /^[|_`^-]+\[?(away|afk|brb|bbl|out|off|gone|busy|lunch|dinner|food|work|sleep|zzz+|nacht|weg)\]?$/i;

/** An account's nick cannot change. A nick such as `ann|away` sets the away message instead. */
function* refuseNick(session: IrcSession, { name }: Person, nick: string): Flow {
  const suffix = isSameName(nick.slice(0, name.length), name) ? nick.slice(name.length) : '';
  const [, awayWord] = AWAY_NICK.exec(suffix) ?? [];
  if (awayWord === undefined)
    return session.reply('447', 'Your nick is your account name. Use /setname to change your display name');

  const reply = yield* request(session, requestLine('profile', 'away', awayWord.toLowerCase()));
  if (reply.code === 'ok') session.reply('306', 'You have been marked as being away, until you type /away');
  return session.reply('447', `Your nick stays ${name}, because it is your account name`);
}

/**
 * Moves a client from its temporary account to another, in the same rooms. Others see the first one quit.
 * After a success, `announceNick` must follow.
 * @param login runs on a second connection to the chat, because the pipe service allows one client per
 *   connection.
 */
function* replaceTemporary(session: IrcSession, temporary: Person, login: Flow<ChatReply>): Flow<ChatReply> {
  const { rooms, feed, links, mask } = session;

  // Pause the delivery of messages, and open the second connection. After a success, `announceNick` resumes
  // the delivery.
  feed.hold();
  links.add();
  session.formerPerson = temporary;

  const reply = yield* login;
  if (reply.code !== 'ok') {
    session.formerPerson = null;
    // The newest connection comes first, so this returns to the temporary account's.
    links.dropFirst();
    // A denied login may have received the messages of its device, if an app password had logged that in.
    if (reply.code === 'denied') feed.discardBuffered();
    feed.release();
    return reply;
  }

  // A client cannot merge two members of a room. So it is sent a PART (`forget`) for each of its rooms that
  // the new account is already in. That account then joins the other rooms.
  const joinedRooms = new Set(session.views.roomNamesOf(session.account).map((name) => name.toLowerCase()));
  for (const room of rooms.all) if (joinedRooms.has(room.toLowerCase())) rooms.forget(room, mask);
  for (const room of rooms.all) yield* request(session, requestLine('join', room));

  yield* wait<void>((done) => session.endTemporary(temporary, `is ${session.nick} now`, done));
  return reply;
}

/** Sends a client that has switched accounts its new nick and rooms. */
function announceNick(session: IrcSession, formerMask: string): void {
  const { rooms, feed, watch, nick } = session;
  session.answer({ source: formerMask, command: 'NICK', params: [nick] });
  for (const room of rooms.all) for (const line of rooms.newOwnerLines(room)) session.answer(line);
  rooms.refresh();
  watch.resubscribe();
  feed.open();
}

/**
 * Records that this user's client has quit, and notifies the other nodes. Calls back once they have been
 * notified. The event is `gone` for a temporary account, which is deleted, and `quit` for anyone else.
 */
export function recordQuit(
  session: IrcSession,
  { name, index, isTemporary }: Person,
  reason: string,
  callback?: () => void,
): void {
  const { records, localClients, clock, otherNodes } = session.context;
  const profile = profileOf(session, name);
  const realName = profile === null ? name : realNameOf(session, profile);
  const departure = { name, account: index, user: session.userOf(name), realName, why: reason };
  const atMs = clock.wallTimeMs();

  if (isTemporary) {
    records.leave({ ...departure, atMs });
    localClients.notifyTemporaryLeft(name);
  } else records.quit({ ...departure, atMs });
  otherNodes.broadcast({ kind: isTemporary ? 'gone' : 'quit', ...departure }, callback);
}

// ---- new accounts ----

/** Handles `REGISTER account email password`. The account `*` stands for the client's current nick. */
export function* register(session: IrcSession, account: string, password: string): Flow {
  const { person, registration } = session;
  const name = account === '*' ? (person?.name ?? registration.nick ?? '') : account;
  const refuse = (code: string, reason: string): void => session.fail('REGISTER', code, name, reason);

  if (person?.isTemporary === false) return refuse('ALREADY_AUTHENTICATED', 'You are already logged in');
  if (registration.nick !== null && !isSameName(name, person?.name ?? registration.nick))
    return refuse('ACCOUNT_NAME_MUST_BE_NICK', 'The account name must be your nick');
  if (!NEW_NICK.test(name)) return refuse('BAD_ACCOUNT_NAME', NEW_NICK_HINT);

  return yield* createAccount(session, name, password, (reply) => {
    if (reply.code !== 'ok')
      return refuse(REGISTER_ERROR_CODES[reply.code] ?? 'TEMPORARILY_UNAVAILABLE', errorText(reply));
    session.answer({ command: 'REGISTER', params: ['SUCCESS', name, 'Your account is ready'] });
    if (session.person?.isTemporary === false)
      session.reply('900', session.mask, name, `You are now logged in as ${name}`);
  });
}

/** The IRCv3 error code of `REGISTER` for each reply code of the chat. */
const REGISTER_ERROR_CODES: Readonly<Record<string, string>> = {
  taken: 'ACCOUNT_EXISTS',
  invalid: 'WEAK_PASSWORD',
};

/**
 * Creates an account, and logs the client in.
 * @param sendReply writes the reply, which must precede the welcome.
 */
export function* createAccount(
  session: IrcSession,
  name: string,
  password: string,
  sendReply: (reply: ChatReply) => void,
): Flow {
  const { person, registration } = session;
  if (person !== null) return sendReply(yield* makePermanent(session, person, password));

  yield* waitUntilCaughtUp(session);
  const created = yield* requestWithRetries(session, requestLine('create-account', name, password));
  if (created.code !== 'ok') return sendReply(created);

  const attached = yield* registration.attach({ account: name, device: '', password });
  sendReply(created);

  // `attach` has logged the client in, and the pipe command `welcome` joins the default rooms. If the login
  // failed, the account still exists, and the usual login can try again with this password.
  if (attached.code === 'ok') yield* request(session, 'welcome');
  else registration.pass(password);
  return registration.proceed();
}

/** Gives a temporary account a password, so that it outlives the connection. */
function* makePermanent(session: IrcSession, temporary: Person, password: string): Flow<ChatReply> {
  const { context } = session;
  // The empty field is the old password.
  const reply = yield* requestWithRetries(session, requestLine('password', '', password));
  if (reply.code !== 'ok') return reply;

  // The connection keeps its client ID. That ID can be derived from the nick, so the account's next client
  // finds it and continues at the same read position.
  session.person = { ...temporary, isTemporary: false };
  context.records.forget(temporary.name);
  context.localClients.notifyRegistered(temporary.name);
  context.otherNodes.broadcast({ kind: 'account', name: temporary.name });
  session.requestInBackground(requestLine('welcome'));
  return reply;
}
