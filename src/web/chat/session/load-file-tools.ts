/*
 * Loads `file-tools.ts`. The page does not wait for it, but fetches it right after sign-in, while its node
 * is still likely to be up.
 */

import type * as FileTools from './file-tools.ts';
import { loadScript, type Script } from './load-script.ts';

/** `bin/build/web.js` defines this constant, which tests lack. */
declare const FILE_TOOLS: Script | undefined;

/** An import from a silent node would never end. */
const IMPORT_TIMEOUT_MS = 30_000;

let loading: Promise<typeof FileTools | null> | null = null;
let attempts = 0;

/** Resolves with null if the script cannot be had now. The next call then tries again. */
export async function loadFileTools(): Promise<typeof FileTools | null> {
  if (typeof FILE_TOOLS === 'undefined') return import('./file-tools.ts');

  loading ??= loadScript(FILE_TOOLS, importAgain);
  const tools = await loading;
  if (tools === null) loading = null;
  return tools;
}

/** A browser remembers a failed import by its URL, so each attempt has its own fragment. */
function importAgain(address: string): Promise<typeof FileTools | null> {
  attempts += 1;
  const imported = (import(`${address}#${attempts}`) as Promise<typeof FileTools>).catch(() => null);
  const timedOut = new Promise<null>((resolve) => setTimeout(resolve, IMPORT_TIMEOUT_MS, null));
  return Promise.race([imported, timedOut]);
}
