/*
 * Mattermost's lookups of a team and a channel by name, with which scripts find a channel's ID. They find
 * only the webhook's own rooms.
 *
 * A cluster has no teams, so every name of a team is accepted. The team matters only if the webhook has rooms
 * that were imported from equally named channels of several teams, such as `town-square`.
 */

import type { Fields } from '../../../chat/text/webhook-fields.ts';
import { mattermostId, teamId } from './mattermost-ids.ts';
import { HookError } from '../webhook-errors.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';

/** Mattermost's types of teams and channels. */
const OPEN = 'O';
const PRIVATE = 'P';
/** A `delete_at` other than 0 marks an archived channel. A webhook does not learn the time. */
const ARCHIVED_AT = 1;

/** The parameters in the path. `team` is a name or an ID, depending on the route. */
const pathOf = ({ request }: Sender) => request.params as { readonly team: string; readonly channel: string };

export async function findTeam(_services: HookServices, sender: Sender): Promise<object> {
  const { team } = pathOf(sender);
  return { id: teamId(team), name: team, display_name: team, type: OPEN, delete_at: 0 };
}

export const findChannelByTeamName = (services: HookServices, sender: Sender): Promise<object> =>
  findChannel(services, sender, pathOf(sender).team, teamId(pathOf(sender).team));

export async function findChannelByTeamId(services: HookServices, sender: Sender): Promise<object> {
  const { team: id } = pathOf(sender);

  // A team's ID is a hash of its name, so try the teams from which the webhook's rooms were imported.
  const teams = new Set((await services.rooms.list(sender)).map(({ oldTeam }) => oldTeam));
  const team = [...teams].find((name) => teamId(name) === id);
  return findChannel(services, sender, team ?? '', id);
}

async function findChannel(
  services: HookServices,
  sender: Sender,
  teamName: string,
  idOfTeam: string,
): Promise<object> {
  const { include_deleted: flag } = Object(sender.request.query) as Fields;
  const includesArchived = typeof flag === 'string' && ['true', '1'].includes(flag.toLowerCase());

  const room = await services.rooms.find(sender, pathOf(sender).channel, teamName);
  if (room === undefined || (room.isArchived && !includesArchived)) {
    // A script stops here, so the post for which it needs the ID is lost.
    await services.refusals.report(sender);
    throw new HookError(
      'no-channel',
      'This webhook does not post to that room. Send the name of one of its rooms that is not archived.',
    );
  }

  return {
    id: mattermostId('channel', room.index),
    team_id: idOfTeam,
    name: room.name,
    display_name: room.displayName || room.name,
    type: room.isPrivate ? PRIVATE : OPEN,
    delete_at: room.isArchived ? ARCHIVED_AT : 0,
  };
}
