/* The Up key in an empty composer, for conversations and threads alike. */

import type { ConversationLine } from '../../../client/server-line.ts';
import { isAttached } from '../model/attachment.ts';
import { unconfirmedIn, type ChatState } from '../model/chat-state.ts';
import { isText, keyOf, newConversation } from '../model/conversation.ts';
import { waitingCommands } from '../model/pending.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { expectsReplies, waitForState, type Wait } from '../session/waits.ts';
import { cutWaitShort, postponeKey } from '../ui/type-ahead.ts';
import type { ComposerTarget } from './composer-target.ts';

interface EditPlace {
  readonly session: ChatSession;
  readonly conversation: string;
  /** The key of the composer's draft and files. */
  readonly draftKey: string;
  /** The lines above the composer. */
  readonly lines: readonly ConversationLine[];
  /** Set while the lines of a thread are being loaded. */
  readonly loading?: Wait;
  readonly target: ComposerTarget;
}

/**
 * Starts editing the user's last message, or the one before the message that is being edited. The key waits
 * until the last message is known. If it stays unknown, for example offline, the key does nothing.
 */
export function editPrevious(event: KeyboardEvent, place: EditPlace): void {
  const { session, conversation: name, draftKey, lines, loading = null, target } = place;
  const isLastKnown = (state: ChatState): boolean => {
    const conversation = state.conversations.get(keyOf(name)) ?? newConversation(name);
    const isDeleting = waitingCommands(state).some((command) => command.startsWith('delete|'));
    const isLoaded = conversation.older !== 'unknown' || conversation.excerpt !== null;
    return isLoaded && !isDeleting && unconfirmedIn(state, conversation).length === 0;
  };

  const wait = (): Wait => {
    // If the page goes offline, no edit begins. The held keys must then not send their text as a message.
    const last =
      waitForState(session, isLastKnown)?.then(() => isLastKnown(session.state.value) || cutWaitShort()) ??
      null;
    return loading !== null && expectsReplies(session.state.value) ? Promise.all([last, loading]) : last;
  };
  if (postponeKey(event, wait)) return;

  // An upload may take minutes, so the key does not wait for one.
  const isUploading = session.files
    .of(draftKey)
    .some((file) => !isAttached(file) && file.state.kind !== 'failed');
  if (isUploading || loading !== null || !isLastKnown(session.state.value)) return;

  // A continued line only holds a further file of the message before it.
  const me = keyOf(session.state.value.account?.name ?? '');
  const mine = lines.filter((line) => isText(line) && !line.isContinued && keyOf(line.from) === me);
  const previous = mine.findLast(({ id }) => id < (target.editing?.id ?? Infinity));
  if (previous !== undefined) target.edit(previous);
}
