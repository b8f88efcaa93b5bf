/*
 * An edit that keeps its message's files. It waits in the outbox and in the state file as a line with a verb
 * that no node knows. When its turn comes, the client looks up the message, and sends an ordinary `edit`.
 */

import { decodeDeviceText } from '../chat/text/visible-text.ts';
import { withFilesKept } from '../chat/text/whole-message.ts';
import { parseConversationLine } from './server-line.ts';

/** The verb is as long as `edit`, so the same texts fit into a line. */
const PENDING_EDIT = /^edt\+\|(\d+)\|(.*)$/s;

export const pendingEdit = (id: number, escapedText: string): string => `edt+|${id}|${escapedText}`;

/** Returns the query that must be answered before this line is sent. Null unless it is a pending edit. */
export function lookupFor(line: string): string | null {
  const id = PENDING_EDIT.exec(line)?.[1];
  return id === undefined ? null : `show|${id}`;
}

/** Returns the `edit` command for a pending edit, given the lines of the reply to its lookup. */
export function completeEdit(line: string, [shown = '']: readonly string[]): string {
  const [, id = '', escapedText = ''] = PENDING_EDIT.exec(line) ?? [];

  // An address has no character that needs escaping.
  const text = decodeDeviceText(escapedText);
  const addresses = withFilesKept(parseConversationLine(shown)?.text ?? '', text).slice(text.length);
  return `edit|${id}|${escapedText}${addresses}`;
}
