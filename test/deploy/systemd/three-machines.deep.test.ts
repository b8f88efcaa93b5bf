/*
 * Types the commands for three machines in docs/guides/installation.md and https.md on test machines with a
 * real systemd, keepalived and ssh. The tests of each group run in order. No step edits a file of Conclave.
 */

import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { ScratchFolder, slackWith } from '../../import-export/export-fixtures.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { until } from '../../support/until.ts';
import { skipRestAfterFailure } from '../steps.ts';
import { shareProgram } from './debian-package.ts';
import { Lab, whyNoMachines, type Machine } from './machines.ts';
import {
  CHAT_AUTHORITY,
  CHAT_NAME,
  FLOATING_ADDRESS,
  OVER_TLS,
  OutsideServices,
  chatLine,
  client,
  pointNameAt,
} from './outside-services.ts';
import { COMMANDS_BY_HEADING, SECTIONS, commandsOf, scriptFor, typeOn, type Command } from './typed-guide.ts';

const skipReason = whyNoMachines();
const skipNote = skipReason === null ? '' : ` (skipped: ${skipReason})`;

it('the guides have commands in exactly the sections that the tests type', () => {
  const withCommands = [...COMMANDS_BY_HEADING].filter(([, commands]) => commands.length > 0);
  expect(withCommands.map(([heading]) => heading)).toEqual(Object.values(SECTIONS));
});

let shared: string;
let packageName: string;
let lab: Lab;
let services: OutsideServices;
/** `outside` runs the services and the clients. */
let [m1, m2, m3, outside, m5] = [] as unknown as [Machine, Machine, Machine, Machine, Machine];

const type = (commands: readonly Command[]): Promise<string> => typeOn(lab, packageName, commands);
const scriptOf = (heading: string, index = 0): string =>
  scriptFor(commandsOf(heading)[index]!.line, packageName);

const install = (...machines: readonly Machine[]) =>
  Promise.all(machines.map((machine) => machine.run(scriptOf(SECTIONS.install))));

async function holdersAmong(...machines: readonly Machine[]): Promise<readonly Machine[]> {
  const shown = await Promise.all(machines.map((it) => it.run(`ip address show to ${FLOATING_ADDRESS}`)));
  return machines.filter((_machine, index) => shown[index] !== '');
}

/** The status of the page, for a visitor who follows the redirect and verifies the certificate. */
const pageStatus = async (): Promise<string> => {
  const flags = `-sL -m 5 -o /dev/null -w '%{http_code} %{url_effective}' --cacert ${CHAT_AUTHORITY}`;
  return (await outside.attempt(`curl ${flags} http://${CHAT_NAME}/`)).output;
};
const PAGE_OK = `200 https://${CHAT_NAME}/`;

/** Checks that a bot's messages before, during and after the action arrive once and in order. */
async function whileChatting(name: string, action: () => Promise<unknown>): Promise<void> {
  const chatter = outside.start(client('chatter.mjs', name, OVER_TLS));
  await chatter.untilPrinted('sending');
  await action();

  const report = (await chatter.succeed()).split('\n').at(-1) ?? '';
  const { sent, arrived } = JSON.parse(report) as { sent: number; arrived: readonly number[] };
  expect(arrived).toEqual(Array.from({ length: sent }, (_, number) => number));
}

/** Writes the files of the guide's `--cert` and `--key`, and lets clients trust only that certificate. */
function provideCertificate(days: number): void {
  const dates = { startsAtMs: Date.now() - DAY_MS, endsAtMs: Date.now() + days * DAY_MS };
  const { cert, key } = issueCertificate({ name: CHAT_NAME, ...dates });
  writeFileSync(join(shared, 'fullchain.pem'), cert);
  writeFileSync(join(shared, 'privkey.pem'), key);
  writeFileSync(join(shared, 'chat-authority.pem'), cert);
}

function useMachines(count: number): void {
  beforeAll(async () => {
    lab = new Lab();
    await lab.boot(count, shared);
    await lab.allowSshLogins(shared);
    [m1, m2, m3, outside, m5] = lab.machines as [Machine, Machine, Machine, Machine, Machine];
    services = await OutsideServices.start(lab, shared, FLOATING_ADDRESS);
    await install(m1, m2, m3);
  });

  skipRestAfterFailure(() => lab.printJournals());

  afterAll(async () => {
    await services?.remove();
    await lab.remove();
  });
}

describe.runIf(skipReason === null)(`the guide for three machines${skipNote}`, () => {
  beforeAll(async () => {
    shared = temporaryFolder();
    packageName = await shareProgram(shared);
  });

  describe('from the package to a team that chats while a machine is dead', () => {
    useMachines(5);
    let link: string;

    it('init lists what is wrong with DNS, a port and a firewall, and changes nothing', async () => {
      await pointNameAt(m1.address, [m1]);
      await m2.run('systemd-run --unit=squatter --socket-property=ListenStream=443 sleep infinity');
      const endDrop = m3.drop('--protocol tcp --destination-port 7001');

      const { code, output } = await m1.attempt(scriptOf(SECTIONS.create));
      expect(output).toContain(`DNS gives ${m1.address} for ${CHAT_NAME}`);
      expect(output).toContain(`${m2.address}: port 443 is in use`);
      expect(output).toContain(`port 7001 of ${m3.address} does not respond`);
      expect(code).toBe(2);

      await pointNameAt(FLOATING_ADDRESS, [m1]);
      await m2.run('systemctl stop squatter.socket squatter.service');
      endDrop();
      for (const machine of [m1, m2, m3]) expect(await machine.run('ls /etc/conclave')).toBe('');
    });

    it.each([
      ['198.51.100.10', 'no interface has 198.51.100.10 in its subnet'],
      ['192.0.2.14', '192.0.2.14 is in use'],
    ])('init refuses the address %s', async (address, why) => {
      const script = scriptOf(SECTIONS.create).replace(FLOATING_ADDRESS, address);
      expect(await m1.attempt(script)).toEqual({ code: 2, output: expect.stringContaining(why) });
    });

    it.each([
      ['192.0.2.13', '192.0.2.31', /:\n- cannot log in to 192.0.2.31[^\n]*\n$/],
      ['192.0.2.13', 'a.example.com', /192.0.2.11 and a.example.com are the same machine/],
      [':14000/dir', ':14001/dir', /certificate authority is unusable.*ECONNREFUSED/],
      [':14000/dir', ':14000/typo', /certificate authority is unusable.*404/],
      [/--name .* 192.0.2.10/, '--cert a.pem --key b.pem', /a.pem: no such file.*Without --name/],
    ])('init refuses a command in which %s became %s', async (right, wrong, why) => {
      await m1.run(`echo '${m1.address} a.example.com' >> /etc/hosts`);
      const script = scriptOf(SECTIONS.create).replace(right, wrong);
      expect(await m1.attempt(script)).toEqual({ code: 2, output: expect.stringMatching(why) });
      expect(await m1.run('ls /etc/conclave')).toBe('');
    });

    it('init stops if a firewall blocks VRRP, and orders nothing', async () => {
      const ends = [m1, m2, m3].map((machine) => machine.drop('--protocol 112'));
      const result = await m1.attempt(scriptOf(SECTIONS.create));
      for (const end of ends) end();

      expect(result).toEqual({ code: 1, output: expect.stringContaining('Allow VRRP') });
      expect(services.pebble.orderCount).toBe(0);
    });

    it('init names the values with which it can resume', async () => {
      const { output } = await m1.attempt(scriptOf(SECTIONS.create).replace(CHAT_NAME, 'other.example.com'));
      expect(output).toContain(`It has: --name ${CHAT_NAME} --address ${FLOATING_ADDRESS} ${m1.address}`);
    });

    it('init resumes, and names port 80 if the authority cannot reach it', async () => {
      const ends = [m1, m2, m3].map((machine) => machine.reject('--protocol tcp --destination-port 80'));
      const result = await m1.attempt(scriptOf(SECTIONS.create));
      for (const end of ends) end();

      expect(result).toEqual({ code: 1, output: expect.stringContaining('The cause is port 80') });
    });

    it('init resumes again, and prints one link to a page with HTTPS', async () => {
      const printed = await type(commandsOf(SECTIONS.create));
      const links = printed.match(/https:\S+/g) ?? [];
      expect(links).toEqual([expect.stringContaining(`https://${CHAT_NAME}/#invitation=`)]);
      link = links[0]!;

      expect(await pageStatus()).toBe(PAGE_OK);
      expect(await holdersAmong(m1, m2, m3)).toHaveLength(1);
      for (const machine of [m1, m2, m3])
        expect(await machine.run('systemctl is-active conclave-backup.timer')).toBe('active');
    });

    it('the link makes an administrator, and a further init neither prints it nor orders', async () => {
      const ordersBefore = services.pebble.orderCount;
      await m1.run(chatLine(`register|${link.split('=')[1]}|ann|a long password`));
      await until('ann is an administrator', async () =>
        (await m1.run('conclave users show ann')).includes('role=administrator'),
      );

      expect(await type(commandsOf(SECTIONS.create))).not.toContain('#invitation');
      expect(services.pebble.orderCount).toBe(ordersBefore);
    });

    it('doctor finds nothing broken, and lists what is still to set up', async () => {
      // Doctor rightly complains if the test machine's disk, which is in memory, is too small for the files.
      await m1.run('conclave limits filesMB=100');
      await until('nothing is broken', async () => (await m1.attempt('conclave doctor')).code === 0);
      expect(await m2.run('conclave doctor')).toMatch(/^(?=.*No alarm leaves)(?=.*not copied)/s);
    });

    it('moves a team in from Slack, and emails everybody who has not signed in', async () => {
      writeFileSync(join(shared, 'password.txt'), 'the mail password\n', { mode: 0o600 });
      copyFileSync(await new ScratchFolder().zip('slack.zip', slackWith({})), join(shared, 'slack.zip'));

      await type(commandsOf(SECTIONS.email));

      // An import writes to the current folder, and the shared one is read-only.
      await m1.run('cp /srv/shared/slack.zip /root');
      await type(commandsOf(SECTIONS.moveIn).map((it) => ({ ...it, line: `cd /root && ${it.line}` })));
      expect(services.mailServer.stdout.match(/^email for .*/gm)).toEqual(['email for ben@example.org']);
      expect(services.mailServer.stdout).toContain(`https://${CHAT_NAME}/#password`);
    });

    it('chats over HTTPS while the machine with the address is dead', async () => {
      // The test's bots sign up without an invitation.
      await m1.run('conclave users registration open');
      const [holder] = await holdersAmong(m1, m2, m3);

      await whileChatting('power-cut', () => holder!.remove());
      expect(await pageStatus()).toBe(PAGE_OK);

      [m1, m2] = [m1, m2, m3].filter((machine) => machine !== holder) as [Machine, Machine];
      m3 = holder!;
    });

    it('join gives a new machine the certificate and keepalived, and moves no address', async () => {
      const deadId = `n${m3.address.at(-1)}`;
      const [holder] = await holdersAmong(m1, m2);
      const ordersBefore = services.pebble.orderCount;

      await install(m5);
      await m5.run(`conclave join ${m1.address} --replace ${deadId}`);
      for (const machine of [m1, m2])
        await until('its peers are current', async () => {
          const file = await machine.run('cat /run/conclave-address/keepalived.conf');
          return file.includes(m5.address) && !file.includes(m3.address);
        });
      await until('it stands by', async () =>
        (await m5.run('journalctl -o cat -u "conclave-address@*"')).includes('Entering BACKUP'),
      );
      expect(await holdersAmong(m1, m2, m5)).toEqual([holder]);

      await Promise.all([m1, m2].map((machine) => machine.run('systemctl stop "conclave-address@*"')));
      await until('the new machine serves', async () => (await pageStatus()) === PAGE_OK);
      expect(await holdersAmong(m1, m2, m5)).toEqual([m5]);
      expect(services.pebble.orderCount).toBe(ordersBefore);
    });

    it('serves again after a reboot, without a command', async () => {
      await m5.reboot();
      await until('it serves', async () => (await pageStatus()) === PAGE_OK);
    });

    it('takes the last steps of the guide, and apt remove frees the address', async () => {
      const lastSteps = [...commandsOf(SECTIONS.push), ...commandsOf(SECTIONS.protect)];
      await type(lastSteps.map((command) => ({ ...command, address: m5.address })));

      await m5.run('apt remove -y conclave');
      expect(await holdersAmong(m5)).toEqual([]);
    });
  });

  describe('on a private network', () => {
    useMachines(4);

    it('init gives every machine the certificate that only the first has', async () => {
      provideCertificate(30);
      await type(commandsOf(SECTIONS.privateNetwork).slice(0, 1));
      expect(await pageStatus()).toBe(PAGE_OK);
    });

    it('one command replaces it by one that expires sooner, also on a node that is down', async () => {
      await m3.run('systemctl stop conclave@n3');
      provideCertificate(20);
      await until('the others have a leader', async () => (await m1.attempt('conclave status')).code === 0);
      expect(await type(commandsOf(SECTIONS.privateNetwork).slice(1))).toContain('n3 is down');

      await m3.run('systemctl start conclave@n3');
      for (const { address } of [m1, m2, m3]) {
        const curl = `curl -fs --cacert ${CHAT_AUTHORITY} --resolve ${CHAT_NAME}:443:${address}`;
        const isServed = async () =>
          (await outside.attempt(`${curl} https://${CHAT_NAME}/healthz`)).code === 0;
        await until(`${address} has it`, isServed);
      }
      expect(services.pebble.orderCount).toBe(0);
    });
  });

  describe('from a balancer to a floating address', () => {
    useMachines(4);

    it('init --proxy trusts the subnet, and opens no port for TLS', async () => {
      expect(await type(commandsOf(SECTIONS.cloud))).toContain(`https://${CHAT_NAME}/#invitation=`);
      expect(await m2.run('conclave settings')).toMatch(
        /^publicUrl=https:\/\/chat.example.com$.*^strangers.httpProxies=10.0.1.0\/24$/ms,
      );
      expect(
        await m1.run('ss -Hltn sport = :443; systemctl list-units --no-legend "conclave-address*"'),
      ).toBe('');
    });

    it('https asks before it ends a URL', async () => {
      const script = scriptOf(SECTIONS.existing).replace(CHAT_NAME, 'other.example.com');
      const output = expect.stringMatching(/replaces https:\/\/chat.example.com.*--yes/);
      expect(await m1.attempt(script)).toEqual({ code: 2, output });
    });

    it('https returns the cluster to how it was if it gets no certificate', async () => {
      const stateOf = (machine: Machine): Promise<string> =>
        machine.run('cat /etc/conclave/cluster.config.json; conclave settings; ss -Hltn sport = :443');
      const before = await Promise.all([m1, m2, m3].map(stateOf));

      await services.pebble.setDns(CHAT_NAME, 'failing');
      const result = await m1.attempt(scriptOf(SECTIONS.existing));
      await services.pebble.setDns(CHAT_NAME, 'working');

      expect(result).toEqual({ code: 1, output: expect.stringMatching(/cause is DNS.*runs as before/s) });
      expect(await Promise.all([m1, m2, m3].map(stateOf))).toEqual(before);
      expect(await holdersAmong(m1, m2, m3)).toEqual([]);
    });

    it('https gives the running cluster HTTPS with failover, and keeps its messages and comments', async () => {
      await m1.run('conclave users registration open');
      await m1.run(`printf '1|ann|a long password\\n3|ann|from before\\n' | conclave chat`);
      await m2.run('echo "// Rack 4" >> /etc/conclave/cluster.config.json');

      expect(await type(commandsOf(SECTIONS.existing))).toContain(`Move bots to ${OVER_TLS}`);
      const history = chatLine('0|ann123|a long password\nsearch|before');
      expect(await m3.run(history)).toContain('from before');

      const files = await outside.run(client('files.mjs', 'send', OVER_TLS));
      expect(await outside.run(client('files.mjs', 'read', OVER_TLS))).toBe(files);
      expect(await m2.run('cat /etc/conclave/cluster.config.json')).toContain('// Rack 4');

      // On a busy test machine, the nodes rightly warn that they have had no processor for a second.
      const lines = (await m1.run('conclave status')).split('\n');
      expect(lines.filter((line) => line.includes('warning') && !line.includes('process froze'))).toEqual([]);
    });

    it('https restarts no node the second time', async () => {
      expect(await type(commandsOf(SECTIONS.existing))).not.toContain('restart');
    });

    it('https keeps the old name if the new one gets no certificate', async () => {
      await m1.run(`echo '${FLOATING_ADDRESS} other.example.com' >> /etc/hosts`);
      await services.pebble.setDns('other.example.com', 'failing');

      const { output } = await m1.attempt('conclave https --name other.example.com --yes');
      expect(output).toContain('runs as before');
      await until('the page is served', async () => (await pageStatus()) === PAGE_OK);
    });

    it('an upgrade of the package on every machine loses no message', async () => {
      await whileChatting('upgrade', async () => {
        for (const machine of [m1, m2, m3])
          await machine.run(`apt install --reinstall -y /srv/shared/${packageName}`);
      });
      await until('the page is served', async () => (await pageStatus()) === PAGE_OK);
    });
  });
});
