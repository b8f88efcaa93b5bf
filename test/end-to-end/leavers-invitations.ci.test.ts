/* Every way to remove a user names the invitations with which that user could sign up again. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';

const PASSWORD = 'correct horse battery';

let cluster: RealCluster;

/** Sends a line as this user, and returns the reply. */
async function askAs(name: string, line: string): Promise<string> {
  const connection = await cluster.connect('n1');
  await connection.askAll(`0|${name}123|${PASSWORD}`);
  return (await connection.askAll(line)).join('\n');
}

/** Signs a user up with a new invitation that has uses left. */
async function invitedUser(
  to = '',
  guest?: string,
): Promise<{ readonly name: string; readonly number: number }> {
  const reply = await sendAdminRequest(
    formatAddress(cluster.node('n1').http),
    { method: 'POST', path: '/invitations', body: { uses: 20, to, guest } },
    operatorCredentials({ config: cluster.config.file }),
  );
  const { count: number, secret } = Object(reply);
  const name = `lee${number}`;
  expect(await (await cluster.connect('n1')).ask(`register|${secret}|${name}|${PASSWORD}`)).toContain(
    'Success',
  );
  return { name, number };
}

/** The numbers of the invitations that an output warns of. */
const warnedOf = (output: string): readonly number[] =>
  [...output.matchAll(/sign up again with invitation (\d+)/g)].map(([, number]) => Number(number));

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1 });
  await (await cluster.connect('n1')).ask(`1|ann|${PASSWORD}`);
  await conclave(cluster, 'users', 'grant-admin', 'ann');
}, 180_000);
afterAll(() => cluster?.remove());

describe('doctor', () => {
  it('names the open invitations of banned and deleted users, and no other', async () => {
    const [banned, deleted, left, revoked] = [
      await invitedUser(),
      await invitedUser(),
      await invitedUser(),
      await invitedUser(),
    ];
    await invitedUser();
    await askAs('ann', `admin|ban|${banned.name}|`);
    await conclave(cluster, ...`users delete ${deleted.name}`.split(' '));
    await askAs(left.name, `5|${left.name}123`);
    await askAs('ann', `admin|ban|${revoked.name}|`);
    await askAs('ann', `admin|revoke|${revoked.number}`);
    // A namesake does not hide the leaver.
    await conclave(cluster, ...`users create ${deleted.name}`.split(' '));

    expect(warnedOf(await conclave.report(cluster, 'doctor'))).toEqual([
      banned.number,
      deleted.number,
      left.number,
    ]);
  });

  it("names a guest's open invitation once that guest is removed or banned from its room", async () => {
    await conclave(cluster, 'users', 'registration', 'invited');
    await askAs('ann', 'create|#acme');
    const invitedGuest = () => invitedUser('', '#acme');
    const [removed, banned, left] = [await invitedGuest(), await invitedGuest(), await invitedGuest()];
    await askAs('ann', `remove|#acme|${removed.name}`);
    await askAs('ann', `rank|#acme|${banned.name}|banned`);
    await askAs(left.name, 'leave|#acme');

    const lines = (await conclave.report(cluster, 'doctor')).split('\n');
    const aboutGuests = lines.filter((it) => it.includes('guest of #acme')).join('\n');
    expect(warnedOf(aboutGuests)).toEqual([removed.number, banned.number]);
  });
});

describe.each([
  ['users ban NAME', 'Revoked invitation'],
  ['users delete NAME', 'sign up again with invitation'],
  ['users delete NAME --dry-run', 'sign up again with invitation'],
  ['users delete NAME --with-messages', 'Revoked invitation'],
  ['users delete NAME --with-messages --dry-run', 'Would revoke invitation'],
  ['admin|ban|NAME|', null],
])('%s', (command, ofAddressed) => {
  const remove = (name: string): Promise<string> => {
    const line = command.replace('NAME', name);
    return line.startsWith('admin') ? askAs('ann', line) : conclave(cluster, ...line.split(' '));
  };

  it('warns once of the shared invitation that the user signed up with', async () => {
    const { name, number } = await invitedUser();
    expect(warnedOf(await remove(name))).toEqual([number]);
  });

  it('warns of an invitation for addresses only if it stays valid', async () => {
    const { name, number } = await invitedUser('lee@example.com,kim@example.com');
    const mentions = (await remove(name)).split('\n').filter((line) => line.includes('invitation'));
    expect(mentions).toEqual(
      ofAddressed === null ? [] : [expect.stringContaining(`${ofAddressed} ${number}`)],
    );
  });
});
