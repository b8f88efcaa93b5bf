import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { Tab } from '../session/tab.ts';
import { Icon, IconButton } from '../ui/elements.tsx';

interface NotificationOfferProps {
  readonly tab: Tab;
  /** The name of the account. */
  readonly account: string;
}

/** The sidebar's line that offers notifications, until the user has turned them on or off in this browser. */
export function NotificationOffer({ tab, account }: NotificationOfferProps): JSX.Element | null {
  const { notifier, push } = tab;
  const [isAnswered, setIsAnswered] = useState(false);
  if (isAnswered || !notifier.isUndecided) return null;

  const choose = async (wanted: 'on' | 'off'): Promise<void> => {
    setIsAnswered(true);
    const isOn = (await notifier.toggle(wanted)) === 'on';
    // The same permission covers push notifications, if the operator has enabled them.
    if (isOn && (await push.state(account)) === 'off') await push.turnOn(account);
  };

  return (
    <div class="offer">
      <button class="entry room" type="button" onClick={() => void choose('on')}>
        <span class="sign">
          <Icon name="muted" />
        </span>
        {say('Enable notifications')}
      </button>
      <IconButton icon="close" label={say('No notifications')} onClick={() => void choose('off')} />
    </div>
  );
}
