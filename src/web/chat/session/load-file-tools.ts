/*
 * Loads `file-tools.ts`. The page does not wait for it, but fetches it right after sign-in, while its node
 * is still likely to be up.
 */

import type * as FileTools from './file-tools.ts';
import { scriptLoader, type Script } from './load-script.ts';

/** `bin/build/web.js` defines this constant, which tests lack. */
declare const FILE_TOOLS: Script | undefined;

/** Resolves with null if the script cannot be had now. The next call then tries again. */
export const loadFileTools: () => Promise<typeof FileTools | null> =
  typeof FILE_TOOLS === 'undefined' ? () => import('./file-tools.ts') : scriptLoader(FILE_TOOLS);
