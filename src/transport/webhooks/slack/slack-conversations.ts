/* Slack's `conversations.list`, with which scripts find a channel's ID. It lists only the webhook's rooms. */

import { z } from 'zod';
import { parseWhole } from '../../../base/whole-number.ts';
import type { Fields } from '../../../chat/text/webhook-fields.ts';
import type { OwnRoom } from '../../../chat/views/hook-rooms.ts';
import { TEXT, isOn, slackId } from './slack-arguments.ts';
import { validated } from '../webhook-bodies.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';

/** A webhook is in no direct or group conversation, so the last two select nothing. */
const TYPES = ['public_channel', 'private_channel', 'im', 'mpim'] as const;
/** Slack's defaults. */
const DEFAULT_TYPE = 'public_channel';
const DEFAULT_LIMIT = 100;

/** The form of a channel's name on Slack, which allows any script. */
const CHANNEL_NAME = /^[^\s\p{Lu}]+$/u;

/** The schema of a whole number that is 0 if it is left out. */
const optionalWhole = (error: string): z.ZodType<number, string> =>
  z
    .string()
    .transform((text) => parseWhole(text || '0', { notation: 'padded' }))
    .pipe(z.number({ error }));

const LISTING = z.object({
  types: TEXT.transform((list) => (list || DEFAULT_TYPE).split(',', 2 * TYPES.length))
    .transform((types) => types.map((type) => type.trim()))
    .pipe(z.array(z.enum(TYPES))),
  limit: TEXT.pipe(optionalWhole('must be a whole number')),
  // The index of the page's first room. A position in the list would skip a room if another is removed.
  cursor: TEXT.pipe(optionalWhole('must be the next_cursor of a response')),
});

export async function listConversations(
  services: HookServices,
  sender: Sender,
  args: Fields,
): Promise<object> {
  const { types, limit, cursor } = validated(LISTING, args);
  const excludesArchived = isOn(args['exclude_archived']);

  const rooms = (await services.rooms.list(sender))
    .filter(({ isPrivate }) => types.includes(isPrivate ? 'private_channel' : 'public_channel'))
    .filter(({ index, isArchived }) => index >= cursor && !(isArchived && excludesArchived))
    .sort((one, other) => one.index - other.index);

  const pageSize = limit || DEFAULT_LIMIT;
  return {
    channels: rooms.slice(0, pageSize).map(describeRoom),
    response_metadata: { next_cursor: String(rooms[pageSize]?.index ?? '') },
  };
}

/** A token cannot read, so a room has no topic and no count of members here. */
function describeRoom({
  index,
  name: ownName,
  displayName,
  oldNames,
  isPrivate,
  isArchived,
}: OwnRoom): object {
  // An import keeps a name such as `雑談`, or a very long one, only as the display name. Scripts look for it.
  const name = CHANNEL_NAME.test(displayName) ? displayName : ownName;

  return {
    id: slackId('C', index),
    name,
    name_normalized: name,
    previous_names: oldNames.filter((it) => it !== name),
    is_channel: true,
    is_group: false,
    is_im: false,
    is_mpim: false,
    is_member: true,
    is_private: isPrivate,
    is_archived: isArchived,
  };
}
