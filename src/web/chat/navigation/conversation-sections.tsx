/*
 * The conversations in the sidebar, in sections: Favourites, the user's own, Rooms, People and Archived. A
 * narrow screen has the section Unread above them.
 */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import {
  currentName,
  isDirectOrGroup,
  keyOf,
  newConversation,
  unclosedConversations,
  type Conversation,
} from '../model/conversation.ts';
import { hasMemberRights, isGuestWithoutRooms } from '../model/guests.ts';
import { isMemberOf } from '../model/membership.ts';
import { groupInitials, conversationName } from '../model/names.ts';
import { isDeactivated } from '../model/roles.ts';
import { unreadCounts } from '../model/unread.ts';
import type { Drafts } from '../session/drafts.ts';
import { useStore } from '../session/store.ts';
import { namesIn, placeOf, type UnsentPlaces } from '../session/unsent.ts';
import { IconButton } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { memo } from '../ui/memo.ts';
import { Suggestions } from './directory.tsx';
import { Invitations } from './invitations.tsx';
import { PersonLink, RoomLink, additionText, type RoomLinkProps } from './sidebar-links.tsx';
import { isUnread, sectionsOf, unreadByUrgency } from './sidebar-order.ts';
import {
  ConversationList,
  useCollapsed,
  type ConversationListProps,
  type Section,
} from './sidebar-section.tsx';

/** A user with fewer conversations than this gets suggestions for more. */
const SUGGEST_BELOW = 4;

/** The dialogs that the buttons in the headings open. */
export type HeadingDialog = 'rooms' | 'new-room' | 'people' | { readonly section: string };

interface ConversationSectionsProps {
  readonly state: ChatState;
  /** The state that fills the rows. `state` arranges them, and may be older so that they stay put. */
  readonly current: ChatState;
  /** The same for unsent messages: `unsent` marks the rows, and `listedUnsent` arranges them. */
  readonly unsent: UnsentPlaces;
  readonly listedUnsent: UnsentPlaces;
  /** The name of the open conversation. */
  readonly open: string | null;
  readonly drafts: Drafts;
  readonly hasUnreadSection: boolean;
  readonly onDialog: (dialog: HeadingDialog) => void;
}

/** Lists these conversations too, even if the user has left them, closed them, or only just begun them. */
function listedWith(
  state: ChatState,
  open: string | null,
  names: readonly string[],
): readonly Conversation[] {
  const listed = unclosedConversations(state, open);
  const missing = [...new Set(names)].filter((key) => !listed.some(({ name }) => keyOf(name) === key));
  return [...listed, ...missing.map((key) => state.conversations.get(key) ?? newConversation(key))];
}

/** Whether the user can still send or delete a draft there. Otherwise its row would stay for good. */
const canFinishDraft = ({ people, rooms }: ChatState, key: string): boolean =>
  isMemberOf(rooms.get(key)) || (people.has(key) && !isDeactivated(people, key));

/** Returns the same state until something changes that the rows show. A loaded quote, say, does not. */
export function useRowsState(state: ChatState): ChatState {
  const { account, activity, blocked, conversations, isLoaded, online, people, renamed, rooms, rules } =
    state;
  return useMemo(
    () => state,
    [account, activity, blocked, conversations, isLoaded, online, people, renamed, rooms, rules],
  );
}

/** It is not rendered again for changes in the rest of the sidebar, such as a key in the search field. */
export const ConversationSections = memo((props: ConversationSectionsProps): JSX.Element => {
  const { state, current, unsent, listedUnsent, open, drafts, hasUnreadSection, onDialog } = props;
  useStore(drafts.revision);
  const withDrafts = drafts.places.filter((key) => canFinishDraft(state, key));
  const conversations = listedWith(state, open, [...namesIn(listedUnsent), ...withDrafts]);
  const unread = hasUnreadSection ? unreadByUrgency(state, conversations) : [];
  const others = hasUnreadSection ? conversations.filter((one) => !isUnread(state, one)) : conversations;
  const { starred, own, rooms, people, archived } = sectionsOf(state, others);
  const [isCollapsed, toggle] = useCollapsed([...own.keys()]);

  // A row that stays put follows its room to a new name.
  const nameOf = ({ name }: Conversation): string => currentName(current, name);
  const isOpen = (it: Conversation): boolean => open !== null && keyOf(open) === keyOf(nameOf(it));
  const needsRow = (it: Conversation, when: ChatState, places: UnsentPlaces): boolean =>
    isOpen(it) || isUnread(when, it) || places.has(placeOf(it.name));

  // A collapsed section shows only the conversations that need a row.
  const shownOf = (section: Section, all: readonly Conversation[]): readonly Conversation[] =>
    isCollapsed(section) ? all.filter((it) => needsRow(it, state, listedUnsent)) : all;
  const rows = new Map<Section, readonly Conversation[]>([
    ['Rooms', shownOf('Rooms', rooms)],
    ['People', shownOf('People', people)],
    ['Archived', shownOf('Archived', archived)],
  ]);
  for (const [name, all] of own) rows.set(`own.${name}`, shownOf(`own.${name}`, all));

  // While the rows stay put, a conversation that would get one waits below them.
  const keysOf = (all: readonly Conversation[]) => new Set(all.map((it) => keyOf(nameOf(it))));
  const listed = keysOf(conversations);
  const withRow = keysOf([...unread, ...starred, ...[...rows.values()].flat()]);
  const arrivals = (current === state ? [] : unclosedConversations(current, open)).filter(
    (it) => !withRow.has(keyOf(it.name)) && (!listed.has(keyOf(it.name)) || isUnread(current, it)),
  );

  const renderLink = (arranged: Conversation): JSX.Element => {
    const name = nameOf(arranged);
    const conversation = current.conversations.get(keyOf(name)) ?? {
      ...arranged,
      name,
      unread: 0,
      mentions: 0,
    };
    const named = current.rooms.has(keyOf(name)) ? current : state;
    const link: RoomLinkProps = {
      conversation,
      ...unreadCounts(current, conversation),
      shown: conversationName(named, name),
      isOpen: isOpen(conversation),
      hasDraft: !isOpen(conversation) && drafts.hasDraft(name),
      unsent: unsent.get(placeOf(name)),
    };
    return isDirectOrGroup(named, name) ? (
      <PersonLink
        key={keyOf(name)}
        me={current.account?.name ?? ''}
        {...link}
        letters={groupInitials(named, name)}
        isOnline={current.online.has(keyOf(name))}
        people={current.people}
        rooms={current.rooms}
      />
    ) : (
      <RoomLink
        key={keyOf(name)}
        {...link}
        isPrivate={named.rooms.get(keyOf(name))?.entry === 'invited'}
        addition={additionText(state, name)}
        isUnopened={additionText(current, name) !== ''}
      />
    );
  };

  const sectionProps = (section: Section): Omit<ConversationListProps, 'title'> => ({
    isCollapsed: isCollapsed(section),
    onToggle: () => toggle(section),
    rows: rows.get(section)?.map(renderLink) ?? [],
  });

  return (
    <>
      {unread.length > 0 && (
        <>
          <h2>{say('unreadConversations')}</h2>
          <ul>{unread.map(renderLink)}</ul>
        </>
      )}
      {starred.length > 0 && (
        <>
          <h2>{say('favourites')}</h2>
          <ul>{starred.map(renderLink)}</ul>
        </>
      )}
      {Array.from(own.keys(), (name) => (
        <ConversationList key={name} title={name} {...sectionProps(`own.${name}`)}>
          <IconButton
            icon="more"
            label={say('editSection', { name })}
            onClick={() => onDialog({ section: name })}
          />
        </ConversationList>
      ))}
      <ConversationList title={say('rooms')} {...sectionProps('Rooms')}>
        {hasMemberRights(current) && (
          <>
            <IconButton icon="list" label={say('allRooms')} onClick={() => onDialog('rooms')} />
            <IconButton icon="plus" label={say('newRoom')} onClick={() => onDialog('new-room')} />
          </>
        )}
      </ConversationList>
      {isGuestWithoutRooms(state) && <p class="soft hint">{say('guestWithoutRooms')}</p>}
      <ConversationList title={say('people')} {...sectionProps('People')}>
        <IconButton icon="person" label={say('allPeople')} onClick={() => onDialog('people')} />
      </ConversationList>
      {archived.length > 0 && <ConversationList title={say('archived')} {...sectionProps('Archived')} />}
      {state.isLoaded && conversations.length < SUGGEST_BELOW && (
        <Suggestions state={state} conversations={conversations} />
      )}
      {arrivals.length > 0 && (
        <>
          <h2>{say('new')}</h2>
          <ul>{arrivals.toReversed().map(renderLink)}</ul>
        </>
      )}
      <Invitations state={current} except={state} />
      {!state.isLoaded && conversations.length === 0 && (
        <p class="soft hint">
          <Loading text={say('loadingConversations')} />
        </p>
      )}
    </>
  );
});
