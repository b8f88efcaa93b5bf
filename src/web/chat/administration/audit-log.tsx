import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { readAuditEntry, type NameAt } from '../i18n/audit-entries.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { shownName } from '../model/names.ts';
import type { Account } from './accounts.ts';
import { List, Summary, useList, type Entry, type TabProps } from './parts.tsx';

/** Turns a line of the audit log into its row, and the text by which the search field finds it. */
function entryOf(line: string, nameAt: NameAt): Entry {
  const { number, time, sentence, accounts, note } = readAuditEntry(line, nameAt);
  const details = [formatDateTime(time), accounts.join(', '), note];
  const row = (
    <li key={number}>
      <Summary title={sentence} details={details} />
    </li>
  );
  return { text: [sentence, ...details].join(' '), row };
}

/** The Audit log tab, newest entry first. */
export function AuditLog(props: TabProps & { readonly accounts: readonly Account[] | null }): JSX.Element {
  const { state, session, accounts } = props;
  const list = useList(session, requestLine('administration', 'audit'));

  // Otherwise every incoming message would format up to 1,000 entries again.
  return useMemo(() => {
    // An entry from before an account was created is about an earlier holder of its name.
    const createdAt = new Map(accounts?.map(({ name, created = '' }) => [name, created]));
    const nameAt: NameAt = (name, time) => {
      const created = createdAt.get(name);
      return created !== undefined && created <= time ? shownName(state.people, name) : name;
    };

    return <List list={list} entryOf={(line) => entryOf(line, nameAt)} empty={say('noMatches')} />;
  }, [list, accounts]);
}
