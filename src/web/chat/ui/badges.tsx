/* The small indicators beside a name in the list of conversations. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { MINUTE_MS } from '../../../base/units.ts';
import type { Person } from '../../../client/people.ts';
import { locale, say } from '../i18n/say.ts';
import type { ChatState, UnreadTotals } from '../model/chat-state.ts';
import { isSilenced, pauseText } from '../model/schedules.ts';
import type { UnreadCounts } from '../model/unread.ts';
import { Icon } from './elements.tsx';

/** The lock icon after the name of a private room. */
export const Lock = (): JSX.Element => (
  <span class="lock" title={say('private')}>
    <Icon name="lock" />
    <span class="for-readers">, {say('private')}</span>
  </span>
);

/**
 * The number of unread messages. If some notify the user, such as mentions, it counts only those and is
 * a filled badge. In a room, `@` marks mentions and replies to the user.
 */
export function UnreadCount({ alerts, others, mentions }: UnreadCounts): JSX.Element | null {
  const count = alerts > 0 ? alerts : others;
  if (count === 0) return null;

  return (
    <span class={`count ${alerts > 0 ? 'alerts' : ''}`}>
      {mentions > 0 && <span aria-hidden="true">@ </span>}
      {count >= 100 ? '99+' : count}
      <span class="for-readers">
        {' '}
        {say(mentions === count ? 'forYouCounted' : 'unreadCounted')}
        {mentions > 0 && mentions < count && `, ${mentions} ${say('forYouCounted')}`}
      </span>
    </span>
  );
}

/** Puts `UnreadSign` into words; empty if nothing is unread. */
export function unreadText({ alerts, others }: UnreadTotals): string {
  if (alerts > 0) return say('newForYou', { n: alerts });
  return others > 0 ? say('moreUnread') : '';
}

/**
 * The sign on a button that leads to the covered list of conversations. Like the tab's title, it has the
 * exact number of messages that notify the user, or else a dot.
 */
export function UnreadSign(totals: UnreadTotals): JSX.Element | null {
  const { alerts } = totals;
  const text = unreadText(totals);
  if (text === '') return null;
  return (
    <span class={`unread-sign ${alerts > 0 ? 'alerts' : ''}`} role="img" aria-label={text}>
      {alerts > 0 && alerts.toLocaleString(locale)}
    </span>
  );
}

/** The moon icon after the name of another user whose notifications are paused. */
export function PausedSign({ person }: { readonly person: Person | undefined }): JSX.Element | null {
  const text = pauseText(person);
  if (text === '') return null;
  return (
    <span class="paused" title={text}>
      <Icon name="moon" />
      <span class="for-readers">, {text}</span>
    </span>
  );
}

/** The moon icon beside the user's name while notifications are paused. */
export function QuietSign({ state }: { readonly state: ChatState }): JSX.Element | null {
  // A counter that forces a render every minute, because the pause depends on the time.
  const [minute, setMinute] = useState(0);
  const mayChange = state.quietUntil !== '' || state.quietHours !== '';
  useEffect(() => {
    if (!mayChange) return undefined;
    const timer = setTimeout(() => setMinute(minute + 1), MINUTE_MS - (Date.now() % MINUTE_MS));
    return () => clearTimeout(timer);
  }, [minute, mayChange]);
  if (!isSilenced(state)) return null;
  return (
    <span title={say('quiet')}>
      <Icon name="moon" />
      <span class="for-readers">, {say('quiet')}</span>
    </span>
  );
}
