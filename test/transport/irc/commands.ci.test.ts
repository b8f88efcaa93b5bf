/*
 * Checks the reply to each IRC command. Ann sends the commands. She and bob, a bot, are in #tea and #milk. A
 * temporary account has no password.
 *
 * IRC reply numbers: 366 end of member list (JOIN is done), 422 no MOTD (registration is done).
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { IrcChat, type IrcClient } from './irc-harness.ts';

let chat: IrcChat;
let ann: IrcClient;
beforeAll(async () => {
  chat = await IrcChat.start();
  ann = await chat.logIn('ann');
  const bob = await chat.logIn('bob');
  for (const client of [ann, bob]) {
    client.send('JOIN #tea,#milk');
    await client.until(/ 366 \S+ #milk /);
  }
  bob.send('MODE bob +B');
  await bob.until(/ MODE bob \+B$/);
});
afterAll(() => chat.stop());

/** Returns all lines of the reply to a command. Numeric replies lose their source and the client's nick. */
async function replyTo(line: string): Promise<readonly string[]> {
  const from = ann.lines.length;
  ann.send(line, 'PING end');
  await ann.until(/ PONG \S+ end$/);
  return ann.lines.slice(from, -1).map((line) => line.replace(/^:n1\.conclave (\d+) ann /, '$1 '));
}

/**
 * Each row is a command, followed by the expected lines of its reply. The rows share one chat and run in
 * order. A row with only a command expects no reply.
 */
const REPLIES: readonly (readonly [string, ...(string | RegExp)[]])[] = [
  ['NOSUCH x', '421 NOSUCH :Unknown command'],
  ['JOIN', '461 JOIN :Not enough parameters'],
  ['PRIVMSG', '411 :No recipient given (PRIVMSG)'],
  ['PRIVMSG bob', '412 :No text to send'],
  ['PRIVMSG nobody :hi', '401 nobody :No such nick'],
  ['PRIVMSG #nowhere :hi', '403 #nowhere :No such channel'],
  ['TOPIC #tea', '331 #tea :No topic is set'],
  ['TOPIC #tea :Green, or black', ':ann!ann@conclave TOPIC #tea :Green, or black'],
  // The reply 333 has the topic's setter, and the time in seconds since 1970.
  ['TOPIC #tea', '332 #tea :Green, or black', /^333 #tea ann \d{10}$/],
  ['NAMES #nowhere', '366 #nowhere :End of /NAMES list'],
  ['MODE #tea', '324 #tea +n', /^329 #tea \d{10}$/],
  ['MODE ann', '221 +i'],
  ['MODE bob', "502 :Can't change mode for other users"],
  ['MODE #tea +k secret', /^696 #tea k \* :Room keys are not supported/],
  ['MODE #tea +l 5', /^696 #tea l \* :Member limits are not supported/],
  ['MODE #tea +m', ':ann!ann@conclave MODE #tea +m'],
  ['MODE #tea -m', ':ann!ann@conclave MODE #tea -m'],
  ['MODE #tea +x', '472 x :is unknown mode char to me'],
  ['INVITE bob #tea', '443 bob #tea :is already on channel'],
  ['ISON bob nobody ANN', '303 :bob ann'],
  ['USERHOST bob', '302 bob=+bob@conclave'],
  // In a reply to WHO, `H` means here (not away), `@` room operator, and `B` bot. The letters after `%`
  // select the fields of the reply, and 42 is a token that it repeats.
  ['WHO bob', '352 * bob conclave * bob HB :0 bob', '315 bob :End of WHO list'],
  ['WHO #tea %tcnf,42', /^354 42 #tea ann H@?$/, /^354 42 #tea bob H@?B$/, '315 #tea :End of WHO list'],
  ['WHO b*b %n', '354 bob', '315 b*b :End of WHO list'],
  [
    'WHOIS bob',
    '311 bob bob conclave * bob',
    /^319 bob :@?#\w+ @?#\w+$/,
    '335 bob :is a bot',
    '318 bob :End of /WHOIS list',
  ],
  ['WHOIS nobody', '401 nobody :No such nick', '318 nobody :End of /WHOIS list'],
  ['WHOWAS nobody', '406 nobody :There was no such nickname', '369 nobody :End of WHOWAS'],
  ['LIST *ea', '321 Channel :Users  Name', '322 #tea 2 :Green, or black', '323 :End of /LIST'],
  // `>1` selects rooms with more than one member, and `!` excludes those that match a mask.
  ['LIST >1,!*ea', '321 Channel :Users  Name', '322 #milk 2 :', '323 :End of /LIST'],
  ['LIST >5', '321 Channel :Users  Name', '323 :End of /LIST'],
  ['TIME nowhere.example', '402 nowhere.example :No such server'],
  ['TIME', /^391 n1\.conclave :\w{3}, /],
  ['OPER root secret', /^491 /],
  ['WALLOPS :hi', /^481 /],
  ['HELP nothing', '524 nothing :No help on this. Try HELP'],
  ['HELP privmsg', '704 privmsg :PRIVMSG target :text', '705 privmsg :', /^706 privmsg :Sends /],
  ['HELP constructor', '524 constructor :No help on this. Try HELP'],
  ['HELP :no such thing', '524 * :No help on this. Try HELP'],
  [
    'HELP mode',
    '704 mode :Room modes and user modes',
    '705 mode :',
    ...Array<RegExp>(5).fill(/^705 /),
    /^706 mode :\+B /,
  ],
  ['WHOIS BOB,ann', ...Array<RegExp>(3).fill(/^3\d\d bob /), '318 BOB,ann :End of /WHOIS list'],
  ['WHOIS nowhere.example bob', '402 nowhere.example :No such server'],
  ['WHOIS', '431 :No nickname given'],
  ['WHOWAS', '431 :No nickname given'],
  ['NICK', '431 :No nickname given'],
  ['PING', '409 :No origin specified'],
  ['PING :', '409 :No origin specified'],
  ['PING a b', ':n1.conclave PONG n1.conclave a'],
  ['LINKS', '364 * n1.conclave :0 Conclave', '365 * :End of /LINKS list'],
  ['ADMIN', '256 n1.conclave :Administrative info', /^257 :/, /^258 :/, /^259 :/],
  ['INFO nowhere.example', '402 nowhere.example :No such server'],
  ['INFO', /^371 :/, /^371 :/, '374 :End of INFO'],
  ['MOTD', '422 :There is no message of the day'],
  ['TAGMSG', '461 TAGMSG :Not enough parameters'],
  ['TAGMSG #nowhere', '403 #nowhere :No such channel'],
  ['TAGMSG nobody', '401 nobody :No such nick'],
  ['INVITE nobody #tea', '401 nobody :No such nick'],
  ['INVITE bob #nowhere', '403 #nowhere :No such channel'],
  ['INVITE', '337 :End of /INVITE list'],
  ['KICK #tea nobody', '401 nobody :No such nick'],
  ['KICK #nowhere bob', '403 #nowhere :No such channel'],
  ['PART #nowhere', '403 #nowhere :No such channel'],
  ['JOIN tea', /^403 tea :/],
  ['MODE #nowhere', '403 #nowhere :No such channel'],
  ['MODE #tea +b', '368 #tea :End of channel ban list'],
  ['MODE #tea +b *!*@10.0.0.1', /^696 #tea b \*!\*@10\.0\.0\.1 :/],
  ['MODE #tea +o ann'],
  ['MODE ann +x', '501 :Unknown MODE flag'],
  ['MODE nobody', '401 nobody :No such nick'],
  ['NAMES', '366 * :End of /NAMES list'],
  ['AWAY :gone', '306 :You have been marked as being away'],
  ['USERHOST ann', '302 ann=-ann@conclave'],
  ['AWAY', '305 :You are no longer marked as being away'],
  // MONITOR adds (+), removes (-), lists (L) and clears (C) watched nicks, or shows their status (S). 730
  // means online, and 731 offline.
  ['MONITOR + bob,nobody', '730 bob!bob@conclave', '731 nobody'],
  ['MONITOR L', '732 bob,nobody', '733 :End of MONITOR list'],
  ['MONITOR - nobody'],
  ['MONITOR S', '730 bob!bob@conclave'],
  ['MONITOR C'],
  ['CAP NOSUCH', '410 NOSUCH :Invalid CAP command'],
  ['CAP REQ :sasl nosuch', ':n1.conclave CAP ann NAK :sasl nosuch'],
  ['NICK bob', '433 bob :Nickname is already in use'],
  ['NICK *', /^432 \* :/],
  ['NICK ann'],
  ['NICK Ann', /^447 :Your nick stays ann,/],
  ['USER a 0 * b', '462 :You may not reregister'],
];

test.each(REPLIES.map(([command, ...expected]) => ({ command, expected })))(
  'replies to $command',
  async (row) => {
    const { command, expected } = row;
    const reply = await replyTo(command);
    expect(reply).toHaveLength(expected.length);
    for (const [index, line] of expected.entries())
      if (typeof line === 'string') expect(reply[index]).toBe(line);
      else expect(reply[index]).toMatch(line);
  },
);

test('LIST handles a mask of 150 wildcards without hanging', async () => {
  // No room matches, so the reply has only the start and the end of the list.
  expect(await replyTo(`LIST ${'*a'.repeat(150)}b`)).toHaveLength(2);
});

test('JOIN, PRIVMSG, WHOIS and WHO show the account of a registered user, and none for a temporary account', async () => {
  const reader = await chat.logIn('cleo', { capabilities: 'account-tag extended-join' });
  reader.send('JOIN #accounts');
  await reader.until(/^:cleo!cleo@conclave JOIN #accounts \* cleo$/);

  const owner = await chat.connect();
  owner.send('NICK dora', 'REGISTER * * secret-of-dora', 'USER dora 0 * dora');
  await owner.until(/ 422 /);
  owner.send('JOIN #accounts', 'PRIVMSG #accounts :hi');
  await reader.until(/^@account=dora :dora!dora@conclave JOIN #accounts dora dora$/);
  await reader.until(/^@account=dora :dora!dora@conclave PRIVMSG #accounts hi$/);

  // `%na` selects the nick and the account, which is 0 for a temporary account.
  reader.send('WHOIS dora', 'WHO #accounts %na');
  await reader.until(/ 330 cleo dora dora :is logged in as$/); // 330: logged in as
  await reader.until(/ 354 cleo cleo 0$/); // 354: extended WHO reply
  await reader.until(/ 354 cleo dora dora$/); // 354: extended WHO reply
});

test('members with invite-notify see invitations that others send', async () => {
  const reader = await chat.logIn('eric', { capabilities: 'invite-notify' });
  reader.send('JOIN #tea');
  await reader.until(/ 366 /);
  const temporary = await chat.logIn('fern');
  ann.send('INVITE fern #tea');
  await reader.until(/^:ann!ann@conclave INVITE fern #tea$/);
  await temporary.until(/^:ann!ann@conclave INVITE fern #tea$/);
});

test('CAP LS without a version omits values after CAP LS 302, and CAP END aborts SASL', async () => {
  const client = await chat.connect();
  client.send('CAP LS 302');
  await client.until(/[ :]sasl=PLAIN\b/);
  client.send('CAP LS');
  await client.until(/ CAP \* LS .* sasl server-time /);

  // The client begins a SASL login. Its NICK and USER are incomplete, so it is not registered yet.
  client.send('NICK', 'USER gina 0 * :', 'USER  0 * gina', 'CAP REQ sasl', 'AUTHENTICATE PLAIN');
  await client.until(/ 431 \* /); // 431: no nick given
  await client.until(/ 461 \* USER /); // 461: too few parameters

  client.send('NICK gina', 'USER gina 0 * gina', 'CAP END');
  await client.until(/^AUTHENTICATE \+$/);
  await client.until(/ 906 gina /); // 906: SASL aborted
  await client.until(/ 001 gina /); // 001: welcome
});

test("an account's hostmask and real name ignore the values in USER", async () => {
  const first = await chat.connect();
  first.send('NICK otto', 'REGISTER * * secret-of-otto', 'USER ~hh-1@home 0 * :Otto H.');
  await first.until(/ 422 /);
  const second = await chat.logIn('paul');
  second.send('WHO otto', 'WHOIS otto', 'USERHOST otto');
  await second.until(/ 352 paul \* otto conclave \* otto H :0 otto$/); // 352: WHO reply
  await second.until(/ 311 paul otto otto conclave \* otto$/); // 311: WHOIS user
  await second.until(/ 302 paul otto=\+otto@conclave$/); // 302: USERHOST reply
});

test("a temporary account's hostmask and real name come from USER", async () => {
  const first = await chat.connect();
  first.send('NICK hugo', 'USER ~hh-1@home 0 * :Hugo H.');
  await first.until(/ 422 /);
  first.send('JOIN #users', 'PRIVMSG #users :hi');

  // Of the user name `~hh-1@home`, only `hh-1` is kept.
  const second = await chat.logIn('ines', { capabilities: 'userhost-in-names' });
  second.send('JOIN #users', 'WHO hugo', 'WHOIS hugo', 'USERHOST hugo');
  await second.until(/ 353 ines = #users :@hugo!hh-1@conclave ines!ines@conclave$/); // 353: member list
  await second.until(/ 352 ines \* hh-1 conclave \* hugo H :0 Hugo H\.$/); // 352: WHO reply
  await second.until(/ 311 ines hugo hh-1 conclave \* :Hugo H\.$/); // 311: WHOIS user
  await second.until(/ 302 ines hugo=\+hh-1@conclave$/); // 302: USERHOST reply

  first.send('QUIT');
  await second.until(/^:hugo!\S+ QUIT :Quit: $/);
  second.send('WHOWAS hugo');
  await second.until(/ 314 ines hugo hh-1 conclave \* :Hugo H\.$/); // 314: WHOWAS user
});

test('LUSERS reports the current and peak number of users', async () => {
  // The reply 265 starts with the current number and the peak.
  const localUsersLine = (await replyTo('LUSERS')).find((line) => line.startsWith('265 '));
  const [, online = 0, peak = 0] = (/^265 (\d+) (\d+) :/.exec(localUsersLine ?? '') ?? []).map(Number);
  expect(peak).toBeGreaterThanOrEqual(online);
  expect(peak).toBeGreaterThan(1);
});

test('RENAME and REDACT relay their reasons, and RENAME may change only the case', async () => {
  const owner = await chat.logIn('jana', { capabilities: 'draft/channel-rename draft/message-redaction' });
  const plain = await chat.logIn('karl');
  owner.send('JOIN #Old');
  await owner.until(/ 366 /);
  plain.send('JOIN #old');
  await plain.until(/ 366 /);

  owner.send('RENAME #old #OLD :louder');
  await owner.until(/^:jana!jana@conclave RENAME #old #OLD louder$/);
  owner.send('RENAME #old #new :better');
  await owner.until(/^:jana!jana@conclave RENAME #old #new better$/);
  // karl's client does not support RENAME, so it sees a PART and a JOIN.
  await plain.until(/^:karl!karl@conclave PART #OLD better$/);
  await plain.until(/^:karl!karl@conclave JOIN #new$/);

  // `id` is the chat's newest message ID, so the next message gets `id + 1`.
  const id = chat.machine.conversations().last ?? 0;
  owner.send('PRIVMSG #new :oops', `REDACT #new ${id + 1} :typo`);
  await owner.until(new RegExp(`^:jana!jana@conclave REDACT #new ${id + 1} typo$`));
});

test('REGISTER makes a temporary account permanent, and notifies clients with account-notify', async () => {
  const reader = await chat.logIn('lena', { capabilities: 'account-notify' });
  const temporary = await chat.logIn('mila');
  for (const client of [reader, temporary]) {
    client.send('JOIN #keepers');
    await client.until(/ 366 /);
  }

  // The password contains `|`, the separator of the chat's own protocol, and spaces.
  temporary.send('REGISTER * * :x|secret of mila', 'REGISTER * * again');
  await temporary.until(/ REGISTER SUCCESS mila :/);
  await temporary.until(/ 900 mila mila!mila@conclave mila :/); // 900: logged in
  await temporary.until(/ FAIL REGISTER ALREADY_AUTHENTICATED mila :/);
  await reader.until(/^:mila!mila@conclave ACCOUNT mila$/);

  // The account and its room outlast the connection.
  temporary.send('QUIT');
  await temporary.closed();
  const again = await chat.connect();
  again.send('PASS :x|secret of mila', 'NICK mila', 'USER mila 0 * mila');
  await again.until(/ JOIN #keepers$/);
});
