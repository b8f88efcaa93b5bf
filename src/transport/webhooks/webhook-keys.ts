/* Reads the keys of a webhook's request in any case, as Mattermost does. Some senders write `Channel`. */

import { isObject, type Fields } from '../../chat/text/webhook-fields.ts';

/** No message has this many keys. A larger object keeps them, because copying it would block the node. */
const MAX_KEYS = 1_000;

/** The keys that `/hooks/` interprets. Other keys may be posted as labels, so they keep their case. */
const HOOK_KEY =
  /^(?:payload|channel|text|blocks|attachments|props|thread_ts|reply_broadcast|link_names|mrkdwn)$/i;

/** The lists of a message. Some senders give them as a string with JSON in it. */
export const LIST_FIELDS: readonly string[] = ['blocks', 'attachments'];

/** The name under which `/hooks/` reads a top-level field. */
export const hookKey = (name: string): string => (HOOK_KEY.test(name) ? name.toLowerCase() : name);

const lowerCase = (name: string): string => name.toLowerCase();

/** A message to `/hooks/`, with Slack's keys in lower case. */
export const withHookKeys = (message: Fields): Fields => withAttachmentKeys(renameKeys(message, hookKey));

/** The arguments of an API's method, with all their keys in lower case. */
export const withApiKeys = (args: Fields): Fields => withAttachmentKeys(renameKeys(args, lowerCase));

/** Puts the keys of a message's attachments, and of their `fields`, in lower case. */
function withAttachmentKeys(message: Fields): Fields {
  return mapList(message, 'attachments', (attachment) =>
    mapList(renameKeys(attachment, lowerCase), 'fields', (field) => renameKeys(field, lowerCase)),
  );
}

/** Replaces each object in the list `parent[key]`, if there is one. */
function mapList(parent: Fields, key: string, replace: (item: Fields) => Fields): Fields {
  const list = parent[key];
  if (!Array.isArray(list)) return parent;

  const items = list.map((item: unknown) => (isObject(item) ? replace(item) : item));
  return { ...parent, [key]: items };
}

/** Renames each key, unless the object already has the new name. */
function renameKeys(object: Fields, rename: (name: string) => string): Fields {
  // Nearly all senders use lower case, so their objects are not copied.
  const names = Object.keys(object);
  if (names.length > MAX_KEYS || names.every((name) => rename(name) === name)) return object;

  const newName = (name: string): string => (Object.hasOwn(object, rename(name)) ? name : rename(name));
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [newName(name), value]));
}
