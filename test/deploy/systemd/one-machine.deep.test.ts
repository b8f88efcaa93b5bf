/*
 * Types the commands for one machine in docs/guides/installation.md and backups.md on test machines with a
 * real systemd, and compares what they print with the guides. The machines have the guides' addresses. The
 * tests of each group run in order.
 *
 * The machine grows to three, loses one, and is restored from a backup.
 */

import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sectionOf } from '../../end-to-end/manual/manual-steps.ts';
import { until } from '../../support/until.ts';
import { skipRestAfterFailure } from '../steps.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { copyPackage } from './debian-package.ts';
import { Child, Lab, whyNoMachines, type Machine } from './machines.ts';

const skipReason = whyNoMachines();
const skipNote = skipReason === null ? '' : ` (skipped: ${skipReason})`;

/** The headings of the sections that the tests type. */
const SECTIONS = {
  install: '1. Install Conclave',
  create: '2. Create the cluster',
  accounts: '4. Create the first account',
  check: 'Checking the node',
  restart: 'Restarting and upgrading',
  grow: 'Growing to three machines',
  recover: 'If a machine dies while there are two',
  leaveLoopback: 'If the node listens on 127.0.0.1',
  copy: 'Copying them to another machine',
  restore: 'If the only machine dies',
} as const;

/** The steps of the installation that need what the test machines lack: certbot, cron and HTTPS. */
const UNTYPED_SECTIONS = [
  'With certificates on the nodes',
  '6. Set up alerts',
  '7. Decide on push notifications',
];

interface Command {
  readonly line: string;
  /** The machine that its comment names, or else the first. */
  readonly address: string;
  /** The lines of output that the guide shows. */
  readonly output: string[];
}

/** Reads the indented blocks of a text. In a block with prompts, the lines without one are output. */
function commandsIn(text: string): readonly Command[] {
  const commands: Command[] = [];
  for (const [block] of text.matchAll(/(^ {4}.+\n)+/gm)) {
    const lines = block.trim().split(/\n {4}/);
    const hasPrompts = lines.some((line) => line.startsWith('$ '));

    for (const line of lines.filter((it) => it !== '…')) {
      const address = /# on (\S+)$/.exec(line)?.[1] ?? '192.0.2.11';
      if (hasPrompts && !line.startsWith('$ ')) commands.at(-1)?.output.push(line);
      else commands.push({ line: line.replace(/^\$ /, ''), address, output: [] });
    }
  }
  return commands;
}

const INSTALLATION = readFileSync(new URL('../../../docs/guides/installation.md', import.meta.url), 'utf8');
/** The installation up to its reference sections, and the two sections of Backups to which it leads. */
const walkThrough = [
  ...INSTALLATION.slice(0, INSTALLATION.indexOf('## The configuration')).split(/^#+ /m),
  sectionOf('backups.md#copying-them-to-another-machine'),
  sectionOf('backups.md#if-the-only-machine-dies'),
];
const commandsByHeading = new Map(walkThrough.map((text) => [text.split('\n')[0] ?? '', commandsIn(text)]));
const commandsOf = (heading: string): readonly Command[] => commandsByHeading.get(heading) ?? [];

it('the guide for one machine has commands in exactly the sections that the tests type', () => {
  const withCommands = [...commandsByHeading].filter(([, commands]) => commands.length > 0);
  const headings = withCommands.map(([heading]) => heading);
  expect(headings.filter((heading) => !UNTYPED_SECTIONS.includes(heading))).toEqual(Object.values(SECTIONS));
});

/** The folder that the machines see at /srv/shared. */
let shared: string;
let packageName: string;
let lab: Lab;
/** The machines at 192.0.2.11 to 192.0.2.14. The last one keeps the copy, and runs the clients. */
let [m1, m2, m3, outside] = [] as unknown as [Machine, Machine, Machine, Machine];

/** A busy machine can cause elections at any time. */
const withoutLeader = (text: string): string => text.replaceAll(/leader n\d, term \d+/g, 'leader');

/** Runs commands that must succeed, and print what the guide shows. Resolves with the last output. */
async function type(commands: readonly Command[]): Promise<string> {
  let printed = '';
  for (const { line, address, output } of commands) {
    const machine = lab.machines.find((it) => it.address === address);
    if (machine === undefined) throw new Error(`no test machine has the address in: ${line}`);

    // The guide's package is for amd64, but the test builds one for its own architecture.
    // The machines have no network from which to install cron, and nobody to answer apt's question.
    const typed = line
      .replace('_amd64.deb', packageName.slice(packageName.lastIndexOf('_')))
      .replace(' rsync cron ', ' rsync --yes ');
    printed = await machine.run(`cd /srv/shared\n${typed}`);
    const lines = withoutLeader(printed).split('\n');
    for (const shown of output) expect(lines, printed).toContain(withoutLeader(shown));
  }
  return printed;
}

/** A command that runs one of this folder's clients with the package's own Node.js and library. */
function client(script: string, argument: string, ...machines: readonly Machine[]): string {
  const program = '/srv/shared/unpacked/usr/lib/conclave';
  const nodes = machines.map(({ address }) => `${address}:6666`).join(' ');
  return `${program}/node /srv/shared/${script} ${program}/dist/client/index.js ${argument} ${nodes}`;
}

const statusOn = async (machine: Machine): Promise<string> =>
  (await machine.attempt('conclave status')).output;

/** Gives a group of tests its own machines. After a failure, it prints their logs and skips the rest. */
function useMachines(count: number): void {
  beforeAll(async () => {
    lab = new Lab();
    await lab.boot(count, shared);
    await lab.allowSshLogins(shared);
    [m1, m2, m3, outside] = lab.machines as [Machine, Machine, Machine, Machine];
  });

  skipRestAfterFailure(() => lab.printJournals());

  afterAll(() => lab.remove());
}

describe.runIf(skipReason === null)(`the guide for one machine${skipNote}`, () => {
  beforeAll(async () => {
    shared = temporaryFolder();
    packageName = await copyPackage(shared);
    await new Child('dpkg-deb', ['--extract', packageName, 'unpacked'], process.env, shared).succeed();
    for (const script of ['chatter.mjs', 'files.mjs'])
      cpSync(new URL(script, import.meta.url), join(shared, script));
  });

  describe('from the installation to three machines', () => {
    useMachines(4);
    /** The names and checksums of the files that the single node has stored. */
    let files: string;

    it('installs a node that requires invitations, and has an administrator', async () => {
      await type(commandsOf(SECTIONS.install));
      // The section's first command is for three machines.
      const code = /#invitation=(\w+)/.exec(await type(commandsOf(SECTIONS.create).slice(1)))?.[1];
      await m1.run(`echo 'register|${code}|ann|a long password' | conclave chat`);
      await type(commandsOf(SECTIONS.accounts));

      const signUp = await m1.attempt(`echo '1|eve|a long password' | conclave chat`);
      expect(signUp).toEqual({ code: 1, output: expect.stringContaining('invitation') });
      expect(await m1.run('conclave users show ann')).toContain('role=administrator');
    });

    it('doctor lists the copy of the backups until a nightly run has seen its receipt', async () => {
      // The test's clients sign up without an invitation.
      await m1.run('conclave users registration open');
      files = await outside.run(client('files.mjs', 'send', m1));
      expect(files.split('\n')).toHaveLength(5);
      expect((await m1.attempt('conclave doctor')).output).toContain('Backups are not copied');

      // The machine has neither cron nor a mail server.
      await outside.run('mkdir -p /etc/cron.d && ln -s /bin/true /usr/sbin/sendmail');
      await type(commandsOf(SECTIONS.copy));

      await m1.run('systemctl start conclave-backup');
      await until('nothing is broken', async () => (await m1.attempt('conclave doctor')).code === 0);
      expect(await m1.run('conclave doctor')).not.toContain('Backups are not copied');
      await type(commandsOf(SECTIONS.check));
    });

    it('restarts the node, also for an upgrade, and says that the chat pauses', async () => {
      await type(commandsOf(SECTIONS.restart));
      expect(await m1.run(`apt install --reinstall -y /srv/shared/${packageName}`)).toContain(
        'The chat pauses',
      );
    });

    it('grows without an interruption, and then loses nothing when the first machine dies', async () => {
      const termOfN1 = async (): Promise<string | undefined> => /term \d+/.exec(await statusOn(m1))?.[0];
      const startOfN1 = (): Promise<string> => m1.run('systemctl show --property=InvocationID conclave@n1');

      // The chatter knows only the first machine. It exits if a send fails.
      const chatter = outside.start(client('chatter.mjs', 'chat', m1));
      await chatter.untilPrinted('sending');
      const [termBefore, startBefore] = [await termOfN1(), await startOfN1()];

      // The last command shows the status for which the guide says to wait.
      const growth = commandsOf(SECTIONS.grow);
      await type(growth.slice(0, -1));
      await until('all nodes have all files', async () => {
        const status = await statusOn(m1);
        return /^ok: .*can lose 1 more/.test(status) && !status.includes('fetching');
      });
      await type(growth.slice(-1));

      // No send even had to be retried, unless a busy machine has caused an election.
      expect(await startOfN1()).toBe(startBefore);
      if ((await termOfN1()) === termBefore) expect(chatter.stdout).not.toContain('interrupted');

      await m1.remove();

      // The chatter's last message must pass through the new nodes. Its last line reports what arrived.
      const report = (await chatter.succeed()).split('\n').at(-1) ?? '';
      const { sent, arrived } = JSON.parse(report) as { sent: number; arrived: readonly number[] };
      expect(arrived).toEqual(Array.from({ length: sent }, (_, number) => number));
      expect(await outside.run(client('files.mjs', 'read', m2, m3))).toBe(files);
    });

    it('the new machines make nightly backups too', async () => {
      for (const machine of [m2, m3])
        expect(await machine.run('systemctl is-active conclave-backup.timer')).toBe('active');
    });

    it('restores the copy on a new machine, with its files', async () => {
      await type(commandsOf(SECTIONS.restore));
      expect(await outside.run(client('files.mjs', 'read', outside))).toBe(files);
    });
  });

  describe('from a loopback address to a dead second machine', () => {
    useMachines(2);
    let files: string;

    it('join refuses a node on 127.0.0.1, and accepts it at its new address', async () => {
      await Promise.all([m1, m2].map((machine) => machine.run(`apt install /srv/shared/${packageName}`)));
      await m1.run('conclave init --start 127.0.0.1');
      await m1.run('conclave users registration open');

      const joinM1 = `conclave join ${m1.address}`;
      expect(await m2.attempt(joinM1)).toEqual({ code: 2, output: expect.stringContaining('loopback') });
      expect(await m2.run('ls /etc/conclave')).toBe('');

      await type(commandsOf(SECTIONS.leaveLoopback));
      expect(await m2.run(joinM1)).toContain('n2 is a voter');
      files = await m2.run(client('files.mjs', 'send', m2));
    });

    it('returns to one node with everything that the two had acknowledged', async () => {
      await m2.remove();
      await until('the chat is down', async () => (await statusOn(m1)).startsWith('down'));

      await type(commandsOf(SECTIONS.recover));

      expect(await statusOn(m1)).toMatch(/^ok: leader n1/);
      expect(await m1.run(client('files.mjs', 'read', m1))).toBe(files);
    });
  });
});
