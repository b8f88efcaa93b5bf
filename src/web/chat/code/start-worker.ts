/* Loads the worker that colors code. */

import { trustedScriptUrl } from '../../shared/connections/open-connection.ts';
import { LOAD_TIMEOUT_MS, loadScript, prefetchScript, type Script } from '../session/load-script.ts';
import { nextAnswer } from './highlighter.ts';

/** `bin/build/web.js` defines this constant. */
declare const HIGHLIGHTER: Script;

/** Resolves with a worker that has loaded, or with null if its script cannot be had now. */
export const startWorker = (): Promise<Worker | null> => loadScript(HIGHLIGHTER, loadWorker);

export const prefetchHighlighter = (): void => prefetchScript(HIGHLIGHTER);

async function loadWorker(address: Script['address']): Promise<Worker | null> {
  const worker = new Worker(trustedScriptUrl(address), { type: 'module' });

  // The worker posts an empty message as soon as it has loaded.
  const readyMessage = await nextAnswer(worker, LOAD_TIMEOUT_MS);
  return readyMessage === null ? null : worker;
}
