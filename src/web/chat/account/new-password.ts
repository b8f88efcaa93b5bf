/* The page's check of a new password. Every form that sets one waits for it. */

import { refusalText } from '../../../chat/text/refusals.ts';
import { passwordFault } from '../../../chat/text/weak-passwords.ts';
import { fetchJsonFromAnyNode } from '../../shared/connections/site-nodes.ts';
import { say } from '../i18n/say.ts';
import { refusalSentence } from '../model/conversation.ts';
import type { Outcome } from '../session/chat-session.ts';

/** From `bin/build/common-passwords.js`. `list` is the address of the common passwords, in lower case. */
declare const PASSWORDS: { readonly minLength: number; readonly list: string };

/** Long enough for a slow mobile connection, because no password can be set without the list. */
const LIST_TIMEOUT_MS = 20_000;
/** The digits and signs that people append to a common password, as in `Password2024!`. */
const USUAL_ENDING = /[\d!?.#*$@]{1,5}$/;
/** Such as `abcabcabc`. The list leaves most of these out. */
const REPETITION = /^(.{1,4})\1+$/;

/** Returns the refusal of a password that is short or common, or null. `name` is the account's name. */
export async function refuseWeakPassword(password: string, name: string): Promise<Outcome | null> {
  const limit = PASSWORDS.minLength;
  if (Array.from(password).length < limit) return refusal(refusalText('password-short', { limit }));
  const fault = passwordFault(password, name);
  if (fault !== null) return refusal(fault);

  // The browser caches the list. Without it nothing is accepted, so a bad connection admits no weak password.
  const list = await fetchJsonFromAnyNode(PASSWORDS.list, Array.isArray, LIST_TIMEOUT_MS);
  if (!Array.isArray(list)) return { kind: 'refused', why: say('passwordNotChecked') };

  const lower = password.trim().toLowerCase();
  const isListed = list.includes(lower) || list.includes(lower.replace(USUAL_ENDING, ''));
  return isListed || REPETITION.test(lower) ? refusal(refusalText('password-common')) : null;
}

const refusal = (text: string): Outcome => ({ kind: 'refused', why: refusalSentence(text) });
