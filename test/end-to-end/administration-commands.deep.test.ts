/*
 * The operator's commands for administrators, room owners and required single sign-on, with the real program
 * and real nodes. The tests share one cluster.
 *
 * `admin|…` is an administrator's action.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Command, type CommandResult } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until, within } from '../support/until.ts';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
});

afterAll(() => cluster?.remove());

/** The nouns, such as `users`, that the built program has run. */
const nounsSeen = new Set<string>();

/**
 * Runs `conclave` with these words, and returns its exit code and output. The first command of each noun runs
 * in the built program, and the others in this process.
 */
function run(line: string, folder = cluster.folder): Promise<CommandResult> {
  const words = line.split(' ');
  const [noun = ''] = words;
  if (nounsSeen.has(noun)) return Command.run(words, folder);

  nounsSeen.add(noun);
  return Command.runProgram(words, folder);
}

/** Runs a command that must succeed, and returns its output. */
async function conclave(line: string, folder?: string): Promise<string> {
  const { code, stdout, stderr } = await run(line, folder);
  expect({ code, stderr }, `conclave ${line}`).toEqual({ code: 0, stderr: '' });
  return stdout;
}

async function createUser(name: string) {
  const connection = await cluster.connect('n1');
  expect(await connection.ask(`1|${name}|a long password`)).toContain('Success');
  return connection;
}

it('conclave users grants the role of administrator, shows it in lists and the audit log, and revokes it', async () => {
  const ann = await createUser('ann');
  await createUser('max');

  expect(await conclave('users grant-admin ann')).toContain('ann is an administrator');
  expect(await conclave('users list')).toMatch(/^ann .* administrator\nmax .*\d$/m);
  expect(await conclave('users show ann')).toContain('\nrole=administrator\n');

  expect(await ann.ask('admin|ban|max|left')).toContain('max is deactivated');
  const audit = await until('the audit log has the ban', async () => {
    const text = await conclave('audit list');
    return text.includes('max') ? text : undefined;
  });
  expect(audit).toMatch(/ this machine +grant-admin +ann\n.* ann \(administrator\) +ban +max +left\n/);

  expect(await conclave('users revoke-admin ann')).toBe('ann is no longer an administrator.\n');
  expect(await conclave('users show ann')).not.toContain('role=');
  expect(await ann.ask('admin|unban|max')).not.toContain('can log in again');
});

it('conclave users ban names the rooms of the user, and rooms owner gives one a new owner', async () => {
  const [eve, ben] = [await createUser('eve'), await createUser('ben')];
  await eve.ask('create|#sales');
  await ben.ask('join|#sales');

  expect(await conclave('users ban eve')).toMatch(
    / rooms:\n {2}#sales\nTo choose .* rooms owner ROOM NAME\n$/,
  );
  expect(await conclave('rooms list')).toMatch(/^#sales +eve +2 +open +the owner is banned$/m);

  expect(await run('rooms owner sales eve')).toMatchObject({ code: 1, stdout: '' });
  expect(await conclave('rooms owner sales ben')).toBe('ben now owns #sales.\n');
  expect(JSON.parse(await conclave('rooms list --json'))).toEqual({
    address: '#sales',
    owner: 'ben',
    ownerActive: true,
    members: 2,
    entry: 'open',
  });
});

it('conclave sso require needs a provider, and then doctor notes the unlinked accounts', async () => {
  await createUser('kim');
  expect(await run('sso require on')).toMatchObject({ code: 1, stdout: '' });

  // The provider is a port of this cluster. It is no provider, so doctor also reports that.
  await conclave(`sso setup https://127.0.0.1:${cluster.node('n1').http.port} --client chat --only everyone`);
  expect(await conclave('sso require on')).toContain('must use single sign-on');
  // Only notes end with a full stop. Problems have none.
  expect((await run('doctor')).stdout).toMatch(/^Single sign-on is required, but .*: .*\bkim\. .*\.$/m);

  await conclave('sso require off');
  expect((await run('doctor')).stdout).not.toContain('Single sign-on is required');
});

it('conclave init prints the link that makes an administrator', async () => {
  const folder = join(cluster.folder, 'new');
  mkdirSync(folder);
  expect(await conclave('init 127.0.0.1', folder)).toMatch(
    /administrator's account.*:\n\n.*#invitation=\w{32}\n/,
  );
});

it('conclave up prints the command that makes an administrator', async () => {
  const local = await RealCluster.prepare({ nodes: 1 });
  const up = new Command(['up'], local.folder);

  try {
    await up.untilPrinted(/Ctrl-C stops all nodes/);
    expect(up.stdout).toMatch(/^ {2}administrator .* users grant-admin NAME$/m);
  } finally {
    up.signal('SIGTERM');
    await within('conclave up ended', up.ended);
    await local.remove();
  }
});
