/*
 * The search for messages: the dialog with its filters, the syntax of the search field, and the request to
 * the cluster.
 */

import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import { parseConversationLine } from '../../../client/server-line.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf, listedConversations } from '../model/conversation.ts';
import { displayName, findNames, conversationName } from '../model/names.ts';
import { findRoomByName } from '../model/room-name.ts';
import { resolvePerson } from '../rooms/person-field.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import { Dialog, Problem, InputField } from '../ui/elements.tsx';

interface SearchDialogProps {
  readonly state: ChatState;
  readonly session: ChatSession;
  /** The text of the search field. */
  readonly query: string;
  readonly onSearch: (typed: string) => void;
  readonly onClose: () => void;
}

/**
 * A form for the search filters, such as `from:ann`. It fills the search field, which shows users the syntax.
 */
export function SearchDialog({
  state,
  session,
  query: searchText,
  onSearch,
  onClose,
}: SearchDialogProps): JSX.Element {
  const initial = parseSearch(searchText);
  const [fields, setFields] = useState<SearchFields>({
    ...initial,
    from: initial.from && displayName(state.people, initial.from),
  });
  const [problem, setProblem] = useState('');
  const id = useId();
  const set = (change: Partial<SearchFields>): void => {
    setFields({ ...fields, ...change });
    setProblem('');
  };
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const typed = fields.from.trim();
    const author = typed === '' ? null : await resolvePerson(session, typed);
    if (author?.kind === 'unclear') return setProblem(author.why);
    const search = formatSearch({ ...fields, from: author?.name ?? '' });
    if (search === '') return setProblem(say('fillInOne'));
    onSearch(search);
    onClose();
  };
  const people = [...state.people.values()].map(({ name }) => displayName(state.people, name));
  return (
    <Dialog title={say('findTitle')} onClose={onClose}>
      <form class="stack" onSubmit={(event) => void submit(event)}>
        <InputField
          label={say('withWords')}
          type="search"
          dir="auto"
          value={fields.words}
          onText={(text) => set({ words: text })}
        />
        <InputField
          label={say('writtenBy')}
          dir="auto"
          list={id}
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={fields.from}
          onText={(text) => set({ from: text })}
        />
        <datalist id={id}>
          {[...new Set(people)]
            .sort((a, b) => a.localeCompare(b))
            .map((name) => (
              <option key={name} value={name} />
            ))}
        </datalist>
        <label class="field">
          {say('inConversation')}
          <select
            value={keyOf(fields.within)}
            onChange={({ currentTarget }) => set({ within: currentTarget.value })}
          >
            <option value="">{say('inAllConversations')}</option>
            {listedConversations(state).map(({ name }) => (
              <option key={name} value={keyOf(name)}>
                {conversationName(state, name)}
              </option>
            ))}
          </select>
        </label>
        <div class="days">
          <InputField
            label={say('fromDay')}
            type="date"
            value={fields.after}
            onText={(text) => set({ after: text })}
          />
          <InputField
            label={say('beforeDay')}
            type="date"
            value={fields.before}
            onText={(text) => set({ before: text })}
          />
        </div>
        <label class="check">
          <input
            type="checkbox"
            checked={fields.hasFile}
            onChange={({ currentTarget }) => set({ hasFile: currentTarget.checked })}
          />{' '}
          {say('onlyFiles')}
        </label>
        <Problem text={problem} />
        <Button variant="primary" type="submit">
          {say('search')}
        </Button>
      </form>
    </Dialog>
  );
}

/** The parts of a search. Empty ones are ignored. */
interface SearchFields {
  readonly words: string;
  /** The name of an account. */
  readonly from: string;
  /** A room, or the other person of a direct conversation. */
  readonly within: string;
  /** The date range, as `2026-03-01`. The day `before` is excluded. */
  readonly after: string;
  readonly before: string;
  readonly hasFile: boolean;
}

const FILTER = /^(from|in|after|before|has):(.+)$/i;
const DAY = /^(\d{4})-(\d{1,2})-(\d{1,2})$/;

/** Formats a search for the search field: `tea from:ann in:#lobby after:2026-03-01`. */
export const formatSearch = ({ words, from, within, after, before, hasFile }: SearchFields): string =>
  [
    words.trim(),
    from && `from:${from}`,
    within && `in:${within}`,
    after && `after:${after}`,
    before && `before:${before}`,
    hasFile && 'has:file',
  ]
    .filter(Boolean)
    .join(' ');

/** Parses the search field's text into its parts. Anything that is not a filter is a search word. */
export function parseSearch(typed: string): SearchFields {
  const fields = { words: [] as string[], from: '', in: '', after: '', before: '', has: '' };
  for (const word of typed.split(/\s+/)) {
    const [, name = '', value = ''] = FILTER.exec(word) ?? [];
    const key = name.toLowerCase() as 'from' | 'in' | 'after' | 'before' | 'has';
    const isDayValid = !['after', 'before'].includes(key) || DAY.test(value);
    const isValid = key === 'has' ? value === 'file' : isDayValid;
    // Each filter counts only once. A repeated one is a search word.
    const isFilter = name !== '' && fields[key] === '' && isValid;
    if (isFilter) fields[key] = value;
    else fields.words.push(word);
  }
  const { words, from, in: within, after, before, has } = fields;
  return { words: words.join(' ').trim(), from, within, after, before, hasFile: has !== '' };
}

type SearchState = Pick<ChatState, 'conversations' | 'people' | 'account' | 'rooms'>;

/**
 * Resolves `me`, `@ann`, or a part of a name that only one person has, to an account name. Anything else
 * stays as typed.
 */
function resolveAccount(typed: string, { people, account }: SearchState): string {
  const name = typed.replace(/^@/, '');
  if (keyOf(typed) === 'me' && account !== null) return account.name;
  const [only, other] =
    people.has(keyOf(name)) || name.startsWith('#') ? [] : findNames([...people.values()], name, 2);
  return only !== undefined && other === undefined ? only.name : name;
}

/**
 * Builds the arguments of the `search` request, which are `TERMS` or `TERMS|CONVERSATION`. The first `in:`
 * that names a known conversation becomes the second argument. `from:` is resolved to an account, and days
 * begin in the user's time zone.
 */
export function searchArguments(typed: string, state: SearchState): string {
  const { conversations } = state;
  let within = '';
  const terms = typed
    .replaceAll('|', ' ')
    .split(/\s+/)
    .flatMap((term) => {
      const [, name = '', value = ''] = FILTER.exec(term) ?? [];
      const conversation =
        name.toLowerCase() === 'in'
          ? [value, findRoomByName(state, value) ?? `#${value}`, resolveAccount(value, state)]
              .map((candidate) => conversations.get(keyOf(candidate)))
              .find(Boolean)
          : undefined;
      if (conversation !== undefined && within === '') {
        within = conversation.name;
        return [];
      }
      if (name.toLowerCase() === 'from') return `from:${resolveAccount(value, state)}`;
      const day = /^(after|before)$/i.test(name) ? DAY.exec(value) : null;
      return day === null
        ? term
        : `${name}:${beginningOfDay(Number(day[1]), Number(day[2]), Number(day[3]))}`;
    });
  return within === '' ? terms.join(' ') : `${terms.join(' ')}|${within}`;
}

/** The text of the current search. */
let currentSearch = '';

/**
 * Searches messages, and stores them in `state.found`, newest first. An empty text ends the search.
 * @param below continues the search below this message ID; 0 starts at the newest.
 */
export async function search({ state, request }: ChatSession, typed: string, below = 0): Promise<void> {
  currentSearch = typed;
  const set = (change: Partial<ChatState>): void => state.change((now) => ({ ...now, ...change }));
  if (typed === '') return set({ found: null });
  const query = searchArguments(typed, state.value);
  // The request is `search|words|conversation|below`, so an empty conversation field must be added before
  // `below`.
  const pagingFields = below === 0 ? '' : `${query.includes('|') ? '' : '|'}|${below}`;
  const { lines, text } = await request(`search|${query}${pagingFields}`);
  // Drops the reply if the user has started another search.
  if (currentSearch !== typed) return;
  const found = lines.flatMap((fields) => parseConversationLine(fields) ?? []);
  const earlierResults = below === 0 ? [] : (state.value.found ?? []);
  set({ found: [...earlierResults, ...found], foundDownTo: Number(/^more\|(\d+)/.exec(text)?.[1] ?? 0) });
}

/** Formats local midnight of a day with its UTC offset: `2026-03-01T00:00+01:00`. */
function beginningOfDay(year: number, month: number, day: number): string {
  const twoDigits = (number: number): string => String(number).padStart(2, '0');
  const minutes = -new Date(year, month - 1, day).getTimezoneOffset();
  const hours = Math.trunc(Math.abs(minutes) / 60);
  const rest = Math.abs(minutes) % 60;
  return `${year}-${twoDigits(month)}-${twoDigits(day)}T00:00${minutes < 0 ? '-' : '+'}${twoDigits(hours)}:${twoDigits(rest)}`;
}
