import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { nameFault } from '../../../chat/text/visible-text.ts';
import type { Room } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';
import { conversationName, shownName } from '../model/names.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { RefusedMessages, type Refusals } from '../view/message-menu.tsx';
import { say } from '../words/all.ts';

/** Replaces the composer in a read-only room. An earlier draft can still be copied. */
export function ReadOnlyNotice({
  room,
  draft,
}: {
  readonly room: Room;
  readonly draft: string;
}): JSX.Element {
  return (
    <div class="silence soft">
      <p role="status">{say(room.writes === 'nobody' ? 'archivedHere' : 'fewWriteHere')}</p>
      {draft !== '' && <ReadOnlyDraft text={draft} />}
    </div>
  );
}

const ReadOnlyDraft = ({ text }: { readonly text: string }): JSX.Element => (
  <label class="field">
    {say('typedHere')}
    <textarea readOnly rows={3} value={text} />
  </label>
);

interface JoinRoomProps {
  readonly name: string;
  readonly state: ChatState;
  readonly session: ChatSession;
  /** The user's refused messages and draft for this room. They can be read and copied without being a member. */
  readonly refusals: Refusals;
  readonly draft: string;
  /** Why the last attempt to join or create the room failed. */
  readonly problem: string;
  /** Sends the command that joins or creates the room. */
  readonly onEnter: (command: string) => void;
}

/** The view of a room that the user is not in, reached through a link or an invitation. If the room is unknown, the user can create it. */
export function JoinRoom(props: JoinRoomProps): JSX.Element {
  const { name, state, session, refusals, draft, problem, onEnter } = props;
  const [isListLoaded, setIsListLoaded] = useState(false);
  // Reloads the list of rooms, because this room may be newer.
  useEffect(() => void session.lists.load().then(() => setIsListLoaded(true)), [session, name]);
  const room = state.rooms.get(keyOf(name));
  const title = conversationName(state, name);
  const mayJoin = room?.rank !== 'banned' && (room?.entry === 'open' || room?.role === 'invited');
  const mayCreate = isListLoaded && room === undefined && problem === '' && nameFault(name.slice(1)) === null;
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (mayJoin) element.current?.querySelector('button')?.focus();
  }, [mayJoin]);
  const decline = (): void => {
    // The invitation stays in the list if this fails.
    void session.command(`leave|${name}`);
    location.hash = '';
  };
  return (
    <div class="doorstep" ref={element}>
      <p>
        {mayJoin
          ? room.role === 'invited' && room.invitedBy !== undefined
            ? say('invitedToBy', { name: shownName(state.people, room.invitedBy), room: title })
            : say(room.role === 'invited' ? 'invitedTo' : 'notInYet', { room: title })
          : room?.rank === 'banned'
            ? say('bannedFrom', { room: title })
            : say(isListLoaded ? 'noSuchRoom' : 'lookingFor', { room: title })}
      </p>
      {mayJoin && room.topic !== '' && <p dir="auto">{room.topic}</p>}
      <div class="buttons">
        {mayJoin && (
          <Button variant="primary" onClick={() => onEnter(`join|${name}`)}>
            {say('join', { room: title })}
          </Button>
        )}
        {room?.role === 'invited' && <Button onClick={decline}>{say('noThanks')}</Button>}
        {mayCreate && <Button onClick={() => onEnter(`create|${name}|all`)}>{say('createIt')}</Button>}
      </div>
      <p class="problem" role="alert">
        {problem}
      </p>
      <ol class="lines">
        <RefusedMessages refusals={refusals} />
      </ol>
      {draft !== '' && <ReadOnlyDraft text={draft} />}
    </div>
  );
}
