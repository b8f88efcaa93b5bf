import { factsOf, whyNot, type ChatReply } from './chat-link.ts';
import { isSameName, type Guest } from './irc-context.ts';
import { firstCharacters, fromIrc } from './irc-line.ts';
import { guestId } from './left-guests.ts';
import { NEW_NICK, NEW_NICK_FORM, changeNick, logIn, loginOf, whyNoLogin, type Login } from './accounts.ts';
import { askForPassword } from './commands/services.ts';
import { REAL_NAME_CHARACTERS, greet, welcome } from './commands/server.ts';
import type { IrcSession } from './session.ts';

/** The names of all accounts. */
const NICK = /^[A-Za-z0-9_.-]{1,32}$/;
const MAX_USER_CHARACTERS = 32;
const MAX_SASL_CHARACTERS = 4_096;
const SASL_PIECE = 400;
/**
 * When a machine dies, all its clients reconnect at once, and their passwords are checked one after the other. Clients give up after one or two refusals, so
 * a password may wait this long for its turn.
 */
export const PATIENT_FOR_MS = 60_000;
/** How long a login is retried while there is no leader. After that, the client should try another node. */
const AGAIN_FOR_MS = 24_000;
const RETRY_AFTER_MS = 300;

/** The registration of a client, from its first line to the welcome. */
export class Registration {
  readonly #session: IrcSession;
  /** What the client wants to be called, as long as nothing speaks against it. */
  nick: string | null = null;
  #hasAskedForNick = false;
  /** What the client calls its user; null: nothing yet. */
  #user: Pick<Guest, 'user' | 'realName'> | null = null;
  #password: string | null = null;
  /** The client negotiates, and says when it is done. */
  #negotiates = false;
  #sasl: string | null = null;

  constructor(session: IrcSession) {
    this.#session = session;
  }

  negotiate(is: 'open' | 'over'): void {
    this.#negotiates = is === 'open';
    if (is === 'over' && this.#sasl !== null) {
      this.#sasl = null;
      this.#session.reply('906', 'SASL authentication aborted');
    }
    this.proceed();
  }

  /** `PASS secret`, or `PASS ann@phone:secret`. */
  pass(text: string): void {
    this.#password = text;
  }

  takeNick(nick: string): void {
    const session = this.#session;
    this.#hasAskedForNick ||= nick !== '';
    if (nick === '') session.reply('431', 'No nickname given');
    else if (session.state === 'open') changeNick(session, nick);
    // Who logs in is told the nick by the welcome, whatever the client asks for.
    else if (!NICK.test(nick) && !this.#hasLogin)
      session.reply('432', nick, 'A nick has 1 to 32 of the characters A-Z a-z 0-9 _ - .');
    else {
      const before = session.mask;
      this.nick = nick;
      if (session.state === 'visiting') {
        session.answer({ source: before, command: 'NICK', params: [nick] });
        askForPassword(session, nick);
      } else this.proceed();
    }
  }

  /** Whether the client says who it is, besides its nick. */
  get #hasLogin(): boolean {
    return this.#session.person !== null || this.#password !== null || this.#negotiates;
  }

  /** The names are shown for guests only. */
  takeUser(user: string, realName: string): void {
    const [name = ''] = user
      .replace(/[^A-Za-z0-9_.@-]/g, '')
      .slice(0, MAX_USER_CHARACTERS)
      .split('@');
    this.#user = { user: name, realName: firstCharacters(fromIrc(realName) ?? '', REAL_NAME_CHARACTERS) };
    this.proceed();
  }

  /** Continues if the client has sent everything that is needed. */
  proceed(): void {
    const session = this.#session;
    if (session.state === 'visiting') {
      if (session.person !== null) welcome(session);
      return;
    }
    // Who has logged in needs no other nick than the account's, even if the wanted one was refused before.
    const hasNick = session.person === null ? this.nick !== null : this.#hasAskedForNick;
    if (session.state !== 'registering' || this.#negotiates || !hasNick || this.#user === null) return;
    if (session.person !== null) welcome(session);
    else this.whenCurrent(() => this.#logIn());
  }

  /** Welcomes a client without a password, as people and bots may send it to NickServ once they are in. Until then they see nothing of the chat. */
  #visit(nick: string): void {
    const session = this.#session;
    session.visit();
    greet(session);
    askForPassword(session, nick);
  }

  #logIn(): void {
    if (this.nick === null) return;
    if (this.#password !== null) this.#loginWithPassword(this.nick, this.#password);
    else this.#enterAsGuest(this.nick);
  }

  /**
   * A node that is starting does not know its people yet, and would take their passwords for wrong. Clients that are refused when they reconnect stay away for
   * good, so they wait.
   */
  whenCurrent(then: () => void, sinceMs = this.#session.context.clock.nowMs()): void {
    const session = this.#session;
    if (session.context.isCurrent()) then();
    else if (session.context.clock.nowMs() - sinceMs < AGAIN_FOR_MS)
      session.later(RETRY_AFTER_MS, () => this.whenCurrent(then, sinceMs));
    else session.close('this node is still starting, connect to another one or try again');
  }

  // ---- AUTHENTICATE ----

  authenticate(text: string): void {
    const session = this.#session;
    if (session.person?.isGuest === false) session.reply('907', 'You have already authenticated');
    else if (!session.capabilities.has('sasl')) session.reply('904', 'Request the capability sasl first');
    else if (text === '*') {
      this.#sasl = null;
      session.reply('906', 'SASL authentication aborted');
    } else if (this.#sasl === null) {
      if (text.toUpperCase() === 'PLAIN') {
        this.#sasl = '';
        session.answer({ command: 'AUTHENTICATE', params: ['+'] });
      } else {
        session.reply('908', 'PLAIN', 'are available SASL mechanisms');
        session.reply('904', 'SASL authentication failed');
      }
    } else this.#takeSasl(this.#sasl, text);
  }

  #takeSasl(before: string, text: string): void {
    const session = this.#session;
    if (text.length > SASL_PIECE || before.length + text.length > MAX_SASL_CHARACTERS) {
      this.#sasl = null;
      if (text.length > SASL_PIECE) session.reply('905', 'SASL message too long');
      else session.reply('904', 'SASL authentication failed: no password is that long');
      return;
    }
    this.#sasl = text === '+' ? before : before + text;
    if (text.length === SASL_PIECE) return;
    const message = this.#sasl;
    this.#sasl = null;
    this.whenCurrent(() => this.#checkSasl(message));
  }

  #checkSasl(message: string): void {
    const session = this.#session;
    const [authorized = '', name = '', password = ''] = decoded(message).split('\0');
    const named = loginOf(name, password);
    // HexChat sends what it calls the user name, which is often that of the computer.
    const byNick = this.nick === null ? null : loginOf(this.nick, password);
    const login = named !== null && (this.#exists(named.account) || byNick === null) ? named : byNick;
    if (
      login === null ||
      (authorized !== '' && authorized !== name && !isSameName(authorized, login.account))
    ) {
      session.reply('904', 'SASL authentication failed');
      return;
    }
    // The client learns the name of the account behind these.
    const { nick, mask } = session;
    const say = (number: string, ...params: readonly string[]): void =>
      session.answer({ command: number, params: [nick, ...params] });
    logIn(session, login, (why) => {
      if (why === null) {
        say('900', mask, session.nick, `You are now logged in as ${session.nick}`);
        say('903', 'SASL authentication successful');
      } else say('904', `SASL authentication failed: ${why}`);
    });
  }

  // ---- the other ways ----

  #loginWithPassword(nick: string, text: string): void {
    const session = this.#session;
    const colon = text.indexOf(':');
    const named = colon === -1 ? null : loginOf(text.slice(0, colon), text.slice(colon + 1));
    // A password may have a colon in it, so what stands before must be an account.
    const login = named !== null && this.#exists(named.account) ? named : loginOf(nick, text);
    if (login === null) return;
    this.attach(login, (reply) => {
      if (reply.code === 'ok') {
        this.proceed();
        return;
      }
      const isWrong = reply.code === 'not-found';
      const advice = isWrong ? `. Set the password of ${login.account} as the server password` : '';
      session.reply('464', `${whyNoLogin(reply)}${advice}`);
      session.close('you could not be logged in');
    });
  }

  #enterAsGuest(nick: string): void {
    const session = this.#session;
    const credential = session.context.chat.credentialById(`${nick}123`);
    if (session.guests === 'refused') {
      this.#visit(nick);
      return;
    }
    if (credential !== undefined && (credential.passwordHash !== null || this.#isOnline(nick))) {
      this.nick = null;
      session.reply(
        '433',
        nick,
        credential.passwordHash === null
          ? 'Nickname is already in use'
          : 'Nickname is already in use. If it is yours, set its password as the server password or for SASL',
      );
      return;
    }
    const login: Login = { account: nick, device: '', password: '' };
    if (credential !== undefined) {
      this.attach(login, (reply) => this.#entered(reply, nick));
      return;
    }
    if (!NEW_NICK.test(nick)) {
      this.nick = null;
      session.reply('432', nick, NEW_NICK_FORM);
      return;
    }
    this.createGuest(nick, (reply) => this.#entered(reply, nick));
  }

  /** The connection becomes a device before there is an account. If it took up one later, others would see the guest go, and come again. */
  createGuest(nick: string, then: (reply: ChatReply) => void): void {
    const session = this.#session;
    if (!this.#hasRooms()) return;
    this.askPatiently(`hello|${guestId(session.context, nick)}|1|device`, (greeted) => {
      if (greeted.code !== 'ok') {
        then(greeted);
        return;
      }
      session.links.first.becomeClient(1);
      session.ask(`1|${nick}`, (created) => {
        const index = session.context.chat.credentialById(`${nick}123`)?.account;
        session.context.counts.login(created.code);
        if (created.code !== 'ok' || index === undefined) {
          then(created);
          return;
        }
        session.person = { name: nick, index, isGuest: true };
        this.after = session.views.last;
        const { user = '', realName = '' } = this.#user ?? {};
        const guest = {
          name: nick,
          user: user === '' ? nick : user,
          realName: realName === '' ? nick : realName,
        };
        session.context.guestList.enter(guest);
        session.tellOthers({ kind: 'guest', ...guest }, () => then(created));
      });
    });
  }

  #entered(reply: ChatReply, nick: string): void {
    const session = this.#session;
    if (reply.code === 'ok') this.proceed();
    else if (reply.code === 'taken') {
      this.nick = null;
      session.reply('433', nick, 'Nickname is already in use');
    } else if (reply.code === 'invalid') {
      this.nick = null;
      session.reply('432', nick, whyNot(reply));
    } else session.close(whyNot(reply));
  }

  #hasRooms(): boolean {
    const session = this.#session;
    if (session.context.chat.conversations() !== null) return true;
    session.close('this cluster has no rooms yet: an operator has to run npx --no conclave upgrade');
    return false;
  }

  attach(login: Login, then: (reply: ChatReply) => void): void {
    const session = this.#session;
    if (!this.#hasRooms()) return;
    this.askPatiently(`attach|${login.account}123|${login.device}|${login.password}`, (reply) => {
      session.context.counts.login(reply.code);
      const facts = factsOf(reply.lines[0] ?? '');
      const index = session.context.chat.credentialById(`${login.account}123`)?.account;
      const name = facts.get('name');
      if (reply.code !== 'ok' || index === undefined || name === undefined) {
        then(reply.code === 'ok' ? { ...reply, code: 'unavailable' } : reply);
        return;
      }
      session.person = { name, index, isGuest: false };
      session.links.first.becomeClient(Number(facts.get('next')));
      this.after = Number(facts.get('after'));
      then(reply);
    });
  }

  /** `refusedAtMs`: when it was refused for the first time. */
  askPatiently(command: string, then: (reply: ChatReply) => void, refusedAtMs?: number): void {
    const session = this.#session;
    session.ask(command, (reply) => {
      const nowMs = session.context.clock.nowMs();
      const sinceMs = refusedAtMs ?? nowMs;
      if (nowMs - sinceMs < AGAIN_FOR_MS && (reply.code === 'busy' || reply.code === 'unavailable'))
        session.later(RETRY_AFTER_MS, () => this.askPatiently(command, then, sinceMs));
      else then(reply);
    });
  }

  /** The client has seen everything up to this ID, on this device or another. */
  after = 0;

  #exists(account: string): boolean {
    return this.#session.context.chat.credentialById(`${account}123`) !== undefined;
  }

  #isOnline(name: string): boolean {
    const views = this.#session.context.chat.conversations();
    const account = this.#session.context.chat.credentialById(`${name}123`)?.account;
    return views !== null && account !== undefined && views.isOnline(account);
  }
}

function decoded(base64: string): string {
  return Buffer.from(base64, 'base64').toString('utf8');
}
