/*
 * What the tabs of Administration share: loading a list, showing a long one, and a row with an action. A list
 * is the reply to the query `administration|LIST`, with one line of text for each item.
 */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { foldForSearch } from '../../../chat/text/search-terms.ts';
import type { RequestLine } from '../../../client/request-lines.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { useAsyncEffect } from '../ui/async-effect.ts';
import { ConfirmButton, type StatusMessage, FormActions } from '../ui/dialog-parts.tsx';
import { hasKeyboard, InputField, Problem } from '../ui/elements.tsx';
import { Loading } from '../ui/loading.tsx';
import { PagedList } from '../ui/paged-list.tsx';

export interface TabProps extends ChatProps {
  /** Called after each action that succeeded. */
  readonly onChange: () => void;
}

const PAGE_SIZE = 50;
export const MAX_NOTE_LENGTH = 200;
/** A list with more rows than this gets a search field. */
const SEARCH_ABOVE_ROWS = 15;

interface LoadedList {
  /** Null while the list is loading, and if it was refused. */
  readonly lines: readonly string[] | null;
  readonly problem: string;
}

/** Loads the lines of a query, and again whenever `version` changes. */
export function useList(session: ChatSession, query: RequestLine, version = 0): LoadedList {
  const [loaded, setLoaded] = useState<LoadedList>({ lines: null, problem: '' });
  useAsyncEffect([session, query, version], async (isCurrent) => {
    const { code, lines, text } = await session.request(query);
    if (isCurrent())
      setLoaded(code === 'ok' ? { lines, problem: '' } : { lines: null, problem: session.explain(text) });
  });
  return loaded;
}

/** Stands in for a list that has not been loaded. */
export const NotLoaded = ({ problem }: Pick<LoadedList, 'problem'>): JSX.Element =>
  problem === '' ? (
    <p class="soft">
      <Loading />
    </p>
  ) : (
    <Problem text={problem} />
  );

/** Shows rows one page at a time. */
export function Rows({ rows }: { readonly rows: readonly JSX.Element[] }): JSX.Element {
  const [count, setCount] = useState(PAGE_SIZE);
  const onMore = rows.length > count ? () => setCount(count + PAGE_SIZE) : null;
  return <PagedList class="members" rows={rows.slice(0, count)} more={say('showMore')} onMore={onMore} />;
}

/** The rows that need attention after an account was deactivated, such as its rooms. */
export function FollowUp(props: {
  readonly text: string;
  readonly rows: readonly JSX.Element[];
  /** Whether the account was deactivated just now. The rows are then announced, and scrolled into view. */
  readonly isNew: boolean;
}): JSX.Element {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (props.isNew) element.current?.closest('li')?.scrollIntoView({ block: 'nearest' });
  }, [props.isNew]);

  return (
    <div ref={element} class="follow-up">
      <p role={props.isNew ? 'alert' : undefined}>{props.text}</p>
      <Rows rows={props.rows} />
    </div>
  );
}

export interface Entry {
  /** The text that a search finds. */
  readonly text: string;
  readonly row: JSX.Element;
}

interface ListProps {
  readonly list: LoadedList;
  readonly entryOf: (line: string) => Entry;
  /** The text for an empty list. */
  readonly empty: string;
}

/** A loaded list, with a search field if it is long. */
export function List({ list, entryOf, empty }: ListProps): JSX.Element {
  const [query, setQuery] = useState('');
  if (list.lines === null) return <NotLoaded problem={list.problem} />;

  const wanted = foldForSearch(query.trim());
  const matches = ({ text }: Entry): boolean => wanted === '' || foldForSearch(text).includes(wanted);
  const rows = list.lines
    .map(entryOf)
    .filter(matches)
    .map(({ row }) => row);

  // The key of `Rows` makes each search begin with the first page.
  return (
    <>
      {(list.lines.length > SEARCH_ABOVE_ROWS || query !== '') && (
        <InputField label={say('search')} type="search" value={query} onText={setQuery} />
      )}
      <Rows key={wanted} rows={rows} />
      {rows.length === 0 && (
        <p class="soft" role="status">
          {wanted === '' ? empty : say('noMatches')}
        </p>
      )}
    </>
  );
}

/** Gets the cluster's reply to a successful action, and returns the sentence to show. */
type OnDone = (reply: string, lines: readonly string[]) => string | Promise<string>;

interface Action {
  /** Sends the command, unless another action is pending. */
  readonly run: (action: RequestLine, onDone: OnDone) => void;
  /** Whether the last action has succeeded. */
  readonly isDone: boolean;
  readonly clearOutcome: () => void;
  /** The outcome of the last action, to show where it was taken. */
  readonly outcome: JSX.Element;
}

/** Runs an administrator's actions, one at a time, and keeps the outcome of the last one. */
export function useAction({ session, onChange }: TabProps): Action {
  const [message, setMessage] = useState<StatusMessage | null>(null);

  const element = useRef<HTMLParagraphElement>(null);
  /** The element that had the focus when the last action began. */
  const trigger = useRef<Element | null>(null);
  useLayoutEffect(() => {
    if (message === null) return;

    // The outcome takes the place of a button or a form that the action has removed.
    if (trigger.current?.isConnected === false || document.activeElement === document.body)
      element.current?.focus();
    element.current?.scrollIntoView({ block: 'nearest' });
  }, [message]);

  const isBusy = useRef(false);
  const send = async (action: RequestLine, onDone: OnDone): Promise<void> => {
    if (isBusy.current) return;
    isBusy.current = true;
    trigger.current = document.activeElement;
    setMessage(null);

    const { code, text, lines } = await session.request(action);
    if (code === 'ok') setMessage({ kind: 'done', text: await onDone(text, lines) });
    else setMessage({ kind: 'refused', text: session.explain(text) });

    isBusy.current = false;
    if (code === 'ok') onChange();
  };

  return {
    run: (action, onDone) => void send(action, onDone),
    clearOutcome: () => setMessage(null),
    isDone: message?.kind === 'done',
    outcome: (
      <p ref={element} class={`outcome ${message?.kind ?? ''}`} role="status" tabIndex={-1}>
        {message?.text}
      </p>
    ),
  };
}

/** The main text of a row, with its details below. */
export const Summary = (props: {
  readonly title: string;
  readonly details: readonly (string | false)[];
}): JSX.Element => (
  <span class="grows">
    <bdi>{props.title}</bdi>
    <span class="soft">{props.details.filter(Boolean).join(' · ')}</span>
  </span>
);

interface NoteFormProps {
  /** Explains the effect. */
  readonly question: string;
  readonly label: string;
  readonly button: string;
  readonly onSubmit: (note: string) => void;
  readonly onCancel: () => void;
}

/** Confirms an action that has an optional note. It takes the focus, and returns it if it is cancelled. */
export function NoteForm(props: NoteFormProps): JSX.Element {
  const { question, label, button, onSubmit, onCancel } = props;
  const [note, setNote] = useState('');

  // The button that opened the form still has the focus during the first render.
  const [opener] = useState(document.activeElement as HTMLElement | null);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    // On a phone, Cancel (`.plain`) gets the focus, because the field would open the on-screen keyboard.
    form.current?.querySelector<HTMLElement>(hasKeyboard() ? 'input' : '.plain')?.focus();
    form.current?.scrollIntoView({ block: 'nearest' });
  }, []);

  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit(note.trim());
  };
  const cancel = (): void => {
    opener?.focus();
    onCancel();
  };

  return (
    <form ref={form} class="stack" aria-label={question} onSubmit={submit}>
      <p>{question}</p>
      <InputField label={label} dir="auto" maxLength={MAX_NOTE_LENGTH} value={note} onText={setNote} />
      <FormActions label={button} variant="danger">
        <Button onClick={cancel}>{say('cancel')}</Button>
      </FormActions>
    </form>
  );
}

interface RevocableRowProps extends TabProps {
  readonly title: string;
  readonly details: readonly (string | false)[];
  /** The confirmation prompt. */
  readonly question: string;
  readonly action: RequestLine;
}

/** A row with Revoke. It stays afterwards, to show the outcome. */
export function RevocableRow({ title, details, question, action, ...tab }: RevocableRowProps): JSX.Element {
  const { run, isDone, outcome } = useAction(tab);
  return (
    <li>
      <Summary title={title} details={details} />
      {!isDone && (
        <span class="actions">
          <ConfirmButton
            question={question}
            yes={say('revokeNow')}
            onYes={() => run(action, () => say('revoked'))}
          >
            {say('revokeNow')}
            <span class="for-readers"> {title}</span>
          </ConfirmButton>
        </span>
      )}
      {outcome}
    </li>
  );
}
