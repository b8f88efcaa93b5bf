/*
 * Loads `file-tools.ts`. The page does not wait for it, but fetches it right after sign-in, while its node
 * is still likely to be up.
 */

import type * as FileTools from './file-tools.ts';
import { importScript, type Script } from './load-script.ts';

/** `bin/build/web.js` defines this constant, which tests lack. */
declare const FILE_TOOLS: Script | undefined;

let loading: Promise<typeof FileTools | null> | null = null;

/** Resolves with null if the script cannot be had now. The next call then tries again. */
export async function loadFileTools(): Promise<typeof FileTools | null> {
  if (typeof FILE_TOOLS === 'undefined') return import('./file-tools.ts');

  loading ??= importScript<typeof FileTools>(FILE_TOOLS);
  const tools = await loading;
  if (tools === null) loading = null;
  return tools;
}
