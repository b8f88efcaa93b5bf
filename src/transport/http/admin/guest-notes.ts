/* The lines in replies to operators about what a guest can see. */

import { runView } from '../../../base/run-view.ts';
import { EXPOSURES } from '../../../chat/rules/guests.ts';
import type { PeopleViews } from '../../../chat/views/people-views.ts';
import { counted } from '../../../chat/views/query.ts';

type Lines = readonly string[];

const ASK_DOCTOR = 'To find settings that let guests see more: npx --no conclave doctor';

/** Describes a new invitation for a guest of this room. */
export function describeGuestInvitation(roomName: string, views: PeopleViews): Lines {
  const room = views.guests.room(roomName);
  if (room === null) return [];

  const closed =
    'WARNING: No invitation works while sign-up is closed. To allow it: npx --no conclave users registration invited';
  return [
    `It makes a guest of ${room.name}, who ${EXPOSURES[room.exposure]}.`,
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
  const listed = conversations.map(({ name, otherGuests }) =>
    otherGuests === 0 ? `  ${name}` : `  ${name}, with ${counted(otherGuests, 'other guest')}`,
  );
  const remaining =
    conversations.length === 0
      ? [`${person.name} has no conversation. A moderator can add them to one.`]
      : [`${person.name} still reads these conversations, with their history:`, ...listed];

  const owners = owned.map(({ index, name }) => {
    const owner = views.roomAt(index)?.owner ?? null;
    return owner === null
      ? `${name} has no owner now. To choose one: npx --no conclave rooms owner ${name.slice(1)} NAME`
      : `${owner} now owns ${name}.`;
  });

  return [...remaining, ...owners, ASK_DOCTOR];
}
