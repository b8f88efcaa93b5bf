/** How often a node sends `!beat|` after `beats|on`. Released clients rely on it, so it must not grow. */
export const BEAT_EVERY_MS = 1_000;
