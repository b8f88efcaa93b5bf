/** How often a node sends `!beat|` after `beats|on`. Released clients rely on it, so it must not grow. */
export const BEAT_EVERY_MS = 1_000;

/** The text in the beats of a node that has had no leader for some seconds. Older clients ignore it. */
export const CUT_OFF_BEAT = 'no-leader';
