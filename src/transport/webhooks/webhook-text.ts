/*
 * Extracts the text to post from the body of a webhook request, which is a Slack-style JSON message, a form,
 * or plain text. Malformed JSON is repaired where possible, and credentials are left out.
 *
 * Besides the text, a `TextBody` has `settings`, such as the `channel` to post to, and `channels`. Those are
 * all channels that the body names anywhere, even in broken JSON. They let the caller refuse a post that is
 * meant for another room or a person.
 *
 * The conversions are generators, which yield between their passes over a text (`webhook-turns.ts`).
 */

import type { IncomingHttpHeaders } from 'node:http';
import { normalizeAllMentions } from '../../chat/text/all-mentions.ts';
import { replaceEmojiCodes } from '../../chat/text/emoji-codes.ts';
import { emojiByName } from '../../chat/text/emoji-names.ts';
import { LARGE_OBJECT_PARTS, MAX_JSON_PARTS } from '../../chat/text/slack/budget.ts';
import { convertSlackMessages, withRoomForMarkup } from '../../chat/text/slack/convert.ts';
import { NO_NAMES, type SlackNames, type Source } from '../../chat/text/slack/dialects.ts';
import { inertText, isRelayed } from '../../chat/text/slack/summary.ts';
import { truncateText } from '../../chat/text/split-text.ts';
import {
  asText,
  isObject,
  mayPost,
  withoutTerminalCodes,
  type Fields,
} from '../../chat/text/webhook-fields.ts';
import { LOOKS_LIKE_JSON, parseRepairingEscapes } from './repair-json-escapes.ts';
import { withJsonSpelling } from './repair-json-spelling.ts';
import { withoutCredentials } from './remove-json-credentials.ts';
import { withLongTsAsText } from './slack/slack-arguments.ts';
import { channelsIn, channelsInForm, isChannelField } from './webhook-channels.ts';
import { MIN_SERVICE_FIELDS, type Body, type Form, type TextBody } from './webhook-forms.ts';
import { hookKey, LIST_FIELDS, withHookKeys } from './webhook-keys.ts';

/** The longest text of a post, as on Slack. The poster splits it into messages. */
const MAX_POST_CHARACTERS = 40_000;

/** A message that is still in the quotes of a shell, or was encoded twice. It is posted as plain text. */
const QUOTED_JSON = /^\s{0,9}['"](?:payload=)?\[?\{/;
/** The name and value of a field with a string in malformed JSON, such as `"token": "abc",`. */
const JSON_FIELD = /["']([\w-]{1,64})["'] {0,9}: {0,9}["']([^"']*)["'],?/g;
/** The name and value of a field whose quotes a shell has removed or escaped, as in `{channel:@ann}`. */
const MANGLED_FIELD = /[{,][\s"'\\]{0,20}(\w{1,20})[\s"'\\]{0,9}:[\s"'\\]{0,9}([^\s"'\\,}]{1,64})/g;
/** Matches the start of JSON up to the name of its first field, as in `[{"id":`. */
const FIRST_FIELD = /^[\s"'[]{0,20}\{[\s\\]{0,20}["'][^\s"']{1,64}["'] {0,9}:/;
const TEXT_FIELD = /["']text\\?["'] {0,9}:/i;

type IsAccount = (name: string) => boolean;
type TextOrRefusal = Exclude<Body, { readonly kind: 'form' }>;

/**
 * Returns the text to post for a body that holds JSON, a form or plain text. It may be empty.
 * @param type the `Content-Type`.
 * @param event the result of `eventIn`.
 */
export function* postedText(
  body: Body,
  type: string,
  isAccount: IsAccount,
  names = NO_NAMES,
  event = '',
): Generator<void, TextOrRefusal> {
  if (body.kind === 'refused') return body;

  // Settings can be on two levels. `outer` has those in a form's fields, or in fields appended to a text.
  // `inner` has those of a JSON message inside, which win. `hookKey` puts Slack's field names in lower case.
  const form: Form = body.kind === 'form' ? body.form.map(([name, value]) => [hookKey(name), value]) : [];
  const outer =
    body.kind === 'form' ? { settings: Object.fromEntries(form), channels: channelsInForm(form) } : body;
  const inner = body.kind === 'form' ? textInForm(form) : textIn(body.text, type);
  yield;

  // The outer flags apply to each message that has none of its own.
  const flags = flagsOf(outer.settings ?? {});
  const messages = inner.messages ?? [];
  const flagged = Object.keys(flags).length === 0 ? messages : messages.map((it) => ({ ...flags, ...it }));

  // The event's name precedes a service's own JSON, and is left out of a message that was written for a chat.
  const isNamed = event !== '' && messages.length > 0 && !messages.some(isSlackMessage);
  const all = isNamed ? [literalMessage(event), ...flagged] : flagged;

  // `inner` has messages in Slack's format, or else a plain text. `names` resolves the IDs in them.
  const text =
    (yield* converted(all, 'webhook', names)) ||
    replaceEmojiCodes(truncateText(inPlainLines(inner.text), MAX_POST_CHARACTERS), emojiByName);

  return {
    kind: 'text',
    text: yield* withChatMentions(text, isAccount),
    messages,
    settings: { ...outer.settings, ...inner.settings },
    channels: [...(outer.channels ?? []), ...(inner.channels ?? [])],
  };
}

/**
 * The name of the event in a header such as `X-GitHub-Event`, or an empty string. It may be all that states
 * the outcome, as when Bitbucket sends the same body for an approval and for its removal.
 */
export function eventIn(headers: IncomingHttpHeaders): string {
  const name = Object.keys(headers).find((it) => /-event(?:-key|-type|-name)?$|^x-\w+-topic$/.test(it));
  const event = asText(headers[name ?? '']);
  return /^[\w .:/-]{1,64}$/.test(event) ? event : '';
}

/** The text to post for a request to Slack's API: Markdown, and then a message in Slack's format. */
export function* messageText(
  markdown: string,
  message: Fields,
  isAccount: IsAccount,
  names = NO_NAMES,
): Generator<void, string> {
  const messages = [{ ...flagsOf(message), ...markdownMessage(markdown) }, message];
  return yield* withChatMentions(yield* converted(messages, 'webhook', names), isAccount);
}

/**
 * The text to post for a request to Mattermost's API, whose attachments have Markdown too.
 * @param extras the post's `attachments`, `props` and `priority`.
 */
export function* mattermostText(
  message: string,
  extras: Fields,
  isAccount: IsAccount,
  names = NO_NAMES,
): Generator<void, string> {
  const messages = [markdownMessage(message), extras];
  return yield* withChatMentions(yield* converted(messages, 'mattermost-api', names), isAccount);
}

const converted = (messages: readonly Fields[], source: Source, names: SlackNames): Generator<void, string> =>
  convertSlackMessages(messages, source, { ...names, emoji: emojiByName }, MAX_POST_CHARACTERS);

const markdownMessage = (text: string): Fields => ({ blocks: [{ type: 'markdown', text }] });

/** A message for text that may be a stranger's. It is shown as it is, and mentions nobody. */
const literalMessage = (text: string): Fields => ({
  blocks: [{ type: 'plain_text', text: inertText(text) }],
});

const isSlackMessage = (fields: Fields): boolean =>
  'text' in fields || 'blocks' in fields || 'attachments' in fields;

const inPlainLines = (text: string): string => withoutTerminalCodes(text).trim().replaceAll(/\r\n?/g, '\n');

/** Converts `@channel` and its like to the chat's mentions. That can lengthen a text, so it is cut again. */
function* withChatMentions(text: string, isAccount: IsAccount): Generator<void, string> {
  yield;
  const normalized = normalizeAllMentions(text.trim(), isAccount);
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
  const fields = form.filter(([name, value]) => mayPost(name) && value !== '');
  const text = fields.map(([, value]) => value).join('\n');

  // A service's form is summarized like its JSON, because `1` or `Pass` says nothing without a name.
  const data = dataInForm(form);
  if (isRelayed(data) || (fields.length >= MIN_SERVICE_FIELDS && !('text' in data)))
    return textInMessages([data]);

  // Among several fields, only `text` is the sender's own. Another may be the subject of a stranger's email.
  if (fields.length > 1 && fields.some(([name]) => name !== 'text'))
    return textInMessages(fields.map(fieldMessage));

  const isSlack = form.some(([name]) => name === 'text') && !LOOKS_LIKE_JSON.test(text);
  return isSlack ? textInMessages([{ text }]) : textIn(text);
}

/** The fields that a summary may show. The values of a repeated one are joined. */
function dataInForm(form: Form): Fields {
  const data = new Map<string, string>();
  for (const [name, value] of form.filter(([it]) => it === 'type' || mayPost(it)))
    data.set(name, (data.has(name) ? `${data.get(name)}, ` : '') + fieldText(value));
  return Object.fromEntries(data);
}

const fieldText = (value: string): string =>
  LOOKS_LIKE_JSON.test(value) ? withoutCredentials(value) : value;

const fieldMessage = ([name, value]: Form[number]): Fields =>
  name === 'text' ? { text: fieldText(value) } : literalMessage(fieldText(value));

/** Extracts the text from a body that is JSON or plain text. */
function textIn(text: string, type = ''): TextBody {
  const isJson = /^application\/(?:[\w.-]+\+)?json/i.test(type);
  if (!isJson && !LOOKS_LIKE_JSON.test(text)) return plainText(text, text);

  const message = parseRepairingEscapes(text);
  if (message === undefined) return textInRespelledJson(text) ?? textInMalformedJson(text);
  if (!isObject(message)) return plainText(asText(message), text);
  return textInMessages(Array.isArray(message) ? message : [parseLists(message)], text);
}

/** The plain text of a body. A body that is JSON inside quotes may still have channels and credentials. */
function plainText(text: string, body: string): TextBody {
  if (!QUOTED_JSON.test(body)) return { kind: 'text', text, channels: [] };
  return { ...unparsedJson(text), channels: mangledChannelsIn(body) };
}

/** Replaces each list that came as a JSON string. It changes the message, which may be slow to copy. */
function parseLists(message: Record<string, unknown>): Fields {
  for (const name of LIST_FIELDS) {
    const value = message[name];
    if (typeof value === 'string') message[name] = parseRepairingEscapes(value);
  }
  return message;
}

/**
 * Reads a message such as `{'text': 'hi',}`. Without one of Slack's fields it is left alone, because a
 * program may just have printed a value.
 */
function textInRespelledJson(text: string): TextBody | undefined {
  const value = parseRepairingEscapes(withJsonSpelling(text));
  const found = textInMessages(Array.isArray(value) ? value : [value], text);
  if (found.messages?.some(isSlackMessage) !== true) return undefined;

  // Such a number suggests measurements. If the message turns out to be empty, they are posted as they are.
  return /\b(?:NaN|Infinity|nan|inf)\b/.test(text)
    ? { ...found, text: textInMalformedJson(text).text }
    : found;
}

/**
 * Returns Slack-style messages, which `postedText` converts. The first one has the settings.
 * @param json the text that they were parsed from, if any.
 */
function textInMessages(list: readonly unknown[], json = ''): TextBody {
  // The converter gets one more than it can read, so that it shows an ellipsis.
  const messages = list
    .filter(isObject)
    .slice(0, MAX_JSON_PARTS / LARGE_OBJECT_PARTS + 1)
    .map(withHookKeys);
  return {
    kind: 'text',
    text: '',
    messages,
    settings: withLongTsAsText(pick(messages[0] ?? {}, ['channel', 'thread_ts', 'reply_broadcast']), json),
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
  for (const [, name = '', value = ''] of json.matchAll(JSON_FIELD))
    if (isChannelField(name)) fields.push([hookKey(name), value]);

  const channels = [...channelsInForm(fields), ...mangledChannelsIn(json)];
  return { ...unparsedJson(json), settings: Object.fromEntries(fields), channels };
}

/** Posts JSON as text. If it has fields, but no `text`, it is a service's data, which may quote strangers. */
function unparsedJson(json: string): TextBody {
  const text = withoutCredentials(json);
  const isData = FIRST_FIELD.test(json) && !TEXT_FIELD.test(json);
  return { kind: 'text', text, ...(isData && { messages: [literalMessage(text)] }) };
}

/** The channels in a text that was meant to be JSON. */
const mangledChannelsIn = (json: string): readonly string[] =>
  channelsInForm(Array.from(json.matchAll(MANGLED_FIELD), ([, name = '', value = '']) => [name, value]));
