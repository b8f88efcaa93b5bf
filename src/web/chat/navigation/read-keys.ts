/* The keys that mark messages as read: Esc for the open conversation or Activity, and Shift+Esc for all. */

import { say } from '../i18n/say.ts';
import { ACTIVITY, parseRoute } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { isImeKey } from '../ui/elements.tsx';

/** Marks all conversations and Activity as read. */
export function markAllRead({ state, marks, activity }: ChatSession): void {
  for (const { name } of state.value.conversations.values()) marks.readAll(name);
  activity.readAll();
}

/** What Esc cancels in a composer: a reply, an edit, or a list of suggestions. */
const CANCELLABLE = '.composer :is(.editing:not([role=status]), textarea[aria-controls])';

/** Listens in the capture phase, before another handler has closed what the key was meant for. */
export const listenForReadKeys = (session: ChatSession): void =>
  addEventListener('keydown', (event) => onKey(event, session), { capture: true });

function onKey(event: KeyboardEvent, session: ChatSession): void {
  const { key, shiftKey, altKey, ctrlKey, metaKey, repeat, target } = event;
  // A key that is held down to close a dialog must not go on to mark the conversation behind it.
  if (key !== 'Escape' || altKey || ctrlKey || metaKey || repeat || isImeKey(event)) return;
  if (document.querySelector('dialog[open]') !== null) return;
  if (shiftKey) {
    // Chromium would open its task manager, and the composer would cancel an edit.
    event.preventDefault();
    event.stopPropagation();
    return markAllRead(session);
  }
  const clearsSearch = target instanceof HTMLInputElement && target.value !== '';
  if (clearsSearch || document.querySelector(CANCELLABLE) !== null) return;
  const closeThread = document.querySelector<HTMLElement>(
    `.thread button[aria-label="${say('closeReplies')}"]`,
  );
  // The thread's own list and composer handle the key themselves.
  if (target instanceof Element && target.closest('.thread :is(.scroller, textarea)') !== null) return;
  if (closeThread !== null) return closeThread.click();
  // Search results may cover the conversation.
  if (!document.querySelector('main .conversation')?.getClientRects().length) return;
  const route = parseRoute(location.hash);
  if (route === ACTIVITY) session.activity.readAll();
  else if (route.conversation !== null) session.marks.readAll(route.conversation);
}
