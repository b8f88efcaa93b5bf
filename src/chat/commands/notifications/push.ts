import { DAY_MS } from '../../../base/units.ts';
import { defineCommand, done, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { refuseIfAppPassword, signInOf } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import { MAX_SUBSCRIPTIONS, isPushOn } from '../../state/settings-and-hooks.ts';
import { wallTimeNow } from '../../state/conversation-tables.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** The URL of a push service: printable ASCII without `|`. */
const ADDRESS = /^https:\/\/[\x21-\x7b\x7d\x7e]{1,1000}$/;
/**
 * The subscription's keys (RFC 8291) in base64url. `KEY` is an uncompressed P-256 point, which begins with
 * the byte 4. `AUTH` is 16 bytes.
 */
const KEY = /^B[A-P][A-Za-z0-9_-]{85}$/;
const AUTH = /^[A-Za-z0-9_-]{22}$/;
/** Repeating a subscription within this time changes nothing. */
const FRESH_MS = DAY_MS;

/** Subscribes a browser to push notifications, which it gets while no page is open. */
export const push = defineCommand('push', {
  code: 63,
  fields: { address: text, key: text, auth: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.pushNotifications,
  decide(state, { index, name }, { address, key, auth }, source) {
    if (!isPushOn(state)) return refuse('push-off', '');
    // An app password must not subscribe, because the notifications would continue after it is revoked.
    const refusal = refuseIfAppPassword(source);
    if (refusal !== null) return refusal;

    // The tabs of a browser share its subscription, which lasts as long as their latest sign-in.
    const existing = state.subscriptions.get(address);
    const isSame = existing?.account === index && existing.key === key && existing.auth === auth;
    const keepsSignIn = isSame && (existing.signIn?.atMs ?? -1) >= (signInOf(source)?.atMs ?? -1);
    const signIn = keepsSignIn ? existing.signIn : signInOf(source);

    // A subscription that the browser repeats is only renewed once it is no longer fresh.
    const renewedMs = wallTimeNow(state);
    if (keepsSignIn && renewedMs - existing.renewedMs < FRESH_MS)
      return done('push-begun', { subject: name }, []);

    const full = existing === undefined ? refuseIfFull(state) : null;
    if (full !== null) return full;

    // Drops the account's oldest other subscriptions, so that the rest and this one are within the limit.
    const others = state.subscriptionsOf
      .of(index)
      .filter((it) => it.address !== address)
      .toSorted((a, b) => a.renewedMs - b.renewedMs);
    const oldestExcess = others.slice(0, Math.max(0, others.length - MAX_SUBSCRIPTIONS + 1));

    const label = source.client?.label ?? '';
    const subscription = { account: index, address, key, auth, renewedMs, signIn, label };
    return done('push-begun', { subject: name }, [
      ...oldestExcess.map((it): Change => ({ kind: 'dropSubscription', address: it.address })),
      { kind: 'setSubscription', subscription },
    ]);
  },

  syntax: 'push|address|key|auth',
  holdsSecret: true,
  parse(rest) {
    const [address = '', key = '', auth = ''] = rest?.split('|').map((it) => it.trim()) ?? [];
    return ADDRESS.test(address) && KEY.test(key) && AUTH.test(auth)
      ? { address, key, auth }
      : fault(
          'push takes what the browser gives: the address of its push service, and the keys p256dh and auth',
        );
  },
  help: null,
  slashCommand: null,
  replies: { 'push-begun': 'this browser is told of messages for {subject} while no page is open' },
  scope: 'account',
});
