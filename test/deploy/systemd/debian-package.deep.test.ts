/*
 * Builds the Debian package and operates it as an administrator would, on four test machines that each run a
 * real systemd (a `Lab`). The tests run in order, from installation to the replacement of a machine.
 * `machine.run` runs a shell command that must succeed. `machine.attempt` returns the exit code and output.
 *
 * The nodes must survive kills, reboots and an upgrade.
 */

import { cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MemberStatus, NodeStatus } from '../../../src/status/node-status.ts';
import { PERMIT_MS } from '../../../src/transport/http/admin/restart-routes.ts';
import { until } from '../../support/until.ts';
import { skipRestAfterFailure } from '../steps.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { copyPackage } from './debian-package.ts';
import { Child, Lab, hasProgram, whyNoMachines, type Machine } from './machines.ts';

const skipReason = whyNoMachines();
if (skipReason !== null) process.stderr.write(`Skipping the test under a real systemd: ${skipReason}.\n`);

/** The start of a command. Append `/current.deb` or `/next.deb`. */
const INSTALL = 'apt-get install -y --allow-downgrades /srv/shared';
const TLS = '/etc/conclave/tls';
const BACKUPS = '/var/backups/conclave';

let folder: string;
let lab: Lab | undefined;
/** The machines of n1, n2 and n3, and a spare one that runs the clients. */
let [m1, m2, m3, spare] = [] as unknown as [Machine, Machine, Machine, Machine];
let chatCount = 0;

/** Fills the shared folder. next.deb has the same files as current.deb, and a later version. */
async function build(shared: string): Promise<void> {
  renameSync(join(shared, await copyPackage(shared)), join(shared, 'current.deb'));

  // In the script, `$0` is the shared folder. The later version is the current one with ".1" appended.
  const script = `dpkg-deb --raw-extract "$0/current.deb" next
    sed -i 's/^Version: .*/&.1/' next/DEBIAN/control
    dpkg-deb -Zzstd -z1 --build next "$0/next.deb"`;
  await new Child('sh', ['-ec', script, shared], process.env, folder).succeed();

  cpSync(new URL('../../../deploy/debian/repository.sh', import.meta.url), join(shared, 'repository.sh'));
  cpSync(new URL('chatter.mjs', import.meta.url), join(shared, 'chatter.mjs'));
}

/** A shell script that creates a self-signed certificate for this address. It starts with a line break. */
const certificateFor = (address: string): string => `
  mkdir -p ${TLS}
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=chat -addext subjectAltName=IP:${address} -keyout ${TLS}/key.pem -out ${TLS}/cert.pem
  chown -R conclave ${TLS}`;

/** Returns a property of the node's systemd unit, such as `MainPID`. */
const unitProperty = (machine: Machine, node: string, name: string): Promise<string> =>
  machine.run(`systemctl show --value --property=${name} conclave@${node}`);

/** Returns whether the timer of the nightly backup is enabled and running, such as `enabled active`. */
const timerState = (machine: Machine): Promise<string> =>
  machine.run(
    'echo $(systemctl is-enabled conclave-backup.timer) $(systemctl is-active conclave-backup.timer)',
  );

const untilLogged = (machine: Machine, options: string, text: string): Promise<boolean> =>
  until(`the journal has "${text}"`, async () =>
    (await machine.run(`journalctl -o cat ${options}`)).includes(text),
  );

/**
 * A shell command that fetches /status. It starts no program first, so the node gets no extra time to come
 * up.
 */
const statusCommand = ({ address }: Machine): string =>
  `exec 3<> /dev/tcp/${address}/8001; printf 'GET /status HTTP/1.1\\r\\nConnection: close\\r\\nHost: ${address}:8001\\r\\n\\r\\n' >&3; tail -n 1 <&3`;
const statusOf = async (machine: Machine): Promise<NodeStatus> =>
  JSON.parse(await machine.run(statusCommand(machine))) as NodeStatus;

/** Counts the nodes whose /readyz succeeds. That starts no Node.js, so it is cheap enough for polling. */
async function readyCount(): Promise<number> {
  const { output } = await m1.attempt(`
    for address in ${[m1, m2, m3, spare].map(({ address }) => address).join(' ')}; do
      { printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3; read -r -t 5 line <&3 && echo "$line"; } 3<> /dev/tcp/$address/8001 || true
    done`);
  return output.match(/^HTTP\S+ 200 /gm)?.length ?? 0;
}

const untilFaultTolerant = (): Promise<boolean> =>
  until(
    'the cluster can lose a node',
    async () =>
      (await readyCount()) >= 3 && (await m1.attempt('conclave status')).output.includes('can lose 1 more'),
  );

const nodeMachines = (): readonly (readonly [Machine, string])[] => [
  [m1, 'n1'],
  [m2, 'n2'],
  [m3, 'n3'],
];

const leader = (): Promise<readonly [Machine, string]> =>
  until('there is a leader', async () => {
    const { leader } = await statusOf(m1);
    return nodeMachines().find(([, node]) => node === leader);
  });

/** Checks that every message sent before, during and after the action arrives once and in order. */
async function whileChatting(action: () => Promise<unknown>): Promise<void> {
  // Beside TLS, the plain ports serve only the cluster's machines. Each has a self-signed certificate.
  const certificates = await Promise.all([m1, m2, m3, spare].map((it) => it.run(`cat ${TLS}/cert.pem`)));
  await spare.run(`echo '${certificates.join('\n')}' > /root/trusted.pem`);

  const nodes = nodeMachines().map(([{ address }]) => `tls://${address}:6696`);
  const chatter = spare.start(
    `env NODE_EXTRA_CA_CERTS=/root/trusted.pem /usr/lib/conclave/node /srv/shared/chatter.mjs /usr/lib/conclave/dist/client/index.js chat${++chatCount} ${nodes.join(' ')}`,
  );

  await chatter.untilPrinted('sending');
  await action();
  await untilFaultTolerant();

  // The chatter sends numbered messages until its input ends. Its last line reports which ones arrived.
  const report = (await chatter.succeed()).split('\n').at(-1) ?? '';
  const { sent, arrived } = JSON.parse(report) as { sent: number; arrived: readonly number[] };
  expect(arrived).toEqual(Array.from({ length: sent }, (_, number) => number));
}

describe.runIf(skipReason === null)(
  `the Debian package under systemd${skipReason === null ? '' : ` (skipped: ${skipReason})`}`,
  () => {
    beforeAll(async () => {
      folder = temporaryFolder();
      const shared = join(folder, 'shared');
      mkdirSync(shared);
      await build(shared);
      lab = new Lab();
      await lab.boot(4, shared);
      [m1, m2, m3, spare] = lab.machines as [Machine, Machine, Machine, Machine];
      await lab.allowSshLogins(shared);
    });

    skipRestAfterFailure(() => lab?.printJournals());

    afterAll(async () => {
      await lab?.remove();
    });

    const init = (): string =>
      `conclave init --start --invite-only --cert ${TLS}/cert.pem --key ${TLS}/key.pem ${m1.address} ${m2.address} ${m3.address}`;
    const install = (machine: Machine): Promise<string> =>
      machine.run(`${INSTALL}/current.deb${certificateFor(machine.address)}`);

    it('init --start creates nothing if a machine lacks the package or already has a secret', async () => {
      await Promise.all([m1, m2, spare].map(install));
      expect((await m1.attempt(init())).output).toContain(`Conclave is not installed on ${m3.address}`);

      await install(m3);
      await m3.run('touch /etc/conclave/cluster.secret.json');
      expect((await m1.attempt(init())).output).toContain(
        `cluster.secret.json already exists on ${m3.address}`,
      );
      await m3.run('rm /etc/conclave/cluster.secret.json');

      // m1 has only the certificate's folder, and no configuration or secret.
      expect(await m1.run('ls /etc/conclave')).toBe('tls');
    });

    it("init --start starts three nodes that run as their own user, with the package's Node.js", async () => {
      expect(await m1.run(init())).toMatch(/can lose 1 more.*https:\S+#invitation=/s);
      expect(await m2.run('conclave users registration')).toBe('registration=invited');
      // The clients of later tests sign up without an invitation.
      await m1.run('conclave users registration open');

      for (const [machine, node] of nodeMachines()) {
        const process = `/proc/${await unitProperty(machine, node, 'MainPID')}`;
        expect(await machine.run(`stat -c %U ${process}; readlink ${process}/exe`)).toBe(
          'conclave\n/usr/lib/conclave/node',
        );
        expect(await machine.run('stat -c "%U %a" /etc/conclave/cluster.secret.json')).toBe('conclave 600');
      }
    });

    it('init --start has turned on nightly backups, and doctor says that they are not copied', async () => {
      for (const [machine] of nodeMachines()) expect(await timerState(machine)).toBe('enabled active');
      expect(await m1.run(`conclave backup --verify ${BACKUPS}/*.backup`)).toContain('is complete');
      expect((await m1.attempt('conclave doctor')).output).toContain('Backups are not copied');
    });

    it('a nightly backup is skipped without its disk or the reserve, and doctor names that machine', async () => {
      const backUp = async (): Promise<number | null> =>
        (await m1.attempt('systemctl start conclave-backup')).code;
      const doctor = async (): Promise<string> => (await m2.attempt('conclave doctor')).output;

      await m1.run('mkdir /srv/disk; echo BACKUP_FOLDER=/srv/disk/conclave > /etc/conclave/backup.env');
      expect(await backUp()).toBe(1);
      await untilLogged(m1, '-t conclave-backup', '/srv/disk/conclave is missing');

      // The disk has exactly the reserve, so not one byte may be written.
      await m1.run(
        'mount -t tmpfs -o size=512m none /srv/disk; install -d -o conclave -m 700 /srv/disk/conclave',
      );
      expect(await backUp()).toBe(1);
      expect(await m1.run('ls /srv/disk/conclave')).toBe('');
      expect(await doctor()).toContain('n1: the nightly backup was skipped, because it would have used');

      // The other machines end their warning in the guide's second way.
      await m1.run('mount -o remount,size=600m /srv/disk');
      const declareCopies = `echo BACKUP_OPTIONS=--copied-elsewhere >> /etc/conclave/backup.env
        systemctl start conclave-backup`;
      const [code] = await Promise.all([backUp(), m2.run(declareCopies), m3.run(declareCopies)]);
      expect(code).toBe(0);
      expect((await doctor()).split('\n').filter((line) => line.includes('nightly'))).toEqual([
        'Conclave cannot check your copies of the nightly backups.',
      ]);
    });

    it('the timer makes up for a nightly backup that its machine has missed', async () => {
      const count = async (): Promise<number> => Number(await m3.run(`ls ${BACKUPS}/*.backup | wc -l`));
      const before = await count();

      // The stamp holds the time of the last run. The drop-in removes the delay of up to two hours.
      const dropIn = '/run/systemd/system/conclave-backup.timer.d';
      await m3.run(`systemctl stop conclave-backup.timer
        touch -d '2 days ago' /var/lib/systemd/timers/stamp-conclave-backup.timer
        mkdir ${dropIn}; printf '[Timer]\\nRandomizedDelaySec=0\\nAccuracySec=1ms\\n' > ${dropIn}/now.conf
        systemctl daemon-reload; systemctl start conclave-backup.timer`);
      await until('the timer has made a backup', async () => (await count()) > before);
    });

    it('a switch from npm offers nightly backups, and leaves them off', async () => {
      // Runs the package's script as dpkg does. The policy keeps it from restarting the node.
      const upgradeFrom = (version: string): Promise<string> =>
        m3.run(`/var/lib/dpkg/info/conclave.postinst configure ${version}`);
      await m3.run(`systemctl disable --now conclave-backup.timer
        printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d`);

      expect(await upgradeFrom('')).toContain('systemctl enable --now conclave-backup.timer');
      expect(await upgradeFrom('1.2.0+node24.1.0')).toBe('');
      expect(await timerState(m3)).toBe('disabled inactive');
      await m3.run('rm /usr/sbin/policy-rc.d');
    });

    it('systemctl restart returns only when the node votes again', async () => {
      const before = await statusOf(m2);
      const after = JSON.parse(
        await m2.run(`systemctl restart conclave@n2; ${statusCommand(m2)}`),
      ) as NodeStatus;
      expect(after.standing).toBe('voting');
      // A node's incarnation number grows with each start.
      expect(after.incarnation).toBeGreaterThan(before.incarnation ?? 0);
    });

    it('systemctl restart fails if the secret is unreadable, and systemd does not retry', async () => {
      await m2.run('chown root /etc/conclave/cluster.secret.json');
      expect((await m2.attempt('systemctl restart conclave@n2')).code).toBe(1);
      await until(
        'the unit has failed',
        async () => (await unitProperty(m2, 'n2', 'ActiveState')) === 'failed',
      );
      // Conclave exits with 2 if something must change first, so a retry would be useless.
      expect(await unitProperty(m2, 'n2', 'ExecMainStatus')).toBe('2');
      await untilLogged(m2, '-p err', 'conclave: /etc/conclave/cluster.secret.json');
      await m2.run('chown conclave /etc/conclave/cluster.secret.json');
    });

    // The previous test has left n2 down. systemd's `InvocationID` changes with each start of a unit.
    it('conclave restart leaves a node running while another one is down', async () => {
      const before = await unitProperty(m1, 'n1', 'InvocationID');
      const { code, output } = await m1.attempt('conclave restart --wait 1');
      expect([code, output]).toEqual([
        1,
        expect.stringContaining('n1 was not restarted. The cluster needs it'),
      ]);
      expect(await unitProperty(m1, 'n1', 'InvocationID')).toBe(before);
    });

    it('systemctl start fails if a port is in use, and systemd retries until it is free', async () => {
      // Another unit takes n2's port for clients with TLS.
      await m2.run(`systemd-run --unit=squatter --socket-property=ListenStream=${m2.address}:6696 true`);
      expect((await m2.attempt('systemctl start conclave@n2')).code).toBe(1);
      await m2.run('systemctl stop squatter.socket');
      await untilFaultTolerant();
    });

    it('restarts a killed leader without losing a message', () =>
      whileChatting(async () => {
        const [machine, node] = await leader();
        const before = await unitProperty(machine, node, 'InvocationID');
        await machine.run(`systemctl kill --kill-whom=main --signal=KILL conclave@${node}`);
        await until(
          'systemd has restarted it',
          async () => ![before, ''].includes(await unitProperty(machine, node, 'InvocationID')),
        );
      }));

    it("loses no message when the leader's machine reboots", () =>
      whileChatting(async () => (await leader())[0].reboot()));

    it('the watchdog gets keep-alives, and restarts a frozen node', async () => {
      const dropIn = '/etc/systemd/system/conclave@n3.service.d';
      const restart = 'systemctl daemon-reload; systemctl restart conclave@n3';
      const lastKeepAlive = (): Promise<string> => unitProperty(m3, 'n3', 'WatchdogTimestampMonotonic');

      await until('n3 is active', async () => (await unitProperty(m3, 'n3', 'ActiveState')) === 'active');
      const [invocation, first] = [await unitProperty(m3, 'n3', 'InvocationID'), await lastKeepAlive()];
      await until('a keep-alive arrives', async () => (await lastKeepAlive()) !== first);
      expect(await unitProperty(m3, 'n3', 'InvocationID')).toBe(invocation);

      // Shortens the watchdog's timeout to 3 s, and freezes the node.
      await m3.run(
        `mkdir ${dropIn}; printf '[Service]\\nWatchdogSec=3\\n' > ${dropIn}/short.conf; ${restart}`,
      );
      // On a busy machine, so short a timeout may have expired already.
      await m3.attempt('systemctl kill --kill-whom=main --signal=STOP conclave@n3');

      await untilLogged(m3, '', 'conclave@n3.service: Watchdog timeout');
      // The signal may then have stopped its successor, which has no watchdog before it is ready.
      await m3.attempt('systemctl kill --kill-whom=main --signal=CONT conclave@n3');
      await untilFaultTolerant();
      await m3.run(`rm -r ${dropIn}; ${restart}`);
    });

    it('upgrading three machines at once restarts one node at a time and loses no message', async () => {
      await untilFaultTolerant();
      /** The number of leadership transfers so far. Each starts a new term without an election timeout. */
      const transfers = async (): Promise<number> => {
        const logs = await Promise.all(
          nodeMachines().map(([machine]) => machine.run('journalctl --sync; journalctl -o cat -t conclave')),
        );
        return logs.join('').split('POST /transfer').length - 1;
      };
      const [termBefore, transfersBefore] = [(await statusOf(m1)).term, await transfers()];
      await whileChatting(() =>
        Promise.all(nodeMachines().map(([machine]) => machine.run(`${INSTALL}/next.deb`))),
      );

      // Each node's downtime as [stopped, started], in microseconds.
      const downtimes: (readonly [number, number])[] = [];
      for (const [machine, node] of nodeMachines()) {
        // The old process would run a deleted file.
        expect(await machine.run(`readlink /proc/${await unitProperty(machine, node, 'MainPID')}/exe`)).toBe(
          '/usr/lib/conclave/node',
        );
        const at = async (name: string): Promise<number> =>
          Number(await unitProperty(machine, node, `${name}TimestampMonotonic`));
        downtimes.push([await at('ActiveExit'), await at('ActiveEnter')]);
      }

      downtimes.sort(([a], [b]) => a - b);
      const overlaps = downtimes.filter(([from], index) => from < (downtimes[index - 1]?.[1] ?? 0));

      // The leader lets one node restart at a time by granting a permit, which ends with its term or after
      // `PERMIT_MS`. So downtimes may overlap if a busy machine caused an election or a very slow restart.
      const elections = (await statusOf(m1)).term - termBefore - ((await transfers()) - transfersBefore);
      const hasOutlastedPermit = downtimes.some(([from, to]) => to - from > (PERMIT_MS * 1_000) / 2);
      if (elections <= 0 && !hasOutlastedPermit) expect(overlaps).toEqual([]);
    });

    it('an upgrade starts a node that has failed', async () => {
      await m2.attempt('chown root /etc/conclave/cluster.secret.json; systemctl restart conclave@n2');
      await until(
        'the unit has failed',
        async () => (await unitProperty(m2, 'n2', 'ActiveState')) === 'failed',
      );
      await m2.run(
        // Runs the package's script as dpkg does after an upgrade from 0.5.3.
        'chown conclave /etc/conclave/cluster.secret.json; /var/lib/dpkg/info/conclave.postinst configure 0.5.3',
      );
      expect(await unitProperty(m2, 'n2', 'ActiveState')).toBe('active');
    });

    it('apt remove stops the node and keeps its data, and installing again starts it', async () => {
      const folderOf = async (): Promise<string | undefined> =>
        (await statusOf(m2)).members.find(({ id }) => id === 'n2')?.folderId;
      const before = await folderOf();

      await m2.run('apt-get remove -y conclave; test -d /var/lib/conclave/n2');
      expect(await unitProperty(m2, 'n2', 'MainPID')).toBe('0');
      expect(await timerState(m2)).toMatch(/inactive$/);

      await m2.run(`${INSTALL}/current.deb`);
      expect(await timerState(m2)).toBe('enabled active');
      expect(await unitProperty(m2, 'n2', 'ActiveState')).toBe('active');
      expect(await folderOf()).toBe(before);
    });

    it('apt purge deletes all but the backups, and join restores the empty machine under its old ID', async () => {
      expect(await m2.run('apt-get purge -y conclave')).toContain(`The backups in ${BACKUPS} were kept`);
      await m2.run(`ls ${BACKUPS}/*.backup`);
      expect(
        await m2.run(
          'find /etc/conclave /var/lib/conclave /usr/lib/conclave /etc/systemd/system -path "*conclave*" 2> /dev/null || true',
        ),
      ).toBe('');

      await install(m2);
      await whileChatting(async () =>
        expect(await m2.run(`conclave join ${m1.address} --replace n2`)).toContain('n2 is a voter'),
      );
      expect(await timerState(m2)).toBe('enabled active');
    });

    const replaceN3 = (): string => `conclave join ${m1.address} --replace n3`;
    const members = async (): Promise<readonly string[]> =>
      (JSON.parse(await m1.run('conclave members --json')) as MemberStatus[])
        .map(({ id, role }) => `${id} ${role}`)
        .toSorted();

    it("join changes nothing if the certificate is another machine's, or the node cannot start", async () => {
      await spare.run(certificateFor(m3.address));
      expect(await spare.attempt(replaceN3())).toEqual({
        code: 2,
        output: expect.stringContaining(`is for ${m3.address}, not for this machine (${spare.address})`),
      });

      // The certificate is now right, but the node cannot read its key.
      await spare.run(`${certificateFor(spare.address)}; chown root ${TLS}/key.pem`);
      expect(await spare.attempt(replaceN3())).toEqual({
        code: 2,
        output: expect.stringContaining('n4 did not start'),
      });

      // Only the certificate's folder is left: no configuration, no data, and no enabled unit.
      expect(
        await spare.run('ls /etc/conclave; ls /var/lib/conclave; systemctl is-enabled conclave@n4 || true'),
      ).toBe('tls\ndisabled');
      expect(await members()).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
    });

    it('join replaces a dead machine, updates every configuration, and can be repeated', async () => {
      await spare.run(certificateFor(spare.address));
      await whileChatting(async () => {
        await m3.run('systemctl disable --now conclave@n3');
        expect(await spare.run(replaceN3())).toContain('n4 is a voter, and n3 has been removed');
      });
      await until(
        'n1 lists the new members',
        async () => (await members()).join() === 'n1 voter,n2 voter,n4 voter',
      );

      const config = await spare.run('cat /etc/conclave/cluster.config.json');
      expect(config).toContain(`"clientTls": "${spare.address}:6696"`);
      expect(config).not.toContain(m3.address);
      for (const machine of [m1, m2])
        expect(await machine.run('cat /etc/conclave/cluster.config.json')).toBe(config);

      expect(await spare.run(replaceN3())).toContain('n4 is a voter');
    });

    it.runIf(skipReason === null && ['gpg', 'gpg-agent', 'dpkg-scanpackages'].every(hasProgram))(
      'apt upgrades from a signed repository (skipped without gpg and dpkg-dev)',
      async () => {
        await m3.run(`
        apt-get purge -y conclave
        export GNUPGHOME=$(mktemp -d)
        gpg --batch --passphrase '' --quick-generate-key ops@example.com ed25519
        publish() { /srv/shared/repository.sh /srv/apt ops@example.com /srv/shared/$1; }
        publish current.deb
        echo 'deb [signed-by=/srv/apt/conclave.asc] file:/srv/apt ./' > /etc/apt/sources.list
        apt-get update; apt-get install -y conclave
        publish next.deb
        gpgconf --kill gpg-agent
        rm /var/lib/apt/lists/*InRelease
        apt-get update; apt-get upgrade -y`);

        // A version ends with that of the bundled Node.js. The final ".1" marks next.deb.
        expect(await m3.run("dpkg-query --show --showformat '${Version}' conclave")).toMatch(
          /\+node26\.\d+\.\d+\.1$/,
        );
      },
    );
  },
);
