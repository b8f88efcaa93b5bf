/* Generates the list of operator commands in docs/reference/http-api.md from their declarations. */

import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { offeredCommands } from '../../src/chat/operator/offered-commands.ts';
import type { DeclaredOperatorCommand, Parameter } from '../../src/chat/operator/operator-command.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { code, count, list } from './markdown.ts';

/** The commands whose routes are generated too. The others have their own, which the page lists by hand. */
const withGeneratedRoute = (): readonly DeclaredOperatorCommand[] =>
  (Object.values(OPERATOR_COMMANDS) as readonly DeclaredOperatorCommand[])
    .filter(({ kind, usage }) => kind !== 'export' && usage !== '')
    .toSorted((a, b) => (a.path + a.method < b.path + b.method ? -1 : 1));

/** The values that a key takes. Empty for any string. */
function valuesText({ type, max = 0, words = [] }: Parameter<unknown>): string {
  if (type === 'flag') return 'boolean';
  if (type === 'number') return `1 to ${count(max)}`;
  return type === 'word' ? words.map(String).map(code).join(', ') : '';
}

function keysText({ parameters = {}, switches }: DeclaredOperatorCommand): string {
  const keys = Object.entries(parameters).map(([name, parameter], index) => {
    // A room has no default, but may be missing.
    const isRequired = parameter.defaultValue === undefined && parameter.type !== 'room';
    const key = isRequired ? `**${code(name)}**` : code(name);
    // The route that sets up a service also turns it on and off, through its first key.
    const isSwitch = switches && index === 0 && parameter.type === 'note';
    const values = isSwitch ? 'also `on`, `off`' : valuesText(parameter);
    return values === '' ? key : `${key} (${values})`;
  });
  return keys.join(', ');
}

const SECRETS = {
  password: 'one-time password',
  code: "invitation's code",
  hook: "webhook's code",
  app: 'app password',
};

function item(command: DeclaredOperatorCommand): string {
  const { method, path, usage, secret, returnsCount } = command;
  const words = usage.split(' ').filter((word) => !/^[<[]/.test(word));
  const returned = [
    ...(secret === undefined ? [] : [`\`secret\` (${SECRETS[secret]})`]),
    ...(returnsCount ? ['`count`'] : []),
  ];

  const route = code(`${method} ${path.replaceAll(/:(\w+)/g, (_, name: string) => name.toUpperCase())}`);
  const parts = [
    `[${words.join(' ')}](commands.md#conclave-${words.join('-')})`,
    keysText(command),
    returned.length === 0 ? '' : `returns ${returned.join(', ')}`,
  ];
  return `${route}: ${parts.filter((part) => part !== '').join('; ')}`;
}

/** @param newestRules the newest released version of the rules. A node has no routes for later commands. */
export const operatorRoutesList = (newestRules = NEWEST): string =>
  list(offeredCommands(withGeneratedRoute(), newestRules).map(item));
