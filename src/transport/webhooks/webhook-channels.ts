/*
 * Recognizes a webhook's post that is meant for one person. A post for an unknown channel can go to the
 * webhook's first room, where such a message must never appear.
 */

import type { Fields } from '../../chat/text/webhook-fields.ts';

/** Whether Slack's or Mattermost's senders name the recipient in this field. */
export const isChannelField = (name: string): boolean => /^channel(?:s|_id)?$/i.test(name);

/** Slack's ID of a user (`U`, `W`) or of a direct message (`D`). Older IDs may have no digit. */
const SLACK_ID = /^[UWD][\dA-Z]{8,11}$/;
/** Some scripts put `#` before any channel. Without a digit, that is far more likely to be a room. */
const PREFIXED_SLACK_ID = /^#[UWD](?=[A-Z]{0,10}\d)[\dA-Z]{8,11}$/;
/** Mattermost's name of a direct channel, which joins the IDs of its two users. */
const MATTERMOST_NAME = /^[\da-z]{26}__[\da-z]{26}$/;
/** `@ann`, or Slack's `<@U…>`. */
const MENTION = /^[#<]?@/;

/** Every channel that a JSON object names, whether or not it chooses the room. */
export const channelsIn = (fields: Fields): readonly string[] =>
  Object.keys(fields)
    .filter(isChannelField)
    .flatMap((name) => fields[name])
    .filter((value) => typeof value === 'string');

/** Every channel that a form names. A form can repeat a field. */
export const channelsInForm = (
  form: ReadonlyArray<readonly [name: string, value: string]>,
): readonly string[] => form.filter(([name]) => isChannelField(name)).map(([, value]) => value);

/** Whether a channel is written as `@ann`, which no room can be. */
export const isMention = (channel: string): boolean => MENTION.test(channel);

/**
 * Whether a channel has the form of a person's ID, or begins a list with one. A room's name in capital
 * letters, such as `DEPLOYMENT`, has that form too, so the caller must check for such a room.
 */
export function looksLikePerson(channel: string): boolean {
  const [first = ''] = channel.split(/[,;]/, 1);
  return [SLACK_ID, PREFIXED_SLACK_ID, MATTERMOST_NAME].some((form) => form.test(first.trimEnd()));
}
