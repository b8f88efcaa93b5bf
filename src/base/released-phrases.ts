/*
 * Phrases that one process writes and another recognizes, because their message has no field for its kind.
 * The two may run different releases, so these words never change. New messages get a kind instead.
 */

/** In a node's warning that it cannot load its secret file. */
export const KEYS_STILL_IN_USE = 'The previous keys are still in use';
/** In a node's warning that it cannot load its certificate. */
export const CERTIFICATE_STILL_IN_USE = 'previous certificate is still in use';
