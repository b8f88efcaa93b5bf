import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.launch();
});
afterAll(() => cluster.remove());

/**
 * Compiles a file of programs/ in a temporary project that has this checkout as its `conclave` package.
 * Returns the project's folder.
 */
function compileProgram(name: string): string {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/conclave'));
  symlinkSync(join(ROOT, 'node_modules/@types'), join(folder, 'node_modules/@types'));

  // The project uses the tsconfig.json that the library's documentation recommends.
  const [, tsconfig = ''] =
    /```json\n([^`]*)```/.exec(readFileSync(join(ROOT, 'docs/reference/raft-library.md'), 'utf8')) ?? [];
  writeFileSync(join(folder, 'tsconfig.json'), tsconfig);
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  copyFileSync(fileURLToPath(new URL(`programs/${name}.ts`, import.meta.url)), join(folder, `${name}.ts`));

  try {
    execFileSync(process.execPath, [join(ROOT, 'node_modules/typescript/bin/tsc')], { cwd: folder });
  } catch (error) {
    throw new Error(String((error as { readonly stdout: unknown }).stdout), { cause: error });
  }
  return folder;
}

/**
 * The expected output was recorded on a 0.4.1 cluster. programs/for-0.4.1.ts shows which call gives each
 * value.
 */
it('a program written for the 0.4.1 API still compiles, and gives the same output', () => {
  const folder = compileProgram('for-0.4.1');
  const nodes = cluster.ids.map((id) => formatAddress(cluster.node(id).client));
  const output = execFileSync(process.execPath, ['for-0.4.1.js', folder, ...nodes], { cwd: folder });
  expect(JSON.parse(output.toString())).toEqual({
    heard: ['#tea', 'ann', true, null],
    messages: {
      reaction: ['👍', 1, ['ann']],
      pins: ['tea, @ben?'],
      thread: [
        ['text', 'tea, @ben?', 'ann'],
        ['edited', 'yes, please', 'ann'],
      ],
      found: ['yes, please'],
      shown: true,
    },
    rooms: {
      room: ['#coffee', 'green', 3, 'owner', 'shown', 'open', 'all'],
      members: [
        ['ann', 'owner', 'owner'],
        ['ben', 'member', 'operator'],
        ['kettle-bot', 'member', 'member'],
      ],
      hook: ['kettle', 'kettle-bot', 'ben', null, true],
      outside: [['cem', 'invited']],
      chat: ['cem', 'all'],
      history: 3,
    },
    people: { found: ['ann'], profile: ['ann', 'Anna Müller', 'tea', 'lunch', false, true] },
    file: ['recipe.txt', 'for you', 'one spoon each'],
    bot: [true, 'ann', 'hello', false, 'echo123', 'pushed'],
    counter: [5, 7, 'NOT_DONE'],
    accounts: [['ann123', 'ben123'], ['ann', 'ben'], 'ok'],
    refusals: ['TAKEN', 'NOT_FOUND', 'NOT_FOUND', 'DENIED', 'BAD_ARGUMENT'],
    changes: ['reactions', 'pins', 'chats'],
    closed: ['all-answered', 'all-answered', 'all-answered'],
  });
});
