/*
 * Mattermost's routes for posts. A webhook's token may write but not read, so a response repeats the message
 * as the request had it. In the stored text, an attachment's IDs such as `<@U123>` have become names, which
 * must stay private.
 */

import { z } from 'zod';
import { FILE_ID } from '../../../chat/commands/files/file.ts';
import { MAX_FILES } from '../../../chat/commands/files/files.ts';
import { NO_MESSAGE } from '../../../chat/ids.ts';
import { isObject, type Fields } from '../../../chat/text/webhook-fields.ts';
import { mattermostId, messageIdIn } from './mattermost-ids.ts';
import { parseRepairingEscapes } from '../repair-json-escapes.ts';
import { TEXT as TEXT_OR_NUMBER } from '../slack/slack-arguments.ts';
import { checkJsonSize, readLargeBody, validated } from '../webhook-bodies.ts';
import { channelsIn } from '../webhook-channels.ts';
import { echoOf } from '../webhook-echo.ts';
import { contentOfEdit, withNamedUploads } from '../webhook-file-links.ts';
import { decode } from '../webhook-forms.ts';
import { withApiKeys } from '../webhook-keys.ts';
import { convertWithNames } from '../webhook-names.ts';
import type { Posted } from '../webhook-poster.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';
import { mattermostText } from '../webhook-text.ts';

/** Mattermost's own clients send about 40 characters. */
const MAX_PENDING_ID_CHARACTERS = 1_000;

const TEXT = z
  .string()
  .nullish()
  .transform((text) => text ?? '');
const POST = z.object(
  {
    channel_id: TEXT,
    message: TEXT,
    root_id: TEXT,
    pending_post_id: TEXT_OR_NUMBER.pipe(z.string().max(MAX_PENDING_ID_CHARACTERS)),
    props: z.custom<Fields>(isObject, 'must be an object').nullish(),
    metadata: z.unknown().optional(),
    // The length is checked first, so that a long list is not validated.
    file_ids: z
      .custom(
        (list) => Array.isArray(list) && list.length <= MAX_FILES,
        `must list ${MAX_FILES} files at most`,
      )
      .pipe(z.array(z.string().regex(FILE_ID, 'must be the ID of an upload')))
      .nullish(),
  },
  { error: 'must be a JSON object' },
);
type PostBody = z.infer<typeof POST>;

export async function createPost(services: HookServices, sender: Sender): Promise<object> {
  const args = await readObject(sender);
  const body = validated(POST, args);
  const draft = await draftOf(services, sender, body);
  const files = await services.uploads.find(sender, body.file_ids ?? []);
  const content = await withNamedUploads(services.uploads, sender, { ...draft, files });

  // `root_id` names the post to reply to. The reply stays in its thread, and is refused if the room lacks
  // that post. `channel_id` chooses the room. `namedChannels` serves only to refuse a post that names
  // another one.
  const rootId = messageIdIn(body.root_id);
  const posted = await services.poster.post(sender, {
    ...content,
    channel: body.channel_id,
    namedChannels: channelsIn(args ?? {}),
    thread: body.root_id === '' ? undefined : { id: rootId, isBroadcast: false, isRequired: true },
    pendingId: body.pending_post_id,
  });

  return {
    ...describePost(sender, posted, body),
    root_id: posted.isReply ? body.root_id : '',
    file_ids: body.file_ids ?? [],
    pending_post_id: body.pending_post_id,
  };
}

/**
 * Serves both the update and the patch of a post. A post is stored as one text, so both replace its message
 * and its attachments together. One that has neither is refused.
 */
export async function editPost(services: HookServices, sender: Sender): Promise<object> {
  const body = validated(POST, await readObject(sender));
  const draft = await draftOf(services, sender, body);
  const content = await contentOfEdit(services.uploads, sender, draft, body.file_ids ?? []);

  const { post: postId } = sender.request.params as { readonly post: string };
  const edited = await services.poster.edit(sender, { id: messageIdIn(postId), ...content });

  return {
    ...describePost(sender, edited, body),
    update_at: edited.editedMs,
    edit_at: edited.editedMs,
    root_id: edited.parent === NO_MESSAGE ? '' : mattermostId('post', edited.parent),
  };
}

/** Reads a JSON object, with its keys in lower case, because Mattermost reads them in any case. */
async function readObject({ request }: Sender): Promise<Fields | null> {
  const json = decode(await readLargeBody(request), request.headers['content-type'] ?? '');
  checkJsonSize(json);

  const parsed = parseRepairingEscapes(json);
  return isObject(parsed) ? withApiKeys(parsed) : null;
}

/** Converts a post to the chat's markup. `messages` keeps its attachments, because they may name uploads. */
async function draftOf({ senders }: HookServices, sender: Sender, body: PostBody) {
  const props = withApiKeys(body.props ?? {});
  const priority = isObject(body.metadata) ? body.metadata['priority'] : undefined;
  const extras = { attachments: props['attachments'], props, priority };

  const text = await convertWithNames(senders, sender, (names) =>
    mattermostText(body.message, extras, senders.isAccount, names),
  );
  return { text, messages: [extras] };
}

function describePost(sender: Sender, posted: Omit<Posted, 'isReply'>, body: PostBody): object {
  return {
    id: mattermostId('post', posted.id),
    create_at: posted.wallTimeMs,
    update_at: posted.wallTimeMs,
    delete_at: 0,
    user_id: mattermostId('user', sender.bot.index),
    channel_id: mattermostId('channel', posted.room),
    message: body.message,
    type: '',
    ...echoOf({ props: body.props ?? {}, metadata: body.metadata }),
  };
}
