/*
 * Extracts the text to post from the body of a webhook request, which is a Slack-style JSON message, a form,
 * or plain text. Malformed JSON is repaired where possible, and credentials are left out.
 *
 * Besides the text, a `TextBody` has `settings`, such as the `channel` to post to, and `channels`. Those are
 * all channels that the body names anywhere, even in broken JSON. They let the caller refuse a post that is
 * meant for a person.
 *
 * The conversions are generators, which yield between their passes over a text (`webhook-turns.ts`).
 */

import { normalizeAllMentions } from '../../chat/text/all-mentions.ts';
import { MAX_JSON_PARTS } from '../../chat/text/slack/budget.ts';
import { convertSlackMessages, withRoomForMarkup } from '../../chat/text/slack/convert.ts';
import { NO_NAMES } from '../../chat/text/slack/dialects.ts';
import { truncateText } from '../../chat/text/split-text.ts';
import {
  asText,
  isCredential,
  isObject,
  mayPost,
  withoutTerminalCodes,
  type Fields,
} from '../../chat/text/webhook-fields.ts';
import { withJsonSpelling } from './loose-json.ts';
import { channelsIn, channelsInForm, isChannelField } from './webhook-channels.ts';
import { hexDigit, type Body, type Form, type TextBody } from './webhook-forms.ts';
import { hookKey, withHookKeys } from './webhook-keys.ts';

/** The longest text of a post, as on Slack. The poster splits it into messages. */
export const MAX_POST_CHARACTERS = 40_000;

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

type IsAccount = (name: string) => boolean;
type TextOrRefusal = Exclude<Body, { readonly kind: 'form' }>;

/**
 * Returns the text to post for a body that holds JSON, a form or plain text. It may be empty.
 * @param type the `Content-Type`.
 */
export function* postedText(
  body: Body,
  type: string,
  isAccount: IsAccount,
  names = NO_NAMES,
): Generator<void, TextOrRefusal> {
  if (body.kind === 'refused') return body;

  // Settings can be on two levels. `outer` has those in a form's fields, or in fields appended to a text.
  // `inner` has those of a JSON message inside, which win. `hookKey` puts Slack's field names in lower case.
  const form: Form = body.kind === 'form' ? body.form.map(([name, value]) => [hookKey(name), value]) : [];
  const outer =
    body.kind === 'form' ? { settings: Object.fromEntries(form), channels: channelsInForm(form) } : body;
  const inner = body.kind === 'form' ? textInForm(form) : textIn(body.text, type);

  // The outer flags apply to each message that has none of its own.
  const flags = flagsOf(outer.settings ?? {});
  const messages = inner.messages ?? [];
  const flagged = Object.keys(flags).length === 0 ? messages : messages.map((it) => ({ ...flags, ...it }));

  // `inner` has either a plain text, or messages in Slack's format. `names` resolves the IDs of users and
  // rooms in those.
  const text =
    inner.text === ''
      ? yield* convertSlackMessages(flagged, 'webhook', names, MAX_POST_CHARACTERS)
      : truncateText(inPlainLines(inner.text), MAX_POST_CHARACTERS);

  return {
    kind: 'text',
    text: yield* withChatMentions(text, isAccount),
    messages,
    settings: { ...outer.settings, ...inner.settings },
    channels: [...(outer.channels ?? []), ...(inner.channels ?? [])],
  };
}

/** The text to post for a request to Slack's API: Markdown, and then a message in Slack's format. */
export function* messageText(
  markdown: string,
  message: Fields,
  isAccount: IsAccount,
  names = NO_NAMES,
): Generator<void, string> {
  const messages = [{ ...flagsOf(message), ...markdownMessage(markdown) }, message];
  return yield* withChatMentions(
    yield* convertSlackMessages(messages, 'webhook', names, MAX_POST_CHARACTERS),
    isAccount,
  );
}

/** The text to post for a request to Mattermost's API, whose attachments have Markdown too. */
export function* mattermostText(
  message: string,
  attachments: unknown,
  isAccount: IsAccount,
  names = NO_NAMES,
): Generator<void, string> {
  const messages = [markdownMessage(message), { attachments }];
  return yield* withChatMentions(
    yield* convertSlackMessages(messages, 'mattermost-api', names, MAX_POST_CHARACTERS),
    isAccount,
  );
}

const markdownMessage = (text: string): Fields => ({ blocks: [{ type: 'markdown', text }] });

const inPlainLines = (text: string): string => withoutTerminalCodes(text).trim().replaceAll(/\r\n?/g, '\n');

/** Converts `@channel` and its like to the chat's mentions. That can lengthen a text, so it is cut again. */
function* withChatMentions(text: string, isAccount: IsAccount): Generator<void, string> {
  yield;
  const normalized = normalizeAllMentions(inPlainLines(text), isAccount);
  yield;
  return truncateText(normalized, withRoomForMarkup(MAX_POST_CHARACTERS));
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
  if (message === undefined) return textInLooseJson(text) ?? textInMalformedJson(text);
  if (!isObject(message)) return { kind: 'text', text: asText(message), channels };
  return textInMessages(Array.isArray(message) ? message : [message]);
}

/**
 * Reads a message such as `{'text': 'hi',}`. Without one of Slack's fields it is left alone, because a
 * program may just have printed a value.
 */
function textInLooseJson(text: string): TextBody | undefined {
  const value = parseLenientJson(withJsonSpelling(text));
  const found = textInMessages(Array.isArray(value) ? value : [value]);
  const isMessage = found.messages?.some((it) => 'text' in it || 'blocks' in it || 'attachments' in it);
  return isMessage === true ? found : undefined;
}

/** Returns Slack-style messages, which `postedText` converts. The first one has the settings. */
function textInMessages(list: readonly unknown[]): TextBody {
  // Later messages would not be rendered.
  const messages = list.slice(0, MAX_JSON_PARTS).filter(isObject).map(withHookKeys);
  return {
    kind: 'text',
    text: '',
    messages,
    settings: pick(messages[0] ?? {}, ['channel', 'thread_ts', 'reply_broadcast']),
    channels: messages.flatMap(channelsIn),
  };
}

const pick = (fields: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(names.flatMap((name) => (name in fields ? [[name, fields[name]]] : [])));

const flagsOf = (fields: Fields): Fields => pick(fields, ['link_names', 'mrkdwn']);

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
