/*
 * A "sign-in" is the moment at which a user proves who they are. A login, a login code and a push
 * subscription each store the sign-in that they come from, so that they all end with it.
 */

import { account, flag, optional, text, whole, word, type ValueOf } from '../schema/field.ts';
import { addedWithDefault, group } from '../schema/group.ts';

export type SignIn = ValueOf<typeof signIn>;
const signIn = group('signIn', {
  /** Cluster time. */
  atMs: whole,
  /** `irc` is a password too, but one that the client presents at each connection. */
  by: word('password', 'sso', 'irc'),
  /** Whether it was passed on, by a login code or by an earlier session at the single sign-on provider. */
  isInherited: flag,
});

/** The field that holds a sign-in. It is null for one from before version 11. */
export const storedSignIn = addedWithDefault<SignIn | null>(null, optional(signIn));

/** The account whose password a connection last gave with `verify`, and the cluster time of that. */
const verification = group('verification', { account, atMs: whole });
export const storedVerification = addedWithDefault<ValueOf<typeof verification> | null>(
  null,
  optional(verification),
);

/** The field that names a browser or program, such as `Firefox (Linux)`. It is empty if that is unknown. */
export const storedLabel = addedWithDefault<string>('', text);
