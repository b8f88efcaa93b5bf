/* Tells text from binary data by a file's decoded beginning. It decides an upload's type, and its preview. */

/**
 * Matches what texts rarely have: private-use characters, and control characters other than those of layout
 * and terminals. Zeros don't count, because a crash or a rotation leaves long runs of them in a log.
 */
// oxlint-disable-next-line no-control-regex
const UNUSUAL = /[\x01-\x06\x10-\x19\x1c-\x1f\p{Co}]/gu;

/** Whether decoded bytes are text, possibly with some damage. */
export function looksLikeText(decoded: string): boolean {
  if (decoded === '') return true;
  const { length } = decoded.replaceAll('\0', '');
  if (length === 0) return false;

  // In compressed data, 8% of the characters are unusual, and they vary. A text may have more than that,
  // but only one or two different ones, which it uses as separators.
  const unusual = decoded.match(UNUSUAL) ?? [];
  const maxShare = new Set(unusual).size <= 2 ? 0.25 : 0.02;
  return unusual.length <= length * maxShare;
}
