/* Reads the secrets and the lists of recipients that operator commands take, however a person saved them. */

import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { decodeText, isGarbled } from '../../base/text-encoding.ts';
import { MIB } from '../../base/units.ts';
import {
  readRecipients,
  withoutDuplicates,
  type RecipientList,
} from '../../transport/mail/recipients/recipient-list.ts';
import { CliError, printError } from '../output.ts';

const MAX_FILE_MB = 4;

/** Reads a file or a pipe, such as /dev/stdin. */
async function readBytes(file: string): Promise<Buffer> {
  const maxBytes = MAX_FILE_MB * MIB;
  // `end` is inclusive, so one more byte is read if there is one.
  const bytes = await buffer(createReadStream(file, { end: maxBytes })).catch((error: Error) => {
    throw new CliError(`${file} cannot be read: ${error.message}`);
  });

  if (bytes.length > maxBytes) throw new CliError(`${file} is larger than ${MAX_FILE_MB} MB.`);
  return bytes;
}

/** Reads an external service's secret. No code page is guessed, because nobody would see a wrong guess. */
export async function readSecret(file: string): Promise<string> {
  const text = decodeText(await readBytes(file));
  if (isGarbled(text)) throw new CliError(`${file} is not UTF-8. Save it as UTF-8.`);

  // The node refuses an empty secret where one is needed. A script may pass one for a service that has none.
  const secret = text.trim();
  if (secret === '') printError(`warning: ${file} is empty.`);
  return secret;
}

/** The first bytes of .xlsx, .ods and .numbers files, and of .xls and .msg files, in hexadecimal. */
const OFFICE_SIGNATURES = new Set(['504b0304', 'd0cf11e0']);

async function readListFile(file: string): Promise<RecipientList> {
  const bytes = await readBytes(file);
  if (OFFICE_SIGNATURES.has(bytes.toString('hex', 0, 4)))
    return { kind: 'invalid', problem: 'is not a text file. Save it as CSV' };

  // Undecodable letters in names do no harm, and `readRecipients` refuses them in an address. But zeros mean
  // that no letter was read correctly.
  const text = decodeText(bytes);
  if (text.includes('\0')) return { kind: 'invalid', problem: 'is not UTF-8. Save it as "CSV UTF-8"' };
  return text.trim() === '' ? { kind: 'invalid', problem: 'is empty' } : readRecipients(text);
}

/**
 * Returns the addresses in all lists, separated by commas. Nodes of every release read that form correctly.
 * @param option the option that gave the `texts`.
 * @throws {CliError} with the problems of all lists.
 */
export async function readAddresses(
  option: string,
  texts: readonly string[],
  files: readonly string[],
): Promise<string> {
  const lists = texts.map((text): [string, RecipientList] => [option, readRecipients(text)]);
  for (const file of files) lists.push([file, await readListFile(file)]);

  const problems = lists.flatMap(([name, list]) =>
    list.kind === 'valid' ? [] : [`${name} ${list.problem}.`],
  );
  if (problems.length > 0) throw new CliError(problems.join('\n'));

  const all = withoutDuplicates(lists.flatMap(([, list]) => (list.kind === 'valid' ? list.addresses : [])));
  if (all.kind === 'invalid') throw new CliError(`an invitation ${all.problem}.`);
  return all.addresses.join();
}
