/*
 * Web Push notifications ("notices"). `PushNotices` decides when to send them, and `PushSender` delivers them
 * to the browsers' push services. The rest of the file checks the services' addresses, encrypts payloads, and
 * signs requests (VAPID).
 * A user can pause notifications, which is called being "quiet". Those that fall into the pause are deferred
 * until it ends.
 */

import { createECDH, createHash, randomBytes } from 'node:crypto';
import { request } from 'node:https';
import ece from 'http_ece';
import { SignJWT, importJWK } from 'jose';
import { runView } from '../base/run-view.ts';
import type { AccountIndex, MessageId } from '../chat/ids.ts';
import type { Subscription } from '../chat/state/settings-and-hooks.ts';
import type { ChatViews } from '../chat/views/chat-views.ts';
import type { ExternalCommand } from './pipe/submissions.ts';
import { firstGraphemes } from '../chat/text/letters.ts';
import type { PushNotice } from '../chat/views/integration-views.ts';
import { publicLookup } from './public-addresses.ts';

interface PushNoticesParts {
  readonly views: Pick<ChatViews, 'integrations' | 'conversations'>;
  readonly sender: Pick<PushSender, 'send'>;
  readonly submit: (body: ExternalCommand) => void;
  /** Logs that a user could not be notified. */
  readonly warn: (why: string) => void;
  readonly nowMs: () => number;
  /** Milliseconds since 1970. */
  readonly wallTimeMs: () => number;
}

/** The delay for online users, so that a message read on a computer causes no notification on the phone. */
const ONLINE_DELAY_MS = 30_000;
/** A notification that could not be delivered within this time is dropped. */
const RETRY_WINDOW_MS = 600_000;
/** Notifications beyond this limit are dropped. Their messages still count as unread. */
const MAX_WAITING = 10_000;
/** The interval for resubmitting a new signing key, which is lost if there is no leader. */
const KEY_RETRY_MS = 10_000;
const MAX_CONCURRENT = 8;
const WARN_INTERVAL_MS = 600_000;
/**
 * The most deferred messages of an account in one conversation. Beyond that, the second oldest is dropped, so
 * that the first and the newest ones remain.
 */
const MAX_DEFERRED_IDS = 100;
/** How many deferred conversations one poll checks, in rotation, for the end of their pause. */
const DEFERRED_PER_POLL = 100;

/** The messages of one conversation that would have notified an account during its pause, oldest first. */
interface Deferred {
  readonly account: AccountIndex;
  readonly ids: readonly MessageId[];
}

/** A pending notification. */
interface PendingNotification {
  readonly account: AccountIndex;
  readonly id: MessageId;
  readonly dueMs: number;
  /** The deadline for retries. */
  readonly untilMs: number;
  /** One browser's push address, for a retry; null for all browsers of the account. */
  readonly browser: string | null;
}

/**
 * Sends Web Push notifications, which reach users who have no page open. The node that received a message
 * sends them. If it crashes, only the notifications are lost.
 */
export class PushNotices {
  readonly #parts: PushNoticesParts;
  #waiting: PendingNotification[] = [];
  /** Deferred notifications of accounts that have paused them, by account and conversation. */
  readonly #deferred = new Map<string, Deferred>();
  #jobs: (() => Promise<void>)[] = [];
  #inFlight = 0;
  #keySubmittedAtMs = Number.NEGATIVE_INFINITY;
  #warnedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: PushNoticesParts) {
    this.#parts = parts;
  }

  /** Schedules the notifications for a message that this node received. */
  onMessage(id: MessageId): void {
    const { views, nowMs } = this.#parts;
    const integrations = views.integrations();
    if (integrations?.isPushEnabled !== true) return;
    for (const account of integrations.pushCandidates(id)) {
      const isOnline = views.conversations()?.isOnline(account) === true;
      const dueMs = nowMs() + (isOnline ? ONLINE_DELAY_MS : 0);
      this.#enqueue({ account, id, browser: null, dueMs, untilMs: dueMs + RETRY_WINDOW_MS });
    }
  }

  /** Sends the notifications that are due. Call it periodically. */
  poll(): void {
    const integrations = this.#parts.views.integrations();
    if (integrations?.isPushEnabled !== true) {
      this.#waiting = [];
      this.#deferred.clear();
      return;
    }
    const nowMs = this.#parts.nowMs();
    // The cluster has no signing key yet, so propose one.
    if (integrations.key === null && nowMs - this.#keySubmittedAtMs >= KEY_RETRY_MS) {
      this.#keySubmittedAtMs = nowMs;
      this.#parts.submit({ kind: 'sign-push', key: newPushKey() });
    }
    const wallTimeMs = this.#parts.wallTimeMs();
    const isQuiet = (account: AccountIndex): boolean =>
      integrations.quietUntilMs(account, wallTimeMs) > wallTimeMs;
    // Check the deferred entries in rotation. One whose user is still quiet moves to the back of the map.
    let checksLeft = Math.min(this.#deferred.size, DEFERRED_PER_POLL);
    for (const [key, deferred] of this.#deferred) {
      if (checksLeft-- === 0) break;
      this.#deferred.delete(key);
      if (isQuiet(deferred.account)) this.#deferred.set(key, deferred);
      else this.#jobs.push(() => this.#sendDeferred(deferred));
    }
    const due = this.#waiting.filter(({ dueMs }) => dueMs <= nowMs);
    this.#waiting = this.#waiting.filter(({ dueMs }) => dueMs > nowMs);
    for (const pending of due) {
      if (isQuiet(pending.account)) this.#jobs.push(() => this.#defer(pending));
      else this.#queueSends(pending);
    }
    this.#runJobs();
  }

  #queueSends(pending: PendingNotification): void {
    for (const browser of this.#parts.views.integrations()?.subscriptions(pending.account) ?? [])
      if (pending.browser === null || pending.browser === browser.address)
        this.#jobs.push(() => this.#send(pending, browser));
  }

  /** Keeps a message until the pause ends, unless it would cause no notification. */
  async #defer({ account, id }: PendingNotification): Promise<void> {
    const notice = await this.#noticeFor(account, id);
    if (notice === null) return;
    const key = `${account} ${notice.conversation}`;
    if (this.#deferred.size >= MAX_WAITING && !this.#deferred.has(key)) return;
    const ids = [...(this.#deferred.get(key)?.ids ?? []), id].sort((a, b) => a - b);
    if (ids.length > MAX_DEFERRED_IDS) ids.splice(1, 1);
    this.#deferred.set(key, { account, ids });
  }

  /** Sends the newest deferred message that still causes a notification. */
  async #sendDeferred({ account, ids }: Deferred): Promise<void> {
    for (const id of ids.toReversed()) {
      if ((await this.#noticeFor(account, id)) === null) continue;
      const dueMs = this.#parts.nowMs();
      this.#queueSends({ account, id, browser: null, dueMs, untilMs: dueMs + RETRY_WINDOW_MS });
      this.#runJobs();
      return;
    }
  }

  /** Builds the notification for a message; null if the account should not get one now. */
  async #noticeFor(account: AccountIndex, id: MessageId): Promise<PushNotice | null> {
    const { views } = this.#parts;
    const conversations = views.conversations();
    if (conversations === null) return null;
    const activityMatch = (await runView(conversations.activityMatch(account, id))) ?? undefined;
    const integrations = views.integrations();
    return integrations?.isPushEnabled === true ? integrations.noticeFor(account, id, activityMatch) : null;
  }

  #enqueue(pending: PendingNotification): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(pending);
  }

  #runJobs(): void {
    while (this.#inFlight < MAX_CONCURRENT) {
      const next = this.#jobs.shift();
      if (next === undefined) return;
      this.#inFlight += 1;
      const onJobDone = (): void => {
        this.#inFlight -= 1;
        this.#runJobs();
      };
      // Continue in the next turn. Most jobs send nothing and finish immediately, so thousands could
      // otherwise run in this one.
      void next().finally(() => setImmediate(onJobDone));
    }
  }

  async #send({ account, id, untilMs }: PendingNotification, browser: Subscription): Promise<void> {
    const { views, sender, submit, nowMs } = this.#parts;
    // Checked just before sending, because the message may have been read, deleted or muted meanwhile.
    const notice = await this.#noticeFor(account, id);
    const integrations = views.integrations();
    if (notice === null || integrations === null || integrations.key === null) return;
    const { key, contact, services } = integrations;
    const outcome = await sender.send(browser, notice, { key, contact, services });
    if ('why' in outcome) this.#warn(outcome.why);
    // `end-push` deletes the subscription.
    if (outcome.kind === 'gone') submit({ kind: 'end-push', address: browser.address });
    else if (outcome.kind === 'later' && nowMs() + outcome.afterMs <= untilMs)
      this.#enqueue({ account, id, browser: browser.address, dueMs: nowMs() + outcome.afterMs, untilMs });
  }

  #warn(why: string): void {
    const nowMs = this.#parts.nowMs();
    if (nowMs - this.#warnedAtMs < WARN_INTERVAL_MS) return;
    this.#warnedAtMs = nowMs;
    this.#parts.warn(why);
  }
}

/**
 * The cluster's push settings: its private signing key, the contact address for the services, and the
 * services that an operator has added.
 */
interface PushRules {
  readonly key: string;
  readonly contact: string | null;
  readonly services: readonly string[];
}

/**
 * The outcome of sending a notification. `sent`: the service has accepted it. `gone`: the subscription has
 * expired. `later`: retry after `afterMs`. `lost`: it was dropped. `why` is for the log.
 */
export type SendOutcome =
  | { readonly kind: 'sent' | 'gone' }
  | { readonly kind: 'later'; readonly afterMs: number; readonly why?: string }
  | { readonly kind: 'lost'; readonly why: string };

/** How long a service stores a notification for a device that is offline. */
const TTL_S = 24 * 3_600;
const MAX_CHARACTERS = 500;
/** Every service accepts 4,096 bytes, of which encryption takes 103 (RFC 8291 §4). */
const MAX_PAYLOAD_BYTES = 3_993;
/** Logged if a service refuses the request's token. Apple's requires a real contact address in it. */
const CONTACT_ADVICE =
  'Apple takes notices only from who names a real mail address: npx --no conclave push on --contact ADDRESS';
const DEFAULT_BACKOFF_MS = 60_000;
/**
 * The backoff after a service did not respond. Otherwise a node without internet access would wait in vain
 * for each message.
 */
const UNREACHABLE_BACKOFF_MS = 60_000;
/** Caps `Retry-After`, because a backoff affects all browsers that use the service. */
const MAX_BACKOFF_MS = 3_600_000;
const MAX_BACKOFF_ENTRIES = 1_000;

/**
 * Sends notifications to the push services of browsers, and backs off from a service that is overloaded or
 * unreachable.
 */
export class PushSender {
  readonly #tokens = new PushTokens();
  readonly #ca: string | undefined;
  /** For each service's origin, the time until which it gets no requests. */
  readonly #backoffUntilMs = new Map<string, number>();

  constructor(ca?: string) {
    this.#ca = ca;
  }

  async send(to: Subscription, notice: PushNotice, rules: PushRules): Promise<SendOutcome> {
    const target = pushTarget(to.address, rules.services);
    if (target === null) return { kind: 'lost', why: 'nodes may not call the address of this browser' };
    const { origin } = target.url;
    const pauseMs = (this.#backoffUntilMs.get(origin) ?? 0) - performance.now();
    if (pauseMs > 0) return { kind: 'later', afterMs: pauseMs };
    let reply = await this.#attempt(target, to, notice, rules);
    if (reply === 'too-large') reply = await this.#attempt(target, to, { ...notice, text: '' }, rules);
    return reply === 'too-large' ? { kind: 'lost', why: `${origin} takes no notice, however short` } : reply;
  }

  async #attempt(
    target: PushTarget,
    to: Subscription,
    notice: PushNotice,
    { key, contact }: PushRules,
  ): Promise<SendOutcome | 'too-large'> {
    const { origin } = target.url;
    let body: Buffer;
    try {
      body = encryptNotice(payloadOf(notice), to);
    } catch {
      // The browser's key is invalid.
      return { kind: 'gone' };
    }
    try {
      const headers = {
        authorization: await this.#tokens.headerFor(origin, key, contact, Date.now()),
        'content-encoding': 'aes128gcm',
        'content-type': 'application/octet-stream',
        ttl: TTL_S,
        urgency: 'high',
        topic: topicOf(notice),
      };
      const { status, retryAfterMs } = await callPushService(target, headers, body, this.#ca);
      if (status === 413) return 'too-large';
      if (status === 404 || status === 410) return { kind: 'gone' };
      if (status >= 200 && status < 300) return { kind: 'sent' };
      if (status === 401 || status === 403)
        return { kind: 'lost', why: `${origin} answers ${status}. ${CONTACT_ADVICE}` };
      if (status !== 429 && status < 500) return { kind: 'lost', why: `${origin} answers ${status}` };
      return this.#backOff(origin, retryAfterMs ?? DEFAULT_BACKOFF_MS);
    } catch (error) {
      // Retrying is safe. If the service did get the first one, the browser shows only one, because both have
      // the same tag.
      const why = `${origin} cannot be reached: ${(error as Error).message}`;
      return { ...this.#backOff(origin, UNREACHABLE_BACKOFF_MS), why };
    }
  }

  #backOff(origin: string, requestedMs: number): Extract<SendOutcome, { kind: 'later' }> {
    const afterMs = Math.min(requestedMs, MAX_BACKOFF_MS);
    if (this.#backoffUntilMs.size >= MAX_BACKOFF_ENTRIES) this.#backoffUntilMs.clear();
    this.#backoffUntilMs.set(origin, performance.now() + afterMs);
    return { kind: 'later', afterMs };
  }
}

/**
 * Serializes a notification. If it is too large, graphemes are dropped from the end of its text until it
 * fits.
 */
function payloadOf(notice: PushNotice): string {
  const beginning = firstGraphemes(notice.text, MAX_CHARACTERS);
  let bytesLeft = MAX_PAYLOAD_BYTES - jsonBytes({ ...notice, text: beginning });
  const graphemes =
    bytesLeft < 0 ? Array.from(new Intl.Segmenter().segment(beginning), (part) => part.segment) : [beginning];
  while (bytesLeft < 0 && graphemes.length > 0) bytesLeft += jsonBytes(graphemes.pop()) - '""'.length;
  return JSON.stringify({ ...notice, text: graphemes.join('') });
}

const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/**
 * One topic per conversation, so that a device that was offline receives only the latest notification of
 * each.
 */
const topicOf = ({ account, conversation }: PushNotice): string =>
  createHash('sha256').update(`${account} ${conversation}`).digest('base64url').slice(0, 32);

/** The push services of Chrome, Firefox, Safari and Edge. */
const SERVICES = [
  /^fcm\.googleapis\.com$/,
  /^jmt\d{1,3}\.google\.com$/,
  /^([a-z0-9-]+\.)*push\.services\.mozilla\.com$/,
  /^([a-z0-9-]+\.)*push\.apple\.com$/,
  /^([a-z0-9-]+\.)*notify\.windows\.com$/,
];

/** The address of a browser at its push service. */
interface PushTarget {
  readonly url: URL;
  /** `any` allows private addresses. It applies only to services that an operator added. */
  readonly reach: 'public' | 'any';
}

/**
 * Checks a client's push address against the allowed services; null if nodes may not call it. @param
 * extraServices the services that an operator has added, as `host:port`.
 */
export function pushTarget(address: string, extraServices: readonly string[]): PushTarget | null {
  const url = URL.canParse(address) ? new URL(address) : null;
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '') return null;
  const port = url.port === '' ? '443' : url.port;
  if (extraServices.includes(`${url.hostname}:${port}`)) return { url, reach: 'any' };
  return port === '443' && SERVICES.some((service) => service.test(url.hostname))
    ? { url, reach: 'public' }
    : null;
}

export const mayPushTo = (address: string, extraServices: readonly string[]): boolean =>
  pushTarget(address, extraServices) !== null;

const TIMEOUT_MS = 10_000;
/** A response is read up to this size, so that the connection can be reused. */
const MAX_ANSWER_BYTES = 16 * 1_024;

interface PushAnswer {
  readonly status: number;
  /** The `Retry-After` delay, if any. */
  readonly retryAfterMs: number | null;
}

/**
 * Sends one notification, without following redirects. Rejects after ten seconds without a response. `ca` is
 * the certificate authority in tests.
 */
function callPushService(
  { url, reach }: PushTarget,
  headers: Readonly<Record<string, string | number>>,
  body: Buffer,
  ca?: string,
): Promise<PushAnswer> {
  return new Promise((resolve, reject) => {
    const call = request(
      url,
      {
        method: 'POST',
        headers: { ...headers, 'content-length': body.length },
        signal: AbortSignal.timeout(TIMEOUT_MS),
        ...(reach === 'public' && { lookup: publicLookup }),
        ...(ca !== undefined && { ca }),
      },
      (response) => {
        let bytes = 0;
        response.on('data', (piece: Buffer) => {
          bytes += piece.length;
          if (bytes > MAX_ANSWER_BYTES) response.destroy();
        });
        response.on('error', () => undefined);
        resolve({
          status: response.statusCode ?? 0,
          retryAfterMs: retryAfterMs(response.headers['retry-after']),
        });
      },
    );
    call.on('error', reject);
    call.end(body);
  });
}

/** Parses `Retry-After`, which holds seconds or a date. */
function retryAfterMs(header: string | undefined): number | null {
  if (header === undefined) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now();
  return Number.isFinite(ms) ? Math.max(0, ms) : null;
}

/** Encrypts a text that only one browser can read (RFC 8291). Throws if the browser's key is invalid. */
function encryptNotice(text: string, { key, auth }: { readonly key: string; readonly auth: string }): Buffer {
  const senderKeys = createECDH('prime256v1');
  senderKeys.generateKeys();
  return ece.encrypt(Buffer.from(text), {
    version: 'aes128gcm',
    dh: key,
    privateKey: senderKeys,
    salt: randomBytes(16).toString('base64url'),
    authSecret: auth,
  });
}

/** Tokens are valid for 24 hours at most. */
const TOKEN_LIFETIME = '12h';
const TOKEN_RENEWAL_MS = 6 * 3_600_000;
const MAX_TOKENS = 100;

/** A cached `Authorization` header for a push service. */
interface Token {
  readonly header: string;
  readonly madeMs: number;
}

/** Identifies the sender to each push service (RFC 8292). */
class PushTokens {
  readonly #cache = new Map<string, Token>();

  /**
   * Returns the `Authorization` header. `contact` is where the service can report problems. `nowMs` is
   * wall-clock time, which services check.
   */
  async headerFor(origin: string, key: string, contact: string | null, nowMs: number): Promise<string> {
    const cacheKey = [origin, key, contact].join(' ');
    const cached = this.#cache.get(cacheKey);
    if (cached !== undefined && Math.abs(nowMs - cached.madeMs) < TOKEN_RENEWAL_MS) return cached.header;
    const header = await headerOf(origin, key, contact);
    if (this.#cache.size >= MAX_TOKENS) this.#cache.clear();
    this.#cache.set(cacheKey, { header, madeMs: nowMs });
    return header;
  }
}

async function headerOf(origin: string, key: string, contact: string | null): Promise<string> {
  const publicKey = publicKeyOf(key);
  // Skip the byte that gives the point's format.
  const point = Buffer.from(publicKey, 'base64url').subarray(1);
  const [x, y] = [point.subarray(0, 32), point.subarray(32)].map((half) => half.toString('base64url'));
  const signingKey = await importJWK({ kty: 'EC', crv: 'P-256', d: key, x: x ?? '', y: y ?? '' }, 'ES256');
  const token = new SignJWT(contact === null ? {} : { sub: contact })
    .setProtectedHeader({ typ: 'JWT', alg: 'ES256' })
    .setAudience(origin)
    .setExpirationTime(TOKEN_LIFETIME);
  return `vapid t=${await token.sign(signingKey)}, k=${publicKey}`;
}

const CURVE = 'prime256v1';

/**
 * Creates the private key with which the cluster signs requests to push services (RFC 8292), in base64url.
 */
export function newPushKey(): string {
  const pair = createECDH(CURVE);
  pair.generateKeys();
  // Restore leading zeros, because other software requires the full length.
  return Buffer.from(pair.getPrivateKey('hex').padStart(64, '0'), 'hex').toString('base64url');
}

/** Returns the public key that browsers subscribe with, as an uncompressed point in base64url. */
export function publicKeyOf(privateKey: string): string {
  const pair = createECDH(CURVE);
  pair.setPrivateKey(privateKey, 'base64url');
  return pair.getPublicKey('base64url');
}
