/*
 * The results of the sidebar's search field. They fill the main panel, or on a phone the space below the
 * field.
 *
 * `search` loads the messages into `state.found`, a page at a time. It returns only the cursor of the next
 * page (`next`) and any `problem`, or null if a newer search has replaced it.
 */

import type { JSX } from 'preact';
import { useContext, useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { ConversationLine } from '../../../client/server-line.ts';
import { useEmojiCodes } from '../composer/emoji.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { useWholeTexts } from '../messages/whole-texts.ts';
import { localText } from '../model/built-in-messages.ts';
import type { ChatState } from '../model/chat-state.ts';
import { isRoom, keyOf } from '../model/conversation.ts';
import { plainTextWithNames } from '../model/mentions.ts';
import { shownName, conversationName } from '../model/names.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';
import { focusedSearchField, IconButton, isImeKey } from '../ui/elements.tsx';
import { Loading, OutageContext } from '../ui/loading.tsx';
import { PagedList } from '../ui/paged-list.tsx';
import { GuestMark } from '../ui/person-mark.tsx';
import { useScrollToTop } from '../ui/scroll-to-top.ts';
import { postponeKey } from '../ui/type-ahead.ts';
import { conversationsMatching, DEBOUNCE_MS, PersonEntry } from './directory.tsx';
import { MessageEntry } from './message-entry.tsx';
import { excerptOf } from './search-excerpt.ts';
import { SearchFilters } from './search-filters.tsx';
import { filterWarnings, search, searchArguments, type SearchOutcome } from './search.ts';

/** The shortest query for which people are searched. One letter would match too many. */
const MIN_QUERY_LENGTH = 2;
/** More matching rooms and people would push the messages out of sight. */
const MAX_CONVERSATIONS = 5;

interface SearchResultsProps {
  readonly query: string;
  readonly state: ChatState;
  readonly session: ChatSession;
  /** True while the user views a result. The list stays mounted, so that the user can return to it. */
  readonly isHidden: boolean;
  /** Replaces the query. An empty one ends the search. */
  readonly onSearch: (query: string) => void;
  readonly onOpenMessage: () => void;
}

type Searched = SearchOutcome & { readonly query: string };

/** The sentence above the messages, which screen readers announce. */
function summaryOf({ query, next, problem }: Searched, count: number): string {
  if (problem !== '') return problem;
  if (next !== null) return say('foundSoFar', { n: count, words: query });
  return count === 0
    ? say('nothingFound', { words: query })
    : say('messagesFound', { n: count, words: query });
}

/** Names a message's author, and its room or recipient. */
function headlineOf({ from, conversation }: ConversationLine, state: ChatState): JSX.Element {
  // A direct conversation has the other person's name, so their messages went to the user.
  const recipient = keyOf(conversation) === keyOf(from) ? (state.account?.name ?? '') : conversation;
  const name = conversationName(state, recipient);
  return (
    <>
      <bdi class="name">{shownName(state.people, from)}</bdi>
      <GuestMark people={state.people} name={from} /> {isRoom(recipient) ? name : say('toPerson', { name })}
    </>
  );
}

/** Postpones Down in the search field while results load, because it would select one of an earlier query. */
function usePostponedDown(isLoading: boolean): void {
  useLayoutEffect(() => {
    if (!isLoading) return undefined;

    const loading = new AbortController();
    const loaded = new Promise((resolve) => loading.signal.addEventListener('abort', resolve));
    const onKeyDown = (event: KeyboardEvent): void => {
      const isDown = event.key === 'ArrowDown' && !event.altKey && !isImeKey(event);
      if (isDown && focusedSearchField() !== null) postponeKey(event, () => loaded);
    };

    document.addEventListener('keydown', onKeyDown, { capture: true, signal: loading.signal });
    return () => loading.abort();
  }, [isLoading]);
}

/** Lists the people, rooms and messages that match a query. */
export function SearchResults(props: SearchResultsProps): JSX.Element {
  const { query, state, session, isHidden, onSearch, onOpenMessage } = props;
  const onClose = (): void => onSearch('');
  /** The accounts that the cluster has found, and the query for which it found them. */
  const [people, setPeople] = useState({ query, names: [] as readonly string[] });
  /** The search whose results are shown. They stay while the next ones are loading. */
  const [searched, setSearched] = useState<Searched | null>(null);

  // A message with several files consists of several lines, and the search finds only one of them.
  const lines = state.found?.filter(({ kind }) => kind !== 'deleted') ?? [];
  const messages = useWholeTexts(lines, { state, session });
  const textWithEmoji = useEmojiCodes(messages);
  useEffect(() => void session.people.ensure(lines.map(({ from }) => from)), [session, state.found]);

  useDebouncedEffect([query, session], DEBOUNCE_MS, async (isCurrent) => {
    const found = query.length >= MIN_QUERY_LENGTH ? await session.findPeople(query) : [];
    if (!isCurrent()) return;
    setPeople({ query, names: found.map(({ name }) => name) });

    // The previous summary must not count this query's first results.
    const outcome = await search(session, query, null, () => setSearched(null));
    if (outcome !== null) setSearched({ ...outcome, query });
  });

  const searchOlder = async (): Promise<void> => {
    // A cursor belongs to its query, and the user may have typed on.
    if (searched?.query !== query || searched.next === null) return;
    const outcome = await search(session, query, searched.next);
    if (outcome !== null) setSearched({ ...outcome, query });
  };

  // Closing the results ends the search, as an empty query does.
  const endSearch = (): void => void search(session, '');
  useEffect(() => endSearch, [session]);

  // While the user types on, the people found for the start of the query stay listed.
  const foundPeople = query.startsWith(people.query) ? people.names : [];
  const conversations = conversationsMatching(state, query, foundPeople);
  /** The query for which the user has asked for all of them. */
  const [unfoldedQuery, setUnfoldedQuery] = useState('');
  const maxShown = unfoldedQuery === query ? Infinity : MAX_CONVERSATIONS;

  const isUpToDate = searched?.query === query;
  // During an outage, the results of an earlier query would pass for those of this one.
  const isStalled = useContext(OutageContext) !== '' && !isUpToDate;
  const listed = isStalled ? null : searched;
  const warnings = listed?.problem === '' ? filterWarnings(listed.query, state) : [];
  usePostponedDown(!isUpToDate && !isStalled);

  // The messages of a query arrive later than its rooms, and replace the list once more.
  const list = useScrollToTop<HTMLDivElement>(`${query}\n${searched?.query}`);

  const [sentTerms = ''] = searchArguments(query, state).split('|');
  const shown = (name: string): string => shownName(state.people, name);
  return (
    <section class="conversation results" aria-label={say('searchResults')} hidden={isHidden}>
      <header>
        <h2 class="who">{say('searchResults')}</h2>
        <IconButton icon="close" label={say('close')} onClick={onClose} />
      </header>
      <div ref={list} class="activity">
        <SearchFilters state={state} session={session} query={query} onSearch={onSearch} />
        <PagedList
          more={say('showMore')}
          onMore={conversations.length > maxShown ? () => setUnfoldedQuery(query) : null}
          rows={conversations.slice(0, maxShown).map((name) => (
            <li key={name}>
              <PersonEntry name={name} state={state} onOpen={onClose} />
            </li>
          ))}
        />
        <h3 class={conversations.length > 0 ? 'date' : 'for-readers'}>{say('messages')}</h3>
        <p class="soft summary" role="status">
          {warnings.map((warning) => (
            <span key={warning} class="notice">
              {warning}{' '}
            </span>
          ))}
          {listed === null ? <Loading text={say('searching')} /> : summaryOf(listed, messages.length)}
          {isUpToDate && conversations.length > 0 && (
            <span class="for-readers"> {say('conversationsFound', { n: conversations.length })}</span>
          )}
        </p>
        <PagedList
          isBusy={!isUpToDate}
          more={say('searchOlder')}
          onMore={listed?.next ? () => void searchOlder() : null}
          rows={(isStalled ? [] : messages).map((line) => (
            <li key={line.id}>
              <MessageEntry
                line={line}
                author={shown(line.from)}
                headline={headlineOf(line, state)}
                time={formatDateTime(line.time)}
                class="found"
                onOpen={onOpenMessage}
              >
                <span class="preview" dir="auto">
                  <HighlightedText
                    text={plainTextWithNames(localText(state, { ...line, text: textWithEmoji(line) }), shown)}
                    source={line.text}
                    query={sentTerms}
                  />
                </span>
              </MessageEntry>
            </li>
          ))}
        />
      </div>
    </section>
  );
}

/** The part of a message that has a hit, with the search terms highlighted. */
function HighlightedText(props: {
  readonly text: string;
  readonly source: string;
  readonly query: string;
}): JSX.Element {
  const { text, source, query } = props;
  const parts = useMemo(() => excerptOf(text, source, query), [text, source, query]);
  return <>{parts.map((part, index) => (part.isHit ? <mark key={index}>{part.text}</mark> : part.text))}</>;
}
