/**
 * Joins words as in `n1, n2 and n3`. `Intl` may differ between nodes, so the state machine must not store the
 * result.
 */
export const joinWithAnd = (words: readonly string[]): string => new Intl.ListFormat('en-GB').format(words);
