/*
 * The name of an author who has no account, because it was deleted or was never imported. Another user may
 * have signed up with the same name since. Clients therefore append `~`, which no account name contains, so
 * that no comparison or lookup can reach that user. Nodes name a direct conversation with a deleted account
 * in the same way, as in `ann~17`.
 */

/** Captures the name before `~`. A group conversation's name has a `~` too, but begins with `#`. */
const FORMER = /^([^#].*)~\d*$/s;

/**
 * The name that stands for the author of a line with the flag `gone`. In the direct conversation with that
 * author it is the conversation's name, such as `ann~17`, and elsewhere `ann~`.
 */
export const formerAuthor = (from: string, conversation: string): string =>
  conversation.startsWith(`${from}~`) ? conversation : `${from}~`;

/** Returns `ann` for `ann~` and `ann~17`, and null for any other name. */
export const formerNameIn = (name: string): string | null => FORMER.exec(name)?.[1] ?? null;
