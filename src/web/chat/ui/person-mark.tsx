import type { JSX } from 'preact';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { personMark } from '../model/roles.ts';

interface PersonMarkProps {
  readonly people: ChatState['people'];
  readonly name: string;
}

/** The badge after the name of a bot or a deactivated account. Colleagues and rooms have none. */
export function PersonMark({ people, name }: PersonMarkProps): JSX.Element | null {
  const mark = personMark(people.get(keyOf(name)));
  return mark === '' ? null : <span class="person-mark"> {mark}</span>;
}
