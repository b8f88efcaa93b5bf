/*
 * The shared setting `fileAccess` of releases up to 1.2. Without its value `login`, their nodes serve a
 * file to anybody with its URL. This release ignores the stored value, but keeps it for going back.
 */

export const FILE_ACCESS = 'fileAccess';

/** The one value that is still accepted, because it states what always applies. */
export const NEEDS_LOGIN = 'login';

export const FILE_ACCESS_IS_GONE = `The setting ${FILE_ACCESS} no longer exists. A file always needs the login of a user who may read its message.`;
