/*
 * The menu of a message.
 * To add a button, follow "Copy text" below. Write its label in English with `say`. The icons are in
 * `ui/elements.tsx`. To send a protocol line, use `onCommand` here, which shows refusals, and
 * `session.command` elsewhere. Logic that needs no browser goes in `model`. To find another component, look
 * up one of its texts in `i18n/en.ts`, and search for the key.
 */
import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import type { Reaction } from '../../../client/messages.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say, locale } from '../i18n/say.ts';
import { hasReacted, lineAddress, messageAddress } from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { forwardedFiles, forwardedText } from '../model/forward.ts';
import type { Refused } from '../model/outgoing.ts';
import type { ChatSession } from '../session/chat-session.ts';
import type { RecentEmoji } from '../session/device-storage.ts';
import { ConfirmButton, Popup, moveInGrid } from '../ui/dialog-parts.tsx';
import { Dialog, Icon, type IconName } from '../ui/elements.tsx';
import type { PinnedProps } from './conversation-view.tsx';
import { NamesContext, Text, shortTime } from './text.tsx';

const MAX_EMOJI = 6;

interface MessageMenuProps {
  readonly line: ConversationLine;
  readonly anchor: Element;
  readonly isMine: boolean;
  /** Whether the user may delete this message, as its author or as a room operator. */
  readonly mayDelete: boolean;
  readonly me: string;
  readonly recentEmoji: RecentEmoji;
  readonly reactions: readonly Reaction[];
  /** Whether the message is pinned; null if the user may not pin messages here. */
  readonly pin: 'pinned' | 'not-pinned' | null;

  readonly onReact: (emoji: string) => void;
  readonly onPickEmoji: () => void;
  /** Starts a reply; null if the user may not write here. */
  readonly onReply: (() => void) | null;
  /** Opens the thread that this reply belongs to; null if the message is not a reply, or the thread is already open. */
  readonly onThread: (() => void) | null;
  readonly onEdit: (() => void) | null;
  readonly onForward: () => void;
  readonly onDelete: () => void;
  readonly session: ChatSession;
  /** Marks the message as unread; null if the cluster does not support that. */
  readonly onUnread: (() => void) | null;
  /** Sends a line of the pipe protocol, and shows any refusal. */
  readonly onCommand: (line: string) => void;
  readonly onClose: () => void;
}

/** The popup menu with all actions for a message. */
export function MessageMenu(props: MessageMenuProps): JSX.Element {
  const { line, anchor, isMine, mayDelete, me, recentEmoji, reactions, pin, onReact, onPickEmoji } = props;
  const { onReply, onThread, onEdit, onForward, onDelete, onUnread, onCommand, session, onClose } = props;
  const hasRepliesAndReactions = supports(session.state.value, 'repliesAndReactions');
  const [notice, setNotice] = useState('');
  const copy = (confirmation: string, text: string): void => {
    void copyText(text).then((isDone) => {
      setNotice(isDone ? confirmation : say('cannotCopy'));
      if (isDone) setTimeout(onClose, 700);
    });
  };
  /** Saves the message to the user's notes, which are their conversation with themselves. */
  const save = (): void => {
    if (notice === say('savedToNotes')) return;
    const state = session.state.value;
    const quote = forwardedText(state, line, { to: me, comment: '', origin: location.origin });
    for (const text of [quote, ...forwardedFiles(state, line, location.origin)])
      session.send({ to: me, text, about: 0 });
    setNotice(say('savedToNotes'));
    setTimeout(onClose, 700);
  };
  /** Returns a click handler that closes the menu and then runs the action. */
  const closeAndRun = (action: () => void) => (): void => {
    onClose();
    // Waits until the popup has released the focus.
    setTimeout(action);
  };
  const ownReactions = new Set(reactions.filter((one) => hasReacted(one, me)).map(({ emoji }) => emoji));
  return (
    <Popup label={say('whatToDo')} anchor={anchor} onClose={onClose}>
      <div class="menu" onKeyDown={moveInGrid}>
        {hasRepliesAndReactions && (
          <div class="quick" role="group" aria-label={say('react')}>
            {recentEmoji.last.slice(0, MAX_EMOJI).map((emoji) => (
              <button
                key={emoji}
                type="button"
                aria-pressed={ownReactions.has(emoji)}
                onClick={closeAndRun(() => onReact(emoji))}
              >
                {emoji}
              </button>
            ))}
            <button type="button" title={say('otherEmoji')} onClick={closeAndRun(onPickEmoji)}>
              <Icon name="plus" />
              <span class="for-readers">{say('otherEmoji')}</span>
            </button>
          </div>
        )}
        {hasRepliesAndReactions && onReply !== null && (
          <Item icon="answer" label={say('reply')} onClick={closeAndRun(onReply)} />
        )}
        {onThread !== null && (
          <Item icon="list" label={say('showAllReplies')} onClick={closeAndRun(onThread)} />
        )}
        <Item icon="copy" label={say('copyText')} onClick={() => copy(say('copied'), line.text)} />
        {hasRepliesAndReactions && (
          <>
            {' '}
            <Item
              icon="link"
              label={say('copyLink')}
              onClick={() => copy(say('linkCopied'), location.origin + messageAddress(line.id))}
            />{' '}
            <Item icon="forward" label={say('forward')} onClick={onForward} />
            <Item icon="bookmark" label={say('saveToNotes')} onClick={save} />
          </>
        )}
        {pin !== null && (
          <Item
            icon="pin"
            label={say(pin === 'pinned' ? 'unpin' : 'pin')}
            onClick={closeAndRun(() => onCommand(`${pin === 'pinned' ? 'unpin' : 'pin'}|${line.id}`))}
          />
        )}
        {onUnread !== null && (
          <Item icon="unread" label={say('markUnread')} onClick={closeAndRun(onUnread)} />
        )}
        {isMine && onEdit !== null && <Item icon="edit" label={say('edit')} onClick={closeAndRun(onEdit)} />}
        {mayDelete && (
          <ConfirmButton
            variant="item danger"
            question={say('deleteForAll')}
            yes={say('delete')}
            no={say('keepIt')}
            onYes={closeAndRun(onDelete)}
          >
            <Icon name="bin" />
            {say('delete')}
          </ConfirmButton>
        )}
        <p class="soft" role="status">
          {notice}
        </p>
      </div>
    </Popup>
  );
}

interface ItemProps {
  readonly icon: IconName;
  readonly label: string;
  readonly onClick: () => void;
}

const Item = ({ icon, label, onClick }: ItemProps): JSX.Element => (
  <button class="item" type="button" onClick={onClick}>
    <Icon name={icon} />
    {label}
  </button>
);

/** Copies a text. The Clipboard API needs HTTPS or localhost, so this falls back to `execCommand`. */
async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const field = document.createElement('textarea');
    field.value = text;
    // An open modal dialog traps the focus, so the field must be inside it.
    (document.querySelector('dialog[open]') ?? document.body).append(field);
    field.select();
    const isDone = document.execCommand('copy');
    field.remove();
    return isDone;
  }
}

const DATE_TIME = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });

/**
 * Copies a selection of several messages with their authors and times. A selection within one message is left to the browser.
 * @param me the user's display name.
 */
export function copyMessages(
  event: ClipboardEvent & { readonly currentTarget: HTMLElement },
  me: string,
): void {
  const selection = getSelection();
  const rows = [...event.currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')].filter(
    (row) => selection?.containsNode(row, true) === true,
  );
  if (rows.length < 2) return;
  const texts = rows.map((row) => {
    const time = DATE_TIME.format(new Date(row.querySelector('time')?.dateTime ?? ''));
    const author = row.querySelector('.author:not(.quote *)')?.firstChild?.textContent ?? me;
    const contents = [...row.querySelectorAll<HTMLElement>('.text, .file .name, .picture img')].map((part) =>
      part instanceof HTMLImageElement ? (part.closest('button')?.title ?? part.alt) : part.innerText,
    );
    return `[${time}] ${author}: ${contents.join('\n')}`;
  });
  event.clipboardData?.setData('text/plain', texts.join('\n'));
  event.preventDefault();
}

/** Returns the message row that contains an event's target. */
export const rowOf = (target: EventTarget | null): HTMLElement | null =>
  target instanceof Element ? target.closest<HTMLElement>('.message[data-id]') : null;

/** Moves between messages with the arrow keys. Enter opens a message's menu. */
export function moveAmongMessages(
  event: KeyboardEvent & { readonly currentTarget: HTMLElement },
  onMenu: (row: HTMLElement) => void,
): void {
  const { key, target, currentTarget } = event;
  const row = rowOf(target);
  // A focused link or button in the message handles its own keys.
  if (target !== row && target !== currentTarget) return;
  if (row !== null && (key === 'Enter' || key === 'ContextMenu')) {
    event.preventDefault();
    return onMenu(row);
  }
  if (key === 'Escape') currentTarget.closest('.conversation')?.querySelector('textarea')?.focus();
  if (key !== 'ArrowUp' && key !== 'ArrowDown') return;
  const rows = [...currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')];
  const next = row === null ? rows.at(-1) : rows[rows.indexOf(row) + (key === 'ArrowUp' ? -1 : 1)];
  if (next === undefined || (row === null && key === 'ArrowDown')) return;
  event.preventDefault();
  next.focus();
}

/** The dialog that lists all pinned messages of a conversation. */
export function PinnedList({
  pins,
  onUnpin,
  onClose,
}: PinnedProps & { readonly onClose: () => void }): JSX.Element {
  const { shown } = useContext(NamesContext);
  return (
    <Dialog title={say('pinned')} onClose={onClose}>
      <ul class="pins">
        {pins.toReversed().map((line) => (
          <li key={line.id}>
            <p class="soft">
              <strong>{shown(line.from)}</strong> {shortTime(line.time)}
            </p>
            <Text text={line.text} from={line.from} />
            <p class="actions">
              <a href={lineAddress(line.conversation, line.id)} onClick={onClose}>
                {say('showWhereSaid')}
              </a>
              {onUnpin !== null && (
                <button type="button" onClick={() => onUnpin(line)}>
                  {say('unpin')}
                </button>
              )}
            </p>
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

/** The messages of a conversation that the cluster refused, with callbacks to retry, edit or discard them. */
export interface Refusals {
  readonly all: readonly Refused[];
  readonly onRetry: (message: Refused) => void;
  /** Puts the text back into the composer. */
  readonly onEdit: (message: Refused) => void;
  readonly onDismiss: (message: Refused) => void;
}

export function RefusedMessages({ refusals }: { readonly refusals: Refusals }): JSX.Element {
  const { all, onRetry, onEdit, onDismiss } = refusals;
  return (
    <>
      {all.map((message, index) => (
        <li key={`${index} ${message.text}`} class="message me first refused">
          <span class="gutter" />
          <div class="body">
            <Text text={message.text} />
            <p class="problem">
              {say(message.changes === undefined ? 'notSent' : 'notChanged', { why: message.why })}
            </p>
            <span class="actions">
              <button type="button" onClick={() => onRetry(message)}>
                {say('tryAgain')}
              </button>
              <button type="button" onClick={() => onEdit(message)}>
                {say('rewrite')}
              </button>
              <ConfirmButton
                variant=""
                question={say('throwAway')}
                yes={say('remove')}
                no={say('keepIt')}
                onYes={() => onDismiss(message)}
              >
                {say('remove')}
              </ConfirmButton>
            </span>
          </div>
        </li>
      ))}
    </>
  );
}
