/*
 * The record of the password links that imported people were emailed. It is a hidden shared setting, so every
 * node has it, and it needs no rule of its own. It holds nothing from which a link could be rebuilt.
 */

import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { HOUR_MS } from '../../base/units.ts';
import { MAX_SHARED, MAX_SHARED_CHARACTERS } from '../../chat/state/settings-and-hooks.ts';

export const EMAILED_LINKS = 'emailedLinks';

/** A link works until it expires, or its account's `credentialVersion` changes, as with a new address. */
export interface EmailedLink {
  readonly credentialVersion: number;
  readonly untilMs: number;
}

/** By account. */
export type EmailedLinks = ReadonlyMap<number, EmailedLink>;
type SharedSettings = ReadonlyMap<string, string>;

/** An import numbers its accounts consecutively, so most rows are equal, and compress well. */
type Row = readonly [accountsSincePrevious: number, credentialVersion: number, untilHour: number];

/** The default, which is the highest, is slow enough to block the node. */
const QUALITY = { [constants.BROTLI_PARAM_QUALITY]: 5 };

/** The links that have not expired. Their expiry is rounded down to the hour. */
export function readEmailedLinks(settings: SharedSettings, nowMs: number): EmailedLinks {
  const stored = settings.get(EMAILED_LINKS);
  if (stored === undefined) return new Map();

  const rows = JSON.parse(brotliDecompressSync(Buffer.from(stored, 'base64url')).toString()) as Row[];
  const links = new Map<number, EmailedLink>();
  let account = 0;
  for (const [step, credentialVersion, untilHour] of rows) {
    account += step;
    const untilMs = untilHour * HOUR_MS;
    if (nowMs < untilMs) links.set(account, { credentialVersion, untilMs });
  }
  return links;
}

/** The setting's value with these links added; null if the rules would have no room for it. */
export function withEmailedLinks(
  settings: SharedSettings,
  added: EmailedLinks,
  nowMs: number,
): string | null {
  const links = [...new Map([...readEmailedLinks(settings, nowMs), ...added])].sort(([a], [b]) => a - b);
  const rows = links.map(([account, { credentialVersion, untilMs }], at): Row => {
    const [previous = 0] = links[at - 1] ?? [];
    return [account - previous, credentialVersion, Math.floor(untilMs / HOUR_MS)];
  });
  const value = brotliCompressSync(JSON.stringify(rows), { params: QUALITY }).toString('base64url');

  const hasPlace = settings.has(EMAILED_LINKS) || settings.size < MAX_SHARED;
  return hasPlace && (EMAILED_LINKS + value).length <= MAX_SHARED_CHARACTERS ? value : null;
}
