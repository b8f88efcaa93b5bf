/*
 * The composer is the field in which the user writes. `Composer` renders it. `useComposerTarget` tracks the
 * message that is being replied to or edited, and `useTargetProps` turns that into props for `Composer`. A
 * `ConversationLine` is one stored message.
 */

import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { escapeText } from '../../../chat/text/visible-text.ts';
import { captionEdits, contentOf } from '../../../chat/text/whole-message.ts';
import { defaultLimits } from '../../../client/client-types.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { FileButton, pasteFiles, type FileField } from '../files/file-field.tsx';
import { say } from '../i18n/say.ts';
import { Quote } from '../messages/message.tsx';
import { linesOf, type Conversation } from '../model/conversation.ts';
import type { Mentionable } from '../model/names.ts';
import { loadedMessage } from '../model/rows.ts';
import { resolveMentions, type ResolvedText } from '../model/typed-mentions.ts';
import type { ChatSession, Outcome } from '../session/chat-session.ts';
import type { Drafts, Edit, RecentEmoji } from '../session/drafts.ts';
import { deleteMessage } from '../session/related-lines.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Icon, hasKeyboard, isImeKey, isHardwareKey, IconButton } from '../ui/elements.tsx';
import { shortcutKey } from '../ui/shortcut-key.ts';
import { useCompletion } from './completion.tsx';
import { expandTypedEmoji, EmojiPicker } from './emoji.tsx';
import { NotNotified, sendTyped, useNameQuestion, withResolvedNames } from './mentioned.tsx';
import { useSlashCommands } from './slash-commands.tsx';
import { hasSlackMarkup, pasteLink, surround, typeInto } from './text-editing.ts';

/** Bytes of a command besides its text: the command name, the longest conversation name, and a file ID. */
const OVERHEAD_BYTES = 96;
const MAX_BYTES = defaultLimits.maxCommandBytes - OVERHEAD_BYTES;
/** The extra bytes to reserve if files are attached, for the IDs of up to nine more files. */
const FILES_BYTES = 297;
/** The remaining space is shown once fewer than this many bytes are left. */
const COUNTER_BELOW_BYTES = 1_000;
/** The markup that Ctrl or ⌘ with these keys puts around the selection. */
const MARKUP_KEYS: Readonly<Record<string, string>> = { b: '**', i: '*', e: '`' };

/** A message that is being edited. Its `text` is only the caption, without the addresses of its files. */
type EditedMessage = ConversationLine & { readonly hasFiles: boolean };

interface ComposerProps {
  /** The key under which the draft is stored. It names the conversation, or one of its threads. */
  readonly draftKey: string;
  readonly conversation: string;
  /** The room to which mentioned people can be invited; null if there is none. */
  readonly room: string | null;
  readonly session: ChatSession;
  /** The field's placeholder and accessible name. */
  readonly label: string;
  readonly drafts: Drafts;
  readonly recentEmoji: RecentEmoji;
  /** Loads the people who can be mentioned here. */
  readonly people: () => Promise<readonly Mentionable[]>;
  /** The message that is being replied to. */
  readonly replyingTo: ConversationLine | null;
  readonly onCancelReply: () => void;
  readonly editing: EditedMessage | null;
  /** The attached files, shown above the field; null if files cannot be sent here. */
  readonly files: FileField | null;
  readonly onSend: (text: string) => void;
  readonly onSaveEdit: (text: string) => void;
  readonly onDelete: () => void;
  readonly onStopEditing: () => void;
  /** Resumes an unfinished edit; null if there is none. */
  readonly onResumeEdit: (() => void) | null;
  /**
   * Called for the Up key in an empty field. Edits the user's last message, or the one before the message
   * being edited.
   */
  readonly onEditPrevious: () => void;
  /** Shown below the field. */
  readonly children?: ComponentChildren;
}

/**
 * The field for writing messages. Enter sends. With Shift, or on an on-screen keyboard, it starts a new line.
 * Ctrl+Enter always sends.
 */
export function Composer(props: ComposerProps): JSX.Element {
  const { draftKey, conversation, room, session, label, drafts, recentEmoji, people } = props;
  const { replyingTo, editing, files } = props;
  const { onSend, onCancelReply, onSaveEdit, onDelete, onStopEditing, onResumeEdit, onEditPrevious } = props;
  const field = useRef<HTMLTextAreaElement>(null);
  const [text, setText] = useState(() => drafts.of(draftKey));
  const [caret, setCaret] = useState(0);
  /** The last sent message that may mention people. */
  const [sent, setSent] = useState<ResolvedText | null>(null);
  const question = useNameQuestion(text, session, () => commands.submit());
  const completion = useCompletion({ field, text, caret, people, conversation, session });
  const isNewOrChanged = editing === null || editing.text !== text;
  const hasFiles = editing === null && files?.hasFiles === true;
  const bytesLeft =
    MAX_BYTES - (hasFiles ? FILES_BYTES : 0) - new TextEncoder().encode(escapeText(text)).length;
  const isSendable =
    (text.trim() !== '' || (editing?.hasFiles ?? hasFiles)) && bytesLeft >= 0 && isNewOrChanged;

  const draftRevision = useStore(drafts.revision);
  useLayoutEffect(() => {
    if (editing !== null) return;
    setText(drafts.of(draftKey));
    // The draft may be a message that was not sent because of an ambiguous name.
    question.askAbout(drafts.of(draftKey));
  }, [draftKey, editing, draftRevision]);
  // A layout effect, so that the text is set before the next key press.
  useLayoutEffect(() => {
    const savedEdit = drafts.editIn(draftKey);
    if (editing !== null) setText(savedEdit?.id === editing.id ? savedEdit.text : editing.text);
  }, [draftKey, editing]);
  useLayoutEffect(() => {
    // A phone would cover half of the conversation with its keyboard.
    if (editing !== null || hasKeyboard()) field.current?.focus();
  }, [draftKey, editing]);
  useEffect(() => {
    if (replyingTo !== null) field.current?.focus();
  }, [replyingTo]);
  useLayoutEffect(() => fitHeight(field.current), [text]);

  const changeText = (typed: string): void => {
    setText(typed);
    if (editing === null) drafts.save(draftKey, typed);
    else drafts.saveEdit(draftKey, { id: editing.id, text: typed });
  };
  const trackCaret = ({ selectionEnd }: HTMLTextAreaElement): void => setCaret(selectionEnd);
  const post = (typed: string): void => {
    const { choices } = question;
    if (resolveMentions(typed, session.state.value.people, choices).ambiguous !== null)
      question.askAbout(text);
    else if (editing !== null)
      withResolvedNames(session, typed, choices, (resolved) =>
        resolved.ambiguous === null ? onSaveEdit(resolved.text) : question.askAbout(text),
      );
    else {
      const send = (resolved: ResolvedText): void => {
        onSend(resolved.text);
        if (typed.includes('@')) setSent(resolved);
      };
      changeText('');
      question.askAbout(null);
      sendTyped(session, drafts, draftKey, typed, { choices, send });
    }
    field.current?.focus();
  };
  const commands = useSlashCommands({
    text,
    isEdit: editing !== null,
    conversation,
    session,
    onPost: post,
    onPostTo: (to, words) => sendTyped(session, drafts, to, words),
    onType: (typed) => {
      changeText(typed);
      setCaret(typed.length);
    },
    onRestore: (typed) => drafts.restore(draftKey, typed),
  });
  const onKeyDown = (event: KeyboardEvent & { readonly currentTarget: HTMLTextAreaElement }): void => {
    if (isImeKey(event)) return;
    const hasModifier = event.ctrlKey || event.metaKey;
    const marker = MARKUP_KEYS[shortcutKey(event)];
    if (completion.handleKey(event)) event.preventDefault();
    else if (marker !== undefined) {
      event.preventDefault();
      surround(event.currentTarget, marker);
    } else if (event.key === 'Enter' && (hasModifier || (!event.shiftKey && isHardwareKey(event)))) {
      event.preventDefault();
      if (isSendable) commands.submit();
    } else if (event.key === 'Escape' && !event.shiftKey) {
      onEscape(event);
    } else if (event.key === 'ArrowUp' && (text === '' || editing?.text === text)) {
      event.preventDefault();
      onEditPrevious();
    }
  };

  return (
    <form
      class="composer"
      onSubmit={(event) => {
        event.preventDefault();
        if (isSendable) commands.submit();
      }}
    >
      {room !== null && sent !== null && <NotNotified room={room} sent={sent} session={session} />}
      {commands.statusLine}
      {question.line}
      {replyingTo !== null && editing === null && (
        <div class="editing">
          <span class="for-readers">{say('replyingTo')}</span>
          <Quote line={replyingTo} />
          <button type="button" data-closes onClick={onCancelReply}>
            {say('cancel')}
          </button>
        </div>
      )}
      {replyingTo !== null && hasFiles && !files.canReply && (
        <p class="hint" role="status">
          {say(text.trim() === '' ? 'replyNeedsText' : 'filesFollowReply')}
        </p>
      )}
      {editing !== null && (
        <div class="editing">
          <span>{say('editingMessage')}</span>
          <ConfirmButton
            key={editing.id}
            question={say('deleteForAll')}
            yes={say('delete')}
            no={say('keepIt')}
            onYes={onDelete}
          >
            {say('deleteIt')}
          </ConfirmButton>
          <button type="button" data-closes onClick={onStopEditing}>
            {say('cancel')}
          </button>
        </div>
      )}
      {onResumeEdit !== null && (
        <div class="editing" role="status">
          <span>{say('editUnfinished')}</span>
          <button type="button" onClick={onResumeEdit}>
            {say('continueEditing')}
          </button>
        </div>
      )}
      {bytesLeft >= 0 && hasSlackMarkup(text) && (
        <p class="hint">{say('Here, *one star* is italic. Type **bold** or ~~struck~~.')}</p>
      )}
      {editing === null && files?.attached}
      <div class="row">
        {completion.list}
        <div class="field-and-tools">
          {files !== null && editing === null && <FileButton onFiles={files.onFiles} />}
          <textarea
            ref={field}
            rows={1}
            dir="auto"
            aria-label={label}
            placeholder={label}
            value={text}
            onInput={({ currentTarget }) => {
              changeText(currentTarget.value);
              trackCaret(currentTarget);
              expandTypedEmoji(currentTarget);
            }}
            onKeyUp={({ currentTarget }) => trackCaret(currentTarget)}
            onClick={({ currentTarget }) => trackCaret(currentTarget)}
            onKeyDown={onKeyDown}
            onPaste={(event) => {
              if (files !== null && editing === null) pasteFiles(event, files.onFiles);
              if (!event.defaultPrevented) pasteLink(event);
            }}
          />
          <EmojiButton
            recentEmoji={recentEmoji}
            onPick={(emoji) => {
              const textarea = field.current;
              if (textarea !== null)
                typeInto(textarea, textarea.selectionStart, textarea.selectionEnd, emoji);
            }}
          />
        </div>
        <button class="send" type="submit" disabled={!isSendable} title={say('send')}>
          <Icon name="send" />
          <span class="for-readers">{say('send')}</span>
        </button>
      </div>
      {props.children}
      {bytesLeft < COUNTER_BELOW_BYTES && (
        <p class={bytesLeft < 0 ? 'room problem' : 'room'} role="status">
          {bytesLeft < 0 ? say('tooLong', { n: -bytesLeft }) : say('bytesLeft', { n: bytesLeft })}{' '}
          {bytesLeft < 0 && editing === null && files !== null && (
            <button
              class="as-link"
              type="button"
              onClick={() => {
                files.onFiles([new File([text], 'message.txt', { type: 'text/plain' })]);
                changeText('');
              }}
            >
              {say('attachAsFile')}
            </button>
          )}
        </p>
      )}
    </form>
  );
}

function EmojiButton({
  recentEmoji,
  onPick,
}: {
  readonly recentEmoji: RecentEmoji;
  readonly onPick: (emoji: string) => void;
}): JSX.Element {
  const [anchor, setAnchor] = useState<Element | null>(null);
  return (
    <>
      <IconButton
        icon="smile"
        label={say('emoji')}
        onClick={({ currentTarget }) => setAnchor(currentTarget)}
      />
      {anchor !== null && (
        <EmojiPicker
          anchor={anchor}
          recentEmoji={recentEmoji}
          onPick={(emoji) => {
            // The picker must close before the field can take the focus.
            setAnchor(null);
            setTimeout(() => onPick(emoji));
          }}
          onClose={() => setAnchor(null)}
        />
      )}
    </>
  );
}

/**
 * Closes the topmost line above the field, such as an edit or a reply. Without one, it moves the focus to the
 * messages, and leaves the event to the page, which marks the conversation as read.
 */
function onEscape(event: KeyboardEvent & { readonly currentTarget: HTMLTextAreaElement }): void {
  const field = event.currentTarget;
  const button = field.form?.querySelector<HTMLElement>('[data-closes]');
  if (!button) return field.closest('.conversation')?.querySelector<HTMLElement>('.scroller')?.focus();
  event.preventDefault();
  button.click();
}

/** Resizes the field to fit its text. The style sheet sets the maximum height. */
function fitHeight(field: HTMLTextAreaElement | null): void {
  if (field === null) return;
  field.style.height = 'auto';
  field.style.height = `${field.scrollHeight + 2}px`;
}

/** The composer's target, if any: the message being replied to, or the user's own message being edited. */
export interface ComposerTarget {
  readonly replyingTo: ConversationLine | null;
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

/** Tracks the message being replied to or edited in a conversation. Like the draft, it survives a reload. */
export function useComposerTarget(
  conversation: Conversation,
  session: ChatSession,
  drafts: Drafts,
): ComposerTarget {
  const { name } = conversation;
  const [repliedTo, setRepliedTo] = useState<ConversationLine | null>(null);
  const [edited, setEdited] = useState<ConversationLine | null>(null);
  const [pausedEdit, setPausedEdit] = useState<(Edit & { readonly line: ConversationLine }) | null>(null);
  // Either message may have been deleted on another device.
  const editing = edited !== null && isNotDeleted(conversation, edited) ? edited : null;
  const replyingTo = repliedTo !== null && isNotDeleted(conversation, repliedTo) ? repliedTo : null;

  /** Moves the typed text into the draft when the message being edited is gone. */
  const moveEditToDraft = (): void => {
    const text = drafts.editIn(name)?.text ?? '';
    drafts.saveEdit(name, null);
    drafts.restore(name, text);
  };
  // Restores the reply or edit that is saved with the draft. A `replyId` of 0 means no reply.
  useAsyncEffect([name], async (isCurrent) => {
    const find = async (id: number): Promise<ConversationLine | null> => {
      const line = linesOf(conversation).find((one) => one.id === id) ?? (await session.annotations.find(id));
      return line?.kind === 'deleted' ? null : line;
    };
    const replyId = drafts.replyIn(name);
    const edit = drafts.editIn(name);
    if (replyId > 0) void find(replyId).then((line) => isCurrent() && setRepliedTo(line));
    if (edit === null) return;
    const line = await find(edit.id);
    if (!isCurrent()) return;
    if (line === null) moveEditToDraft();
    else setEdited(line);
  });
  useEffect(() => {
    if (edited === null || editing !== null) return;
    setEdited(null);
    moveEditToDraft();
  }, [edited, editing]);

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

function asEdited(session: ChatSession, line: ConversationLine): EditedMessage {
  const { caption, files } = contentOf(loadedMessage(session.state.value, line));
  return { ...line, text: caption, hasFiles: files.length > 0 };
}

type TargetProps = Pick<
  ComposerProps,
  | 'conversation'
  | 'replyingTo'
  | 'onCancelReply'
  | 'editing'
  | 'onSaveEdit'
  | 'onDelete'
  | 'onStopEditing'
  | 'onResumeEdit'
>;

/**
 * Returns the composer's props for replying and editing. `conversation` is the message's conversation, even
 * in a thread view. An edit is sent with the message's ID in `changes`, and `about: 0` means that it is not a
 * reply.
 */
export function useTargetProps(
  target: ComposerTarget,
  conversation: string,
  session: ChatSession,
  onOutcome: (outcome: Outcome) => void,
): TargetProps {
  const { replyingTo, editing } = target;
  const edited = useMemo(() => editing && asEdited(session, editing), [editing]);
  return {
    conversation,
    replyingTo,
    onCancelReply: () => target.replyTo(null),
    editing: edited,
    onSaveEdit: (caption) => {
      target.stopEditing('done');
      const edits =
        editing === null ? [] : captionEdits(loadedMessage(session.state.value, editing), caption);
      for (const { id, text } of edits) session.send({ to: conversation, text, about: 0, changes: id });
    },
    onDelete: () => {
      target.stopEditing('done');
      if (editing !== null) void deleteMessage(session, editing).then(onOutcome);
    },
    onStopEditing: () => target.stopEditing('unfinished'),
    onResumeEdit: target.hasUnfinishedEdit ? target.resumeEdit : null,
  };
}

/**
 * Whether a message can still be edited or replied to. It searches the newest pages and the `excerpt` of
 * older history. A message that is not loaded is assumed to exist.
 */
const isNotDeleted = ({ pages, excerpt }: Conversation, { id }: ConversationLine): boolean =>
  ![...pages, ...(excerpt?.pages ?? [])].some(({ lines }) =>
    lines.some((line) => line.id === id && line.kind === 'deleted'),
  );
