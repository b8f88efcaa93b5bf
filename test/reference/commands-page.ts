/* Generates docs/reference/commands.md from the declarations that `conclave help` prints. */

import { Help, type Argument, type Command, type Option } from 'commander';
import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { buildProgram } from '../../src/cli/commands.ts';
import { code, list, prose, sentence, table } from './markdown.ts';

/** An option that at least this many commands declare alike is described once, at the top. */
const COMMON_FROM = 10;

/** A command that shares at least this many options with an earlier one links to that. */
const LINKED_FROM = 3;

/** Paragraphs that follow a command's options, for what its help does not say. */
const NOTES: Readonly<Record<string, readonly string[]>> = {
  'conclave chat': [
    'Enter a name, open a conversation with `/to NAME` or `/to #ROOM`, and type. If you are in only one room, it opens by itself. `/help` lists the other commands. The client shows display names and renders markup. With `NO_COLOR=1`, markup stays as typed.',
    '`/undo` deletes the last message or file that you sent from this terminal, also with `/raw`. `/edit` changes its text, and keeps its file. If that message failed, both leave the earlier ones alone.',
    'It also runs in [scripts](client-library.md#shell-scripts).',
  ],
};

/** Commander's own `help` command and `--help` option are in neither `commands` nor `options`. */
const subcommands = (parent: Command): readonly Command[] =>
  new Help().visibleCommands(parent).filter((command) => parent.commands.includes(command));
const visibleOptions = (command: Command): readonly Option[] =>
  command.options.filter(({ hidden }) => !hidden);

const descendants = (parent: Command): readonly Command[] =>
  subcommands(parent).flatMap((command) => [command, ...descendants(command)]);

const fullName = (command: Command): string =>
  command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;

function placeholder(argument: Argument): string {
  const name = argument.name() + (argument.variadic ? '...' : '');
  return argument.required ? `<${name}>` : `[${name}]`;
}

/** The list item for an argument or an option. */
function item(term: string, { description, defaultValue }: Argument | Option, notes: string[] = []): string {
  if (defaultValue !== undefined && defaultValue !== '') notes.push(`default: ${code(String(defaultValue))}`);
  return `${code(term)}: ${prose(description)}${notes.map((note) => ` (${note})`).join('')}`;
}

const optionItem = (option: Option): string =>
  item(
    option.flags,
    option,
    typeof option.presetArg === 'string' ? [`without a value: ${code(option.presetArg)}`] : [],
  );

/** The list items for a command's options. Several that an earlier command has too become one link to it. */
function optionItems(
  command: Command,
  earlier: readonly Command[],
  commonItems: readonly string[],
): readonly string[] {
  const options = visibleOptions(command).filter((option) => !commonItems.includes(optionItem(option)));
  const sharedWith = (other: Command): readonly Option[] =>
    options.filter((option) => visibleOptions(other).map(optionItem).includes(optionItem(option)));
  const model = earlier.find((other) => sharedWith(other).length >= LINKED_FROM);
  if (model === undefined) return options.map(optionItem);

  const shared = sharedWith(model);
  const names = shared.map((option) => code(option.long ?? option.flags)).join(', ');
  const link = `[${code(fullName(model))}](#${fullName(model).replaceAll(' ', '-')})`;
  return [
    `${names}: as for ${link}`,
    ...options.filter((option) => !shared.includes(option)).map(optionItem),
  ];
}

/** The paragraphs for one command: its heading, description, usage line, and arguments and options. */
function section(
  command: Command,
  earlier: readonly Command[],
  commonItems: readonly string[],
): readonly string[] {
  // A command directly below `conclave` gets a higher heading than its subcommands.
  const heading = `${command.parent?.parent === null ? '##' : '###'} ${fullName(command)}`;
  const options = visibleOptions(command);

  // The list below shows the described arguments in their order. A usage line is needed only for the others,
  // and for required options.
  const needsUsage =
    command.registeredArguments.some(({ description }) => description === '') ||
    options.some(({ mandatory }) => mandatory);
  const usage = [
    fullName(command),
    ...options.filter(({ mandatory }) => mandatory).map(({ flags }) => flags),
    ...command.registeredArguments.map(placeholder),
    ...(subcommands(command).length > 0 ? ['[command]'] : []),
  ];
  return [
    heading,
    // A group's description would only repeat its subcommands.
    ...(subcommands(command).length === 0 ? [sentence(command.description())] : []),
    ...(needsUsage ? [`    ${usage.join(' ')}`] : []),
    list([
      ...command.registeredArguments
        .filter(({ description }) => description !== '')
        .map((argument) => item(placeholder(argument), argument)),
      ...optionItems(command, earlier, commonItems),
    ]),
    ...(NOTES[fullName(command)] ?? []),
  ];
}

/** A table with a row for each combination of common options, and the commands that take it. */
function commonOptionsTable(program: Command, commonItems: readonly string[]): string {
  // A subcommand also takes the options of its parents.
  const allOptions = (command: Command | null): readonly Option[] =>
    command === null ? [] : [...allOptions(command.parent), ...visibleOptions(command)];
  const combinationOf = (command: Command): string =>
    commonItems
      .flatMap((text) => allOptions(command).find((option) => optionItem(option) === text)?.long ?? [])
      .map(code)
      .join(', ');
  const leavesOf = (command: Command): readonly Command[] =>
    subcommands(command).length === 0 ? [command] : subcommands(command).flatMap(leavesOf);

  // A group stands for its subcommands if they all agree.
  const namesWith = (combination: string, command: Command): readonly string[] =>
    leavesOf(command).every((leaf) => combinationOf(leaf) === combination)
      ? [code(fullName(command).replace('conclave ', ''))]
      : subcommands(command).flatMap((subcommand) => namesWith(combination, subcommand));

  const combinations = [...new Set(leavesOf(program).map(combinationOf))].filter((it) => it !== '');
  return table(
    ['options', 'commands that take them'],
    combinations.map((combination) => [combination, namesWith(combination, program).join(', ')]),
  );
}

/** Links to the commands, in the groups of `conclave help`. */
function contents(program: Command): string {
  const commands = subcommands(program);
  const link = (command: Command): string => `[${command.name()}](#conclave-${command.name()})`;
  const inGroup = (group: string) => commands.filter((command) => command.helpGroup() === group);
  const groups = new Set(commands.map((command) => command.helpGroup()));
  return list([...groups].map((group) => `**${group}** ${inGroup(group).map(link).join(', ')}`));
}

export function commandsPage(
  program = buildProgram(async () => undefined, Object.values(OPERATOR_COMMANDS)),
): readonly string[] {
  const commands = descendants(program);
  const items = commands.flatMap(visibleOptions).map(optionItem);
  const commonItems = [...new Set(items)].filter(
    (text) => items.filter((other) => other === text).length >= COMMON_FROM,
  );
  return [
    '# Commands',
    '`conclave help COMMAND` and `--help` print these texts too. Arguments are listed in their order, and those in square brackets are optional.',
    'In a clone, write `npx --no conclave`. Keep the `--no`, because npx may otherwise download an unrelated package outside the clone.',
    contents(program),
    '## Exit codes',
    'A command exits with 0 on success, and with 1 on failure. It exits with 2 if something must change first, such as its arguments or the configuration. Except for `node` and `up`, a command waits until its output is written, and fails if it cannot be. A reader that closes early, such as `head`, is no error.',
    '## Common options',
    list(commonItems),
    commonOptionsTable(program, commonItems),
    ...commands.flatMap((command, index) => section(command, commands.slice(0, index), commonItems)),
  ];
}
