/* Finds every channel that a webhook's request names, so that its post never appears in another room. */

import type { Fields } from '../../chat/text/webhook-fields.ts';

/** Whether Slack's or Mattermost's senders name the recipient in this field. */
export const isChannelField = (name: string): boolean => /^channel(?:s|_id)?$/i.test(name);

/** `@ann`, or Slack's `<@U…>`. */
const MENTION = /^[#<]?@/;

/** Every channel that a JSON object names, whether or not it chooses the room. */
export const channelsIn = (fields: Fields): readonly string[] =>
  Object.keys(fields)
    .filter(isChannelField)
    .flatMap((name) => fields[name])
    .filter((value) => typeof value === 'string' || typeof value === 'number')
    .map(String);

/** Every channel that a form names. A form can repeat a field. */
export const channelsInForm = (
  form: ReadonlyArray<readonly [name: string, value: string]>,
): readonly string[] => form.filter(([name]) => isChannelField(name)).map(([, value]) => value);

/** Whether a channel is written as `@ann`, which no room can be. */
export const isMention = (channel: string): boolean => MENTION.test(channel);
