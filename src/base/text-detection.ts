/* Tells text from binary data by a file's first bytes. It decides an upload's type, and its preview. */

/**
 * Matches what texts rarely have: private-use characters, and control characters other than those of layout
 * and terminals. Zeros don't count, because a crash or a rotation leaves long runs of them in a log.
 */
// oxlint-disable-next-line no-control-regex
const UNUSUAL = /[\x01-\x06\x10-\x19\x1c-\x1f\p{Co}]/gu;

/** Whether decoded bytes are text, possibly with some damage. */
export function looksLikeText(decoded: string): boolean {
  const { length } = decoded.replaceAll('\0', '');
  if (length === 0) return decoded === '';

  // In compressed data, 8% of the characters are unusual, and they vary. A text may have more than that,
  // but only one or two different ones, which it uses as separators.
  const unusual = decoded.match(UNUSUAL) ?? [];
  return unusual.length <= length * (new Set(unusual).size <= 2 ? 0.25 : 0.02);
}

/**
 * Decodes UTF-16 or UTF-32, with or without a byte order mark. Returns null for other bytes. An incomplete
 * last character is dropped.
 */
export function decodeWideText(bytes: Uint8Array): string | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

  for (const width of [4, 2]) {
    for (const isLittleEndian of [true, false]) {
      const units = Array.from({ length: Math.floor(bytes.length / width) }, (_, index) =>
        width === 4 ? view.getUint32(4 * index, isLittleEndian) : view.getUint16(2 * index, isLittleEndian),
      );
      if (!areCodeUnits(units)) continue;

      if (width === 2)
        return new TextDecoder(isLittleEndian ? 'utf-16le' : 'utf-16be').decode(bytes, { stream: true });
      return units.map((unit) => (unit === BYTE_ORDER_MARK ? '' : String.fromCodePoint(unit))).join('');
    }
  }
  return null;
}

const BYTE_ORDER_MARK = 0xfeff;
const MAX_CODE_POINT = 0x10ffff;

/** Whether these numbers were read with the right width and byte order. */
function areCodeUnits(units: readonly number[]): boolean {
  if (units.some((unit) => unit > MAX_CODE_POINT)) return false;
  if (units[0] === BYTE_ORDER_MARK) return true;

  // Without a mark, ASCII characters reveal the encoding. A text in a Latin script begins with them.
  const isAscii = (unit: number): boolean => unit >= 0x09 && unit < 0x7f;
  const start = units.slice(0, 8);
  if (start.length > 1 && start.filter(isAscii).length > 0.7 * start.length) return true;

  // Two ASCII bytes in each unit are an ordinary text, even if UTF-16 was appended to it.
  if (start.every((unit) => isAscii(unit & 0xff) && isAscii(unit >> 8))) return false;

  // Other scripts still have spaces or line breaks. Most of those bytes then stand alone in their unit.
  const isGap = (unit: number): boolean => unit === 0x20 || unit === 0x0a;
  // A log's last line break before a run of zeros only looks alone.
  const alone = units.filter((unit, at) => isGap(unit) && units[at - 1] !== 0 && units[at + 1] !== 0).length;
  const paired = units.filter((unit) => unit > 0xff && (isGap(unit & 0xff) || isGap(unit >> 8))).length;
  return alone > paired;
}
