/*
 * The grammar of `conclave users` and the other nouns. A mock replaces the code that contacts the cluster,
 * and records what each command line asks of it.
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

const programOf = (release?: Release): Command =>
  buildProgram(async (command) => void (await command), Object.values(OPERATOR_COMMANDS), release);

const subcommand = (parent: Command | undefined, name: string): Command | undefined =>
  parent?.commands.find((command) => command.name() === name);

const verbsOf = (noun: string, release: Release): readonly string[] =>
  subcommand(programOf(release), noun)?.commands.map((command) => command.name()) ?? [];

/** Returns the function or operator command that a command line runs, with its values. */
async function callOf(line: string): Promise<unknown> {
  calls.length = 0;
  await programOf().parseAsync(line.split(' '), { from: 'user' });
  expect(calls).toHaveLength(1);
  return calls[0];
}

describe('the nouns and their verbs', () => {
  it.each([
    ['users list an --json', ['listPeople', 'an', { json: true }]],
    ['users show ann', ['showPerson', 'ann', {}]],
    ['users create ann --days 2', ['add', { name: 'ann', days: '2' }]],
    ['users reset-password ann', ['reset', { name: 'ann' }]],
    ['users logout ann', ['log-out', { name: 'ann' }]],
    ['users ban ann too loud', ['ban', { name: 'ann', reason: 'too loud' }]],
    ['users unban -- -ann', ['unban', { name: '-ann' }]],
    ['users delete ann', ['delete', { name: 'ann' }]],
    ['users delete-unread ann sent', ['clear', { name: 'ann', mail: 'sent' }]],
    ['users delete-messages ann --in den', ['unsay', { name: 'ann', in: 'den' }]],
    ['users delete-picture ann', ['remove-picture', { name: 'ann' }]],
    ['users export ann', ['export', { name: 'ann' }]],
    ['users registration', ['registration', {}]],
    ['users registration open', ['registration', { registration: 'open' }]],
    ['users set-email ann a@b.c', ['address', { name: 'ann', mail: 'a@b.c' }]],
    ['invitations list', ['showInvitations', {}]],
    ['invitations create --uses 2', ['invite', { uses: '2' }]],
    ['invitations delete 7', ['revoke', { number: '7' }]],
    ['rooms welcome #den', ['welcome', { rooms: '#den' }]],
    ['webhooks list --json', ['showHooks', { json: true }]],
    ['webhooks on', ['setWebhooksEnabled', 'on', {}]],
    ['webhooks off', ['setWebhooksEnabled', 'off', {}]],
    ['webhooks create den ci', ['hook', { room: 'den', name: 'ci' }]],
    ['webhooks delete den ci', ['unhook', { room: 'den', name: 'ci' }]],
    ['push on --contact a@b.c', ['push', { push: 'on', contact: 'a@b.c' }]],
    ['push off', ['push', { push: 'off' }]],
    ['push services a:1', ['push-services', { services: 'a:1' }]],
    ['sso setup U --secret-file f', ['login', { issuer: 'U', secretFile: 'f' }]],
    ['sso on', ['login', { issuer: 'on' }]],
    ['sso off', ['login', { issuer: 'off' }]],
    ['email setup U --from a@b.c', ['mail', { server: 'U', from: 'a@b.c' }]],
    ['email on', ['mail', { server: 'on' }]],
    ['email off', ['mail', { server: 'off' }]],
    ['audit list', ['showJournal', {}]],
    ['audit --json', ['showJournal', { json: true }]],
    ['users grant-admin ann', ['grant-admin', { name: 'ann' }]],
    ['users revoke-admin ann', ['revoke-admin', { name: 'ann' }]],
    ['rooms owner den ann', ['owner', { room: 'den', name: 'ann' }]],
    ['sso require on', ['require-sso', { required: 'on' }]],
  ])('run conclave %s', async (line, call) => {
    expect(await callOf(line)).toEqual(call);
  });

  it('omit a command whose version of the rules the release lacks', () => {
    const unreleased = { ...OPERATOR_COMMANDS.ban, sinceVersion: THIS_RELEASE.rules.length + 1 };
    const users = subcommand(
      buildProgram(async () => undefined, [unreleased]),
      'users',
    );
    expect(subcommand(users, 'ban')).toBeUndefined();
  });

  it('offer conclave messages delete', () => {
    expect(verbsOf('messages', THIS_RELEASE)).toEqual(['delete']);
  });
});

describe('conclave help', () => {
  it('groups every command, and starts with up and init', () => {
    const help = programOf().helpInformation();
    expect(help.match(/^ {2}[a-z]+/gm)?.slice(0, 2)).toEqual(['  up', '  init']);

    // Commander's heading for commands without a group.
    expect(help).not.toContain('Commands:');

    const nouns = ['users', 'invitations', 'rooms', 'webhooks', 'sso', 'email', 'push', 'audit', 'version'];
    for (const noun of nouns) expect(help).toMatch(new RegExp(`^ {2}${noun} `, 'm'));
  });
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

  /** A file without comments in code. */
  function textOf(file: string): string {
    const text = readFileSync(join(root, file), 'utf8');
    return file.startsWith('src/') ? text.replaceAll(/^ *(?:\/?\*|\/\/).*/gm, '') : text;
  }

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
