/* Later, the user's list of saved messages, reminders and scheduled posts, and its link in the sidebar. */

import { Fragment, type JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LaterItem } from '../../../client/later.ts';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import { RawText } from '../messages/text.tsx';
import { LATER_ADDRESS, isRoom } from '../model/conversation.ts';
import { groupLater, needsAttention } from '../model/later.ts';
import { IN_LATER } from '../model/outgoing.ts';
import { BackLink, UnsentSign } from '../navigation/unsent-signs.tsx';
import type { ChatProps } from '../session/chat-session.ts';
import { inBatches } from '../session/scheduling.ts';
import { useStore } from '../session/store.ts';
import type { UnsentState } from '../session/unsent.ts';
import { useAsyncEffect, useIsMounted } from '../ui/async-effect.ts';
import { oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Dialog, Icon, Problem } from '../ui/elements.tsx';
import { useKeptScroll } from '../ui/kept-scroll.ts';
import { Loading } from '../ui/loading.tsx';
import { LaterRow, type ItemDialog } from './later-row.tsx';
import { ChangeDialog, ReminderDialog, type CommonProps } from './timer-dialog.tsx';
import { UnsentCommand } from './unsent-commands.tsx';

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
    {items.some(needsAttention) && <span class="attention" role="img" title={say('needsAttention')} />}
  </a>
);

export function LaterView({ state, session }: ChatProps): JSX.Element {
  // A dialog has its own copy of an item, which may be sent or removed while it is open.
  const [dialog, setDialog] = useState<ItemDialog | 'new' | null>(null);
  const [problem, setProblem] = useState('');
  const isLoaded = useLoading({ state, session });
  const isMounted = useIsMounted();
  const list = useKeptScroll('later', 'all');

  // A command that is confirmed quickly must not move the rows.
  const waiting = useStore(session.unsent.shown).has(LATER_ADDRESS) ? state.outgoing : [];
  const unsent = [...state.refused, ...waiting].filter(({ to }) => to === IN_LATER);

  const run = async (command: string): Promise<void> => {
    setProblem('');
    const outcome = await session.command(command, isMounted);
    if (outcome.kind === 'refused') setProblem(outcome.why);
  };

  const renderDialog = (): JSX.Element | null => {
    if (dialog === null) return null;

    const common = { session, onClose: () => setDialog(null) };
    if (dialog === 'new') return <ReminderDialog {...common} />;

    const { action, item } = dialog;
    if (action === 'delete') return <DeleteDialog {...common} item={item} />;
    return <ChangeDialog {...common} action={action} item={item} />;
  };

  return (
    <section class="conversation later" aria-label={say('later')}>
      <header>
        <BackLink session={session} name={IN_LATER} />
        <div class="who">
          <h2>{say('later')}</h2>
          <p class="soft">{say('laterSubtitle')}</p>
        </div>
        <button class="as-link read-all" type="button" onClick={() => setDialog('new')}>
          {say('newReminder')}
        </button>
      </header>
      <Problem text={problem} />
      <div class="activity" ref={list}>
        {unsent.length > 0 && (
          <ul>
            {unsent.map((it, at) => (
              <UnsentCommand key={`${at} ${it.command}`} unsent={it} state={state} session={session} />
            ))}
          </ul>
        )}
        {state.later.length + unsent.length === 0 && (
          <p class="soft hint">{isLoaded ? say('laterEmpty') : <Loading />}</p>
        )}
        {groupLater(state.later).map(([heading, items]) => (
          <Fragment key={heading}>
            <h3 class="date">{say(heading)}</h3>
            <ul>
              {items.map((item) => (
                <LaterRow
                  key={item.number}
                  {...{ item, state, session }}
                  onDialog={setDialog}
                  onCommand={run}
                />
              ))}
            </ul>
          </Fragment>
        ))}
      </div>
      {renderDialog()}
    </section>
  );
}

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

interface DeleteDialogProps extends CommonProps {
  readonly item: LaterItem;
}

/** Asks before a scheduled post is deleted, because its text exists nowhere else. */
function DeleteDialog({ item, session, onClose }: DeleteDialogProps): JSX.Element {
  const [problem, setProblem] = useState('');
  const isMounted = useIsMounted();

  const command = `later-drop|${item.number}`;
  const isBusy = useStore(session.state).outgoing.some((it) => it.command === command);
  const drop = async (): Promise<void> => {
    if (isBusy) return;
    const outcome = await session.command(command, isMounted);
    if (outcome.kind === 'refused') setProblem(outcome.why);
    else if (isMounted()) onClose();
  };

  return (
    <Dialog title={say('confirmDeletePost')} onClose={onClose}>
      <RawText text={item.text} />
      <Problem text={problem} />
      <div class="form-actions">
        <Button onClick={onClose}>{say(problem === '' && !isBusy ? 'keepIt' : 'close')}</Button>
        <Button variant="danger" onClick={oncePerDoubleClick(drop)}>
          {say(isBusy ? 'oneMoment' : 'delete')}
        </Button>
      </div>
    </Dialog>
  );
}
