/*
 * Tracks the composer's target, which is the message that the user is replying to or editing. A
 * `ConversationLine` is one stored message. Only the user changes the target. It stays even if its message is
 * gone, because Enter would otherwise post the text as a new message.
 */

import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { captionEdits, contentOf } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { QuotedLine } from '../messages/message.tsx';
import { isRoom, keyOf, lineInHistory, type Conversation } from '../model/conversation.ts';
import { withShownMentions, type ShownMentions } from '../model/edited-mentions.ts';
import { isMemberOf } from '../model/membership.ts';
import { withPendingEdits } from '../model/pending.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts, Edit } from '../session/drafts.ts';
import { deleteMessage } from '../session/related-lines.ts';

/** The message that the user has chosen. One that was restored with a draft has only its ID. */
interface Chosen {
  readonly id: number;
  readonly line?: ConversationLine;
}

/** A message that is being edited. */
interface EditedMessage extends Chosen {
  /**
   * The text from which the edit began; absent if it was resumed. It is only the caption, without the
   * addresses of files, and has display names in its `mentions`.
   */
  readonly text?: string;
  readonly mentions?: ShownMentions;
}

/** The composer's target, if any: the message being replied to, or the user's own message being edited. */
export interface ComposerTarget {
  /** The ID of the message being replied to; 0 if none. */
  readonly replyId: number;
  /** That message as it is now; null if there is none. */
  readonly quote: QuotedLine | null;
  /** The same; also null while it is loading, and once it is gone. */
  readonly replyingTo: ConversationLine | null;
  readonly editing: EditedMessage | null;
  /** The message being edited as it is now; null if there is none. */
  readonly editedLine: QuotedLine | null;
  /** The edit that the user has left unfinished; null if there is none, and during another edit. */
  readonly unfinishedEdit: Edit | null;
  readonly replyTo: (message: Pick<ConversationLine, 'id'> | ConversationLine | null) => void;
  readonly edit: (line: ConversationLine) => void;
  /** Goes on with an edit that was left unfinished, or refused. */
  readonly resumeEdit: (edit: Edit) => void;
  /** Ends the edit. With `unfinished`, the typed text is kept so that it can be resumed. */
  readonly stopEditing: (how: 'unfinished' | 'done') => void;
}

/** Returns a message if it is loaded and still exists. */
export const existingLine = (line: QuotedLine | null): ConversationLine | null =>
  typeof line === 'object' && line?.kind !== 'deleted' ? line : null;

/**
 * Tracks the message being replied to or edited in a conversation, or in the thread with this `draftKey`.
 * Like the draft, it survives a reload.
 */
export function useComposerTarget(
  { name }: Conversation,
  session: ChatSession,
  drafts: Drafts,
  draftKey = name,
): ComposerTarget {
  const [repliedTo, setRepliedTo] = useState<Chosen | null>(() => {
    const id = drafts.replyIn(draftKey);
    return id === 0 ? null : { id };
  });
  // The edit in progress is saved with the drafts, which hold one for each composer. `pausedEdit` is an
  // earlier one that the user has left unfinished.
  const [editing, setEditing] = useState<EditedMessage | null>(() => {
    const savedEdit = drafts.editIn(draftKey);
    return savedEdit && { id: savedEdit.id };
  });
  const [pausedEdit, setPausedEdit] = useState<Edit | null>(null);

  const quote = useCurrentVersion(repliedTo, name, session);
  const editedLine = useCurrentVersion(editing, name, session);

  /** Keeps a changed edit in memory, so that the user can resume it. */
  const pauseEdit = (): void => {
    const savedEdit = drafts.editIn(draftKey);
    if (savedEdit !== null && savedEdit.text !== editing?.text) setPausedEdit(savedEdit);
    drafts.saveEdit(draftKey, null);
  };

  const replyTo: ComposerTarget['replyTo'] = useCallback(
    (message) => {
      drafts.saveReply(draftKey, message?.id ?? 0);
      setRepliedTo(message !== null && 'text' in message ? { id: message.id, line: message } : message);
    },
    [drafts, draftKey],
  );

  return {
    replyId: repliedTo?.id ?? 0,
    quote,
    replyingTo: existingLine(quote),
    editing,
    editedLine,
    unfinishedEdit: editing === null ? pausedEdit : null,
    replyTo,
    edit: (line) => {
      if (line.id !== editing?.id) pauseEdit();
      const { caption } = contentOf(withPendingEdits(session.state.value, line));
      const { people, userGroups } = session.state.value;
      setEditing({ id: line.id, line, ...withShownMentions(caption, people, userGroups) });
    },
    resumeEdit: (edit) => {
      if (edit === pausedEdit) setPausedEdit(null);
      pauseEdit();
      drafts.saveEdit(draftKey, edit);
      setEditing({ id: edit.id });
    },
    stopEditing: (how) => {
      if (how === 'unfinished') pauseEdit();
      else setPausedEdit(null);
      drafts.saveEdit(draftKey, null);
      setEditing(null);
    },
  };
}

/** Returns a message as it is now; null if there is none. */
function useCurrentVersion(
  chosen: Chosen | null,
  conversation: string,
  session: ChatSession,
): QuotedLine | null {
  const state = session.state.value;

  // The loaded history may lack the message, so it is loaded as a quote, which the session keeps current.
  // `quote` is undefined while it has to be loaded (again), and null if the user can no longer see it.
  const quote = chosen === null ? null : state.quoted.get(chosen.id);
  useEffect(() => {
    if (chosen !== null && quote === undefined)
      void session.annotations.loadQuote({ kind: 'text', about: chosen.id, conversation });
  }, [chosen, quote === undefined, state.reloads]);

  // While the quote is being loaded again, the last version stays.
  const last = useMemo((): { version: QuotedLine } => ({ version: chosen?.line ?? 'loading' }), [chosen]);
  if (chosen === null) return null;

  // A quote can come from an open room that the user has left, and whose name another room has taken. The
  // user can still read that message, but can neither reply to it nor edit it.
  const isOutside =
    quote &&
    state.isLoaded &&
    isRoom(quote.conversation) &&
    !isMemberOf(state.rooms.get(keyOf(quote.conversation)));
  const loaded = lineInHistory(state, conversation, chosen.id) ?? (isOutside ? null : quote);
  if (loaded !== undefined) last.version = loaded ?? 'hidden';
  return last.version;
}

/** The composer's props for replying and editing. */
export interface TargetProps extends Pick<ComposerTarget, 'replyId' | 'quote' | 'editing' | 'editedLine'> {
  /** The conversation of the messages, even in a thread view. */
  readonly conversation: string;
  readonly onCancelReply: () => void;
  readonly onSaveEdit: (text: string) => void;
  readonly onDelete: () => void;
  readonly onStopEditing: () => void;
  /** Resumes an unfinished edit; null if there is none. */
  readonly onResumeEdit: (() => void) | null;
}

/** Turns a target into props for the composer. */
export function targetPropsOf(
  target: ComposerTarget,
  conversation: string,
  session: ChatSession,
): TargetProps {
  const { replyId, quote, editing, editedLine, unfinishedEdit } = target;
  const line = existingLine(editedLine);
  const message = line && withPendingEdits(session.state.value, line);

  const onSaveEdit = (caption: string): void => {
    if (message === null) return;
    target.stopEditing('done');

    // A message with several files is stored as several lines, so a new caption may take several edits. Each
    // is sent like a message that is no reply (`about: 0`), with the edited line's ID in `changes`.
    for (const { id, text } of captionEdits(message, caption))
      session.send({ to: conversation, text, about: 0, changes: id });
  };

  return {
    conversation,
    replyId,
    quote,
    onCancelReply: () => target.replyTo(null),
    editing,
    editedLine: message ?? editedLine,
    onSaveEdit,
    onDelete: () => {
      target.stopEditing('done');
      if (message !== null) deleteMessage(session, message);
    },
    onStopEditing: () => target.stopEditing('unfinished'),
    onResumeEdit: unfinishedEdit && (() => target.resumeEdit(unfinishedEdit)),
  };
}
