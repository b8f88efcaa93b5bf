import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import { conversationName, shownName } from '../model/names.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { Icon } from '../ui/elements.tsx';
import { SearchDialog } from './search-dialog.tsx';
import { formatSearch, parseSearch, resolveFilters, type SearchFields } from './search.ts';

interface SearchFiltersProps extends ChatProps {
  /** The text of the search field. */
  readonly query: string;
  readonly onSearch: (query: string) => void;
}

/** The buttons above the search results. Each shows one filter of the query, and adds or removes it. */
export function SearchFilters(props: SearchFiltersProps): JSX.Element {
  const { state, query, onSearch } = props;
  const fields = parseSearch(resolveFilters(query, state).text);
  /** The filter for whose value the dialog is open. */
  const [asked, setAsked] = useState<keyof SearchFields | null>(null);

  const toggle = (name: keyof SearchFields): void => {
    const value = fields[name];
    if (value === '') setAsked(name);
    else onSearch(formatSearch({ ...fields, [name]: typeof value === 'string' ? '' : !value }));
  };

  const renderFilter = (name: keyof SearchFields, label: string, value = ''): JSX.Element => (
    <button type="button" aria-pressed={Boolean(fields[name])} onClick={() => toggle(name)}>
      {label} <bdi>{value}</bdi>
      {fields[name] !== false && <Icon name={fields[name] === '' ? 'fold' : 'close'} />}
    </button>
  );

  const { from, within, after, before } = fields;
  return (
    <>
      <div class="views">
        {renderFilter('from', say('filterFrom'), from && shownName(state.people, from))}
        {renderFilter('within', say('inConversation'), within && conversationName(state, within))}
        {renderFilter('after', say('filterAfter'), after)}
        {renderFilter('before', say('filterBefore'), before)}
        {renderFilter('hasFile', say('filterFiles'))}
        {renderFilter('hasLink', say('filterLinks'))}
      </div>
      {asked !== null && <SearchDialog {...props} focused={asked} onClose={() => setAsked(null)} />}
    </>
  );
}
