/*
 * Counts the webhooks that each user has created lately, from version 8 of the rules on. A webhook's bot is a
 * new account, so the setting `accountsPerHour` limits them. The count is replicated, and belongs to the
 * user. Deleting a webhook, changing the node or restarting it therefore resets nothing.
 */

import { HOUR_MS } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import { account, whole, type ValueOf } from '../schema/field.ts';
import { record } from '../schema/record.ts';
import type { ChatState } from './chat-state.ts';
import { SHARED } from './settings-and-hooks.ts';

/** The limit while the setting is not stored. It is part of the rules, and so never changes. */
const DEFAULT_PER_HOUR = 1_000;

/** How many webhooks a user has created in the hour that began at `sinceMs`, in cluster time. */
type NewWebhooks = ValueOf<typeof NewWebhooks>;
export const NewWebhooks = record(
  'newWebhooks',
  { item: 40, fact: 48, bytes: 100 },
  { account, count: whole, sinceMs: whole },
);

/** How many webhooks one user may create within an hour. */
export function newWebhookLimit({ settings }: ChatState): number {
  const text = settings.get(`${SHARED}strangers.accountsPerHour`)?.value ?? '';
  return /^\d{1,8}$/.test(text) ? Number(text) : DEFAULT_PER_HOUR;
}

/** The user's count for the present hour. After an hour has ended, their next webhook begins another. */
export function newWebhooksOf({ newWebhooks, atMs }: ChatState, creator: AccountIndex): NewWebhooks {
  const stored = newWebhooks.get(creator);
  if (stored !== undefined && atMs < stored.sinceMs + HOUR_MS) return stored;
  return { account: creator, count: 0, sinceMs: Math.floor(atMs) };
}

/** Records that the user has created a webhook. */
export function countNewWebhook(state: ChatState, { creator }: { creator: AccountIndex }): void {
  const before = newWebhooksOf(state, creator);
  state.newWebhooks.set({ ...before, count: before.count + 1 });
}
