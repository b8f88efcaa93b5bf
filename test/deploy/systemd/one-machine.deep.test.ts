/*
 * Types the commands for one machine in docs/guides/installation.md and backups.md on test machines with a
 * real systemd, and compares what they print with the guides. The machines have the guides' addresses. The
 * tests of each group run in order.
 *
 * The machine grows to three, loses one, and is restored from a backup.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { skipRestAfterFailure } from '../steps.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { shareProgram } from './debian-package.ts';
import { Lab, whyNoMachines, type Machine } from './machines.ts';
import {
  FLOATING_ADDRESS,
  OVER_TLS,
  OutsideServices,
  chatLine,
  client,
  pointNameAt,
} from './outside-services.ts';
import { SECTIONS, commandsOf, typeOn, type Command } from './typed-guide.ts';

const skipReason = whyNoMachines();
const skipNote = skipReason === null ? '' : ` (skipped: ${skipReason})`;

/** The folder that the machines see at /srv/shared. */
let shared: string;
let packageName: string;
let lab: Lab;
/** The machines at 192.0.2.11 to 192.0.2.14. The last one keeps the copy, and runs the clients. */
let [m1, m2, m3, outside] = [] as unknown as [Machine, Machine, Machine, Machine];

const type = (commands: readonly Command[]): Promise<string> => typeOn(lab, packageName, commands);

const plainPortOf = ({ address }: Machine): string => `${address}:6666`;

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
    packageName = await shareProgram(shared);
  });

  describe('from the installation to three machines', () => {
    useMachines(4);
    /** The names and checksums of the files that the single node has stored. */
    let files: string;
    let services: OutsideServices;

    beforeAll(async () => {
      services = await OutsideServices.start(lab, shared, m1.address);
    });
    afterAll(() => services.remove());

    it('installs a node that requires invitations, and has an administrator', async () => {
      await type(commandsOf(SECTIONS.install));
      const code = /#invitation=(\w+)/.exec(await type(commandsOf(SECTIONS.single)))?.[1];
      await m1.run(chatLine(`register|${code}|ann|a long password`));

      const signUp = await m1.attempt(chatLine('1|eve|a long password'));
      expect(signUp).toEqual({ code: 1, output: expect.stringContaining('invitation') });
      await until('ann is an administrator', async () =>
        (await m1.run('conclave users show ann')).includes('role=administrator'),
      );
    });

    it('doctor lists the copy of the backups until a nightly run has seen its receipt', async () => {
      // The test's clients sign up without an invitation.
      await m1.run('conclave users registration open');
      files = await outside.run(client('files.mjs', 'send', OVER_TLS));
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

      // The chatter knows only the chat's name. It exits if a send fails.
      const chatter = outside.start(client('chatter.mjs', 'chat', OVER_TLS));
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

      await pointNameAt(FLOATING_ADDRESS, lab.machines);
      await type(commandsOf(SECTIONS.addAddress));
      await m1.remove();

      // The chatter's last message must pass through the new nodes. Its last line reports what arrived.
      const report = (await chatter.succeed()).split('\n').at(-1) ?? '';
      const { sent, arrived } = JSON.parse(report) as { sent: number; arrived: readonly number[] };
      expect(arrived).toEqual(Array.from({ length: sent }, (_, number) => number));
      expect(await outside.run(client('files.mjs', 'read', OVER_TLS))).toBe(files);
    });

    it('the new machines make nightly backups too', async () => {
      for (const machine of [m2, m3])
        expect(await machine.run('systemctl is-active conclave-backup.timer')).toBe('active');
    });

    it('restores the copy on a new machine, with its files', async () => {
      await type(commandsOf(SECTIONS.restore));
      expect(await outside.run(client('files.mjs', 'read', plainPortOf(outside)))).toBe(files);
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
      files = await m2.run(client('files.mjs', 'send', plainPortOf(m2)));
    });

    it('returns to one node with everything that the two had acknowledged', async () => {
      await m2.remove();
      await until('the chat is down', async () => (await statusOn(m1)).startsWith('down'));

      await type(commandsOf(SECTIONS.recover));

      expect(await statusOn(m1)).toMatch(/^ok: leader n1/);
      expect(await m1.run(client('files.mjs', 'read', plainPortOf(m1)))).toBe(files);
    });
  });
});
