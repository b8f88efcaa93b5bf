/* Handles copying, keys and long presses in a list of messages, for both a conversation and a thread. */

import type { ConversationLine } from '../../../client/server-line.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { hasKeyboard } from '../ui/elements.tsx';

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
  const rows = [...event.currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')].filter(
    (row) => selection?.containsNode(row, true) === true,
  );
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

  // From the list itself, Up goes to the newest message, and Down is left to scrolling.
  if (row === null && key === 'ArrowDown') return;
  const rows = [...currentTarget.querySelectorAll<HTMLElement>('.message[data-id]')];
  const step = key === 'ArrowUp' ? -1 : 1;
  const next = row === null ? rows.at(-1) : rows[rows.indexOf(row) + step];
  if (next === undefined) return;

  event.preventDefault();
  next.focus();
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
