import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestLine } from '../../../client/request-lines.ts';
import { fieldReader } from '../../../client/rooms.ts';
import { Button } from '../../shared/controls.tsx';
import { InviteColleague } from '../account/invite-colleague.tsx';
import { formatDateTime } from '../i18n/dates.ts';
import { say } from '../i18n/say.ts';
import { conversationName, shownName } from '../model/names.ts';
import { isSsoRequiredOfAll, pageSetting } from '../session/page-parameters.ts';
import { useCurrentSettings } from '../ui/use-current-settings.ts';
import { InviteGuest } from './invite-guest.tsx';
import { Invite } from './invite.tsx';
import { List, RevocableRow, useList, type Entry, type TabProps } from './parts.tsx';

/** The text for each state of an invitation's email. */
const EMAIL_TEXTS = new Map<string, 'emailNotSent' | 'emailUnsure' | 'emailSent'>([
  ['none', 'emailNotSent'],
  ['unsure', 'emailUnsure'],
  ['sent', 'emailSent'],
]);

/**
 * The Invitations tab. A line is `7|left=1;until=TIME;by=ann;email=sent|note`. It has no `by` for an
 * operator, and no `email` unless it is for one address. A guest's has `guest=yes`, and `room=#name` unless
 * that room is hidden from the user.
 */
export function Invitations(tab: TabProps): JSX.Element {
  // A revocation does not reload the list. The invitation stays in it, to show the outcome.
  const [reloads, setReloads] = useState(0);
  const reload = (): void => setReloads((count) => count + 1);
  const list = useList(tab.session, requestLine('administration', 'invitations'), reloads);

  useCurrentSettings();
  const canSendEmail = pageSetting('mail') !== null;
  const unsent = (list.lines ?? []).filter((line) => line.split('|')[1]?.includes('email=none')).length;

  return (
    <>
      {isSsoRequiredOfAll() ? (
        <InviteColleague session={tab.session} hasAdministrators={false} />
      ) : (
        <Invite {...tab} onChange={reload} />
      )}
      <InviteGuest {...tab} onChange={reload} />
      {canSendEmail && unsent > 0 && (
        <p class="notice">
          {say('emailsNotSent', { n: unsent })} <Button onClick={reload}>{say('checkAgain')}</Button>
        </p>
      )}
      <List list={list} entryOf={(line) => entryOf(line, tab, canSendEmail)} empty={say('noInvitations')} />
    </>
  );
}

function entryOf(line: string, tab: TabProps, canSendEmail: boolean): Entry {
  const [number = '', fields = '', ...note] = line.split('|');
  const field = fieldReader(fields);

  const title = [say('invitationNumber', { number }), note.join('|')].filter(Boolean).join(': ');
  const emailText = EMAIL_TEXTS.get(field('email'));
  const guest =
    field('room') === ''
      ? say('guest')
      : say('guestOf', { room: conversationName(tab.state, field('room')) });
  const details = [
    ...(field('guest') === 'yes' ? [guest] : []),
    field('by') === ''
      ? say('byOperator')
      : say('invitedBy', { name: shownName(tab.state.people, field('by')) }),
    say('usesLeft', { n: Number(field('left')), time: formatDateTime(field('until')) }),
    ...(emailText !== undefined && canSendEmail ? [say(emailText)] : []),
  ];

  const row = {
    title,
    details,
    question: say('confirmRevokeInvitation'),
    action: requestLine('admin', 'revoke', Number(number)),
  };
  return { text: [title, ...details].join(' '), row: <RevocableRow key={number} {...row} {...tab} /> };
}
