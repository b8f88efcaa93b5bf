/*
 * A message that ends with a file's address opens that file for its readers. So before a node submits a
 * command, it turns each address that the sender may not pass on into a plain link. Otherwise a former member
 * could post a URL that they have kept, and open the file through their own message.
 */

import type { Pausing } from '../base/cold-store.ts';
import type { CommandBody } from '../chat/commands/index.ts';
import type { AccountIndex } from '../chat/ids.ts';
import { MAX_CARRIED_FILES, addressedFiles, withPlainLinks } from '../chat/text/file-address.ts';
import type { FileViews } from '../chat/views/file-views.ts';

/** Captures the ID in the page's link to a message, which each forward has near its start. */
const MESSAGE_LINK = /\/#\/(\d{1,15})\b/g;
/** Each link may cost a read from the disk. */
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

/** The IDs of the files whose addresses are in a command, from the last one, without its own uploads. */
export function repeatedFiles(body: CommandBody): readonly string[] {
  const ids: string[] = [];
  forEachText(body, (text) => ids.push(...addressedFiles(text)));
  if (ids.length === 0) return ids;

  // The rules refuse an upload that was sent before, so no other message's file can pass for one.
  const parts = 'parts' in body ? (body.parts ?? []) : [body];
  const uploads = parts.map((part) =>
    'file' in part && typeof part.file === 'object' ? part.file?.id : null,
  );
  return [...new Set(ids.toReversed())].filter((id) => !uploads.includes(id));
}

/** Cuts the addresses of the files that the user cannot open. Null stands for a sender without a login. */
export function* withoutFilesClosedTo(
  views: () => FileViews,
  account: AccountIndex | null,
  body: CommandBody,
): Pausing<CommandBody> {
  if (account === null) return yield* keepingOnly(views, body, () => false);

  // A node knows only the copies that it has read lately, and a client may have moved here from another node.
  // So the messages that the command edits or links to count as carriers too.
  const linked: number[] = [];
  forEachText(body, (text) =>
    linked.push(...Array.from(text.matchAll(MESSAGE_LINK), ([, id]) => Number(id))),
  );
  const carried = yield* views().read(() => [
    ...(body.kind === 'edit' ? views().carriedByOwn(account, body.message) : []),
    ...linked.slice(0, MAX_LINKS).flatMap((message) => views().carriedBy(account, message)),
  ]);

  return yield* keepingOnly(views, body, (id) => carried.includes(id) || views().mayOpenByCopy(account, id));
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
  // A message carries only its last addresses. Cutting all earlier ones unchecked bounds the work.
  const ids = repeatedFiles(body);
  const foreign = new Set(ids);
  for (const id of ids.slice(0, MAX_CARRIED_FILES))
    if (views !== undefined && (yield* views().read(() => isKept(id)))) foreign.delete(id);

  return foreign.size === 0 ? body : mapTexts(body, (text) => withPlainLinks(text, foreign));
}
