/*
 * Reads what a menu, a group of checkboxes or an input field shows before anybody uses it. The options of a
 * closed menu are left out, because there can be hundreds, and none can be chosen here.
 */

import { asText, type Fields } from '../webhook-fields.ts';
import { utcTime } from './dates.ts';
import { personSpan, roomSpan } from './references.ts';
import {
  fieldLines,
  inOneLine,
  joinLines,
  lineOf,
  literal,
  SIDE_BY_SIDE,
  wordsOf,
  type Line,
  type Lines,
} from './spans.ts';
import type { TextReader } from './texts.ts';

/** Returns the lines for one field of a control. */
type FieldReader = (texts: TextReader, value: unknown, control: Fields) => Iterable<Line>;

const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);
const hasBoxes = ({ type }: Fields): boolean => type === 'checkboxes' || type === 'radio_buttons';

const option = (texts: TextReader, { text, url, description }: Fields): Line =>
  joinLines(fieldLines(texts.link(texts.label(text), url), texts.label(description)));

const rowOfOptions = (texts: TextReader, items: Iterable<Fields>): readonly Line[] =>
  inOneLine(
    Array.from(items, (item) => option(texts, item)),
    SIDE_BY_SIDE,
  );

function options(texts: TextReader, list: unknown, control: Fields): Iterable<Line> {
  if (hasBoxes(control)) return boxes(texts, list, control);

  // An overflow menu stands for up to five buttons, which are often links.
  const items = texts.budget.objects(list);
  if (control['type'] === 'overflow') return rowOfOptions(texts, items);

  // Mattermost names the chosen option by its value.
  const chosen = asText(control['default_option'] ?? control['initial_option']);
  if (chosen === '') return [];
  return rowOfOptions(
    texts,
    [...items].filter(({ value }) => value === chosen),
  );
}

function* boxes(texts: TextReader, list: unknown, control: Fields): Lines {
  const initial = texts.budget.objects(asList(control['initial_options'] ?? control['initial_option']));
  const checked = new Set(Array.from(initial, ({ value }) => value));

  for (const item of texts.budget.objects(list))
    yield* inOneLine([lineOf(literal(checked.has(item['value']) ? '☑' : '☐')), option(texts, item)]);
}

function* chosenOptions(texts: TextReader, chosen: unknown, control: Fields): Lines {
  if (hasBoxes(control) && Array.isArray(control['options'])) return;
  yield* rowOfOptions(texts, texts.budget.objects(asList(chosen)));
}

/** A chosen user or room is shown by name, which is no mention. */
const chosenNames = (spanOf: typeof personSpan): FieldReader =>
  function* ({ budget, reading }, ids) {
    for (const item of budget.items(asList(ids))) {
      const id = budget.text(item);
      if (id !== '') yield lineOf(literal(wordsOf([spanOf(id, '', reading)])));
    }
  };

function* chosenTime(texts: TextReader, seconds: unknown): Lines {
  yield* texts.label(utcTime(seconds));
}

export const CONTROL_FIELDS: ReadonlyMap<string, FieldReader> = new Map([
  ['options', options],
  ['initial_option', chosenOptions],
  ['initial_options', chosenOptions],
  ['selected_options', chosenOptions],
  ['initial_user', chosenNames(personSpan)],
  ['initial_users', chosenNames(personSpan)],
  ['initial_channel', chosenNames(roomSpan)],
  ['initial_channels', chosenNames(roomSpan)],
  ['initial_conversation', chosenNames(roomSpan)],
  ['initial_conversations', chosenNames(roomSpan)],
  ['initial_date_time', chosenTime],
]);
