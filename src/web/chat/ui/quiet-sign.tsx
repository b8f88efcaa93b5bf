import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ChatState } from '../model/chat-state.ts';
import { isSilenced } from '../model/schedules.ts';
import { say } from '../i18n/say.ts';
import { Icon } from './elements.tsx';

const MINUTE_MS = 60_000;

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
