/* The behavior that all modal dialogs share: opening, closing, the focus, and a log for screen readers. */

import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { addLog } from './announce.ts';

/** An event on the backdrop has the dialog itself as its target. */
const isDialog = (target: Element): boolean => target instanceof HTMLDialogElement;

/**
 * Shows a `<dialog>` as a modal, and calls `onClose` as soon as it closes. The browser's `close` event comes
 * a frame later. By then the user may have opened the next dialog, which it would close.
 * @param isBackdrop whether a click on this element closes the dialog.
 */
export function useModal(onClose: () => void, isBackdrop = isDialog): RefObject<HTMLDialogElement | null> {
  const element = useRef<HTMLDialogElement>(null);
  const latestOnClose = useRef(onClose);
  latestOnClose.current = onClose;

  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog === null) return undefined;

    dialog.showModal();
    const observer = new MutationObserver(() => latestOnClose.current());
    observer.observe(dialog, { attributeFilter: ['open'] });
    closeOnBackdropClick(dialog, isBackdrop);
    const removeLog = addLog(dialog);

    return () => {
      // The browser returns the focus to the opener only if the dialog is closed before it is removed.
      observer.disconnect();
      dialog.close();
      removeLog();
      queueMicrotask(restoreCaret);
    };
  }, []);
  return element;
}

/**
 * Gives the focused text field its caret back. If a dialog is removed with the caret in it, Chromium returns
 * only the focus, and the field ignores every key. Focusing a field anew puts the caret where it was.
 */
function restoreCaret(): void {
  const field = document.activeElement;
  if (!(field instanceof HTMLInputElement || field instanceof HTMLTextAreaElement)) return;

  field.blur();
  field.focus({ preventScroll: true });
}

/**
 * Closes a dialog on a click that both begins and ends on its backdrop. The target of `click` cannot tell,
 * because after a drag, as when selecting text, it is the common ancestor of the two ends.
 */
function closeOnBackdropClick(dialog: HTMLDialogElement, isBackdrop: (target: Element) => boolean): void {
  const isOnBackdrop = ({ target }: Event): boolean => target instanceof Element && isBackdrop(target);

  let staysOnBackdrop = false;
  dialog.addEventListener('pointerdown', (event) => {
    staysOnBackdrop = isOnBackdrop(event);
  });
  dialog.addEventListener('pointerup', (event) => {
    staysOnBackdrop &&= isOnBackdrop(event);
  });
  dialog.addEventListener('click', (event) => {
    if (staysOnBackdrop && isOnBackdrop(event)) dialog.close();
  });
}
