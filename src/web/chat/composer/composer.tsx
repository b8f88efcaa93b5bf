/*
 * The composer is the field in which the user writes. `Composer` arranges its parts, which follow below it:
 * the text and its sending, the keys, and the lines above and below the field. A `ConversationLine` is one
 * stored message.
 *
 * A text is sent in four steps:
 * 1. `submit` checks that there is something to send.
 * 2. `commands.submit` runs a slash command, or passes a message on.
 * 3. `post` stops if a mention can mean several people. `question` then asks who is meant, and the answer
 *    repeats step 2.
 * 4. `sendTyped` replaces the display names in mentions with account names, and the result goes to `onSend`.
 *    An edit goes to `onSaveEdit` instead.
 */

import type { ComponentChildren, JSX, RefObject } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { contentOf } from '../../../chat/text/whole-message.ts';
import { FileButton, pasteFiles, type FileField } from '../files/file-field.tsx';
import { say } from '../i18n/say.ts';
import { useSendLater } from '../later/send-later.tsx';
import { Quote } from '../messages/message.tsx';
import { withStaleMentionsRestored, type ShownMentions } from '../model/edited-mentions.ts';
import { needsGuestWarning } from '../model/guests.ts';
import type { Mentionable } from '../model/names.ts';
import { bytesLeftAfter } from '../model/text-limit.ts';
import { resolveMentions, type ResolvedText } from '../model/typed-mentions.ts';
import { isFocusInOtherPanel } from '../navigation/focus-keeper.ts';
import { keyLabel } from '../navigation/switcher.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import type { Drafts } from '../session/drafts.ts';
import type { RecentEmoji } from '../session/recent-emoji.ts';
import { useStore } from '../session/store.ts';
import { waitForState, type Wait } from '../session/waits.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import {
  Icon,
  focusedSearchField,
  hasKeyboard,
  isImeKey,
  isHardwareKey,
  IconButton,
} from '../ui/elements.tsx';
import { postponeKey } from '../ui/type-ahead.ts';
import { useCompletion } from './completion.tsx';
import { existingLine, type TargetProps } from './composer-target.ts';
import { EmojiPicker } from './emoji.tsx';
import { MarkupHint, formatByShortcut, useFormatBar, type Panel } from './format-bar.tsx';
import { GuestNotice } from './guest-notice.tsx';
import { sendTyped, useNameQuestion, withResolvedNames, type NameQuestion } from './mentioned.tsx';
import { NotNotified } from './not-notified.tsx';
import { lineBreakInFence } from './open-fence.ts';
import { useSlashCommands } from './slash-commands.tsx';
import { pasteLink, typeInto } from './text-editing.ts';
import { useTypedEmoji } from './typed-emoji.ts';
import { hasCommandKey } from '../ui/shortcut-key.ts';

/** The remaining space is shown once fewer than this many bytes are left. */
const COUNTER_BELOW_BYTES = 1_000;

/** The event that bubbles from the field when a message is sent, with or without files. */
export const SENT_EVENT = 'messagesent';

type Field = RefObject<HTMLTextAreaElement | null>;
type FieldKeyEvent = KeyboardEvent & { readonly currentTarget: HTMLTextAreaElement };

export interface ComposerProps extends TargetProps {
  /** The key under which the draft is stored. It names the conversation, or one of its threads. */
  readonly draftKey: string;
  readonly session: ChatSession;
  /** The field's placeholder and accessible name. */
  readonly label: string;
  readonly drafts: Drafts;
  readonly recentEmoji: RecentEmoji;
  /** Loads the people who can be mentioned here. */
  readonly people: () => Promise<readonly Mentionable[]>;
  /** The attached files, shown above the field; null if files cannot be sent here. */
  readonly files: FileField | null;
  readonly onSend: (text: string) => void;
  /**
   * Called for the Up key in an empty field. Edits the user's last message, or the one before the message
   * being edited.
   */
  readonly onEditPrevious: (event: KeyboardEvent) => void;
  readonly panel?: Panel;
  /** Set if the first message will create a group conversation. It lists the other people. */
  readonly newGroup?: readonly string[];
  /** Shown below the field. */
  readonly children?: ComponentChildren;
}

/**
 * The field for writing messages. Enter sends. With Shift, in a block of code, or on an on-screen keyboard,
 * it starts a new line. Ctrl+Enter always sends.
 */
export function Composer(props: ComposerProps): JSX.Element {
  const { draftKey, conversation, session, label, drafts, recentEmoji, people, editing } = props;
  const field = useRef<HTMLTextAreaElement>(null);
  const [text, setText] = useState(() => drafts.of(draftKey));
  const noticeId = useId();
  const [caret, setCaret] = useState(0);
  const trackCaret = ({ selectionEnd }: HTMLTextAreaElement): void => setCaret(selectionEnd);
  const changeText = (typed: string): void => {
    setText(typed);
    if (editing === null) drafts.save(draftKey, typed);
    else drafts.saveEdit(draftKey, { id: editing.id, text: typed, mentions: mentionsInEdit(props) });
  };

  const question = useNameQuestion(restoreMentions(text, props), session);
  // In code, `@` and `:` begin no name, so the list is given no word to complete.
  const isInFence = lineBreakInFence(text, caret) !== null;
  const completion = useCompletion({
    field,
    text: isInFence ? '' : text,
    caret,
    people,
    conversation,
    session,
  });
  const formatting = useFormatBar(field, props.panel);
  const typedEmoji = useTypedEmoji();
  const emojiList = typedEmoji.pending.current;
  useSavedText(props, setText, question);
  useFieldFocus(props, field);
  useLayoutEffect(() => fitHeight(field.current), [text]);

  const later = useSendLater({ ...props, field, text, onText: changeText, emojiList });

  // `commands.submit` runs a slash command, and passes any other text to `post`.
  const { post, sent } = usePosting(props, {
    field,
    fieldText: restoreMentions(text, props),
    changeText,
    question,
    emojiList,
  });
  const commands = useSlashCommands({
    text,
    field,
    isEdit: editing !== null,
    conversation,
    session,
    onPost: post,
    onRemind: later.remind,
    // The user has not seen the other conversation's warning about guests, so the text waits below it.
    onPostTo: (to, words) =>
      needsGuestWarning(session.state.value, to)
        ? drafts.restore(to, words)
        : sendTyped(session, drafts, to, words, { emojiList }),
    onType: (typed) => {
      changeText(typed);
      setCaret(typed.length);
    },
    onRestore: (typed) => drafts.restore(draftKey, typed),
    onMoveDraft: (to) => {
      const typed = drafts.of(draftKey);
      drafts.save(draftKey, '');
      drafts.restore(to, typed);
    },
  });

  // Files cannot be added to a message by editing it.
  const files = editing === null ? props.files : null;
  const hasFiles = files?.hasFiles === true;
  const bytesLeft = bytesLeftAfter(text, hasFiles);
  const isUnchangedEdit = editing?.text === text;
  const isSendable = hasContent(text, props, hasFiles) && bytesLeft >= 0 && !isUnchangedEdit;
  const submit = (): void => {
    if (isSendable) commands.submit();
  };

  const onKeyDown = (event: FieldKeyEvent): void =>
    handleKey(event, {
      handleInList: completion.handleKey,
      // An edit that was restored with the draft can be saved only once its message is loaded.
      submit: () => void (postponeKey(event, () => waitForEdited(props)) || submit()),
      editPrevious: text === '' || isUnchangedEdit ? props.onEditPrevious : null,
    });

  const form = (
    <form
      class="composer"
      onSubmit={(event) => {
        event.preventDefault();
        submit();
      }}
    >
      {sent !== null && props.newGroup === undefined && (
        <NotNotified conversation={conversation} message={sent} stage="sent" session={session} />
      )}
      {later.hints}
      {commands.statusLine}
      {question.renderLine(commands.submit)}
      <TargetLines {...props} />
      {bytesLeft >= 0 && !isInFence && <MarkupHint text={text} />}
      {isInFence && hasKeyboard() && (
        <p class="hint" role="status">
          {say('enterInFence', { keys: keyLabel('Ctrl+Enter') })}
        </p>
      )}
      {files?.attached}
      <GuestNotice
        id={noticeId}
        to={props.newGroup ?? [conversation]}
        session={session}
        isWriting={text !== '' || hasFiles}
      />
      <div class="row">
        {completion.list}
        <div class="field-and-tools">
          {files !== null && <FileButton onFiles={files.onFiles} />}
          <textarea
            ref={field}
            rows={1}
            dir="auto"
            aria-label={label}
            aria-describedby={noticeId}
            placeholder={label}
            value={text}
            onInput={(event) => {
              changeText(event.currentTarget.value);
              trackCaret(event.currentTarget);
              if (!isInFence) typedEmoji.onInput(event, text);
            }}
            onKeyUp={({ currentTarget }) => trackCaret(currentTarget)}
            onClick={({ currentTarget }) => trackCaret(currentTarget)}
            onKeyDown={onKeyDown}
            onPaste={(event) => {
              if (files !== null) pasteFiles(event, files.onFiles);
              if (!event.defaultPrevented) pasteLink(event);
            }}
          />
          {formatting.toggle}
          <EmojiButton recentEmoji={recentEmoji} onPick={(emoji) => replaceSelection(field.current, emoji)} />
          {later.button}
        </div>
        <button class="send" type="submit" disabled={!isSendable} title={say('send')}>
          <Icon name="send" />
          <span class="for-readers">{say('send')}</span>
        </button>
        {formatting.bar}
      </div>
      {props.children}
      {bytesLeft < COUNTER_BELOW_BYTES && (
        <ByteCounter bytesLeft={bytesLeft} text={text} files={files} onClear={() => changeText('')} />
      )}
    </form>
  );
  return (
    <>
      {form}
      {later.dialog}
    </>
  );
}

/** Puts the saved text into the field: the draft or, during an edit, the text of that edit. */
function useSavedText(
  { draftKey, drafts, editing }: ComposerProps,
  setText: (text: string) => void,
  question: NameQuestion,
): void {
  const draftRevision = useStore(drafts.revision);
  useLayoutEffect(() => {
    if (editing !== null) return;
    setText(drafts.of(draftKey));
    // The draft may be a message that came back because of an ambiguous name. If it has no such name, no
    // question appears.
    question.askAbout(drafts.of(draftKey));
  }, [draftKey, editing, draftRevision]);

  // A layout effect, so that the text is set before the next key press.
  useLayoutEffect(() => {
    const savedEdit = drafts.editIn(draftKey);
    if (editing !== null) setText(savedEdit?.id === editing.id ? savedEdit.text : (editing.text ?? ''));
  }, [draftKey, editing]);
}

/** The mentions with which the edit began. An edit that is resumed has them in its draft. */
function mentionsInEdit({ draftKey, drafts, editing }: ComposerProps): ShownMentions {
  if (editing === null) return [];
  const savedEdit = drafts.editIn(draftKey);
  return (savedEdit?.id === editing.id ? savedEdit : editing).mentions ?? [];
}

/** Returns a text in which the mentions that an edit began with still mean the same people. */
function restoreMentions(text: string, props: ComposerProps): string {
  const mentions = mentionsInEdit(props);
  const { people, userGroups } = props.session.state.value;
  return mentions.length === 0 ? text : withStaleMentionsRestored(text, mentions, people, userGroups);
}

/** Focuses the field when a conversation opens, and when an edit or a reply begins. */
function useFieldFocus({ editing, replyId }: ComposerProps, field: Field): void {
  const isAppearing = useRef(true);
  useLayoutEffect(() => {
    // The conversation also returns when the user erases a query, perhaps in order to type another.
    if (focusedSearchField() !== null) return;
    // When a room becomes writable again, its composer and that of its thread return together.
    if (isAppearing.current && isFocusInOtherPanel(field.current)) return;

    // A phone would cover half of the conversation with its keyboard.
    if (editing !== null || hasKeyboard()) field.current?.focus();
  }, [editing]);

  useEffect(() => {
    if (replyId !== 0 && !isAppearing.current) field.current?.focus();
    isAppearing.current = false;
  }, [replyId]);
}

interface Typing {
  readonly field: Field;
  readonly fieldText: string;
  readonly changeText: (text: string) => void;
  readonly question: NameQuestion;
  readonly emojiList: Wait;
}

interface Posting {
  /**
   * Sends a message, or saves it as the edit. Asks first if a name in it is ambiguous. The message is the
   * field's text, unless a command has changed it, as `/shrug` does.
   */
  readonly post: (message: string) => void;
  /** The last sent message if it has an `@`, so that `NotNotified` can list the names that reached nobody. */
  readonly sent: ResolvedText | null;
}

function usePosting(props: ComposerProps, typing: Typing): Posting {
  const { field, fieldText, changeText, question, emojiList } = typing;
  const { draftKey, session, drafts, editing, onSend, onSaveEdit } = props;
  // A question is tied to the text in the field, and disappears when that changes. So `askAbout` gets that
  // text, and not the message. `choices` are the accounts that the user has picked in reply so far.
  const { choices } = question;
  const [sent, setSent] = useState<ResolvedText | null>(null);

  // Resolving the names may load more profiles, so a name can still turn out to be ambiguous.
  const saveEdit = (message: string): void =>
    withResolvedNames(
      session,
      message,
      choices,
      (resolved) => (resolved.ambiguous === null ? onSaveEdit(resolved.text) : question.askAbout(fieldText)),
      emojiList,
    );

  const sendMessage = (message: string): void => {
    const send = (resolved: ResolvedText): void => {
      onSend(resolved.text);
      setSent(message.includes('@') ? resolved : null);
      field.current?.dispatchEvent(new Event(SENT_EVENT, { bubbles: true }));
    };
    changeText('');
    question.askAbout(null);
    sendTyped(session, drafts, draftKey, message, { choices, emojiList, send });
  };

  const post = (typed: string): void => {
    const message = restoreMentions(typed, props);
    const { people, userGroups } = session.state.value;
    const { ambiguous } = resolveMentions(message, people, choices, userGroups);
    if (ambiguous !== null) question.askAbout(fieldText);
    else if (editing !== null) saveEdit(message);
    else sendMessage(message);
    field.current?.focus();
  };
  return { post, sent };
}

const waitForEdited = ({ session, editing, editedLine }: ComposerProps): Wait =>
  editedLine === 'loading' ? waitForState(session, ({ quoted }) => quoted.has(editing?.id ?? 0)) : null;

/** Whether there is something to send. A message with files needs no text, also when it is edited. */
function hasContent(text: string, { editedLine }: TargetProps, hasAttachedFiles: boolean): boolean {
  const hasText = text.trim() !== '';
  if (editedLine === null) return hasText || hasAttachedFiles;

  // An edit can be saved only while its message exists.
  const line = existingLine(editedLine);
  return line !== null && (hasText || contentOf(line).files.length > 0);
}

interface KeyActions {
  /** Offers the key to the autocomplete list, and returns whether the list used it. */
  readonly handleInList: (event: KeyboardEvent) => boolean;
  readonly submit: () => void;
  /** Null while the user has typed something, so that Up moves the caret. */
  readonly editPrevious: ComposerProps['onEditPrevious'] | null;
}

function handleKey(event: FieldKeyEvent, { handleInList, submit, editPrevious }: KeyActions): void {
  if (isImeKey(event)) return;
  const field = event.currentTarget;
  if (handleInList(event) || formatByShortcut(event, field)) return event.preventDefault();

  const isPlainEnter = event.key === 'Enter' && !hasCommandKey(event);
  const lineBreak = isPlainEnter ? lineBreakInFence(field.value, field.selectionStart) : null;
  if (lineBreak !== null) {
    // The browser inserts a plain line break itself, and scrolls to it.
    if (lineBreak === '\n') return;
    event.preventDefault();
    replaceSelection(field, lineBreak);
  } else if (isSendKey(event)) {
    event.preventDefault();
    submit();
  } else if (event.key === 'Escape' && !event.shiftKey) {
    onEscape(event);
  } else if (event.key === 'ArrowUp' && !event.altKey && editPrevious !== null) {
    event.preventDefault();
    editPrevious(event);
  }
}

function isSendKey(event: KeyboardEvent): boolean {
  if (event.key !== 'Enter') return false;
  if (hasCommandKey(event)) return true;
  return !event.shiftKey && isHardwareKey(event);
}

/**
 * Closes the topmost line above the field, such as an edit or a reply. Without one, it moves the focus to the
 * messages, and leaves the event to the page, which marks the conversation as read.
 */
function onEscape(event: FieldKeyEvent): void {
  const field = event.currentTarget;
  const button = field.form?.querySelector<HTMLElement>('[data-closes]');
  if (!button) return field.closest('.conversation')?.querySelector<HTMLElement>('.scroller')?.focus();

  event.preventDefault();
  button.click();
}

/** The lines above the field that show the reply or the edit. Escape presses a button with `data-closes`. */
function TargetLines(props: ComposerProps): JSX.Element {
  const { quote, editing, editedLine } = props;
  const { onCancelReply, onDelete, onStopEditing, onResumeEdit } = props;
  const isEditedGone = editedLine !== 'loading' && existingLine(editedLine) === null;

  return (
    <>
      {quote !== null && editing === null && (
        <div class="editing">
          <span class="for-readers">{say('replyingTo')}</span>
          <Quote line={quote} />
          <button type="button" data-closes onClick={onCancelReply}>
            {say('cancel')}
          </button>
        </div>
      )}
      {editing !== null && (
        <div class="editing">
          <span role="status">
            {say(isEditedGone ? 'editedMessageGone' : 'editingMessage')}
            {editedLine === 'loading' && ` ${say('loading')}`}
          </span>
          {existingLine(editedLine) !== null && (
            <ConfirmButton
              key={editing.id}
              question={say('deleteForAll')}
              yes={say('delete')}
              no={say('keepIt')}
              onYes={onDelete}
            >
              {say('deleteIt')}
            </ConfirmButton>
          )}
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
    </>
  );
}

interface ByteCounterProps {
  readonly bytesLeft: number;
  readonly text: string;
  readonly files: FileField | null;
  /** Empties the field. */
  readonly onClear: () => void;
}

/** Shows the remaining space. If the text is too long, it offers to attach it as a file. */
function ByteCounter({ bytesLeft, text, files, onClear }: ByteCounterProps): JSX.Element {
  const isTooLong = bytesLeft < 0;
  return (
    <p class={isTooLong ? 'room problem' : 'room'} role="status">
      {isTooLong ? say('tooLong', { n: -bytesLeft }) : say('bytesLeft', { n: bytesLeft })}{' '}
      {isTooLong && files !== null && (
        <button
          class="as-link"
          type="button"
          onClick={() => {
            files.onFiles([new File([text], 'message.txt', { type: 'text/plain' })]);
            onClear();
          }}
        >
          {say('attachAsFile')}
        </button>
      )}
    </p>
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

function replaceSelection(field: HTMLTextAreaElement | null, text: string): void {
  if (field !== null) typeInto(field, field.selectionStart, field.selectionEnd, text);
}

/** Resizes the field to fit its text. The style sheet sets the maximum height. */
function fitHeight(field: HTMLTextAreaElement | null): void {
  if (field === null) return;
  field.style.height = 'auto';
  field.style.height = `${field.scrollHeight + 2}px`;
}
