/*
 * The sidebar, with the search field and the conversations in sections: Favourites, the user's own, Rooms,
 * People and Archived. A narrow screen has the section Unread above them. `open` is the name of the open
 * conversation. A room in which `nobody` writes is archived.
 */

import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState, type Dispatch, type StateUpdater } from 'preact/hooks';
import { Logo } from '../../shared/logo.tsx';
import { AddressReminder } from '../account/address-reminder.tsx';
import { NotificationOffer } from '../account/notification-offer.tsx';
import { ExpiryReminder } from '../account/sign-in-again.tsx';
import { SsoReminder } from '../account/single-sign-on.tsx';
import { AdministrationDialog } from '../administration/administration-dialog.tsx';
import { useSpaceWarning } from '../administration/near-limits.tsx';
import { say } from '../i18n/say.ts';
import { LaterEntry } from '../later/later-view.tsx';
import type { ChatState } from '../model/chat-state.ts';
import {
  LATER_ADDRESS,
  currentName,
  isDirectOrGroup,
  keyOf,
  listedConversations,
  newConversation,
  type Conversation,
} from '../model/conversation.ts';
import { supports } from '../model/features.ts';
import { groupInitials, shownName, conversationName } from '../model/names.ts';
import { isAdministrator } from '../model/roles.ts';
import { chatName } from '../model/titles.ts';
import { NewRoomDialog } from '../rooms/room-naming.tsx';
import type { Drafts } from '../session/drafts.ts';
import { useStore } from '../session/store.ts';
import type { Tab } from '../session/tab.ts';
import { namesIn, placeOf, type UnsentPlaces } from '../session/unsent.ts';
import { QuietSign } from '../ui/badges.tsx';
import { Avatar, Icon, hasKeyboard, IconButton, isImeKey } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { useIsNarrowScreen } from '../ui/narrow-screen.ts';
import { useSteadyValue } from '../ui/steady-value.ts';
import { ActivityEntry } from './activity.tsx';
import { Directory, Suggestions } from './directory.tsx';
import { Invitations } from './invitations.tsx';
import { NewMessageDialog } from './new-message.tsx';
import { SearchDialog } from './search-dialog.tsx';
import { EditSectionDialog } from './section-dialogs.tsx';
import { useSidebarActions } from './sidebar-actions.ts';
import { PersonLink, RoomLink, additionText, type RoomLinkProps } from './sidebar-links.tsx';
import { byUrgency, sectionsOf } from './sidebar-order.ts';
import {
  ConversationList,
  useCollapsed,
  type ConversationListProps,
  type Section,
} from './sidebar-section.tsx';
import { ShortcutList, Switcher, SwitcherButton } from './switcher.tsx';
import { UnsentButton } from './unsent-signs.tsx';
import { shortcutKey } from '../ui/shortcut-key.ts';

/** A user with fewer conversations than this gets suggestions for more. */
const SUGGEST_BELOW = 4;
/** After a touch or a swipe, a phone's list stays as it is for this long, because a tap often follows. */
const STEADY_MS = 1_500;

type SidebarDialog =
  | 'new-room'
  | 'new-message'
  | 'rooms'
  | 'people'
  | 'search'
  | 'switcher'
  | 'shortcuts'
  | 'administration'
  | { readonly section: string };

interface SidebarProps {
  readonly state: ChatState;
  readonly tab: Tab;
  readonly open: string | null;
  /** Whether nothing is open in the main panel. */
  readonly showsList: boolean;
  readonly showsActivity: boolean;
  readonly showsLater: boolean;
  readonly drafts: Drafts;
  /** The text of the search field. */
  readonly query: string;
  /** Shows the results for this text; an empty one ends the search. */
  readonly onSearch: (query: string) => void;
  readonly onAccount: () => void;
}

/** The list of conversations, with the search. On a wide screen, new messages do not move the rooms. */
export function Sidebar(props: SidebarProps): JSX.Element {
  const { state, tab, open, showsActivity, showsLater, query, onSearch, onAccount } = props;
  const me = state.account?.name ?? '';
  const visited = useVisited(open);

  const fillsScreen = useIsNarrowScreen() && props.showsList;
  const [isPointedAt, setIsPointedAt] = usePointing();
  const restMs = fillsScreen && state.isLoaded ? STEADY_MS : null;
  const listedState = useSteadyValue(state, restMs, isPointedAt);
  const unsent = useStore(tab.session.unsent.shown);
  const listedUnsent = useSteadyValue(unsent, restMs, isPointedAt);
  const hasPushStopped = useSteadyValue(useStore(tab.push.hasStopped), null, isPointedAt);

  const list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!isPointedAt) list.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest' });
  }, [open, state.isLoaded]);

  const searchField = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (open === null && !showsActivity && !showsLater && hasKeyboard()) searchField.current?.focus();
  }, []);

  // The administration dialog closes if the user loses that role.
  const [dialog, setDialog] = useState<SidebarDialog | null>(null);
  const mayAdminister = isAdministrator(state);
  useLayoutEffect(() => {
    if (dialog === 'administration' && !mayAdminister) setDialog(null);
  }, [dialog, mayAdminister]);

  const checksSpace = mayAdminister && state.connection.kind === 'connected' && dialog !== 'administration';
  const spaceWarning = useSteadyValue(useSpaceWarning(tab.session, checksSpace), restMs, isPointedAt);

  const startSearch = (text: string): void => {
    onSearch(text);
    // On a narrow screen, the field is shown only with the results.
    requestAnimationFrame(() => searchField.current?.focus());
  };
  useSidebarActions({ showAll: setDialog, search: startSearch });

  return (
    <>
      <div class="side" role={fillsScreen ? 'main' : undefined}>
        <nav class="sidebar" aria-label={say('conversations')}>
          <header>
            <Logo size={28} />
            <h1 dir="auto" title={chatName(state)}>
              {chatName(state)}
            </h1>
            <UnsentButton session={tab.session} />
            <button class="account" type="button" title={shownName(state.people, me)} onClick={onAccount}>
              <Avatar name={me} shown={shownName(state.people, me)} />
              <span class="for-readers">{say('yourAccount')} </span>
              <span class="name">{shownName(state.people, me)}</span>
              <QuietSign state={state} />
            </button>
          </header>
          <div class="search">
            <label>
              <Icon name="search" />
              <span class="for-readers">{say('searchAll')}</span>
              <input
                ref={searchField}
                type="search"
                placeholder={say('search')}
                value={query}
                onInput={({ currentTarget }) => onSearch(currentTarget.value)}
                onKeyDown={leaveSearchOnEscape}
                onFocus={({ currentTarget }) => onSearch(currentTarget.value)}
              />
            </label>
            <SwitcherButton isShown={query === ''} onOpen={setDialog} />
            <IconButton icon="filter" label={say('findMessages')} onClick={() => setDialog('search')} />
          </div>
          <div class="above">
            <ActivityEntry state={state} isOpen={showsActivity} />
            {supports(state, 'later') && (
              <LaterEntry items={state.later} isOpen={showsLater} unsent={unsent.get(LATER_ADDRESS)} />
            )}
            {isAdministrator(listedState) && (
              <button class="entry room" type="button" onClick={() => setDialog('administration')}>
                <span class="sign">
                  <Icon name="shield" />
                </span>
                <span class="name">{say('administration')}</span>
              </button>
            )}
          </div>
          <div
            class="list"
            ref={list}
            onPointerMove={({ pointerType }) => setIsPointedAt(state.isLoaded && pointerType !== 'touch')}
            onPointerLeave={() => setIsPointedAt(false)}
          >
            {spaceWarning !== null && isAdministrator(listedState) && (
              <button class="notice" type="button" onClick={() => setDialog('administration')}>
                {say(spaceWarning)}
              </button>
            )}
            {hasPushStopped && (
              <button class="notice" type="button" onClick={onAccount}>
                {say('pushStopped')}
              </button>
            )}
            <NotificationOffer tab={tab} account={me} />
            <SsoReminder state={listedState} session={tab.session} />
            <ExpiryReminder state={listedState} session={tab.session} />
            <AddressReminder state={listedState} />
            <Invitations state={listedState} />
            <ConversationSections
              {...props}
              state={listedState}
              current={isPointedAt ? state : listedState}
              unsent={unsent}
              listedUnsent={listedUnsent}
              hasUnreadSection={fillsScreen}
              onDialog={setDialog}
            />
          </div>
        </nav>
      </div>
      {dialog !== null && (
        <OpenDialog
          {...props}
          dialog={dialog}
          setDialog={setDialog}
          visited={visited}
          startSearch={startSearch}
        />
      )}
    </>
  );
}

interface OpenDialogProps extends SidebarProps {
  readonly dialog: SidebarDialog;
  readonly setDialog: Dispatch<StateUpdater<SidebarDialog | null>>;
  readonly visited: readonly string[];
  readonly startSearch: (text: string) => void;
}

/** The dialog that one of the sidebar's buttons has opened. */
function OpenDialog(props: OpenDialogProps): JSX.Element {
  const { state, tab, open, drafts, query, onSearch, dialog, setDialog, visited, startSearch } = props;
  const common = { state, session: tab.session, onClose: () => setDialog(null) };
  if (typeof dialog === 'object') return <EditSectionDialog {...common} section={dialog.section} />;

  switch (dialog) {
    case 'search':
      return <SearchDialog {...common} query={query} onSearch={onSearch} />;
    case 'switcher':
      return (
        <Switcher
          {...common}
          visited={visited}
          open={open}
          onSearch={startSearch}
          onShortcuts={() => setDialog('shortcuts')}
          // The list of shortcuts may already have replaced the switcher, and must stay open.
          onClose={() => setDialog((now) => (now === 'switcher' ? null : now))}
        />
      );
    case 'administration':
      return <AdministrationDialog {...common} />;
    case 'shortcuts':
      return <ShortcutList onClose={common.onClose} />;
    case 'new-message':
      return <NewMessageDialog {...common} />;
    case 'new-room':
      return <NewRoomDialog {...common} drafts={drafts} />;
    case 'rooms':
    case 'people':
      return <Directory {...common} kind={dialog} />;
    default:
      return dialog satisfies never;
  }
}

const hasUnread = ({ unread, notify }: Conversation): boolean => unread > 0 && notify !== 'none';

/** A room to which the user was added counts as unread even without a message. */
const isUnread = (state: ChatState, conversation: Conversation): boolean =>
  hasUnread(conversation) || additionText(state, conversation.name) !== '';

interface ConversationSectionsProps extends SidebarProps {
  /** The state that fills the rows. `state` arranges them, and may be older so that they stay put. */
  readonly current: ChatState;
  /** The same for unsent messages: `unsent` marks the rows, and `listedUnsent` arranges them. */
  readonly unsent: UnsentPlaces;
  readonly listedUnsent: UnsentPlaces;
  readonly hasUnreadSection: boolean;
  readonly onDialog: (dialog: SidebarDialog) => void;
}

/** Lists these conversations too. A message can be unsent in one that the user has left, or just begun. */
function listedWith(state: ChatState, names: readonly string[]): readonly Conversation[] {
  const listed = listedConversations(state);
  const missing = names.filter((key) => !listed.some(({ name }) => keyOf(name) === key));
  return [...listed, ...missing.map(newConversation)];
}

function ConversationSections(props: ConversationSectionsProps): JSX.Element {
  const { state, current, unsent, listedUnsent, open, drafts, hasUnreadSection, onDialog } = props;
  const conversations = listedWith(state, namesIn(listedUnsent));
  const unread = hasUnreadSection ? conversations.filter((one) => isUnread(state, one)).sort(byUrgency) : [];
  const others = conversations.filter((one) => !unread.includes(one));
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
  const arrivals = listedConversations(current).filter(
    (it) => !withRow.has(keyOf(it.name)) && (!listed.has(keyOf(it.name)) || isUnread(current, it)),
  );

  const renderLink = (arranged: Conversation): JSX.Element => {
    const name = nameOf(arranged);
    const conversation = current.conversations.get(keyOf(name)) ?? { ...arranged, name, unread: 0 };
    const named = current.rooms.has(keyOf(name)) ? current : state;
    const link: RoomLinkProps = {
      conversation,
      shown: conversationName(named, name),
      isOpen: isOpen(conversation),
      hasDraft: !isOpen(conversation) && drafts.hasDraft(name),
      unsent: unsent.get(placeOf(name)),
    };
    return (
      <li key={keyOf(name)}>
        {isDirectOrGroup(named, name) ? (
          <PersonLink
            {...link}
            letters={groupInitials(named, name)}
            isOnline={current.online.has(keyOf(name))}
            people={current.people}
            rooms={current.rooms}
          />
        ) : (
          <RoomLink
            {...link}
            isPrivate={named.rooms.get(keyOf(name))?.entry === 'invited'}
            addition={additionText(state, name)}
            isUnopened={additionText(current, name) !== ''}
          />
        )}
      </li>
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
        <IconButton icon="list" label={say('allRooms')} onClick={() => onDialog('rooms')} />
        <IconButton icon="plus" label={say('newRoom')} onClick={() => onDialog('new-room')} />
      </ConversationList>
      <ConversationList title={say('people')} {...sectionProps('People')}>
        <IconButton icon="person" label={say('allPeople')} onClick={() => onDialog('people')} />
        {supports(state, 'groupConversations') && (
          <IconButton icon="plus" label={say('newMessage')} onClick={() => onDialog('new-message')} />
        )}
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
}

/** Whether the user points at the list. A shortcut ends that, because the pointer then merely rests there. */
function usePointing(): readonly [boolean, (isPointing: boolean) => void] {
  const [isPointing, setIsPointing] = useState(false);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const { key, altKey } = event;
      const navigates = altKey ? key.startsWith('Arrow') : shortcutKey(event) === 'k';
      if (navigates || key === 'Escape') setIsPointing(false);
    };
    addEventListener('keydown', onKeyDown, { capture: true });
    return () => removeEventListener('keydown', onKeyDown, { capture: true });
  }, []);
  return [isPointing, setIsPointing];
}

/** The keys of the conversations that this tab has shown, the latest first. */
function useVisited(open: string | null): readonly string[] {
  const visited = useRef<readonly string[]>([]);
  if (open !== null && keyOf(open) !== visited.current[0])
    visited.current = [...new Set([keyOf(open), ...visited.current])];
  return visited.current;
}

/** Escape ends a search. The browser empties the field, and the conversation is back by the next frame. */
function leaveSearchOnEscape(event: KeyboardEvent & { readonly currentTarget: HTMLInputElement }): void {
  if (event.key !== 'Escape' || isImeKey(event) || event.currentTarget.value === '') return;
  requestAnimationFrame(() => document.querySelector<HTMLElement>('main textarea')?.focus());
}
