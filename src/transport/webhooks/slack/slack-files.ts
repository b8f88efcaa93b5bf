/*
 * Slack's methods for files. An upload has three steps: the client asks for a URL, sends the file there, and
 * completes the upload.
 */

import { z } from 'zod';
import { FILE_ID } from '../../../chat/commands/files/file.ts';
import { MAX_FILES } from '../../../chat/commands/files/files.ts';
import { fileUrlPath, sanitizeFileName } from '../../../chat/text/file-address.ts';
import type { Fields } from '../../../chat/text/webhook-fields.ts';
import { LIST, TEXT, threadOfTs } from './slack-arguments.ts';
import { uploadName } from '../../http/upload-names.ts';
import { validated } from '../webhook-bodies.ts';
import { channelsIn } from '../webhook-channels.ts';
import { withNamedUploads } from '../webhook-file-links.ts';
import { convertWithNames } from '../webhook-names.ts';
import type { Sender } from '../webhook-senders.ts';
import type { HookServices } from '../webhook-services.ts';
import { messageText } from '../webhook-text.ts';
import type { PostedFile } from '../webhook-uploads.ts';
import { wholeParameter } from '../../http/whole-parameter.ts';

const UPLOAD = z.object({ filename: z.string().min(1), length: wholeParameter() });
const FILE = z.object({ id: z.string().regex(FILE_ID, 'must be the file_id of an upload'), title: TEXT });
const COMPLETION = z.object({
  // The length is checked first, so that a long list is not validated.
  files: LIST.pipe(
    z.custom((list) => Array.isArray(list) && list.length <= MAX_FILES, `must list 1 to ${MAX_FILES} files`),
  ).pipe(z.array(FILE).min(1)),
  channel_id: TEXT,
  channels: TEXT.refine((names) => !names.includes(','), 'must be one room; upload the file for each room'),
  channel: TEXT,
  initial_comment: TEXT,
  blocks: LIST,
});

/** For a completion that was probably meant to post. Slack's client for Node logs the message. */
const NOT_POSTED_WARNING = {
  warning: 'missing_channel',
  response_metadata: {
    warnings: ['missing_channel'],
    messages: ['[WARN] Nothing was posted. Send "channel_id", or post the permalink of the file.'],
  },
};

export async function getUploadUrl(services: HookServices, sender: Sender, args: Fields): Promise<object> {
  const { filename, length } = validated(UPLOAD, args);
  const ticket = await services.uploads.issueTicket(sender, length);
  const query = new URLSearchParams({ ticket, name: uploadName(filename) });

  // A ticket begins with the ID of its file.
  return {
    upload_url: `${services.senders.siteFor(sender)}/files?${query.toString()}`,
    file_id: ticket.split('.')[0],
  };
}

/**
 * Posts uploaded files to a channel, with an optional comment. Without a channel it posts nothing, as on
 * Slack. The files then stay unsent until a post names them (`webhook-file-links.ts`).
 */
export async function completeUpload(services: HookServices, sender: Sender, args: Fields): Promise<object> {
  // The validation refuses a list of rooms, and so the post is lost.
  const { channels } = args;
  const isList = Array.isArray(channels) || (typeof channels === 'string' && channels.includes(','));
  if (isList) await services.refusals.report(sender);

  const { files, initial_comment: comment, blocks, ...place } = validated(COMPLETION, args);
  const titleById = new Map(files.map(({ id, title }) => [id, title]));
  const uploads = await services.uploads.find(sender, [...titleById.keys()]);
  const site = services.senders.siteFor(sender);
  const described = uploads.map((file) => describeFile(file, titleById.get(file.id) || file.name, site));

  const thread = threadOfTs(args);
  const channel = [place.channel_id, place.channels, place.channel].find((it) => it.trim() !== '');
  if (channel === undefined) {
    const hasMessage = comment !== '' || Array.isArray(blocks) || thread !== undefined;
    if (hasMessage) await services.refusals.report(sender);
    return { files: described, ...(hasMessage && NOT_POSTED_WARNING) };
  }

  // A file has only a name here, so a title that differs from it goes into the text.
  const titles = described.flatMap(({ name, title }) => (sanitizeFileName(title) === name ? [] : title));
  const message = { text: comment, blocks };
  const text = await convertWithNames(services.senders, sender, (names) =>
    messageText(titles.join('\n'), message, services.senders.isAccount, names),
  );

  const draft = { text, messages: [message], files: uploads };
  const content = await withNamedUploads(services.uploads, sender, draft);
  await services.poster.post(sender, { ...content, channel, namedChannels: channelsIn(args), thread });

  return { files: described };
}

/** Scripts take a file's URL from any of three fields. Nodes serve it only once the file is posted. */
function describeFile(file: PostedFile, title: string, site: string) {
  const { id, name, type, bytes } = file;
  const url = `${site}${fileUrlPath(file)}`;
  const urls = { permalink: url, url_private: url, url_private_download: url };
  return { id, name, title, mimetype: type, size: bytes, ...urls };
}
