/*
 * The key that signs an account's tokens: emailed links, upload tickets and file keys.
 *
 * A token names its account by number, and a restore assigns the numbers of lost accounts again. So each
 * restore stores a random salt for all later accounts. With the salts `8:x 12:y`, accounts 1 to 7 use the
 * nodes' key alone, 8 to 11 add `x`, and the rest add `y`. An account's key thus never changes, and no lost
 * account with its number had the same one.
 */

import type { ChatState } from './chat-state.ts';
import { UPLOAD_KEY } from './message-metadata.ts';
import { wordsOf } from './settings-and-hooks.ts';

const SALTS = 'files.salts';

/** Null if no node has generated the nodes' key yet. */
export function signingKeyOf(state: ChatState, account: number): string | null {
  const nodesKey = state.settings.get(UPLOAD_KEY)?.value;
  if (nodesKey === undefined) return null;

  const salt = wordsOf(state, SALTS)?.findLast((it) => Number.parseInt(it, 10) <= account);
  return salt === undefined ? nodesKey : `${nodesKey} ${salt}`;
}

/** Only call it on a state outside any cluster, or replicas would differ. */
export function saltLaterAccounts(state: ChatState, salt: string): void {
  // The new cluster will generate a key of its own. Its rules may not even have settings.
  if (!state.settings.has(UPLOAD_KEY)) return;

  const salts = [...(wordsOf(state, SALTS) ?? []), `${state.nextAccount}:${salt}`];
  state.settings.set({ name: SALTS, value: salts.join(' ') });
}
