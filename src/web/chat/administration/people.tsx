import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Person } from '../../../client/people.ts';
import { locale, say } from '../i18n/say.ts';
import { findNames, shownName } from '../model/names.ts';
import { accountLabel } from '../model/roles.ts';
import { DEBOUNCE_MS } from '../navigation/directory.tsx';
import { useAsyncEffect, usePeopleSearch } from '../ui/async-effect.ts';
import { Avatar, InputField } from '../ui/elements.tsx';
import { Invite } from './invitations.tsx';
import { RoomsOwnedBy } from './ownerless-rooms.tsx';
import { NoteForm, Rows, Summary, useAction, useList, type TabProps } from './parts.tsx';
import { WebhooksCreatedBy, hookIn } from './webhooks.tsx';

const BY_NAME = new Intl.Collator(locale);

/** The People tab. A large chat lists its first accounts, and the search finds the others. */
export function People(tab: TabProps): JSX.Element {
  const { state, session } = tab;
  const [query, setQuery] = useState('');
  const wanted = query.trim().replace(/^@/, '');
  usePeopleSearch(session, wanted, DEBOUNCE_MS);

  const sorted = useMemo(
    () =>
      [...state.people.values()].sort((a, b) =>
        BY_NAME.compare(a.displayName || a.name, b.displayName || b.name),
      ),
    [state.people],
  );
  const found = useMemo(() => findNames(sorted, wanted, Infinity), [sorted, wanted]);

  // A webhook's bot cannot be deactivated, but other bots can. A new bot may belong to a new webhook, so the
  // webhooks are loaded again when the number of bots changes.
  const botCount = sorted.filter((it) => it.isBot).length;
  const { lines } = useList(session, 'webhooks', botCount);
  const webhookBots = useMemo(() => lines && new Set(lines.map((it) => hookIn(it).bot)), [lines]);

  return (
    <>
      <Invite {...tab} />
      <InputField label={say('findPeople')} type="search" value={query} onText={setQuery} />
      {!session.people.isComplete && wanted === '' && <p class="soft">{say('searchForOthers')}</p>}
      <Rows
        key={wanted}
        rows={found.map((it) => (
          <PersonRow key={it.name} person={it} isWebhook={it.isBot && webhookBots?.has(it.name)} {...tab} />
        ))}
      />
      {found.length === 0 && (
        <p class="soft" role="status">
          {say('noMatches')}
        </p>
      )}
    </>
  );
}

interface PersonRowProps extends TabProps {
  readonly person: Person;
  /** Whether the account is a webhook's bot. For a bot, it is undefined until the webhooks are loaded. */
  readonly isWebhook: boolean | undefined;
}

/** An account, with the buttons that send a password link, and that deactivate or reactivate it. */
function PersonRow({ person, isWebhook, ...tab }: PersonRowProps): JSX.Element | null {
  const { name, displayName, isBot, isAdministrator, isDeactivated } = person;
  const shown = shownName(tab.state.people, name);
  const { run, isDone, outcome, clearOutcome } = useAction(tab);

  /** Whether the form that confirms a deactivation is open. */
  const [isAsking, setIsAsking] = useState(false);
  const ask = (): void => {
    clearOutcome();
    setIsAsking(!isAsking);
  };

  /** Runs `ban` or `unban`, which are the protocol's words for deactivating and reactivating. */
  const change = (action: string, sentence: 'nowDeactivated' | 'nowActive'): void =>
    run(action, async () => {
      await tab.session.people.refresh(name);
      setIsAsking(false);
      return say(sentence, { name: shown });
    });

  // A webhook's bot is deleted with its last room, but the page still has its profile. So for a bot without a
  // webhook, the cluster is asked whether the account still exists.
  const [isDeleted, setIsDeleted] = useState(false);
  useAsyncEffect([isWebhook], async () => {
    if (!isBot || isWebhook !== false) return;
    const accounts = await tab.session.linesOf(`people|@${name}`);
    setIsDeleted(accounts?.length === 0);
  });
  if (isDeleted) return null;

  const hasActions = !isAdministrator && isWebhook === false;
  const forReaders = <span class="for-readers"> {shown}</span>;
  return (
    <li>
      <Avatar name={name} shown={shown} />
      <Summary
        title={displayName || name}
        details={[
          displayName && name,
          isBot && say(isWebhook === true ? 'isWebhook' : 'isBot'),
          accountLabel(person),
        ]}
      />
      {hasActions && (
        <span class="actions">
          {!isDeactivated && (
            <button
              type="button"
              onClick={() => run(`password-link|${name}`, () => say('passwordLinkSent', { name: shown }))}
            >
              {say('sendPasswordLink')}
              {forReaders}
            </button>
          )}
          <button
            type="button"
            class={isDeactivated ? '' : 'danger'}
            aria-expanded={isDeactivated ? undefined : isAsking}
            onClick={() => (isDeactivated ? change(`unban|${name}`, 'nowActive') : ask())}
          >
            {say(isDeactivated ? 'reactivate' : 'deactivate')}
            {forReaders}
          </button>
        </span>
      )}
      {isAsking && !isDeactivated && (
        <div class="confirmation">
          <NoteForm
            question={say('confirmDeactivate', { name: shown })}
            label={say('deactivationReason')}
            button={say('deactivate')}
            variant="danger"
            onSubmit={(reason) => change(`ban|${name}|${reason}`, 'nowDeactivated')}
            onCancel={() => setIsAsking(false)}
          />
        </div>
      )}
      {outcome}
      {isDone && isDeactivated && (
        <>
          <RoomsOwnedBy name={name} {...tab} />
          <WebhooksCreatedBy name={name} {...tab} />
        </>
      )}
    </li>
  );
}
