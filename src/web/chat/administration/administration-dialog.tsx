/*
 * Administration, the screen for administrators. Its tabs read the query `administration`, and send the
 * command `admin`. The cluster checks the role for each of them.
 */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { useDebouncedEffect } from '../ui/async-effect.ts';
import { Sections } from '../ui/dialog-parts.tsx';
import { Dialog } from '../ui/elements.tsx';
import { readAccount, withAccounts } from './accounts.ts';
import { AuditLog } from './audit-log.tsx';
import { Invitations } from './invitations.tsx';
import { KeptState } from './kept.tsx';
import { NearLimits } from './near-limits.tsx';
import { OwnerlessRooms } from './ownerless-rooms.tsx';
import { useList } from './parts.tsx';
import { People } from './people.tsx';
import { Webhooks } from './webhooks.tsx';

const PROFILES_SETTLE_MS = 1_000;

export function AdministrationDialog(props: ChatProps & { readonly onClose: () => void }): JSX.Element {
  const { state, session, onClose } = props;

  // An action on any tab may change the accounts or the rooms without an owner, so each one reloads both
  // lists. So does a change of the profiles, which can come in bursts.
  const [changeCount, setChangeCount] = useState(0);
  const onChange = (): void => setChangeCount((count) => count + 1);
  useDebouncedEffect([state.people], PROFILES_SETTLE_MS, async () => onChange());
  const ownerlessCount =
    useList(session, requestLine('administration', 'rooms'), changeCount).lines?.length ?? 0;

  // In a large chat, the page has the profiles of only some accounts. This list fills in the others, so that
  // every tab can show display names.
  const { lines, problem } = useList(session, requestLine('administration', 'people'), changeCount);
  const accounts = useMemo(() => lines?.map(readAccount) ?? null, [lines]);
  const people = useMemo(() => withAccounts(state.people, accounts ?? []), [state.people, accounts]);
  const isLoading = lines === null && problem === '';

  const tabProps = { state: { ...state, people }, session, onChange };

  return (
    <Dialog title={say('administration')} onClose={onClose}>
      <div class="administration">
        <NearLimits session={session} />
        <KeptState>
          <Sections
            sections={[
              {
                title: say('people'),
                content: <People {...tabProps} accounts={accounts} isLoading={isLoading} />,
              },
              { title: say('invitations'), content: <Invitations {...tabProps} /> },
              { title: say('webhooks'), content: <Webhooks {...tabProps} /> },
              {
                title: say('ownerlessRooms'),
                count: ownerlessCount,
                content: <OwnerlessRooms {...tabProps} />,
              },
              { title: say('auditLog'), content: <AuditLog {...tabProps} accounts={accounts} /> },
            ]}
          />
        </KeptState>
      </div>
    </Dialog>
  );
}
