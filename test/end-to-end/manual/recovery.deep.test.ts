/*
 * Rehearses the manual's procedures for lost or unusable data. The commands come from its text, so a wrong
 * step fails here. A `Site` is a set of simulated machines, each with its own folder and host name.
 */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildProgram } from '../../support/build-program.ts';
import { FAILS_TO_APPLY, FAILS_TO_LOAD } from '../../support/planted-bugs.ts';
import { until } from '../../support/until.ts';
import { Site, type Machine } from './fake-machines.ts';
import { sectionOf, stepsOf, type Step } from './manual-steps.ts';

const IDS = ['n1', 'n2', 'n3'] as const;
const RECOVERY = 'troubleshooting.md#most-nodes-have-lost-their-data';
const BAD_ENTRY = 'troubleshooting.md#a-log-entry-stops-every-node';
const BAD_SNAPSHOT = 'troubleshooting.md#a-snapshot-cannot-be-loaded';
const RESTORE = 'backups.md#restoring-a-backup';
/**
 * The configuration files set this abuse limit to 7, and `conclave settings` then overrides it with
 * `OVERRIDE`.
 */
const FILE_SETTINGS = { signUp: 'open', strangers: { wrongPasswords: 7 } };
const OVERRIDE = 'strangers.wrongPasswords=4';

const PROGRAM_WITH_BUGS = `
  import { main } from './src/cli/main.ts';
  import { plantBugs } from './test/support/planted-bugs.ts';
  plantBugs();
  await main(process.argv);
`;

let site: Site;
/** The current machines of n1, n2 and n3, which the manual calls 192.0.2.11 to 192.0.2.13. */
let machines: Machine[];

/**
 * Copies the files that `conclave init` has created on the first machine, with the commands that it printed.
 */
async function copyNewFiles(printed: string, settings?: object): Promise<void> {
  await site.useFreePorts(machines[0]!, settings);
  for (const command of printed.match(/scp .*/g) ?? [])
    await machines[0]!.run(`cd etc/conclave && ${command}`);
}

/** Each `conclave status` is a process, so this first waits for every node's /readyz. */
async function untilStatusSays(text: string): Promise<void> {
  for (const machine of machines) await until(`${machine.host} is ready`, () => machine.isReady());
  await until(`status says ${text}`, async () =>
    (await machines[2]!.attempt('conclave status')).output.includes(text),
  );
}

/** Repeats a command that is harmless to repeat, because a busy machine may be in an election. */
const untilDone = (command: string): Promise<true> =>
  until(`${command} succeeds`, async () => (await machines[0]!.attempt(command)).code === 0);

/** Logs in as ann on a new connection to the machine, and returns the reply to one command. */
async function asAnn(machine: Machine, command: string): Promise<string> {
  const client = await machine.connect();
  try {
    await client.ask('0|ann123|secret of ann');
    return (await client.askAll(command)).join('\n');
  } finally {
    client.destroy();
  }
}

/** Asks one machine after the other, because each login of ann ends her previous one. */
async function untilAllHave(text: string): Promise<void> {
  for (const machine of machines)
    await until(`${machine.host} has "${text}"`, async () =>
      (await asAnn(machine, 'history|#lobby')).includes(text),
    );
}

/** A node refuses commands during an election, so this and `post` repeat theirs until it confirms them. */
const createAccount = (name: string): Promise<true> =>
  until(`${name} has an account`, async () => {
    const client = await machines[0]!.connect();
    try {
      if ((await client.ask(`1|${name}|secret of ${name}`)).startsWith('Success')) return true;
      return (await client.ask(`0|${name}123|secret of ${name}`)).includes('is now logged in');
    } finally {
      client.destroy();
    }
  });

async function post(text: string): Promise<void> {
  await until(`"${text}" is sent`, async () =>
    (await asAnn(machines[0]!, `3|#lobby|${text}`)).includes('sent to #lobby'),
  );
  await untilAllHave(text);
}

/** Destroys the machines of these nodes, and returns new, empty ones with other addresses. */
async function replaceMachines(...ids: readonly string[]): Promise<readonly Machine[]> {
  await Promise.all(machines.filter(({ id }) => ids.includes(id)).map((machine) => machine.destroy()));
  machines = machines.map((machine) => (ids.includes(machine.id) ? site.addMachine(machine.id) : machine));
  return machines.filter(({ id }) => ids.includes(id));
}

/** The situation in which the operator opens the manual. */
interface Situation {
  /** The machine at which the operator works, unless a step names others. */
  readonly here: Machine;
  /** Matches the steps whose condition does not hold. */
  readonly skip?: RegExp;
  /** The machines that a step means by "new machine", "old machine" or "other machine". */
  readonly others?: readonly Machine[];
  /** The entry that a node has named, which the manual calls 5120. */
  readonly entry?: string;
}

/** Follows the steps of a section, and resolves with all that its commands printed. */
async function followSection(link: string, situation: Situation): Promise<string> {
  let printed = '';
  for (const step of stepsOf(link).filter(({ prose }) => situation.skip?.test(prose) !== true)) {
    const output = await followStep(step, situation, printed);
    // Counts and times differ from the manual's example.
    const maskNumbers = (text: string): string => text.replace(/\b\d[\d,]*/g, '0');
    for (const line of step.output.filter((text) => text !== '…'))
      expect(maskNumbers(output)).toContain(maskNumbers(line));
    printed += output;
  }
  return printed;
}

/**
 * Runs one step of the manual on the machines that its prose names, and returns the output. The manual's node
 * IDs, addresses and paths are replaced by those of the test. `printed` is the output of the earlier steps.
 */
async function followStep(
  step: Step,
  { here, others = [], entry = '' }: Situation,
  printed: string,
): Promise<string> {
  const prose = step.prose.replaceAll('5120', entry);
  const commands = step.commands.map((command) => command.replaceAll('5120', entry));

  // One step tells the operator to edit the addresses by hand. The nodes' first hosts are
  // m1.localhost to m3.localhost.
  if (/addresses.* into `cluster\.config\.json`/.test(prose))
    for (const { id, host } of others) here.edit((text) => text.replaceAll(`m${id.at(-1)}.localhost`, host));

  // If the step quotes a command as printed by an earlier one, it must really have been printed.
  const quoted = /the command that .* printed, such as `([^`]+)`/.exec(prose)?.[1];
  if (quoted !== undefined) expect(printed).toContain(`  ${quoted}\n`);

  // The prose says where the commands run. Null means only on the operator's machine.
  const targets = /(every|each) machine/.test(prose)
    ? machines
    : /[Oo]n (each|the) (new|old|other) machine/.test(prose)
      ? others
      : null;

  let output = '';
  for (const machine of targets ?? [here])
    for (const documented of commands) {
      const command = documented
        .replace(/\bn\d\b/g, (id) => (targets === null ? id : machine.id))
        // A step that is cited from another section has that section's addresses, which all mean `here`.
        .replace(/192\.0\.2\.1(\d)/g, (_, n: string) => (step.isBorrowed ? here : machines[+n - 1]!).host)
        .replaceAll('/mnt/backups', site.backups)
        .replaceAll('/var/lib', join(machine.root, 'var/lib'));
      const outside = command.replaceAll(site.folder, 'SITE').match(/ \/\S*|\d+(\.\d+){3}/g);
      expect(outside, 'paths and addresses outside the test').toBeNull();
      // A dry run exits with 1.
      output += await machine.run(command, /^conclave recover(?!.* --yes)/.test(command) ? 1 : 0);
      if (command.startsWith('conclave init')) await copyNewFiles(output);
    }
  return output;
}

/**
 * Checks that the chat has its data and takes messages, and that every machine has the settings from before
 * the loss.
 */
async function expectWorkingChat(): Promise<void> {
  // The manual itself says which output of `status` shows that the repair is complete.
  const [, verdict = ''] = /It is over\*\* when `conclave status` says `(.+)`/.exec(sectionOf(RECOVERY))!;
  await untilStatusSays(verdict);
  await untilAllHave('before the backup');
  await post('after the repair');
  for (const machine of machines) expect(await machine.run('conclave settings')).toContain(`${OVERRIDE}\n`);
}

describe('recovery procedures in the manual', () => {
  beforeEach(async () => {
    site = await Site.open();
    const program = await buildProgram(join(site.folder, 'program'), PROGRAM_WITH_BUGS);
    machines = IDS.map((id) => site.addMachine(id, program));
    const first = machines[0]!;
    await copyNewFiles(
      await first.run(`conclave init ${machines.map((machine) => machine.host).join(' ')}`),
      FILE_SETTINGS,
    );
    await Promise.all(machines.map((machine) => machine.systemctl(['start', `conclave@${machine.id}`])));
    await untilStatusSays('can lose 1 more');
    await untilDone(`conclave settings ${OVERRIDE}`);

    for (const name of ['ann', 'bob']) await createAccount(name);
    await until('#lobby exists', async () => {
      await asAnn(first, 'create|#lobby');
      return (await asAnn(first, 'rooms')).includes('#lobby');
    });
    await post('before the backup');
    await untilDone(`conclave backup ${site.backups}/tuesday.backup`);
    await post('after the backup');
  });

  afterEach(() => site.close());

  describe('Most nodes have lost their data', () => {
    it('recovers the chat with two new machines', async () => {
      const others = await replaceMachines('n1', 'n2');
      await followSection(RECOVERY, { here: machines[2]!, others, skip: /old machine/ });
      await expectWorkingChat();
      await untilAllHave('after the backup');
      // The recovery keeps n3's old folder.
      expect(existsSync(join(machines[2]!.root, 'var/lib/conclave/n3.old-1'))).toBe(true);
    });

    it('recovers the chat on two old machines with empty disks', async () => {
      const others = machines.slice(0, 2);
      for (const machine of others) {
        await machine.systemctl(['stop', `conclave@${machine.id}`]);
        rmSync(join(machine.root, 'var/lib/conclave', machine.id), { recursive: true });
      }
      for (const machine of others) await machine.systemctl(['start', `conclave@${machine.id}`]);
      await followSection(RECOVERY, { here: machines[2]!, others, skip: /new machine/ });
      await expectWorkingChat();
      await untilAllHave('after the backup');
    });
  });

  describe('A log entry stops every node', () => {
    it('recovers everything before the entry that the node names', async () => {
      // The leader is the first to apply an entry, and the manual's example is n3.
      const here = machines[2]!;
      await untilDone('conclave transfer n3');
      await expect(asAnn(here, `3|#lobby|${FAILS_TO_APPLY}`)).rejects.toThrow('the connection ended');

      const log = await until('n3 exits', () => here.exitLog);
      const [, entry = ''] = /^conclave: n3 cannot apply entry (\d+) of its log/m.exec(log) ?? [];
      expect(log).toContain(`: conclave recover --before ${entry}\n`);
      expect(log).not.toContain(FAILS_TO_APPLY);

      await followSection(BAD_ENTRY, { here, others: machines.slice(0, 2), entry });
      await expectWorkingChat();
      await untilAllHave('after the backup');
    });
  });

  describe('A snapshot cannot be loaded', () => {
    /** Has these nodes write a snapshot that triggers the bug, and restarts them. */
    async function breakSnapshots(broken: readonly Machine[]): Promise<void> {
      await post(FAILS_TO_LOAD);
      await untilDone(`conclave snapshot ${broken.map(({ id }) => id).join(' ')}`);

      for (const machine of broken) {
        await machine.systemctl(['stop', `conclave@${machine.id}`]);
        await machine.attempt(`systemctl start conclave@${machine.id}`);
        const log = await until(`${machine.id} exits`, () => machine.exitLog);
        expect(log).toContain(`conclave: ${machine.id} cannot load its snapshot`);
        expect(log).not.toContain(FAILS_TO_LOAD);
      }
    }

    it('lets one node copy the chat from the others', async () => {
      await breakSnapshots(machines.slice(2));
      await followStep(stepsOf(BAD_SNAPSHOT)[0]!, { here: machines[2]! }, '');
      await expectWorkingChat();
      await untilAllHave(FAILS_TO_LOAD);
    });

    it('restores a backup if no node starts', async () => {
      await breakSnapshots(machines);
      await followSection(BAD_SNAPSHOT, { here: machines[0]!, skip: /still works|If the machines are new/ });
      await expectWorkingChat();
    });
  });

  describe('Restoring a backup', () => {
    it('restores the chat on the running machines, including a setting that the files override', async () => {
      const printed = await followSection(RESTORE, { here: machines[0]!, skip: /If the machines are new/ });
      expect(printed).toContain('strangers.wrongPasswords is now 7 (backup: 4)');
      await expectWorkingChat();
      expect(await asAnn(machines[1]!, 'history|#lobby')).not.toContain('after the backup');
    });

    it('restores the chat on three new machines', async () => {
      await replaceMachines(...IDS);
      const skip = /If the cluster still runs|that has data|If `restore` replaced/;
      expect(await followSection(RESTORE, { here: machines[0]!, skip })).not.toContain('(backup: ');
      await expectWorkingChat();
    });
  });
});
