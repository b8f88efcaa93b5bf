/* The messages that timers store: a scheduled post in its author's name, or one of the built-in account. */

import { changeNothing, refuse, withSharedReply, type Decision } from '../../rules/command.ts';
import { readingOnlySeen } from '../../rules/crossed-posts.ts';
import { refuseIfNoSpaceForAccount } from '../../rules/limits.ts';
import { freeName, newPerson } from '../../rules/new-accounts.ts';
import { NO_MESSAGE, accountIndex } from '../../ids.ts';
import { isLineChange, type Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { roomOfPost, type PostTarget } from '../../state/later.ts';
import type { Account } from '../../state/records.ts';
import { NO_PASSWORD } from '../../state/settings-and-hooks.ts';
import { webhookShareOf } from '../../state/shares.ts';
import { NOT_A_REPLY, sendDirect, sendToRoom } from '../messages/send.ts';
import { isPartner } from '../../state/guests.ts';

/** Sign-up refuses names that end like those of IRC's services, so this one is nearly always free. */
export const BUILT_IN_NAME = 'RemindServ';

/** The changes that create the built-in account unless it exists, or the refusal if there is no space. */
export function ensureBuiltInAccount(state: ChatState): readonly Change[] | Decision<never> {
  if (state.people.builtInAccount !== 0) return [];

  return (
    refuseIfNoSpaceForAccount(state) ?? [
      { kind: 'createAccount', name: freeName(state, BUILT_IN_NAME), passwordHash: NO_PASSWORD },
      { kind: 'setPerson', person: { ...newPerson(state), loginMs: 0, isBot: true } },
      { kind: 'setBuiltInAccount', account: state.nextAccount },
    ]
  );
}

/** Sends a direct message from the built-in account. It counts against a share of its recipient. */
export function sendAsBuiltIn(state: ChatState, to: Readonly<Account>, text: string): Decision<never> {
  const sender = state.accounts.get(accountIndex(state.people.builtInAccount));
  if (sender === undefined) return changeNothing({ kind: 'no-recipient', to: to.name });

  const { result, changes } = sendDirect(state, sender, to, NOT_A_REPLY, text);
  const share = webhookShareOf(to.index);
  return {
    result,
    changes: changes.map((it) => (isLineChange(it) ? { ...it, line: { ...it.line, share } } : it)),
  };
}

/** Decides a post as if its author sent it now, but had read nothing. A refusal has no changes. */
export function sendAsAuthor(
  state: ChatState,
  author: Readonly<Account>,
  target: PostTarget,
  text: string,
): Decision<never> {
  if (target.kind === 'user') {
    const recipient = state.accounts.get(target.user);
    if (recipient === undefined) return refuse('no-person', target.name);
    if (!isPartner(state, author.index, recipient.index)) return refuse('no-conversation', target.name);
    return readingOnlySeen(state, NO_MESSAGE, sendDirect(state, author, recipient, NOT_A_REPLY, text));
  }

  const room = roomOfPost(state, author.index, target.room);
  if (room === null) return refuse('not-a-member', target.name);
  return withSharedReply(
    readingOnlySeen(state, NO_MESSAGE, sendToRoom(state, author, room.name, text, null)),
  );
}
