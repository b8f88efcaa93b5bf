/** The built program and its source, relative to the folder of `package.json`. */
export const PROGRAM = 'dist/cli/main.js';
export const SOURCE = 'src/cli/main.ts';
/** Further entries, which the program loads into threads. */
export const THREADS = ['src/uploads/file-look.ts', 'src/node/history/search-thread.ts'];
