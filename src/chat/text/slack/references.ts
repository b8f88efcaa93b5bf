/*
 * Reads Slack's references, which stand in angle brackets: `<@U012>`, `<#C012|dev>`, `<!here>`,
 * `<!subteam^S012|@team>`, `<!date^…|today>` and `<https://…|words>`. The part after the bar is the label.
 * Anybody can choose a label, so an `@name` in it counts only where a typed one does.
 *
 * The result is a span. One of the kind `name` is a mention or a room, and a `literal` one is plain text that
 * mentions nobody. `typed(text, true)` is text in which each `@name` counts. `reading.hasTypedMentions` says
 * whether this sender can mention people by just typing `@name`.
 */

import { ALL_ALIASES } from '../all-mentions.ts';
import { HERE } from '../mentions.ts';
import { dateText } from './dates.ts';
import type { Reading } from './dialects.ts';
import { bareLink, literal, typed, type Span } from './spans.ts';

/**
 * Matches a reference, and captures its inside. Any other `<` is text, because many senders do not escape it,
 * and neither does Slack in every place.
 */
export const REFERENCE =
  /<((?:[@#](?=\w)|!(?=(?:all|here|channel|everyone|group|subteam|date)\b)|[a-z][a-z0-9+.-]{0,20}:\/\/|mailto:|tel:)[^<>\n]*)>/gi;

const ENTITIES: Readonly<Record<string, string>> = { '&lt;': '<', '&gt;': '>', '&amp;': '&' };

/** Decodes the three entities that Slack uses. */
export const unescaped = (text: string): string =>
  text.includes('&') ? text.replaceAll(/&(?:lt|gt|amp);/g, (entity) => ENTITIES[entity] ?? entity) : text;

/** Splits the inside of a reference. Both parts still have their entities. */
export function partsOf(inside: string): { readonly target: string; readonly label: string } {
  const bar = inside.indexOf('|');
  if (bar === -1) return { target: inside.trim(), label: '' };
  return { target: inside.slice(0, bar).trim(), label: inside.slice(bar + 1).trim() };
}

/** Converts the inside of a reference. @param parseLabel reads the markup in the label of a link. */
export function referenceSpan(
  inside: string,
  reading: Reading,
  parseLabel: (label: string) => readonly Span[],
): Span {
  const parts = partsOf(inside);
  const target = unescaped(parts.target);
  const label = unescaped(parts.label);

  if (target.startsWith('@')) return personSpan(target.slice(1), label, reading);
  if (target.startsWith('#')) return roomSpan(target.slice(1), label, reading);
  if (!target.startsWith('!')) return linkSpan(target, label, parseLabel(parts.label));

  // The arguments of a keyword follow a `^`, as in `!date^1700000000^{date}^https://…`.
  const [keyword = '', argument = '', format = '', url = ''] = target.slice(1).split('^');
  if (keyword === 'subteam') return groupSpan(argument, label, reading);
  if (keyword === 'date') return dateSpan(Number(argument), format, label, url);
  return everyoneSpan(keyword) ?? literal(label || keyword);
}

const NAME = /^[\w.-]{1,32}$/;
/** Slack's IDs are in capitals, and have a digit or at least nine characters. `UWE` is a name. */
const isUserId = (text: string): boolean =>
  /^[UWB][A-Z\d]+$/.test(text) && (text.length >= 9 || /\d/.test(text));

/** Whether `@name` would mention everyone. Trailing dots and dashes count as punctuation there. */
function isEveryone(name: string): boolean {
  const word = name.toLowerCase().replace(/(?<![.-])[.-]+$/, '');
  return word === 'all' || ALL_ALIASES.has(word);
}

export function personSpan(id: string, label: string, reading: Reading): Span {
  const known = reading.names.person(id);
  if (known !== undefined && known.toLowerCase() !== 'all') return { kind: 'name', text: `@${known}` };

  // Programs write a person's name in place of the ID, as in `<@ann>`. With `<@here>` they mean `@here`,
  // which counts only where it may be typed.
  const isName = reading.syntax !== 'slack' && !isUserId(id) && NAME.test(id);
  if (isName && (reading.hasTypedMentions || !isEveryone(id))) return { kind: 'name', text: `@${id}` };

  // In `<@U012|ann>`, the label is Slack's older way to give the username. It is as good as a typed one.
  const name = label.replace(/^@/, '');
  const [first = '', ...others] = name.split(' ');
  const isUsername = reading.hasTypedMentions && NAME.test(first) && !isEveryone(first);
  if (!isUsername || name.includes('@')) return literal(`@${name || id}`);
  return others.length === 0 ? { kind: 'name', text: `@${name}` } : typed(`@${name}`, true);
}

export function roomSpan(id: string, label: string, { names }: Reading): Span {
  const known = names.room(id);
  return known === undefined
    ? literal(`#${label.replace(/^#/, '') || id}`)
    : { kind: 'name', text: `#${known}` };
}

/** The chat knows no Slack ID of a user group. It needs the name, as the label or in the ID's place. */
export function groupSpan(id: string, label: string, { hasTypedMentions, names }: Reading): Span {
  const handle = label.replace(/^@/, '') || id;
  const known = NAME.test(handle) ? names.userGroup?.(handle) : undefined;
  if (known !== undefined) return { kind: 'name', text: `@${known}` };

  // In a post, an account with that name can stand in for the user group.
  return typed(`@${handle}`, hasTypedMentions && /^@./.test(label));
}

/** The mention for a keyword such as `channel`; undefined for any other word. */
export function everyoneSpan(keyword: string): Span | undefined {
  if (keyword === 'here') return { kind: 'name', text: HERE };
  return /^(?:all|channel|everyone|group)$/.test(keyword) ? { kind: 'name', text: '@all' } : undefined;
}

export function dateSpan(seconds: number, format: string, fallback: string, url: string): Span {
  const text = dateText(seconds, format, fallback);
  return url === '' ? literal(text) : linkSpan(url, text, [literal(text)]);
}

/** @param words the label as plain text. */
export function linkSpan(url: string, words: string, label: readonly Span[]): Span {
  // Slack takes many numbers for telephone numbers, and the label is what was typed.
  if (/^tel:/i.test(url)) return literal(words || url.slice('tel:'.length));

  // The chat links an email address by itself.
  const address = url.replace(/^mailto:/i, '');
  const isLabelRedundant = ['', url, address].includes(words.trim());
  return isLabelRedundant ? bareLink(address) : { kind: 'link', url: address, label };
}
