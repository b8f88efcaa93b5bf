/*
 * Administration, the screen for administrators. Its tabs read the query `administration`, and send the
 * command `admin`. The cluster checks the role for each of them.
 */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { Sections } from '../ui/dialog-parts.tsx';
import { Dialog } from '../ui/elements.tsx';
import { readAccount, withAccounts } from './accounts.ts';
import { AuditLog } from './audit-log.tsx';
import { Invitations } from './invitations.tsx';
import { KeptState } from './kept.tsx';
import { OwnerlessRooms } from './ownerless-rooms.tsx';
import { useList } from './parts.tsx';
import { People } from './people.tsx';
import { Webhooks } from './webhooks.tsx';

export function AdministrationDialog(props: ChatProps & { readonly onClose: () => void }): JSX.Element {
  const { state, session, onClose } = props;

  // An action on any tab may change the number of rooms without an owner, so each one reloads that list.
  const [changes, setChanges] = useState(0);
  const ownerless = useList(session, 'rooms', changes).lines?.length ?? 0;

  // The accounts are loaded again after each action, and when a profile changes. A large chat has more of
  // them than the page has profiles, so they also give all tabs their names.
  const { lines, problem } = useList(session, 'people', changes, state.people);
  const accounts = useMemo(() => lines?.map(readAccount) ?? null, [lines]);
  const people = useMemo(() => withAccounts(state.people, accounts ?? []), [state.people, accounts]);
  const isLoading = lines === null && problem === '';

  const tab = { state: { ...state, people }, session, onChange: () => setChanges((count) => count + 1) };

  return (
    <Dialog title={say('administration')} onClose={onClose}>
      <div class="administration">
        <KeptState>
          <Sections
            sections={[
              {
                title: say('people'),
                content: <People {...tab} accounts={accounts} isLoading={isLoading} />,
              },
              { title: say('invitations'), content: <Invitations {...tab} /> },
              { title: say('webhooks'), content: <Webhooks {...tab} /> },
              { title: say('ownerlessRooms'), count: ownerless, content: <OwnerlessRooms {...tab} /> },
              { title: say('auditLog'), content: <AuditLog {...tab} accounts={accounts} /> },
            ]}
          />
        </KeptState>
      </div>
    </Dialog>
  );
}
