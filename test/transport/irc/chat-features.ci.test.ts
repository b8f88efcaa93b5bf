/*
 * The chat's features as IRC clients see them. Most tests share one chat, so each uses its own room and
 * nicks.
 *
 * A temporary account has no password. `CS` and `NS` are short for ChanServ and NickServ.
 *
 * IRC reply numbers: 301 user is away, 306 marked as away, 324 room modes, 366 end of member list (JOIN is
 * done), 404 cannot send, 422 no MOTD (registration is done), 473 invite-only room, 482 not a room operator.
 * Numbers from 400 to 599 are errors.
 */

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { removalCommands } from '../../../src/node/history/purge-messages.ts';
import { LineClient } from '../../support/line-client.ts';
import { blocking } from '../../chat/views/blocking-views.ts';
import { IrcChat, type IrcClient } from './irc-harness.ts';

let chat: IrcChat;
beforeAll(async () => {
  chat = await IrcChat.start();
});
afterAll(() => chat.stop());

const TAGS = 'message-tags echo-message';

/** Connects two temporary accounts and joins them to a room. The first one owns it. */
async function joinTwo(
  room: string,
  names: readonly [string, string],
  capabilities = '',
): Promise<IrcClient[]> {
  const clients: IrcClient[] = [];
  for (const name of names) {
    const client = await chat.logIn(name, { capabilities });
    client.send(`JOIN ${room}`);
    await client.until(/ 366 /);
    clients.push(client);
  }
  await clients[0]?.until(new RegExp(` JOIN ${room}`));
  return clients;
}

test('NOTICE is relayed as a notice, and never gets an error reply', async () => {
  const [ann, bob] = (await joinTwo('#notices', ['ann1', 'bob1'])) as [IrcClient, IrcClient];
  ann.send('NOTICE #notices :from a bot', 'NOTICE nobody :hi', 'NOTICE bob1 :and in private', 'PING end');
  await bob.until(/^:ann1!ann1@conclave NOTICE #notices :from a bot$/);
  await bob.until(/^:ann1!ann1@conclave NOTICE bob1 :and in private$/);
  await ann.until(/ PONG /);
  expect(ann.lines.filter((line) => / [45]\d\d /.test(line) && !line.includes(' 422 '))).toEqual([]);
});

test('a room operator appointed by the owner can set invite-only, ban, unban and kick', async () => {
  const [ann, bob] = (await joinTwo('#ranks', ['ann2', 'bob2'])) as [IrcClient, IrcClient];
  bob.send('MODE #ranks +i');
  await bob.until(/ 482 bob2 #ranks /);

  // ann makes bob a room operator, which NAMES shows as `@`.
  ann.send('MODE #ranks +o bob2');
  await ann.until(/^:ann2!ann2@conclave MODE #ranks \+o bob2$/);
  await bob.until(/^:ann2!ann2@conclave MODE #ranks \+o bob2$/);
  bob.send('NAMES #ranks', 'MODE #ranks +i', 'MODE #ranks');
  await bob.until(/ 353 bob2 = #ranks :@ann2 @bob2$/); // 353: member list
  await bob.until(/ MODE #ranks \+i$/);
  await bob.until(/ 324 bob2 #ranks \+in$/);

  // The room is now invite-only (+i), so eve cannot join.
  const eve = await chat.logIn('eve2');
  eve.send('JOIN #ranks');
  await eve.until(/ 473 eve2 #ranks /);

  // bob opens the room again, but bans eve (+b).
  bob.send('MODE #ranks -i', 'MODE #ranks +b eve2!*@*', 'MODE #ranks +b');
  await ann.until(/ MODE #ranks -i$/);
  await bob.until(/ MODE #ranks \+b eve2!\*@\*$/);
  await bob.until(/ 367 bob2 #ranks eve2!\*@\*$/); // 367: ban list entry
  await bob.until(/ 368 /); // 368: end of ban list
  eve.send('JOIN #ranks');
  await eve.until(/ 474 eve2 #ranks /); // 474: banned from room

  // bob lifts the ban. A ban of an IP address is not supported.
  bob.send('MODE #ranks -b eve2', 'MODE #ranks +b *!*@10.0.0.1');
  await bob.until(/ MODE #ranks -b /);
  await bob.until(/ 696 bob2 #ranks b /); // 696: invalid mode parameter
  eve.send('JOIN #ranks');
  await eve.until(/ 366 eve2 #ranks /);

  bob.send('KICK #ranks eve2,nobody2 :enough');
  await eve.until(/^:bob2!bob2@conclave KICK #ranks eve2 enough$/);
  await bob.until(/ 401 bob2 nobody2 /); // 401: no such nick
  await bob.until(/^:bob2!bob2@conclave KICK #ranks eve2 /);

  // The owner's departure is relayed with its reason.
  ann.send('PART #ranks :see you');
  await bob.until(/^:ann2!ann2@conclave PART #ranks :see you$/);
});

test('members see MODE +o for the new owner when the owner leaves', async () => {
  const [ann, bob] = (await joinTwo('#heirs', ['ann3', 'bob3'])) as [IrcClient, IrcClient];
  ann.send('PART #heirs');
  await bob.until(/ PART #heirs$/);
  await bob.until(/^:\S+ MODE #heirs \+o bob3$/);
});

test('AWAY and SETNAME reach other users and show in WHO, USERHOST and WHOIS', async () => {
  const [ann, bob] = (await joinTwo('#away', ['ann4', 'bob4'], 'away-notify setname')) as [
    IrcClient,
    IrcClient,
  ];
  ann.send('AWAY :at lunch');
  await ann.until(/ 306 /);
  await bob.until(/^:ann4!ann4@conclave AWAY :at lunch$/);

  // WHO marks an away user with `G` (gone), and USERHOST with `-`.
  bob.send('PRIVMSG ann4 :hi', 'WHO #away', 'USERHOST ann4');
  await bob.until(/ 301 bob4 ann4 :at lunch$/);
  await bob.until(/ 352 bob4 #away ann4 conclave \* ann4 G@ :0 ann4$/); // 352: WHO reply
  await bob.until(/ 302 bob4 ann4=-ann4@conclave$/); // 302: USERHOST reply

  // AWAY without a text ends the absence.
  ann.send('SETNAME :Anna Müller', 'AWAY');
  await ann.until(/^:ann4!ann4@conclave SETNAME :Anna Müller$/);
  await ann.until(/ 305 /); // 305: no longer away
  await bob.until(/^:ann4!ann4@conclave SETNAME :Anna Müller$/);
  await bob.until(/^:ann4!ann4@conclave AWAY$/);
  bob.send('WHOIS ann4');
  await bob.until(/ 311 bob4 ann4 ann4 conclave \* :Anna Müller$/); // 311: WHOIS user
});

test('replies, reactions and deletions carry the ID of their message', async () => {
  const [ann, bob] = (await joinTwo('#tags', ['ann5', 'bob5'], `${TAGS} draft/message-redaction`)) as [
    IrcClient,
    IrcClient,
  ];
  ann.send('PRIVMSG #tags :question');
  const [, id] = /msgid=(\d+)/.exec(await bob.until(/ PRIVMSG #tags question$/)) ?? [];

  // bob replies and reacts. The server names the message in both spellings of the reply tag.
  bob.send(`@+draft/reply=${id} PRIVMSG #tags :answer`, `@+draft/react=👍;+draft/reply=${id} TAGMSG #tags`);
  await ann.until(
    new RegExp(`^@msgid=\\d+;\\+draft/reply=${id};\\+reply=${id} :bob5\\S+ PRIVMSG #tags answer$`),
  );
  await ann.until(
    new RegExp(`^@\\+draft/react=👍;\\+draft/reply=${id};\\+reply=${id} :bob5\\S+ TAGMSG #tags$`),
  );

  // bob can withdraw his reaction, but only ann can delete her message.
  bob.send(`@+draft/unreact=👍;+draft/reply=${id} TAGMSG #tags`, `REDACT #tags ${id}`);
  await ann.until(/^@\+draft\/unreact=👍;/);
  await bob.until(/^:\S+ FAIL REDACT REDACT_FORBIDDEN #tags /);
  ann.send(`REDACT #tags ${id} :typo`);
  await ann.until(new RegExp(` REDACT #tags ${id} typo$`));
  await bob.until(new RegExp(`:ann5\\S+ REDACT #tags ${id} typo$`));
});

test('a room rename arrives as RENAME with draft/channel-rename, else as PART and JOIN', async () => {
  const [ann, bob] = (await joinTwo('#before', ['ann6', 'bob6'])) as [IrcClient, IrcClient];
  const lee = await chat.logIn('lee6', { capabilities: 'draft/channel-rename' });
  lee.send('JOIN #before');
  await lee.until(/ 366 /);
  ann.send('RENAME #before #after');
  await lee.until(/^:ann6!ann6@conclave RENAME #before #after/);
  for (const client of [ann, bob]) {
    await client.until(/ PART #before :renamed to #after by ann6$/);
    await client.until(/ JOIN #after$/);
  }

  // A message to the old name still reaches the room.
  bob.send('PRIVMSG #before :what was under way arrives');
  await lee.until(/ PRIVMSG #after :what was under way arrives$/);
});

test('a new account joins #general automatically, but a temporary account does not', async () => {
  const ownChat = await IrcChat.start();
  const kim = await ownChat.connect();
  kim.send('NICK kim7', 'REGISTER * * secret-of-kim', 'USER kim 0 * kim');
  await kim.until(/ 422 /);
  await kim.until(/^:kim7!kim7@conclave JOIN #general$/);

  const temporary = await ownChat.logIn('passer7');
  temporary.send('PING end');
  await temporary.until(/ PONG /);
  expect(temporary.lines.some((line) => line.includes(' JOIN '))).toBe(false);
  await ownChat.stop();
});

test("a temporary account's QUIT is shown once, not once per shared room", async () => {
  const [ann, bob] = (await joinTwo('#quits', ['ann8', 'bob8'])) as [IrcClient, IrcClient];
  ann.send('JOIN #quits-too');
  await ann.until(/ 366 ann8 #quits-too /);
  bob.send('JOIN #quits-too');
  await ann.until(/bob8\S+ JOIN #quits-too$/);
  bob.send('QUIT :see you');
  await ann.until(/^:bob8!bob8@conclave QUIT :Quit: see you$/);
  ann.send('WHOWAS bob8', 'PING end');
  await ann.until(/ 314 ann8 bob8 bob8 conclave \* bob8$/); // 314: WHOWAS user
  await ann.until(/ PONG /);
  expect(ann.lines.filter((line) => /bob8\S+ (PART|QUIT)/.test(line))).toHaveLength(1);
});

test('a link to a deleted file is shown as its name and size', async () => {
  const [ann, bob] = (await joinTwo('#files', ['ann10', 'bob10'])) as [IrcClient, IrcClient];
  ann.send(`PRIVMSG #files :look /files/${'0123456789abcdef'.repeat(2)}/photo.jpg?bytes=81234&gone=yes`);
  await bob.until(/ PRIVMSG #files :look photo.jpg \(81 kB\) is gone$/);
});

test('control characters in PART and KICK reasons are escaped', async () => {
  const [ann, bob] = (await joinTwo('#reasons', ['ann11', 'bob11'])) as [IrcClient, IrcClient];
  const eve = await chat.connect();
  eve.send('NICK eve11', 'USER eve 0 * :Eve', 'JOIN #reasons', 'PART #reasons :\u{1b}[2Jbye');
  expect(await bob.until(/^:eve11\S+ PART /)).toContain('\\u{1b}[2Jbye');
  ann.send('KICK #reasons bob11 :\u{1b}]0;out\u{7}');
  expect(await bob.until(/ KICK /)).toContain('\\u{1b}]0;out\\u{7}');
});

test('backslashes in messages are unchanged, and control characters are escaped', async () => {
  const [ann, bob] = (await joinTwo('#texts', ['ann9', 'bob9'], 'draft/chathistory')) as [
    IrcClient,
    IrcClient,
  ];
  ann.send('PRIVMSG #texts :C:\\new\\table');
  await bob.until(/ PRIVMSG #texts C:\\new\\table$/);
  bob.send('CHATHISTORY LATEST #texts * 5');
  await bob.until(/ PRIVMSG #texts C:\\new\\table$/);
  const pipeClient = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  await pipeClient.ask('1|max9');
  await pipeClient.ask('3|bob9|\u{1b}[2J');
  expect(await bob.until(/^:max9\S+ PRIVMSG bob9 /)).toContain('\\u{1b}[2J');
  pipeClient.destroy();
});

test("a reply quotes its parent message, unless the recipient's client has used reply tags", async () => {
  const [ann, bob] = (await joinTwo('#answers', ['ann12', 'bob12'])) as [IrcClient, IrcClient];
  const eve = await chat.logIn('eve12', { capabilities: TAGS });
  eve.send('JOIN #answers', 'PRIVMSG #answers :lunch at noon, or is that too early for all of you today?');
  const [, id] = /msgid=(\d+)/.exec(await eve.until(/ PRIVMSG #answers /)) ?? [];

  // The replier is the first client that uses reply tags. The others see the first 40 characters of the
  // parent as a quote, except in an action (/me).
  const replier = await chat.logIn('web12', { capabilities: TAGS });
  replier.send(
    'JOIN #answers',
    `@+draft/reply=${id} PRIVMSG #answers :fine`,
    `@+draft/reply=${id} PRIVMSG #answers :/me nods`,
  );
  for (const client of [ann, bob, eve]) {
    await client.until(/web12\S+ PRIVMSG #answers :\(on "lunch at noon, or is that too early for …"\) fine$/);
    await client.until(/web12\S+ PRIVMSG #answers :.ACTION nods.$/);
  }

  // A plain message has no quote. Neither has a reply that is shown to the replier.
  ann.send(`PRIVMSG #answers :good`);
  await replier.until(/ PRIVMSG #answers good$/);
  eve.send(`@+draft/reply=${id} PRIVMSG #answers :see you`);
  await replier.until(/ PRIVMSG #answers :see you$/);
});

test("KICK without a reason has the kicker's nick as its reason", async () => {
  const [ann, bob] = (await joinTwo('#kicks', ['ann13', 'bob13'])) as [IrcClient, IrcClient];
  ann.send('KICK #kicks bob13');
  await bob.until(/^:ann13!ann13@conclave KICK #kicks bob13 ann13$/);
  await ann.until(/^:ann13!ann13@conclave KICK #kicks bob13 ann13$/);
});

test('a kicked user can rejoin in the first turn after the kick', async () => {
  const [ann, bob] = (await joinTwo('#rejoin', ['ann31', 'bob31'])) as [IrcClient, IrcClient];
  const { machine } = chat;
  const { account } = machine.credentialById('ann31123')!;

  // A room's outsiders are its invited and banned users. Record them after each turn of the event loop: bob
  // must never be listed, or his JOIN could be refused.
  const outsidersBetweenTurns = new Set<string>();
  const apply = machine.apply.bind(machine);
  const spy = vi.spyOn(machine, 'apply').mockImplementation((...args) => {
    queueMicrotask(() =>
      outsidersBetweenTurns.add(
        JSON.stringify(blocking(machine.conversations())?.outsiders(account, '#rejoin')),
      ),
    );
    return apply(...args);
  });
  onTestFinished(() => spy.mockRestore());

  ann.send('KICK #rejoin bob31');
  await bob.until(/ KICK #rejoin bob31 /);
  bob.send('JOIN #rejoin');
  expect(await bob.until(/ (366|473) /)).toContain(' 366 ');
  expect([...outsidersBetweenTurns]).toEqual(['[]']);
});

test('the server replies to CTCP requests for a user, refuses DCC, and relays neither', async () => {
  const [ann, bob] = (await joinTwo('#programs', ['ann14', 'bob14'])) as [IrcClient, IrcClient];
  const sendCtcp = (request: string): void => ann.send(`PRIVMSG bob14 :\u{1}${request}\u{1}`);

  // CTCP requests are messages between `\u{1}` characters, which a client normally answers by itself.
  sendCtcp('VERSION');
  expect(await ann.until(/^:bob14!bob14@conclave NOTICE ann14 /)).toContain(
    '\u{1}VERSION Conclave 1 (the server',
  );
  sendCtcp('PING 1766 55');
  expect(await ann.until(/ NOTICE ann14 /)).toContain(':\u{1}PING 1766 55\u{1}');

  // DCC is a direct file transfer between clients.
  sendCtcp('DCC SEND secret.txt 1 2 3');
  await ann.until(/ 404 ann14 bob14 :DCC is not supported/);

  // An unknown request and one to a room are not relayed either. "done" shows that all were processed.
  sendCtcp('constructor');
  ann.send('PRIVMSG #programs :\u{1}VERSION\u{1}', 'PRIVMSG bob14 :done');
  await bob.until(/ PRIVMSG bob14 done$/);
  expect(bob.lines.filter((line) => line.includes('\u{1}'))).toEqual([]);
});

test('the away status survives a new login, and its text is truncated between graphemes', async () => {
  const kim = await chat.connect();
  kim.send('NICK kim15', 'REGISTER * * secret-of-kim', 'USER kim 0 * kim');
  await kim.until(/ 422 /);
  kim.send(`AWAY :${'👩‍👩‍👧‍👦'.repeat(18)}`);
  await kim.until(/ 306 /);
  kim.send('QUIT');
  await kim.closed();

  // The limit is 100 code points, and this emoji has seven, so 14 whole ones fit.
  const again = await chat.logIn('kim15', { password: 'secret-of-kim' });
  again.send('WHOIS kim15');
  const [, text = ''] = / 301 kim15 kim15 :?(.*)$/.exec(await again.until(/ 301 /)) ?? [];
  expect(text).toBe('👩‍👩‍👧‍👦'.repeat(14));
  expect(again.lines.find((line) => / 306 /.test(line))).toContain('still marked as being away');
});

test('missed messages arrive in a chathistory batch, so that bots can ignore old commands', async () => {
  const [ann] = (await joinTwo('#missed', ['ann16', 'bob16'])) as [IrcClient, IrcClient];
  const bot = await chat.connect();
  bot.send('NICK bot16', 'REGISTER * * secret-of-bot', 'USER bot 0 * bot');
  await bot.until(/ 422 /);
  bot.send('JOIN #missed');
  await bot.until(/ 366 /);
  bot.send('QUIT');
  await bot.closed();
  ann.send(
    'PRIVMSG #missed :!restart',
    'PRIVMSG bot16 :!stop',
    'TOPIC #missed :tea',
    'PRIVMSG #missed :!again',
  );
  await ann.until(/ TOPIC #missed tea$/);

  // The messages that the bot has missed carry the tag of a batch.
  const again = await chat.logIn('bot16', { password: 'secret-of-bot', capabilities: 'batch' });
  const [, room] =
    /BATCH \+(\S+) chathistory #missed$/.exec(await again.until(/ BATCH \+\S+ chathistory #missed$/)) ?? [];
  await again.until(new RegExp(`^@batch=${room} :ann16\\S+ PRIVMSG #missed !restart$`));
  await again.until(new RegExp(`^@batch=${room} :ann16\\S+ PRIVMSG #missed !again$`));
  await again.until(new RegExp(`BATCH -${room}$`));

  // Only the live message is outside a batch. The missed direct message has arrived too.
  ann.send('PRIVMSG #missed :!now');
  await again.until(/^:ann16\S+ PRIVMSG #missed !now$/);
  expect(
    again.lines.filter((line) => line.includes(' PRIVMSG ') && !line.startsWith('@batch=')),
  ).toHaveLength(1);
  expect(again.lines.some((line) => line.includes(' PRIVMSG bot16 !stop'))).toBe(true);
});

test("a purge of a user's messages is announced in a server NOTICE", async () => {
  const ownChat = await IrcChat.start();
  const [ann, eve] = [await ownChat.logIn('ann9'), await ownChat.logIn('eve9')];
  ann.send('JOIN #clean');
  await ann.until(/ 366 /);
  eve.send('JOIN #clean', 'PRIVMSG #clean :buy');
  await ann.until(/ PRIVMSG #clean buy$/);
  const account = ownChat.machine.credentialById('eve9123')!.account;

  // Submit the commands with which an operator's purge removes all of eve's messages.
  const written = ownChat.machine.people().writtenBy({ name: 'eve9', room: '', sinceMs: 0 }).next();
  const messagesOfEve = written.done === true ? written.value : [];
  const last = ownChat.machine.conversations().last;
  for (const command of removalCommands(account, messagesOfEve, { last }))
    ownChat.node.submit(command, () => undefined);
  await ann.until(/^:n1\.conclave NOTICE #clean :an operator removed what eve9 wrote from \d+ to \d+$/);
  await ownChat.stop();
});

test('the server kicks a member whose access a newer import revokes', async () => {
  const ownChat = await IrcChat.start();
  const [ann, eve] = [await ownChat.logIn('ann9'), await ownChat.logIn('eve9')];
  const [owner, member] = ['ann9', 'eve9'].map(
    (name) => ownChat.machine.credentialById(`${name}123`)!.account,
  );
  const members = [owner!, member!].map((account) => ({ account, rank: 'member' as const }));
  // Import a private Slack channel with both users as members. The command's stored kind is `bring`.
  const opening = { members, entry: 'invited', shows: 'all', writes: 'all', topics: 'all' } as const;
  const beginning = { kind: 'room', name: '#den', topic: '', aside: '' } as const;
  const origin = 'slack T1 C1';
  await new Promise((done) =>
    ownChat.node.submit(
      { kind: 'bring', origin, beginning, after: 0, authors: [], lines: [], opening },
      done,
    ),
  );
  for (const client of [ann, eve]) {
    client.send('JOIN #den');
    await client.until(/ 366 /);
  }

  // A newer import of the channel no longer lists eve, so her rank becomes `none`.
  const revoked = [{ account: member!, rank: 'none' as const }];
  ownChat.node.submit(
    { kind: 'revoke-imported', operator: 'root', origin, members: revoked, closes: false, archives: false },
    () => undefined,
  );
  await ann.until(/^:n1\.conclave KICK #den eve9 /);
  await eve.until(/ PART #den/);
  await ownChat.stop();
});

test('modes +m, +t and +v restrict writing and topic changes', async () => {
  const ownChat = await IrcChat.start();
  const [ann, bob] = [await ownChat.logIn('ann'), await ownChat.logIn('bob')];
  // The welcome and ChanServ's help announce the modes.
  expect(ann.lines.join('\n')).toMatch(/ CHANMODES=b,,,imnst .* PREFIX=\(ov\)@\+ /s);
  ann.send('CS HELP');
  await ann.until(/:VOICE #room /);
  for (const client of [ann, bob]) {
    client.send('JOIN #news');
    await client.until(/ 366 /);
  }

  // With +m only operators and voiced members may write, and with +t only operators may set the topic.
  ann.send('MODE #news +mt');
  await bob.until(/^:ann!ann@conclave MODE #news \+m$/);
  await bob.until(/^:ann!ann@conclave MODE #news \+t$/);
  bob.send('PRIVMSG #news :may I?', 'TOPIC #news :mine', 'MODE #news +v bob');
  await bob.until(/ 404 bob #news /);
  await bob.until(/ 482 bob #news /);
  await bob.until(/ 482 bob #news /);

  // ann gives bob a voice (+v), which NAMES shows as `+`.
  ann.send('MODE #news +v bob', 'MODE #news +v ann', 'MODE #news +v nobody', 'MODE #news');
  await bob.until(/^:ann!ann@conclave MODE #news \+v bob$/);
  await ann.until(/ 401 ann nobody /); // 401: no such nick
  await ann.until(/ 324 ann #news \+mnt$/);
  bob.send('PRIVMSG #news :thanks', 'NAMES #news');
  await ann.until(/ PRIVMSG #news thanks$/);
  await bob.until(/ 353 bob = #news :@ann \+bob$/); // 353: member list

  // ann undoes all three modes.
  ann.send('PRIVMSG ChanServ :DEVOICE #news bob', 'MODE #news -m-t');
  await bob.until(/ MODE #news -v bob$/);
  await bob.until(/ MODE #news -m$/);
  await bob.until(/ MODE #news -t$/);
  bob.send('TOPIC #news :everybody');
  await ann.until(/ TOPIC #news everybody$/);
  await ownChat.stop();
});

test('code fences are dropped for plain clients, and a reaction becomes a NOTICE to the author', async () => {
  const [ann, bob] = (await joinTwo('#code', ['ann17', 'bob17'])) as [IrcClient, IrcClient];
  const eve = await chat.logIn('eve17', { capabilities: `${TAGS} batch draft/multiline` });
  eve.send('JOIN #code');
  await eve.until(/ 366 /);
  eve.send(
    'BATCH +1 draft/multiline #code',
    ...['```js', 'if (a)', '  b();', '```'].map((line) => `@batch=1 PRIVMSG #code :${line}`),
    'BATCH -1',
    'PRIVMSG #code :```',
  );

  // bob gets the code without its fences. The last fence is a message of its own, so it stays.
  await bob.until(/^:eve17\S+ PRIVMSG #code :if \(a\)$/);
  await bob.until(/^:eve17\S+ PRIVMSG #code : {2}b\(\);$/);
  await bob.until(/^:eve17\S+ PRIVMSG #code ```$/);

  // eve's reaction is shown to ann, who wrote the message, and not to bob.
  ann.send('PRIVMSG #code :lunch at 12?');
  const [, id] = /msgid=(\d+)/.exec(await eve.until(/ PRIVMSG #code :lunch at 12\?$/)) ?? [];
  eve.send(`@+draft/react=👍;+draft/reply=${id} TAGMSG #code`, 'PRIVMSG #code :done');
  await ann.until(/^:eve17!eve17@conclave NOTICE #code :👍 on "lunch at 12\?"$/);
  await bob.until(/ PRIVMSG #code done$/);
  expect(bob.lines.filter((line) => line.includes(' NOTICE '))).toEqual([]);
});

test('a kicked user can rejoin, and MARKREAD never moves backwards', async () => {
  const [ann, bob] = (await joinTwo('#back', ['ann18', 'bob18'], 'draft/read-marker')) as [
    IrcClient,
    IrcClient,
  ];
  ann.send('KICK #back bob18 :off');
  await bob.until(/ KICK #back bob18 off$/);
  await ann.until(/ KICK #back bob18 off$/);
  ann.send('PING kicked');
  await ann.until(/ PONG /);

  // The reply to JOIN includes the read mark, which is `*` while there is none.
  bob.send('JOIN #back');
  await bob.until(/ MARKREAD #back \*$/);
  bob.send(
    'MARKREAD #back timestamp=2020-03-15T10:00:00.000Z',
    'MARKREAD #back timestamp=2019-01-01T00:00:00.000Z',
  );
  // Both commands are answered with the later time.
  await bob.until(/ MARKREAD #back timestamp=2020-03-15T10:00:00\.000Z$/);
  await bob.until(/ MARKREAD #back timestamp=2020-03-15T10:00:00\.000Z$/);
});

test('ChanServ TALK opens a group conversation, which cannot be joined by name', async () => {
  const ownChat = await IrcChat.start();
  const [ann, bob, zoe] = [
    await ownChat.logIn('ann'),
    await ownChat.logIn('bob'),
    await ownChat.logIn('zoe'),
  ];
  ann.send('CS TALK bob', 'CS TALK bob zoe');
  await ann.until(/ NOTICE ann :A group conversation needs at least three people. For one, type \/msg bob$/);
  const joined = await bob.until(/^:bob!bob@conclave JOIN #ann-bob-zoe~\d+$/);
  const name = joined.split(' ').at(-1) ?? '';
  await ann.until(new RegExp(`You are in ${name}$`));

  // The conversation acts as an invite-only room (+i), whose modes bob cannot change.
  bob.send(`PRIVMSG ${name} :tea?`, `MODE ${name}`, `CS INFO ${name}`, `MODE ${name} +m`, `JOIN ${name}`);
  await zoe.until(new RegExp(` PRIVMSG ${name} tea\\?$`));
  await bob.until(/ 324 bob \S+ \+in$/);
  await bob.until(/ is a group conversation with ann, zoe, and has 3 members$/);
  await bob.until(/ 482 bob /);

  // After leaving, bob can return only with TALK, which finds the same conversation.
  bob.send(`PART ${name}`, `JOIN ${name}`);
  await bob.until(/ PART /);
  await bob.until(/ 473 bob \S+ :Cannot join a group conversation by name. Type \/msg ChanServ TALK /);
  bob.send('JOIN #~17');
  expect(await bob.until(/ bob #~17 /)).toMatch(/ 473 bob #~17 :Cannot join a group conversation by name/);
  bob.send('CS TALK ann zoe');
  await bob.until(new RegExp(` JOIN ${name}$`));
  await ownChat.stop();
});

test('an archived room shows as +m and rejects messages with the reason', async () => {
  const ownChat = await IrcChat.start();
  const [ann, bob] = [await ownChat.logIn('ann', { password: '' }), await ownChat.logIn('bob')];
  for (const client of [ann, bob]) {
    client.send('JOIN #old');
    await client.until(/ 366 /);
  }
  const pipe = await LineClient.connect({ host: '127.0.0.1', port: ownChat.pipePort });
  // Log in to the same account over the pipe protocol, which can archive rooms.
  pipe.write('hello|a-program-of-ann-for-tests|1|device\n#1|0|ann123\n#2|room|#old|writes|nobody\n');
  await bob.until(/^:ann!ann@conclave MODE #old \+m$/);
  await bob.until(/^:ann!ann@conclave NOTICE #old :archived the room: nobody writes there any more$/);

  // Even the owner cannot write, but she can reopen the room with -m.
  ann.send('PRIVMSG #old :one more', 'CS INFO #old', 'MODE #old -m');
  await ann.until(/ 404 ann #old :#old is archived/);
  await ann.until(/ :It is archived and read-only$/);
  await bob.until(/ MODE #old -m$/);
  await ownChat.stop();
});

test("a room operator can REDACT others' messages, and an app password only logs in", async () => {
  const ownChat = await IrcChat.start();
  const capabilities = 'message-tags draft/message-redaction';
  const [ann, bob] = [
    await ownChat.logIn('ann', { capabilities }),
    await ownChat.logIn('bob', { capabilities }),
  ];
  ann.send('NS REGISTER password-of-ann', 'JOIN #news');
  await ann.until(/ JOIN #news$/);
  bob.send('JOIN #news', 'PRIVMSG #news :buy this');
  const [, id] = /msgid=(\d+)/.exec(await ann.until(/ PRIVMSG #news :buy this$/)) ?? [];
  ann.send(`REDACT #news ${id} :no ads`);
  await bob.until(new RegExp(`:ann!ann@conclave REDACT #news ${id} :no ads$`));

  // Over the pipe protocol, ann creates an app password (`app|label|password`) for her client irssi.
  const pipe = await LineClient.connect({ host: '127.0.0.1', port: ownChat.pipePort });
  pipe.write('hello|a-program-of-ann-for-tests|1|device\n#1|0|ann123|password-of-ann\n');
  pipe.write('#2|app|irssi|code-for-irssi-0123456789\n');
  for (let line = ''; !line.startsWith('#2|ok');) line = await pipe.nextLine();

  // With it, irssi can write messages, but cannot change the account's password.
  const irssi = await ownChat.logIn('ann', { password: 'code-for-irssi-0123456789' });
  irssi.send('NS SET PASSWORD password-of-ann another-one', 'PRIVMSG #news :from irssi');
  await irssi.until(/ :An app password only logs in/);
  await bob.until(/ PRIVMSG #news :from irssi$/);
  await ownChat.stop();
});

test('WHOWAS reports registered accounts, online or offline', async () => {
  const [ann, bob] = [await chat.logIn('ann40'), await chat.logIn('bob40')];
  ann.send('NS REGISTER password-of-ann', 'SETNAME :Ann Other');
  await ann.until(/:ann40 is your account now/);
  bob.send('WHOWAS ann40', 'WHOWAS nobody40');
  await bob.until(/ 314 bob40 ann40 ann40 conclave \* :?Ann/); // 314: WHOWAS user
  await bob.until(/ 312 bob40 ann40 \S+ Conclave$/); // 312: server and last seen
  await bob.until(/ 406 bob40 nobody40 /); // 406: no such past nick

  // Once ann is offline, the reply 312 has the time of her QUIT in place of the server's description.
  ann.send('QUIT :bye');
  await ann.closed();
  bob.send('WHOWAS ann40');
  await bob.until(/ 330 bob40 ann40 ann40 /); // 330: logged in as
  await bob.until(/ 312 bob40 ann40 \S+ 2\d{3}-\d\d-\d\dT\S+Z$/); // 312: server and last seen
  await bob.until(/ 369 /); // 369: end of WHOWAS
});
