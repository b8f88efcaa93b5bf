import type { JSX } from 'preact';
import { notifiedCount } from '../model/history.ts';
import type { Conversation } from '../model/conversation.ts';
import { say } from '../i18n/say.ts';
import { Icon } from './elements.tsx';

/** The lock icon after the name of a private room. */
export const Lock = (): JSX.Element => (
  <span class="lock" title={say('private')}>
    <Icon name="lock" />
    <span class="for-readers">, {say('private')}</span>
  </span>
);

/** The number of unread messages: coloured for mentions, grey for others. */
export function UnreadCount({ conversation }: { readonly conversation: Conversation }): JSX.Element | null {
  const mentions = notifiedCount(conversation);
  const { unread, notify } = conversation;
  if (unread === 0 || notify === 'none') return null;
  const shown = mentions > 0 ? mentions : unread;
  return (
    <span class={`count ${mentions > 0 ? 'alerts' : ''}`}>
      {shown >= 100 ? '99+' : shown}
      <span class="for-readers">
        {' '}
        {say(mentions > 0 && mentions < unread ? 'forYouCounted' : 'unreadCounted')}
      </span>
    </span>
  );
}
