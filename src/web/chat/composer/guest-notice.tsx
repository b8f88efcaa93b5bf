/* The line that tells members, before they write, that guests will read it. */

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isDirectOrGroup, isRoom, keyOf } from '../model/conversation.ts';
import { expectedReaders, guestsAmong, isGuest, isGuestUser } from '../model/guests.ts';
import { shownName } from '../model/names.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useStore } from '../session/store.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { Icon } from '../ui/elements.tsx';

interface GuestNoticeProps {
  /** A conversation, or the people of a group conversation that does not exist yet. */
  readonly to: readonly string[];
  readonly session: ChatSession;
  /**
   * Whether there is a text to send. The line then also appears while the page does not know the readers.
   * Otherwise it would flash at every page load.
   */
  readonly isWriting: boolean;
  readonly id?: string;
}

export function GuestNotice({ to, session, isWriting, id }: GuestNoticeProps): JSX.Element | null {
  const state = useStore(session.state);
  const count = guestsAmong(state, to);

  // A name that still has no profile after its lookup is nobody's.
  const [lookedUp, setLookedUp] = useState('');
  useAsyncEffect([to.join(), count, state.isLoaded], async (isCurrent) => {
    if (count !== null || !state.isLoaded) return;
    const missing = to.filter((name) => !state.people.has(keyOf(name)));
    await Promise.all(missing.map((name) => session.people.refresh(name)));
    if (isCurrent()) setLookedUp(to.join());
  });

  const isChecking = count === null && isWriting && lookedUp !== to.join();
  if (isGuestUser(state) || (!count && !isChecking)) return null;
  return (
    <p id={id} class="guest-notice">
      <Icon name="info" />
      <span>{count === null ? say('checkingForGuests') : noticeText(state, to, count)}</span>
    </p>
  );
}

function noticeText(state: ChatState, to: readonly string[], n: number): string {
  const [first = ''] = to;
  if (isRoom(first)) {
    const expected = expectedReaders(state.rooms.get(keyOf(first)));
    const present = say(isDirectOrGroup(state, first) ? 'guestsInGroup' : 'guestsInRoom', {
      n: n - expected,
    });
    return [n > expected && present, expected > 0 && say('guestsExpected')].filter(Boolean).join(' ');
  }

  const guests = to.filter((name) => isGuest(state.people, name));
  return say('areGuests', { n, names: formatList(guests.map((name) => shownName(state.people, name))) });
}
