/* The common passwords that a node with a secret refuses. It shares the list with the chat page. */

import { createRequire } from 'node:module';
import { programFile } from '../config/folders.ts';
import { builtSite } from '../transport/http/web-routes.ts';

/** What `bin/build/common-passwords.js` exports. */
interface ListBuilder {
  commonPasswordsFile(): { readonly bytes: Buffer };
}

let parsed: ReadonlySet<string> | undefined;

/** The passwords, in lower case. They are parsed at the first call. */
export const commonPasswords = (): ReadonlySet<string> =>
  (parsed ??= new Set(JSON.parse(String(listFile())) as string[]));

function listFile(): Buffer {
  // A node that runs from its sources may have no build.
  if (import.meta.url.endsWith('.ts')) {
    const builder = createRequire(import.meta.url)(
      programFile('bin/build/common-passwords.js'),
    ) as ListBuilder;
    return builder.commonPasswordsFile().bytes;
  }

  for (const [path, bytes] of builtSite().files)
    if (path.startsWith('/assets/common-passwords-')) return bytes;
  throw new Error('the build lacks the list of common passwords');
}
