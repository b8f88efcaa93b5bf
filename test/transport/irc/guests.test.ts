import { expect, test } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { ChatLinks, type ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { AbandonedGuests, guestId } from '../../../src/transport/irc/abandoned-guests.ts';
import { LineClient } from '../../support/line-client.ts';
import { until } from '../../support/until.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { IrcChat } from './irc-harness.ts';
import { IrcMachine, newId } from './irc-machine.ts';

const SIGNS_UPLOADS = { kind: 'sign-uploads', key: 'a-secret-of-the-cluster-for-tests' } as const;

function settle(harness: PipeHarness, client: IrcMachine, turns = 20): void {
  for (let turn = 0; turn < turns; turn += 1) {
    harness.pass(100);
    client.turn();
  }
}

function guestIn(harness: PipeHarness, nick: string): IrcMachine {
  const client = new IrcMachine(harness);
  client.guests = 'welcome';
  client.says(`NICK ${nick}`, `USER ${nick} 0 * :${nick}`, 'JOIN #tea', 'JOIN #milk');
  settle(harness, client);
  expect(client.heard).toContain(` 366 ${nick} #milk `);
  return client;
}

test.each(['NICK gina', 'PRIVMSG NickServ :IDENTIFY ann secret'])(
  'a guest who goes while it becomes somebody else leaves no account behind (%s)',
  (line) => {
    for (let turns = 0; turns < 12; turns += 1) {
      const harness = new PipeHarness();
      harness.connect().says('1|ann|secret', 'create|#tea', 'bye');
      const client = guestIn(harness, 'flora');
      client.says(line);
      settle(harness, client, turns);
      client.session.clientEnded();
      settle(harness, client);
      client.leaves();
      settle(harness, client);
      const isThere = (name: string): boolean =>
        harness.cluster.machine.credentialById(`${name}123`) !== undefined;
      expect(['ann', 'flora'].filter(isThere), `after ${turns} turns`).toEqual(['ann']);
    }
  },
);

test('a guest logs in although the password was changed since the last login', () => {
  const harness = new PipeHarness();
  harness.connect().says('1|ann|secret', 'create|#tea', 'bye');
  const before = new IrcMachine(harness).logsIn('ann');
  settle(harness, before);
  const ann = harness.connect();
  ann.says('0|ann123|secret', 'password|secret|another');
  settle(harness, before);
  expect(before.heard).toMatch(/ERROR .*you were logged out/);
  before.leaves();
  const client = guestIn(harness, 'flora');
  client.says('PRIVMSG NickServ :IDENTIFY ann another');
  settle(harness, client);
  expect(client.heard).toMatch(/ NOTICE flora :You are logged in as ann\r\n/);
  expect(client.heard).not.toContain('ERROR');
});

test('a client whose last connection to the chat has ended learns that, whichever ended first', () => {
  for (const first of ['new', 'old'] as const) {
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
    expect(links.failEndedLink()).toBe('one');
    expect(links.hasEnded).toBe(false);
    // It goes on with the one that is gone.
    if (first === 'old') links.dropFirst();
    else {
      links.endGuest('flora');
      for (const tag of [1, 2]) listeners[0]?.received(`#${tag}|ok|\n`);
      while (links.hasLine) links.processLine();
    }
    expect(links.hasEnded).toBe(true);
    expect(links.failEndedLink()).toBe('all');
  }
});

test('what came with version 5 of the rules is not offered before', () => {
  const harness = new PipeHarness({}, {}, RULES.slice(0, 4));
  const client = guestIn(harness, 'flora');
  client.says('CS HELP', 'VERSION', 'MODE #tea +m');
  settle(harness, client);
  expect(client.heard).toMatch(/ CHANMODES=b,,,ins .* PREFIX=\(o\)@ /s);
  expect(client.heard).toMatch(/ 004 flora \S+ \S+ Bi bions bo\r\n/);
  expect(client.heard).toContain(':ChanServ!ChanServ@conclave NOTICE flora :OP #room');
  expect(client.heard).not.toMatch(/VOICE/);
  expect(client.heard).toContain('This mode needs a cluster upgrade');
});

test('the account of a guest is found whose node has died, also while it was made, and no other', () => {
  for (let turns = 0; turns < 12; turns += 1) {
    const harness = new PipeHarness();
    harness.n1.service.nodeCommands.submit(SIGNS_UPLOADS, () => undefined);
    harness.person('mason').vanishes();
    harness.connect().says('1|ann|secret', 'bye');
    const { machine } = harness.cluster;
    const left = new AbandonedGuests(machine);
    const client = new IrcMachine(harness);
    client.guests = 'welcome';
    client.says('NICK flora', 'USER flora 0 * :flora');
    settle(harness, client, turns);
    expect(left.scan(0)).toEqual([]);
    client.losesNode();
    harness.pass(100);
    const wasMade = machine.credentialById('flora123') !== undefined;
    expect(left.scan(1_000)).toEqual([]);
    expect(left.scan(60_000), `after ${turns} turns`).toEqual(wasMade ? ['flora'] : []);
  }
});

test('what guests have left behind is deleted, with the mail that waits for them', async () => {
  const chat = await IrcChat.start();
  chat.node.submit(SIGNS_UPLOADS, () => undefined);
  const ann = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  ann.send('1|ann');
  await until('there is a key', () => chat.machine.files()?.uploadKey !== null);
  // As the door makes guests, on a connection that ends without it.
  const id = guestId({ chat: chat.machine, newId }, 'flora');
  const flora = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  flora.write(`hello|${id}|1|device\n#1|1|flora\n#2|create|#tea\nbye\n`);
  await flora.closed;
  ann.send('3|flora|are you there?');
  await until('flora has mail', () => chat.machine.counts().messages > 0);
  chat.door.deleteAbandonedGuests();
  chat.pass(60_000);
  chat.door.deleteAbandonedGuests();
  await until('flora is gone', () => chat.machine.credentialById('flora123') === undefined);
  expect(chat.machine.credentialById('ann123')).toBeDefined();
  await chat.stop();
});

test('who has made an account as a guest misses nothing of what is said until the next login', () => {
  const harness = new PipeHarness();
  harness.n1.service.nodeCommands.submit(SIGNS_UPLOADS, () => undefined);
  const ann = harness.person('ann');
  ann.says('create|#tea');
  const client = guestIn(harness, 'flora');
  client.says('PRIVMSG NickServ :REGISTER secret');
  settle(harness, client);
  ann.says('3|#tea|seen');
  settle(harness, client);
  client.confirms(/PING (\S+)\r\n$/.exec(client.heard)?.[1]?.replace(/^:?/, 'PONG ') ?? '');
  settle(harness, client);
  client.losesNode();
  ann.says('3|#tea|missed');
  harness.pass(100);
  const next = new IrcMachine(harness).logsIn('flora');
  settle(harness, next);
  expect(client.heard).toMatch(/ PRIVMSG #tea :seen\r\n/);
  expect(next.heard).toMatch(/ PRIVMSG #tea :.*missed\r\n/);
  expect(next.heard).not.toContain('seen');
});
