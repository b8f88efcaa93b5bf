/* The keys that mark messages as read: Esc for the open conversation or Activity, and Shift+Esc for all. */

import { unreadEntries } from '../model/activity.ts';
import type { ChatState } from '../model/chat-state.ts';
import { ACTIVITY, parseRoute } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { waitForLists, waitForState, type Wait } from '../session/waits.ts';
import { isImeKey } from '../ui/elements.tsx';

/** Whether `markAllRead` would change anything. It also reads muted conversations. */
export const hasAnythingUnread = (state: ChatState): boolean =>
  [...state.conversations.values()].some(({ unread }) => unread > 0) ||
  [...state.rooms.values()].some(({ isUnopened }) => isUnopened) ||
  unreadEntries(state).length > 0;

/** Marks all conversations and Activity as read. */
export function markAllRead(session: ChatSession): void {
  onceLoaded(waitForLists(session), () => {
    for (const { name } of session.state.value.conversations.values()) session.marks.readAll(name);
  });
  markActivityRead(session);
}

function markActivityRead(session: ChatSession): void {
  const entries = waitForState(session, ({ activity }) => activity !== null);
  onceLoaded(entries, () => session.activity.readAll());
}

/** Just after a reload, the page does not know yet what is unread. */
function onceLoaded(wait: Wait, markRead: () => void): void {
  if (wait === null) markRead();
  else void wait.then(markRead);
}

/** Installs the keys. Handlers on elements run first, and call `preventDefault` if they have used the key. */
export const listenForReadKeys = (session: ChatSession): void =>
  addEventListener('keydown', (event) => onKey(event, session));

function onKey(event: KeyboardEvent, session: ChatSession): void {
  if (!isUnusedEscape(event) || session.state.value.account === null) return;

  if (event.shiftKey) {
    // Chromium would open its task manager.
    event.preventDefault();
    return markAllRead(session);
  }

  if (handlesEscapeItself(event.target)) return;

  // Esc first closes what is open: a reply or an edit, and then a thread, which has its own entry in the
  // browser's history.
  const cancelButton = document.querySelector<HTMLElement>('.composer [data-closes]');
  if (cancelButton !== null) return cancelButton.click();
  if (document.querySelector('.conversation.thread') !== null) return history.back();

  // Search results may cover the conversation.
  const isConversationShown = Boolean(document.querySelector('main .conversation')?.getClientRects().length);
  if (!isConversationShown) return;

  const route = parseRoute(location.hash);
  const name = route.conversation;
  if (route === ACTIVITY) markActivityRead(session);
  else if (name !== null) onceLoaded(waitForLists(session), () => session.marks.readAll(name));
}

/** Whether this is Esc or Shift+Esc, and neither an element nor a dialog has a use for it. */
function isUnusedEscape(event: KeyboardEvent): boolean {
  const { key, altKey, ctrlKey, metaKey, repeat } = event;
  if (key !== 'Escape' || altKey || ctrlKey || metaKey || isImeKey(event)) return false;

  // A key that is held down to close a dialog must not go on to mark the conversation behind it.
  if (repeat) return false;
  return !event.defaultPrevented && document.querySelector('dialog[open]') === null;
}

/** The browser clears a search field, and a thread's list and composer handle the key themselves. */
function handlesEscapeItself(target: EventTarget | null): boolean {
  if (target instanceof HTMLInputElement && target.type === 'search' && target.value !== '') return true;
  return target instanceof Element && target.closest('.thread :is(.scroller, textarea)') !== null;
}
