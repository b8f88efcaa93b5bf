/*
 * Declares the subcommands of `conclave people` for Commander. people.ts implements them, and is loaded only
 * when one runs. The commands that only read are written out here. The others are generated from the
 * declarations of operator commands, which are the changes that an operator can make, such as a ban.
 */

import { type Command, Argument } from 'commander';
import { NEWEST } from '../../chat/newest-version.ts';
import type { DeclaredOperatorCommand } from '../../chat/operator/operator-command.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import type { CommandArguments } from './people.ts';

/** Awaits the command that was run, and records its exit code. */
export type Finish = (command: Promise<number>) => Promise<void>;

const loadPeopleModule = () => import('./people.ts');

/**
 * Adds `conclave people` and its subcommands.
 * @param withCluster adds the options for finding the cluster.
 * @param operatorCommands their declarations, which the caller loads only if `people` is run.
 */
export function addPeople(
  program: Command,
  finish: Finish,
  withCluster: (command: Command) => Command,
  operatorCommands: readonly DeclaredOperatorCommand[],
): void {
  const group = program
    .command('people')
    .description('manage accounts: list, reset passwords, ban, delete, and control sign-up');
  const add = (name: string, description: string): Command =>
    withCluster(group.command(name)).description(description);

  add('list', 'list accounts')
    .argument('[text]', 'list only names that contain this text', '')
    .option('--json', 'print one JSON object per line')
    .action(async (text: string, options) => finish((await loadPeopleModule()).listPeople(text, options)));
  add('show', 'show the details of an account')
    .argument('<name>')
    .action(async (name: string, options) => finish((await loadPeopleModule()).showPerson(name, options)));
  // Skip commands that this release does not enable yet, and those with no command-line form (no usage).
  for (const declaration of operatorCommands)
    if (declaration.sinceVersion <= NEWEST && declaration.usage !== '')
      addOperatorCommand(declaration, add, finish);
  add('invitations', 'list valid invitations').action(async (options) =>
    finish((await loadPeopleModule()).showInvitations(options)),
  );
  add('hooks', 'list webhooks, or turn them all on or off')
    .addArgument(
      new Argument('[on-or-off]', 'off: webhooks reject posts but keep their URLs').choices(['on', 'off']),
    )
    .option('--json', 'print one JSON object per line')
    .action(async (state: 'on' | 'off' | undefined, options) =>
      finish(
        state === undefined
          ? (await loadPeopleModule()).showHooks(options)
          : (await loadPeopleModule()).setWebhooksEnabled(state, options),
      ),
    );
  add('journal', 'show the audit log of operator actions')
    .option('--json', 'print one JSON object per line')
    .action(async (options) => finish((await loadPeopleModule()).showJournal(options)));
}

/**
 * Adds the subcommand for an operator command. Placeholders in its usage, such as `<name>` or `[reason]`,
 * become arguments. Its other parameters become options.
 */
function addOperatorCommand(
  declaration: DeclaredOperatorCommand,
  add: (name: string, description: string) => Command,
  finish: Finish,
): void {
  const [name = '', ...placeholders] = declaration.usage.split(' ');
  const { parameters = {} } = declaration;
  const command = add(name, declaration.help);
  const argumentNames = placeholders.map((placeholder) => placeholder.slice(1, -1));
  for (const [i, placeholder] of placeholders.entries()) {
    const name = argumentNames[i] ?? '';
    const parameter = parameters[name];
    command.argument(
      placeholder.replace(name, parameter?.displayName ?? name),
      parameter?.description ?? '',
      parameter?.defaultValue,
    );
  }
  for (const [option, { type, description }] of Object.entries(parameters)) {
    // A secret is read from a file, as in `--token-file <file>`.
    const valueName = type === 'number' ? '<n>' : '<text>';
    const suffix = type === 'secret' ? '-file <file>' : ` ${valueName}`;
    if (!argumentNames.includes(option)) command.option(`--${option}${suffix}`, description);
  }
  // A trailing reason needs no quotes, as in `ban spammer too loud`.
  const endsWithFreeText =
    placeholders.at(-1)?.startsWith('[') === true && parameters[argumentNames.at(-1) ?? '']?.type === 'note';
  command.allowExcessArguments(endsWithFreeText).action(async (...actionArguments: readonly unknown[]) => {
    // Commander passes the positional arguments, then the options, then the command.
    const options = actionArguments.at(-2) as ClusterOptions & CommandArguments;
    const values = {
      ...options,
      ...Object.fromEntries(argumentNames.map((key, i) => [key, actionArguments[i] as string | undefined])),
      ...(endsWithFreeText &&
        command.args.length > argumentNames.length && {
          [argumentNames.at(-1) ?? '']: command.args.slice(argumentNames.length - 1).join(' '),
        }),
    };
    await finish((await loadPeopleModule()).runOperatorCommand(declaration, values, options));
  });
}
