import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { REVOKED_INVITATION } from '../../../base/released-phrases.ts';
import { requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import { shownName } from '../model/names.ts';
import { accountLabel } from '../model/roles.ts';
import { ConfirmButton } from '../ui/dialog-parts.tsx';
import { Avatar } from '../ui/elements.tsx';
import type { Account } from './accounts.ts';
import { RoomsOwnedBy } from './ownerless-rooms.tsx';
import { NoteForm, Summary, useAction, type TabProps } from './parts.tsx';
import { WebhooksCreatedBy } from './webhooks.tsx';

interface PersonRowProps extends TabProps {
  readonly account: Account;
  /** The lines of all webhooks. */
  readonly webhooks: readonly string[];
  /** Called before the account is deactivated or reactivated. */
  readonly onAct: () => void;
}

/** An account, with the buttons that send a password link, and that deactivate or reactivate it. */
export function PersonRow({ account, webhooks, onAct, ...tab }: PersonRowProps): JSX.Element {
  const { name, displayName, isAdministrator, isDeactivated } = account;
  const shown = shownName(tab.state.people, name);
  const { run, isDone, outcome, clearOutcome } = useAction(tab);

  /** Whether the form that confirms a deactivation is open. */
  const [isAsking, setIsAsking] = useState(false);
  const ask = (): void => {
    clearOutcome();
    setIsAsking(!isAsking);
  };

  /** Runs `ban` or `unban`, which are the protocol's words for deactivating and reactivating. */
  const change = (action: RequestLine, sentence: 'nowDeactivated' | 'nowActive'): void => {
    onAct();
    run(action, async (reply) => {
      await tab.session.people.refresh(name);
      setIsAsking(false);

      const changed = say(sentence, { name: shown });
      return reply.includes(REVOKED_INVITATION) ? `${changed} ${say('leaversInvitationRevoked')}` : changed;
    });
  };

  // Without the list of accounts, it is unknown whether a link can work. It is offered, and may be refused.
  const offersLink = !isDeactivated && account.canGetPasswordLink !== false;
  const forReaders = <span class="for-readers"> {shown}</span>;
  return (
    <li>
      <Avatar name={name} shown={shown} />
      <Summary
        title={displayName || name}
        details={[
          displayName && name,
          accountLabel(account),
          account.hasNeverSignedIn === true && say('neverSignedIn'),
          account.lacksAddress === true && say('noEmailAddress'),
        ]}
      />
      {!isAdministrator && (
        <span class="actions of-person">
          {offersLink && (
            <ConfirmButton
              question={say('confirmPasswordLink', { name: shown })}
              yes={say('sendPasswordLink')}
              variant="plain"
              onYes={() =>
                run(requestLine('admin', 'password-link', name), () =>
                  say('passwordLinkSent', { name: shown }),
                )
              }
            >
              {say('sendPasswordLink')}
              {forReaders}
            </ConfirmButton>
          )}
          <button
            type="button"
            class={isDeactivated ? '' : 'danger'}
            aria-expanded={isDeactivated ? undefined : isAsking}
            onClick={() => (isDeactivated ? change(requestLine('admin', 'unban', name), 'nowActive') : ask())}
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
            onSubmit={(reason) => change(requestLine('admin', 'ban', name, reason), 'nowDeactivated')}
            onCancel={() => setIsAsking(false)}
          />
        </div>
      )}
      {outcome}
      {isDeactivated && isDone && <RoomsOwnedBy name={name} {...tab} />}
      {isDeactivated && <WebhooksCreatedBy name={name} webhooks={webhooks} isNew={isDone} {...tab} />}
    </li>
  );
}
