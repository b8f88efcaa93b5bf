/* The dialog with the filters of a search for messages. */

import type { JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf, listedConversations } from '../model/conversation.ts';
import { conversationName, shownName } from '../model/names.ts';
import { colleaguesFirst, personRank } from '../model/people-order.ts';
import { markedName } from '../model/roles.ts';
import { resolvePerson } from '../rooms/person-field.tsx';
import type { ChatSession } from '../session/chat-session.ts';
import { useIsMounted } from '../ui/async-effect.ts';
import { FormActions } from '../ui/dialog-parts.tsx';
import { Dialog, Problem, InputField } from '../ui/elements.tsx';
import { formatSearch, parseSearch, resolveFilters, type SearchFields } from './search.ts';

interface SearchDialogProps {
  readonly state: ChatState;
  readonly session: ChatSession;
  /** The text of the search field. */
  readonly query: string;
  /** The field that gets the focus, instead of the first. */
  readonly focused?: keyof SearchFields;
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
  focused,
  onSearch,
  onClose,
}: SearchDialogProps): JSX.Element {
  // The form starts with the filters that are already in the search field.
  const initial = parseSearch(resolveFilters(searchText, state).text);
  const [fields, setFields] = useState<SearchFields>({
    ...initial,
    from: initial.from && shownName(state.people, initial.from),
  });
  const [problem, setProblem] = useState('');
  const id = useId();
  const set = (change: Partial<SearchFields>): void => {
    setFields({ ...fields, ...change });
    setProblem('');
  };

  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    if (focused !== undefined) form.current?.querySelector<HTMLElement>(`[name=${focused}]`)?.focus();
  }, []);

  const isMounted = useIsMounted();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const typed = fields.from.trim();
    const author = typed === '' ? null : await resolvePerson(session, typed, 'all');
    if (!isMounted()) return;
    if (author?.kind === 'unclear') return setProblem(author.why);

    const search = formatSearch({ ...fields, from: author?.name ?? '' });
    if (search === '') return setProblem(say('fillInOne'));
    onSearch(search);
    onClose();
  };

  const authors = [...state.people.values()]
    .map(({ name }) => ({ name, shown: shownName(state.people, name) }))
    .sort(
      (a, b) =>
        personRank(state.people, a.name) - personRank(state.people, b.name) || a.shown.localeCompare(b.shown),
    );
  return (
    <Dialog title={say('findTitle')} onClose={onClose}>
      <form ref={form} class="stack" onSubmit={(event) => void submit(event)}>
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
          name="from"
          value={fields.from}
          onText={(text) => set({ from: text })}
        />
        <datalist id={id}>
          {authors.map(({ name, shown }) => (
            // Firefox shows only the label, so that has the name too.
            <option key={name} value={shown} label={markedName(state.people, name)} />
          ))}
        </datalist>
        <label class="field">
          {say('inConversation')}
          <select
            name="within"
            value={keyOf(fields.within)}
            onChange={({ currentTarget }) => set({ within: currentTarget.value })}
          >
            <option value="">{say('inAllConversations')}</option>
            {colleaguesFirst(
              state.people,
              listedConversations(state).map(({ name }) => name),
            ).map((name) => (
              <option key={name} value={keyOf(name)}>
                {markedName(state.people, name, conversationName(state, name))}
              </option>
            ))}
          </select>
        </label>
        <div class="field-pair">
          <InputField
            label={say('fromDay')}
            type="date"
            name="after"
            value={fields.after}
            onText={(text) => set({ after: text })}
          />
          <InputField
            label={say('beforeDay')}
            type="date"
            name="before"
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
        <label class="check">
          <input
            type="checkbox"
            checked={fields.hasLink}
            onChange={({ currentTarget }) => set({ hasLink: currentTarget.checked })}
          />{' '}
          {say('onlyLinks')}
        </label>
        <Problem text={problem} />
        <FormActions label={say('search')} />
      </form>
    </Dialog>
  );
}
