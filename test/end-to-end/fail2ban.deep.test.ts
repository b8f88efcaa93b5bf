/* Runs `fail2ban-regex` on a node's log, with the filter from docs/reference/limits.md. */

import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { usrFolderOf } from '../support/extracted-package.ts';
import { RawClient } from '../support/raw-client.ts';
import { RealCluster } from '../support/real-cluster.ts';

const usr = usrFolderOf('fail2ban-regex');
if (usr === null) console.warn('No fail2ban-regex: its test is left out.');

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
const [example = ''] = /^ {4}\[Definition\]\n(?: {4}.+\n)+/m.exec(read('docs/reference/limits.md')) ?? [];
const FILTER = example.replaceAll(/^ {4}/gm, '');

/** Text that would match the filter if a node logged it unescaped. */
const FORGED = '"time":1700000000000,"event":"login-failed","address":"203.0.113.9"';

describe("the manual's fail2ban filter", () => {
  it.runIf(usr !== null)('matches only failed logins, with their own address and time', async () => {
    // A trusted proxy can give each client another address.
    const cluster = await RealCluster.launch({ nodes: 1, strangers: { trustedProxies: ['127.0.0.99'] } });
    onTestFinished(() => cluster.remove());
    const send = async (address: string, line: string): Promise<string> => {
      const client = new RawClient(cluster.node('n1').client, '127.0.0.99');
      onTestFinished(() => client.destroy());
      const route = isIPv6(address) ? `TCP6 ${address} 2001:db8::1` : `TCP4 ${address} 192.0.2.1`;
      client.write(`PROXY ${route} 50000 6666\r\n${line}\n`);
      return cluster.untilLogged('n1', `"address":"${address}"`);
    };

    expect(await send('192.0.2.2', '1|ann|secret of ann')).toContain('"event":"login"');
    const expected: unknown[] = [];
    for (const [address, line] of [
      ['192.0.2.3', '0|ann123|guess'],
      ['192.0.2.4', '0|nobody123|guess'],
      ['192.0.2.5', `0|${FORGED}|guess`],
      ['192.0.2.6', `0|ann123|${FORGED}`],
      ['2001:db8::7', '0|ann123|guess'],
    ] as const) {
      const { time } = JSON.parse(await send(address, line));
      expected.push([address, time / 1000]);
    }

    const [log, filter] = [join(cluster.folder, 'node.log'), join(cluster.folder, 'conclave.conf')];
    writeFileSync(log, `${cluster.linesOf('n1').join('\n')}\n`);
    writeFileSync(filter, FILTER);
    const output = execFileSync('fail2ban-regex', ['--usedns=no', '--out=["<ip>",<time>]', log, filter], {
      encoding: 'utf8',
      env: { ...process.env, PYTHONPATH: `${usr}/lib/python3/dist-packages` },
    });
    const matches = output.trim().split('\n');
    expect(matches.map((match) => JSON.parse(match))).toEqual(expected);
  });

  it("selects the service's entries in the journal", () => {
    const [, identifier] = /^SyslogIdentifier=(.+)$/m.exec(read('deploy/conclave@.service')) ?? [];
    expect(FILTER.split('\n')).toContain(`journalmatch = SYSLOG_IDENTIFIER=${identifier}`);
  });
});
