/** Formats a count for an operator, as in `1 file` or `1,200 files`. */
export const countWithNoun = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? singular : plural}`;
