/*
 * The views of a room in which the user cannot write, because it is read-only, not joined yet, or unknown. A
 * room's `entry` says who may join. Its `role` says whether the user is a member or invited, and its `rank`
 * also shows a ban.
 */

import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { firstGraphemes } from '../../../chat/text/letters.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import type { Room } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { RefusedMessages, type Refusals } from '../messages/unsent-messages.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf } from '../model/conversation.ts';
import { conversationName, shownName } from '../model/names.ts';
import { findRoomByName, typedName } from '../model/room-name.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { Problem } from '../ui/elements.tsx';

/** Replaces the composer in a read-only room. An earlier draft can still be copied. */
export function ReadOnlyNotice({
  room,
  draft,
}: {
  readonly room: Room;
  readonly draft: string;
}): JSX.Element {
  return (
    <div class="read-only soft">
      <p role="status">{say(room.writes === 'nobody' ? 'archivedHere' : 'onlyOperatorsPost')}</p>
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

/**
 * Looks for the room that an address names, and redirects to it if the address is its display name.
 * @returns whether the list of rooms has been reloaded, which is needed because the room may be new.
 */
function useRoomLookup(typed: string, state: ChatState, session: ChatSession): boolean {
  const [isListLoaded, setIsListLoaded] = useState(false);
  useEffect(() => void session.lists.load().then(() => setIsListLoaded(true)), [session, typed]);
  const found = findRoomByName(state, typed);
  useLayoutEffect(() => {
    if (found !== undefined && keyOf(found) !== keyOf(typed)) location.replace(conversationAddress(found));
  }, [found, typed]);
  return isListLoaded && state.isLoaded;
}

interface RoomByDisplayNameProps {
  readonly typed: string;
  readonly state: ChatState;
  readonly session: ChatSession;
}

/** The view of an address such as `/#%23Büro`, until its room is found. */
export function RoomByDisplayName({ typed, state, session }: RoomByDisplayNameProps): JSX.Element {
  const isMissing = useRoomLookup(typed, state, session) && findRoomByName(state, typed) === undefined;
  // A display name has at most 64 characters, so a link cannot put a long text on the page.
  const room = `#${firstGraphemes(typedName(typed), 64)}`;
  return (
    <div class="placeholder">
      <p role="status">{say(isMissing ? 'noSuchRoom' : 'lookingFor', { room })}</p>
      <a href="#">{say('allConversations')}</a>
    </div>
  );
}

interface JoinRoomProps {
  readonly name: string;
  readonly state: ChatState;
  readonly session: ChatSession;
  /**
   * The user's refused messages and draft for this room. They can be read and copied without being a member.
   */
  readonly refusals: Refusals;
  readonly draft: string;
  /** Why the last attempt to join or create the room failed. */
  readonly problem: string;
  /** Sends the command that joins or creates the room. */
  readonly onEnter: (command: string) => void;
}

/**
 * The view of a room that the user is not in, reached through a link or an invitation. If the room is
 * unknown, the user can create it. The option `all` of `create` lets new members read its history.
 */
export function JoinRoom(props: JoinRoomProps): JSX.Element {
  const { name, state, session, refusals, draft, problem, onEnter } = props;
  const isListLoaded = useRoomLookup(name, state, session);
  const room = state.rooms.get(keyOf(name));
  const title = conversationName(state, name);
  const mayJoin = room?.rank !== 'banned' && (room?.entry === 'open' || room?.role === 'invited');
  const mayCreate = isListLoaded && room === undefined && problem === '' && nameFault(name.slice(1)) === null;
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (mayJoin) element.current?.querySelector('button')?.focus();
  }, [mayJoin]);
  const explanation = (): string => {
    if (room?.rank === 'banned') return say('bannedFrom', { room: title });
    if (!mayJoin) return say(isListLoaded ? 'noSuchRoom' : 'lookingFor', { room: title });
    if (room.role !== 'invited') return say('notInYet', { room: title });
    if (room.invitedBy === undefined) return say('invitedTo', { room: title });
    return say('invitedToBy', { name: shownName(state.people, room.invitedBy), room: title });
  };
  const decline = (): void => {
    // `leave` declines an invitation. If that fails, the invitation stays in the list.
    void session.command(`leave|${name}`);
    location.hash = '';
  };
  return (
    <div class="join-prompt" ref={element}>
      <p>{explanation()}</p>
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
      <Problem text={problem} />
      <ol class="lines">
        <RefusedMessages refusals={refusals} />
      </ol>
      {draft !== '' && <ReadOnlyDraft text={draft} />}
    </div>
  );
}
