/* The buttons that float over the messages of a conversation or a thread. */

import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import { Icon } from '../ui/elements.tsx';

interface UnreadButtonsProps {
  readonly onUnread: () => void;
  readonly onReadAll: () => void;
}

/** Offers to go to the unread messages that the user has skipped, or to mark them as read. */
export const UnreadButtons = ({ onUnread, onReadAll }: UnreadButtonsProps): JSX.Element => (
  <div class="to-end to-unread">
    <button type="button" onClick={onUnread}>
      <Icon name="up" />
      {say('firstNew')}
    </button>
    <button type="button" onClick={onReadAll}>
      {say('markRead')}
    </button>
  </div>
);

interface EndButtonProps {
  readonly label: string;
  readonly onClick: () => void;
}

export const EndButton = ({ label, onClick }: EndButtonProps): JSX.Element => (
  <button class="to-end" type="button" onClick={onClick}>
    <Icon name="down" />
    {label}
  </button>
);
