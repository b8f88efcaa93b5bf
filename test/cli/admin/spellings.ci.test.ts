/*
 * The grammar of `conclave users`, the other nouns, and the released `conclave people`. A mock replaces the
 * code that contacts the cluster, and records what each command line asks of it.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { describe, expect, it, vi } from 'vitest';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { OPERATOR_COMMANDS } from '../../../src/chat/operator/index.ts';
import { buildProgram } from '../../../src/cli/commands.ts';
import { THIS_RELEASE, type Release } from '../../../src/node/release.ts';
import { RULES } from '../../../src/chat/versions.ts';

const calls = vi.hoisted((): unknown[][] => []);

vi.mock('../../../src/cli/admin/people.ts', () => {
  const listings = ['listPeople', 'showPerson', 'showInvitations', 'showJournal', 'showHooks', 'listRooms'];
  const recorder =
    (name: string) =>
    async (...values: unknown[]) =>
      calls.push([name, ...values]);
  return {
    ...Object.fromEntries([...listings, 'setWebhooksEnabled'].map((name) => [name, recorder(name)])),
    runOperatorCommand: ({ kind }: { kind: string }, values: unknown) => recorder(kind)(values),
  };
});

const VERSION_6: Release = { ...THIS_RELEASE, rules: RULES.slice(0, 6) };
const VERSION_7: Release = { ...THIS_RELEASE, rules: RULES.slice(0, 7) };
const RELEASES = [
  { version: 6, release: VERSION_6 },
  { version: 7, release: VERSION_7 },
];

const programOf = (release?: Release): Command =>
  buildProgram(async (command) => void (await command), Object.values(OPERATOR_COMMANDS), release);

const subcommand = (parent: Command | undefined, name: string): Command | undefined =>
  parent?.commands.find((command) => command.name() === name);

const verbsOf = (noun: string, release: Release): readonly string[] =>
  subcommand(programOf(release), noun)?.commands.map((command) => command.name()) ?? [];

/** Returns the function or operator command that a command line runs, with its values. */
async function callOf(line: string, release?: Release): Promise<unknown> {
  calls.length = 0;
  await programOf(release).parseAsync(line.split(' '), { from: 'user' });
  expect(calls).toHaveLength(1);
  return calls[0];
}

/**
 * The verbs of `conclave people` in 0.6.1, with their options. `<>` is a required argument, and `[]` an
 * optional one.
 */
const RELEASED = [
  'list [] --json',
  'show <>',
  'add <> --days <n>',
  'reset <> --days <n>',
  'logout <>',
  'ban <> []',
  'unban <>',
  'delete <>',
  'clear <> <>',
  'unsay <> --in <text> --since <text>',
  'remove-picture <>',
  'export <>',
  'registration []',
  'invite --uses <n> --days <n> --note <text> --to <text>',
  'revoke <>',
  'welcome <>',
  'hook <> <>',
  'unhook <> <>',
  'push <> --contact <text>',
  'push-services <>',
  'login <> --client <text> --secret-file <file> --name <text> --only <text> --mail <text> --days <n>',
  'mail <> --from <text> --user <text> --password-file <file>',
  'address <> []',
  'invitations',
  'hooks [] --json',
  'journal --json',
];

describe('conclave people', () => {
  it.each(RELEASES)(
    'has exactly the released verbs, arguments and options with rules $version',
    ({ release }) => {
      const shared = ' --config <file> --data <folder> --ask <address>';
      const grammar = subcommand(programOf(release), 'people')?.commands.map((command) => {
        const placeholders = command.registeredArguments.map(({ required }) => (required ? '<>' : '[]'));
        const line = [command.name(), ...placeholders, ...command.options.map(({ flags }) => flags)].join(
          ' ',
        );
        expect(line).toContain(shared);
        return line.replace(shared, '');
      });

      // `hook` has gained an option, because it shares its declaration with `webhooks create`.
      const expected = RELEASED.map((line) => (line.startsWith('hook ') ? `${line} --code <text>` : line));
      expect(grammar?.sort()).toEqual(expected.toSorted());
    },
  );

  // Each row has the released words after `people`, the current command, and the call that both make.
  it.each([
    ['list an --json', 'users list an --json', ['listPeople', 'an', { json: true }]],
    ['show ann', 'users show ann', ['showPerson', 'ann', {}]],
    ['add ann --days 2', 'users create ann --days 2', ['add', { name: 'ann', days: '2' }]],
    ['reset ann', 'users reset-password ann', ['reset', { name: 'ann' }]],
    ['logout ann', 'users logout ann', ['log-out', { name: 'ann' }]],
    ['ban ann too loud', 'users ban ann too loud', ['ban', { name: 'ann', reason: 'too loud' }]],
    ['unban -- -ann', 'users unban -- -ann', ['unban', { name: '-ann' }]],
    ['delete ann', 'users delete ann', ['delete', { name: 'ann' }]],
    ['clear ann sent', 'users delete-unread ann sent', ['clear', { name: 'ann', mail: 'sent' }]],
    ['unsay ann --in den', 'users delete-messages ann --in den', ['unsay', { name: 'ann', in: 'den' }]],
    ['remove-picture ann', 'users delete-picture ann', ['remove-picture', { name: 'ann' }]],
    ['export ann', 'users export ann', ['export', { name: 'ann' }]],
    ['registration', 'users registration', ['registration', {}]],
    ['registration open', 'users registration open', ['registration', { registration: 'open' }]],
    ['address ann a@b.c', 'users set-email ann a@b.c', ['address', { name: 'ann', mail: 'a@b.c' }]],
    ['invitations', 'invitations list', ['showInvitations', {}]],
    ['invite --uses 2', 'invitations create --uses 2', ['invite', { uses: '2' }]],
    ['revoke 7', 'invitations delete 7', ['revoke', { number: '7' }]],
    ['welcome #den', 'rooms welcome #den', ['welcome', { rooms: '#den' }]],
    ['hooks --json', 'webhooks list --json', ['showHooks', { json: true }]],
    ['hooks on', 'webhooks on', ['setWebhooksEnabled', 'on', {}]],
    ['hooks off', 'webhooks off', ['setWebhooksEnabled', 'off', {}]],
    ['hook den ci', 'webhooks create den ci', ['hook', { room: 'den', name: 'ci' }]],
    ['unhook den ci', 'webhooks delete den ci', ['unhook', { room: 'den', name: 'ci' }]],
    ['push on --contact a@b.c', 'push on --contact a@b.c', ['push', { push: 'on', contact: 'a@b.c' }]],
    ['push off', 'push off', ['push', { push: 'off' }]],
    ['push-services a:1', 'push services a:1', ['push-services', { services: 'a:1' }]],
    ['login U --secret-file f', 'sso setup U --secret-file f', ['login', { issuer: 'U', secretFile: 'f' }]],
    ['login on', 'sso on', ['login', { issuer: 'on' }]],
    ['login off', 'sso off', ['login', { issuer: 'off' }]],
    ['mail U --from a@b.c', 'email setup U --from a@b.c', ['mail', { server: 'U', from: 'a@b.c' }]],
    ['mail on', 'email on', ['mail', { server: 'on' }]],
    ['mail off', 'email off', ['mail', { server: 'off' }]],
    ['journal', 'audit list', ['showJournal', {}]],
    ['journal --json', 'audit --json', ['showJournal', { json: true }]],
  ])('%s does the same as conclave %s', async (released, current, call) => {
    expect(await callOf(`people ${released}`)).toEqual(call);
    expect(await callOf(current)).toEqual(call);
  });
});

describe('the commands that need version 7 of the rules', () => {
  it.each([
    ['users grant-admin ann', ['grant-admin', { name: 'ann' }]],
    ['users revoke-admin ann', ['revoke-admin', { name: 'ann' }]],
    ['rooms owner den ann', ['owner', { room: 'den', name: 'ann' }]],
    ['sso require on', ['require-sso', { required: 'on' }]],
  ])('offer conclave %s only in a release that supports them', async (line, call) => {
    const [noun = '', verb] = line.split(' ');
    expect(verbsOf(noun, VERSION_6)).not.toContain(verb);
    expect(await callOf(line, VERSION_7)).toEqual(call);
  });

  it('offer conclave messages delete', () => {
    expect(verbsOf('messages', THIS_RELEASE)).toEqual(['delete']);
  });
});

describe('conclave help', () => {
  it.each(RELEASES)(
    'groups every command, and starts with up and init, with rules $version',
    ({ release }) => {
      const help = programOf(release).helpInformation();
      expect(help.match(/^ {2}[a-z]+/gm)?.slice(0, 2)).toEqual(['  up', '  init']);

      // Commander's heading for commands without a group.
      expect(help).not.toContain('Commands:');

      const nouns = ['users', 'invitations', 'rooms', 'webhooks', 'sso', 'email', 'push', 'audit', 'version'];
      for (const noun of nouns) expect(help).toMatch(new RegExp(`^ {2}${noun} `, 'm'));
      expect(help).not.toMatch(/^ {2}people /m);
    },
  );
});

describe('the manual and the messages', () => {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  const filesIn = (folder: string): readonly string[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(md|tsx?|js|ya?ml|json|sh)$/.test(name) && !name.includes('node_modules'))
      .map((name) => `${folder}/${name}`);
  const files = [
    'README.md',
    'CONTRIBUTING.md',
    ...['docs', 'deploy', 'monitoring', 'examples', 'src'].flatMap(filesIn),
  ];

  /** A file without the table of older spellings, and without comments in code. */
  function textOf(file: string): string {
    const text = readFileSync(join(root, file), 'utf8').replace(/^### Older spellings$[^]*?^## /m, '');
    return file.startsWith('src/') ? text.replaceAll(/^ *(?:\/?\*|\/\/).*/gm, '') : text;
  }

  it('use no older spelling', () => {
    const verbs = verbsOf('people', VERSION_6).join('|');
    const older = new RegExp(`conclave people\\b|['\`]people (?:${verbs})\\b.*`, 'g');
    const found = files
      .filter((file) => file !== 'src/cli/admin/people-commands.ts')
      .flatMap((file) => (textOf(file).match(older) ?? []).map((text) => `${file}: ${text}`));
    expect(found).toEqual([]);
  });

  it('name only verbs that exist', () => {
    const program = programOf({ ...THIS_RELEASE, rules: NEXT_RULES });
    const commands = /(?:conclave |`)(users|invitations|rooms|webhooks|sso|email|push|audit) ([a-z][a-z-]*)/g;
    const found = files.flatMap((file) => Array.from(textOf(file).matchAll(commands)));
    const unknown = found.filter(
      ([, noun = '', verb = '']) => subcommand(subcommand(program, noun), verb) === undefined,
    );

    expect(found.length).toBeGreaterThan(50);
    expect(unknown.map(([text]) => text)).toEqual([]);
  });
});
