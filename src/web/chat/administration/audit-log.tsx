import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { readAuditEntry } from '../i18n/audit-entries.ts';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import type { ChatSession } from '../session/chat-session.ts';
import { List, Summary, useList, type Entry } from './parts.tsx';

/** Turns a line of the audit log into its row, and the text by which the search field finds it. */
function entryOf(line: string): Entry {
  const { number, time, sentence, note } = readAuditEntry(line);
  const details = [formatDateTime(time), note];
  const row = (
    <li key={number}>
      <Summary title={sentence} details={details} />
    </li>
  );
  return { text: [sentence, ...details].join(' '), row };
}

/** The Audit log tab, newest entry first. */
export function AuditLog({ session }: { readonly session: ChatSession }): JSX.Element {
  const list = useList(session, 'audit');
  // Otherwise every incoming message would format up to 1,000 entries again.
  return useMemo(() => <List list={list} entryOf={entryOf} empty={say('noMatches')} />, [list]);
}
