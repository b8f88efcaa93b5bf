/* Decodes the body of a webhook request into a text, or into the fields of a form. */

import { isUtf8 } from 'node:buffer';
import { Busboy } from '@fastify/busboy';
import { decodeText } from '../../config/config-error.ts';
import { isCredential } from '../../chat/text/webhook-fields.ts';

export type Form = ReadonlyArray<readonly [name: string, value: string]>;

/** Why a body is not posted. */
export type BodyFault = 'file' | 'bad-form' | 'direct-message' | 'no-text';

export type Body =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'form'; readonly form: Form }
  | { readonly kind: 'refused'; readonly why: BodyFault };

/** Parsing more fields would block the node. */
export const MAX_FIELDS = 100;

/**
 * Detects the format from the body, because `curl -d` labels any text as a form.
 * @param type the `Content-Type`.
 */
export async function decodeBody(bytes: Buffer, type: string): Promise<Body> {
  const text = decode(bytes, type);
  const firstPart = /^--(.{1,100})\r?\ncontent-[\w-]{1,30}:/im.exec(text);
  const hasField = /^content-disposition: *form-data/im.test(text);
  if (firstPart !== null && hasField && (firstPart.index === 0 || /^multipart\//i.test(type)))
    return multipartForm(bytes, firstPart[1] ?? '');
  if (text.includes('\0') && !isUtf8(bytes)) return { kind: 'refused', why: 'file' };
  return urlEncodedForm(text, type) ?? plainText(text);
}

/**
 * Prefers Unicode to the declared charset, which is often a library's default. The fallback is Windows-1252.
 */
function decode(bytes: Buffer, type: string): string {
  const unicode = decodeText(bytes);
  if (isUtf8(bytes) && !/utf-16/i.test(type)) return unicode;
  // oxlint-disable-next-line no-control-regex -- These are the high bytes of UTF-16.
  if (!/[\0-\x06\ufffd]/.test(unicode)) return unicode;
  const isMostlyUtf8 = /[\x80-\ufffc]/.test(unicode);
  const [, charset = isMostlyUtf8 ? 'utf-8' : 'latin1'] = /charset="?([\w-]+)/i.exec(type) ?? [];
  try {
    const decoder = new TextDecoder(charset);
    // Unless it streams, Node 20 decodes Windows-1252 without the euro sign and typographic quotes.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    return decode(bytes, '');
  }
}

const FIELD = /^([\w.%[\]-]{1,64})=(.*)/s;
/** Any other `&` is part of a value that its sender did not encode. */
const SEPARATOR = /&(?=[\w.%[\]-]{1,64}=|$)/;

/**
 * Returns null for plain text, which may look like a form, as `load=5` does. A form has a field that we know.
 */
function urlEncodedForm(text: string, type: string): Body | null {
  if (!FIELD.test(text)) return null;
  const form: Form = text.split(SEPARATOR, MAX_FIELDS + 1).map((field) => {
    const [, name = '', value = ''] = FIELD.exec(field) ?? [];
    // A sender that leaves spaces in a text means its plus signs literally.
    const isLiteral = name !== 'payload' && value.includes(' ');
    return [
      percentDecoded(name, type),
      percentDecoded(isLiteral ? value.replaceAll('+', '%2B') : value, type),
    ];
  });
  const isEncoded = !/\s|&(?![^&=]{1,64}=|$)/.test(text.trim());
  // In `level=error url=https://example.com/?a=1&text=b`, the fields belong to the URL.
  const isLogLine = /^(?!text=|payload=)[^\s&]*\s[^&?]*\?[^\s&?]+&/.test(text);
  const isKnown = ([name]: Form[number]): boolean =>
    (!isLogLine && (name === 'payload' || (name === 'text' && !/^text\/plain/i.test(type)))) ||
    (isEncoded && isCredential(name));
  if (!form.some(isKnown)) return null;
  return form.length > MAX_FIELDS ? { kind: 'refused', why: 'bad-form' } : { kind: 'form', form };
}

/**
 * Matches a field that `curl -d` has joined to plain text, or else the query of a URL, which stays as it is.
 */
const JOINED_FIELD = /\?\w[^\s"]*|&([\w.%[\]-]{1,64})=([^\s&]*)(?=&|\s*$)/g;

/** Returns the text without the credential of `curl -d 'disk full' -d token=abc`. */
function plainText(body: string): Body {
  // Nothing is joined to JSON that ends the body.
  if (/^\s*[{[]/.test(body) && /[}\]]\s*$/.test(body)) return { kind: 'text', text: body };
  let isForUser = false;
  const text = `&${body}`.replace(JOINED_FIELD, (field, name = '', value = '') => {
    isForUser ||= name === 'channel' && isUser(percentDecoded(value, ''));
    return isCredential(name) ? '' : field;
  });
  return isForUser ? { kind: 'refused', why: 'direct-message' } : { kind: 'text', text: text.slice(1) };
}

/** Whether the value of the field `channel` names a user. */
export const isUser = (channel: unknown): boolean =>
  typeof channel === 'string' && channel.trimStart().startsWith('@');

const SPACE = 0x20;
const PERCENT = 0x25;
const PLUS = 0x2b;
const HEX_DIGITS = Array.from({ length: 256 }, (_, byte) => Number.parseInt(String.fromCharCode(byte), 16));
/** NaN if the byte is not a hex digit. */
export const hexDigit = (byte = 0): number => HEX_DIGITS[byte] ?? NaN;

/** Decodes a name or value of a form in one pass. Stray percent signs are kept. */
function percentDecoded(encoded: string, type: string): string {
  const bytes = Buffer.from(encoded);
  let length = 0;
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = bytes[at] ?? 0;
    const unescaped = byte === PERCENT ? 16 * hexDigit(bytes[at + 1]) + hexDigit(bytes[at + 2]) : NaN;
    const isEscape = unescaped >= 0;
    if (isEscape) at += 2;
    const literal = byte === PLUS ? SPACE : byte;
    bytes[length++] = isEscape ? unescaped : literal;
  }
  return decode(bytes.subarray(0, length), type);
}

/** Parses a form as `curl -F` sends it. */
function multipartForm(bytes: Buffer, boundary: string): Promise<Body> {
  const bad: Body = { kind: 'refused', why: 'bad-form' };
  if (bytes.toString().split(`--${boundary}`, MAX_FIELDS + 3).length > MAX_FIELDS + 2)
    return Promise.resolve(bad);
  return new Promise<Body>((resolve, reject) => {
    const form: Form[number][] = [];
    new Busboy({
      headers: { 'content-type': `multipart/form-data; boundary="${boundary}"` },
      limits: { files: 0 },
      // Browsers send an empty name if no file was chosen.
      isPartAFile: (_field, _type, filename = '') => filename !== '',
    })
      .on('field', (name, value) => form.push([name, value]))
      .on('filesLimit', () => resolve({ kind: 'refused', why: 'file' }))
      .on('finish', () => resolve({ kind: 'form', form }))
      .on('error', reject)
      .end(bytes);
  }).catch(() => bad);
}
