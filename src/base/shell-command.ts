/*
 * Builds the shell commands that Conclave prints or runs. `npm run lint` rejects any other way to insert a
 * value into one. Join whole commands with `&&` or `|`, and put facts about them on a line of their own.
 */

type Word = string | number;

/** By name, without hyphens. `true` gives a flag, and `false` or undefined leaves the option out. */
export type CommandOptions = Readonly<Record<string, Word | readonly Word[] | boolean | undefined>>;

/**
 * Returns a command from which a POSIX shell or zsh passes on each name and value unchanged.
 * @param words the program, its subcommand and any fixed options. They are not quoted, so they must be
 * written out in the source.
 * @param names the positional arguments, such as accounts, paths and addresses.
 */
export function shellCommand(
  words: string,
  names: readonly Word[] = [],
  options: CommandOptions = {},
): string {
  const flags = Object.entries(options).flatMap(([name, value]) => optionWords(name, value));

  // A name such as `-h` is an option unless it follows `--`, and after that no option is read.
  const rest = names.some(looksLikeOption) ? [...flags, '--', ...names] : [...names, ...flags];
  return [words, ...rest.map(shellWord)].join(' ');
}

/** Like `shellCommand`, for a subcommand of Conclave. `rewriteCommands` adapts it to the installation. */
export const conclaveCommand = (words: string, names?: readonly Word[], options?: CommandOptions): string =>
  shellCommand(`npx --no conclave ${words}`, names, options);

/** Quotes a word that stands alone, such as a path in a sentence, unless it is safe without quotes. */
export function shellWord(word: Word): string {
  const text = String(word);
  // zsh replaces `=ls` with the path of that program, in an assignment also after a colon.
  const isSafe = /^[\w@%+=:,./-]+$/.test(text) && !/(?:^|:)=/.test(text);
  return isSafe ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

const looksLikeOption = (word: Word): boolean => String(word).startsWith('-');

function optionWords(name: string, value: CommandOptions[string]): readonly Word[] {
  const isLong = name.length > 1;
  const flag = isLong ? `--${name}` : `-${name}`;
  if (value === undefined || value === false) return [];
  if (value === true) return [flag];

  const values = [value].flat();
  return isLong && values.some(looksLikeOption) ? values.map((it) => `${flag}=${it}`) : [flag, ...values];
}
