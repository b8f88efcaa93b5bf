/* Decides who may store something under `whenFull=refuse`. */

import { MIB } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { fileLimits } from '../state/message-metadata.ts';
import { refused, type Refused } from '../state/result.ts';
import { shareOfNewLine } from '../state/settings-and-hooks.ts';
import { refusesWhenFull } from '../state/when-full.ts';

/** The refusal that a message of this user or bot would get now, if its files have this size in all. */
export function refusalOfUpload(state: ChatState, sender: AccountIndex, bytes: number): Refused | null {
  if (!refusesWhenFull(state)) return null;

  const { inAll, ofSender } = fileLimits(state);
  if (state.files.bytesOf(shareOfNewLine(state, sender)) + bytes > ofSender)
    return refused('own-files-full', 'filesOfSenderMB', Math.ceil(ofSender / MIB));
  return state.files.bytes + bytes > inAll
    ? refused('file-space-full', 'filesMB', Math.ceil(inAll / MIB))
    : null;
}
