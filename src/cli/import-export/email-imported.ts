/* `conclave users email-imported`, which emails each imported person a link to set their password. */

import { nameKey } from '../../chat/state/people.ts';
import { counted } from '../../chat/views/query.ts';
import { visibleText } from '../../chat/text/visible-text.ts';
import { isLoopbackHost } from '../../config/ip-address.ts';
import type {
  EmailedPeople,
  ImportedPeople,
  ImportedPerson,
} from '../../transport/http/admin/password-link-routes.ts';
import { IMPORT_LINK_DAYS, MAX_NAMES, type SkipReason } from '../../transport/mail/imported-people.ts';
import { readAsOperator, sendOperatorCommand } from '../admin/people.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';

interface EmailOptions extends ClusterOptions {
  readonly yes?: boolean;
  readonly again?: boolean;
}

const SET_EMAIL = 'To set one: npx --no conclave users set-email NAME ADDRESS';

const SKIPPED: Readonly<Record<SkipReason, readonly [why: string, advice?: string]>> = {
  'not-imported': ['no longer here'],
  deactivated: ['deactivated'],
  'single-sign-on': ['single sign-on'],
  'signed-in': ['signed in already'],
  'no-address': ['no valid address', SET_EMAIL],
  'shared-address': ['another account has the same address', SET_EMAIL],
  emailed: ['emailed already', 'To send another link, add --again, and the names of those who need one.'],
};

/** Emails are batched into about this many requests. Each takes one of the audit log's 1,000 entries. */
const TARGET_REQUESTS = 100;

/**
 * @param names limits the command to these accounts, unless it is empty.
 * @returns the exit code: 1 if an email that is due was not sent, else 0.
 */
export async function emailImported(names: readonly string[], options: EmailOptions): Promise<number> {
  const { people: imported, ...chat } = await readImported(options);
  const people = choose(imported, names);
  if (people.length === 0) throw new CliError('nobody has been imported. See: npx --no conclave help import');

  const isDue = ({ skipped }: ImportedPerson): boolean =>
    skipped === null || (skipped === 'emailed' && options.again === true);
  const due = people.filter(isDue);
  printLines(
    ...skippedLines(people.filter((it) => !isDue(it))),
    ...(due.length === 0 ? ['No email is due.'] : []),
  );
  if (due.length === 0) return EXIT.ok;

  if (!chat.isEmailOn)
    throw new CliError('nothing was sent: email is off. Set it up first: npx --no conclave help email setup');
  if (chat.page === null)
    throw new CliError(
      'nothing was sent: the chat has no URL for the links. Set one: npx --no conclave settings publicUrl=https://HOST',
    );

  if (options.yes === true) return sendAll(due, options);

  printLines(
    ...due.map((person) => `Would email ${withAddress(person)}`),
    `Each link leads to ${chat.page}, and works once within ${IMPORT_LINK_DAYS} days.`,
    ...cautions(chat.page, chat),
    `Nothing was sent. To send ${counted(due.length, 'email')}, repeat the command with --yes.`,
  );
  return EXIT.ok;
}

async function readImported(options: ClusterOptions): Promise<ImportedPeople> {
  const people: ImportedPerson[] = [];
  for (let after = 0; ;) {
    const page = await readAsOperator<ImportedPeople>(options, `/password-links?after=${after}&max=1000`);
    people.push(...page.people);
    if (page.next === null) return { ...page, people };
    after = page.next;
  }
}

function choose(imported: readonly ImportedPerson[], names: readonly string[]): readonly ImportedPerson[] {
  if (names.length === 0) return imported;

  const known = new Set(imported.map(({ name }) => nameKey(name)));
  const unknown = names.filter((name) => !known.has(nameKey(name)));
  if (unknown.length > 0)
    throw new CliError(`nothing was sent: no imported account is called ${visibleText(unknown.join(', '))}.`);

  const chosen = new Set(names.map(nameKey));
  return imported.filter(({ name }) => chosen.has(nameKey(name)));
}

function cautions(page: string, { isSsoOn }: Pick<ImportedPeople, 'isSsoOn'>): readonly string[] {
  const lines: string[] = [];
  if (isLoopbackHost(new URL(page).hostname))
    lines.push(
      'That URL works only on this machine. Set another: npx --no conclave settings publicUrl=https://HOST',
    );
  if (isSsoOn)
    lines.push(
      'Single sign-on is on, and those whom it admits need no password. To email only the others, name them.',
    );
  return lines;
}

/** Prints each outcome as it arrives, so that an interrupted run has reported what it has done. */
async function sendAll(due: readonly ImportedPerson[], options: EmailOptions): Promise<number> {
  const perRequest = Math.min(MAX_NAMES, Math.ceil(due.length / TARGET_REQUESTS));
  const handled: ImportedPerson[] = [];
  let stopped: string | undefined;

  for (let at = 0; at < due.length && stopped === undefined; at += perRequest) {
    const reply = await sendSome(due.slice(at, at + perRequest), options);
    for (const person of reply.people) printOutcome(person);
    handled.push(...reply.people);
    stopped = reply.stopped;
  }

  const skipped = handled.filter((it) => it.skipped !== null);
  const sentCount = handled.filter((it) => it.skipped === null && it.failure === undefined).length;
  const unsentCount = due.length - skipped.length - sentCount;
  printLines(...skippedLines(skipped), `The mail server has accepted ${counted(sentCount, 'email')}.`);
  if (unsentCount === 0 && stopped === undefined) return EXIT.ok;

  if (stopped !== undefined) printError(`conclave: stopped: ${visibleText(stopped)}`);
  const rest = options.again === true ? 'repeat the command with their names' : 'repeat the command';
  if (unsentCount > 0)
    printError(
      `conclave: ${counted(unsentCount, 'email was', 'emails were')} not sent, or not confirmed. To send the rest, ${rest}.`,
    );
  return EXIT.failed;
}

async function sendSome(
  people: readonly ImportedPerson[],
  options: EmailOptions,
): Promise<Pick<EmailedPeople, 'people' | 'stopped'>> {
  const body = { names: people.map(({ name }) => name), again: options.again === true };
  try {
    const reply = await sendOperatorCommand(options, { method: 'POST', path: '/password-links', body });
    return reply.code === 'done' ? (reply as EmailedPeople) : { people: [], stopped: reply.message };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { people: [], stopped: error.message };
  }
}

function printOutcome(person: ImportedPerson): void {
  if (person.failure !== undefined)
    printError(`Failed for ${withAddress(person)}: ${visibleText(person.failure)}`);
  else if (person.skipped === null) printLines(`Emailed ${withAddress(person)}`);
}

const withAddress = ({ name, mail }: ImportedPerson): string => `${name} <${visibleText(mail)}>`;

function skippedLines(people: readonly ImportedPerson[]): readonly string[] {
  return Object.entries(SKIPPED).flatMap(([reason, [why, advice]]) => {
    const names = people.filter(({ skipped }) => skipped === reason).map(({ name }) => name);
    if (names.length === 0) return [];
    return [
      `Skipped ${names.length} (${why}): ${names.join(', ')}`,
      ...(advice === undefined ? [] : [`  ${advice}`]),
    ];
  });
}
