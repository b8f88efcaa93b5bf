/*
 * A message that ends with a file's address, such as `/files/ID/a.jpg?bytes=812`, "carries" that file: all
 * its readers can open it. So before a node submits a command, it cuts `?bytes=…` from each address that the
 * sender may not pass on. The plain link that remains grants nothing. Otherwise a former member could post a
 * URL that they have kept, and open the file through their own message.
 */

import type { Pausing } from '../base/cold-store.ts';
import type { CommandBody } from '../chat/commands/index.ts';
import type { AccountIndex } from '../chat/ids.ts';
import { MAX_CARRIED_FILES, addressedFiles, withPlainLinks } from '../chat/text/file-address.ts';
import type { FileViews } from '../chat/views/file-views.ts';

/** Captures the ID in a link to a message, such as `/#/4711`. A forward links to its original. */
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

/** The IDs of the files whose addresses are in a command, last first, except for its new uploads. */
export function repeatedFiles(body: CommandBody): readonly string[] {
  const ids: string[] = [];
  forEachText(body, (text) => ids.push(...addressedFiles(text)));
  if (ids.length === 0) return ids;

  // The command's new uploads need no check. The rules refuse an upload that any message has used.
  const parts = 'parts' in body ? (body.parts ?? []) : [body];
  const uploads = parts.map((part) =>
    'file' in part && typeof part.file === 'object' ? part.file?.id : null,
  );
  return [...new Set(ids.toReversed())].filter((id) => !uploads.includes(id));
}

/** For a user's command: cuts the addresses of the files that they cannot open, or all without a login. */
export function* withoutFilesClosedTo(
  views: () => FileViews,
  account: AccountIndex | null,
  body: CommandBody,
): Pausing<CommandBody> {
  if (account === null) return yield* keepingOnly(views, body, () => false);

  // Ben may pass on a file from a room that he is not in, if Ann forwarded it to him. `mayOpenByCopy` finds
  // only forwards that this node has read lately. So also check the messages that he edits or links to.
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

/** For a webhook's post: keeps only the files that its bot has sent, because a webhook may read nothing. */
export const withoutFilesOfOthers = <Body extends CommandBody>(
  views: (() => FileViews) | undefined,
  bot: AccountIndex,
  body: Body,
): Pausing<Body> => keepingOnly(views, body, (id) => views?.().isSentBy(bot, id) === true);

/** Cuts every address that fails `isKept`. A missing file fails too, so nobody learns which files exist. */
function* keepingOnly<Body extends CommandBody>(
  views: (() => FileViews) | undefined,
  body: Body,
  isKept: (id: string) => boolean,
): Pausing<Body> {
  // Only the last `MAX_CARRIED_FILES` addresses of a message count, so earlier ones are cut without a check.
  const ids = repeatedFiles(body);
  const foreign = new Set(ids);
  for (const id of ids.slice(0, MAX_CARRIED_FILES))
    if (views !== undefined && (yield* views().read(() => isKept(id)))) foreign.delete(id);

  return foreign.size === 0 ? body : mapTexts(body, (text) => withPlainLinks(text, foreign));
}
