/* Summarizes JSON that is not in Slack's format, because an odd-looking alert is better than a lost one. */

import { asText, headlineOf, isObject, mayPost, type Fields } from '../webhook-fields.ts';
import type { Budget } from './budget.ts';
import { fieldLines, inOneLine, type Lines } from './spans.ts';
import type { TextReader } from './texts.ts';

/** The fields that hold the text of a Slack message. */
const MESSAGE_FIELDS = new Set(['text', 'blocks', 'attachments']);
/** Alertmanager's fields that only programs need, or that repeat its alerts. */
const ALERT_GROUP_FIELDS = new Set(['version', 'groupKey', 'commonAnnotations']);

/** Yields the fields that hold text, with their names if there are several, and then the nested objects. */
export function* summaryLines(body: Fields, texts: TextReader): Lines {
  const names = postedNames(body, texts.budget);

  const withText = names.filter((name) => asText(body[name]) !== '');
  for (const name of withText)
    yield* fieldLines(withText.length === 1 ? [] : texts.text(name), texts.text(body[name]));

  for (const headline of new Set(headlines(body, names, texts.budget, 0)))
    yield* inOneLine(texts.text(headline));
}

function postedNames(body: Fields, budget: Budget): readonly string[] {
  const names = budget.keys(body).filter((name) => !MESSAGE_FIELDS.has(name) && mayPost(name));

  const firstAlert: unknown = Array.isArray(body['alerts']) ? body['alerts'][0] : undefined;
  const isAlertGroup = 'groupKey' in body && isObject(firstAlert) && headlineOf(firstAlert) !== '';
  if (!isAlertGroup) return names;

  // The number of alerts that Alertmanager has left out matters only if there are any.
  return names.filter((name) =>
    name === 'truncatedAlerts' ? body[name] !== 0 : !ALERT_GROUP_FIELDS.has(name),
  );
}

/** Yields a text for each object in these fields that has a title, or else for the objects inside it. */
function* headlines(
  parent: Fields,
  names: readonly string[],
  budget: Budget,
  level: number,
): Generator<string, void> {
  for (const item of names.map((name) => parent[name]).filter(isObject)) {
    if (!budget.allowsLevel(level)) return;

    const headline = headlineOf(item);
    if (headline !== '') yield headline;
    else yield* headlines(item, budget.keys(item).filter(mayPost), budget, level + 1);
  }
}
