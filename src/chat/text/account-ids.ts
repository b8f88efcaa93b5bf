/*
 * The protocol logs in with an account's ID, which is its name followed by `123`: the account `ann` has the
 * ID `ann123`. Clients and stored commands rely on that, so it never changes.
 */

/** For patterns. Other code uses the two functions below. */
export const ID_SUFFIX = '123';

/** `ann` gives `ann123`. A name may itself end in the suffix, so `ann123` gives `ann123123`. */
export const idOfName = (name: string): string => name + ID_SUFFIX;

/** `ann123` gives `ann`. A text without the suffix is no ID, and is returned unchanged. */
export const nameOfId = (id: string): string =>
  id.endsWith(ID_SUFFIX) ? id.slice(0, -ID_SUFFIX.length) : id;
