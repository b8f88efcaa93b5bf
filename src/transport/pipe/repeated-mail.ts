/*
 * A client that repeats a numbered command gets its stored result, even after its login has ended. The result
 * of reading a mailbox is the only one that is rebuilt for each repeat: it has the messages' current texts.
 * The released rules cannot change, so the node keeps later edits from a client that has lost its access.
 */

import { commandNumber } from '../../chat/protocol/requests.ts';
import { StoredMail } from '../../chat/state/messages/message-codec.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import type { PendingRequest } from './connection.ts';
import type { PipeContext } from './pipe-context.ts';

type Collected = Extract<ChatResult, { readonly kind: 'collected' }>;

/** Whether the reply may contain the messages of this result. */
export function mayShowMail(context: PipeContext, pending: PendingRequest, result: Collected): boolean {
  // A plain connection repeats nothing, so the rules have just checked its access.
  if (pending.connection.role.kind !== 'client') return true;
  if (mayReadMailbox(context, pending, result.id)) return true;

  // Unedited messages are what the first reply had. That reply may have been lost, and they have left the
  // mailbox, so the client still gets them. The time of an edit is unknown, so any edit may be a later one.
  return !(result.messages instanceof StoredMail && result.messages.hasEdits);
}

/** Whether the rules would let the client read the same mailbox with a new command. */
function mayReadMailbox(
  { node, views }: PipeContext,
  { connection, tag }: PendingRequest,
  accountId: string,
): boolean {
  const view = views.connection(node, connection.number);
  const number = tag === null ? null : commandNumber(tag);
  const owner = number === null ? undefined : view?.mailboxReadBy(number);
  if (owner === undefined) return false;
  if (view?.account?.index === owner) return true;

  // An account without a password needs no login. After its deletion, a new account may have the same ID.
  const credential = views.credentialById(accountId);
  const isBanned = (views.people()?.at(owner)?.ban ?? null) !== null;
  return credential?.account === owner && credential.passwordHash === null && !isBanned;
}
