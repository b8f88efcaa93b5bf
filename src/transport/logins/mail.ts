import { randomUUID } from 'node:crypto';
import type { MailServer } from '../../chat/state/login-and-mail.ts';
import type { AccountIndex } from '../../chat/ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { PersonSummary } from '../../chat/views/people-views.ts';
import { Paces } from '../http/http-limits.ts';
import { sign, verified } from './company-logins.ts';
import { filled, wordsFor } from './mail-words.ts';
import { failureOf, type Letter, type Mailer, type SendOptions } from './mailer.ts';
import { PendingResets, type ResetPeers, type ResetRequest } from './pending-resets.ts';

export { Mailer, type Letter } from './mailer.ts';

export interface MailParts {
  readonly views: Pick<ChatViews, 'people' | 'credentialById'>;
  /** Null: no mail is sent. */
  readonly server: () => MailServer | null;
  /** The key that all nodes share; null: none of them has made it yet. */
  readonly key: () => string | null;
  /** Where browsers reach this node. */
  readonly site: () => string | null;
  readonly mailer: Pick<Mailer, 'send'>;
  /** Milliseconds since 1970, on which the nodes agree. */
  readonly nowMs: () => number;
  /** Writes to the log that a letter did not go out. */
  readonly warn: (why: string, letter: 'waits' | 'lost') => void;
  /** The nodes that send a password link if this one cannot. */
  readonly peers?: ResetPeers | undefined;
}

const ADDRESS = 'mail address';
const PASSWORD = 'mailed password';
const END = 'end of mail';
const DAY_MS = 86_400_000;
/** How long links are good. */
const ADDRESS_MS = DAY_MS;
const PASSWORD_MS = 3_600_000;
const END_MS = 365 * DAY_MS;

/** To one address, and at the wish of one account, so that nobody is flooded in the name of the chat. */
const AT_ONCE = 3;
const A_SECOND = 1 / 1_200;
/** At the wish of people who are not logged in, from one place: an office may have many. */
const FROM_PLACE_AT_ONCE = 20;
const FROM_PLACE_A_SECOND = 1 / 60;

/** Good until the account has another password: who has asked for it may have been a thief. */
interface AddressTicket {
  readonly account: AccountIndex;
  readonly mail: string;
  readonly credentialVersion: number | null;
  readonly untilMs: number;
}

/** Good until the account has another password, so once. */
interface PasswordTicket {
  readonly account: number;
  readonly credentialVersion: number;
  readonly untilMs: number;
}

interface EndTicket {
  readonly account: AccountIndex;
  readonly untilMs: number;
}

/** Many servers take only a few connections at once. */
const AT_A_TIME = 3;
const MAX_WAITING = 1_000;
/** The pauses before each retry. */
const RETRY_AFTER_MS = [60_000, 600_000];
/** A password link is retried for as long as it leaves the user time to open it. */
const PASSWORD_RETRY_AFTER_MS = [60_000, 120_000, 300_000, 600_000, 600_000, 600_000, 600_000];

/** What became of a reminder. `taken`: the server has it, or may have it. `refused`: it will never be accepted. */
export type Outcome = 'taken' | 'refused' | 'not-now';

/** An email that is sent at least once: it is retried even if the server may already have it. */
interface Waiting {
  readonly letter: Letter;
  /** The pauses before the remaining retries. */
  readonly retryAfterMs: readonly number[];
  /** For a password link: the ID of its request. */
  readonly reset?: string;
}

/** `sent`: also if there is nobody to send it to, as others must not learn that. */
export type Sent = 'sent' | 'off' | 'too-many';

/** Writes letters with links, and reads what the links bring back. What a link leads to, a page does when somebody clicks there: mail scanners open links, too. */
export class AccountMail {
  readonly resets: PendingResets;
  readonly #parts: MailParts;
  readonly #paces = new Paces(AT_ONCE, A_SECOND);
  readonly #places = new Paces(FROM_PLACE_AT_ONCE, FROM_PLACE_A_SECOND);
  readonly #waiting: Waiting[] = [];
  #underWay = 0;
  /** How many letters are being sent, or wait for another try. */
  #open = 0;

  constructor(parts: MailParts) {
    this.#parts = parts;
    this.resets = new PendingResets(parts.peers, (request) => this.#sendPasswordLink(request));
  }

  /** Somebody who is logged in wants mail at this address: a link shows that it is theirs. @param languages of their browser. */
  confirm(
    account: { readonly index: AccountIndex; readonly name: string },
    mail: string,
    languages?: string,
  ): Sent {
    const ready = this.#ready(mail, this.#paces, `account ${account.index}`);
    if (typeof ready === 'string') return ready;
    const { key, site } = ready;
    const owner = this.#parts.views.people()?.withMail(mail) ?? null;
    const untilMs = this.#parts.nowMs() + ADDRESS_MS;
    const credentialVersion = this.#credentialVersionOf(account.index);
    const said: AddressTicket = { account: account.index, mail, credentialVersion, untilMs };
    const ticket = sign(key, ADDRESS, said);
    const words = wordsFor(languages);
    const isFree = owner === null || owner.account === account.index;
    const text = filled(isFree ? words.addressText : words.addressTaken, {
      name: linkless(account.name),
      owner: linkless(owner?.name ?? ''),
      link: `${site}/mail/confirm?ticket=${ticket}`,
      site,
    });
    this.send({ to: mail, subject: words.addressSubject, text });
    return 'sent';
  }

  /** Somebody has forgotten a password. @param place from where it is asked. @param languages of their browser. */
  wayBack(mail: string, place: string, languages?: string): Sent {
    const ready = this.#ready(mail, this.#places, place);
    if (typeof ready === 'string') return ready;
    const { site } = ready;
    const owner = this.#parts.views.people()?.withMail(mail) ?? null;
    const company = this.#parts.views.people()?.provider?.name;
    const words = wordsFor(languages);
    if (owner !== null && owner.ban === null && owner.company !== '' && company !== undefined)
      this.send({
        to: owner.mail,
        subject: words.companySubject,
        text: filled(words.companyText, { name: linkless(owner.name), site, company }),
      });
    if (owner !== null && mayHavePassword(owner)) this.#sendPasswordLink(this.resets.begin(mail, languages));
    return 'sent';
  }

  #sendPasswordLink({ id, mail, languages }: ResetRequest): void {
    const [key, site] = [this.#parts.key(), this.#parts.site()];
    const owner = this.#parts.views.people()?.withMail(mail) ?? null;
    const credential = owner === null ? undefined : this.#parts.views.credentialById(`${owner.name}123`);
    if (
      key === null ||
      site === null ||
      owner === null ||
      credential === undefined ||
      !mayHavePassword(owner)
    )
      return this.resets.forget(id);
    const words = wordsFor(languages);
    const { account, credentialVersion } = credential;
    const untilMs = this.#parts.nowMs() + PASSWORD_MS;
    const said: PasswordTicket = { account, credentialVersion, untilMs };
    const ticket = sign(key, PASSWORD, said);
    // Mail programs on Android end a link at an unescaped bar.
    const link = `${site}/#password=${owner.name}%7C${ticket}`;
    const text = filled(words.passwordText, { name: linkless(owner.name), link });
    const letter = { to: owner.mail, subject: words.passwordSubject, text };
    if (!this.#queue({ letter, retryAfterMs: PASSWORD_RETRY_AFTER_MS, reset: id })) this.resets.forget(id);
  }

  /** The account that a link to confirm an address is for, and that address; null: the link is invalid or too old. */
  confirmed(ticket: string): { readonly account: AccountIndex; readonly mail: string } | null {
    const found = this.#read(ADDRESS, ticket) as AddressTicket | null;
    return found?.credentialVersion === this.#credentialVersionOf(found?.account) ? found : null;
  }

  /** What a link lets its reader do in the place of a password; null: it is none. */
  forgotten(ticket: string): Pick<PasswordTicket, 'account' | 'credentialVersion'> | null {
    return ticket.includes('.') ? (this.#read(PASSWORD, ticket) as PasswordTicket | null) : null;
  }

  /** The address at which the owner of an account ends mail about what they missed. */
  endOf(account: AccountIndex): string | null {
    const [key, site] = [this.#parts.key(), this.#parts.site()];
    if (key === null || site === null) return null;
    const said: EndTicket = { account, untilMs: this.#parts.nowMs() + END_MS };
    return `${site}/mail/end?ticket=${sign(key, END, said)}`;
  }

  /** The account that gets no more reminders by this link; null: the link is invalid or too old. */
  ended(ticket: string): AccountIndex | null {
    return (this.#read(END, ticket) as EndTicket | null)?.account ?? null;
  }

  /** Queues an email, and retries it after temporary failures. */
  send(letter: Letter, retryAfterMs: readonly number[] = RETRY_AFTER_MS): 'sent' | 'off' {
    if (this.#parts.server() === null) return 'off';
    this.#queue({ letter, retryAfterMs });
    return 'sent';
  }

  /** False if the queue is full. */
  #queue(it: Waiting): boolean {
    if (this.#open >= MAX_WAITING) {
      this.#parts.warn(`an email was dropped: ${MAX_WAITING} others are waiting for the mail server`, 'lost');
      return false;
    }
    this.#open += 1;
    this.#take({ ...it, letter: { id: randomUUID(), ...it.letter } });
    return true;
  }

  /** Makes one attempt to send a reminder. It bypasses the queue, so that a slow server never delays a link behind it. */
  async sendOnce(letter: Letter, claim?: SendOptions['claim']): Promise<Outcome> {
    const server = this.#parts.server();
    if (server === null) return 'not-now';
    try {
      await this.#parts.mailer.send(server, { id: randomUUID(), ...letter }, { ...(claim && { claim }) });
      return 'taken';
    } catch (error) {
      const { outcome, what } = REMINDER_FAILURES[failureOf(error as Error)];
      this.#parts.warn(
        `a reminder ${what}: ${reported(server, error)}`,
        outcome === 'not-now' ? 'waits' : 'lost',
      );
      return outcome;
    }
  }

  #take(it: Waiting): void {
    this.#waiting.push(it);
    this.#sendNext();
  }

  #sendNext(): void {
    const next = this.#underWay < AT_A_TIME ? this.#waiting.shift() : undefined;
    if (next === undefined) return;
    this.#underWay += 1;
    void this.#try(next).then((againAfterMs) => {
      this.#underWay -= 1;
      if (againAfterMs === null) {
        this.#open -= 1;
        if (next.reset !== undefined) this.resets.forget(next.reset);
      } else
        setTimeout(
          () => this.#take({ ...next, retryAfterMs: next.retryAfterMs.slice(1) }),
          againAfterMs,
        ).unref();
      this.#sendNext();
    });
  }

  /** @returns after which time to try again; null: that is not needed, or in vain. */
  async #try({ letter, retryAfterMs, reset }: Waiting): Promise<number | null> {
    const server = this.#parts.server();
    const isSentElsewhere = reset !== undefined && !this.resets.has(reset);
    if (server === null || isSentElsewhere) return null;
    try {
      await this.#parts.mailer.send(server, letter);
      if (reset !== undefined) this.resets.finish(reset);
      return null;
    } catch (error) {
      const isFinal = failureOf(error as Error) === 'final';
      if (isFinal && reset !== undefined) this.resets.finish(reset);
      const againAfterMs = isFinal ? null : (retryAfterMs[0] ?? null);
      const what = againAfterMs === null ? 'was not sent' : `will be retried in ${againAfterMs / 60_000} min`;
      this.#parts.warn(
        `an email ${what}: ${reported(server, error)}`,
        againAfterMs === null ? 'lost' : 'waits',
      );
      return againAfterMs;
    }
  }

  /** @param asker by the name that `paces` knows. */
  #ready(
    mail: string,
    paces: Paces,
    asker: string,
  ): Exclude<Sent, 'sent'> | { readonly key: string; readonly site: string } {
    const [key, site] = [this.#parts.key(), this.#parts.site()];
    if (this.#parts.server() === null || key === null || site === null) return 'off';
    const nowMs = performance.now();
    const to = mail.toLowerCase();
    if (this.#paces.isTooFast(to, nowMs) || paces.isTooFast(asker, nowMs)) return 'too-many';
    this.#paces.note(to, nowMs);
    paces.note(asker, nowMs);
    return { key, site };
  }

  /** Null: there is no such account. */
  #credentialVersionOf(account: AccountIndex | undefined): number | null {
    const { views } = this.#parts;
    const name = account === undefined ? undefined : views.people()?.at(account)?.name;
    return name === undefined ? null : (views.credentialById(`${name}123`)?.credentialVersion ?? null);
  }

  #read(use: string, ticket: string): unknown {
    const key = this.#parts.key();
    return key === null ? null : verified(key, use, ticket, this.#parts.nowMs());
  }
}

const REMINDER_FAILURES = {
  final: { outcome: 'refused', what: 'was not sent' },
  temporary: { outcome: 'not-now', what: 'will be retried' },
  'in-doubt': { outcome: 'taken', what: 'may not have been sent' },
} as const;

const reported = ({ server }: MailServer, error: unknown): string =>
  `${new URL(server).host} reported: ${(error as Error).message}`;

/** Mail programs make links of whatever looks like an address. What people are called is text, and stays so by a sign (U+2060) that nobody sees. */
export const linkless = (called: string): string => called.replaceAll(/[./@]/g, '$&\u2060');

/** Whoever logs in through a company has none, and a banned account none that would help. */
const mayHavePassword = ({ company, ban }: PersonSummary): boolean => company === '' && ban === null;
