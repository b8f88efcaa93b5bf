import { NO_MESSAGE } from '../../chat/ids.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import { requestLine } from '../../client/request-lines.ts';
import { wait } from '../pipe/connection.ts';
import type { ChatReply } from './chat-link.ts';
import { errorText } from './error-text.ts';
import { request, requestWithRetries, run, waitUntilCaughtUp, type Flow } from './flow.ts';
import { isSameName } from './irc-context.ts';
import { TEMPORARY_CONNECTED } from './irc-events.ts';
import type { TemporaryAccount } from './irc-records.ts';
import { firstCharacters, fromIrc } from './irc-line.ts';
import { temporaryId } from './abandoned-accounts.ts';
import {
  NEW_NICK,
  NEW_NICK_HINT,
  changeNick,
  logIn,
  loginOf,
  loginErrorText,
  type Login,
} from './accounts.ts';
import { askForPassword } from './commands/services.ts';
import { REAL_NAME_CHARACTERS, greet, welcome } from './commands/server.ts';
import type { IrcSession } from './session.ts';
import { parseFields } from '../../client/rooms.ts';
import { refusalIn } from '../../chat/text/refusals.ts';

/** Matches the name of every existing account. New names have stricter rules (`NEW_NICK`). */
const NICK = /^[A-Za-z0-9_.-]{1,32}$/;
const MAX_USER_CHARACTERS = 32;
const MAX_SASL_CHARACTERS = 4_096;
/** SASL data arrives in pieces of this length. A shorter piece, or `+`, ends it. */
const SASL_PIECE_LENGTH = 400;
/**
 * How long a login may wait for its password check. When a machine fails, all its clients reconnect at once,
 * and their passwords are checked one by one. Clients give up after one or two refusals, so waiting is better
 * than refusing.
 */
export const LOGIN_TIMEOUT_MS = 60_000;
const IN_USE = 'Nickname is already in use';
const DELETED_DURING_LOGIN: ChatReply = {
  code: 'unavailable',
  text: 'the account was deleted during the login',
  lines: [],
};

/**
 * Handles IRC connection registration (`PASS`, `NICK`, `USER`, SASL), from the client's first line to the
 * welcome. It ends in one of three ways:
 * - The client logs in to an account, and `session.person` is set.
 * - It gets a temporary account, which has no password and ends with the connection.
 * - Where those are not allowed, it is welcomed as `unauthenticated`, and must identify to NickServ.
 * Three-digit strings are IRC numeric replies. Strings such as `attach|…` are commands of the pipe protocol,
 * the chat's own line protocol. A `Flow` is a coroutine that waits for their replies.
 */
export class Registration {
  readonly #session: IrcSession;
  /** The requested nick; null if there is none, or it was refused. */
  nick: string | null = null;
  /** Whether the client has sent `NICK` at all, even with a nick that was refused. */
  #hasRequestedNick = false;
  /** The names from `USER`; null until that arrives. */
  #user: Pick<TemporaryAccount, 'user' | 'realName'> | null = null;
  #password: string | null = null;
  /** Whether capability negotiation is in progress. `CAP END` finishes it. */
  #isNegotiating = false;
  /** The SASL data received so far; null if no SASL exchange is in progress. */
  #sasl: string | null = null;
  /** Whether the node has caught up with the cluster since this client connected. */
  #hasCaughtUp = false;
  /** The user has received all messages up to this ID, on this client or another. */
  receivedUpTo = NO_MESSAGE;

  constructor(session: IrcSession) {
    this.#session = session;
  }

  /** Begins or ends capability negotiation. The welcome waits until it is over. */
  negotiate(phase: 'open' | 'over'): void {
    this.#isNegotiating = phase === 'open';
    if (phase === 'over' && this.#sasl !== null) {
      this.#sasl = null;
      this.#session.reply('906', 'SASL authentication aborted');
    }
    this.proceed();
  }

  /** Handles `PASS secret` or `PASS ann@phone:secret`. */
  pass(text: string): void {
    this.#password = text;
  }

  /** Handles `NICK`. Before a login it only records the nick, which the login may replace. */
  handleNick(nick: string): void {
    const session = this.#session;
    if (nick === '') return session.reply('431', 'No nickname given');
    this.#hasRequestedNick = true;
    if (session.state === 'open') return run(changeNick(session, nick));

    // A client that logs in gets its nick from the welcome, so any requested nick is accepted.
    if (!NICK.test(nick) && !this.#mayLogIn)
      return session.reply('432', nick, 'A nick must have 1 to 32 characters of A-Z a-z 0-9 _ - .');

    const formerMask = session.mask;
    this.nick = nick;
    if (session.state !== 'unauthenticated') return this.proceed();

    // The client has been welcomed under its former nick, so it must learn of the change.
    session.answer({ source: formerMask, command: 'NICK', params: [nick] });
    askForPassword(session, nick);
  }

  /** Whether the client has logged in, sent a password, or may still use SASL. */
  get #mayLogIn(): boolean {
    return this.#session.person !== null || this.#password !== null || this.#isNegotiating;
  }

  /** Handles `USER`. Its names are shown only for temporary accounts. */
  handleUser(user: string, realName: string): void {
    // Keep only the characters that are safe in `nick!user@host`, and only the part before an `@`.
    const [name = ''] = user
      .replace(/[^A-Za-z0-9_.@-]/g, '')
      .slice(0, MAX_USER_CHARACTERS)
      .split('@');
    this.#user = { user: name, realName: firstCharacters(fromIrc(realName) ?? '', REAL_NAME_CHARACTERS) };
    this.proceed();
  }

  /** Logs the client in or welcomes it, if it has sent everything that registration needs. */
  proceed(): void {
    const session = this.#session;
    if (session.state === 'unauthenticated') {
      if (session.person !== null) welcome(session);
      return;
    }

    // A logged-in client uses the account's name, even if its requested nick was refused.
    const hasNick = session.person === null ? this.nick !== null : this.#hasRequestedNick;
    if (session.state !== 'registering' || this.#isNegotiating || !hasNick || this.#user === null) return;
    if (session.person !== null) welcome(session);
    else run(this.#logIn());
  }

  /**
   * Welcomes a client that sent no password, because users and bots may identify to NickServ afterwards.
   * Until then it sees nothing of the chat.
   */
  #welcomeUnauthenticated(nick: string): void {
    const session = this.#session;
    session.markUnauthenticated();
    greet(session);
    askForPassword(session, nick);
  }

  *#logIn(): Flow {
    yield* waitUntilCaughtUp(this.#session);
    if (this.nick === null) return;
    if (this.#password !== null) yield* this.#logInWithPassword(this.nick, this.#password);
    else yield* this.#enterWithoutPassword(this.nick);
  }

  // ---- AUTHENTICATE ----

  /**
   * Handles `AUTHENTICATE`. The first one names the SASL mechanism, the next ones carry base64 data, and `*`
   * aborts.
   */
  authenticate(text: string): void {
    const session = this.#session;
    if (session.person?.isTemporary === false) return session.reply('907', 'You have already authenticated');
    if (!session.capabilities.has('sasl')) return session.reply('904', 'Request the capability sasl first');

    if (text === '*') {
      this.#sasl = null;
      session.reply('906', 'SASL authentication aborted');
    } else if (this.#sasl === null) this.#beginSasl(text);
    else this.#appendSasl(this.#sasl, text);
  }

  /** Accepts the mechanism `PLAIN`, and asks for its data with a `+`. */
  #beginSasl(mechanism: string): void {
    const session = this.#session;
    if (mechanism.toUpperCase() !== 'PLAIN') {
      session.reply('908', 'PLAIN', 'are available SASL mechanisms');
      session.reply('904', 'SASL authentication failed');
      return;
    }

    this.#sasl = '';
    session.answer({ command: 'AUTHENTICATE', params: ['+'] });
  }

  #appendSasl(received: string, text: string): void {
    const session = this.#session;
    if (text.length > SASL_PIECE_LENGTH || received.length + text.length > MAX_SASL_CHARACTERS) {
      this.#sasl = null;
      if (text.length > SASL_PIECE_LENGTH) session.reply('905', 'SASL message too long');
      else session.reply('904', 'SASL authentication failed: the password is too long');
      return;
    }

    this.#sasl = text === '+' ? received : received + text;
    if (text.length === SASL_PIECE_LENGTH) return;

    const message = this.#sasl;
    this.#sasl = null;
    run(this.#checkSasl(message));
  }

  *#checkSasl(message: string): Flow {
    const session = this.#session;
    yield* waitUntilCaughtUp(session);

    // SASL PLAIN sends the identity to act as (usually empty), the login name, and the password.
    const [actAs = '', name = '', password = ''] = decodeBase64(message).split('\0');
    const login = this.#saslLogin(name, password);
    const actsAsItself =
      actAs === '' || actAs === name || (login !== null && isSameName(actAs, login.account));
    if (login === null || !actsAsItself) {
      session.reply('904', 'SASL authentication failed');
      return;
    }

    // Keep the current nick for these replies, because the client learns the account's name after them.
    const { nick, mask } = session;
    const sendNumeric = (numeric: string, ...params: readonly string[]): void =>
      session.answer({ command: numeric, params: [nick, ...params] });
    yield* logIn(session, login, (reason) => {
      if (reason === null) {
        sendNumeric('900', mask, session.nick, `You are now logged in as ${session.nick}`);
        sendNumeric('903', 'SASL authentication successful');
      } else sendNumeric('904', `SASL authentication failed: ${reason}`);
    });
  }

  /**
   * Chooses the account for a SASL login name. HexChat sends its "user name", which is often the computer's
   * login name. So the nick is used if the name is no account.
   */
  #saslLogin(name: string, password: string): Login | null {
    const namedLogin = loginOf(name, password);
    if (namedLogin !== null && this.#exists(namedLogin.account)) return namedLogin;

    const nickLogin = this.nick === null ? null : loginOf(this.nick, password);
    return nickLogin ?? namedLogin;
  }

  // ---- PASS, and temporary accounts ----

  *#logInWithPassword(nick: string, text: string): Flow {
    const session = this.#session;
    const colon = text.indexOf(':');
    const namedLogin = colon === -1 ? null : loginOf(text.slice(0, colon), text.slice(colon + 1));
    // A password may contain a colon, so the part before it only counts if it names an account.
    const login = namedLogin !== null && this.#exists(namedLogin.account) ? namedLogin : loginOf(nick, text);
    if (login === null) return;

    const reply = yield* this.attach(login);
    if (reply.code === 'ok') {
      this.proceed();
      return;
    }

    const isWrongPassword = reply.code === 'not-found';
    const advice = isWrongPassword ? `. Set the password of ${login.account} as the server password` : '';
    session.reply('464', `${loginErrorText(reply)}${advice}`);
    session.close('login failed');
  }

  /**
   * Admits a client without a password. It creates a temporary account, or takes over an offline account that
   * has no password.
   */
  *#enterWithoutPassword(nick: string): Flow {
    const session = this.#session;
    if (session.temporaryAccounts === 'refused') return this.#welcomeUnauthenticated(nick);

    const refuse = (numeric: '432' | '433', reason: string): void => {
      this.nick = null;
      session.reply(numeric, nick, reason);
    };

    // The client may have just quit under this nick on another node, which this one may not have applied yet.
    if (this.#isOnline(nick) && !this.#hasCaughtUp) {
      this.#hasCaughtUp = true;
      yield* wait<void>((done) => session.waitFor(session.context.catchUp, done));
    }

    const credential = session.context.chat.credentialById(idOfName(nick));
    if (credential === undefined && !NEW_NICK.test(nick)) return refuse('432', NEW_NICK_HINT);
    if (credential !== undefined && credential.passwordHash !== null)
      return refuse('433', `${IN_USE}. If it is yours, set its password as the server password or for SASL`);
    if (this.#isOnline(nick)) return refuse('433', IN_USE);

    const login =
      credential === undefined
        ? this.createTemporary(nick)
        : this.attach({ account: nick, device: '', password: '' });
    const reply = yield* login;
    if (reply.code === 'ok') return this.proceed();
    if (refusalIn(reply.text)?.reason === 'name-used-recently') return refuse('433', errorText(reply));
    if (reply.code === 'taken') return refuse('433', IN_USE);
    if (reply.code === 'invalid') return refuse('432', errorText(reply));
    return session.close(errorText(reply));
  }

  /**
   * Creates a temporary account. The connection first says `hello` as a device (a client that receives all
   * its account's conversations), with 1 as its first command number. If it did that after creating the
   * account, other users would see the account leave and return.
   */
  *createTemporary(nick: string): Flow<ChatReply> {
    const session = this.#session;
    const { context } = session;
    const helloReply = yield* requestWithRetries(
      session,
      requestLine('hello', temporaryId(context, nick), 1, 'device'),
    );
    if (helloReply.code !== 'ok') return helloReply;
    session.links.first.becomeClient(1);

    const created = yield* request(session, requestLine('create-account', nick));
    context.counts.countLogin(created.code);
    if (created.code !== 'ok') return created;

    const index = context.chat.credentialById(idOfName(nick))?.account;
    if (index === undefined) return DELETED_DURING_LOGIN;
    session.person = { name: nick, index, isTemporary: true };
    this.receivedUpTo = session.views.last;

    // The chat does not store the names from `USER`, so every node is given them here.
    const { user = '', realName = '' } = this.#user ?? {};
    const temporary = { name: nick, account: index, user: user || nick, realName: realName || nick };
    context.records.enter(temporary);
    yield* wait<void>((done) => session.notifyOtherNodes({ kind: TEMPORARY_CONNECTED, ...temporary }, done));
    return created;
  }

  /**
   * Logs in to an account with the pipe command `attach`. The reply has the account's `name`, this client's
   * `next` command number, and the message ID `after` which delivery resumes.
   */
  *attach({ account, device, password }: Login): Flow<ChatReply> {
    const session = this.#session;
    const reply = yield* requestWithRetries(session, `attach|${idOfName(account)}|${device}|${password}`);
    session.context.counts.countLogin(reply.code);
    if (reply.code !== 'ok') return reply;

    const fields = parseFields(reply.lines[0] ?? '');
    const index = session.context.chat.credentialById(idOfName(account))?.account;
    const name = fields.get('name');
    if (index === undefined || name === undefined) return DELETED_DURING_LOGIN;

    session.person = { name, index, isTemporary: false };
    session.links.first.becomeClient(Number(fields.get('next')));
    this.receivedUpTo = Number(fields.get('after'));
    return reply;
  }

  #exists(account: string): boolean {
    return this.#session.context.chat.credentialById(idOfName(account)) !== undefined;
  }

  #isOnline(name: string): boolean {
    const views = this.#session.context.chat.conversations();
    const account = this.#session.context.chat.credentialById(idOfName(name))?.account;
    return account !== undefined && views.isOnline(account);
  }
}

function decodeBase64(base64: string): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}
