/* Runs `conclave chat`, `status` and `demo` against real nodes. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Command, type CommandResult } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

function run(args: readonly string[], input?: string): Promise<CommandResult> {
  return Command.run([...args, '--config', cluster.config.file], cluster.folder, input);
}

/** Returns the columns of a node's row in the output of `conclave status`. */
function row({ stdout }: CommandResult, id: string): readonly string[] {
  return (
    stdout
      .split('\n')
      .find((line) => line.startsWith(`${id} `))
      ?.split(/\s+/) ?? []
  );
}

/** These tests run in order, and kill one node after another. */
describe('conclave chat and status while nodes fail', () => {
  it('chat runs piped commands, prints the replies, and exits with 0 only if all succeed', async () => {
    expect(await run(['chat'], '2|nobody at all\n')).toMatchObject({ code: 1 });
    expect(await run(['chat'], '1|zed\n2\n')).toMatchObject({ code: 0 });

    const { code, stdout } = await run(['chat'], '1|ann\n2|a.n\n3|nobody|hi\n3|ann|to myself\n');
    expect(code, 'nobody has no account').toBe(1);
    const lines = stdout.trimEnd().split('\n');
    expect(lines.slice(0, 3)).toEqual([
      'Success New Account Creation! Your new Account ID: ann123',
      'Account matched: ann',
      "Receiver: nobody doesn't exist",
    ]);
    // The reply and the pushed message can arrive in either order.
    expect(lines.slice(3).toSorted()).toEqual([
      'Sender ann sends a new message to myself to ann',
      'ann: to myself',
    ]);
  });

  it('status shows every node and the leader, and exits with 0', async () => {
    const leader = await cluster.leader();
    const result = await run(['status']);
    expect(result.code).toBe(0);
    expect(result.stdout).toMatch(new RegExp(`^ok: leader ${leader}, term \\d+, can lose 1 more node$`, 'm'));
    for (const id of cluster.ids) {
      expect(row(result, id)[1]).toBe(id === leader ? 'leader' : 'follower');
      expect(row(result, id)).toContain(String(cluster.process(id).pid));
    }
  });

  it('status shows a dead node as down and the cluster as degraded, and exits with 0', async () => {
    const victim = await cluster.leader();
    await cluster.kill(victim);
    const successor = await until('the others have a leader', async () => {
      const leader = await cluster.leader();
      return leader !== victim && leader;
    });
    const result = await run(['status']);
    expect(result.code).toBe(0);
    expect(row(result, victim)[1]).toBe('down');
    expect(result.stdout).toMatch(
      new RegExp(`^degraded: leader ${successor}, term \\d+, cannot lose another node$`, 'm'),
    );
  });

  it('chat connects to a surviving node, which has the same accounts', async () => {
    const { code, stdout } = await run(['chat'], '0|ann123\n2\n');
    expect(code).toBe(0);
    expect(stdout).toBe('user : ann is now logged in\nShowing all accounts: zed,ann\n');
  });

  it('status lists the missing nodes and exits with 1 when there is no majority', async () => {
    const victim = await cluster.leader();
    await cluster.kill(victim);
    const [survivor = ''] = cluster.ids.filter((id) => !cluster.process(id).hasExited);
    await until('the last node has no leader', async () => (await cluster.status(survivor))?.leader === null);
    const result = await run(['status']);
    expect(result.code).toBe(1);
    expect(result.stdout).toMatch(/^down: no majority, 1 of 3 nodes up, need 2 \(missing: n., n.\)$/m);
  });
});

describe('conclave demo', () => {
  it("silences the leader with --silence, and prints the wait of that node's user", async () => {
    const { code, stdout } = await Command.run(['demo', '--silence'], cluster.folder);
    expect(stdout).toMatch(/kill -STOP.*waited \d+ ms.*has resumed and caught up.*Passed/s);
    expect(code).toBe(0);
  });

  it('leaves no frozen process after Ctrl-C', async () => {
    const demo = new Command(['demo', '--silence'], cluster.folder);
    const pid = await until('the leader is frozen', () => /kill -STOP (\d+)/.exec(demo.stdout)?.[1]);
    demo.signal('SIGINT');
    expect(await demo.ended).toMatchObject({ code: 1 });
    expect(() => process.kill(Number(pid), 0)).toThrow('ESRCH');
  });

  it('kills the leader under load, prints the length of the pause, and exits with 0', async () => {
    const { code, stdout } = await Command.run(['demo'], cluster.folder);
    expect(stdout).toMatch(/The chat paused for \d+ ms/);
    expect(stdout).toContain('Passed: no acknowledged message was lost or duplicated.');
    expect(code).toBe(0);
  });
});
