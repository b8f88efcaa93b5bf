/* The People tab: all accounts except the bots of webhooks, with their counts, filters and a search field. */

import type { JSX } from 'preact';
import { useId, useMemo, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { locale, say } from '../i18n/say.ts';
import { matchPeople } from '../model/people-order.ts';
import { DEBOUNCE_MS } from '../navigation/directory.tsx';
import { usePeopleSearch } from '../ui/async-effect.ts';
import { InputField } from '../ui/elements.tsx';
import type { Account } from './accounts.ts';
import { InviteGuest } from './invite-guest.tsx';
import { Invite } from './invite.tsx';
import { NotLoaded, Rows, useList, type TabProps } from './parts.tsx';
import { PersonRow } from './person-row.tsx';
import { hookIn } from './webhooks.tsx';

const BY_NAME = new Intl.Collator(locale);

/** The filters, by the keys of their labels. */
const FILTERS = {
  allAccounts: () => true,
  guests: (it) => it.isGuest === true,
  deactivatedAccounts: (it) => it.isDeactivated === true,
  neverSignedIn: (it) => it.hasNeverSignedIn === true,
  noEmailAddress: (it) => it.lacksAddress === true,
} satisfies Record<string, (account: Account) => boolean>;

type Filter = keyof typeof FILTERS;

interface PeopleProps extends TabProps {
  /** Null if the node has not listed them. The tab then shows the page's profiles, and has no filters. */
  readonly accounts: readonly Account[] | null;
  readonly isLoading: boolean;
}

export function People({ accounts, isLoading, ...tab }: PeopleProps): JSX.Element {
  const { state, session } = tab;
  const [query, setQuery] = useState('');
  const wanted = query.trim().replace(/^@/, '');
  // The cluster is searched only if the full list is missing. An empty text sends no request.
  usePeopleSearch(session, accounts === null ? wanted : '', DEBOUNCE_MS);

  // An account stays listed after an action has taken it out of the filter, because its row has the outcome.
  const [chosenFilter, setFilter] = useState<Filter>('allAccounts');
  const [changedNames, setChangedNames] = useState<readonly string[]>([]);
  const filter = accounts === null ? 'allAccounts' : chosenFilter;
  const chooseFilter = (next: Filter): void => {
    setFilter(next);
    setChangedNames([]);
  };

  // Each action lengthens `changedNames`, which reloads the list. The person who was just deactivated may
  // have created a webhook since the tab was opened.
  const webhooks = useList(session, requestLine('administration', 'webhooks'), changedNames.length).lines;

  const sorted = useMemo(() => {
    const webhookBots = new Set(webhooks?.map((line) => hookIn(line).bot));
    return (accounts ?? [...state.people.values()])
      .filter(({ name }) => !webhookBots.has(name))
      .sort((a, b) => BY_NAME.compare(a.displayName || a.name, b.displayName || b.name));
  }, [accounts, state.people, webhooks]);

  // The order follows the profiles as they were when the list began. Otherwise deactivating a person would
  // send their row, with the outcome, to the end.
  const profilesAtStart = useMemo(() => state.people, [filter, wanted, isLoading]);
  const searchMatches = useMemo(
    () => matchPeople(profilesAtStart, sorted, wanted, Infinity),
    [profilesAtStart, sorted, wanted],
  );
  const found = searchMatches.filter((it) => FILTERS[filter](it) || changedNames.includes(it.name));

  const rows = found.map((account) => (
    <PersonRow
      key={account.name}
      {...tab}
      account={account}
      webhooks={webhooks ?? []}
      onAct={() => setChangedNames([...changedNames, account.name])}
    />
  ));
  const isPartial = !isLoading && accounts === null && !session.people.isComplete;
  return (
    <>
      <Invite {...tab} />
      <InviteGuest {...tab} />
      <InputField label={say('findPeople')} type="search" value={query} onText={setQuery} />
      {accounts !== null && <Filters accounts={searchMatches} chosen={filter} onChoose={chooseFilter} />}
      {isPartial && wanted === '' && <p class="soft">{say('searchForOthers')}</p>}
      {isLoading ? <NotLoaded problem="" /> : <Rows key={`${filter} ${wanted}`} rows={rows} />}
      {!isLoading && found.length === 0 && (
        <p class="soft" role="status">
          {say('noMatches')}
        </p>
      )}
    </>
  );
}

interface FiltersProps {
  readonly accounts: readonly Account[];
  readonly chosen: Filter;
  readonly onChoose: (filter: Filter) => void;
}

/** The choice of a filter. Each shows how many of the accounts it leaves. */
function Filters({ accounts, chosen, onChoose }: FiltersProps): JSX.Element {
  const group = useId();
  const hasGuests = chosen === 'guests' || accounts.some(FILTERS.guests);
  const filters = (Object.keys(FILTERS) as Filter[]).filter((it) => it !== 'guests' || hasGuests);
  return (
    <div class="filters" role="radiogroup" aria-label={say('filterPeople')}>
      {filters.map((filter) => (
        <label key={filter}>
          <input type="radio" name={group} checked={filter === chosen} onChange={() => onChoose(filter)} />
          {say(filter)} <b>{accounts.filter(FILTERS[filter]).length.toLocaleString(locale)}</b>
        </label>
      ))}
    </div>
  );
}
