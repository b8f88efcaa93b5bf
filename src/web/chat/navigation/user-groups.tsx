/* The tab for user groups in _All people_. Users add or remove themselves, and administrators anybody. */

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { nameFault } from '../../../chat/text/visible-text.ts';
import { requestLine } from '../../../client/request-lines.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { formatList, say } from '../i18n/say.ts';
import { guestNames } from '../model/guests.ts';
import { colleaguesFirst } from '../model/people-order.ts';
import { isAdministrator, markedName } from '../model/roles.ts';
import { userGroupNamed } from '../model/user-groups.ts';
import { PersonForm } from '../rooms/person-field.tsx';
import type { ChatProps, Outcome } from '../session/chat-session.ts';
import { FieldForm, oncePerDoubleClick } from '../ui/dialog-parts.tsx';
import { Problem } from '../ui/elements.tsx';
import { useCommand } from '../ui/use-command.ts';

export function UserGroups({ state, session }: ChatProps): JSX.Element {
  const { userGroups, account } = state;
  useEffect(() => void session.people.ensure(userGroups.flatMap(({ members }) => members)), [userGroups]);

  const create = async (typed: string): Promise<Outcome> => {
    const name = typed.replace(/^@/, '');
    if (nameFault(name) !== null) return { kind: 'refused', why: say('userGroupNameRule') };
    if (userGroupNamed(userGroups, name) !== undefined)
      return { kind: 'refused', why: say('userGroupExists') };
    return session.command(requestLine('user-group', name, account?.name ?? '', 'yes'));
  };

  return (
    <>
      <p class="soft">{say('userGroupsHelp')}</p>
      <FieldForm label={say('newUserGroup')} button={say('createAndJoin')} onSubmit={create} />
      <ul class="user-groups">
        {userGroups.map((userGroup) => (
          <UserGroupRow key={userGroup.name} {...{ userGroup, state, session }} />
        ))}
      </ul>
    </>
  );
}

function UserGroupRow({
  userGroup,
  state,
  session,
}: ChatProps & { readonly userGroup: UserGroup }): JSX.Element {
  const { name, since } = userGroup;
  const members = colleaguesFirst(state.people, userGroup.members);
  const { problem, track } = useCommand(session);
  const [isEditing, setIsEditing] = useState(false);
  const shown = (member: string): string => markedName(state.people, member);
  const mayEdit = isAdministrator(state);
  const isMember = since !== undefined;

  const change = (member: string, choice: 'yes' | 'no'): Promise<Outcome> =>
    session.command(requestLine('user-group', name, member, choice));
  const onClick = (member: string, choice: 'yes' | 'no'): ((event: MouseEvent) => void) =>
    oncePerDoubleClick(() => track(change(member, choice)));

  const forReaders = <span class="for-readers"> @{name}</span>;
  return (
    <li>
      <div class="actions">
        <strong class="grows">@{name}</strong>
        {mayEdit && (
          <button type="button" aria-expanded={isEditing} onClick={() => setIsEditing(!isEditing)}>
            {say('edit')}
            {forReaders}
          </button>
        )}
        <button type="button" onClick={onClick(state.account?.name ?? '', isMember ? 'no' : 'yes')}>
          {say(isMember ? 'leave' : 'joinUserGroup')}
          {forReaders}
        </button>
      </div>
      <Problem text={problem} />
      {mayEdit && isEditing ? (
        <>
          {members.map((member) => (
            <div key={member} class="actions">
              <span class="grows">{shown(member)}</span>
              <button class="danger" type="button" onClick={onClick(member, 'no')}>
                {say('remove')}
                <span class="for-readers"> {shown(member)}</span>
              </button>
            </div>
          ))}
          <PersonForm
            label={say('addPeople')}
            button={say('add')}
            scope={`@${name}`}
            accepts="several"
            session={session}
            exclude={[...members, ...guestNames(state.people)]}
            onSubmit={(member) => change(member, 'yes')}
          />
        </>
      ) : (
        <p class="soft grows">{formatList(members.map(shown))}</p>
      )}
    </li>
  );
}
