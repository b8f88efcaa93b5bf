import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createCommandClient } from '../../src/client/create-client.ts';
import { Command, type CommandResult } from '../support/command.ts';
import { IS_DEEP } from '../support/random-runs.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/** One for all: each test has its own accounts. */
let raised: RealCluster;

beforeAll(async () => {
  // On a busy machine a password takes its time.
  raised = await RealCluster.raise({ timings: { commandTimeoutMs: 60_000 } });
  await until('the cluster knows people', async () => (await people('registration')).code === 0);
});

afterAll(() => raised?.remove());

const people = (...args: readonly string[]): Promise<CommandResult> =>
  Command.run(['people', ...args, '--config', raised.config.file], raised.folder);

/** Of a command that must succeed. */
async function printed(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await people(...args);
  expect({ code, stderr }, `conclave people ${args.join(' ')}`).toEqual({ code: 0, stderr: '' });
  return stdout;
}

const secretIn = (text: string): string =>
  /[a-z2-9]{4}-[a-z2-9]{4}-[a-z2-9]{4}/.exec(text)?.[0] ?? 'there is none';

/** Types a line on a connection of its own. */
async function typed(line: string, node = 'n1'): Promise<string> {
  const connection = await raised.connect(node);
  const reply = await connection.ask(line);
  connection.destroy();
  return reply;
}

const in_ = (name: string): string => `user : ${name} is now logged in`;

describe('conclave people', () => {
  it('resets a forgotten password while its owner is online on three devices', async () => {
    await typed('1|ann|forgotten');
    const devices = await Promise.all(
      raised.ids.map(async (id) => {
        const told: string[] = [];
        const client = createCommandClient({
          nodes: raised.clientNodes(id),
          as: 'device',
          onNotice: (name, text) => told.push(`${name} ${text}`),
        });
        await client.send('0|ann123|forgotten');
        return { client, told };
      }),
    );
    const secret = secretIn(await printed('reset', 'ann'));
    for (const { told } of devices)
      await until('the device is logged out', async () => told.includes('logged-out operator'));
    expect(await typed('0|ann123|forgotten')).toContain('is not recognized');
    expect(await typed(`0|ann123|${secret}`, 'n2')).toContain('this password only lets you choose your own');
    expect(await typed(`0|ann123|${secret}|my|own`, 'n3')).toBe(in_('ann'));
    expect(await typed(`0|ann123|${secret}|another`)).toContain('is not recognized');
    // A program, too, is in with the new one.
    await devices[0]?.client.send('0|ann123|my|own');
    for (const { client } of devices) await client.close();
  });

  it('lists, bans, lets in again, logs out, deletes, and keeps a journal of it', async () => {
    const eve = await raised.connect('n2');
    await eve.ask('1|eve|secret');
    expect(await printed('list', 'ev')).toMatch(/^eve +online +1 /m);
    expect(await printed('show', 'eve')).toContain('password=own');
    await printed('ban', 'eve', 'spam', 'for | everybody');
    expect(await eve.nextLine()).toBe('You have been logged out: an operator has ended your login');
    expect(await eve.ask('0|eve123|secret')).toBe(
      '[an operator has closed this account: spam for | everybody]',
    );
    await printed('unban', 'eve');
    expect(await eve.ask('0|eve123|secret')).toBe(in_('eve'));
    await printed('logout', 'eve');
    expect(await eve.nextLine()).toContain('an operator has ended your login');
    await printed('delete', 'eve');
    expect(await eve.ask('0|eve123|secret')).toContain('is not recognized');
    const journal = await printed('journal');
    for (const deed of ['ban', 'unban', 'log-out', 'delete'])
      expect(journal).toMatch(new RegExp(`this machine +${deed} +eve`));
    const { code, stderr } = await people('ban', 'nobody');
    expect([code, stderr]).toEqual([1, 'conclave: Nothing was done: there is no account nobody.\n']);
    expect((await people('welcome', '#nosuch')).stderr).toBe(
      'conclave: Nothing was done: there is no room #nosuch.\n',
    );
    expect(await printed('welcome', '')).toBe('New accounts join no room.\n');
  });

  it.runIf(IS_DEEP)('removes the unread messages of somebody who floods others', async () => {
    const [flood, friend] = [await raised.connect('n1'), await raised.connect('n1')];
    await flood.ask('1|flood|secret');
    await friend.ask('1|friend|secret');
    await typed('1|reader|secret');
    for (let n = 0; n < 50; n += 1) await flood.ask(`3|reader|spam ${n}`);
    await friend.ask('3|reader|hello');
    expect(await printed('clear', 'flood', 'sent')).toBe('Deleted 50 unread messages from flood.\n');
    const reader = await raised.connect('n3');
    await reader.ask('0|reader123|secret');
    expect(await reader.askAll('4|reader123')).toEqual([
      'undelivered message for user ID reader123: ',
      'friend sends: hello',
    ]);
  });

  it.runIf(IS_DEEP)('exports everything that is stored of one person, and notes who read it', async () => {
    const zoe = await raised.connect('n1');
    await zoe.ask('1|zoe|secret');
    await zoe.ask('create|#zoe-room');
    await zoe.ask('3|#zoe-room|in the room');
    await zoe.ask('3|zoe|a note to myself');
    const lines = (await printed('export', 'zoe')).trim().split('\n');
    const read = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(read[0]).toMatchObject({ kind: 'account', name: 'zoe', password: 'own' });
    expect(read.filter(({ type }) => type === 'text').map(({ text }) => text)).toEqual([
      'in the room',
      'a note to myself',
    ]);
    expect(await printed('journal')).toMatch(/export +zoe/);
  });

  it('says who may create an account: anybody, whoever is invited, or nobody but operators', async () => {
    await printed('registration', 'invited');
    expect(await typed('1|max|secret')).toBe(
      '[accounts are created by invitation here: register|CODE|name|password]',
    );
    const code = secretIn(await printed('invite', '--uses', '2', '--note', 'for the choir'));
    expect(await printed('invitations')).toMatch(/^ *1 +2 +for the choir$/m);
    expect(await typed(`register|${code.toUpperCase()}|max|secret`)).toBe(
      'Success New Account Creation! Your new Account ID: max123',
    );
    await printed('revoke', '1');
    expect(await typed(`register|${code}|moritz|secret`)).toContain('this invitation is not known');
    await printed('registration', 'closed');
    expect(await typed('1|moritz|secret')).toContain('only the operators of this server create accounts');
    const secret = secretIn(await printed('add', 'moritz'));
    expect(await typed(`0|moritz123|${secret}|mine`)).toBe(in_('moritz'));
    await printed('registration', 'open');
    expect(await typed('1|lena|secret')).toContain('Success');
  });

  it('lists changes of limits in the journal, and no invitation for them', async () => {
    const limits = (...changes: readonly string[]) => Command.run(['limits', ...changes], raised.folder);
    expect((await limits('historyDays=900', 'fileMB=30')).code).toBe(0);
    expect((await limits('historyDays=0')).code).not.toBe(0);
    const journal = await until('the journal has the change', async () => {
      const text = await printed('journal');
      return text.includes('limits') ? text : undefined;
    });
    expect(journal.match(/this machine +limits .*/g)).toEqual([
      expect.stringMatching(/ historyDays=900 fileMB=30$/),
    ]);
    expect(await printed('invitations')).not.toContain('historyDays');
  });

  it('lets people change their own password, which logs them out elsewhere', async () => {
    const [here, there] = [await raised.connect('n1'), await raised.connect('n2')];
    await here.ask('1|kim|old|one');
    const program = createCommandClient({ nodes: raised.clientNodes('n3'), as: 'device' });
    await program.send('0|kim123|old|one');
    expect(await here.ask('password|wrong|new')).toBe(
      '[this is not your present password, nothing was changed]',
    );
    expect(await here.ask('password|old|one|new|one')).toBe(
      '[your password is changed, and you are logged out everywhere else]',
    );
    expect(await there.ask('0|kim123|old|one')).toContain('is not recognized');
    expect(await there.ask('0|kim123|new|one')).toBe(in_('kim'));
    await program.close();
  });
});
