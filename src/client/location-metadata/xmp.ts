/*
 * Removes locations from XMP, which is XML embedded in a photo or video. Locations occur in attributes
 * (`exif:GPSLatitude="59,54.5N"`) and in elements (`<photoshop:City>Oslo</photoshop:City>`), which may be
 * nested.
 */

const START = '<x:xmpmeta';
const END = '</x:xmpmeta>';
const SPACE = 0x20;
/** A tag, and the text after it. */
const TAG = /<([^<>]*)>([^<]*)/g;
/** An attribute's name, and its value in double or single quotes. */
const ATTRIBUTE = /(?:^|\s)([^\s=]+)=(?:"([^"]*)"|'([^']*)')/g;
/** The names of location fields, without their namespace prefixes (Exif, IPTC, Photoshop, drone makers). */
const LOCATION_FIELDS =
  /^(?:gps.*|lat|long|latitude|longitude|(?:absolute|relative)altitude|city|state|country(?:name|code)?|provincestate|worldregion|(?:sub|shot)?location|location(?:created|shown|name|id)|coverage)$/i;

const isLocationField = (name: string): boolean =>
  LOCATION_FIELDS.test(name.slice(name.lastIndexOf(':') + 1));

/** Overwrites all locations with spaces. @returns whether there were any. */
export function cleanXmp(bytes: Uint8Array): boolean {
  let found = false;
  for (let start = indexOfText(bytes, START, 0); start !== -1;) {
    const end = indexOfText(bytes, END, start);
    const stop = end === -1 ? bytes.length : end;
    found = cleanDocument(bytes.subarray(start, stop)) || found;
    start = indexOfText(bytes, START, stop);
  }
  return found;
}

/**
 * Blanks one XMP document in place, and returns whether it had a location. It scans the tags in order, and
 * blanks location attributes and everything inside a location element. Latin-1 has one character per byte, so
 * offsets in the text are also offsets in the bytes.
 */
function cleanDocument(xmp: Uint8Array): boolean {
  const text = new TextDecoder('latin1').decode(xmp);
  let found = false;
  const blank = (at: number, value: string): void => {
    if (value.trim() === '') return;
    xmp.fill(SPACE, at, at + value.length);
    found = true;
  };

  /** The nesting depth inside a location element, counting that element. */
  let depth = 0;
  for (const tagMatch of text.matchAll(TAG)) {
    const [, tag = '', content = ''] = tagMatch;
    const tagStart = tagMatch.index + '<'.length;
    const contentStart = tagStart + tag.length + '>'.length;

    const [name = ''] = tag.split(/[\s/]/, 1);
    const isClosing = tag.startsWith('/');
    const isSelfClosing = tag.endsWith('/');
    if (isClosing) depth = Math.max(0, depth - 1);
    else if (!isSelfClosing && (depth > 0 || isLocationField(name))) depth += 1;

    const isInLocation = depth > 0 || isLocationField(name);
    for (const match of tag.matchAll(ATTRIBUTE)) {
      const [assignment, attribute = '', double, single] = match;
      const value = double ?? single ?? '';
      const closingQuoteAt = tagStart + match.index + assignment.length - 1;

      // The `xml` and `rdf` attributes are kept, because they define the structure.
      const isStructural = /^(?:xml|rdf)/.test(attribute);
      if (isStructural) continue;
      if (isInLocation || isLocationField(attribute)) blank(closingQuoteAt - value.length, value);
    }

    if (depth > 0) blank(contentStart, content);
  }
  return found;
}

/** Like `indexOf`, for an ASCII text in bytes. */
export function indexOfText(bytes: Uint8Array, text: string, from: number): number {
  const codes = Array.from(text, (char) => char.charCodeAt(0));
  const [first = 0] = codes;
  let at = bytes.indexOf(first, from);
  while (at !== -1 && !codes.every((char, index) => bytes[at + index] === char))
    at = bytes.indexOf(first, at + 1);
  return at;
}
