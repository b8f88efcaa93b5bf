/*
 * Chooses the ID with which the messages of a restored or recovered chat continue. It must exceed every ID
 * that a device has seen, or the device would mistake new messages for old ones.
 *
 * The saved chat does not know those IDs. Its cluster may have kept running, and an operator may have
 * restored another backup since. So the ID comes from the clock, at a rate that no cluster reaches.
 */

import { DAY_MS, HOUR_MS } from '../../base/units.ts';

/** An upper bound on a cluster's long-term rate of messages per millisecond. */
const MAX_MESSAGES_PER_MS = 100;
/** The clock's IDs count from here, which keeps them below 16 digits for three centuries. */
const EPOCH_MS = Date.UTC(2025, 0, 1);
/** A margin for clock skew and short bursts. */
const MARGIN_MS = HOUR_MS;
/** The age assumed for a state without a timestamp. */
const LONG_AGO_MS = 10 * 365 * DAY_MS;

/**
 * @param savedId the ID that the saved chat would assign next.
 * @param savedAtMs when it was saved, or null if that is unknown.
 */
export function firstMessageId(savedId: number, savedAtMs: number | null, nowMs: number): number {
  const idByClock = MAX_MESSAGES_PER_MS * Math.floor(nowMs - EPOCH_MS);
  if (idByClock > savedId) return idByClock;

  // The chat is ahead of the clock, for example because the clock is wrong. Skip as many IDs as its cluster
  // can have assigned since it was saved.
  const ageMs = savedAtMs === null ? LONG_AGO_MS : Math.max(0, Math.ceil(nowMs - savedAtMs));
  return savedId + MAX_MESSAGES_PER_MS * (MARGIN_MS + ageMs);
}
