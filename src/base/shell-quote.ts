/** Wraps a word in single quotes for a POSIX shell, unless all its characters are safe without them. */
export function shellQuote(word: string): string {
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** A name as the last argument of a command. One that begins with `-` would be read as an option. */
export const asArgument = (name: string): string => (name.startsWith('-') ? `-- ${name}` : name);
