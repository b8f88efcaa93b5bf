import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { isGuest } from '../model/guests.ts';
import { type KnownNames } from '../model/names.ts';
import { personMark } from '../model/roles.ts';

interface PersonMarkProps {
  readonly people: ChatState['people'];
  readonly name: string;
}

/** The badge after the name of a bot, a guest or a deactivated account. Colleagues and rooms have none. */
export function PersonMark({ people, name }: PersonMarkProps): JSX.Element | null {
  const mark = personMark(people.get(keyOf(name)));
  return mark === '' ? null : (
    <span class={`person-mark ${isGuest(people, name) ? 'guest' : ''}`}> {mark}</span>
  );
}

/** The badge after the name of a guest. With `rooms`, a room that has guests gets one too. */
export function GuestMark({
  people,
  rooms,
  name,
}: PersonMarkProps & Partial<KnownNames>): JSX.Element | null {
  const hasGuests = rooms?.get(keyOf(name))?.guests !== undefined;
  if (!hasGuests && !isGuest(people, name)) return null;
  return <span class="person-mark guest"> {say(hasGuests ? 'guests' : 'guest')}</span>;
}
