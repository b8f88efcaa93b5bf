/* Opens the menu of a row in the sidebar. The list handles the events of all its rows, and has one menu. */

import type { ComponentProps } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { findInOrder, focusFirst } from '../ui/focus.ts';

const LONG_PRESS_MS = 500;

interface OpenRowMenu {
  /** The name of the conversation. */
  readonly name: string;
  readonly anchor: Element;
}

interface RowMenu {
  readonly open: OpenRowMenu | null;
  readonly close: () => void;
  /** The event handlers of the list. */
  readonly handlers: ComponentProps<'div'>;
}

/** The menu opens with a row's button, a right click, a long press, the context-menu key, or Shift+F10. */
export function useRowMenu(): RowMenu {
  const [open, setOpen] = useState<OpenRowMenu | null>(null);

  // The focus returns to the row. If that has moved to another section or is gone, its neighbor takes the
  // focus, so that the user continues from the same place in the list.
  const linksNearby = useRef<readonly HTMLElement[]>([]);
  useLayoutEffect(() => {
    if (open !== null) return;
    focusFirst(linksNearby.current, { preventScroll: true });
    linksNearby.current = [];
  }, [open]);

  /** Opens the menu of the row in which an event began. Returns whether it began in one. */
  const openAt = ({ target }: Event): boolean => {
    const row = (target as Element).closest<HTMLElement>('[data-name]');
    const name = row?.dataset['name'];
    if (row === null || name === undefined) return false;

    const links = findInOrder(document.body, '.sidebar .list a.entry');
    const index = links.findIndex((link) => row.contains(link));
    linksNearby.current = [...links.slice(index), ...links.slice(0, index).toReversed()];
    setOpen({ name, anchor: row.querySelector('.row-menu') ?? row });
    return true;
  };

  // Android reports a long press as `contextmenu`, but not every browser does. A swipe cancels the pointer.
  const press = useRef<ReturnType<typeof setTimeout>>(undefined);
  const endPress = (): void => clearTimeout(press.current);

  const handlers: RowMenu['handlers'] = {
    onClick: (event) => {
      if ((event.target as Element).closest('.row-menu') !== null) openAt(event);
    },
    // With Shift, a right click opens the browser's own menu for the link.
    onContextMenu: (event) => {
      endPress();
      if (!event.shiftKey && openAt(event)) event.preventDefault();
    },
    // Browsers on macOS fire no `contextmenu` for these keys.
    onKeyDown: (event) => {
      const isMenuKey = event.key === 'ContextMenu' || (event.key === 'F10' && event.shiftKey);
      if (isMenuKey && openAt(event)) event.preventDefault();
    },
    onPointerDown: (event) => {
      endPress();
      if (event.pointerType === 'touch') press.current = setTimeout(() => openAt(event), LONG_PRESS_MS);
    },
    onPointerUp: endPress,
    onPointerCancel: endPress,
    // Lifting the finger must not tap the item that has appeared under it.
    onTouchEnd: (event) => {
      if (open !== null && event.cancelable) event.preventDefault();
    },
  };
  return { open, close: () => setOpen(null), handlers };
}
