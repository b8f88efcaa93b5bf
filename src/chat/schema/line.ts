/*
 * Builds parsers for request lines, whose arguments are separated by `|`. A template such as
 * `invite|#room|name` has the command word, and then one placeholder for each argument. The template also
 * serves as the example in error messages, which is why the placeholder for a message ID is the sample number
 * `17`.
 */

import { parsePositive } from '../../base/whole-number.ts';
import { normalizeEmoji } from '../text/letters.ts';
import { quoteInput } from '../text/visible-text.ts';

/** A parse error in a request line of the pipe protocol. `fault` is the message for the user who typed it. */
export interface Fault {
  readonly fault: string;
}

/** Parses the text after the first `|` of a line. `rest` is null if there is no `|`. */
export type LineReader<Typed> = (rest: string | null) => Typed | Fault;

export const fault = (reason: string): Fault => ({ fault: reason });

export const isFault = (it: object): it is Fault => 'fault' in it;

/** One `|`-separated argument of a request line. */
interface Argument {
  /** The field of the command that receives the parsed value. */
  readonly field: string;
  /** Its name in error messages. */
  readonly label: string;
  /**
   * Where the argument ends: at the next `|`, or at the end of the line. A `rest` argument is not trimmed.
   */
  readonly extent: 'up-to-bar' | 'rest';
  /** Parses the argument. Returns undefined if the text is not valid. */
  readonly read: (typed: string) => unknown;
}

const nonEmpty = (typed: string): string | undefined => (typed === '' ? undefined : typed);

/** The argument types, by their placeholder in a line template such as `invite|#room|name`. */
const ARGUMENTS: Readonly<Record<string, Argument>> = {
  /** The `#` may be left out. */
  '#room': {
    field: 'room',
    label: 'the room',
    extent: 'up-to-bar',
    read: (typed) => (/^#?$/.test(typed) ? undefined : `#${typed.replace(/^#/, '')}`),
  },
  name: { field: 'name', label: 'the name', extent: 'up-to-bar', read: nonEmpty },
  /** The recipient of a message, which is a room or a user. */
  to: { field: 'to', label: 'the name', extent: 'up-to-bar', read: nonEmpty },
  /** A conversation, named by its room or by the other user. */
  with: { field: 'conversation', label: 'the conversation', extent: 'up-to-bar', read: nonEmpty },
  /** The number of a message. */
  '17': {
    field: 'message',
    label: 'the number of a message',
    extent: 'up-to-bar',
    read: (typed) => parsePositive(typed) ?? undefined,
  },
  id: {
    field: 'id',
    label: 'the account ID',
    extent: 'rest',
    read: (typed) => (typed.includes('|') ? undefined : nonEmpty(typed.trim())),
  },
  emoji: { field: 'emoji', label: 'the emoji', extent: 'up-to-bar', read: normalizeEmoji },
  text: { field: 'text', label: 'the text', extent: 'rest', read: nonEmpty },
};

/** Returns the command word of a line, which is the text before the first `|`. */
export const commandWordOf = (line: string): string => line.split('|', 1)[0] ?? '';

const argumentsOf = (template: string): readonly Argument[] =>
  template
    .split('|')
    .slice(1)
    .map((placeholder) => {
      const part = ARGUMENTS[placeholder];
      if (part === undefined)
        throw new Error(`The line ${template} has a part that is not known: ${placeholder}`);
      return part;
    });

/** The fields that a line template fills. */
export const fieldsIn = (template: string): readonly string[] =>
  argumentsOf(template).map(({ field }) => field);

/**
 * Builds a parser from a line template, such as `invite|#room|name`. Anything after the last part is ignored.
 */
export function lineReader(template: string): LineReader<Readonly<Record<string, unknown>>> {
  const parts = argumentsOf(template);
  if (parts.length === 0)
    return (rest) => (rest === null ? {} : fault(`${template} stands alone, nothing may follow it`));

  return (rest) => {
    const values: Record<string, unknown> = {};
    let remaining = rest ?? '';
    for (const { field, label, extent, read } of parts) {
      // Cut off the argument. One that the line lacks is empty.
      const barAt = extent === 'rest' ? -1 : remaining.indexOf('|');
      const typed = barAt === -1 ? remaining : remaining.slice(0, barAt);
      remaining = barAt === -1 ? '' : remaining.slice(barAt + 1);

      const value = read(extent === 'rest' ? typed : typed.trim());
      if (value === undefined) return fault(argumentError(typed.trim(), label, template));
      values[field] = value;
    }
    return values;
  };
}

/**
 * The message for a missing or invalid argument. The regex turns "the emoji" into "an emoji", and likewise
 * for "the account ID".
 */
const argumentError = (typed: string, label: string, template: string): string =>
  typed === ''
    ? `${label} is missing, as in ${template}`
    : `"${quoteInput(typed)}" is not ${label.replace(/^the (?=account|emoji)/, 'an ')}, as in ${template}`;

/** Splits at the first `|` into the trimmed field and the unchanged rest. An empty rest becomes null. */
export const firstField = (rest: string | null): readonly [string, string | null] => {
  if (rest === null) return ['', null];
  const barAt = rest.indexOf('|');
  if (barAt === -1) return [rest.trim(), null];
  return [rest.slice(0, barAt).trim(), barAt + 1 === rest.length ? null : rest.slice(barAt + 1)];
};
