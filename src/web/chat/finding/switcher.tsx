import type { JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import type { ChatState } from '../model/chat-state.ts';
import { findNames, lettersOf, conversationName } from '../model/names.ts';
import { keyOf, listedConversations } from '../model/conversation.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { openConversation } from '../view/early-text.tsx';
import { Avatar, Dialog, Icon, hasKeyboard, isImeKey } from '../view/elements.tsx';
import { Count } from '../view/sidebar.tsx';
import { say } from '../words/all.ts';
import { conversationsMatching } from './directory.tsx';

const MAX_SHOWN = 8;
const ASK_AFTER_MS = 200;

const isApple = (): boolean => /Mac|iPhone|iPad/.test(navigator.userAgent);

/** Rewrites key names as they are labelled on the user's keyboard. */
const keys = (text: string): string =>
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
    const press = (event: KeyboardEvent): void => {
      const key = event.ctrlKey || event.metaKey ? event.key.toLowerCase() : '';
      if ((key !== 'k' && key !== '/') || event.altKey) return;
      event.preventDefault();
      if (document.querySelector('dialog[open]') === null) onOpen(key === 'k' ? 'switcher' : 'shortcuts');
      else document.querySelector<HTMLInputElement>('.switcher input')?.select();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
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
      {keys('Ctrl+K')}
    </button>
  );
}

/** The conversations that the user visited last, then those with the newest messages. The open one is left out, so Enter returns to the previous one. */
export function recentConversations(
  state: ChatState,
  visited: readonly string[],
  open: string | null,
): readonly string[] {
  const names = new Map(listedConversations(state).map(({ name }) => [keyOf(name), name]));
  return [...new Set([...visited, ...names.keys()])].flatMap((key) =>
    key === keyOf(open ?? '') ? [] : (names.get(key) ?? []),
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

/** Ctrl+K: opens a recent conversation, or any room or person by name. The last option searches the messages. */
export function Switcher(props: SwitcherProps): JSX.Element {
  const { state, session, visited, open, onSearch, onShortcuts, onClose } = props;
  const [typed, setTyped] = useState('');
  const [marked, setMarked] = useState(0);
  const id = useId();
  const list = useRef<HTMLUListElement>(null);
  const field = useRef<HTMLInputElement>(null);
  // Focuses the field even on a tablet, because the user has just used a keyboard.
  useEffect(() => field.current?.focus(), []);
  // The list is computed once, so that a new message cannot reorder it just before the user presses Enter.
  const [recent] = useState(() => recentConversations(state, visited, open));
  const sought = typed.trim();
  useEffect(() => {
    // Asks the cluster, because the page may not have loaded all profiles.
    if (sought === '') return undefined;
    const timer = setTimeout(() => void session.peopleWith(sought), ASK_AFTER_MS);
    return () => clearTimeout(timer);
  }, [sought, session]);
  useEffect(() => list.current?.children[marked]?.scrollIntoView({ block: 'nearest' }), [marked]);
  const people = findNames([...state.people.values()], sought.replace(/^@/, ''), MAX_SHOWN).map(
    (it) => it.name,
  );
  const names = (sought === '' ? recent : conversationsMatching(state, sought, people)).slice(0, MAX_SHOWN);
  const options = names.length + (sought === '' ? 0 : 1);
  const choose = (place: number): void => {
    const name = names[place];
    // The page behind an open dialog cannot take the focus.
    list.current?.closest('dialog')?.close();
    onClose();
    if (name !== undefined) openConversation(name);
    else if (sought !== '') onSearch(sought);
  };
  const press = (event: KeyboardEvent): void => {
    if (isImeKey(event) || options === 0) return;
    if (event.key === 'Enter') choose(marked);
    else if (event.key === 'ArrowDown') setMarked((marked + 1) % options);
    else if (event.key === 'ArrowUp') setMarked((marked + options - 1) % options);
    else return;
    event.preventDefault();
  };
  const option = (place: number) =>
    ({
      id: `${id}-${place}`,
      role: 'option',
      'aria-selected': place === marked,
      onClick: () => choose(place),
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
          aria-activedescendant={`${id}-${marked}`}
          value={typed}
          onInput={({ currentTarget }) => {
            setTyped(currentTarget.value);
            setMarked(0);
          }}
          onKeyDown={press}
        />
      </label>
      <ul ref={list} id={id} class="meant destinations" role="listbox" aria-label={say('talks')}>
        {names.map((name, place) => {
          const conversation = state.talks.get(keyOf(name));
          const shown = conversationName(state, name);
          return (
            <li key={name} {...option(place)}>
              <Avatar name={name} shown={shown} letters={lettersOf(state, name)} />
              <span class="name">{shown}</span>
              {conversation !== undefined && <Count talk={conversation} />}
            </li>
          );
        })}
        {sought !== '' && (
          <li {...option(names.length)}>
            <Icon name="search" />
            <span class="name">{say('searchFor', { words: sought })}</span>
          </li>
        )}
      </ul>
      <button class="as-link" type="button" onClick={onShortcuts}>
        {say('shortcuts')}
      </button>
    </Dialog>
  );
}

const SHORTCUTS = [
  ['goTo', 'Ctrl+K'],
  ['keyNextTalk', 'Alt+↑', 'Alt+↓'],
  ['keyNextUnread', 'Alt+Shift+↑', 'Alt+Shift+↓'],
  ['send', 'Enter'],
  ['keyNewLine', 'Shift+Enter'],
  ['keyFormat', 'Ctrl+B', 'Ctrl+I', 'Ctrl+E'],
  ['keyEditLast', '↑'],
  ['keySelect', 'Esc', '↑', '↓'],
  ['keyMenu', 'Enter'],
  ['shortcuts', 'Ctrl+/'],
] as const;

/** The dialog that lists all keyboard shortcuts. Ctrl+/ opens it. */
export const ShortcutList = ({ onClose }: { readonly onClose: () => void }): JSX.Element => (
  <Dialog title={say('shortcuts')} onClose={onClose}>
    <dl class="shortcuts">
      {SHORTCUTS.map(([action, ...all]) => (
        <div key={action}>
          <dt>{say(action)}</dt>
          <dd>
            {all.map((one) => (
              <kbd key={one}>{keys(one)}</kbd>
            ))}
          </dd>
        </div>
      ))}
    </dl>
  </Dialog>
);
