/*
 * A message that ends with a file's address opens that file for its readers. So before a node submits a
 * command, it turns each address that the sender may not pass on into a plain link. Otherwise a former member
 * could post a URL that they have kept, and open the file through their own message.
 */

import type { Pausing } from '../base/cold-store.ts';
import type { CommandBody } from '../chat/commands/index.ts';
import type { AccountIndex } from '../chat/ids.ts';
import { addressedFiles, withPlainLinks } from '../chat/text/file-address.ts';
import type { FileViews } from '../chat/views/file-views.ts';

/** Captures the ID in the page's link to a message, which each forward has near its start. */
const MESSAGE_LINK = /\/#\/(\d{1,15})\b/g;
/** Each link may cost a read from the disk for each file. */
const MAX_LINKS = 8;

/** Calls `visit` with each text of a command, at any depth. */
function forEachText(value: object, visit: (text: string) => void): void {
  for (const key in value) {
    const field: unknown = value[key as keyof typeof value];
    if (typeof field === 'string') visit(field);
    else if (typeof field === 'object' && field !== null) forEachText(field, visit);
  }
}

function mapTexts<Value>(value: Value, change: (text: string) => string): Value {
  if (typeof value === 'string') return change(value) as Value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => mapTexts(item, change)) as Value;

  const fields = Object.entries(value).map(([key, field]) => [key, mapTexts(field, change)]);
  return Object.fromEntries(fields) as Value;
}

/** The IDs of the files whose addresses are in a command, except for the uploads that it sends. */
export function repeatedFiles(body: CommandBody): readonly string[] {
  const ids: string[] = [];
  forEachText(body, (text) => ids.push(...addressedFiles(text)));
  if (ids.length === 0) return ids;

  // The rules refuse an upload that was sent before, so no other message's file can pass for one.
  const parts = 'parts' in body ? (body.parts ?? []) : [body];
  const uploads = parts.map((part) =>
    'file' in part && typeof part.file === 'object' ? part.file?.id : null,
  );
  return [...new Set(ids)].filter((id) => !uploads.includes(id));
}

/** Cuts the addresses of the files that the user cannot open. Null stands for a sender without a login. */
export function withoutFilesClosedTo(
  views: () => FileViews,
  account: AccountIndex | null,
  body: CommandBody,
): Pausing<CommandBody> {
  // The node may have forgotten who has read which copy, or the page may have moved here from another node.
  const linked: number[] = [];
  forEachText(body, (text) => {
    for (const [, id] of text.matchAll(MESSAGE_LINK)) if (linked.length < MAX_LINKS) linked.push(Number(id));
  });

  const edited = body.kind === 'edit' ? body.message : undefined;
  const mayPassOn = (id: string): boolean =>
    account !== null &&
    (views().isInOwnMessage(account, id, edited) || views().mayPassOn(account, id, linked));
  return keepingOnly(views, body, mayPassOn);
}

/** Cuts all addresses but those of the bot's own files, because a webhook's code gives no right to read. */
export const withoutFilesOfOthers = <Body extends CommandBody>(
  views: (() => FileViews) | undefined,
  bot: AccountIndex,
  body: Body,
): Pausing<Body> => keepingOnly(views, body, (id) => views?.().isSentBy(bot, id) === true);

/** A missing file is cut like a hidden one, so that the result does not show whether it exists. */
function* keepingOnly<Body extends CommandBody>(
  views: (() => FileViews) | undefined,
  body: Body,
  isKept: (id: string) => boolean,
): Pausing<Body> {
  const foreign = new Set<string>();
  for (const id of repeatedFiles(body)) {
    if (views === undefined || !(yield* views().read(() => isKept(id)))) foreign.add(id);
  }
  return foreign.size === 0 ? body : mapTexts(body, (text) => withPlainLinks(text, foreign));
}
