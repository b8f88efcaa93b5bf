/* How people log in with what they have at their company. `provider.ts` speaks OpenID Connect, and `mail.ts` beside it writes letters. */

import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  hkdfSync,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import type { Provider } from '../../chat/state/login-and-mail.ts';
import { ProviderError, type Errand, type Prompt, type ProviderClient, type SeenPerson } from './provider.ts';

export interface LoginParts {
  /** Null: nobody logs in so. */
  readonly provider: () => Provider | null;
  /** The key that all nodes share; null: none of them has made it yet. */
  readonly key: () => string | null;
  /** Where browsers reach this node: its `publicUrl`, and never what a request says. */
  readonly site: () => string | null;
  readonly client: Pick<ProviderClient, 'begin' | 'finish' | 'check'>;
  /** Milliseconds since 1970, on which the nodes agree. */
  readonly nowMs: () => number;
}

/** For who types a password and a code in between. */
const AT_THE_PROVIDER_MS = 600_000;
/** The page takes its ticket at once. */
const TICKET_MS = 60_000;

/** The path to which the provider sends the browser back. */
const DONE = '/login/done';

const COOKIE = 'login cookie';
const TICKET = 'login ticket';

/** `by`: how browsers reach this node. */
export interface Begun {
  readonly url: string;
  readonly cookie: string;
  readonly ageMs: number;
  readonly by: 'https' | 'http';
}

interface Kept extends Errand {
  /** What the page's code is stored as. */
  readonly for: string;
  readonly back: string;
  readonly issuer: string;
  readonly prompt?: Prompt | null;
  readonly untilMs: number;
}

interface Ticket extends SeenPerson {
  readonly for: string;
  readonly untilMs: number;
}

/**
 * Logs people in with what they have at their company. Nodes keep nothing of it: the browser carries what one has begun to the one that finishes it. A ticket
 * is good only with the code of the page that began, so that no link logs anybody in as somebody else.
 */
export class CompanyLogins {
  readonly #parts: LoginParts;

  constructor(parts: LoginParts) {
    this.#parts = parts;
  }

  get provider(): Provider | null {
    return this.#parts.provider();
  }

  /** @param hash of the page's code. @returns where the browser goes, and what it brings back in a cookie. Throws a `ProviderError`. */
  async begin(hash: string, prompt: Prompt | null = null): Promise<Begun> {
    const { provider, key, site } = this.#ready();
    const back = `${site}${DONE}`;
    const { url, errand } = await this.#parts.client.begin(provider, back, prompt);
    const kept: Kept = {
      ...errand,
      for: hash,
      back,
      issuer: provider.issuer,
      prompt,
      untilMs: this.#parts.nowMs() + AT_THE_PROVIDER_MS,
    };
    return {
      url,
      cookie: seal(key, COOKIE, kept),
      ageMs: AT_THE_PROVIDER_MS,
      by: site.startsWith('https:') ? 'https' : 'http',
    };
  }

  /** Begins again with `login`, which every provider supports, if this one has rejected `select_account`. Null: it has not. */
  async retry(query: string, cookie: string): Promise<Begun | null> {
    const kept = unseal(this.#ready().key, COOKIE, cookie, this.#parts.nowMs()) as Kept | null;
    const answer = new URLSearchParams(query);
    const isRejected = answer.has('error') && answer.get('error') !== 'access_denied';
    if (kept?.prompt !== 'select_account' || !isRejected || answer.get('state') !== kept.state) return null;
    return this.begin(kept.for, 'login');
  }

  /** The browser is back. @param query of the address at which it came. @returns a ticket for the page. Throws a `ProviderError`. */
  async finish(query: string, cookie: string): Promise<string> {
    const { provider, key } = this.#ready();
    const { nowMs, client } = this.#parts;
    const kept = unseal(key, COOKIE, cookie, nowMs()) as Kept | null;
    if (kept === null)
      throw new ProviderError('refused', 'it was started in another browser, or more than ten minutes ago');
    if (kept.issuer !== provider.issuer) throw new ProviderError('refused', 'the provider has changed');
    const seen = await client.finish(provider, new URL(`${kept.back}?${query}`), kept);
    const ticket: Ticket = { ...seen, for: kept.for, untilMs: nowMs() + TICKET_MS };
    return sign(key, TICKET, ticket);
  }

  /** Whom a ticket is about; null: it is no ticket for the page with this code, or too late. */
  vouched(ticket: string, code: string): SeenPerson | null {
    const key = this.#parts.key();
    const found = key === null ? null : (verified(key, TICKET, ticket, this.#parts.nowMs()) as Ticket | null);
    if (found === null || found.for !== hashOf(code)) return null;
    const { company, mail, name, displayName } = found;
    return { company, mail, name, displayName };
  }

  /** Throws a `ProviderError` that says what is wrong with the provider, or the way back from it. */
  async check(): Promise<void> {
    const { provider, site } = this.#ready();
    await this.#parts.client.check(provider, `${site}${DONE}`);
  }

  #ready(): { readonly provider: Provider; readonly key: string; readonly site: string } {
    const [provider, key, site] = [this.#parts.provider(), this.#parts.key(), this.#parts.site()];
    if (provider === null) throw new ProviderError('refused', 'single sign-on is turned off');
    if (key === null || site === null) throw new ProviderError('unreachable', 'this node is still starting');
    return { provider, key, site };
  }
}

/*
 * What one node writes and any other reads, though nobody else can write it, and nothing is stored: the key is derived from one that is part of the state.
 */

const KEY_BYTES = 32;
const IV_BYTES = 12;
const TAG_BYTES = 16;
/** More fits into no command and no cookie. */
const MAX_CHARACTERS = 4_000;

/** Each use has a key of its own, so that nothing made for one is good for another. */
const keyFor = (key: string, use: string): Buffer => Buffer.from(hkdfSync('sha256', key, '', use, KEY_BYTES));

/** Part of a ticket: how long it is good. */
interface Until {
  /** Milliseconds since 1970. */
  readonly untilMs: number;
}

/** A text that only nodes can read. */
export function seal(key: string, use: string, value: Until): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv('aes-256-gcm', keyFor(key, use), iv);
  const text = Buffer.concat([cipher.update(JSON.stringify(value), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, text, cipher.getAuthTag()]).toString('base64url');
}

/** Null: no node has written it for this use, or it is too late. */
export function unseal(key: string, use: string, text: string, nowMs: number): unknown {
  const bytes = Buffer.from(text.slice(0, MAX_CHARACTERS), 'base64url');
  if (bytes.length <= IV_BYTES + TAG_BYTES) return null;
  const decipher = createDecipheriv('aes-256-gcm', keyFor(key, use), bytes.subarray(0, IV_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  try {
    const json = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), decipher.final()]);
    return inTime(JSON.parse(json.toString()), nowMs);
  } catch {
    return null;
  }
}

/** A ticket: anybody can read it, and only nodes can write it. Two parts with a dot between them. */
export function sign(key: string, use: string, value: Until): string {
  const said = Buffer.from(JSON.stringify(value)).toString('base64url');
  return `${said}.${proofOf(key, use, said)}`;
}

/** Null: no node has written it for this use, or it is too late. */
export function verified(key: string, use: string, ticket: string, nowMs: number): unknown {
  const [said = '', proof = '', ...others] = ticket.slice(0, MAX_CHARACTERS).split('.');
  const expected = Buffer.from(proofOf(key, use, said));
  const given = Buffer.from(proof);
  if (others.length > 0 || given.length !== expected.length || !timingSafeEqual(given, expected)) return null;
  return inTime(JSON.parse(Buffer.from(said, 'base64url').toString()), nowMs);
}

const proofOf = (key: string, use: string, said: string): string =>
  createHmac('sha256', keyFor(key, use)).update(said).digest('base64url');

const inTime = (value: unknown, nowMs: number): unknown => (nowMs < (value as Until).untilMs ? value : null);

/** What stands for a code where others can read it. */
export const hashOf = (code: string): string => createHash('sha256').update(code).digest('base64url');
