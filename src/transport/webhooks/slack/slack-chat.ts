/*
 * Slack's methods for messages. A webhook's token may write but not read, so a response repeats the content
 * as it was sent. In the stored text, IDs such as `<@U123>` have become names, which must stay private.
 */

import { z } from 'zod';
import { MAX_FILES } from '../../../chat/commands/files/files.ts';
import { NO_MESSAGE } from '../../../chat/ids.ts';
import { hookOf } from '../../../chat/state/settings-and-hooks.ts';
import type { Fields } from '../../../chat/text/webhook-fields.ts';
import { isFileId } from '../../../uploads/upload.ts';
import { LIST, TEXT, postOfTs, slackId, threadOfTs, tsOf } from './slack-arguments.ts';
import { validated } from '../webhook-bodies.ts';
import { channelsIn } from '../webhook-channels.ts';
import { echoOf } from '../webhook-echo.ts';
import { contentOfEdit, withNamedUploads } from '../webhook-file-links.ts';
import { convertWithNames } from '../webhook-names.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';
import { asStep } from '../webhook-turns.ts';
import { messageText } from '../webhook-text.ts';

const MESSAGE = z.object({
  channel: TEXT,
  text: TEXT,
  markdown_text: TEXT,
  attachments: LIST,
  blocks: LIST,
  // The converter reads these two.
  link_names: z.unknown().optional(),
  mrkdwn: z.unknown().optional(),
});

export async function postMessage(services: HookServices, sender: Sender, args: Fields): Promise<object> {
  const { channel, draft, sent } = await readMessage(services, sender, args);
  const content = await withNamedUploads(services.uploads, sender, { ...draft, files: [] });

  // `channel` chooses the room. `namedChannels` has every channel that the request names, and serves only to
  // refuse a post that names another one.
  const posted = await services.poster.post(sender, {
    ...content,
    channel,
    namedChannels: channelsIn(args),
    thread: threadOfTs(args),
  });

  const ts = tsOf(posted);
  const reply = posted.isReply && { thread_ts: args['thread_ts'] };
  return {
    channel: slackId('C', posted.room),
    ts,
    message: { ...describeMessage(sender, sent, ts), ...reply },
  };
}

/** `ts` finds the post in any of the webhook's rooms, so `channel` is not needed. */
export async function updateMessage(services: HookServices, sender: Sender, args: Fields): Promise<object> {
  const { draft, sent } = await readMessage(services, sender, args);
  const content = await contentOfEdit(services.uploads, sender, draft, fileIdsIn(args['file_ids']));

  const post = postOfTs(args['ts']) ?? { id: NO_MESSAGE };
  const edited = await services.poster.edit(sender, { ...post, ...content });

  const ts = tsOf(edited);
  return {
    channel: slackId('C', edited.room),
    ts,
    text: sent['text'],
    message: describeMessage(sender, sent, ts),
  };
}

/** Validates a message, and converts it to the chat's markup. */
async function readMessage({ senders }: HookServices, sender: Sender, args: Fields) {
  const { channel, markdown_text: markdown, ...message } = validated(MESSAGE, args);
  const text = await convertWithNames(senders, sender, (names) =>
    messageText(markdown, message, senders.isAccount, names),
  );

  // Markdown alone is repeated as `text`. If it were in both fields, an edit would post it twice.
  const texts = message.text === '' ? { text: markdown } : { markdown_text: markdown || undefined };
  const sent = await asStep(() => echoOf({ ...message, ...texts }));
  return { channel, draft: { text, messages: [message] }, sent };
}

/** Clients send `file_ids` as a list, or as a text with commas or in JSON. */
function fileIdsIn(value: unknown): readonly string[] {
  const items = typeof value === 'string' ? value.split(/\W+/, 2 * MAX_FILES) : value;
  return Array.isArray(items) ? items.filter(isFileId) : [];
}

function describeMessage({ bot: { index, name } }: Sender, sent: Fields, ts: string): object {
  const author = { user: slackId('U', index), bot_id: slackId('B', index), username: hookOf(name) };
  return { type: 'message', ...sent, ts, ...author };
}
