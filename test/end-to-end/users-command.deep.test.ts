/*
 * Tests `conclave users` and its kin, the commands for accounts. A device is one logged-in client of an
 * account, and the journal is the audit log. A login with a one-time password has the new password as a
 * further field.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createCommandClient } from '../../src/client/create-client.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** Shared by all tests. Each test uses its own accounts. */
let cluster: RealCluster;

beforeAll(async () => {
  cluster = await RealCluster.launch();
  await until(
    'the cluster accepts operator commands',
    async () => (await conclave.attempt(cluster, 'users', 'registration')).code === 0,
  );
});

afterAll(() => cluster?.remove());

const outputOf = (...args: readonly string[]) => conclave.quietly(cluster, ...args);

/** Extracts the one-time password or invitation code from a command's output. */
const codeIn = (text: string): string =>
  /[a-z2-9]{4}-[a-z2-9]{4}-[a-z2-9]{4}/.exec(text)?.[0] ?? 'there is none';

/** Sends one command on a new connection, and returns the reply. */
async function sendCommand(line: string, node = 'n1'): Promise<string> {
  const connection = await cluster.connect(node);
  const reply = await connection.ask(line);
  connection.destroy();
  return reply;
}

const loggedInReply = (name: string): string => `user : ${name} is now logged in`;

describe('conclave users', () => {
  it('resets a password, and logs the user out on all three devices', async () => {
    await sendCommand('1|ann|forgotten');
    const devices = await Promise.all(
      cluster.ids.map(async (id) => {
        const notices: string[] = [];
        const client = createCommandClient({
          nodes: cluster.clientNodes(id),
          as: 'device',
          onNotice: (name, text) => notices.push(`${name} ${text}`),
        });
        await client.send('0|ann123|forgotten');
        return { client, notices };
      }),
    );

    const oneTimePassword = codeIn(await outputOf('users', 'reset-password', 'ann'));
    for (const { notices } of devices)
      await until('the device is logged out', async () => notices.includes('logged-out operator'));

    // The old password no longer works. The one-time password works once, and only together with a new one,
    // here `my|own`.
    expect(await sendCommand('0|ann123|forgotten')).toContain('is not recognized');
    expect(await sendCommand(`0|ann123|${oneTimePassword}`, 'n2')).toContain(
      'this password only lets you choose your own',
    );
    expect(await sendCommand(`0|ann123|${oneTimePassword}|my|own`, 'n3')).toBe(loggedInReply('ann'));
    expect(await sendCommand(`0|ann123|${oneTimePassword}|another`)).toContain('is not recognized');
    // A device can log in with the new password too.
    expect(await devices[0]?.client.send('0|ann123|my|own')).toMatchObject({
      code: 'ok',
      text: loggedInReply('ann'),
    });
    for (const { client } of devices) await client.close();
  });

  it('lists, bans, unbans, logs out and deletes an account, and audits each change', async () => {
    const eve = await cluster.connect('n2');
    await eve.ask('1|eve|secret');
    expect(await outputOf('users', 'list', 'ev')).toMatch(/^eve +online +1 /m);
    expect(await outputOf('users', 'show', 'eve')).toContain('password=own');

    await outputOf('users', 'ban', 'eve', 'spam', 'for | everybody');
    expect(await eve.nextLine()).toBe('You have been logged out: an operator has ended your login');
    expect(await eve.ask('0|eve123|secret')).toBe(
      '[an operator has closed this account: spam for | everybody]',
    );

    await outputOf('users', 'unban', 'eve');
    expect(await eve.ask('0|eve123|secret')).toBe(loggedInReply('eve'));

    await outputOf('users', 'logout', 'eve');
    expect(await eve.nextLine()).toContain('an operator has ended your login');

    await outputOf('users', 'delete', 'eve');
    expect(await eve.ask('0|eve123|secret')).toContain('is not recognized');

    const journal = await outputOf('audit', 'list');
    for (const action of ['ban', 'unban', 'users logout', 'delete'])
      expect(journal).toMatch(new RegExp(`this machine +${action} +eve`));

    // An unknown account or room is refused. `welcome` sets the rooms that new accounts join, and '' means
    // none.
    const { code, stderr } = await conclave.attempt(cluster, 'users', 'ban', 'nobody');
    expect([code, stderr]).toEqual([1, 'conclave: Nothing was done: there is no account nobody.\n']);
    expect((await conclave.exits(1, cluster, 'rooms', 'welcome', '#nosuch')).stderr).toBe(
      'conclave: Nothing was done: there is no room #nosuch.\n',
    );
    expect(await outputOf('rooms', 'welcome', '')).toBe('New accounts join no room.\n');
  });

  it('lists rooms, and names the new owner of a room when its owner is deleted', async () => {
    const [ida, joe] = [await cluster.connect('n1'), await cluster.connect('n1')];
    await ida.ask('1|ida|secret');
    await joe.ask('1|joe|secret');
    await ida.ask('create|#sales');
    await joe.ask('join|#sales');
    expect(await conclave(cluster, 'users', 'delete', 'ida')).toContain('\n  #sales now belongs to joe\n');
    expect(await conclave(cluster, 'rooms', 'list')).toMatch(
      /^ROOM +OWNER +MEMBERS +ENTRY +NOTE\n#sales +joe +1 +open$/m,
    );
  });

  it('deletes the unread messages that a spammer sent', async () => {
    const [flood, friend] = [await cluster.connect('n1'), await cluster.connect('n1')];
    await flood.ask('1|flood|secret');
    await friend.ask('1|friend|secret');
    await sendCommand('1|reader|secret');
    for (let n = 0; n < 50; n += 1) await flood.ask(`3|reader|spam ${n}`);
    await friend.ask('3|reader|hello');

    expect(await outputOf('users', 'delete-unread', 'flood', 'sent')).toBe(
      'Deleted 50 unread messages from flood.\n',
    );
    const reader = await cluster.connect('n3');
    await reader.ask('0|reader123|secret');
    expect(await reader.askAll('4|reader123')).toEqual([
      'undelivered message for user ID reader123: ',
      'friend sends: hello',
    ]);
  });

  it('exports all data of one user, and audits the export', async () => {
    const zoe = await cluster.connect('n1');
    await zoe.ask('1|zoe|secret');
    await zoe.ask('create|#zoe-room');
    await zoe.ask('3|#zoe-room|in the room');
    await zoe.ask('3|zoe|a note to myself');
    const lines = (await outputOf('users', 'export', 'zoe')).trim().split('\n');
    const records = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(records[0]).toMatchObject({ kind: 'account', name: 'zoe', password: 'own' });
    expect(records.filter(({ type }) => type === 'text').map(({ text }) => text)).toEqual([
      'in the room',
      'a note to myself',
    ]);
    expect(await outputOf('audit', 'list')).toMatch(/export +zoe/);
  });

  it('sets registration to invited, closed or open', async () => {
    await outputOf('users', 'registration', 'invited');
    expect(await sendCommand('1|max|secret')).toBe(
      '[accounts are created by invitation here: register|CODE|name|password]',
    );

    const code = codeIn(await outputOf('invitations', 'create', '--uses', '2', '--note', 'for the choir'));
    // The columns are the invitation's number, its remaining uses, and its note.
    expect(await outputOf('invitations', 'list')).toMatch(/^ *1 +2 +for the choir$/m);
    // The case of the code does not matter.
    expect(await sendCommand(`register|${code.toUpperCase()}|max|secret`)).toBe(
      'Success New Account Creation! Your new Account ID: max123',
    );

    await outputOf('invitations', 'delete', '1');
    expect(await sendCommand(`register|${code}|moritz|secret`)).toContain('this invitation is not known');

    await outputOf('users', 'registration', 'closed');
    expect(await sendCommand('1|moritz|secret')).toContain(
      'only the operators of this server create accounts',
    );
    const oneTimePassword = codeIn(await outputOf('users', 'create', 'moritz'));
    expect(await sendCommand(`0|moritz123|${oneTimePassword}|mine`)).toBe(loggedInReply('moritz'));

    await outputOf('users', 'registration', 'open');
    expect(await sendCommand('1|lena|secret')).toContain('Success');
  });

  it('lists a change of limits in the journal, and not among the invitations', async () => {
    // The second change is refused, so only the first may be in the journal.
    await conclave(cluster, 'limits', 'historyDays=900', 'fileMB=30');
    expect((await conclave.attempt(cluster, 'limits', 'historyDays=0')).code).not.toBe(0);
    const journal = await until('the journal has the change', async () => {
      const text = await outputOf('audit', 'list');
      return text.includes('limits') ? text : undefined;
    });
    expect(journal.match(/this machine +limits .*/g)).toEqual([
      expect.stringMatching(/ historyDays=900 fileMB=30$/),
    ]);
    expect(await outputOf('invitations', 'list')).not.toContain('historyDays');
  });

  it('lets users change their own password, after which only the new one works', async () => {
    const [here, there] = [await cluster.connect('n1'), await cluster.connect('n2')];
    // A password may contain `|`. The old one is `old|one`, and the new one is `new|one`.
    await here.ask('1|kim|old|one');
    const program = createCommandClient({ nodes: cluster.clientNodes('n3'), as: 'device' });
    await program.send('0|kim123|old|one');

    expect(await here.ask('password|wrong|new')).toBe(
      '[this is not your present password, nothing was changed]',
    );
    expect(await here.ask('password|old|one|new|one')).toBe(
      '[your password is changed, and you are logged out everywhere else]',
    );
    expect(await there.ask('0|kim123|old|one')).toContain('is not recognized');
    expect(await there.ask('0|kim123|new|one')).toBe(loggedInReply('kim'));
    await program.close();
  });
});
