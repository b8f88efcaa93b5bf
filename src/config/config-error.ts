/*
 * The error for an unusable configuration (`ConfigError`), helpers for the paths of keys, and the functions
 * that read and parse the file with helpful messages.
 */

import { readFileSync } from 'node:fs';
import { parse, printParseErrorCode, visit, type ParseError } from 'jsonc-parser';
import { quoteInput, visibleText } from '../chat/text/visible-text.ts';
import { decodeText, isGarbled } from '../base/text-encoding.ts';

/**
 * The configuration is unusable. The message is one sentence that names the file and, if there is one, the
 * key. Control characters from the file are made harmless for terminals.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly code = 'CONFIG';
  readonly file: string;
  /** A path such as `nodes[0].client`; null if the error concerns the whole file. */
  readonly key: string | null;

  constructor(problem: ConfigProblem, options?: ErrorOptions) {
    const where = problem.key === null ? problem.file : `${problem.key} in ${problem.file}`;
    super(visibleText(`${where}: ${problem.what}`), options);
    this.file = problem.file;
    this.key = problem.key;
  }
}

/** A key appears twice in one object. JSON parsers silently drop the first value. */
export class RepeatedKeyError extends ConfigError {}

/** The error for a node that has run before, but is no longer listed in its configuration file. */
export const missingNodeError = (file: string, node: string): ConfigError =>
  new ConfigError({ file, key: 'nodes', what: `does not list ${node} any more.` });

interface ConfigProblem {
  readonly file: string;
  readonly key: string | null;
  /** What is wrong and what to do, without file and key. */
  readonly what: string;
}

/** The problem of a file or a value that `isGarbled`. */
export const NOT_UTF_8 = 'is not UTF-8. Save the file as UTF-8.';

/** The path of a key in zod's format: `['nodes', 0, 'client']`. */
export type KeyPath = readonly PropertyKey[];

/** Formats a path as `nodes[0].client`. Returns null for the empty path, which is the whole file. */
export function formatKeyPath(path: KeyPath): string | null {
  if (path.length === 0) return null;
  return path.map(formatStep).join('');
}

function formatStep(step: PropertyKey, index: number): string {
  if (typeof step === 'number') return `[${step}]`;
  return index === 0 ? String(step) : `.${String(step)}`;
}

/** The value at a path; undefined if there is none. */
export function valueAt(root: unknown, path: KeyPath): unknown {
  let value = root;
  for (const step of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[step];
  }
  return value;
}

/**
 * Reads a file that a person may have saved with any editor or shell.
 * @throws {ConfigError}
 */
export function readText(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new ConfigError({ file, key: null, what: explainReadError(code) }, { cause });
  }
}

function explainReadError(code: string): string {
  if (code === 'ENOENT')
    return 'no such file. Create it with "npx --no conclave init", or specify another with --config FILE or CONCLAVE_CONFIG.';
  if (code === 'EISDIR') return 'is a folder, not a configuration file.';
  return `cannot be read (${code}).`;
}

/** The messages for the parser's error codes. */
const PARSE_ERROR_TEXTS: Readonly<Record<string, string>> = {
  InvalidNumberFormat: 'this is not a number',
  PropertyNameExpected: 'a key in double quotes is missing',
  ValueExpected: 'a value is missing',
  ColonExpected: 'a colon is missing before this',
  CommaExpected: 'a comma is missing before this',
  CloseBraceExpected: 'a closing brace } is missing',
  CloseBracketExpected: 'a closing bracket ] is missing',
  EndOfFileExpected: 'there is text after the closing brace',
  UnexpectedEndOfComment: 'a comment is not closed by */',
  UnexpectedEndOfString: 'a closing double quote is missing',
  UnexpectedEndOfNumber: 'this is not a number',
  InvalidUnicode: 'invalid escape: \\u must be followed by four hex digits',
  InvalidEscapeCharacter: 'a backslash must be written twice',
  InvalidCharacter: 'a string contains a tab or another control character',
};

/**
 * Parses JSON that may have comments and trailing commas.
 * @param advice a sentence that is appended to the error message.
 * @throws {ConfigError} with the line and column.
 */
export function parseJson(source: string, file: string, advice = ''): unknown {
  // Another machine's file arrives as the output of `cat`, with its byte order mark.
  const text = source.replace(/^\uFEFF/, '');
  const { value, error } = parseLeniently(text);
  if (error !== undefined)
    throw new ConfigError({ file, key: null, what: `${explain(error, text)} ${advice}`.trimEnd() });

  rejectRepeatedKeys(text, file);
  try {
    // Prefer `JSON.parse`, which unlike the lenient parser treats `__proto__` like any other key.
    return JSON.parse(text) as unknown;
  } catch {
    return value;
  }
}

/**
 * Throws if an object has the same key twice. Keeps a stack of the open objects, each with the lines of its
 * keys.
 */
function rejectRepeatedKeys(text: string, file: string): void {
  const linesOfKeys: Map<string, number>[] = [];
  visit(text, {
    onObjectBegin: () => void linesOfKeys.push(new Map()),
    onObjectEnd: () => void linesOfKeys.pop(),
    onObjectProperty(name, _offset, _length, line, _column, path) {
      const first = linesOfKeys.at(-1)?.get(name);
      linesOfKeys.at(-1)?.set(name, line);
      if (first === undefined) return;

      const lines = first === line ? `line ${line + 1}` : `lines ${first + 1} and ${line + 1}`;
      const key = formatKeyPath([...path(), quoteInput(name)]);
      throw new RepeatedKeyError({ file, key, what: `appears twice (${lines}). Merge the two into one.` });
    },
  });
}

/**
 * Parses JSON with comments. `error` is the first parse error, null if deep nesting overflowed the recursive
 * parser, or undefined on success.
 */
function parseLeniently(text: string): {
  readonly value?: unknown;
  readonly error: ParseError | null | undefined;
} {
  const errors: ParseError[] = [];
  try {
    const value: unknown = parse(text, errors, { allowTrailingComma: true });
    return { value, error: errors[0] };
  } catch {
    return { error: null };
  }
}

function explain(problem: ParseError | null, text: string): string {
  if (problem === null) return 'is not valid JSON: it is nested too deeply.';
  const { error, offset, length } = problem;
  if (text.trim() === '') return 'is empty; it must be a JSON object.';
  if (text.includes('\0')) return NOT_UTF_8;

  const linesUpToError = text.slice(0, offset).split(/\r\n|\r|\n/);
  const column = (linesUpToError.at(-1)?.length ?? 0) + 1;
  const code = printParseErrorCode(error);
  const what =
    code === 'InvalidSymbol' ? explainSymbol(text.slice(offset, offset + length)) : PARSE_ERROR_TEXTS[code];
  return `is not valid JSON at line ${linesUpToError.length}, column ${column}: ${what ?? code}.`;
}

/**
 * Explains text that is not a JSON token. If it looks like a space, it is an unusual one, such as a no-break
 * space.
 */
function explainSymbol(symbol: string): string {
  if (isGarbled(symbol)) return 'this character is not UTF-8; retype it, and save the file as UTF-8';

  const spaceCodePoint = /^\s/.test(symbol) ? symbol.codePointAt(0) : undefined;
  return spaceCodePoint === undefined
    ? `${quoteInput(symbol)} is not valid here; keys and strings need double quotes (")`
    : `this is the character U+${spaceCodePoint.toString(16).toUpperCase().padStart(4, '0')}, not a plain space; retype it`;
}
