import { HOUR_MS } from './units.ts';

/** How far the clock that issued a token may be ahead of the one that checks it. */
const MAX_LEAD_MS = HOUR_MS;

/**
 * Whether a ticket or a link is valid that ends at `untilMs`. One that would outlast its lifetime was issued
 * under a wrong clock, perhaps by years, and is refused. Both times are in milliseconds since 1970.
 */
export const isUnexpired = (untilMs: number, lifetimeMs: number, nowMs: number): boolean =>
  nowMs < untilMs && untilMs - nowMs <= lifetimeMs + MAX_LEAD_MS;
