/* The shared setting `fileAccess`, which makes downloads require a login, and the advice about it. */

import { z } from 'zod';

export const FILE_ACCESS = 'fileAccess';

export const FileAccessSchema = z
  .enum(['link', 'login'], { error: 'must be link or login' })
  .default('link')
  .describe(
    'What a download needs. With link, anybody who has the URL of a file can open it. With login, only users who are logged in can. Needs version 10 of the rules.',
  );

export const REQUIRE_FILE_LOGIN = `npx --no conclave settings ${FILE_ACCESS}=login openAccounts=nowhere`;

type Shared = Readonly<Record<string, unknown>>;

export const filesNeedLogin = (shared: Shared): boolean => shared[FILE_ACCESS] === 'login';

/** Warns of each way in which anybody can get the login that files need. */
export function fileLoginWarnings(shared: Shared, registration: string | undefined): readonly string[] {
  if (!filesNeedLogin(shared)) return [];

  const openSignUp =
    'Files need a login, but sign-up is open, so anybody can get one. To require an invitation: npx --no conclave users registration invited';
  const openAccounts =
    'Files need a login, but accounts need no password, and anybody can log in to one that has none. To require passwords for new accounts: npx --no conclave settings openAccounts=nowhere';
  return [
    ...(registration === 'open' ? [openSignUp] : []),
    ...(shared['openAccounts'] === 'nowhere' ? [] : [openAccounts]),
  ];
}
