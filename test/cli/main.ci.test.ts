/* Runs the real `conclave` program from the root of the repository. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { staleHint } from '../reference/stale-hint.ts';
import { Command } from '../support/command.ts';

const repositoryPath = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

interface RunResult {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

async function conclave(...args: string[]): Promise<RunResult> {
  const { code, stdout, stderr } = await Command.run(args, repositoryPath('.'));
  return { code, out: stdout, err: stderr };
}

describe('conclave command line', () => {
  it('prints its version, and lists the commands in --help', async () => {
    const { version } = JSON.parse(readFileSync(repositoryPath('package.json'), 'utf8')) as {
      version: string;
    };
    expect(await conclave('--version')).toEqual({ code: 0, out: `${version}\n`, err: '' });
    expect((await conclave('-v')).out).toBe(`${version}\n`);
    expect(await conclave('version')).toEqual({ code: 0, out: `${version}\n`, err: '' });
    const help = await conclave('--help');
    expect(help.code).toBe(0);
    for (const command of ['up', 'node', 'chat', 'status', 'members', 'transfer', 'upgrade', 'demo'])
      expect(help.out).toMatch(new RegExp(`^ {2}${command} `, 'm'));
    // `schema` exists, but is hidden.
    expect(help.out).not.toContain('schema');
  });

  it('prints the schema of the configuration', async () => {
    const { code, out } = await conclave('schema');
    expect(code).toBe(0);
    const committed: unknown = JSON.parse(readFileSync(repositoryPath('cluster.schema.json'), 'utf8'));
    expect(JSON.parse(out), staleHint('cluster.schema.json')).toEqual(committed);
  });

  it.each([
    [['nonsense'], "unknown command 'nonsense'"],
    [['users', 'ban'], "missing required argument 'name'"],
    [['node'], "missing required argument 'id'"],
    [['status', '--nonsense'], "unknown option '--nonsense'"],
    [['members', 'remov', 'n1'], "unknown command 'members remov' (commands: list, add, remove, replace)"],
  ])('exits with code 2 on the usage error %j', async (args, message) => {
    const { code, err } = await conclave(...args);
    expect(code).toBe(2);
    expect(err).toContain(message);
  });

  it.each([['up'], ['node', 'n1'], ['status']])(
    'exits with code 2 and a one-line error if "%s" finds no configuration file',
    async (...args) => {
      const { code, err } = await conclave(...args, '--config', '/nowhere/c.json');
      expect([code, err]).toEqual([
        2,
        'conclave: /nowhere/c.json: no such file. Create it with "npx --no conclave init", or specify another with --config FILE or CONCLAVE_CONFIG.\n',
      ]);
    },
  );

  it('exits with code 2 and a one-line error for a node that is not in the configuration', async () => {
    const { code, err } = await conclave('node', 'n9');
    expect([code, err]).toEqual([
      2,
      `conclave: unknown node "n9" in ${repositoryPath('cluster.config.json')} (nodes: n1, n2, n3). To add a new node, pass --join with the HTTP address of any member.\n`,
    ]);
  });
});
