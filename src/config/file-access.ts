/* The shared setting `fileAccess`, which makes downloads require a login, and the advice about it. */

import { z } from 'zod';

export const FILE_ACCESS = 'fileAccess';

export const FileAccessSchema = z
  .enum(['link', 'login'], { error: 'must be link or login' })
  .default('link')
  .describe(
    'What a download needs. With link, anybody who has the URL of a file can open it. With login, a current login must sign the URL. Profile pictures stay public.',
  );

export const REQUIRE_FILE_LOGIN = `npx --no conclave settings ${FILE_ACCESS}=login openAccounts=nowhere`;

type Shared = Readonly<Record<string, unknown>>;

export const filesNeedLogin = (shared: Shared): boolean => shared[FILE_ACCESS] === 'login';

/** Like `filesNeedLogin`, for the settings as the log stores them, which is as JSON texts. */
export const storedFilesNeedLogin = (stored: ReadonlyMap<string, string> | null): boolean =>
  stored?.get(FILE_ACCESS) === JSON.stringify('login');

/** Who can get a login. A field is missing if that is unknown. */
export interface WaysIn {
  readonly registration?: string | undefined;
  /** The names of some unbanned accounts that have no password. */
  readonly withoutPassword?: readonly string[] | undefined;
  /** Set if the chat has guests, or has invited some. */
  readonly guests?: {
    /** Whom single sign-on admits, if it is on: `everyone`, or a claim such as `groups=staff`. */
    readonly providerAdmits?: string | undefined;
    /** Whether guests must use single sign-on too. */
    readonly needProvider?: boolean;
  };
}

export const OPEN_SIGN_UP_WARNING =
  'Files need a login, but sign-up is open, so anybody can get one. To require an invitation: npx --no conclave users registration invited';

/** Warns of each way in which anybody can get the login that files need. */
export function fileLoginWarnings(shared: Shared, { registration, withoutPassword = [] }: WaysIn): string[] {
  if (!filesNeedLogin(shared)) return [];

  const openAccounts =
    'Files need a login, but openAccounts still allows new accounts without a password. To require one: npx --no conclave settings openAccounts=nowhere';
  const existingAccounts = `Files need a login, but anybody can log in to an account that has no password, such as ${withoutPassword.join(', ')}. To give it one: npx --no conclave users reset-password NAME`;
  return [
    ...(registration === 'open' ? [OPEN_SIGN_UP_WARNING] : []),
    ...(shared['openAccounts'] === 'nowhere' ? [] : [openAccounts]),
    ...(withoutPassword.length === 0 ? [] : [existingAccounts]),
  ];
}
