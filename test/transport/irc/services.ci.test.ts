/*
 * NickServ and ChanServ. A visitor has connected without a password where temporary accounts are refused, and
 * can only log in or register.
 *
 * IRC reply numbers: 001 welcome, 221 user modes, 311 WHOIS user, 366 end of member list (JOIN is done).
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { IrcChat, type IrcClient } from './irc-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

let chat: IrcChat;
beforeAll(async () => {
  chat = await IrcChat.start();
});
afterAll(() => chat.stop());

/** Registers an account with the password `secret-of-NAME`. */
async function register(name: string): Promise<IrcClient> {
  const client = await chat.connect();
  client.send(`NICK ${name}`, `REGISTER * * secret-of-${name}`, `USER ${name} 0 * ${name}`);
  await client.until(/ 422 /); // 422: no MOTD (registration is done)
  return client;
}

/** Simulates two seconds. */
function settle(harness: PipeHarness, ...clients: readonly SimulatedIrcClient[]): void {
  for (let turns = 0; turns < 20; turns += 1) {
    harness.advance(100);
    for (const client of clients) client.turn();
  }
}

/** A chat with the account ann, who is offline. Her password is `secret`, and she owns #tea. */
function chatWithAnn(): PipeHarness {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'create|#tea', 'bye');
  return harness;
}

test('NickServ prompts a visitor for the password, and accepts every form of IDENTIFY', () => {
  for (const login of [
    'PRIVMSG NickServ :IDENTIFY secret',
    'PRIVMSG nickserv@services.example :identify ann secret',
    'NS IDENTIFY secret',
    'nickserv id ann secret',
    'IDENTIFY secret',
    'SQUERY NickServ :IDENTIFY secret',
  ]) {
    const harness = chatWithAnn();
    const client = new SimulatedIrcClient(harness);
    client.send('NICK ann', 'USER ann 0 * :ann', 'MODE ann +i', 'JOIN #milk', 'PRIVMSG #milk :first');
    settle(harness, client);
    expect(client.received).toMatch(/ 001 ann :Welcome/);
    expect(client.received).toMatch(
      /:NickServ!NickServ@conclave NOTICE ann :The nick ann belongs to an account/,
    );
    expect(client.received).not.toMatch(/ JOIN | 451 |ERROR/); // 451: not registered

    client.send(login);
    settle(harness, client);
    expect(client.received, login).toMatch(/ NOTICE ann :You are logged in as ann\r\n/);
    // The client joins the account's room #tea. Then the commands sent before the login run, in their order.
    expect(client.received.match(/ (JOIN|MODE) [^\r]*/g), login).toEqual([
      ' JOIN #tea',
      ' MODE ann +i',
      ' JOIN #milk',
    ]);
    // The login does not repeat the welcome.
    expect(client.received.match(/ 001 /g)).toHaveLength(1);
  }
});

test('IDENTIFY rejects a wrong password, and a login changes the nick to the account name', () => {
  const harness = chatWithAnn();
  const client = new SimulatedIrcClient(harness);
  client.send('NICK ann_', 'USER ann 0 * :ann');
  settle(harness, client);
  expect(client.received).toMatch(/ NOTICE ann_ :To log in, type/);

  // The login fails, so the WHOIS and the message stay queued, and the WHOIS gets no reply (311).
  client.send('PRIVMSG NickServ :IDENTIFY ann guess', 'WHOIS ann', 'PRIVMSG ann :hi');
  settle(harness, client);
  expect(client.received).toMatch(/ NOTICE ann_ :Wrong name or password\r\n/);
  expect(client.received).not.toMatch(/ 311 /);

  // GHOST with a password logs in as IDENTIFY does, and is answered under the old nick.
  client.send('PRIVMSG NickServ :GHOST ann secret', 'NICK ann', 'PRIVMSG NickServ :IDENTIFY secret');
  settle(harness, client);
  expect(client.received).toMatch(
    / NOTICE ann_ :You are logged in as ann\r\n:ann_!ann_@conclave NICK ann\r\n/,
  );

  // The queued WHOIS has now run. The IDENTIFY after GHOST is confirmed too, under the new nick.
  expect(client.received).toMatch(/ 311 ann ann /);
  expect(client.received).toMatch(/ NOTICE ann :You are logged in as ann\r\n/);
});

test('a visitor can REGISTER, and one who never logs in times out', () => {
  const harness = chatWithAnn();
  const [bob, eve] = [new SimulatedIrcClient(harness), new SimulatedIrcClient(harness)];
  for (const [client, nick] of [
    [bob, 'bob'],
    [eve, 'eve'],
  ] as const)
    client.send(`NICK ${nick}`, `USER ${nick} 0 * :${nick}`);
  settle(harness, bob, eve);

  bob.send('PRIVMSG NickServ :REGISTER secret-of-bob bob@example.org');
  settle(harness, bob, eve);
  expect(bob.received).toMatch(/ NOTICE bob :bob is your account now/);
  expect(harness.connect().send('0|bob123|secret-of-bob').join()).toContain('is now logged in');

  // A visitor has two minutes to log in, and eve's PINGs do not extend them.
  for (let minutes = 0; minutes < 3; minutes += 1) {
    harness.advance(60_000);
    eve.send('PING still-here');
    settle(harness, bob, eve);
  }
  expect(eve.received).toMatch(/ERROR :Closing link: login timed out/);
  expect(bob.session.state).toBe('open');
});

test('only 30 commands are queued for a visitor, and the rest get 451', () => {
  const harness = chatWithAnn();
  const client = new SimulatedIrcClient(harness);
  client.send('CAP REQ message-tags', 'NICK ann', 'USER ann 0 * :ann', 'CAP END');
  settle(harness, client);
  const longest = `@+x=${'y'.repeat(4_000)} PRIVMSG #tea :${'z'.repeat(450)}`;
  for (let round = 0; round < 20; round += 1) {
    client.send(longest, longest, longest);
    settle(harness, client);
  }
  // 60 commands were sent, and 30 of them queued.
  expect(client.received.match(/ 451 ann :Log in first\r\n/g)).toHaveLength(30); // 451: not registered
  // The 60 commands had over 260,000 bytes, and the session has not kept them as buffered input.
  expect(client.session.heldBytes).toBeLessThan(20_000);
});

test('IDENTIFY moves a client from its temporary account to its own, keeping the rooms', async () => {
  const owner = await register('ann1');
  owner.send('JOIN #already');
  await owner.until(/ 366 ann1 #already /);
  const bob = await chat.logIn('bob1');
  const temporary = await chat.logIn('ann1_');
  for (const client of [bob, temporary]) {
    client.send('JOIN #already,#both');
    await client.until(/ 366 \S+ #both /);
  }

  temporary.send('PRIVMSG NickServ :IDENTIFY ann1 wrong');
  await temporary.until(/ NOTICE ann1_ :Wrong name or password$/);
  temporary.send('PRIVMSG #both :still temporary');
  await bob.until(/^:ann1_!ann1_@conclave PRIVMSG #both :still temporary$/);

  // The account ann1 is in #already, but only the temporary account is in #both. The account joins it, and
  // the temporary account quits.
  temporary.send('PRIVMSG NickServ :IDENTIFY ann1 secret-of-ann1');
  await temporary.until(/^:ann1_!ann1_@conclave PART #already$/);
  await temporary.until(/ NOTICE ann1_ :You are logged in as ann1$/);
  await temporary.until(/^:ann1_!ann1_@conclave NICK ann1$/);
  await temporary.until(/^:ann1!ann1@conclave JOIN #already$/);
  await bob.until(/^:ann1!ann1@conclave JOIN #both$/);
  await bob.until(/^:ann1_!ann1_@conclave QUIT :is ann1 now$/);

  // The connection now receives and sends as ann1.
  bob.send('PRIVMSG #both :hello', 'PRIVMSG ann1 :and you');
  await temporary.until(/^:bob1!bob1@conclave PRIVMSG #both hello$/);
  await temporary.until(/^:bob1!bob1@conclave PRIVMSG ann1 :and you$/);
  temporary.send('PRIVMSG #both :I am');
  await bob.until(/^:ann1!ann1@conclave PRIVMSG #both :I am$/);
});

test('a temporary account can change to a free, valid nick, but not to a taken one', async () => {
  await register('cleo2');
  const [bob, temporary] = [await chat.logIn('bob2'), await chat.logIn('dora2')];
  for (const client of [bob, temporary]) {
    client.send('JOIN #nicks');
    await client.until(/ 366 \S+ #nicks /);
  }
  temporary.send('NICK cleo2', 'NICK bob2', 'NICK 2dora', 'NICK Dora2', 'NICK emma2');
  await temporary.until(/ 433 dora2 cleo2 /); // 433: nick in use
  await temporary.until(/ 433 dora2 bob2 /); // 433: nick in use
  await temporary.until(/ 432 dora2 2dora /); // 432: invalid nick
  await temporary.until(/^:dora2!dora2@conclave NICK emma2$/);
  await bob.until(/^:dora2!dora2@conclave QUIT :is emma2 now$/);
  temporary.send('PRIVMSG #nicks :hi');
  await bob.until(/^:emma2!dora2@conclave PRIVMSG #nicks hi$/);

  // The old nick is free again.
  const next = await chat.logIn('dora2');
  next.send('WHOIS emma2');
  await next.until(/ 311 dora2 emma2 /);
});

test('an account cannot change its nick, but NICK name|away marks it as away', async () => {
  const ann = await register('ann3');
  const bob = await chat.logIn('bob3');
  ann.send('NICK ann3_', 'NICK ann3|away');
  await ann.until(/ 447 ann3 :Your nick is your account name/); // 447: cannot change nick
  await ann.until(/ 306 ann3 /); // 306: marked as away
  await ann.until(/ 447 ann3 :Your nick stays ann3/); // 447: cannot change nick
  bob.send('WHOIS ann3');
  await bob.until(/ 301 bob3 ann3 away$/); // 301: user is away
});

test('a message to a service reaches no user, even with several targets', async () => {
  const ann = await register('ann4');
  const bob = await chat.logIn('bob4');
  for (const client of [ann, bob]) {
    client.send('JOIN #open');
    await client.until(/ 366 \S+ #open /);
  }
  ann.send(
    'PRIVMSG NickServ,#open,bob4 :IDENTIFY secret-of-ann4',
    'PRIVMSG #open,Q :AUTH ann4 secret-of-ann4',
    'PRIVMSG MemoServ :IDENTIFY secret-of-ann4',
    'NOTICE NickServ :IDENTIFY secret-of-ann4',
    'PRIVMSG NickServ :SET PASSWORD secret-of-ann4 another-of-ann4',
    'PRIVMSG #open :done',
  );
  await ann.until(/ 407 ann4 NickServ,#open,bob4 /); // 407: too many targets
  await ann.until(/ 407 ann4 #open,Q /); // 407: too many targets
  await ann.until(/ 401 ann4 MemoServ /); // 401: no such nick
  await ann.until(/ NOTICE ann4 :Your password is changed/);
  await bob.until(/ PRIVMSG #open done$/);
  // Both of ann's passwords end like this.
  expect(bob.lines.filter((line) => line.includes('of-ann4'))).toEqual([]);

  const again = await chat.connect();
  again.send('PASS another-of-ann4', 'NICK ann4', 'USER ann 0 * ann');
  await again.until(/ 001 ann4 /);
});

test('ChanServ manages the operators, topic, kicks and owner of a room', async () => {
  const ann = await register('ann5');
  const bob = await chat.logIn('bob5');
  for (const client of [ann, bob]) {
    client.send('JOIN #served');
    await client.until(/ 366 \S+ #served /);
  }

  // ann joined first, so she owns the room. bob cannot make himself an operator, but she can.
  bob.send('CS OP #served');
  await bob.until(/ 482 bob5 #served /); // 482: not a room operator
  ann.send('PRIVMSG ChanServ :OP #served bob5', 'CS TOPIC #served green  or black', 'cs access #served');
  await bob.until(/ MODE #served \+o bob5$/);
  await bob.until(/ TOPIC #served :green or black$/);
  await ann.until(/^:ChanServ!ChanServ@conclave NOTICE ann5 :Operators of #served: ann5 bob5$/);
  ann.send(
    'CS INFO #served',
    'CS REGISTER #served',
    'CS HELP',
    'CS nosuch',
    'CS KICK #served bob5 out you go',
  );
  await ann.until(/ :#served belongs to ann5, and has 2 members$/);
  await ann.until(/ :Rooms need no registration/);
  await ann.until(/ :OP #room \[nick\]: /);
  await ann.until(/ :Unknown command/);
  await bob.until(/ KICK #served bob5 :out you go$/);
  bob.send('JOIN #served');
  await bob.until(/ 366 bob5 #served /);

  // ann hands the room to bob. She is then no longer its owner, so her DEOP is refused.
  ann.send('CS SET #served FOUNDER bob5', 'CS DEOP #served ann5');
  await bob.until(/ MODE #served \+o bob5$/);
  await ann.until(/ 482 ann5 #served /); // 482: not a room operator
});

test('ChanServ ACCESS lists the operators of a room, but no member with voice', () => {
  const harness = chatWithAnn();
  harness.connect().send('1|bob|secret', 'join|#tea', 'bye');
  const ann = new SimulatedIrcClient(harness);
  ann.send('PASS secret', 'NICK ann', 'USER ann 0 * :ann', 'MODE #tea +v bob');
  settle(harness, ann);
  expect(ann.received).toMatch(/ MODE #tea \+v bob\r\n/);

  ann.send('CS ACCESS #tea', 'CS ACCESS #milk');
  settle(harness, ann);
  expect(ann.received).toMatch(/ NOTICE ann :Operators of #tea: ann\r\n/);
  expect(ann.received).toMatch(/ NOTICE ann :You are not in #milk\r\n/);
});

test('ChanServ ACCESS reports that a group conversation has no operators', () => {
  const harness = chatWithAnn();
  for (const name of ['bob', 'zoe']) harness.connect().send(`1|${name}|secret`, 'bye');
  const ann = new SimulatedIrcClient(harness);
  ann.send('PASS secret', 'NICK ann', 'USER ann 0 * :ann', 'CS TALK bob zoe');
  settle(harness, ann);
  const room = / :You are in (\S+)/.exec(ann.received)?.[1];

  ann.send(`CS ACCESS ${room}`);
  settle(harness, ann);
  expect(ann.received).toContain(` NOTICE ann :${room} has no operators\r\n`);
});

test('the services show in ISON and WHOIS, and NickServ answers STATUS, ACC and INFO', async () => {
  const ann = await register('ann6');
  ann.send('ISON NickServ nobody', 'WHOIS chanserv', 'NS STATUS ann6 nobody', 'NS ACC ann6', 'NS INFO');
  await ann.until(/ 303 ann6 NickServ$/); // 303: ISON reply
  await ann.until(/ 311 ann6 ChanServ ChanServ conclave /);
  // Level 3 means logged in, and 0 offline or unknown.
  await ann.until(/ :STATUS ann6 3$/);
  await ann.until(/ :STATUS nobody 0$/);
  await ann.until(/ :ann6 ACC 3$/);
  await ann.until(/ :ann6 is an account, called ann6$/);
});
