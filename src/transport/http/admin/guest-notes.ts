/* The lines in replies to operators about what a guest can see. */

import { runView } from '../../../base/run-view.ts';
import { conclaveCommand } from '../../../base/shell-command.ts';
import { EXPOSURES, exposureOf } from '../../../chat/rules/guests.ts';
import { describeOtherGuests, describeOthersOfLink, otherGuestsOf } from '../../../chat/text/other-guests.ts';
import type { PeopleViews } from '../../../chat/views/people-views.ts';

type Lines = readonly string[];

const ASK_DOCTOR = 'To find settings that let guests see more: npx --no conclave doctor';

/** Describes a new invitation for a guest of this room. */
export function describeGuestInvitation(roomName: string, views: PeopleViews): Lines {
  const room = views.guests.room(roomName);
  if (room === null) return [];

  const closed =
    'WARNING: No invitation works while sign-up is closed. To allow it: npx --no conclave users registration invited';
  const others = describeOthersOfLink(room);
  return [
    `It makes a guest of ${room.name}, who ${EXPOSURES[exposureOf(room.shows, room.guests)]}.`,
    ...(others === '' ? [] : [`They will meet ${others}.`]),
    ...(room.isWelcome ? [`WARNING: Every new member joins ${room.name}, and will meet the guest.`] : []),
    ...(views.registration === 'closed' ? [closed] : []),
    ...(views.access.isSsoRequiredOfAll ? ['WARNING: No invitation works under "sso require all".'] : []),
    ASK_DOCTOR,
  ];
}

/** Describes what a former member still has. `owned` are the rooms that they owned before. */
export async function describeNewGuest(
  nameOrId: string,
  owned: ReturnType<PeopleViews['roomsOwnedBy']>,
  views: PeopleViews,
): Promise<Lines> {
  const person = views.byName(nameOrId);
  if (person === null) return [];

  const conversations = await runView(views.guests.conversationsOf(person.account));
  const listed = conversations.map((it) => {
    const others = describeOtherGuests(otherGuestsOf(it, [person.name]));
    if (others === '') return `  ${it.name}`;
    return it.name.startsWith('#')
      ? `  ${it.name}, with other guests: ${others}`
      : `  ${it.name}, who is a guest too`;
  });
  const remaining =
    conversations.length === 0
      ? [`${person.name} has no conversation. A moderator can add them to one.`]
      : [`${person.name} still reads these conversations, with their history:`, ...listed];

  const owners = owned.map(({ index, name }) => {
    const owner = views.roomAt(index)?.owner ?? null;
    return owner === null
      ? `${name} has no owner now. To choose one: ${conclaveCommand('rooms owner', [name.slice(1), 'NAME'])}`
      : `${owner} now owns ${name}.`;
  });

  return [...remaining, ...owners, ASK_DOCTOR];
}
