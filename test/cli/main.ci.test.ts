/* Runs the real `conclave` program from the root of the repository. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { staleHint } from '../reference/stale-hint.ts';
import { conclave } from '../support/conclave.ts';

const repositoryPath = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));

const CLONE = { folder: repositoryPath('.') };

describe('conclave command line', () => {
  it('prints its version, and lists the commands in --help', async () => {
    const { version } = JSON.parse(readFileSync(repositoryPath('package.json'), 'utf8')) as {
      version: string;
    };
    for (const word of ['--version', '-v', 'version'])
      expect(await conclave.quietly(CLONE, word)).toBe(`${version}\n`);
    const help = await conclave(CLONE, '--help');
    for (const command of ['up', 'node', 'chat', 'status', 'members', 'transfer', 'upgrade', 'demo'])
      expect(help).toMatch(new RegExp(`^ {2}${command} `, 'm'));
    // `schema` exists, but is hidden.
    expect(help).not.toContain('schema');
  });

  it('prints the schema of the configuration', async () => {
    const out = await conclave(CLONE, 'schema');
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
    const { stderr } = await conclave.exits(2, CLONE, ...args);
    expect(stderr).toContain(message);
  });

  it.each([['up'], ['node', 'n1'], ['status']])(
    'exits with code 2 and a one-line error if "%s" finds no configuration file',
    async (...args) => {
      const { stderr } = await conclave.exits(2, CLONE, ...args, '--config', '/nowhere/c.json');
      expect(stderr).toBe(
        'conclave: /nowhere/c.json: no such file. Create it with "npx --no conclave init", or specify another with --config FILE or CONCLAVE_CONFIG.\n',
      );
    },
  );

  it('exits with code 2 and a one-line error for a node that is not in the configuration', async () => {
    const { stderr } = await conclave.exits(2, CLONE, 'node', 'n9');
    expect(stderr).toBe(
      `conclave: unknown node "n9" in ${repositoryPath('cluster.config.json')} (nodes: n1, n2, n3). To add a new node, pass --join with the HTTP address of any member.\n`,
    );
  });
});
