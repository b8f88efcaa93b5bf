import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { fieldReader } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { shownName } from '../model/names.ts';
import { randomName } from '../session/connection.ts';
import { pageSetting } from '../session/page-parameters.ts';
import { Copyable } from '../ui/dialog-parts.tsx';
import { List, NoteForm, RevocableRow, useAction, useList, type Entry, type TabProps } from './parts.tsx';

/** Creates an invitation, and shows its link. The node emails the link if the note is an email address. */
export function Invite(tab: TabProps): JSX.Element {
  const [isOpen, setIsOpen] = useState(false);
  const [link, setLink] = useState('');
  const { run, outcome } = useAction(tab);
  const canSendEmail = pageSetting('mail') !== null;

  const invite = (note: string): void => {
    const code = randomName();
    setLink('');
    run(`invite|${code}|${note}`, (reply) => {
      setIsOpen(false);
      setLink(`${location.origin}/#invitation=${code}`);
      return reply.includes('by email')
        ? say('invitationEmailed', { mail: note })
        : say('invitationNotEmailed');
    });
  };

  return (
    <div class="stack">
      <Button onClick={() => setIsOpen(!isOpen)}>{say('inviteColleague')}</Button>
      {isOpen && (
        <NoteForm
          question={say(canSendEmail ? 'inviteByEmail' : 'inviteByLink')}
          label={say(canSendEmail ? 'invitationAddress' : 'invitationNote')}
          button={say('invite')}
          variant="primary"
          onSubmit={invite}
          onCancel={() => setIsOpen(false)}
        />
      )}
      {outcome}
      {link !== '' && (
        <div class="new-address">
          <Copyable label={say('oneTimeSignUpLink')} text={link} />
        </div>
      )}
    </div>
  );
}

/** The Invitations tab. A line is `7|left=1;until=TIME;by=ann|note`, and has no `by` for an operator. */
export function Invitations(tab: TabProps): JSX.Element {
  // Only a new invitation reloads the list. A revoked one stays in it, to show the outcome.
  const [created, setCreated] = useState(0);
  const list = useList(tab.session, 'invitations', created);

  const entryOf = (line: string): Entry => {
    const [number = '', fields = '', ...note] = line.split('|');
    const field = fieldReader(fields);

    const title = [say('invitationNumber', { number }), note.join('|')].filter(Boolean).join(': ');
    const details = [
      field('by') === ''
        ? say('byOperator')
        : say('invitedBy', { name: shownName(tab.state.people, field('by')) }),
      say('usesLeft', { n: Number(field('left')), time: formatDateTime(field('until')) }),
    ];

    const row = { title, details, question: say('confirmRevokeInvitation'), action: `revoke|${number}` };
    return { text: [title, ...details].join(' '), row: <RevocableRow key={number} {...row} {...tab} /> };
  };

  return (
    <>
      <Invite {...tab} onChange={() => setCreated((count) => count + 1)} />
      <List list={list} entryOf={entryOf} empty={say('noInvitations')} />
    </>
  );
}
