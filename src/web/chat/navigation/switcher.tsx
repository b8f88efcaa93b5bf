/*
 * Keyboard navigation: the Ctrl+K dialog for switching conversations, the global shortcuts, and the dialog
 * that lists them.
 */

import type { JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { openAddress, openConversation } from '../composer/first-message.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf, isRoom } from '../model/conversation.ts';
import { groupInitials, conversationName } from '../model/names.ts';
import { matchPeople } from '../model/people-order.ts';
import { activePeople } from '../model/roles.ts';
import { unreadCounts } from '../model/unread.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { waitForLists, type Wait } from '../session/waits.ts';
import { UnreadCount } from '../ui/badges.tsx';
import { Avatar, Dialog, Icon, hasKeyboard, isImeKey } from '../ui/elements.tsx';
import { PersonMark, GuestMark } from '../ui/person-mark.tsx';
import { useScrollToTop } from '../ui/scroll-to-top.ts';
import { hasTypingModifiers, isApple, shortcutKey } from '../ui/shortcut-key.ts';
import { isCharacter, postponeKey } from '../ui/type-ahead.ts';
import { conversationsMatching } from './directory.tsx';
import { useMatches } from './matches.ts';
import { offeredConversations } from './sidebar-order.ts';

const MAX_SHOWN = 8;

/** Rewrites key names as they are labelled on the user's keyboard. */
export const keyLabel = (text: string): string =>
  text
    .replaceAll('Ctrl', isApple() ? '⌘' : say('ctrlKey'))
    .replaceAll('Alt', isApple() ? '⌥' : 'Alt')
    .replaceAll('Shift', say('shiftKey'))
    .replaceAll('Enter', say('enterKey'));

interface SwitcherButtonProps {
  readonly isShown: boolean;
  readonly onOpen: (dialog: 'switcher' | 'shortcuts') => void;
}

/** The hint in the search field. It also listens for Ctrl+K and Ctrl+/. */
export function SwitcherButton({ isShown, onOpen }: SwitcherButtonProps): JSX.Element | null {
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      const key = shortcutKey(event);
      if (key !== 'k' && key !== '/') return;
      event.preventDefault();

      // Dialogs do not stack. In the open switcher, the key selects the text, so that typing replaces it.
      if (document.querySelector('dialog[open]') === null) onOpen(key === 'k' ? 'switcher' : 'shortcuts');
      else document.querySelector<HTMLInputElement>('.switcher input')?.select();
    };
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [onOpen]);

  if (!isShown || !hasKeyboard()) return null;
  return (
    <button
      class="key-hint"
      type="button"
      tabIndex={-1}
      title={say('goTo')}
      onClick={() => onOpen('switcher')}
    >
      {keyLabel('Ctrl+K')}
    </button>
  );
}

interface SwitcherProps {
  readonly state: ChatState;
  readonly session: ChatSession;
  /** The keys of the conversations that were open, the latest first. */
  readonly visited: readonly string[];
  readonly open: string | null;
  readonly onSearch: (words: string) => void;
  readonly onShortcuts: () => void;
  readonly onClose: () => void;
}

/**
 * Ctrl+K: opens a recent or unread conversation, or any room or person by name. The last option searches the
 * messages.
 */
export function Switcher(props: SwitcherProps): JSX.Element {
  const { state, session, visited, open, onSearch, onShortcuts, onClose } = props;
  const [typed, setTyped] = useState('');
  const [selected, setSelected] = useState(0);
  const id = useId();
  const list = useScrollToTop<HTMLUListElement>(typed);
  const field = useRef<HTMLInputElement>(null);
  // Focuses the field even on a tablet, because the user has just used a keyboard.
  useEffect(() => field.current?.focus(), []);

  useEffect(() => list.current?.children[selected]?.scrollIntoView({ block: 'nearest' }), [selected]);

  // The options are the conversations, followed by the search once the user has typed something.
  const query = typed.trim();
  const { names, searchNow } = useMatches(session, query, () => {
    if (query === '') return offeredConversations(state, visited, open).slice(0, MAX_SHOWN);
    const people = matchPeople(state.people, activePeople(state.people), query.replace(/^@/, ''), MAX_SHOWN);
    const accounts = people.map(({ name }) => name);
    return conversationsMatching(state, query, accounts).slice(0, MAX_SHOWN);
  });
  const optionCount = names.length + (query === '' ? 0 : 1);

  const choose = (index: number): void => {
    const name = names[index];
    // The page behind an open dialog cannot take the focus.
    list.current?.closest('dialog')?.close();
    onClose();

    if (name !== undefined) {
      // The focus must arrive in the main panel, even if that has no composer to take it.
      document.querySelector('main')?.focus();
      openConversation(name);
    } else if (query !== '') onSearch(query);
  };

  // Even a page that has loaded all profiles lacks a new account that has not been online.
  const hasBestMatch = session.people.isComplete && names.length > 0;
  const waitForOptions = (): Wait => (hasBestMatch ? null : searchNow()) ?? waitForLists(session);

  const onKeyDown = (event: KeyboardEvent): void => {
    if (isImeKey(event) || !['Enter', 'ArrowDown', 'ArrowUp'].includes(event.key)) return;
    if (postponeKey(event, waitForOptions) || optionCount === 0) return;

    if (event.key === 'Enter') choose(selected);
    else if (event.key === 'ArrowDown') setSelected((selected + 1) % optionCount);
    else setSelected((selected + optionCount - 1) % optionCount);
    event.preventDefault();
  };

  const optionAttributes = (index: number) =>
    ({
      id: `${id}-${index}`,
      role: 'option',
      'aria-selected': index === selected,
      onClick: () => choose(index),
    }) as const;

  return (
    <Dialog title={say('goTo')} onClose={onClose}>
      <label class="field switcher">
        <span class="for-readers">{say('goTo')}</span>
        <input
          ref={field}
          dir="auto"
          role="combobox"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          placeholder={say('roomOrPerson')}
          aria-expanded
          aria-controls={id}
          aria-activedescendant={`${id}-${selected}`}
          value={typed}
          onInput={({ currentTarget }) => {
            setTyped(currentTarget.value);
            setSelected(0);
          }}
          onKeyDown={onKeyDown}
        />
      </label>
      <ul
        ref={list}
        id={id}
        class="option-list destinations"
        role="listbox"
        aria-label={say('conversations')}
      >
        {names.map((name, index) => {
          const conversation = state.conversations.get(keyOf(name));
          const shown = conversationName(state, name);
          return (
            <li key={name} {...optionAttributes(index)}>
              <Avatar name={name} shown={shown} letters={groupInitials(state, name)} />
              <span class="name" title={shown}>
                <bdi>{shown}</bdi>
                <PersonMark people={state.people} name={name} />
                {isRoom(name) && <GuestMark people={state.people} rooms={state.rooms} name={name} />}
              </span>
              {conversation !== undefined && <UnreadCount {...unreadCounts(state, conversation)} />}
            </li>
          );
        })}
        {query !== '' && (
          <li {...optionAttributes(names.length)}>
            <Icon name="search" />
            <span class="name">{say('searchFor', { words: query })}</span>
          </li>
        )}
      </ul>
      <button class="as-link" type="button" onClick={onShortcuts}>
        {say('shortcuts')}
      </button>
    </Dialog>
  );
}

/** The translation key of each action, followed by its keys. */
const SHORTCUTS = [
  ['goTo', 'Ctrl+K'],
  ['keyNextConversation', 'Alt+↑', 'Alt+↓'],
  ['keyNextUnread', 'Alt+Shift+↑', 'Alt+Shift+↓'],
  ['keyRowMenu', 'Shift+F10'],
  ['keyRegions', 'F6', 'Shift+F6'],
  ['markRead', 'Esc'],
  ['readAll', 'Shift+Esc'],
  ['send', 'Enter'],
  ['keyNewLine', 'Shift+Enter'],
  ['keyFormat', 'Ctrl+B', 'Ctrl+I', 'Ctrl+E'],
  ['struck', 'Ctrl+Shift+X'],
  ['codeBlock', 'Ctrl+Shift+E'],
  ['link', 'Ctrl+Shift+U'],
  ['quote', 'Ctrl+Shift+9'],
  ['list', 'Ctrl+Shift+8'],
  ['keyEditLast', '↑'],
  ['keySelect', 'Shift+F6', '↑', '↓'],
  ['keyMenu', 'Enter'],
  ['shortcuts', 'Ctrl+/'],
] as const;

/** The dialog that lists all keyboard shortcuts. Ctrl+/ opens it. */
export const ShortcutList = ({ onClose }: { readonly onClose: () => void }): JSX.Element => (
  <Dialog title={say('shortcuts')} onClose={onClose}>
    <dl class="shortcuts">
      {SHORTCUTS.map(([action, ...keys]) => (
        <div key={action}>
          <dt>{say(action)}</dt>
          <dd>
            {keys.map((combination) => (
              <kbd key={combination}>{keyLabel(combination)}</kbd>
            ))}
          </dd>
        </div>
      ))}
    </dl>
  </Dialog>
);

/**
 * Installs the global keys. Typing goes to the composer. Alt+Up and Alt+Down switch conversations, and with
 * Shift only among unread ones. After the last of those, they open Activity if it has new entries.
 */
export function listenForShortcuts(session: ChatSession): () => void {
  const onKeyDown = (event: KeyboardEvent): void => onGlobalKey(event, session);
  addEventListener('keydown', onKeyDown);
  return () => removeEventListener('keydown', onKeyDown);
}

function onGlobalKey(event: KeyboardEvent, session: ChatSession): void {
  const { key, altKey, shiftKey } = event;
  if (document.querySelector('dialog[open]') !== null) return;
  if (altKey && (key === 'ArrowDown' || key === 'ArrowUp')) {
    event.preventDefault();
    if (postponeKey(event, () => waitForLists(session))) return;

    const direction = key === 'ArrowDown' ? 'down' : 'up';
    const entry = shiftKey ? nextUnreadEntry(direction) : nextEntry(direction);
    if (entry instanceof HTMLAnchorElement) openAddress(entry.hash);
  } else if (belongsInComposer(event)) {
    const conversation = event.target instanceof Element ? event.target.closest('.conversation') : null;
    (conversation ?? document).querySelector<HTMLElement>('.composer textarea')?.focus();
  }
}

/** Whether a key press types or pastes outside any field, and so should go to the composer. */
function belongsInComposer(event: KeyboardEvent): boolean {
  const { key, target } = event;
  if (target instanceof Element && target.closest('input, textarea, select') !== null) return false;
  if (!hasTypingModifiers(event)) return shortcutKey(event) === 'v';

  // A dead key, such as an accent, begins a character that the next key completes.
  return key === 'Dead' || (isCharacter(key) && key !== ' ');
}

type Direction = 'up' | 'down';

const isOpenEntry = (entry: HTMLElement): boolean => entry.hasAttribute('aria-current');

/** The sidebar's link to Activity, if that has new entries. */
const UNREAD_ACTIVITY = '.above .entry.unread';

/** Returns the entry of the next unread conversation, or that of Activity if no other one is unread. */
function nextUnreadEntry(direction: Direction): HTMLElement | null {
  // Opening a room does not read its threads, so such a row would be next forever. Activity leads to them.
  const next = nextEntry(direction, '.unread:not([data-only-threads])');
  if (next !== undefined && !isOpenEntry(next)) return next;
  return document.querySelector<HTMLElement>(UNREAD_ACTIVITY);
}

/**
 * Returns the sidebar entry after or before the open one, wrapping around. `filter` is a CSS selector that
 * the other entries must match.
 */
function nextEntry(direction: Direction, filter = ''): HTMLElement | undefined {
  const entries = [
    ...document.querySelectorAll<HTMLElement>(
      `.list:not([hidden]) a.entry${filter}, .list .entry[aria-current]`,
    ),
  ];

  // If none is open, the index is -1. Down then leads to the first entry, and up to the last.
  const openIndex = entries.findIndex(isOpenEntry);
  if (direction === 'down') return entries[openIndex + 1] ?? entries[0];
  return entries[openIndex - 1] ?? entries.at(-1);
}
