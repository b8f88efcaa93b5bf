/* When a limit counts as nearly reached, for nodes and the chat page. `monitoring/alerts.yml` repeats it. */

export const NEAR_LIMIT_PERCENT = 80;

/** Whether to warn of a limit. One that refuses counts at any usage. */
export const isNear = (usage: { readonly percent: number; readonly refusedAt?: string }): boolean =>
  usage.percent >= NEAR_LIMIT_PERCENT || usage.refusedAt !== undefined;

/** Rounded down. A limit of 0 turns a feature off, and so is never near. */
export const percentOf = (used: number, limit: number): number =>
  limit === 0 ? 0 : Math.floor((100 * used) / limit);
