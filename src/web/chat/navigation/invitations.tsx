import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf } from '../model/conversation.ts';
import { conversationName, shownName } from '../model/names.ts';
import { Avatar } from '../ui/elements.tsx';

/** The open invitations, without those that the state `except` has too. */
export function Invitations({
  state,
  except,
}: {
  readonly state: ChatState;
  readonly except?: ChatState;
}): JSX.Element | null {
  const invitations = [...state.rooms.values()].filter(
    ({ name, role }) => role === 'invited' && except?.rooms.get(keyOf(name))?.role !== 'invited',
  );
  if (invitations.length === 0) return null;

  return (
    <ul class="invitations">
      {invitations.map(({ name, invitedBy }) => (
        <li key={name}>
          <a class="entry" href={`./${conversationAddress(name)}`}>
            <Avatar name={name} />
            <span class="about">
              <span class="name" title={conversationName(state, name)}>
                {conversationName(state, name)}
              </span>
              <span class="preview">
                {invitedBy === undefined
                  ? say('youAreInvited')
                  : say('invitedBy', { name: shownName(state.people, invitedBy) })}
              </span>
            </span>
          </a>
        </li>
      ))}
    </ul>
  );
}
