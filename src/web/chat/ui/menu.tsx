/* The parts that all popup menus share. */

import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { copyText } from './clipboard.ts';
import { Popup, moveInGrid } from './dialog-parts.tsx';
import { Icon, type IconName } from './elements.tsx';

/** How long a confirmation such as "Copied" is shown before the menu closes. */
const CONFIRMATION_MS = 700;

interface MenuProps {
  readonly label: string;
  readonly anchor: Element;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A popup with items, among which the arrow keys move. */
export const Menu = ({ children, ...popup }: MenuProps): JSX.Element => (
  <Popup {...popup}>
    {/* Windows opens the browser's menu when the context-menu key is released, which is after this opened. */}
    <div class="menu" onKeyDown={moveInGrid} onContextMenu={(event) => event.preventDefault()}>
      {children}
    </div>
  </Popup>
);

interface ItemProps {
  readonly icon: IconName;
  readonly label: string;
  readonly onClick: () => void;
}

export const Item = ({ icon, label, onClick }: ItemProps): JSX.Element => (
  <button class="item" type="button" onClick={onClick}>
    <Icon name={icon} />
    {label}
  </button>
);

interface MenuNotice {
  /** The text for the menu's last line. */
  readonly notice: string;
  /** Copies a text, confirms that, and closes the menu. If the browser refuses, the menu says so instead. */
  readonly copy: (confirmation: string, text: string) => void;
}

/** For the items whose effect cannot be seen on the page. */
export function useMenuNotice(onClose: () => void): MenuNotice {
  const [confirmation, setConfirmation] = useState('');
  const [problem, setProblem] = useState('');
  useEffect(() => {
    if (confirmation === '') return undefined;
    const timer = setTimeout(onClose, CONFIRMATION_MS);
    return () => clearTimeout(timer);
  }, [confirmation]);

  const copy = (copied: string, text: string): void =>
    void copyText(text).then((isDone) => (isDone ? setConfirmation(copied) : setProblem(say('cannotCopy'))));
  return { notice: confirmation || problem, copy };
}
