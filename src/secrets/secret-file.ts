/*
 * Reads, validates and writes the JSON file with a cluster's secrets, which authenticate its nodes and
 * operators. There are several secrets while one is being replaced.
 */

import { readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { shellCommand } from '../base/shell-command.ts';
import { decodeText } from '../base/text-encoding.ts';
import { ConfigError, formatKeyPath } from '../config/config-error.ts';
import { replaceFile } from '../disk/durable-files.ts';
import { MIN_SECRET_CHARACTERS, type ClusterKeys } from './cluster-keys.ts';

/** The file name that `conclave init` uses. */
export const SECRET_FILE_NAME = 'cluster.secret.json';

/** The file's `about` field, which explains the file to an operator who opens it. */
const ABOUT =
  'The secret of a Conclave cluster. It must be the same on every machine. Keep it private. ' +
  'Change it with "conclave secret" and "conclave keys", then copy it to the other machines. Running nodes reload it.';
const REPAIR_ADVICE =
  'Copy the file from another machine of the cluster. Only if no machine has it, create a new one: npx --no conclave secret new';

export const OPERATOR_NAME = /^[a-z0-9][a-z0-9._-]{0,31}$/;

const SecretFileContents = z.strictObject({
  about: z.string().optional(),
  secrets: z
    .array(z.string().min(MIN_SECRET_CHARACTERS).max(200), 'must be a list of secrets')
    .min(1, 'must contain a secret')
    .max(8, 'must contain at most 8 secrets'),
  // Whether nodes may connect without a secret. `taken` means accepted.
  plainPeers: z.enum(['taken', 'refused'], 'must be "taken" or "refused"').default('refused'),
  operators: z
    .array(
      z.strictObject({
        name: z.string().regex(OPERATOR_NAME, 'must be 1 to 32 of a-z, 0-9, ".", "_" and "-"'),
        id: z.string().regex(/^[0-9a-f]{16}$/, 'must be 16 hex digits'),
        since: z.string().max(40),
      }),
    )
    .max(1_000)
    .default([]),
});

/**
 * Reads the file that holds a cluster's secret.
 * @throws {ConfigError} that names the file and the fix, and never quotes a secret.
 */
export function readSecretFile(file: string): ClusterKeys {
  return parseSecretFile(readSecretBytes(file), file);
}

/** Parses the contents of a secret file. Throws `ConfigError` if they are invalid. */
export function parseSecretFile(bytes: Uint8Array, file: string): ClusterKeys {
  let json: unknown;
  try {
    json = JSON.parse(decodeText(bytes));
  } catch {
    // The parser's message would quote the file.
    throw new ConfigError({ file, key: null, what: `is not valid JSON. ${REPAIR_ADVICE}.` });
  }
  const checked = SecretFileContents.safeParse(json);
  if (checked.success) return checked.data;

  const [issue] = checked.error.issues;
  const isInvalidSecret = issue?.path[0] === 'secrets' && issue.path.length > 1;
  let what = issue?.message ?? 'is invalid';
  if (isInvalidSecret) what = `must be a string of ${MIN_SECRET_CHARACTERS} to 200 characters`;
  else if (issue?.code === 'unrecognized_keys') what = `contains the unknown key ${issue.keys[0] ?? ''}`;
  throw new ConfigError({ file, key: formatKeyPath(issue?.path ?? []), what: `${what}. ${REPAIR_ADVICE}.` });
}

/** Creates or replaces the file. A new file is readable only by its owner. */
export function writeSecretFile(file: string, keys: ClusterKeys): void {
  replaceFile(file, `${JSON.stringify({ about: ABOUT, ...keys }, null, 2)}\n`);
}

/** Returns a startup warning if other users can access the file, otherwise null. */
export function permissionWarning(file: string): string | null {
  const { mode } = statSync(file);
  // systemd grants access to a credential with an ACL, which shows as group permissions.
  if (dirname(file) === process.env['CREDENTIALS_DIRECTORY']) return null;
  // 0o077 selects the permissions of the group and of all other users.
  if (process.platform === 'win32' || (mode & 0o077) === 0) return null;
  return `other users of this machine can read the secret in ${file}. Run: ${shellCommand('chmod 600', [file])}`;
}

/** Reads the file without parsing it. @throws {ConfigError} if it is missing or unreadable. */
export function readSecretBytes(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    const what =
      code === 'ENOENT'
        ? `the secretFile does not exist. ${REPAIR_ADVICE}.`
        : `cannot be read (${code}). The user that runs Conclave must own it.`;
    throw new ConfigError({ file, key: null, what }, { cause });
  }
}
