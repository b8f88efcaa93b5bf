/*
 * An IRC user without a password gets a temporary account, which is deleted when it leaves.
 *
 * The IRC server reaches the chat through pipe protocol connections (`ChatLinks`). A session has two while
 * the client switches accounts. Loops over `turns` interrupt an operation after each possible step.
 *
 * IRC reply numbers: 004 server info, 366 end of member list (JOIN is done).
 */

import { expect, test, vi } from 'vitest';
import { ChatLinks, type ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { AbandonedAccounts, temporaryId } from '../../../src/transport/irc/abandoned-accounts.ts';
import { LineClient } from '../../support/line-client.ts';
import { until } from '../../support/until.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { IrcChat } from './irc-harness.ts';
import { SimulatedIrcClient, newId } from './simulated-irc-client.ts';

/** Sets the cluster secret from which the client IDs of temporary accounts are derived. */
const SET_SIGNING_KEY = { kind: 'sign-uploads', key: 'a-secret-of-the-cluster-for-tests' } as const;

/** Runs the chat and the client for this many steps of 100 ms. */
function settle(harness: PipeHarness, client: SimulatedIrcClient, turns = 20): void {
  for (let turn = 0; turn < turns; turn += 1) {
    harness.advance(100);
    client.turn();
  }
}

function connectTemporary(harness: PipeHarness, nick: string): SimulatedIrcClient {
  const client = new SimulatedIrcClient(harness);
  client.temporaryAccounts = 'welcome';
  client.send(`NICK ${nick}`, `USER ${nick} 0 * :${nick}`, 'JOIN #tea', 'JOIN #milk');
  settle(harness, client);
  expect(client.received).toContain(` 366 ${nick} #milk `);
  return client;
}

test.each(['NICK gina', 'PRIVMSG NickServ :IDENTIFY ann secret'])(
  'a temporary account is deleted if it disconnects during %s',
  (line) => {
    for (let turns = 0; turns < 12; turns += 1) {
      // flora has a temporary account, and ann a permanent one.
      const harness = new PipeHarness();
      harness.connect().send('1|ann|secret', 'create|#tea', 'bye');
      const client = connectTemporary(harness, 'flora');

      client.send(line);
      settle(harness, client, turns);
      client.session.clientEnded();
      settle(harness, client);
      client.disconnect();
      settle(harness, client);

      const exists = (name: string): boolean =>
        harness.cluster.machine.credentialById(`${name}123`) !== undefined;
      expect(['ann', 'flora'].filter(exists), `after ${turns} turns`).toEqual(['ann']);
    }
  },
);

test('a temporary account can IDENTIFY with a password that changed since the last IRC login', () => {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'create|#tea', 'bye');
  const earlierClient = new SimulatedIrcClient(harness).logIn('ann');
  settle(harness, earlierClient);

  // ann changes her password (`password|old|new`), which logs her IRC client out.
  const ann = harness.connect();
  ann.send('0|ann123|secret', 'password|secret|another');
  settle(harness, earlierClient);
  expect(earlierClient.received).toMatch(/ERROR .*you were logged out/);
  earlierClient.disconnect();

  const client = connectTemporary(harness, 'flora');
  client.send('PRIVMSG NickServ :IDENTIFY ann another');
  settle(harness, client);
  expect(client.received).toMatch(/ NOTICE flora :You are logged in as ann\r\n/);
  expect(client.received).not.toContain('ERROR');
});

test('ChatLinks reports the end of its last connection, whichever of two ends first', () => {
  for (const first of ['new', 'old'] as const) {
    // `listeners[0]` belongs to the old connection, and `listeners[1]` to the new one, which `add` opens.
    const listeners: ChatListener[] = [];
    const links = new ChatLinks(
      (listener) => {
        listeners.push(listener);
        return { write: () => undefined, end: () => undefined };
      },
      () => undefined,
    );
    links.add();

    listeners[first === 'new' ? 1 : 0]?.ended();
    expect(links.hasEnded).toBe(true);
    // `one` means that the other connection survives, and `all` that none is left.
    expect(links.failEndedLink()).toBe('one');
    expect(links.hasEnded).toBe(false);

    // Drop the surviving connection, so that only the ended one remains.
    if (first === 'old') links.dropFirst();
    else {
      // The old connection closes once the chat has answered the two commands that delete its temporary
      // account.
      links.endTemporary('flora');
      for (const tag of [1, 2]) listeners[0]?.received(`#${tag}|ok|\n`);
      while (links.hasLine) links.processLine();
    }
    expect(links.hasEnded).toBe(true);
    expect(links.failEndedLink()).toBe('all');
  }
});

test('AbandonedAccounts finds only the temporary account whose node crashed, even during registration', () => {
  for (let turns = 0; turns < 12; turns += 1) {
    const harness = new PipeHarness();
    harness.n1.service.nodeCommands.submit(SET_SIGNING_KEY, () => undefined);
    // mason has no password and no connection either, but his account is not temporary.
    harness.createUser('mason').drop();
    harness.connect().send('1|ann|secret', 'bye');
    const { machine } = harness.cluster;
    const abandoned = new AbandonedAccounts(machine);

    const client = new SimulatedIrcClient(harness);
    client.temporaryAccounts = 'welcome';
    client.send('NICK flora', 'USER flora 0 * :flora');
    settle(harness, client, turns);
    // `scan(nowMs)` lists the temporary accounts that it has found without a connection for 10 seconds.
    expect(abandoned.scan(0)).toEqual([]);

    // If the crash comes early, flora's account does not exist yet.
    client.crashNode();
    harness.advance(100);
    const wasCreated = machine.credentialById('flora123') !== undefined;
    expect(abandoned.scan(1_000)).toEqual([]);
    expect(abandoned.scan(60_000), `after ${turns} turns`).toEqual(wasCreated ? ['flora'] : []);
  }
});

test('AbandonedAccounts checks an account again only after its clients have changed', () => {
  const harness = new PipeHarness();
  harness.n1.service.nodeCommands.submit(SET_SIGNING_KEY, () => undefined);
  const { machine } = harness.cluster;
  const abandoned = new AbandonedAccounts(machine);
  const isOwnClient = vi.spyOn(machine, 'isOwnClient');
  const checksAnybody = (): boolean => {
    isOwnClient.mockClear();
    abandoned.scan(0);
    return isOwnClient.mock.calls.length > 0;
  };

  // An account without any client needs no check.
  harness.createUser('mason').drop();
  expect(checksAnybody()).toBe(false);

  harness.connect().send(`hello|${newId()}|1|device`, '#1|0|mason123', 'bye');
  expect(checksAnybody()).toBe(true);
  expect(checksAnybody()).toBe(false);

  harness
    .connect()
    .send(`hello|${temporaryId({ chat: machine, newId }, 'mason')}|1|device`, '#1|0|mason123', 'bye');
  expect(checksAnybody()).toBe(true);
  expect(abandoned.scan(60_000)).toEqual(['mason']);
});

test('an abandoned temporary account is deleted although its mailbox is not empty', async () => {
  const chat = await IrcChat.start();
  chat.node.submit(SET_SIGNING_KEY, () => undefined);
  const ann = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  ann.send('1|ann');
  await until('the signing key is stored', () => chat.machine.files().uploadKey !== null);

  // Create a temporary account as the IRC server does, but close the connection without deleting the account.
  const id = temporaryId({ chat: chat.machine, newId }, 'flora');
  const flora = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  flora.write(`hello|${id}|1|device\n#1|1|flora\n#2|create|#tea\nbye\n`);
  await flora.closed;
  ann.send('3|flora|are you there?');
  await until('the message is in the mailbox', () => chat.machine.counts().messages > 0);

  // The first scan notices the temporary account, and the second finds it still without a connection.
  chat.ircServer.deleteAbandonedAccounts();
  chat.advance(60_000);
  chat.ircServer.deleteAbandonedAccounts();
  await until(
    'the temporary account is deleted',
    () => chat.machine.credentialById('flora123') === undefined,
  );
  expect(chat.machine.credentialById('ann123')).toBeDefined();
  await chat.stop();
});

test('a temporary account that registers receives missed messages at the next login', () => {
  const harness = new PipeHarness();
  harness.n1.service.nodeCommands.submit(SET_SIGNING_KEY, () => undefined);
  const ann = harness.createUser('ann');
  ann.send('create|#tea');
  const client = connectTemporary(harness, 'flora');
  client.send('PRIVMSG NickServ :REGISTER secret');
  settle(harness, client);

  ann.send('3|#tea|seen');
  settle(harness, client);
  // Answer the server's last PING, which confirms that "seen" has arrived.
  client.sendReceipt(/PING (\S+)\r\n$/.exec(client.received)?.[1]?.replace(/^:?/, 'PONG ') ?? '');
  settle(harness, client);

  client.crashNode();
  ann.send('3|#tea|missed');
  harness.advance(100);
  const next = new SimulatedIrcClient(harness).logIn('flora');
  settle(harness, next);

  expect(client.received).toMatch(/ PRIVMSG #tea :seen\r\n/);
  expect(next.received).toMatch(/ PRIVMSG #tea :.*missed\r\n/);
  expect(next.received).not.toContain('seen');
});
