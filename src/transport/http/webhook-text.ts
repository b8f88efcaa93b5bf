/*
 * Extracts the text to post from the body of a webhook request, which is a Slack-style JSON message, a form,
 * or plain text. Malformed JSON is repaired where possible, and credentials are left out.
 *
 * Besides the text, a `TextBody` has `settings`, such as the `channel` to post to, and `channels`. Those are
 * all channels that the body names anywhere, even in broken JSON. They let the caller refuse a post that is
 * meant for a person.
 */

import { normalizeAllMentions } from '../../chat/text/all-mentions.ts';
import { asText, MAX_PARTS, webhookText } from '../../chat/text/slack-text.ts';
import {
  isCredential,
  isObject,
  mayPost,
  withoutTerminalCodes,
  type Fields,
} from '../../chat/text/webhook-fields.ts';
import { channelsIn, channelsInForm, isChannelField } from './webhook-channels.ts';
import { hexDigit, type Body, type Form, type TextBody } from './webhook-forms.ts';
import { hookKey, withHookKeys } from './webhook-keys.ts';

/** The longest text, in bytes of UTF-8. */
export const MAX_TEXT_BYTES = 8_000;
const ELLIPSIS = '…';

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LETTER_U = 0x75;
/** The characters that JSON allows after a backslash, besides `u`. */
const ESCAPES = new Set(Buffer.from('"\\/bfnrt'));
const HEX = '0123456789abcdef';

const LOOKS_LIKE_JSON = /^\s*(?:\{|\[\s*\{)/;
/** A message that is still in the quotes of a shell, or was encoded twice. It is posted as plain text. */
const QUOTED_JSON = /^\s{0,9}['"](?:payload=)?\[?\{/;
/** The name and value of a field with a string in malformed JSON, such as `"token": "abc",`. */
const JSON_FIELD = /["']([\w-]{1,64})["'] {0,9}: {0,9}["']([^"']*)["'],?/g;
/** The name and value of a field whose quotes a shell has removed or escaped, as in `{channel:@ann}`. */
const MANGLED_FIELD = /[{,][\s"'\\]{0,20}(\w{1,20})[\s"'\\]{0,9}:[\s"'\\]{0,9}([^\s"'\\,}]{1,64})/g;

type TextOrRefusal = Exclude<Body, { readonly kind: 'form' }>;

/**
 * Returns the text to post for a body that holds JSON, a form or plain text. It may be empty.
 * @param type the `Content-Type`.
 */
export function postedText(body: Body, type: string, isAccount: (name: string) => boolean): TextOrRefusal {
  if (body.kind === 'refused') return body;

  // Settings can be on two levels. `outer` has those in a form's fields, or in fields appended to a text.
  // `inner` has those of a JSON message inside, which win. `hookKey` puts Slack's field names in lower case.
  const form: Form = body.kind === 'form' ? body.form.map(([name, value]) => [hookKey(name), value]) : [];
  const outer =
    body.kind === 'form' ? { settings: Object.fromEntries(form), channels: channelsInForm(form) } : body;
  const inner = body.kind === 'form' ? textInForm(form) : textIn(body.text, type);

  return {
    kind: 'text',
    text: cleaned(inner.text, isAccount),
    settings: { ...outer.settings, ...inner.settings },
    channels: [...(outer.channels ?? []), ...(inner.channels ?? [])],
  };
}

/** The text to post for a request to an API: Markdown, and then a message in Slack's format. */
export const messageText = (
  markdown: string,
  message: Fields,
  isAccount: (name: string) => boolean,
): string => cleaned(`${markdown}\n${webhookText([message], MAX_TEXT_BYTES)}`, isAccount);

/** Removes terminal codes, converts mentions, and applies the limit. */
function cleaned(text: string, isAccount: (name: string) => boolean): string {
  // Bound the work before the exact cut. Twice the limit is enough, because a character takes at least a
  // byte, and CRLF shrinks to one.
  const beginning = withoutTerminalCodes(text)
    .trim()
    .slice(0, 2 * MAX_TEXT_BYTES + 2);
  return truncate(normalizeAllMentions(beginning.replaceAll(/\r\n?/g, '\n'), isAccount));
}

/**
 * If the form has Slack's field `payload`, reads that like a whole body. Otherwise each field that may be
 * posted becomes a line.
 */
function textInForm(form: Form): TextBody {
  const payload = form.find(([name]) => name === 'payload');
  if (payload !== undefined) {
    // An `&` that the sender did not encode, as in a URL, cuts the payload. Its end is in the other fields.
    const found = textIn(payload[1]);
    const cutOff = form.filter((field) => field !== payload).flatMap(([, value]) => mangledChannelsIn(value));
    return { ...found, channels: [...(found.channels ?? []), ...cutOff] };
  }

  // `mayPost` excludes settings and credentials. A field `text` means that the text has Slack's markup.
  const text = form.flatMap(([name, value]) => (mayPost(name) ? value : [])).join('\n');
  const isSlack = form.some(([name]) => name === 'text') && !LOOKS_LIKE_JSON.test(text);
  return isSlack ? textInMessages([{ text }]) : textIn(text);
}

/** Extracts the text from a body that is JSON or plain text. */
function textIn(text: string, type = ''): TextBody {
  const isJson = /^application\/(?:[\w.-]+\+)?json/i.test(type);
  const channels = QUOTED_JSON.test(text) ? mangledChannelsIn(text) : [];
  if (!isJson && !LOOKS_LIKE_JSON.test(text)) return { kind: 'text', text, channels };

  const message = parseLenientJson(text);
  if (message === undefined) return textInMalformedJson(text);
  if (!isObject(message)) return { kind: 'text', text: asText(message), channels };
  return textInMessages(Array.isArray(message) ? message : [message]);
}

/** Renders Slack-style messages as text. The first one has the settings. */
function textInMessages(list: readonly unknown[]): TextBody {
  // Later messages would not be rendered.
  const messages = list.slice(0, MAX_PARTS).filter(isObject).map(withHookKeys);
  return {
    kind: 'text',
    text: webhookText(messages, MAX_TEXT_BYTES),
    settings: settingsOf(messages[0] ?? {}),
    channels: messages.flatMap(channelsIn),
  };
}

function settingsOf(message: Fields): Fields {
  const names = ['channel', 'thread_ts', 'reply_broadcast'];
  return Object.fromEntries(names.flatMap((it) => (it in message ? [[it, message[it]]] : [])));
}

/**
 * Removes credentials from a text that looks like JSON but does not parse. The rest stays unchanged, because
 * plain text may begin with a brace, too.
 */
function textInMalformedJson(json: string): TextBody {
  const fields: Form[number][] = [];
  const text = json.replace(JSON_FIELD, (field, name: string, value: string) => {
    if (isChannelField(name)) fields.push([hookKey(name), value]);
    return isCredential(name) ? '' : field;
  });

  const channels = [...channelsInForm(fields), ...mangledChannelsIn(json)];
  return { kind: 'text', text, settings: Object.fromEntries(fields), channels };
}

/** The channels in a text that was meant to be JSON. */
const mangledChannelsIn = (json: string): readonly string[] =>
  channelsInForm(Array.from(json.matchAll(MANGLED_FIELD), ([, name = '', value = '']) => [name, value]));

/**
 * Parses JSON, or returns undefined. It tolerates raw line breaks and Windows paths in strings, which scripts
 * often send.
 */
export function parseLenientJson(text: string): unknown {
  try {
    return JSON.parse(repairJsonEscapes(text.trim()));
  } catch {
    return undefined;
  }
}

/**
 * Escapes control characters and stray backslashes in the strings of a JSON text, in one pass over its bytes.
 * Valid JSON stays as it is.
 */
function repairJsonEscapes(json: string): string {
  const bytes = Buffer.from(json);
  // In the worst case each byte becomes a six-byte escape, `\u00XX`.
  const out = Buffer.allocUnsafe(6 * bytes.length);
  let length = 0;
  let isInString = false;

  for (let index = 0; index < bytes.length; index += 1) {
    const byte = bytes[index] ?? 0;

    // A control character, such as a raw line break, becomes `\u00XX`.
    if (isInString && byte < SPACE) {
      length = out.writeUInt32BE(0x5c753030, length); // The four bytes of `\u00`.
      out[length++] = HEX.charCodeAt(byte >> 4);
      out[length++] = HEX.charCodeAt(byte & 0xf);
      continue;
    }

    // Any other byte is copied. A backslash takes the next byte along if the two begin a valid escape, so
    // that `\"` does not end the string. Otherwise it is doubled, as in `C:\Users`.
    out[length++] = byte;
    if (byte === QUOTE) isInString = !isInString;
    else if (byte === BACKSLASH && isInString) {
      if (beginsEscape(bytes, index)) index += 1;
      // This is the escaped character, or else the backslash again.
      out[length++] = bytes[index] ?? 0;
    }
  }
  return out.toString('utf8', 0, length);
}

/** Whether the backslash at this index begins a valid JSON escape. */
function beginsEscape(bytes: Buffer, at: number): boolean {
  if (bytes[at + 1] !== LETTER_U) return ESCAPES.has(bytes[at + 1] ?? 0);
  for (let digit = at + 2; digit < at + 6; digit += 1) if (Number.isNaN(hexDigit(bytes[digit]))) return false;
  return true;
}

/** Truncates a text to `MAX_TEXT_BYTES`, with an ellipsis at the end. */
function truncate(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= MAX_TEXT_BYTES) return text;

  let end = MAX_TEXT_BYTES - Buffer.byteLength(ELLIPSIS);
  // Don't cut inside a UTF-8 character, whose continuation bytes are `10xxxxxx`.
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return `${bytes.toString('utf8', 0, end)}${ELLIPSIS}`;
}
