/*
 * Two features of mentions in the composer.
 * - `useGroups`: a room can be mentioned as a group, so that `@devs` mentions all members of `#devs`.
 * - `MentionedOutsiders`: after a message is sent, it offers to invite the mentioned people who are not in
 *   the room.
 */

import type { JSX } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { ALL_ALIASES } from '../../../chat/text/all-mentions.ts';
import { mentions, mentionedNames } from '../../../chat/text/mentions.ts';
import type { Member, Room } from '../../../client/rooms.ts';
import { say, formatList } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import { withMentions } from '../model/mentions.ts';
import { roomTitle } from '../model/names.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { NamesContext } from '../ui/names-context.ts';

/** A room with more members cannot be mentioned as a group, because their names would fill the screen. */
const MAX_GROUP = 50;

/**
 * Returns the user's rooms that can be mentioned as groups in a conversation, keyed by name without `#`. For
 * example, `@devs` mentions the members of `#devs`. An account with the same name takes precedence.
 */
export function groupsIn({ rooms, people }: ChatState, conversation: string): ReadonlyMap<string, Room> {
  const groups = new Map<string, Room>();
  for (const [key, room] of isRoom(conversation) ? rooms : []) {
    const name = key.slice(1);
    const isMember = room.role === 'owner' || room.role === 'member';
    const isTaken = name === 'all' || ALL_ALIASES.has(name) || people.has(name);
    // A mention would publish a private room's name and members. (`talk` is null unless the room is a group
    // conversation.)
    const mayReveal = room.entry === 'open' || key === keyOf(conversation);
    if (isMember && mayReveal && room.talk === null && !isTaken) groups.set(name, room);
  }
  return groups;
}

interface Groups {
  readonly isLoading: boolean;
  /** Why the text cannot be sent; null if it can. */
  readonly problem: string | null;
  /** Replaces `@devs` by `#devs (@ann @ben)`, which every client understands. */
  readonly expand: (text: string) => string;
}

/** Loads the members of the groups that a text mentions, while it is typed. */
export function useGroups(text: string, conversation: string, session: ChatSession): Groups {
  const state = session.state.value;
  const mentionedRooms = new Map<string, Room>();
  const groups = text.includes('@') ? groupsIn(state, conversation) : null;
  // This call only collects the mentioned rooms. It replaces nothing.
  withMentions(text, (name) => {
    const room = groups?.get(name);
    if (room !== undefined) mentionedRooms.set(name, room);
    return undefined;
  });
  const isCurrentRoom = ({ name }: Room): boolean => keyOf(name) === keyOf(conversation);
  const otherRooms = [...mentionedRooms.values()].filter((room) => !isCurrentRoom(room));
  // The members are loaded again when the mentioned rooms or their sizes change.
  const roomsKey = otherRooms.map(({ name, members }) => `${name} ${members}`).join();
  const [loaded, setLoaded] = useState({ key: '', members: new Map<string, readonly Member[]>() });
  useAsyncEffect([roomsKey, session], async (isCurrent) => {
    const load = async ({ name }: Room) => [name, await session.members(name)] as const;
    const found = await Promise.all(otherRooms.map(load));
    if (isCurrent()) setLoaded({ key: roomsKey, members: new Map(found) });
  });
  const tooLarge = otherRooms.find(({ members }) => members > MAX_GROUP);
  const shouldMention = (name: string): boolean =>
    keyOf(name) !== keyOf(state.account?.name ?? '') && state.people.get(keyOf(name))?.isBot !== true;
  return {
    isLoading: roomsKey !== '' && loaded.key !== roomsKey,
    problem:
      tooLarge === undefined ? null : say('groupTooLarge', { room: roomTitle(tooLarge), limit: MAX_GROUP }),
    expand: (typed) =>
      withMentions(typed, (name) => {
        const room = mentionedRooms.get(name);
        if (room === undefined) return undefined;
        if (isCurrentRoom(room)) return '@all';
        const names = (loaded.members.get(room.name) ?? []).map((one) => one.name).filter(shouldMention);
        return names.length === 0 ? room.name : `${room.name} (@${names.join(' @')})`;
      }),
  };
}

/** Limits the lookups, because each name takes one request. */
const MAX_NAMES = 10;

interface MentionedOutsidersProps {
  readonly room: string;
  /** The message that the user has just sent. */
  readonly sent: { readonly text: string };
  readonly session: ChatSession;
}

/** Offers to invite people whom a message mentions and who are not in the room. */
export function MentionedOutsiders({ room, sent, session }: MentionedOutsidersProps): JSX.Element | null {
  const { shown } = useContext(NamesContext);
  const [names, setNames] = useState<readonly string[]>([]);
  const [problem, setProblem] = useState('');
  useAsyncEffect([room, sent, session], async (isCurrent) => {
    const found = await outsidersIn(sent.text, room, session);
    if (!isCurrent() || found.length === 0) return;
    setNames(found);
    setProblem('');
  });
  const invite = async (): Promise<void> => {
    const outcomes = await Promise.all(names.map((name) => session.command(`invite|${room}|${name}`)));
    setProblem(outcomes.flatMap((outcome) => (outcome.kind === 'refused' ? outcome.why : [])).join(' '));
    setNames(names.filter((_, at) => outcomes[at]?.kind === 'refused'));
  };
  if (names.length === 0) return null;
  return (
    <div class="editing" role="status">
      <span>{problem || say('notInThisRoom', { n: names.length, names: formatList(names.map(shown)) })}</span>
      <button type="button" onClick={() => void invite()}>
        {say('invite')}
      </button>
      <button type="button" onClick={() => setNames([])}>
        {say('close')}
      </button>
    </div>
  );
}

/** Returns the accounts that a text mentions and that are not members of the room. */
async function outsidersIn(text: string, room: string, session: ChatSession): Promise<readonly string[]> {
  const candidates = [...new Set(mentionedNames(text))].slice(0, MAX_GROUP);
  const mentioned = candidates.filter((name) => name !== 'all' && mentions(text, name, { all: false }));
  if (mentioned.length === 0) return [];
  const members = new Set((await session.members(room)).map(({ name }) => keyOf(name)));
  // The user is a member, so an empty list means that the request failed.
  if (members.size === 0) return [];
  const others = mentioned.filter((name) => !members.has(name));
  await session.people.ensure(others.slice(0, MAX_NAMES));
  return others.filter((name) => session.state.value.people.has(name));
}
