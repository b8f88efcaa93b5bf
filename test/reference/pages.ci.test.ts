/* Checks that the generated files are current, and what the generators of the reference pages include. */

import { readFileSync } from 'node:fs';
import { Command, Option } from 'commander';
import { describe, expect, it } from 'vitest';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import { commandsPage } from './commands-page.ts';
import { GENERATED_FILES } from './generated-files.ts';
import { prose } from './markdown.ts';
import { operatorRoutesList } from './operator-routes-list.ts';
import { settingItem } from './settings-page.ts';
import { staleHint } from './stale-hint.ts';

describe('generated reference', () => {
  it.each(GENERATED_FILES)('$name matches the declarations', async ({ name, url, generate }) => {
    expect(readFileSync(url, 'utf8'), staleHint(name)).toBe(await generate());
  });

  it('lists arguments, options and defaults, but no hidden command or option', () => {
    const program = new Command('conclave');
    program.command('old', { hidden: true });
    program
      .command('logs')
      .command('show')
      .description('show a log')
      .argument('[file]', 'the log', 'node.log')
      .option('--lines <n>', 'how many lines', '20')
      .addOption(new Option('--older').hideHelp());
    const page = commandsPage(program).join('\n');
    expect(page).toContain(
      [
        '### conclave logs show',
        'Show a log.',
        '- `[file]`: the log (default: `node.log`)',
        '- `--lines <n>`: how many lines (default: `20`)',
      ].join('\n'),
    );
    expect(page).not.toContain('old');
  });

  it('has a usage line for an argument without a description', () => {
    const program = new Command('conclave');
    program.command('ban').argument('<name>').argument('[reason]', 'the reason');

    expect(commandsPage(program)).toContain('    conclave ban <name> [reason]');
  });

  it('links to an earlier command that has three of the same options', () => {
    const program = new Command('conclave');
    const withAddresses = (name: string) =>
      program
        .command(name)
        .option('--peer <address>')
        .option('--client <address>')
        .option('--http <address>');
    withAddresses('add');
    withAddresses('replace').option('--yes', 'do it');

    expect(commandsPage(program)).toContain(
      '- `--peer`, `--client`, `--http`: as for [`conclave add`](#conclave-add)\n- `--yes`: do it',
    );
  });

  it('lists a common option once, and names a group only if all its commands take it', () => {
    const program = new Command('conclave');
    const users = program.command('users');
    for (const name of 'abcdefghij') users.command(name).option('--config <file>', 'the file');
    const logs = program.command('logs');
    logs.command('show').option('--config <file>', 'the file');
    logs.command('clear');

    const page = commandsPage(program).join('\n');
    expect(page.match(/--config <file>/g)).toHaveLength(1);
    expect(page).toContain('| `--config` | `users`, `logs show` |');
  });

  it('lists an operator route only once its version of the rules is released', () => {
    const route = '`POST /login/required`';
    expect(operatorRoutesList(VERSION_WITH.requiredSso - 1)).not.toContain(route);
    expect(operatorRoutesList(VERSION_WITH.requiredSso)).toContain(route);
  });

  it("does not list a guest's room as required for an invitation", () => {
    expect(operatorRoutesList()).toContain('`to`, `guest`;');
  });

  it('refuses a setting without a description', () => {
    expect(() => settingItem('colour', { type: 'string' })).toThrow('colour has no description');
  });

  it('escapes Markdown in help texts, and marks options and URLs as code', () => {
    expect(prose('~ or *a*, with --yes at https://example.com.')).toBe(
      '\\~ or \\*a\\*, with `--yes` at `https://example.com`.',
    );
  });
});
