/* Handles copying, keys and long presses in a list of messages, for both a conversation and a thread. */

import type { ConversationLine } from '../../../client/server-line.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { hasKeyboard } from '../ui/elements.tsx';
import { precedes } from '../ui/focus.ts';

/**
 * Copies a selection of several messages with their authors and times. A selection within one message is left
 * to the browser.
 * @param me the user's display name.
 */
export function copyMessages(
  event: ClipboardEvent & { readonly currentTarget: HTMLElement },
  me: string,
): void {
  const selection = getSelection();
  const rows = rowsIn(event.currentTarget).filter((row) => selection?.containsNode(row, true) === true);
  if (rows.length < 2) return;

  const texts = rows.map((row) => rowAsText(row, me));
  event.clipboardData?.setData('text/plain', texts.join('\n'));
  event.preventDefault();
}

/** Returns `[time] author: text` for a row. A file or a picture is represented by its name. */
function rowAsText(row: HTMLElement, me: string): string {
  const time = formatDateTime(row.querySelector('time')?.dateTime ?? '');
  const author = row.querySelector('.author:not(.quote *)')?.firstChild?.textContent ?? me;
  const contents = [...row.querySelectorAll<HTMLElement>('.text, .file .name, .picture img')].map((part) =>
    part instanceof HTMLImageElement ? (part.closest('button')?.title ?? part.alt) : part.innerText,
  );
  return `[${time}] ${author}: ${contents.join('\n')}`;
}

/** Returns the message row that contains an event's target. */
const rowOf = (target: EventTarget | null): HTMLElement | null =>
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

  // The user may have scrolled away from the focused message.
  const rows = rowsIn(currentTarget);
  const step = key === 'ArrowUp' ? -1 : 1;
  const next = row !== null && isOnScreen(row) ? rows[rows.indexOf(row) + step] : startRow(currentTarget);
  if (next === undefined) return;

  event.preventDefault();
  next.focus();
}

/** Returns the rendered messages of a list, oldest first. */
export const rowsIn = (list: Element): HTMLElement[] => [
  ...list.querySelectorAll<HTMLElement>('.message[data-id]'),
];

/** Whether a part of a row is within the visible part of its list. */
export function isOnScreen(row: Element): boolean {
  const list = row.closest('.scroller')?.getBoundingClientRect();
  const { top, bottom } = row.getBoundingClientRect();
  return list !== undefined && bottom > list.top && top < list.bottom;
}

/** The ID of the message that a link led to, by list, until the arrow keys have started there. */
const linkedIds = new WeakMap<Element, string | undefined>();
/** The first unread messages at which the arrow keys have already started. */
const usedStarts = new WeakSet<Element>();

/** Makes the arrow keys start at this row, to which a link has led. */
export function startArrowKeysAt(row: Element): void {
  const list = row.closest('.scroller');
  if (list !== null) linkedIds.set(list, rowOf(row)?.dataset['id']);
}

/**
 * Returns the message at which the arrow keys enter a list: the linked one, the first unread one, or else the
 * last visible one. It is always on the screen, because a jump would pass messages and mark them as read.
 */
function startRow(list: HTMLElement): HTMLElement | undefined {
  const visible = rowsIn(list).filter(isOnScreen);

  const linked = visible.find((row) => row.dataset['id'] === linkedIds.get(list));
  linkedIds.delete(list);
  if (linked !== undefined) return linked;

  // The divider "New" stays after the user has caught up, so it counts once, and not after they have written.
  const divider = list.querySelector('.day.unread');
  const unread = divider === null ? [] : rowsIn(list).filter((row) => precedes(divider, row));
  const [first] = unread;
  const isCaughtUp = first === undefined || usedStarts.has(first) || unread.some((row) => row.matches('.me'));
  if (isCaughtUp || !visible.includes(first)) return visible.at(-1);

  usedStarts.add(first);
  return first;
}

/** Opens the menu of the message in a row, unless the message was deleted. */
export function openRowMenu(
  row: HTMLElement,
  lines: readonly ConversationLine[],
  onMenu: (line: ConversationLine, anchor: Element) => void,
): void {
  const line = lines.find(({ id }) => id === Number(row.dataset['id']));
  if (line !== undefined && line.kind !== 'deleted') onMenu(line, row.querySelector('.body') ?? row);
}

/**
 * Handles `contextmenu`. A long press on a touch screen opens the message's menu. With a mouse, the browser's
 * own menu opens.
 */
export function onLongPress(event: MouseEvent, openMenu: (row: HTMLElement) => void): void {
  const row = hasKeyboard() ? null : rowOf(event.target);
  if (row === null || getSelection()?.isCollapsed !== true) return;
  event.preventDefault();
  openMenu(row);
}
