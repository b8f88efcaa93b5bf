/*
 * Entering people by name. `PersonField` is an input with suggestions, `resolvePerson` turns a typed name
 * into an account, and `PersonForm` combines the two to run a command for each person.
 */

import type { JSX } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { nameResolver } from '../../../chat/text/names.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { resolverFor, type Mentionable } from '../model/names.ts';
import { colleaguesFirst, matchPeople, preferActive } from '../model/people-order.ts';
import { isDeactivated, markedName } from '../model/roles.ts';
import { expandUserGroups, userGroupHint, userGroupNamed } from '../model/user-groups.ts';
import type { ChatProps, ChatSession, Outcome } from '../session/chat-session.ts';
import { expectsReplies, waitForLists, type Wait } from '../session/waits.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';
import { useDraftText } from '../ui/dialog-parts.tsx';
import { Avatar, isImeKey } from '../ui/elements.tsx';
import { PersonMark } from '../ui/person-mark.tsx';
import { holdKeys, postponeKey } from '../ui/type-ahead.ts';

const MAX_SHOWN = 6;
const DEBOUNCE_MS = 150;
/** The highlighted index while the arrow keys have selected no suggestion. */
const NONE = -1;
const LIST_KEYS = ['ArrowDown', 'ArrowUp', 'Escape'];

interface PersonFieldProps {
  readonly label: string;
  readonly typed: string;
  /** The part of the text for which people are suggested, if it is not all of it. */
  readonly current?: string;
  readonly onType: (typed: string) => void;
  readonly session: ChatSession;
  /** People who are not suggested. */
  readonly exclude: readonly string[];
  /** Whether user groups are suggested too. */
  readonly takesUserGroups: boolean;
  /**
   * Called when a suggestion is chosen. The second argument is the display name if that is unique, and
   * otherwise the account name.
   */
  readonly onChoose: (person: Mentionable, uniqueName: string) => void;
  /**
   * Called on Enter if no suggestion is highlighted, and the text is a full name or matches nobody. Without
   * it, the form is submitted.
   */
  readonly onEnter?: (() => void) | undefined;
}

/** A field for a person's account name or display name, with suggestions below it. */
export function PersonField(props: PersonFieldProps): JSX.Element {
  const {
    label,
    typed,
    current = typed,
    onType,
    session,
    exclude,
    takesUserGroups,
    onChoose,
    onEnter,
  } = props;
  const [highlighted, setHighlighted] = useState(NONE);
  const [isOpen, setIsOpen] = useState(false);
  const id = useId();

  const word = withoutAtSign(current);
  const { people, searchNow } = useFoundPeople(session, word);
  const state = session.state.value;
  const userGroups = takesUserGroups ? state.userGroups : [];
  const candidates = [
    ...people.filter(({ name }) => !exclude.includes(name)),
    ...userGroups.map(({ name }) => ({ name, displayName: '' })),
  ];
  const suggestions = isOpen && word !== '' ? matchPeople(state.people, candidates, word, MAX_SHOWN) : [];

  const choose = (person: Mentionable): void => {
    // The display name is unique if it resolves to this account alone. It may be shared, or be the name
    // of another account or of a user group.
    const isUnique =
      resolverFor(state.people)(person.displayName).join() === person.name &&
      userGroupNamed(userGroups, person.displayName) === undefined;
    setIsOpen(false);
    onChoose(person, isUnique ? person.displayName : person.name);
  };

  /** Returns whether the key was used. Otherwise it submits the form. */
  const handleEnter = (): boolean => {
    // With `onEnter`, a word that is nobody's whole name chooses the first suggestion, even if that is not
    // highlighted.
    const choosesFirst = onEnter !== undefined && nameResolver(people)(word).length === 0;
    const person = suggestions[highlighted] ?? (choosesFirst ? suggestions[0] : undefined);

    if (person !== undefined) choose(person);
    else if (onEnter !== undefined) onEnter();
    else return false;
    return true;
  };

  /** Returns whether the key was used. The arrow keys wrap around. */
  const handleListKey = (key: string): boolean => {
    const count = suggestions.length;
    if (count === 0) return false;

    if (key === 'ArrowDown') setHighlighted((highlighted + 1) % count);
    else if (key === 'ArrowUp') setHighlighted((Math.max(highlighted, 0) + count - 1) % count);
    else if (key === 'Escape') setIsOpen(false);
    else return false;
    return true;
  };

  const onKeyDown = (event: KeyboardEvent): void => {
    if (isImeKey(event)) return;

    // Without `onEnter`, Enter submits the form, which looks the name up itself.
    const needsSuggestions = event.key === 'Enter' ? onEnter !== undefined : LIST_KEYS.includes(event.key);
    if (isOpen && needsSuggestions && postponeKey(event, searchNow)) return;

    const isUsed = event.key === 'Enter' ? handleEnter() : handleListKey(event.key);
    if (!isUsed) return;

    event.preventDefault();
    event.stopPropagation();
  };

  return (
    <>
      <label class="field">
        {label}
        <input
          dir="auto"
          role="combobox"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          aria-autocomplete="list"
          aria-expanded={suggestions.length > 0}
          aria-controls={id}
          aria-activedescendant={suggestions[highlighted] === undefined ? undefined : `${id}-${highlighted}`}
          value={typed}
          onInput={({ currentTarget }) => {
            onType(currentTarget.value);
            setHighlighted(NONE);
            setIsOpen(true);
          }}
          onKeyDown={onKeyDown}
        />
      </label>
      <ul
        id={id}
        class="option-list wraps"
        role="listbox"
        aria-label={say('peopleCalled')}
        hidden={suggestions.length === 0}
      >
        {suggestions.map((person, index) => (
          <li
            key={person.name}
            id={`${id}-${index}`}
            role="option"
            aria-selected={index === highlighted}
            // Keeps the focus in the field.
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => choose(person)}
          >
            <Suggestion {...person} state={state} />
          </li>
        ))}
      </ul>
    </>
  );
}

/** The content of an option, which is a person or a user group. */
function Suggestion({ name, displayName, state }: Mentionable & Pick<ChatProps, 'state'>): JSX.Element {
  const userGroup = userGroupNamed(state.userGroups, name);
  if (userGroup !== undefined)
    return (
      <>
        <Avatar name={name} letters="@" />
        <span class="grows">
          <span class="name">{name}</span>
          <span class="soft">{userGroupHint(userGroup)}</span>
        </span>
      </>
    );

  return (
    <>
      <Avatar name={name} shown={displayName || name} />
      <span class="grows">
        <span class="name">{displayName || name}</span>
        <PersonMark people={state.people} name={name} />
        {displayName !== '' && <span class="soft">{name}</span>}
      </span>
    </>
  );
}

interface FoundPeople {
  readonly people: readonly Mentionable[];
  /** Searches at once, unless `people` are the results for the current word. */
  readonly searchNow: () => Wait;
}

/** Searches the cluster while the user types. The last results stay until the next ones arrive. */
function useFoundPeople(session: ChatSession, word: string): FoundPeople {
  const [found, setFound] = useState({ word: '', people: [] as readonly Mentionable[] });
  const search = async (isCurrent = (): boolean => true): Promise<void> => {
    const people = word === '' ? [] : await findActivePeople(session, word);
    if (isCurrent()) setFound({ word, people });
  };
  useDebouncedEffect([word, session], DEBOUNCE_MS, search);

  const isAwaited = word !== '' && word !== found.word && expectsReplies(session.state.value);
  return { people: found.people, searchNow: () => (isAwaited ? search() : null) };
}

/** A deactivated person is not suggested, and is chosen only by a whole name. */
async function findActivePeople(session: ChatSession, word: string): Promise<readonly Mentionable[]> {
  await waitForLists(session);
  const found = await session.findPeople(word);
  return found.filter(({ name }) => !isDeactivated(session.state.value.people, name));
}

/** Returns the typed text without a leading `@`. */
const withoutAtSign = (typed: string): string => typed.trim().replace(/^@/, '');

/** The person that a typed name resolves to. `one` is an exact match, and `perhaps` a partial one. */
type ResolvedPerson =
  | { readonly kind: 'one' | 'perhaps'; readonly name: string; readonly shown: string }
  | { readonly kind: 'unclear'; readonly why: string };

/**
 * Resolves a typed account name or display name to an account.
 * @param among with `active`, a deactivated namesake does not make a name ambiguous.
 */
export async function resolvePerson(
  session: ChatSession,
  typed: string,
  among: 'active' | 'all',
): Promise<ResolvedPerson> {
  const word = withoutAtSign(typed);
  const people = await findActivePeople(session, word);

  // The search has loaded the matching profiles. First, the word may be someone's whole name.
  const known = session.state.value.people;
  const namesakes = resolverFor(known)(word);
  const meant = among === 'active' ? preferActive(known, word, namesakes) : colleaguesFirst(known, namesakes);
  const listOf = (names: readonly string[]): string =>
    names.map((it) => markedName(known, it, it)).join(', ');
  const [name] = meant;
  if (meant.length > 1)
    return { kind: 'unclear', why: say('severalCalled', { name: word, names: listOf(meant) }) };
  if (name !== undefined) return { kind: 'one', name, shown: word };

  // Otherwise it may be a part of just one person's name.
  const [only, other] = people;
  if (only !== undefined && other === undefined)
    return { kind: 'perhaps', name: only.name, shown: only.displayName || only.name };

  // The account may exist although the search did not return it.
  if (await session.exists(word)) return { kind: 'one', name: word, shown: word };

  const names = listOf(people.slice(0, MAX_SHOWN).map(({ name }) => name));
  return {
    kind: 'unclear',
    why: say(names === '' ? 'nobodyIsCalled' : 'severalCalled', { name: word, names }),
  };
}

/** The outcome of a command for one person. A success may have a sentence of its own. */
export type PersonOutcome = Outcome | { readonly kind: 'done'; readonly text: string };

/** The sentence for an outcome; empty for a success that has none. */
export function sentenceOf(outcome: PersonOutcome): string {
  if (outcome.kind === 'refused') return outcome.why;
  return 'text' in outcome ? outcome.text : '';
}

interface PersonFormProps extends Pick<PersonFieldProps, 'label' | 'session' | 'exclude'> {
  readonly button: string;
  /** The room's name, which is part of the key for the field's unsent text. */
  readonly scope: string;
  /** Whether the field accepts one name, or several names and user groups, separated by commas. */
  readonly accepts: 'one' | 'several';
  /** Whom a name can mean if it is shared with a deactivated account. */
  readonly among?: 'active' | 'all';
  /** Called with the account name of each person. */
  readonly onSubmit: (name: string) => Promise<PersonOutcome>;
  /** Called after all names have been processed. */
  readonly onDone?: () => void;
}

/**
 * A form that runs a command for each person named in its field, and lists the outcomes. Refused names stay
 * in the field. A partial name is completed, and a user group is replaced with its members. Both must be
 * submitted again.
 */
export function PersonForm(props: PersonFormProps): JSX.Element {
  const { label, button, scope, accepts, among = 'active', session, exclude, onSubmit, onDone } = props;

  const [typed, setTyped] = useDraftText(`${scope} ${label}`, '');
  const [results, setResults] = useState<readonly PersonOutcome[]>([]);
  /** Mutable state, which `submit` reads again after it has waited. */
  const { current: form } = useRef({ typed, isBusy: false });
  form.typed = typed;

  const parts = accepts === 'one' ? [typed] : typed.split(',').map((part) => part.trim());
  // A display name with a comma would be split, so the list uses the account name instead.
  const listed = (shown: string, name: string): string => (shown.includes(',') ? name : shown);

  /** Puts the members of the user groups among these names into the field. Returns whether it found one. */
  const expand = (typedNames: readonly string[]): boolean => {
    const expanded =
      accepts === 'several' ? expandUserGroups(session.state.value, typedNames, exclude) : null;
    if (expanded === null) return false;

    const { names, report } = expanded;
    const nextStep = names.length === 0 ? [] : [say('Choose “{button}” to confirm.', { button })];
    setTyped([...names, ''].join(', '));
    setResults([report, ...nextStep].map((text) => ({ kind: 'done', text })));
    return true;
  };

  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const wanted = [...new Set(parts.map(withoutAtSign))].filter((part) => part !== '');
    if (wanted.length === 0 || form.isBusy || expand(wanted)) return;
    form.isBusy = true;
    // A list takes a request or two for each name.
    if (wanted.length > 1) setResults([{ kind: 'done', text: say('oneMoment') }]);

    const remaining: string[] = [];
    const outcomes: PersonOutcome[] = [];
    for (const part of wanted) {
      const person = await resolvePerson(session, part, among);
      if (person.kind === 'perhaps') {
        // The completed name is put into the field, for the user to confirm.
        remaining.push(listed(person.shown, person.name));
        continue;
      }

      const outcome: PersonOutcome =
        person.kind === 'unclear' ? { kind: 'refused', why: person.why } : await onSubmit(person.name);
      if (outcome.kind === 'refused') remaining.push(part);
      if (sentenceOf(outcome) !== '') outcomes.push(outcome);
    }
    form.isBusy = false;

    // The user may have begun another name meanwhile.
    const typedSince = form.typed.startsWith(typed) ? form.typed.slice(typed.length) : form.typed;
    setTyped([...remaining, typedSince].filter((part) => part !== '').join(', '));

    const isPlainSuccess = outcomes.length === 0 && remaining.length === 0;
    setResults(isPlainSuccess ? [{ kind: 'done', text: say('done') }] : outcomes);
    onDone?.();
  };

  /** Replaces the name that is being typed. In a list, a comma follows, ready for the next name. */
  const complete = ({ name }: Mentionable, uniqueName: string): void => {
    if (accepts === 'one') return setTyped(uniqueName);

    const names = [...parts.slice(0, -1), listed(uniqueName, name)];
    if (!expand(names)) setTyped([...names, ''].join(', '));
  };

  return (
    <form class="field-form" onSubmit={(event) => holdKeys(submit(event))}>
      <PersonField
        label={label}
        typed={typed}
        current={parts.at(-1) ?? ''}
        onType={(next) => {
          setTyped(next);
          setResults([]);
        }}
        session={session}
        exclude={exclude}
        takesUserGroups={accepts === 'several'}
        onChoose={complete}
      />
      <Button type="submit">{button}</Button>
      <p role="status">
        {results.map((outcome, at) => (
          <span key={at} class={outcome.kind === 'refused' ? 'problem' : 'soft'}>
            {at > 0 && <br />}
            {sentenceOf(outcome)}
          </span>
        ))}
      </p>
    </form>
  );
}
