/*
 * Single sign-on. `SingleSignOn` carries a sign-in from the chat page to the provider and back, using the
 * OpenID Connect client in `provider.ts`. The end of the file has the encrypted (`seal`) and signed (`sign`)
 * tokens that it needs, which links in emails use too.
 *
 * A sign-in has three steps, and keeps no state on the nodes, so any node can take the next one:
 * 1. The page generates a secret code, and sends its hash. `begin` stores the hash in a cookie, and redirects
 *    the browser to the provider.
 * 2. The provider redirects back. `finish` gives the page a signed login ticket, which contains the hash.
 * 3. The page logs in with the ticket and the code. `verifyLoginTicket` accepts only a matching pair, so an
 *    attacker's link cannot log a user in to another account.
 */

import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  hkdfSync,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import { isUnexpired } from '../../base/expiry.ts';
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import { WorkLimit } from '../../base/work-limit.ts';
import type { QueueMeter } from '../../base/meters.ts';
import type { VerifiedIdentity } from '../../chat/rules/sso-matching.ts';
import type { Provider } from '../../chat/state/login-and-mail.ts';
import { visibleText } from '../../chat/text/visible-text.ts';
import { identitiesAt } from './claims.ts';
import {
  OldSessionError,
  ProviderError,
  type AuthorizationRequest,
  type Prompt,
  type ProviderClient,
  type Scopes,
  type SsoUser,
} from './provider.ts';

export interface LoginParts {
  /** Null if single sign-on is off. */
  readonly provider: () => Provider | null;
  /** The issuers that it has replaced. */
  readonly pastIssuers?: () => readonly string[];
  /** Whether the identity would get a new account, although its user may have one. */
  readonly mayGetSecondAccount?: (identity: VerifiedIdentity) => Promise<boolean>;
  /** The secret key that all nodes share, for tokens; null until a node has created it. */
  readonly key: () => string | null;
  /** This node's `publicUrl`. It is never taken from a request's headers. */
  readonly site: () => string | null;
  readonly client: Pick<ProviderClient, 'begin' | 'finish' | 'check'>;
  /** The wall-clock time on which the nodes agree, in milliseconds since 1970. */
  readonly nowMs: () => number;
  /** Logs a sign-in that failed, or that succeeded with a warning. */
  readonly warn?: (text: string) => void;
}

/** How long a sign-in may take at the provider, including a password and a second factor. */
const SIGN_IN_TIMEOUT_MS = 600_000;
/** A login ticket's lifetime. The page redeems it immediately. */
const LOGIN_TICKET_TTL_MS = 60_000;
/** A ticket lasts this much longer if the page first asks whether the user has an account. */
const ANSWER_MS = 300_000;

/**
 * One cookie holds the sign-ins of several tabs. It must fit into the 4 KB that nginx allows for all headers
 * of a response.
 */
const MAX_COOKIE_CHARACTERS = 2_400;
const MAX_TABS = 4;
/** `conclave doctor` shows this many recent problems, for this long. */
const MAX_PROBLEMS = 3;
const PROBLEM_TTL_MS = DAY_MS;
const MAX_PROBLEM_CHARACTERS = 700;

/** The steps that wait for the provider. Each may hold a connection to it. */
const STEPS_IN_PROGRESS = { bytesEach: 128 * 1_024, max: 256, maxPerOwner: 32 };

/** The path to which the provider sends the browser back. */
const CALLBACK_PATH = '/login/done';

/* The purposes for which keys are derived. See `keyFor`. */
const COOKIE_PURPOSE = 'login cookie';
const LOGIN_TICKET_PURPOSE = 'login ticket';

/** A started sign-in: the provider's URL, the cookie to set, and the scheme of this node's `publicUrl`. */
export interface SignInRedirect {
  readonly url: string;
  readonly cookie: string;
  readonly ageMs: number;
  readonly scheme: 'https' | 'http';
}

/** A sign-in in progress, stored encrypted in the browser's cookie. */
interface PendingSignIn extends AuthorizationRequest {
  /** The hash of the secret code that the page generated for this sign-in. */
  readonly for: string;
  /** The redirect URI, to which the provider sends the browser back. */
  readonly back: string;
  readonly issuer: string;
  readonly prompt?: Prompt | null;
  readonly scopes?: Scopes;
  readonly untilMs: number;
}

/**
 * A signed, short-lived proof of a completed sign-in. The page redeems it, together with its secret code, to
 * log in. `for` is the hash of that code.
 */
interface LoginTicket extends SsoUser {
  readonly issuer: string;
  /** Advises the page to ask the user before it logs in. */
  readonly mayHaveAccount?: true;
  readonly for: string;
  readonly untilMs: number;
}

/** Runs the steps of a sign-in, and remembers the latest problems for `conclave doctor`. */
export class SingleSignOn {
  readonly #parts: LoginParts;
  readonly #steps = new WorkLimit(STEPS_IN_PROGRESS);
  #problems: readonly { readonly atMs: number; readonly text: string }[] = [];

  constructor(parts: LoginParts) {
    this.#parts = parts;
  }

  get provider(): Provider | null {
    return this.#parts.provider();
  }

  get meter(): QueueMeter {
    return this.#steps.meter;
  }

  /** Runs a step of a sign-in for a client's address. Throws a `ProviderError` if too many are waiting. */
  async runStep<Result>(addressKey: string, step: () => Promise<Result>): Promise<Result> {
    const result = this.#steps.run(addressKey, step);
    if (result === null) throw new ProviderError('unreachable', 'too many sign-ins are waiting for it');
    return result;
  }

  /**
   * Starts a sign-in, and returns the redirect to the provider. Throws a `ProviderError`.
   * @param hash the hash of the page's secret code.
   * @param cookie the browser's cookie, with the sign-ins of its other tabs.
   */
  async begin(
    hash: string,
    prompt: Prompt | null = null,
    cookie = '',
    scopes: Scopes = 'all',
  ): Promise<SignInRedirect> {
    const { provider, key, site } = this.#requireSettings();
    const redirectUri = `${site}${CALLBACK_PATH}`;
    const { url, authorization } = await this.#parts.client.begin(provider, redirectUri, prompt, scopes);

    // The new sign-in goes first in the cookie, so that a full one drops the older sign-ins of other tabs.
    const signIn: PendingSignIn = {
      ...authorization,
      for: hash,
      back: redirectUri,
      issuer: provider.issuer,
      prompt,
      scopes,
      untilMs: this.#parts.nowMs() + SIGN_IN_TIMEOUT_MS,
    };
    const others = this.#signInsIn(cookie).map((entry) => entry.sealed);
    return { url, ...this.#cookieWith([seal(key, COOKIE_PURPOSE, signIn), ...others]) };
  }

  /**
   * Handles the provider's response. Returns a login ticket, or a redirect if the browser must go to the
   * provider again. Throws a `ProviderError`.
   */
  async handleCallback(query: string, cookie: string): Promise<string | SignInRedirect> {
    try {
      return (await this.#retry(query, cookie)) ?? (await this.finish(query, cookie));
    } catch (error) {
      const signIn = error instanceof OldSessionError ? this.#signInFor(query, cookie) : undefined;
      if (signIn === undefined) throw error;

      // Authentik ignores both `select_account` and `max_age=0`, but obeys `login`.
      return this.begin(signIn.for, 'login', this.cookieWithout(query, cookie).cookie, signIn.scopes);
    }
  }

  /**
   * Restarts a sign-in that the provider rejected, with a simpler request. After `invalid_scope`, it asks
   * only for the `basic` scopes. Otherwise it replaces the prompt `select_account` with `login`. Returns
   * null if there was no error, if the user was denied access, or if no change applies.
   *
   * It never drops the prompt, because the provider would sign in its last user. The page offers that.
   */
  async #retry(query: string, cookie: string): Promise<SignInRedirect | null> {
    const error = new URLSearchParams(query).get('error');
    const signIn = this.#signInFor(query, cookie);
    if (signIn === undefined || error === null || error === 'access_denied') return null;

    const others = this.cookieWithout(query, cookie).cookie;
    if (error === 'invalid_scope' && signIn.scopes === 'all')
      return this.begin(signIn.for, signIn.prompt, others, 'basic');
    return signIn.prompt === 'select_account' ? this.begin(signIn.for, 'login', others, signIn.scopes) : null;
  }

  /**
   * Completes a sign-in, and returns a login ticket for the page. Throws a `ProviderError`.
   * @param query the query string of the callback URL.
   */
  async finish(query: string, cookie: string): Promise<string> {
    const { provider, key } = this.#requireSettings();
    const { nowMs, client } = this.#parts;

    // `state` is a random value that the provider echoes, and selects the sign-in among those in the cookie.
    // An error response may lack it. Then the newest sign-in is used.
    const state = new URLSearchParams(query).get('state');
    const signIn = this.#signInsIn(cookie).find((it) => state === null || it.signIn.state === state)?.signIn;
    if (signIn === undefined)
      throw new ProviderError('refused', 'it was started in another browser, or more than ten minutes ago');
    if (signIn.issuer !== provider.issuer) throw new ProviderError('refused', 'the provider has changed');

    const beganMs = signIn.untilMs - SIGN_IN_TIMEOUT_MS;
    try {
      const user = await client.finish(
        provider,
        new URL(`${signIn.back}?${query}`),
        signIn,
        (warning) => this.#recordProblem(warning),
        signIn.prompt,
        () => nowMs() - beganMs,
      );

      const mayHaveAccount = await this.#parts.mayGetSecondAccount?.(this.#identityOf(user));
      const ticket: LoginTicket = {
        ...user,
        issuer: provider.issuer,
        ...(mayHaveAccount === true && { mayHaveAccount }),
        for: signIn.for,
        untilMs: nowMs() + LOGIN_TICKET_TTL_MS,
      };
      return sign(key, LOGIN_TICKET_PURPOSE, ticket);
    } catch (error) {
      if (error instanceof ProviderError && !(error instanceof OldSessionError))
        this.#recordProblem(`a sign-in failed: ${error.message}`);
      throw error;
    }
  }

  /** Returns the cookie without the sign-in that the callback's `query` belongs to. */
  cookieWithout(query: string, cookie: string): Omit<SignInRedirect, 'url'> {
    const state = new URLSearchParams(query).get('state');
    return this.#cookieWith(
      this.#signInsIn(cookie).flatMap((entry) => (entry.signIn.state === state ? [] : [entry.sealed])),
    );
  }

  /** This node's latest failed sign-ins, and its warnings about successful ones, for `doctor`. */
  recentProblems(): readonly string[] {
    const nowMs = performance.now();
    return this.#problems
      .filter(({ atMs }) => nowMs - atMs < PROBLEM_TTL_MS)
      .map(({ atMs, text }) => `${Math.round((nowMs - atMs) / MINUTE_MS)} min ago, ${text}`);
  }

  #recordProblem(problem: string): void {
    const text = visibleText(problem.slice(0, MAX_PROBLEM_CHARACTERS));
    const others = this.#problems.filter((entry) => entry.text !== text);
    this.#problems = [{ atMs: performance.now(), text }, ...others].slice(0, MAX_PROBLEMS);
    this.#parts.warn?.(text);
  }

  #signInFor(query: string, cookie: string): PendingSignIn | undefined {
    const state = new URLSearchParams(query).get('state');
    return this.#signInsIn(cookie).find((it) => it.signIn.state === state)?.signIn;
  }

  /** The unexpired sign-ins in a cookie, newest first. */
  #signInsIn(cookie: string): readonly { readonly sealed: string; readonly signIn: PendingSignIn }[] {
    const { key } = this.#requireSettings();
    return cookie.split('.', MAX_TABS).flatMap((sealed) => {
      const signIn = unseal(
        key,
        COOKIE_PURPOSE,
        sealed,
        SIGN_IN_TIMEOUT_MS,
        this.#parts.nowMs(),
      ) as PendingSignIn | null;
      return signIn === null ? [] : [{ sealed, signIn }];
    });
  }

  /**
   * Joins encrypted sign-ins into a cookie, and drops those that do not fit. An empty cookie gets the age 0,
   * which deletes it.
   */
  #cookieWith(sealed: readonly string[]): Omit<SignInRedirect, 'url'> {
    let cookie = '';
    for (const signIn of sealed.slice(0, MAX_TABS))
      if (cookie === '') cookie = signIn;
      else if (cookie.length + signIn.length < MAX_COOKIE_CHARACTERS) cookie += `.${signIn}`;

    const scheme = this.#requireSettings().site.startsWith('https:') ? 'https' : 'http';
    return { cookie, ageMs: cookie === '' ? 0 : SIGN_IN_TIMEOUT_MS, scheme };
  }

  /**
   * Returns the user in a login ticket; null if the ticket is invalid, expired, or for a page with another
   * code. `company` is the user's identity at the provider. `extraMs` extends the ticket's life.
   */
  verifyLoginTicket(ticket: string, code: string, extraMs = 0): VerifiedIdentity | null {
    const key = this.#parts.key();
    if (key === null) return null;

    const verify = (graceMs: number) =>
      verifySigned(
        key,
        LOGIN_TICKET_PURPOSE,
        ticket,
        LOGIN_TICKET_TTL_MS + graceMs,
        this.#parts.nowMs() - graceMs,
      ) as LoginTicket | null;

    const isAsked = verify(ANSWER_MS)?.mayHaveAccount === true;
    const payload = verify(isAsked ? Math.max(extraMs, ANSWER_MS) : extraMs);
    if (payload === null || payload.for !== hashOf(code)) return null;

    // An identity of a replaced issuer must not be linked to an account that has just been unlinked from it.
    const issuer = this.provider?.issuer;
    if (issuer !== undefined && payload.issuer !== issuer) return null;

    return this.#identityOf(payload);
  }

  #identityOf({ company, subject, mail, name, displayName, isSessionReused }: SsoUser): VerifiedIdentity {
    const pastIdentities = identitiesAt(this.#parts.pastIssuers?.() ?? [], subject);
    return {
      company,
      mail,
      name,
      displayName,
      ...(pastIdentities.length > 0 && { pastIdentities }),
      ...(isSessionReused && { isSessionReused }),
    };
  }

  /** Tests the provider and the redirect URI. Throws a `ProviderError` that describes the problem. */
  async check(): Promise<void> {
    const { provider, site } = this.#requireSettings();
    await this.#parts.client.check(provider, `${site}${CALLBACK_PATH}`);
  }

  #requireSettings(): { readonly provider: Provider; readonly key: string; readonly site: string } {
    const provider = this.#parts.provider();
    const key = this.#parts.key();
    const site = this.#parts.site();
    if (provider === null) throw new ProviderError('refused', 'single sign-on is turned off');
    if (key === null || site === null) throw new ProviderError('unreachable', 'this node is still starting');
    return { provider, key, site };
  }
}

/*
 * Stateless tokens that any node can verify and only nodes can create. Their keys are derived from a key in
 * the replicated state.
 */

const KEY_BYTES = 32;
const IV_BYTES = 12;
const TAG_BYTES = 16;
/** A longer token would fit into neither a command nor a cookie. */
const MAX_TOKEN_CHARACTERS = 4_000;

/** Derives a separate key for each purpose, so that a token made for one purpose is invalid for another. */
const keyFor = (key: string, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', key, '', purpose, KEY_BYTES));

/** A token's expiry time. */
interface Expiring {
  /** Milliseconds since 1970. */
  readonly untilMs: number;
}

/** Encrypts a value so that only nodes can read it. */
export function seal(key: string, purpose: string, value: Expiring): string {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv('aes-256-gcm', keyFor(key, purpose), iv);
  const ciphertext = Buffer.concat([cipher.update(JSON.stringify(value), 'utf8'), cipher.final()]);
  return Buffer.concat([iv, ciphertext, cipher.getAuthTag()]).toString('base64url');
}

/** Decrypts the result of `seal`. Returns null if it is forged, for another purpose, or expired. */
export function unseal(
  key: string,
  purpose: string,
  text: string,
  lifetimeMs: number,
  nowMs: number,
): unknown {
  const bytes = Buffer.from(text.slice(0, MAX_TOKEN_CHARACTERS), 'base64url');
  if (bytes.length <= IV_BYTES + TAG_BYTES) return null;

  const decipher = createDecipheriv('aes-256-gcm', keyFor(key, purpose), bytes.subarray(0, IV_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  try {
    const json = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), decipher.final()]);
    return unlessExpired(JSON.parse(json.toString()), lifetimeMs, nowMs);
  } catch {
    return null;
  }
}

/** Creates a token of the form `payload.signature`. It is readable, but only nodes can create it. */
export function sign(key: string, purpose: string, value: Expiring): string {
  const payload = Buffer.from(JSON.stringify(value)).toString('base64url');
  return `${payload}.${signatureOf(key, purpose, payload)}`;
}

/**
 * Verifies the result of `sign`, and returns its payload. Returns null if it is forged, for another purpose,
 * or expired.
 */
export function verifySigned(
  key: string,
  purpose: string,
  token: string,
  lifetimeMs: number,
  nowMs: number,
): unknown {
  const [payload = '', signature = '', ...others] = token.slice(0, MAX_TOKEN_CHARACTERS).split('.');
  const expected = Buffer.from(signatureOf(key, purpose, payload));
  const given = Buffer.from(signature);
  if (others.length > 0 || given.length !== expected.length || !timingSafeEqual(given, expected)) return null;
  return unlessExpired(JSON.parse(Buffer.from(payload, 'base64url').toString()), lifetimeMs, nowMs);
}

const signatureOf = (key: string, purpose: string, payload: string): string =>
  createHmac('sha256', keyFor(key, purpose)).update(payload).digest('base64url');

const unlessExpired = (value: unknown, lifetimeMs: number, nowMs: number): unknown =>
  isUnexpired((value as Expiring).untilMs, lifetimeMs, nowMs) ? value : null;

/** Hashes a secret code, for use wherever others could read it. */
export const hashOf = (code: string): string => createHash('sha256').update(code).digest('base64url');
