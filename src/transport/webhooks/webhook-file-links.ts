/*
 * Attaches the uploads that a webhook's post names. On Slack, a script can upload a file without a channel,
 * and show it later in a message. It names the file there in one of two ways:
 * - Visibly, with the file's permalink in the text. That link stays in the text.
 * - Invisibly, in a block's `slack_file`, or as a link without a label (`<permalink| >`). The file then takes
 *   the place of the link.
 */

import { MAX_FILES } from '../../chat/commands/files/files.ts';
import { fileUrlPath } from '../../chat/text/file-address.ts';
import { isObject, type Fields } from '../../chat/text/webhook-fields.ts';
import { isFileId } from '../../uploads/upload.ts';
import { HookError } from './webhook-errors.ts';
import type { Sender } from './webhook-senders.ts';
import { asStep } from './webhook-turns.ts';
import { isUnsent, type HookUploads, type PostedFile } from './webhook-uploads.ts';

/** Captures the file's ID in a permalink such as `https://chat.example.com/files/ID/report.pdf`. */
const FILE_PATH = /\/files\/([\da-f]{32})\//g;
/** Captures the file's ID in a link with a blank label, such as `<https://…/files/ID/report.pdf| >`. */
const UNLABELED_LINK = /\/files\/([\da-f]{32})\/[^\s/|>]{1,1000}\|[\s\u200b]{0,3}>/g;

/**
 * Matches a permalink with the space before it, up to the end of its word. In `see https://…/files/ID/a.pdf!`
 * it captures `/files/ID/a.pdf!` and `ID`.
 */
const BARE_LINK = / ?https?:\/\/[^\s/]{1,300}(\/files\/([\da-f]{32})\/[^\s/]{1,1000})(?!\S)/g;
const OPENING_MARKS = '*_~`[(';
const CLOSING_MARKS = /^[*_~.,;:!?)\]"]*$/;

/** Deeper than any of Slack's blocks. Lists count as a level. */
const MAX_LEVELS = 24;
/** The values of a request that are searched for files. Slack's largest table has fewer. */
const MAX_VALUES = 50_000;

/** A post, as its request gives it. */
export interface Draft {
  /** In the chat's markup. */
  readonly text: string;
  /** The messages in Slack's format from which the text was made. */
  readonly messages: readonly Fields[];
  /** The files that the request lists or contains. */
  readonly files: readonly PostedFile[];
}

/**
 * Adds the bot's own uploads that a post names to its files. Any other link stays a link, and any other
 * `slack_file` is ignored, so that an expired or foreign file does not cost the post its text.
 */
export async function withNamedUploads(
  uploads: HookUploads,
  sender: Sender,
  { text, messages, files }: Draft,
): Promise<Pick<Draft, 'text' | 'files'>> {
  const linked = new Set(idsIn(text, FILE_PATH));
  const invisible = await asStep(() => invisibleIdsIn(messages));
  const ids = new Set([...invisible, ...linked]);
  for (const { id } of files) ids.delete(id);
  if (ids.size === 0) return { text, files };

  // The poster passes on a file that was sent before, as for another room or in a retry. If the text links to
  // more of those than a message can carry, the rest stay plain links.
  const found = await uploads.findOwn(sender, ids);
  const named = found.filter((file) => isUnsent(file) || !linked.has(file.id));
  if (files.length + named.length > MAX_FILES)
    throw new HookError('invalid', `Nothing was posted: name ${MAX_FILES} uploads at most.`);

  const all = [...files, ...named, ...found.filter((file) => !named.includes(file))].slice(0, MAX_FILES);
  const replaced = all.filter(({ id }) => ids.has(id) && invisible.has(id));
  return { text: withoutLinksTo(replaced, text), files: all };
}

/**
 * Returns an edit's text, and the sent files that it names. Refuses an edit that names an unsent upload,
 * because it cannot attach one.
 * @param listedIds the request's list of files, which may repeat those that the post has.
 */
export async function contentOfEdit(
  uploads: HookUploads,
  sender: Sender,
  { text, messages }: Omit<Draft, 'files'>,
  listedIds: readonly string[],
): Promise<Pick<Draft, 'text' | 'files'> & { readonly invisibleFiles: readonly PostedFile[] }> {
  const invisible = await asStep(() => invisibleIdsIn(messages));
  const ids = new Set([...listedIds, ...invisible, ...idsIn(text, FILE_PATH)]);
  const files = await uploads.findOwn(sender, ids);
  if (files.some(isUnsent))
    throw new HookError('invalid', 'Nothing was changed: an edit cannot add a file. Send it in a new post.');

  const carried = files.slice(0, MAX_FILES);
  return { text, files: carried, invisibleFiles: carried.filter(({ id }) => invisible.has(id)) };
}

const idsIn = (text: string, pattern: RegExp): readonly string[] =>
  text.includes('/files/') ? Array.from(text.matchAll(pattern), ([, id = '']) => id) : [];

/** The files that the messages name without a visible link, in their order. It reads up to `MAX_VALUES`. */
function invisibleIdsIn(messages: readonly Fields[]): ReadonlySet<string> {
  const ids = new Set<string>();
  let valuesLeft = MAX_VALUES;

  const visit = (value: unknown, level: number): void => {
    if (typeof value === 'string') for (const id of idsIn(value, UNLABELED_LINK)) ids.add(id);
    if (!isObject(value) || level > MAX_LEVELS) return;

    const id = fileOfBlock(value);
    if (id !== undefined) ids.add(id);
    for (const part of Array.isArray(value) ? value : Object.values(value)) {
      if (--valuesLeft < 0) return;
      visit(part, level + 1);
    }
  };

  for (const { text, blocks, attachments } of messages) visit([text, blocks, attachments], 0);
  return ids;
}

/** The upload that an image or a file block shows. */
function fileOfBlock(block: Fields): string | undefined {
  if (block['type'] !== 'image' && block['type'] !== 'file') return undefined;

  const { id, url }: Fields = isObject(block['slack_file']) ? block['slack_file'] : {};
  const idsInUrls = [url, block['image_url']].flatMap((it) =>
    typeof it === 'string' ? idsIn(it, FILE_PATH) : [],
  );
  return [id, block['file_id'], block['external_id'], ...idsInUrls].find(isFileId);
}

/** Removes the permalinks of these files, and each line that had nothing else. */
export function withoutLinksTo(files: readonly PostedFile[], text: string): string {
  const pathById = new Map(files.map((file) => [file.id, fileUrlPath(file)]));
  const lines = text.split('\n').flatMap((line) => {
    const rest = withoutLinksInLine(pathById, line);
    if (rest === line) return line;
    return rest.trim() === '' ? [] : rest.trim();
  });
  return lines.join('\n');
}

function withoutLinksInLine(pathById: ReadonlyMap<string, string>, line: string): string {
  return line.replace(BARE_LINK, (link, pathAndRest: string, id: string, at: number) => {
    const path = pathById.get(id);
    if (path === undefined || !pathAndRest.startsWith(path)) return link;

    // Of `see LINK.` or `*see LINK*`, the marks that end the sentence or the style stay.
    const rest = pathAndRest.slice(path.length);
    const beginsWord = at === 0 || link.startsWith(' ');
    if (beginsWord) return CLOSING_MARKS.test(rest) ? rest : link;

    // Scripts also append a link directly to their text, as in `report:LINK`.
    if (rest !== '') return link;
    const end = at + link.length;
    const endsText = end === line.length || line.startsWith(' http', end);
    if (endsText) return '';

    // In `*LINK is ready*`, the style would break without the link.
    const followsOpeningMark = OPENING_MARKS.includes(line.charAt(at - 1));
    return followsOpeningMark ? link : '';
  });
}
