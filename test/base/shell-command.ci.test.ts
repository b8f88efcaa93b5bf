/* Passes hostile names through `conclaveCommand`, real shells, and the real command-line parser. */

import { execFileSync, spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { conclaveCommand } from '../../src/base/shell-command.ts';
import { OPERATOR_COMMANDS } from '../../src/chat/operator/index.ts';
import { buildProgram } from '../../src/cli/commands.ts';
import { randomRuns } from '../support/test-depth.ts';

const PIECES = '-- -h --help --config -V =ls ~root !! [a] {a,b} $HOME $(id) `id` ops é 😀'
  .split(' ')
  .concat('-=~#!*? \t\n\'"\\;&|(%:/.a'.split(''));
const hostileWord = fc.array(fc.constantFrom(...PIECES), { maxLength: 3 }).map((it) => it.join(''));

/** The arguments that the program gets if a shell runs this command. */
function argumentsOf(shell: string, command: string): string[] {
  const script = `npx() { shift 2; printf '%s\\0' "$@"; }\n${command}`;
  return execFileSync(shell, ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

/** What the action of `webhooks create` gets. */
function parse(words: readonly string[]) {
  const program = buildProgram(async () => undefined, Object.values(OPERATOR_COMMANDS));
  const create = program.commands
    .find((it) => it.name() === 'webhooks')!
    .commands.find((it) => it.name() === 'create')!;
  create.action(() => undefined);

  program.parse(words, { from: 'user' });
  return { names: create.args, config: create.opts()['config'] };
}

describe.for(['sh', 'bash', 'zsh'])('a printed command in %s', (shell) => {
  const isMissing = spawnSync(shell, ['-c', 'true']).status !== 0;

  it.skipIf(isMissing && shell !== 'sh')('gives the program each name and option unchanged', async () => {
    await fc.assert(
      fc.property(
        hostileWord,
        hostileWord,
        fc.option(hostileWord, { nil: undefined }),
        (room, hook, config) => {
          const command = conclaveCommand('webhooks create', [room, hook], { config });
          expect(parse(argumentsOf(shell, command))).toEqual({ names: [room, hook], config });
        },
      ),
      { seed: 1, numRuns: randomRuns(360), examples: [['ops', '-h', '--help']] },
    );
  });
});
