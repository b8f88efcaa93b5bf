/**
 * The newest released version of the rules, the code that decides commands (`versions.ts`). Features of later
 * versions are disabled in the rules, refused by nodes, and absent from the help. To try them, use
 * `test/support/trial-copy.sh` with a new cluster, because data stored by unreleased rules may become
 * unreadable.
 */
export const NEWEST = 7;

/** From this version on, the cluster supports single sign-on and email. */
export const VERSION_WITH_LOGINS = 5;
/** From this version on, a cluster can import the exports of other chats. */
export const VERSION_WITH_IMPORTS = 5;
/**
 * From this version on the text of history does not count against the memory limit, because nodes keep it on
 * disk.
 */
export const VERSION_WITH_HISTORY_ON_DISK = 6;
/**
 * From this version on, replies can stay in their thread. The version's other features are in
 * docs/decisions/0008-version-6-of-the-rules.md.
 */
export const VERSION_WITH_COMMENTS = 6;
/** From this version on, deleting an account or its unread messages takes several short commands. */
export const VERSION_WITH_DEPARTURES = 6;
/** From this version on, the log has the settings that all nodes share. */
export const VERSION_WITH_SHARED_SETTINGS = 6;
/**
 * From this version on, importing a newer export can revoke rights, and append lines after those that users
 * wrote in this chat.
 */
export const VERSION_WITH_IMPORT_UPDATES = 6;
/**
 * From this version on, an account can be an administrator. The version's other features are in
 * docs/decisions/0010-version-7-of-the-rules.md.
 */
export const VERSION_WITH_ADMINISTRATORS = 7;
/** From this version on, banning or removing a user withdraws their invitations. */
export const VERSION_WITH_WITHDRAWALS = 7;
/** From this version on, an operator can delete the messages from before a day. */
export const VERSION_WITH_DELETION_BY_DATE = 7;
/** From this version on, a pin protects all lines of a message with several files. */
export const VERSION_WITH_WHOLE_PINS = 7;
/** From this version on, the size limits remove a flooder's own lines first. */
export const VERSION_WITH_FLOODERS = 7;
/** From this version on, a webhook can serve several rooms, reply in threads, and post files. */
export const VERSION_WITH_RICH_POSTS = 7;
