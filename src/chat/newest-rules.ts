/**
 * The newest version of the rules that is released. What later ones bring is switched off: the rules do not know it, nodes refuse it, and no help names it.
 * To try it, use `test/support/trial-copy.sh` for a new cluster: what is stored by unreleased rules may be unreadable tomorrow.
 */
export const NEWEST = 5;

/** From this version on people can log in with what they have at their company, and get mail. */
export const VERSION_WITH_LOGINS = 5;
/** From this version on a cluster takes in what other chats exported. */
export const VERSION_WITH_IMPORTS = 5;
/** From this version on the text of history does not count against the memory limit, because nodes keep it on disk. */
export const VERSION_WITH_HISTORY_ON_DISK = 6;
/** From this version on, replies can stay in their thread. It also brings the rest of docs/decisions/0008-version-6-of-the-rules.md. */
export const VERSION_WITH_COMMENTS = 6;
/** From this version on, deleting an account or its unread messages takes several short commands. */
export const VERSION_WITH_DEPARTURES = 6;
/** From this version on, the log has the settings that all nodes share. */
export const VERSION_WITH_SHARED_SETTINGS = 6;
/** From this version on, a newer export takes away rights, and adds lines behind those that were written here. */
export const VERSION_WITH_IMPORT_UPDATES = 6;
