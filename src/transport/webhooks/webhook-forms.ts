/*
 * Decodes the body of a webhook request into a text, or into the fields of a form. Senders are often shell
 * scripts that mislabel their content and don't escape it. So the format is guessed from the body, and fields
 * that look like credentials are never posted.
 */

import { isUtf8 } from 'node:buffer';
import { isCredential, type Fields } from '../../chat/text/webhook-fields.ts';
import { channelsInForm, isChannelField } from './webhook-channels.ts';
import { hookKey } from './webhook-keys.ts';
import { createFormParser, declaredBoundary, parseForm } from '../http/form-parser.ts';

export type Form = ReadonlyArray<readonly [name: string, value: string]>;

/**
 * Why a body gives no text. `file`: it is binary, or a form with a file. `bad-form`: it is a form that is
 * malformed or has too many fields.
 */
export type BodyFault = 'file' | 'bad-form';

export interface TextBody {
  readonly kind: 'text';
  readonly text: string;
  /** Slack's fields that are no text, such as `channel`. */
  readonly settings?: Fields | undefined;
  /** Every channel that the body names. Only the one in `settings` chooses the room. */
  readonly channels?: readonly string[];
  /** The JSON messages from which the text was made. Their blocks may name uploads. */
  readonly messages?: readonly Fields[] | undefined;
}

export type Body =
  | TextBody
  | { readonly kind: 'form'; readonly form: Form }
  | { readonly kind: 'refused'; readonly why: BodyFault; readonly fileName?: string };

/** Parsing more fields would block the node. */
export const MAX_FIELDS = 100;

/**
 * Detects the format from the body, because `curl -d` labels any text as a form. It tries a multipart form, a
 * binary file (refused), a URL-encoded form, and finally plain text.
 */
export async function decodeBody(bytes: Buffer, contentType: string): Promise<Body> {
  const text = decode(bytes, contentType);

  const boundary = multipartBoundary(text, contentType);
  if (boundary !== null) return multipartForm(bytes, boundary);

  const isBinary = text.includes('\0') && !isUtf8(bytes);
  if (isBinary) return { kind: 'refused', why: 'file' };
  return urlEncodedForm(text, contentType) ?? plainText(text);
}

/** The start of a part: a `--boundary` line, followed by a `Content-…` header. Captures the boundary. */
const PART_START = /^--(.{1,100})\r?\ncontent-[\w-]{1,30}:/im;

/** Returns the boundary between the parts of a multipart form, or null if the text is no such form. */
function multipartBoundary(text: string, contentType: string): string | null {
  const firstPart = PART_START.exec(text);
  const hasField = /^content-disposition: *form-data/im.test(text);
  if (firstPart === null || !hasField) return null;

  // A part in the middle of a text may be a mere quotation.
  const isDeclaredMultipart = /^multipart\//i.test(contentType);
  if (firstPart.index > 0 && !isDeclaredMultipart) return null;

  // A script may declare no boundary, or another one than it uses.
  const declared = declaredBoundary(contentType);
  const isUsed = declared !== null && `\n${text}`.includes(`\n--${declared}\r\n`);
  return isUsed ? declared : (firstPart[1] ?? null);
}

/**
 * Decodes bytes to text. Prefers Unicode to the declared charset, which is often a library's default. The
 * declared charset is used only if the Unicode reading has garbage in it. The fallback is Windows-1252.
 */
export function decode(bytes: Buffer, contentType: string): string {
  const unicode = new TextDecoder(unicodeEncodingOf(bytes)).decode(bytes);
  if (isUtf8(bytes) && !/utf-16/i.test(contentType)) return unicode;

  // Garbage is a replacement character, or a control character that UTF-16 leaves when it is read as UTF-8.
  // oxlint-disable-next-line no-control-regex -- These are the high bytes of UTF-16.
  if (!/[\0-\x06\ufffd]/.test(unicode)) return unicode;

  // Without a declared charset, the text stays UTF-8 if at least one multi-byte character was valid.
  // Otherwise it is read as `latin1`, which `TextDecoder` takes to mean Windows-1252.
  const isMostlyUtf8 = /[\x80-\ufffc]/.test(unicode);
  const guessedCharset = isMostlyUtf8 ? 'utf-8' : 'latin1';
  const declaredCharset = /charset="?([\w-]+)/i.exec(contentType)?.[1];
  try {
    return new TextDecoder(declaredCharset ?? guessedCharset).decode(bytes);
  } catch {
    // The declared charset is unknown.
    return decode(bytes, '');
  }
}

/**
 * FF FE and FE FF are the byte order marks of UTF-16. Without a mark, a zero byte also indicates UTF-16,
 * because JSON and forms begin with an ASCII character.
 */
function unicodeEncodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}

/** Matches `name=value`. */
const FIELD = /^([\w.%[\]-]{1,64})=(.*)/s;
/**
 * Matches an `&` that ends the text or precedes `name=`. Any other `&` is part of a value that its sender did
 * not encode.
 */
const SEPARATOR = /&(?=[\w.%[\]-]{1,64}=|$)/;

/** Splits and decodes a URL-encoded form, up to one field beyond the limit. */
export function formFields(text: string, contentType: string): Form {
  return text.split(SEPARATOR, MAX_FIELDS + 1).map((field) => {
    const [, name = '', value = ''] = FIELD.exec(field) ?? [];

    // In a form, `+` stands for a space. But a sender that leaves real spaces in a text has not encoded it,
    // and means its plus signs literally. Slack's field `payload` is always decoded. `hookKey` ignores its
    // case.
    const hasLiteralPlus = hookKey(name) !== 'payload' && value.includes(' ');
    return [
      percentDecoded(name, contentType),
      percentDecoded(value, contentType, hasLiteralPlus ? PLUS : SPACE),
    ];
  });
}

/**
 * Parses `a=1&b=2`. Plain text may look like that too, as `load=5` does. So the text counts as a form only if
 * it has Slack's field `payload` or `text`, a credential, or a service's many encoded fields. Returns null
 * otherwise.
 */
function urlEncodedForm(text: string, contentType: string): Body | null {
  if (!FIELD.test(text)) return null;
  const form = formFields(text, contentType);

  const slackFields = /^text\/plain/i.test(contentType) ? ['payload'] : ['payload', 'text'];
  const isSlackForm = form.some(([name]) => slackFields.includes(hookKey(name))) && !isLogLineWithUrl(text);
  if (!isSlackForm) {
    const isEncoded = ENCODED_FORM.test(text) && /%[\dA-F]{2}/i.test(text);
    if (isEncoded && form.length >= MIN_SERVICE_FIELDS && form.length <= MAX_FIELDS)
      return { kind: 'form', form };

    const hasCredential = isProperlyEncoded(text) && form.some(([name]) => isCredential(name));
    if (!hasCredential) return null;
  }

  return form.length > MAX_FIELDS ? { kind: 'refused', why: 'bad-form' } : { kind: 'form', form };
}

/** A form with so many fields and no `text` is a service's data, and not a script's title and body. */
export const MIN_SERVICE_FIELDS = 3;
/** Matches a text that has only the characters which an encoder leaves as they are. */
const ENCODED_FORM = /^[\w%+&=.~*!'()[\]-]+$/;

/** Matches whitespace, or an `&` that neither begins a field nor ends the text. */
const UNENCODED_CHARACTER = /\s|&(?![^&=]{1,64}=|$)/;

const isProperlyEncoded = (text: string): boolean => !UNENCODED_CHARACTER.test(text.trim());

/**
 * Matches the start of a line such as `level=error url=https://example.com/?a=1&text=b`: up to the first
 * space, then up to the `?`, and then up to the first `&`.
 */
const WORDS_THEN_URL = /^[^\s&]*\s[^&?]*\?[^\s&?]+&/;

/** Whether what looks like the fields of a form is the query of a URL within the text. */
function isLogLineWithUrl(text: string): boolean {
  const startsWithSlackField = /^(?:text|payload)=/i.test(text);
  return !startsWithSlackField && WORDS_THEN_URL.test(text);
}

/** `curl -d 'disk full' -d token=abc` sends `disk full&token=abc`. This captures `token` and `abc`. */
const APPENDED_FIELD = /&([\w.%[\]-]{1,64})=([^\s&]*)(?=&|\s*$)/;
const URL_QUERY = /\?\w[^\s"]*/;
/** A query is matched as a whole and captures nothing, so that its fields are left alone. */
const QUERY_OR_APPENDED_FIELD = new RegExp(`${URL_QUERY.source}|${APPENDED_FIELD.source}`, 'g');

/** Returns plain text without any credential that was appended as a field. Reads an appended `channel`. */
function plainText(body: string): Body {
  // A body that begins and ends like JSON has no appended field.
  if (/^\s*[{[]/.test(body) && /[}\]]\s*$/.test(body)) return { kind: 'text', text: body };

  const appended: Form[number][] = [];
  // The extra `&` lets a field at the very start match too. It is sliced off below.
  const text = `&${body}`.replace(QUERY_OR_APPENDED_FIELD, (field, name = '', value = '') => {
    if (isChannelField(name)) appended.push([hookKey(name), percentDecoded(value, '')]);
    return isCredential(name) ? '' : field;
  });

  return {
    kind: 'text',
    text: text.slice(1),
    settings: Object.fromEntries(appended),
    channels: channelsInForm(appended),
  };
}

const SPACE = 0x20;
const PERCENT = 0x25;
const PLUS = 0x2b;
/** The value of each byte as a hex digit. */
const HEX_DIGITS = Array.from({ length: 256 }, (_, byte) => Number.parseInt(String.fromCharCode(byte), 16));
/** NaN if the byte is not a hex digit. */
export const hexDigit = (byte = 0): number => HEX_DIGITS[byte] ?? NaN;

/**
 * Decodes `%XX` and `+` in a form's name or value, in place and in one pass. Stray percent signs stay as they
 * are.
 * @param plusByte what a `+` stands for.
 */
function percentDecoded(encoded: string, contentType: string, plusByte = SPACE): string {
  const bytes = Buffer.from(encoded);
  let length = 0;
  for (let index = 0; index < bytes.length; index += 1) {
    const byte = bytes[index] ?? 0;
    // NaN unless two hex digits follow a percent sign.
    const unescaped = byte === PERCENT ? 16 * hexDigit(bytes[index + 1]) + hexDigit(bytes[index + 2]) : NaN;
    if (Number.isNaN(unescaped)) {
      bytes[length++] = byte === PLUS ? plusByte : byte;
    } else {
      bytes[length++] = unescaped;
      index += 2;
    }
  }
  return decode(bytes.subarray(0, length), contentType);
}

/** Whether a part of a form is a file. Browsers send an empty file name if no file was chosen. */
export const isFilePart = (_field?: string, _type?: string, filename = ''): boolean => filename !== '';

/** Parses a form as `curl -F` sends it, up to its first file. */
export async function multipartForm(bytes: Buffer, boundary: string | null): Promise<Body> {
  // The parser asks about each part, which is the only way to learn the name of a file that it refuses.
  let fileName = '';
  const limits = { parts: MAX_FIELDS, fields: MAX_FIELDS, files: 0 };
  const parser = createFormParser(boundary, limits, (field, type, name) => {
    fileName ||= name ?? '';
    return isFilePart(field, type, name);
  });
  if (parser === null) return { kind: 'refused', why: 'bad-form' };

  const form: Form[number][] = [];
  let why: BodyFault = 'bad-form';
  parser.on('field', (name, value) => form.push([name, value]));

  // The parser allows no file, so the first one exceeds its limit, and ends the parsing.
  const fileFound = new Promise<never>((_, reject) => {
    parser.on('filesLimit', () => {
      why = 'file';
      reject(new Error('the form has a file'));
    });
  });

  try {
    await parseForm(parser, [bytes], fileFound);
    return { kind: 'form', form };
  } catch {
    return { kind: 'refused', why, fileName };
  }
}
