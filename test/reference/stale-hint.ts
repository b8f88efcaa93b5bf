/** The message of every test that finds a generated file out of date. */
export const staleHint = (name: string): string => `${name} is stale. To update it, run: npm run reference`;
