/*
 * Phrases that one process writes and another recognizes, because their message has no field for its kind.
 * The two may run different releases, so these words never change. New messages get a kind instead.
 */

/** In a node's warning that it cannot load its secret file. */
export const KEYS_STILL_IN_USE = 'The previous keys are still in use';
/** In a node's warning that it cannot load its certificate. */
export const CERTIFICATE_STILL_IN_USE = 'previous certificate is still in use';
/** In a node's warning about an HTTP proxy that it does not trust. */
export const UNLISTED_PROXY = 'is not named in strangers.httpProxies';

/** These follow a node's ID in a peer's refusal of its connection. */
export const OF_ANOTHER_CLUSTER = 'belongs to another cluster';
export const NOT_CONFIGURED = 'is not among the configured nodes';
export const NOT_A_MEMBER = 'is not a member of this cluster';

/** In the reply to an administrator whose invitation is being emailed. */
export const BY_EMAIL = 'by email';
/** In the refusal of a new account that has no password. */
export const NO_OPEN_ACCOUNTS = 'no accounts without a password';
/** Begins the reply to `add` if the user was added, and not only invited. */
export const YOU_ADDED = 'you added';
/** Precedes the stored read mark in the reply to `read`. */
export const UP_TO_MESSAGE = 'up to message';

/** In the reply to an administrator's ban, before the number of each invitation that ends with it. */
export const REVOKED_INVITATION = 'revoked invitation';
