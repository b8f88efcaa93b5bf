/* Later, the user's list of saved messages, reminders and scheduled posts, and its link in the sidebar. */

import { Fragment, type JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LaterItem } from '../../../client/later.ts';
import type { RequestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import { LATER_ADDRESS, isRoom } from '../model/conversation.ts';
import { groupLater, matchesFilter, needsAttention, type LaterFilter } from '../model/later.ts';
import { IN_LATER } from '../model/outgoing.ts';
import { BackLink, UnsentSign } from '../navigation/unsent-signs.tsx';
import type { ChatProps } from '../session/chat-session.ts';
import { inBatches } from '../session/scheduling.ts';
import { useStore } from '../session/store.ts';
import type { UnsentState } from '../session/unsent.ts';
import { useAsyncEffect, useIsMounted } from '../ui/async-effect.ts';
import { Icon, Problem } from '../ui/elements.tsx';
import { useKeptScroll } from '../ui/kept-scroll.ts';
import { Loading } from '../ui/loading.tsx';
import { useItemSheets } from './item-sheets.tsx';
import { LaterRow } from './later-row.tsx';
import { laterFilter } from './message-parts.tsx';
import { ReminderDialog } from './timer-dialog.tsx';
import { RefusedTimerDialog, UnsentCommand, type RefusedTimer } from './unsent-commands.tsx';

const FILTER_LABELS = {
  all: 'laterAll',
  saved: 'laterSaved',
  reminder: 'reminders',
  post: 'laterScheduled',
} as const;

const chooseFilter = (filter: LaterFilter): void => laterFilter.change(() => filter);

const AttentionDot = ({ items }: { readonly items: readonly LaterItem[] }): JSX.Element | null =>
  items.some(needsAttention) ? <span class="attention" role="img" title={say('needsAttention')} /> : null;

interface LaterEntryProps {
  readonly items: readonly LaterItem[];
  readonly isOpen: boolean;
  readonly unsent: UnsentState | undefined;
}

/** The sidebar's link. It has no count, which would include messages that are gone. */
export const LaterEntry = ({ items, isOpen, unsent }: LaterEntryProps): JSX.Element => (
  <a class="entry room later-entry" href={`./${LATER_ADDRESS}`} aria-current={isOpen ? 'page' : undefined}>
    <span class="sign">
      <Icon name="bookmark" />
    </span>
    <span class="name">{say('later')}</span>
    <UnsentSign state={unsent} />
    <AttentionDot items={items} />
  </a>
);

export function LaterView({ state, session }: ChatProps): JSX.Element {
  const filter = useStore(laterFilter);
  const [isAdding, setIsAdding] = useState(false);
  const [refusedTimer, setRefusedTimer] = useState<RefusedTimer | null>(null);
  const [problem, setProblem] = useState('');
  const isLoaded = useLoading({ state, session });
  const isMounted = useIsMounted();
  const list = useKeptScroll('later', filter);

  // A command that is confirmed quickly must not move the rows.
  const waiting = useStore(session.unsent.shown).has(LATER_ADDRESS) ? state.outgoing : [];
  const unsent = [...state.refused, ...waiting].filter(({ to }) => to === IN_LATER);

  const run = async (command: RequestLine): Promise<void> => {
    setProblem('');
    const outcome = await session.command(command, isMounted);
    if (outcome.kind === 'refused') setProblem(outcome.why);
  };
  const [actions, sheet] = useItemSheets(session, (command) => void run(command));
  const groups = groupLater(state.later, filter);

  return (
    <section class="conversation later" aria-label={say('later')}>
      <header>
        <BackLink session={session} name={IN_LATER} />
        <div class="who">
          <h2>{say('later')}</h2>
          <p class="soft">{say('laterSubtitle')}</p>
        </div>
        <button class="as-link read-all" type="button" onClick={() => setIsAdding(true)}>
          {say('newReminder')}
        </button>
      </header>
      <Problem text={problem} />
      <div class="activity" ref={list}>
        {(state.later.length > 0 || filter !== 'all') && <Filters items={state.later} chosen={filter} />}
        {unsent.length > 0 && (
          <ul>
            {unsent.map((it, at) => (
              <UnsentCommand
                key={`${at} ${it.command}`}
                unsent={it}
                state={state}
                session={session}
                onEdit={setRefusedTimer}
              />
            ))}
          </ul>
        )}
        {groups.length + unsent.length === 0 && (
          <p class="soft hint">{isLoaded ? say('laterEmpty') : <Loading />}</p>
        )}
        {groups.map(({ heading, items, rest }) => (
          <Fragment key={heading}>
            <div class="group">
              <h3 class="date">{say(heading)}</h3>
              {rest !== null && (
                <button type="button" onClick={() => chooseFilter(rest.filter)}>
                  {say('showAllItems', { n: rest.total })}
                  <span class="for-readers">: {say(heading)}</span>
                </button>
              )}
            </div>
            <ul>
              {items.map((item) => (
                <LaterRow key={item.number} item={item} state={state} actions={actions} />
              ))}
            </ul>
          </Fragment>
        ))}
      </div>
      {sheet}
      {refusedTimer !== null && (
        <RefusedTimerDialog
          timer={refusedTimer}
          state={state}
          session={session}
          onClose={() => setRefusedTimer(null)}
        />
      )}
      {isAdding && (
        <ReminderDialog
          session={session}
          onStored={() => chooseFilter(filter === 'all' ? filter : 'reminder')}
          onClose={() => setIsAdding(false)}
        />
      )}
    </section>
  );
}

interface FiltersProps {
  readonly items: readonly LaterItem[];
  readonly chosen: LaterFilter;
}

const Filters = ({ items, chosen }: FiltersProps): JSX.Element => (
  <div class="views filters">
    {(Object.keys(FILTER_LABELS) as LaterFilter[]).map((it) => (
      <button key={it} type="button" aria-pressed={it === chosen} onClick={() => chooseFilter(it)}>
        {say(FILTER_LABELS[it])}
        {it !== 'all' && <AttentionDot items={items.filter((item) => matchesFilter(item, it))} />}
      </button>
    ))}
  </div>
);

/** Loads the items, their messages and the people that they name. Returns whether the items have arrived. */
function useLoading({ state, session }: ChatProps): boolean {
  const [isLoaded, setIsLoaded] = useState(false);

  // No notice reports that the conversation of a post was renamed, or is gone.
  useAsyncEffect([[...state.conversations.keys()].sort().join()], async () => {
    await session.later.load();
    setIsLoaded(true);
  });

  useAsyncEffect([state.later, state.reloads], async (isCurrent) => {
    await inBatches(state.later, async ({ message, to }) => {
      if (!isCurrent()) return;
      await session.annotations.loadQuote({ kind: 'text', about: message, conversation: '' });
      const name = session.state.value.quoted.get(message)?.from ?? to;
      if (name !== '' && !isRoom(name)) await session.people.ensure([name]);
    });
  });
  return isLoaded;
}
