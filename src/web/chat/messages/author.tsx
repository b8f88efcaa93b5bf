/* The line above a message with its author and time, and the card that a click on the author opens. */

import type { JSX } from 'preact';
import { useContext } from 'preact/hooks';
import type { Person } from '../../../client/people.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { statusText } from '../account/schedules.tsx';
import { formatDateTime, formatTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf } from '../model/conversation.ts';
import { isGuestUser } from '../model/guests.ts';
import { accountLabel } from '../model/roles.ts';
import { pauseText } from '../model/schedules.ts';
import { Popup } from '../ui/dialog-parts.tsx';
import { Avatar } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { GuestMark } from '../ui/person-mark.tsx';
import { MessageActionsContext } from './message-actions.ts';

interface MessageHeaderProps {
  readonly line: ConversationLine;
  /** If false, only screen readers get the header. */
  readonly isShown: boolean;
}

/** The author, their status and the time of a message. */
export function MessageHeader({ line, isShown }: MessageHeaderProps): JSX.Element {
  const { from, time } = line;
  const { shown, isBot } = useContext(NamesContext);
  const { people, onAuthor } = useContext(MessageActionsContext);
  const status = isShown ? people.get(keyOf(from))?.status : '';

  return (
    <p class={isShown ? 'head' : 'for-readers'}>
      <button
        class={line.isAuthorGone ? 'author soft' : 'author'}
        type="button"
        title={from}
        disabled={line.isAuthorGone}
        // Not a tab stop, because the member list leads to the same people.
        tabIndex={-1}
        onClick={({ currentTarget }) => onAuthor(line, currentTarget)}
      >
        {shown(from)}
        {isBot(from) && <span class="bot">{say('bot')}</span>}
        {!line.isAuthorGone && <GuestMark people={people} name={from} />}
      </button>{' '}
      {status && (
        <span class="author-status" title={status}>
          <bdi>{status}</bdi>
        </span>
      )}{' '}
      <time dateTime={time} title={formatDateTime(time)}>
        {formatTime(time)}
      </time>
    </p>
  );
}

/** A person's account name, role, away message and status, in one line. */
export const aboutPerson = (person: Person): string =>
  [
    say('accountIs', { name: person.name }),
    accountLabel(person),
    pauseText(person),
    ...(person.isDeactivated ? [] : [person.away && say('awayAs', { why: person.away }), statusText(person)]),
  ]
    .filter(Boolean)
    .join(' · ');

interface AuthorCardProps {
  readonly name: string;
  readonly anchor: Element;
  readonly state: ChatState;
  readonly onClose: () => void;
}

/** The popup that shows who an author is, with a link to the direct conversation. */
export function AuthorCard({ name, anchor, state, onClose }: AuthorCardProps): JSX.Element {
  const shown = useContext(NamesContext).shown(name);
  const person = state.people.get(keyOf(name));
  // A guest has no profile of an author who has left their rooms, and cannot write to them.
  const mayWrite = person !== undefined || !isGuestUser(state);

  return (
    <Popup label={say('aboutPerson', { name: shown })} anchor={anchor} onClose={onClose}>
      <div class="author-card portrait">
        <Avatar name={name} shown={shown} presence={state.online.has(keyOf(name)) ? 'online' : 'offline'} />
        <div>
          <h2 dir="auto">{shown}</h2>
          <p class="soft" dir="auto">
            {person && aboutPerson(person)}
          </p>
          {mayWrite && (
            <a href={conversationAddress(name)} onClick={onClose}>
              {say('Write a direct message')}
            </a>
          )}
        </div>
      </div>
    </Popup>
  );
}
