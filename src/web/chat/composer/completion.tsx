/*
 * Autocompletion in the composer. `partialWordAt` finds the word at the caret, `useChoices` finds the
 * matching people, rooms, emoji or commands, and `useCompletion` shows them as a list and handles its keys.
 */

import type { JSX } from 'preact';
import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ALL_ALIASES } from '../../../chat/text/all-mentions.ts';
import { MENTION_START } from '../../../chat/text/mentions.ts';
import { foldForSearch } from '../../../chat/text/search-terms.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isDirectOrGroup, isRoom, keyOf } from '../model/conversation.ts';
import { findNames, type Mentionable } from '../model/names.ts';
import { personRank } from '../model/people-order.ts';
import { activePeople, isDeactivated } from '../model/roles.ts';
import { isAvailable, SLASH_COMMANDS } from '../model/slash-commands.ts';
import { userGroupHint, userGroupNamed } from '../model/user-groups.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { expectsReplies, waitForLists, type Wait } from '../session/waits.ts';
import { useAsyncEffect, usePeopleSearch } from '../ui/async-effect.ts';
import { Avatar } from '../ui/elements.tsx';
import { NamesContext } from '../ui/names-context.ts';
import { PersonMark } from '../ui/person-mark.tsx';
import { useScrollToTop } from '../ui/scroll-to-top.ts';
import { postponeKey } from '../ui/type-ahead.ts';
import { findEmoji, cachedEmoji, loadEmoji, type Emoji, type EmojiCategory } from './emoji.tsx';
import { typeInto } from './text-editing.ts';
import { hasCommandKey } from '../ui/shortcut-key.ts';

const MAX_SHOWN = 7;
const LIST_ID = 'completion';

/** One option in the autocomplete list. */
interface Choice {
  /** The text that replaces the typed word. */
  readonly text: string;
  readonly picture: JSX.Element | null;
  readonly name: string;
  readonly mark?: JSX.Element;
  readonly hint: string;
  /** A warning at the end of the row. */
  readonly note?: string;
  /**
   * The names to compare with the typed word. The first option is preselected if one of its names begins with
   * that word.
   */
  readonly names: readonly string[];
}

interface Completion {
  /** The list to render; null while it is closed. */
  readonly list: JSX.Element | null;
  /** Must get each key press before the composer handles it. Returns whether the list used the key. */
  readonly handleKey: (event: KeyboardEvent) => boolean;
}

interface CompletionProps {
  readonly field: { readonly current: HTMLTextAreaElement | null };
  readonly text: string;
  readonly caret: number;
  /** Loads the people who can be mentioned here. */
  readonly people: () => Promise<readonly Mentionable[]>;
  readonly conversation: string;
  readonly session: ChatSession;
}

/** The pause before the emoji list is requested again, while the user is still typing a name. */
const RETRY_AFTER_MS = 2_000;
const DEBOUNCE_MS = 200;

/** The index of the active option if there is none, so that Enter sends the message. */
const NO_OPTION = -1;

const LIST_KEYS = ['ArrowDown', 'ArrowUp', 'Tab', 'Enter', 'Escape'];

/** The autocomplete list above the composer for `@name`, `#room`, `:emoji:` and `/command`. */
export function useCompletion(props: CompletionProps): Completion {
  const { field, text, caret, session } = props;
  const typedWord = partialWordAt(text, caret);
  const { choices, waitForChoices } = useChoices(typedWord, props);
  const { activeIndex, isSelectedByUser, select } = useActiveOption(typedWord, choices, session.state.value);

  /** The offset of the word for which the user has closed the list. */
  const [closedAt, setClosedAt] = useState<number | null>(null);
  useEffect(() => {
    if (typedWord === null) setClosedAt(null);
  }, [typedWord === null]);
  const mayOpen = typedWord !== null && typedWord.start !== closedAt;
  const isOpen = mayOpen && choices.length > 0;

  useAriaAttributes(field, isOpen, activeIndex);
  if (!mayOpen) return { list: null, handleKey: () => false };

  const choose = (choice: Choice | undefined): void => {
    if (field.current === null || choice === undefined) return;

    const next = applyCompletion(text, typedWord, choice.text);
    typeInto(field.current, typedWord.start, typedWord.end, next.text.slice(typedWord.start, next.caret));
    field.current.setSelectionRange(next.caret, next.caret);
  };

  const handleKey = (event: KeyboardEvent): boolean => {
    if (isComposerShortcut(event) || !LIST_KEYS.includes(event.key)) return false;

    const closesList = event.key === 'Escape' && isOpen;
    if (!closesList && postponeKey(event, () => waitForChoices(event.key))) return true;
    if (!isOpen) return false;

    // If the word is already a whole name, there is nothing to complete, so Enter sends the message.
    const [best] = choices;
    const isFullyTyped = !isSelectedByUser && best !== undefined && isWholeName(typedWord, best);
    const activeOrFirst = Math.max(activeIndex, 0);

    // If the selected option has just vanished, Enter only selects another.
    const { key } = event;
    if (key === 'ArrowDown') select(activeIndex + 1);
    else if (key === 'ArrowUp') select(activeOrFirst - 1);
    else if (key === 'Tab') choose(choices[activeOrFirst]);
    else if (key === 'Enter' && activeIndex !== NO_OPTION && !isFullyTyped) choose(choices[activeIndex]);
    else if (key === 'Enter' && isSelectedByUser) select(0);
    else if (key === 'Escape') setClosedAt(typedWord.start);
    else return false;
    return true;
  };

  const list = isOpen ? (
    <ChoiceList word={typedWord.word} choices={choices} activeIndex={activeIndex} onChoose={choose} />
  ) : null;
  return { list, handleKey };
}

/** Whether a key keeps its usual meaning while the list is open, as Shift+Enter does. */
const isComposerShortcut = (event: KeyboardEvent): boolean =>
  hasCommandKey(event) || (event.shiftKey && (event.key === 'Enter' || event.key === 'Escape'));

interface ActiveOption {
  /** The index of the option that Enter picks, or `NO_OPTION`. */
  readonly activeIndex: number;
  /** Whether the user has moved to it with the arrow keys. */
  readonly isSelectedByUser: boolean;
  /** Selects an option. An index beyond either end wraps around. */
  readonly select: (index: number) => void;
}

function useActiveOption(
  typedWord: PartialWord | null,
  choices: readonly Choice[],
  { people }: ChatState,
): ActiveOption {
  // A selection holds only for the word at which it was made, so that typing on resets it.
  const wordKey = `${typedWord?.start} ${typedWord?.word}`;
  const [selection, setSelection] = useState<{ readonly wordKey: string; readonly text: string }>();
  const select = (index: number): void =>
    setSelection({ wordKey, text: choices.at(index % choices.length)?.text ?? '' });

  // The selection stays on its option when the list changes. Without that option, the index is `NO_OPTION`.
  if (selection?.wordKey === wordKey) {
    const activeIndex = choices.findIndex(({ text }) => text === selection.text);
    return { activeIndex, isSelectedByUser: true, select };
  }

  // Without a selection, the first option is active if it begins with the word. But `@Ben ok` may be a whole
  // message to the account `ben`, so Enter does not make it `@Ben Okafor`.
  const followsAccount = people.has(keyOf(wordBeforeSpace(typedWord)));
  const isPreselected =
    typedWord !== null && !followsAccount && isPrefixMatch(typedWord, choices[0]?.names ?? []);
  return { activeIndex: isPreselected ? 0 : NO_OPTION, isSelectedByUser: false, select };
}

/** Tells screen readers about the list and its active option, and scrolls that option into view. */
function useAriaAttributes(field: CompletionProps['field'], isOpen: boolean, activeIndex: number): void {
  useLayoutEffect(() => {
    const setAttribute = (name: string, value: string): void =>
      value === '' ? field.current?.removeAttribute(name) : field.current?.setAttribute(name, value);
    const activeId = `${LIST_ID}-${activeIndex}`;

    setAttribute('aria-autocomplete', 'list');
    setAttribute('aria-controls', isOpen ? LIST_ID : '');
    setAttribute('aria-activedescendant', isOpen && activeIndex !== NO_OPTION ? activeId : '');
    document.getElementById(activeId)?.scrollIntoView({ block: 'nearest' });
  }, [isOpen, activeIndex]);
}

interface ChoiceListProps {
  readonly word: string;
  readonly choices: readonly Choice[];
  readonly activeIndex: number;
  readonly onChoose: (choice: Choice) => void;
}

function ChoiceList({ word, choices, activeIndex, onChoose }: ChoiceListProps): JSX.Element {
  const list = useScrollToTop<HTMLUListElement>(word);
  return (
    <ul ref={list} id={LIST_ID} class="completion wraps" role="listbox" aria-label={say('suggestions')}>
      {choices.map((choice, index) => (
        <li
          key={choice.text}
          id={`${LIST_ID}-${index}`}
          role="option"
          aria-selected={index === activeIndex}
          // The field keeps the focus.
          onMouseDown={(event) => event.preventDefault()}
          onClick={() => onChoose(choice)}
        >
          {choice.picture}
          <span class="grows">
            <span class="name">{choice.name}</span>
            {choice.mark}
            <span class="soft">{choice.hint}</span>
          </span>
          {choice.note !== undefined && <span class="soft outside">{choice.note}</span>}
        </li>
      ))}
    </ul>
  );
}

interface Choices {
  readonly choices: readonly Choice[];
  /** Waits for the replies that may change what a key of the list does. */
  readonly waitForChoices: (key: string) => Wait;
}

/** Returns the options for the word that is being typed, and loads the people or emoji that they need. */
function useChoices(
  typedWord: PartialWord | null,
  { people, conversation, session }: CompletionProps,
): Choices {
  const loadingMembers = useRef<Wait>(null);
  const [mentionables, setMentionables] = useState<readonly Mentionable[]>([]);
  const [emoji, setEmoji] = useState<readonly EmojiCategory[]>(cachedEmoji() ?? []);
  const { rooms, title } = useContext(NamesContext);
  const kind = typedWord?.kind;

  // `people` is not a dependency. Loading re-renders the page, which may create a new function and load
  // again.
  useAsyncEffect([kind], async (isCurrent) => {
    if (kind === 'person')
      loadingMembers.current = people().then((found) => {
        if (!isCurrent()) return;
        loadingMembers.current = null;
        setMentionables(found);
      });

    // Loads the emoji, and tries again for as long as the user is typing an emoji's name.
    const loadList = async (): Promise<void> => {
      const found = isCurrent() ? await loadEmoji() : null;
      if (!isCurrent()) return;
      if (found === null) setTimeout(() => void loadList(), RETRY_AFTER_MS);
      else setEmoji(found);
    };
    if (kind === 'emoji') await loadList();
  });

  // For `@Ben Ok`, the cluster is searched for `Ben`. A single letter is not searched for.
  const firstWord = wordBeforeSpace(typedWord) || (typedWord?.word ?? '');
  const isSearched = kind === 'person' && firstWord.length >= 2;
  const searchNow = usePeopleSearch(session, isSearched ? firstWord : '', DEBOUNCE_MS);

  const waitForChoices = (key: string): Wait => {
    if (kind === 'emoji') return emoji.length > 0 ? null : loadEmoji().then((found) => setEmoji(found ?? []));
    // All rooms come in one reply, ahead of the other lists, so the later replies add no option.
    if (kind === 'room') return rooms.length > 0 ? null : waitForLists(session);
    if (kind !== 'person' || !expectsReplies(session.state.value)) return null;

    // After an account's whole name or `@all`, Enter sends, whoever else is found.
    const name = keyOf(firstWord);
    const isComplete = session.state.value.people.has(name) || name === 'all' || ALL_ALIASES.has(name);
    if (key === 'Enter' && isComplete) return null;

    const search = session.people.isComplete ? null : searchNow();
    return search === null ? loadingMembers.current : Promise.all([search, loadingMembers.current]);
  };

  const findChoices = (): readonly Choice[] => {
    if (typedWord === null) return [];
    const { word } = typedWord;
    if (kind === 'command') return commandChoices(word.toLowerCase(), conversation, session.state.value);
    if (kind === 'person') return personChoices(session.state.value, conversation, mentionables, typedWord);
    if (kind === 'room') return findNames(rooms, word, MAX_SHOWN).map((room) => roomChoice(room, title));
    return findEmoji(emoji, word, MAX_SHOWN).map(emojiChoice);
  };
  return { choices: findChoices(), waitForChoices };
}

const emojiChoice = ({ emoji, names, label }: Emoji): Choice => ({
  text: emoji,
  picture: <span class="emoji">{emoji}</span>,
  name: `:${names[0] ?? ''}:`,
  hint: label.replaceAll(' ', '_') === names[0] ? '' : label,
  names: [...names, label.toLowerCase()],
});

/**
 * Lists the members whose name begins with the typed word, then other such people, user groups, bots, and
 * `@all` with its aliases. Only if there are none, it lists those who have the word inside their name.
 */
export function personChoices(
  state: ChatState,
  conversation: string,
  members: readonly Mentionable[],
  typedWord: PartialWord,
): readonly Choice[] {
  const { word } = typedWord;
  // An account's name followed by a space, as the list inserts it, is a finished mention and needs no list.
  const first = wordBeforeSpace(typedWord);
  if (state.people.get(keyOf(first))?.name === first) return [];
  if (userGroupNamed(state.userGroups, first)?.name === first) return [];

  const note = say(isDirectOrGroup(state, conversation) ? 'notInConversation' : 'notInRoom');
  const isEveryone = ({ name }: Mentionable): boolean =>
    (name === 'all' || ALL_ALIASES.has(name)) && !state.people.has(name);
  const active = members.filter(({ name }) => !isDeactivated(state.people, name));
  const found = findMentions(active, word);

  const rank = ({ text }: Choice): number => personRank(state.people, text.slice(1));
  const markedChoice = (one: Mentionable): Choice => ({
    ...personChoice(one),
    mark: <PersonMark people={state.people} name={one.name} />,
  });
  const people = [
    ...found.filter((one) => !isEveryone(one)).map(markedChoice),
    ...findOutsiders(state, conversation, members, word).map((one) => ({ ...markedChoice(one), note })),
    ...state.userGroups.filter(({ name }) => keyOf(name).includes(keyOf(word))).map(userGroupChoice),
  ].sort((a, b) => rank(a) - rank(b));
  // The options that notify everyone get no `names`, so they are never preselected, and Enter cannot notify a
  // whole room by accident.
  const everyone = found
    .filter((one) => isEveryone(one) && one.name.startsWith(keyOf(word)))
    .map((one) => ({ ...personChoice(one), names: [] }));

  // A name that is typed to its end comes first.
  const best = people.filter(({ names }) => isPrefixMatch(typedWord, names));
  return [...(best.length > 0 ? best : people), ...everyone]
    .sort((a, b) => Number(isWholeName(typedWord, b)) - Number(isWholeName(typedWord, a)))
    .slice(0, MAX_SHOWN);
}

/** The first word of a name that is typed beyond a space; otherwise `''`. */
const wordBeforeSpace = (typed: PartialWord | null): string => /^\S+(?= )/.exec(typed?.word ?? '')?.[0] ?? '';

/** Whether the typed word needs no completion. A person's display name is resolved when it is sent. */
const isWholeName = ({ kind, word }: PartialWord, { text, names }: Choice): boolean =>
  kind !== 'emoji' && word !== '' && [text.slice(1), ...names].some((name) => keyOf(name) === keyOf(word));

/**
 * Finds the matching people, followed by the matching aliases of `@all`, such as `@here`. The aliases replace
 * the entry for `@all`.
 */
export function findMentions(names: readonly Mentionable[], word: string): readonly Mentionable[] {
  const found = findNames(names, word, Infinity);
  const all = names.find(({ name }) => name === 'all');
  if (all === undefined || word === '') return found;

  const aliases = [...ALL_ALIASES].filter(
    (alias) => alias.startsWith(word.toLowerCase()) && !names.some(({ name }) => keyOf(name) === alias),
  );
  if (aliases.length === 0) return found;

  return [
    ...found.filter((one) => one !== all),
    ...aliases.map((name) => ({
      name,
      displayName: name === 'here' ? say('mentionHereHint') : all.displayName,
    })),
  ];
}

/**
 * Finds the matching people who are not in a conversation, and so will not see a mention.
 * @param members the people who can be mentioned there, including the entry for `@all`.
 */
export function findOutsiders(
  { account, people, rooms }: ChatState,
  conversation: string,
  members: readonly Mentionable[],
  word: string,
): readonly Mentionable[] {
  // A room with other members has at least two entries: one of them, and `all`. Fewer mean that the members
  // are still loading, or that the request failed. Everyone would then look like a non-member.
  if (members.length < Math.min(2, rooms.get(keyOf(conversation))?.members ?? 1)) return [];

  const memberKeys = new Set([account?.name ?? '', ...members.map(({ name }) => name)].map(keyOf));
  const others = activePeople(people).filter(({ name, isBot }) => !isBot && !memberKeys.has(keyOf(name)));
  return findNames(others, word, MAX_SHOWN);
}

const personChoice = ({ name, displayName }: Mentionable): Choice => ({
  text: `@${name}`,
  picture: <Avatar name={name} shown={displayName || name} />,
  name: displayName === '' ? name : displayName,
  hint: displayName === '' ? '' : name,
  names: [name, displayName],
});

const userGroupChoice = (userGroup: UserGroup): Choice => ({
  text: `@${userGroup.name}`,
  picture: <Avatar name={userGroup.name} letters="@" />,
  name: userGroup.name,
  hint: userGroupHint(userGroup),
  names: [userGroup.name],
});

/**
 * Returns the slash commands that start with the word. An exact match comes first, under the alias that was
 * typed.
 */
const commandChoices = (word: string, conversation: string, state: ChatState): readonly Choice[] =>
  SLASH_COMMANDS.filter((it) => isAvailable(it, state))
    .flatMap((command): Choice | [] => {
      const names: readonly string[] = command.names;
      const name = names.find((alias) => alias === word) ?? names.find((alias) => alias.startsWith(word));
      if (name === undefined || ('needsRoom' in command && !isRoom(conversation))) return [];
      return { text: `/${name}`, picture: null, name: `/${name}`, hint: say(command.help), names: [name] };
    })
    .sort((a, b) => Number(b.text === `/${word}`) - Number(a.text === `/${word}`));

/** The option for a room. It inserts the room's unique name, because a display name can be ambiguous. */
const roomChoice = ({ name, displayName }: Mentionable, title: (room: string) => string): Choice => ({
  text: `#${name}`,
  picture: <Avatar name={`#${name}`} />,
  name: title(`#${name}`),
  hint: '',
  names: [name, displayName],
});

/** The word at the caret that can be completed from a list: `@an`, `#lob`, `:ta` or `/jo`. */
interface PartialWord {
  readonly kind: 'person' | 'room' | 'emoji' | 'command';
  /** The word without its prefix character. A person's name may have spaces. */
  readonly word: string;
  /** The offset of the prefix character in the text. */
  readonly start: number;
  readonly end: number;
}

/**
 * How many UTF-16 code units before the caret are searched. It covers the longest name (64), its `@`, and the
 * character before that, which may take two.
 */
const MAX_UNITS = 70;
/** Matches `@Ben Ok` at the end of a text, and captures the name so far. `MENTION_START` matches the `@`. */
const PERSON = new RegExp(String.raw`${MENTION_START}(?! )([\p{L}\p{M}\p{N}_.'’ -]{0,64})$`, 'u');
/**
 * Matches `#room` at the end of a text. It skips `#17`, which is an issue number or the like, and a lone `#`,
 * which starts a heading.
 */
const ROOM = /(?:^|[^\w.#&/-])#(?!\d+$)([\p{L}\p{M}\p{N}_.-]{1,32})$/u;
/**
 * Matches `:name` at the end of a text. The colon must begin a word, so `10:30` and `Re:` do not match.
 * Chinese and Japanese have no spaces, so there it may follow any character.
 */
const EMOJI =
  /(?:^|[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}]|[^\p{L}\p{M}\p{N}\p{Pe}:;=_./\\-]):([a-z0-9_+\u00df-\u00ff-]{2,32})$/iu;
/**
 * Matches the part after the colon of emoticons, which must not open the emoji list. The alternatives are a
 * nose (`:-P`, but `:-1` is an emoji), capitals (`:DD`, `:xD`), a capital and a small letter (`:Oo`), and a
 * repeated character (`:oo`, `:33`).
 */
const SMILEY = /^(?:-(?!1$).*|[a-z]?[A-Z]+|[A-Z][a-z]|([a-z0-9])\1+)$/;

const PATTERNS = [
  ['person', PERSON],
  ['room', ROOM],
  ['emoji', EMOJI],
] as const;

/** Returns the word before the caret if it can be completed, or null. */
export function partialWordAt(text: string, caret: number): PartialWord | null {
  const before = text.slice(Math.max(0, caret - MAX_UNITS), caret);
  // A command must be at the start of the text, so `before` must not have been cut.
  if (caret < MAX_UNITS && /^\/[a-z]*$/i.test(before))
    return { kind: 'command', word: before.slice(1), start: 0, end: caret };

  for (const [kind, pattern] of PATTERNS) {
    const word = pattern.exec(before)?.[1];
    if (word === undefined || (kind === 'emoji' && SMILEY.test(word))) continue;
    return { kind, word, start: caret - word.length - 1, end: caret };
  }
  return null;
}

/** Replaces the typed word with the choice and a space. Returns the new text and caret position. */
export function applyCompletion(
  text: string,
  { start, end }: PartialWord,
  choice: string,
): { readonly text: string; readonly caret: number } {
  const rest = text.slice(end);
  const space = /^\s/.test(rest) ? '' : ' ';
  return { text: `${text.slice(0, start)}${choice}${space}${rest}`, caret: start + choice.length + 1 };
}

/** Whether the typed word is a prefix of a name, or of one of its words. If so, Enter picks it directly. */
export const isPrefixMatch = ({ kind, word }: PartialWord, names: readonly string[]): boolean =>
  word !== '' &&
  names.some((name) =>
    [name, ...(kind === 'person' ? name.split(/[\s_.-]/) : [])].some((part) =>
      foldForSearch(part).startsWith(foldForSearch(word)),
    ),
  );
