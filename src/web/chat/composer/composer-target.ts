/*
 * Tracks the composer's target, which is the message that the user is replying to or editing. A
 * `ConversationLine` is one stored message.
 */

import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { captionEdits, contentOf } from '../../../chat/text/whole-message.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { lineInHistory, linesOf, type Conversation } from '../model/conversation.ts';
import { withShownMentions, type ShownMentions } from '../model/edited-mentions.ts';
import { withPendingEdits } from '../model/pending.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { Drafts, Edit } from '../session/drafts.ts';
import { deleteMessage } from '../session/related-lines.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';

/**
 * A message that is being edited. Its `text` is only the caption, without the addresses of its files, and has
 * display names in its `mentions`.
 */
export type EditedMessage = ConversationLine & {
  readonly hasFiles: boolean;
  readonly mentions: ShownMentions;
};

/** The composer's target, if any: the message being replied to, or the user's own message being edited. */
export interface ComposerTarget {
  readonly replyingTo: ConversationLine | null;
  /** The ID of the message being replied to, even while it is still being loaded; 0 if none. */
  readonly replyId: number;
  readonly editing: ConversationLine | null;
  /** Whether the user has left an edit unfinished. */
  readonly hasUnfinishedEdit: boolean;
  readonly replyTo: (line: ConversationLine | null) => void;
  readonly edit: (line: ConversationLine) => void;
  /** Resumes the unfinished edit. */
  readonly resumeEdit: () => void;
  /** Ends the edit. With `unfinished`, the typed text is kept so that it can be resumed. */
  readonly stopEditing: (how: 'unfinished' | 'done') => void;
}

type PausedEdit = Edit & { readonly line: ConversationLine };

/** Tracks the message being replied to or edited in a conversation. Like the draft, it survives a reload. */
export function useComposerTarget(
  conversation: Conversation,
  session: ChatSession,
  drafts: Drafts,
): ComposerTarget {
  const { name } = conversation;
  // The edit in progress is saved with the drafts, which hold one for each conversation. `pausedEdit` is an
  // earlier one that the user has left unfinished.
  const [pausedEdit, setPausedEdit] = useState<PausedEdit | null>(null);
  const saved = useSavedTarget(conversation, session, drafts, setPausedEdit);
  const { replyingTo, replyId, editing, setRepliedTo, setEdited } = saved;

  /** Keeps a changed edit in memory, so that the user can resume it. */
  const pauseEdit = (): void => {
    const savedEdit = drafts.editIn(name);
    const isChanged =
      savedEdit !== null && editing !== null && savedEdit.text !== asEdited(session, editing).text;
    if (isChanged) setPausedEdit({ ...savedEdit, line: editing });
    drafts.saveEdit(name, null);
  };

  const replyTo = useCallback(
    (line: ConversationLine | null): void => {
      drafts.saveReply(name, line?.id ?? 0);
      setRepliedTo(line);
    },
    [drafts, name],
  );

  return {
    replyingTo,
    replyId,
    editing,
    hasUnfinishedEdit: pausedEdit !== null && editing === null,
    replyTo,
    edit: (line) => {
      if (line.id !== editing?.id) pauseEdit();
      setEdited(line);
    },
    resumeEdit: () => {
      if (pausedEdit === null) return;
      drafts.saveEdit(name, pausedEdit);
      setEdited(pausedEdit.line);
      setPausedEdit(null);
    },
    stopEditing: (how) => {
      if (how === 'unfinished') pauseEdit();
      else setPausedEdit(null);
      drafts.saveEdit(name, null);
      setEdited(null);
    },
  };
}

interface SavedTarget extends Pick<ComposerTarget, 'replyingTo' | 'replyId' | 'editing'> {
  readonly setRepliedTo: (line: ConversationLine | null) => void;
  readonly setEdited: (line: ConversationLine | null) => void;
}

/**
 * Holds the target. On opening, it restores the target that is saved with the draft. `repliedTo` and `edited`
 * are what the user has chosen, and `replyingTo` and `editing` are null once that message is gone.
 * `replyingTo` has the current text.
 * @param onLateEdit gets the saved edit if the user has begun to write while its message was loading.
 */
function useSavedTarget(
  conversation: Conversation,
  session: ChatSession,
  drafts: Drafts,
  onLateEdit: (edit: PausedEdit) => void,
): SavedTarget {
  const { name } = conversation;
  // This is undefined until the saved reply is restored, or the user has chosen otherwise.
  const [repliedTo, setRepliedTo] = useState<ConversationLine | null | undefined>(undefined);
  const [edited, setEdited] = useState<ConversationLine | null>(null);

  // An edit keeps the version from which it began. The current one only shows that the message still exists.
  const editing = useCurrentVersion(edited, session) && edited;
  const replyingTo = useCurrentVersion(repliedTo ?? null, session);

  /** Moves the typed text into the draft when the message being edited is gone. */
  const moveEditToDraft = (): void => {
    const text = drafts.editIn(name)?.text ?? '';
    drafts.saveEdit(name, null);
    drafts.restore(name, text);
  };

  useAsyncEffect([name], async (isCurrent) => {
    const find = async (id: number): Promise<ConversationLine | null> => {
      const line = linesOf(conversation).find((one) => one.id === id) ?? (await session.annotations.find(id));
      return line?.kind === 'deleted' ? null : line;
    };

    // Restores the saved reply. An ID of 0 means that there is none.
    const savedId = drafts.replyIn(name);
    const edit = drafts.editIn(name);
    if (savedId === 0) setRepliedTo(null);
    else void find(savedId).then((line) => setRepliedTo((chosen) => (chosen === undefined ? line : chosen)));

    // Restores the saved edit.
    if (edit === null) return;
    const draftBefore = drafts.of(name);
    const line = await find(edit.id);
    if (!isCurrent() || drafts.editIn(name)?.id !== edit.id) return;

    // The edit must not take over a field in which the user has begun a new message.
    if (line === null) moveEditToDraft();
    else if (drafts.of(name) !== draftBefore) onLateEdit({ ...edit, line });
    else setEdited(line);
  });

  useEffect(() => {
    const isEditedMessageDeleted = edited !== null && editing === null;
    if (!isEditedMessageDeleted) return;

    setEdited(null);
    moveEditToDraft();
  }, [edited, editing]);

  const replyId = repliedTo === undefined ? drafts.replyIn(name) : (replyingTo?.id ?? 0);
  return { replyingTo, replyId, editing, setRepliedTo, setEdited };
}

/** Returns a message as it is now; null if it was deleted or removed, or if there is none. */
function useCurrentVersion(line: ConversationLine | null, session: ChatSession): ConversationLine | null {
  const state = session.state.value;

  // The loaded history may lack the message, so it is loaded as a quote, which the session keeps current.
  // `quote` is undefined while it has to be loaded (again), and null if the user can no longer see it.
  const quote = line === null ? null : state.quoted.get(line.id);
  useEffect(() => {
    if (line !== null && quote === undefined)
      void session.annotations.loadQuote({ kind: 'text', about: line.id, conversation: line.conversation });
  }, [line, quote === undefined, state.reloads]);
  if (line === null) return null;

  const current = lineInHistory(state, line.conversation, line.id) ?? (quote === undefined ? line : quote);
  return current?.kind === 'deleted' ? null : current;
}

function asEdited(session: ChatSession, line: ConversationLine): EditedMessage {
  const { caption, files } = contentOf(withPendingEdits(session.state.value, line));
  return { ...line, ...withShownMentions(caption, session.state.value.people), hasFiles: files.length > 0 };
}

/** The composer's props for replying and editing. */
export interface TargetProps {
  /** The conversation of the messages, even in a thread view. */
  readonly conversation: string;
  /** The message that is being replied to. */
  readonly replyingTo: ConversationLine | null;
  readonly onCancelReply: () => void;
  readonly editing: EditedMessage | null;
  readonly onSaveEdit: (text: string) => void;
  readonly onDelete: () => void;
  readonly onStopEditing: () => void;
  /** Resumes an unfinished edit; null if there is none. */
  readonly onResumeEdit: (() => void) | null;
}

/** Turns a target into props for the composer. `onOutcome` receives the outcome of a deletion. */
export function useTargetProps(
  target: ComposerTarget,
  conversation: string,
  session: ChatSession,
  onOutcome: (outcome: Outcome) => void,
): TargetProps {
  const { replyingTo, editing } = target;
  const edited = useMemo(() => editing && asEdited(session, editing), [editing]);

  const onSaveEdit = (caption: string): void => {
    target.stopEditing('done');
    if (editing === null) return;

    // A message with several files is stored as several lines, so a new caption may take several edits. Each
    // is sent like a message that is no reply (`about: 0`), with the edited line's ID in `changes`.
    const edits = captionEdits(withPendingEdits(session.state.value, editing), caption);
    for (const { id, text } of edits) session.send({ to: conversation, text, about: 0, changes: id });
  };

  return {
    conversation,
    replyingTo,
    onCancelReply: () => target.replyTo(null),
    editing: edited,
    onSaveEdit,
    onDelete: () => {
      target.stopEditing('done');
      if (editing !== null) void deleteMessage(session, editing).then(onOutcome);
    },
    onStopEditing: () => target.stopEditing('unfinished'),
    onResumeEdit: target.hasUnfinishedEdit ? target.resumeEdit : null,
  };
}
