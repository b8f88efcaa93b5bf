/*
 * The views of a room in which the user cannot write, because it is read-only, not joined yet, or unknown. A
 * room's `entry` says who may join. Its `role` says whether the user is a member or invited, and its `rank`
 * also shows a ban.
 */

import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { firstGraphemes } from '../../../chat/text/letters.ts';
import { nameFault } from '../../../chat/text/visible-text.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { readRoom, type Room } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { GuestNotice } from '../composer/guest-notice.tsx';
import { say } from '../i18n/say.ts';
import { RefusedMessages, type Refusals } from '../messages/unsent-messages.tsx';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf, lineAddress, linesOf } from '../model/conversation.ts';
import { hasMemberRights } from '../model/guests.ts';
import { conversationName, resolverFor, shownName } from '../model/names.ts';
import { unknownNameText } from '../model/roles.ts';
import { typedName } from '../model/room-name.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { Problem } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { ListLink } from './unsent-signs.tsx';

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
 * Looks for the room or person that `typed`, the name in the URL, stands for. If it is the display name or
 * the previous name of exactly one, redirects to that conversation.
 * @param line the ID of the message to show there.
 * @returns the names of the rooms or people that it can mean; null until the lookup has ended.
 */
function useRoomLookup(
  typed: string,
  line: number | null,
  state: ChatState,
  session: ChatSession,
): readonly string[] | null {
  // A `|` would end the field of the request.
  const name = `#${typedName(typed).replaceAll('|', ' ')}`;
  const mayBePerson = !typed.startsWith('#');

  /** The rooms that the node has found for the name; null until it replies. */
  const [fromNode, setFromNode] = useState<readonly string[] | null>(null);
  useEffect(() => {
    // The room may be new, and only the node knows the former address of a room that the user is not in.
    const profiles = mayBePerson ? session.findPeople(name.slice(1)) : null;
    void Promise.all([session.request(requestLine('rooms', name)), session.lists.load(), profiles]).then(
      ([{ lines }]) => setFromNode(lines.map((fields) => readRoom(fields).name)),
    );
  }, [session, name]);

  const findCandidates = (): readonly string[] => {
    if (fromNode !== null && fromNode.length > 0) return fromNode;

    // A known room wins over people. People count only after the lookup, which may load more with that name.
    const knownRooms = resolverFor(state.rooms)(name);
    if (knownRooms.length > 0 || !mayBePerson || fromNode === null) return knownRooms;
    return resolverFor(state.people)(typed);
  };
  const candidates = findCandidates();

  const found = candidates.length === 1 ? candidates[0] : undefined;
  useLayoutEffect(() => {
    if (found === undefined || keyOf(found) === keyOf(typed)) return;
    location.replace(line === null ? conversationAddress(found) : lineAddress(found, line));
  }, [found, typed]);

  return fromNode !== null && state.isLoaded ? candidates : null;
}

interface RoomByDisplayNameProps {
  readonly typed: string;
  readonly state: ChatState;
  readonly session: ChatSession;
}

/** The view of an address such as `/#%23Büro`, until its room is found. */
export function RoomByDisplayName({ typed, state, session }: RoomByDisplayNameProps): JSX.Element {
  const candidates = useRoomLookup(typed, null, state, session);
  // A display name has at most 64 characters, so a link cannot put a long text on the page.
  const room = `#${firstGraphemes(typedName(typed), 64)}`;
  const status = (): JSX.Element | string => {
    if (candidates === null || candidates.length === 1) return <Loading text={say('lookingFor', { room })} />;
    if (candidates.length === 0) return unknownNameText(state, room, say('noSuchRoom', { room }));
    return say('{name} can mean several conversations.', { name: room.slice(1) });
  };

  return (
    <div class="placeholder">
      <p role="status">{status()}</p>
      {candidates?.map((name) => (
        <a key={name} href={conversationAddress(name)}>
          {conversationName(state, name)}
        </a>
      ))}
      <ListLink state={state} />
    </div>
  );
}

interface JoinRoomProps {
  readonly name: string;
  /** The ID of the message that a link names; null if there is none. */
  readonly line: number | null;
  readonly state: ChatState;
  readonly session: ChatSession;
  /**
   * The user's refused messages and draft for this room. They can be read and copied without being a member.
   */
  readonly refusals: Refusals;
  readonly draft: string;
  /** Set in a preview, where the prompt replaces only the composer. */
  readonly isBelowMessages: boolean;
  /** Why the last attempt to join or create the room failed. */
  readonly problem: string;
  /** Whether the user was in the room while this view was open. */
  readonly wasMember: boolean;
  /** Sends the command that joins or creates the room. */
  readonly onEnter: (command: RequestLine) => void;
}

/**
 * The view of a room that the user is not in, reached through a link or an invitation. If the room is
 * unknown, the user can create it. The option `all` of `create` lets new members read its history.
 */
export function JoinRoom(props: JoinRoomProps): JSX.Element {
  const { name, line, state, session, refusals, draft, isBelowMessages, problem, onEnter } = props;
  const isListLoaded = useRoomLookup(name, line, state, session) !== null;
  const room = state.rooms.get(keyOf(name));
  const title = conversationName(state, name);
  const mayJoin = isJoinable(room);
  const isFreeName = isListLoaded && room === undefined && nameFault(name.slice(1)) === null;
  const mayCreate = isFreeName && problem === '' && hasMemberRights(state);

  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (mayJoin && !isBelowMessages && draft === '' && !props.wasMember)
      element.current?.querySelector('button')?.focus();
  }, [mayJoin]);

  // A user who was removed while typing would press a button with the next space.
  useLayoutEffect(() => {
    const hasLostFocus = document.activeElement?.matches('body, main') === true;
    if (props.wasMember && draft === '' && hasLostFocus) element.current?.focus();
  }, []);

  const decline = (): void => {
    // `leave` declines an invitation. If that fails, the invitation stays in the list.
    void session.command(requestLine('leave', name));
    location.hash = '';
  };

  const topic = room?.topic ?? '';
  return (
    <div class={isBelowMessages ? 'join-bar' : 'join-prompt'} ref={element} tabIndex={-1}>
      <p>{explanationFor(name, state, isListLoaded)}</p>
      {mayJoin && !isBelowMessages && topic !== '' && <p dir="auto">{topic}</p>}
      {mayJoin && <GuestNotice to={[name]} session={session} isWriting={false} />}
      <div class="buttons">
        {mayJoin && (
          <Button variant="primary" onClick={() => onEnter(requestLine('join', name))}>
            {say('join', { room: title })}
          </Button>
        )}
        {room?.role === 'invited' && <Button onClick={decline}>{say('noThanks')}</Button>}
        {mayCreate && (
          <Button onClick={() => onEnter(requestLine('create', name, undefined, 'all'))}>
            {say('createIt')}
          </Button>
        )}
      </div>
      <Problem text={problem} />
      {!isBelowMessages && (
        <ol class="lines">
          <RefusedMessages refusals={refusals} />
        </ol>
      )}
      {draft !== '' && <ReadOnlyDraft text={draft} />}
    </div>
  );
}

function isJoinable(room: Room | undefined): boolean {
  if (room === undefined || room.rank === 'banned') return false;
  return room.entry === 'open' || room.role === 'invited';
}

/** Says why the user is not in the room, or that they are invited to it. */
function explanationFor(name: string, state: ChatState, isListLoaded: boolean): JSX.Element | string {
  const room = state.rooms.get(keyOf(name));
  const title = conversationName(state, name);
  if (room?.rank === 'banned') return say('bannedFrom', { room: title });

  const remover = isJoinable(room) ? undefined : removerFrom(name, state);
  if (remover !== undefined)
    return say('removedYou', { name: shownName(state.people, remover), room: title });

  if (room === undefined || !isJoinable(room))
    return isListLoaded ? (
      unknownNameText(state, title, say('noSuchRoom', { room: title }))
    ) : (
      <Loading text={say('lookingFor', { room: title })} />
    );

  if (room.role !== 'invited') return say('notInYet', { room: title });
  if (room.invitedBy === undefined) return say('invitedTo', { room: title });
  return say('invitedToBy', { name: shownName(state.people, room.invitedBy), room: title });
}

/**
 * Who has removed the user from the room, unless they were brought back since. Both events are lines of a
 * direct conversation, which has the name of the other person, and which the sidebar may not list.
 */
function removerFrom(room: string, { conversations }: ChatState): string | undefined {
  const events = [...conversations.values()]
    .flatMap((conversation) => linesOf(conversation))
    .filter(({ kind, text }) => (kind === 'removal' || kind === 'invitation') && keyOf(text) === keyOf(room))
    .filter(({ conversation, from }) => conversation === from);

  const last = events.toSorted((a, b) => a.id - b.id).at(-1);
  return last?.kind === 'removal' ? last.from : undefined;
}
