/* Generates docs/reference/operator-routes.md from the declarations of operator commands. */

import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { offeredCommands } from '../../src/chat/operator/offered-commands.ts';
import type { DeclaredOperatorCommand, Parameter } from '../../src/chat/operator/operator-command.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { code, count, list, prose, sentence } from './markdown.ts';

/** The commands whose routes are generated too. The others have their own, which http-api.md describes. */
const withGeneratedRoute = (): readonly DeclaredOperatorCommand[] =>
  (Object.values(OPERATOR_COMMANDS) as readonly DeclaredOperatorCommand[])
    .filter(({ kind, usage }) => kind !== 'export' && usage !== '')
    .toSorted((a, b) => (a.path + a.method < b.path + b.method ? -1 : 1));

function typeText({ type, max = 0, words = [] }: Parameter<unknown>): string {
  if (type === 'flag') return 'boolean';
  if (type === 'number') return `whole number from 1 to ${count(max)}`;
  return type === 'word' ? `one of ${words.map((word) => code(JSON.stringify(word))).join(', ')}` : 'string';
}

function keyItem([name, parameter]: [string, Parameter<unknown>]): string {
  const { type, defaultValue, description } = parameter;
  const note = defaultValue ? `default: ${code(JSON.stringify(defaultValue))}` : 'optional';
  // The command line reads a secret from a file, but the body has the secret itself.
  const meaning = type === 'secret' ? description.replace('a file that contains ', '') : description;
  const term = `${code(name)} (${typeText(parameter)}; ${defaultValue === undefined ? 'required' : note})`;
  return meaning === '' ? term : `${term}: ${prose(meaning)}`;
}

const SECRETS = { password: 'one-time password', code: "invitation's code", hook: "webhook's code" };

function section(command: DeclaredOperatorCommand): readonly string[] {
  const { method, path, help, usage, switches, parameters = {}, secret, returnsCount } = command;
  const words = usage.split(' ').filter((word) => !/^[<[]/.test(word));
  const keys = Object.entries(parameters);
  return [
    `## ${method} ${path.replaceAll(/:(\w+)/g, (_, name: string) => name.toUpperCase())}`,
    [
      sentence(help),
      `See [${code(`conclave ${words.join(' ')}`)}](commands.md#conclave-${words.join('-')}).`,
      switches && keys[0]?.[1].type === 'note'
        ? `${code(keys[0][0])} can also be \`"on"\` or \`"off"\`.`
        : '',
      secret === undefined ? '' : `The response has the ${SECRETS[secret]} in \`secret\`.`,
      returnsCount ? 'The response has the number from its message in `count`.' : '',
      keys.length === 0 ? 'The request needs no body.' : '',
    ].join(' '),
    list(keys.map(keyItem)),
  ];
}

/** @param newestRules the newest released version of the rules. A node has no routes for later commands. */
export const operatorRoutesPage = (newestRules = NEWEST): readonly string[] => [
  '# Operator routes',
  'These routes of the [HTTP API](http-api.md) change users, rooms and integrations. Only [operators](http-api.md#access) may use them. A request body is a JSON object with the listed keys, and any other key is refused.',
  ...offeredCommands(withGeneratedRoute(), newestRules).flatMap(section),
];
