/* Tests `conclave messages delete` against real nodes. The command itself runs in this process. */

import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { buildProgram } from '../../src/cli/commands.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

/** Runs `conclave messages delete`, and returns its exit code and all its output. */
async function run(...args: readonly string[]) {
  const result = { code: -1, output: '' };
  const finish = async (command: Promise<number>): Promise<void> => {
    result.code = await command;
  };
  const program = buildProgram(finish, [], THIS_RELEASE);
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => {
      result.output += String(text);
      return true;
    }),
  );

  try {
    await program.parseAsync(['messages', 'delete', '--config', cluster.config.file, ...args], {
      from: 'user',
    });
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  return result;
}

describe('conclave messages delete', () => {
  it('only counts without --yes, and deletes on every node with it', async () => {
    const connection = await cluster.connect('n1');
    // The connection ends up logged in as ann, so bob's three messages stay undelivered.
    for (const line of ['1|bob', '1|ann', '3|bob|one', '3|bob|two', '3|bob|three'])
      await connection.ask(line);
    connection.destroy();

    expect((await run('--before', '2020-01-01', '--yes')).output).toContain('Deleted 0 messages');

    // The chat's clock can differ a little from this one.
    const countsAll = async () =>
      (await run('--before', new Date().toISOString())).output.includes('Found 3');
    await until('the messages are in the past', countsAll);

    const now = new Date().toISOString();
    const counted = await run('--before', now);
    expect(counted.code).toBe(0);
    // The second line tells the operator to add --yes.
    expect(counted.output).toMatch(/^Found 3 messages from before .* 0 pinned and 3 undelivered\.\n.*--yes/);

    // The chat refuses a time that its own clock has not reached yet.
    const deleted = await until('that time is accepted', async () => {
      const result = await run('--before', now, '--yes');
      return result.code === 0 ? result : undefined;
    });
    expect(deleted.output).toMatch(/^Found 3 messages .*\nDeleted 3 messages from before /);
    expect((await run('--before', now)).output).toContain('Found 0 messages');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
  });

  it.each([
    ['2999-01-01', '2999-01-01 is in the future'],
    ['2025-02-31', 'must be a day, such as 2025-01-01'],
    ['yesterday', 'must be a day, such as 2025-01-01'],
  ])('refuses the day %s', async (day, message) => {
    expect(await run('--before', day, '--yes')).toEqual({
      code: 1,
      output: expect.stringContaining(message),
    });
  });
});
