/* On a real node, every way to remove a user revokes the invitation with which that user signed up. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const PASSWORD = 'correct horse battery';

let cluster: RealCluster;

/** Sends a line as this user, and returns the reply. */
async function askAs(name: string, line: string): Promise<string> {
  const connection = await cluster.connect('n1');
  await connection.askAll(`0|${name}123|${PASSWORD}`);
  return (await connection.askAll(line)).join('\n');
}

/** Signs a user up with a new invitation that has uses left. */
async function invitedUser(): Promise<{
  readonly name: string;
  readonly number: number;
  readonly secret: string;
}> {
  const reply = await sendAdminRequest(
    formatAddress(cluster.node('n1').http),
    { method: 'POST', path: '/invitations', body: { uses: 20 } },
    operatorCredentials({ config: cluster.config.file }),
  );
  const { count: number, secret } = Object(reply);
  const name = `lee${number}`;
  expect(await (await cluster.connect('n1')).ask(`register|${secret}|${name}|${PASSWORD}`)).toContain(
    'Success',
  );
  return { name, number, secret };
}

/** Whether the code still creates an account. The name is taken, so this creates none. */
async function isValid(secret: string): Promise<boolean> {
  const reply = await (await cluster.connect('n1')).ask(`register|${secret}|ann|${PASSWORD}`);
  return reply.includes('already exists');
}

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await (await cluster.connect('n1')).ask(`1|ann|${PASSWORD}`);
  await conclave(cluster, 'users', 'grant-admin', 'ann');
}, 180_000);
afterAll(() => cluster?.remove());

describe('the invitation that a user signed up with', () => {
  it.each(['users ban NAME', 'users delete NAME', 'users delete NAME --with-messages', 'admin|ban|NAME|'])(
    'is revoked by %s, whose reply says so once',
    async (command) => {
      const { name, number, secret } = await invitedUser();
      expect(await isValid(secret)).toBe(true);

      const line = command.replace('NAME', name);
      const reply = await (line.startsWith('admin')
        ? askAs('ann', line)
        : conclave(cluster, ...line.split(' ')));
      expect(reply.toLowerCase().match(/\w+ invitation \d+/g)).toEqual([`revoked invitation ${number}`]);
      expect(await isValid(secret)).toBe(false);
    },
  );

  it('is only named by a dry run', async () => {
    const { name, number, secret } = await invitedUser();
    expect(await conclave(cluster, 'users', 'delete', name, '--dry-run')).toContain(
      `Would revoke invitation ${number}`,
    );
    expect(await isValid(secret)).toBe(true);
  });

  it('is revoked after the user has deleted the account', async () => {
    const { name, number, secret } = await invitedUser();
    const listed = () => conclave(cluster, 'invitations', 'list');
    expect(await listed()).toMatch(new RegExp(`^ *${number}\\b`, 'm'));

    await askAs(name, `5|${name}123`);
    await until(
      'the invitation is revoked',
      async () => !new RegExp(`^ *${number}\\b`, 'm').test(await listed()),
    );
    expect(await isValid(secret)).toBe(false);
  });
});
