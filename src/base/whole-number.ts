/*
 * The parser for whole numbers in input: protocol lines, URLs, IRC commands and the command line. It returns
 * only numbers that the log can store, which are those from 0 to 2^53 - 1.
 */

interface WholeNumberRules {
  /** The default is 0. */
  readonly min?: number;
  /** The default is 2^53 - 1. Above that, JavaScript rounds whole numbers. */
  readonly max?: number;
  /** Whether a number above `max` is refused, which is the default, or read as `max`. */
  readonly aboveMax?: 'refuse' | 'clamp';
  /** The default is `plain`. A released field keeps its notation, because programs may rely on it. */
  readonly notation?: keyof typeof NOTATIONS;
}

const NOTATIONS = {
  /** Digits without leading zeros, so that each number has one spelling. */
  plain: /^(?:0|[1-9][0-9]*)$/,
  /** Also `007`. */
  padded: /^[0-9]+$/,
  /** Whatever `Number` reads, such as `+7`, `7.0` and `1e3`. The empty text is 0. */
  any: /^/,
} as const;

/** Returns null unless the text is a whole number that follows the rules. */
export function parseWhole(text: string, rules: WholeNumberRules = {}): number | null {
  const { min = 0, max = Number.MAX_SAFE_INTEGER, aboveMax = 'refuse', notation = 'plain' } = rules;
  if (!NOTATIONS[notation].test(text)) return null;

  const value = Number(text);
  if (value > max) return aboveMax === 'clamp' ? max : null;

  // `Math.abs` turns -0 into 0.
  return Number.isInteger(value) && value >= min ? Math.abs(value) : null;
}

/** Parses a number that counts from 1, such as that of a message or of a client's command. */
export const parsePositive = (text: string): number | null => parseWhole(text, { min: 1 });

/** Parses one end of a range of messages. It need not name a message, so 9999999999999999 means "all". */
export const parseBound = (text: string): number | null => parseWhole(text, { min: 1, aboveMax: 'clamp' });
