/*
 * A "share" is what a line or a file counts against when space runs out. Each account has one. From version 8
 * of the rules on, all webhooks that one user created have a further one together. Otherwise a user could
 * gain a share with each new webhook, because its bot is an account. The lines that a user causes in the
 * names of others count against that further share too (`rules/caused-lines.ts`).
 *
 * A line stores its share (`LineHead`). So it keeps that share when its webhook is deleted or gets another
 * creator, and no record has to outlive either. Lines from before version 8 keep the share of their bot.
 */

import type { AccountIndex } from '../ids.ts';

declare const webhookShareBrand: unique symbol;

/** The share of all webhooks of one user. It is the negated index of that user's account. */
export type WebhookShare = number & { readonly [webhookShareBrand]: true };
/** An account's own share is its index. */
export type Share = AccountIndex | WebhookShare;

export const webhookShareOf = (creator: AccountIndex): WebhookShare => (0 - creator) as WebhookShare;

export const isWebhookShare = (share: Share): share is WebhookShare => share < 0;

/** The account that has this share, or that created its webhooks. */
export const accountOfShare = (share: Share): AccountIndex => Math.abs(share) as AccountIndex;
