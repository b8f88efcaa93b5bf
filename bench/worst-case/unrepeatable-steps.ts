/**
 * The titles of the steps that each account can run only once. A second run would be
 * refused, or have less work to do.
 */
export const UNREPEATABLE: ReadonlySet<string> = new Set([
  ...'collect create erase react unreact read star notify acknowledge talk join remove add unhook unapp change-password'.split(
    ' ',
  ),
  ...['PART', 'JOIN', 'KICK', 'INVITE', 'MODE', 'MONITOR', 'MARKREAD', 'SETNAME'].map(
    (word) => `IRC ${word}`,
  ),
  ...['address', 'logout', 'ban', 'unban', 'unsay', 'purge'].map((verb) => `POST /people/:name/${verb}`),
  ...['/people', '/webhooks', '/import/undo', '/invitations/each', '/limits'].map((path) => `POST ${path}`),
  'DELETE /invitations/:number',
  'DELETE /webhooks/:room/:name',
  'delete the last member',
  'confirming an email address',
  'subscribing browsers',
  'delete',
  'a webhook with the most rooms',
  "an administrator's password link",
  "deleting a webhook's first room",
  'deleting the bot of a webhook with the most rooms',
  'POST /people/:name/admin',
  'DELETE /people/:name/admin',
  'leaving rooms as their only author',
  'deleting the only author of many rooms',
  'POST /abandoned-rooms/:number/restore',
  'DELETE /abandoned-rooms/:number',
  'purging reactions, replies and webhooks',
  'purging rooms with the most invitations',
  'POST /login/unlink',
]);

/** The titles of the steps whose first attempt leaves nothing to do for any account. */
export const SINGLE_ATTEMPT: ReadonlySet<string> = new Set([
  'POST /messages/delete',
  'switching to whenFull=refuse',
  'switching to whenFull=delete-oldest',
  'invitations with the most addresses',
  'unlinking all accounts',
  // This uses up the requests that are allowed from the benchmark's address.
  'asking for a password link',
]);
