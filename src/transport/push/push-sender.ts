/* Delivers a notification to one browser's push service, and interprets the response. */

import { HOUR_MS } from '../../base/units.ts';
import type { Subscription } from '../../chat/state/settings-and-hooks.ts';
import type { PushNotice } from '../../chat/views/integration-views.ts';
import type { OutgoingHttps } from '../outgoing/outgoing-https.ts';
import { Backoffs } from './backoffs.ts';
import { callPushService, pushConnections } from './call-service.ts';
import { encryptNotice, payloadOf, topicHeader } from './payload.ts';
import { isApple, pushTarget, type PushTarget } from './services.ts';
import { PushTokens } from './vapid.ts';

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
/** Logged if Apple's service refuses the request's token. */
const CONTACT_ADVICE = 'Apple requires a real contact address: npx --no conclave push on --contact ADDRESS';
/** Besides 5xx, these statuses ask for a retry. Microsoft's service throttles with 406. */
const RETRY_STATUSES: ReadonlySet<number> = new Set([406, 408, 429]);
const DEFAULT_BACKOFF_MS = 60_000;
/** The range in which `Retry-After` is obeyed. */
const MIN_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = HOUR_MS;

/** Sends notifications to the push services of browsers, and backs off after a failure. */
export class PushSender {
  readonly #tokens = new PushTokens();
  readonly #backoffs = new Backoffs();
  readonly #https: OutgoingHttps;
  readonly #wallTimeMs: () => number;

  /** @param wallTimeMs the date on which the nodes agree, because services check a token's expiry. */
  constructor(wallTimeMs: () => number, ca?: string) {
    this.#wallTimeMs = wallTimeMs;
    this.#https = pushConnections(ca);
  }

  async send(to: Subscription, notice: PushNotice, rules: PushRules): Promise<SendOutcome> {
    const target = pushTarget(to.address, rules.services);
    if (target === null) return { kind: 'lost', why: 'nodes may not call the address of this browser' };

    const { origin } = target.url;
    // After a recent failure, this subscription or its whole service gets no requests for a while.
    const pauseMs = this.#backoffs.remainingMs(origin, to);
    if (pauseMs > 0) return { kind: 'later', afterMs: pauseMs };

    // If the service finds the notification too large, one without the message's text may still fit.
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
        authorization: await this.#tokens.headerFor(origin, key, contact, this.#wallTimeMs()),
        'content-encoding': 'aes128gcm',
        'content-type': 'application/octet-stream',
        ttl: String(TTL_S),
        urgency: 'high',
        ...topicHeader(target.url, notice),
      };
      const call = await callPushService(this.#https, target, headers, body, this.#wallTimeMs);
      if (call.kind === 'answered') return this.#afterAnswer(target.url, to, call.status, call.retryAfterMs);

      // Without a connection, the whole service is paused. Without a response, only this subscription is,
      // until that has happened for several accounts. A retry is safe even if the service did get this
      // request. Both notifications have the same tag, so the service worker closes the first.
      if (call.kind === 'unreachable') this.#backoffs.pauseService(origin, DEFAULT_BACKOFF_MS);
      else this.#backoffs.onNoAnswer(origin, to, DEFAULT_BACKOFF_MS);
      return {
        kind: 'later',
        afterMs: DEFAULT_BACKOFF_MS,
        why: `${origin} cannot be reached: ${call.cause}`,
      };
    } catch (error) {
      return { kind: 'lost', why: `the request to ${origin} cannot be built: ${(error as Error).message}` };
    }
  }

  /** Interprets the status of a response. */
  #afterAnswer(
    url: URL,
    to: Subscription,
    status: number,
    retryAfterMs: number | null,
  ): SendOutcome | 'too-large' {
    this.#backoffs.onAnswer(url.origin);
    if (status >= 200 && status < 300) return { kind: 'sent' };
    if (status === 413) return 'too-large';
    if (status === 404 || status === 410) return { kind: 'gone' };

    // Services throttle and fail for single devices, so the status says nothing about other subscriptions.
    if (RETRY_STATUSES.has(status) || status >= 500) {
      const afterMs = Math.min(Math.max(retryAfterMs ?? DEFAULT_BACKOFF_MS, MIN_BACKOFF_MS), MAX_BACKOFF_MS);
      this.#backoffs.pauseSubscription(to, afterMs);
      return { kind: 'later', afterMs };
    }

    const why = `${url.origin} answers ${status}`;
    const needsContact = (status === 401 || status === 403) && isApple(url);
    return { kind: 'lost', why: needsContact ? `${why}. ${CONTACT_ADVICE}` : why };
  }
}
