/*
 * Summarizes JSON that is not in Slack's format, because an odd-looking alert is better than a lost one.
 *
 * A stranger may have written any value, such as an issue's title. So values are shown without markup or
 * mentions. Each follows its field's name or is quoted, so that it cannot look like the sender's own line.
 */

import { truncateRoughly } from '../split-text.ts';
import {
  asText,
  colorMark,
  isObject,
  mayPost,
  withoutTerminalCodes,
  type Fields,
} from '../webhook-fields.ts';
import type { Budget } from './budget.ts';
import { hasNews, headlinesIn, titleOf } from './headlines.ts';
import { outcomeOf } from './outcomes.ts';
import type { Lines } from './spans.ts';
import type { TextReader } from './texts.ts';

/** The fields that hold the text of a Slack message. */
const MESSAGE_FIELDS = new Set(['text', 'blocks', 'attachments']);
/** Fields of Slack and Mattermost that are read elsewhere, or that are only for programs. */
const CHAT_FIELDS = new Set([...MESSAGE_FIELDS, 'props', 'priority', 'metadata']);
/** Mere settings in Slack's format. Other services have their outcome there: `"type": "charge.failed"`. */
const TYPE_AND_COLOR = ['type', 'color'];
/** Alertmanager's fields that only programs need, or that repeat its alerts. */
const ALERT_GROUP_FIELDS = new Set(['version', 'groupKey', 'commonAnnotations']);

const MAX_TITLE_LENGTH = 500;
const MAX_OUTCOME_LENGTH = 100;
const MAX_FIELDS_BESIDE_TEXT = 100;

/** Yields the top-level fields, the nested objects, and then the long texts, which a limit may cut. */
export function* summaryLines(body: Fields, texts: TextReader): Lines {
  const names = postedNames(body, texts.budget);

  // A script's `{"message": "…"}` is its own text, under another name.
  const [firstName = ''] = names;
  const isOwnText = names.length === 1 && asText(body[firstName]) !== '';

  const typeAndColor = TYPE_AND_COLOR.filter((name) => asText(body[name]) !== '');
  const fields = [...typeAndColor, ...(isOwnText ? [] : names)]
    .map((name) => fieldOf(name, body[name]))
    .filter(({ text }) => text !== '')
    .sort((a, b) => Number(b.isOutcome) - Number(a.isOutcome));

  // A type or a color alone is not worth a message.
  const headlines = headlineTexts(body, names, texts.budget);
  if (fields.length === typeAndColor.length && headlines.length === 0 && !isOwnText) return;

  const isLong = (text: string): boolean => text.length > MAX_TITLE_LENGTH || text.includes('\n');
  for (const { name, text } of fields) if (!isLong(text)) yield* texts.label(inertLine(`${name}: ${text}`));
  for (const headline of headlines) yield* texts.label(inertLine(headline));
  if (isOwnText) yield* texts.text(body[firstName]);

  for (const { name, text } of fields) {
    if (!isLong(text)) continue;
    yield* texts.label(inertLine(`${name}:`));
    for (const line of texts.label(inertText(text))) yield { ...line, isQuoted: true };
  }
}

/**
 * Yields the outcomes beside a `text`, as in `{"text": "Backup", "job": {"status": "failed"}}`. Titles and
 * links are left out, because the sender may expect that only its text is posted.
 */
export function* outcomeLines(message: Fields, texts: TextReader): Lines {
  const names = Object.keys(message)
    .slice(0, MAX_FIELDS_BESIDE_TEXT)
    .filter((name) => name === 'type' || (!CHAT_FIELDS.has(name) && mayPost(name)));

  const fields = names.map((name) => fieldOf(name, message[name])).filter(({ isOutcome }) => isOutcome);
  const nested = headlinesIn(message, names, texts.budget).filter(hasNews);
  const lines = new Set([
    ...fields.map(({ name, text }) => `${name}: ${text}`),
    ...nested.map(({ name, outcomes }) => `${name} (${outcomes.join(', ')})`),
    // The cards of Microsoft Teams have a color instead.
    colorMark(asText(message['themeColor'])),
  ]);
  for (const line of lines) yield* texts.label(inertLine(truncateRoughly(line, MAX_OUTCOME_LENGTH)));
}

/** Whether `text` is an email or an SMS that a service passes on, so that a stranger may have written it. */
export function isRelayed(message: Fields): boolean {
  const from = asText(message['from'] ?? message['From']);
  const hasRecipient = 'to' in message || 'To' in message;
  return hasRecipient && /@|^\+?\d{6,15}$/.test(from) && !Array.isArray(message['blocks']);
}

/** The names of the top-level fields to summarize. */
function postedNames(body: Fields, budget: Budget): readonly string[] {
  // `text`, `blocks` and `attachments` are normally posted as a Slack message, and left out here. One that
  // still holds a text was skipped, as in a relayed email or a form, so the summary includes it.
  const isLeftOver = (name: string): boolean =>
    !MESSAGE_FIELDS.has(name) || inertText(asText(body[name])).trim() !== '';
  const names = budget.keys(body).filter((name) => isLeftOver(name) && mayPost(name));

  const firstAlert: unknown = Array.isArray(body['alerts']) ? body['alerts'][0] : undefined;
  const isAlertGroup = 'groupKey' in body && isObject(firstAlert) && titleOf(firstAlert) !== '';
  if (!isAlertGroup) return names;

  // The number of alerts that Alertmanager has left out matters only if there are any.
  return names.filter((name) =>
    name === 'truncatedAlerts' ? body[name] !== 0 : !ALERT_GROUP_FIELDS.has(name),
  );
}

/** A top-level field. A flag or a list has a text only if it states an outcome. */
function fieldOf(name: string, value: unknown): { name: string; text: string; isOutcome: boolean } {
  const isOutcome = outcomeOf(name, value) !== '';
  const items = isOutcome && Array.isArray(value) ? value : [value];
  const text =
    isOutcome && typeof value === 'boolean' ? `${value}` : items.map(asText).filter(Boolean).join(', ');
  return { name, text: text.trim(), isOutcome };
}

/** Writes lines such as `pull_request (closed, merged): Fix the cart https://…`. */
function headlineTexts(body: Fields, names: readonly string[], budget: Budget): readonly string[] {
  const lines = new Map<string, string>();

  for (const { name, outcomes, title, details } of headlinesIn(body, names, budget)) {
    const shortOutcomes = outcomes.map((outcome) => truncateRoughly(outcome, MAX_OUTCOME_LENGTH));
    const state = outcomes.length === 0 ? '' : ` (${shortOutcomes.join(', ')})`;
    const subject = `${truncateRoughly(title, MAX_TITLE_LENGTH)} ${details}`.trim();
    const line = subject === '' ? name + state : `${name}${state}: ${subject}`;

    // Services repeat an object under several names, as GitHub does with a push's last commit.
    const key = details === '' ? line : state + subject;
    if (!lines.has(key)) lines.set(key, line);
  }
  return [...lines.values()];
}

/**
 * Makes a stranger's text harmless. Control characters become spaces. A link to an upload would attach that
 * file, so the first digit of its ID is percent-encoded (`/files/a…` to `/files/%61…`). The link still works.
 */
export const inertText = (text: string): string =>
  withoutTerminalCodes(text)
    .replaceAll(/\r\n?|[\u2028\u2029]/g, '\n')
    .replaceAll(/[^\P{Cc}\n\t]/gu, ' ')
    .replaceAll(/(?<=\/files\/)[\da-f](?=[\da-f]{31}\/)/g, (digit) => `%${digit.charCodeAt(0).toString(16)}`);

const inertLine = (text: string): string => inertText(text).replaceAll(/\s+/g, ' ');
