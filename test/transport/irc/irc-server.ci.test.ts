/*
 * Tests the IRC server on real sockets. A temporary account has no password. The server sends a PING after
 * messages, and the client's PONG is a receipt that confirms them.
 *
 * IRC reply numbers: 366 end of member list (JOIN is done), 422 no MOTD (registration is done), 464 wrong
 * password.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createServer } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LineClient } from '../../support/line-client.ts';
import { until } from '../../support/until.ts';
import { IrcChat } from './irc-harness.ts';

let chat: IrcChat;
beforeAll(async () => {
  chat = await IrcChat.start();
});
afterAll(() => chat.stop());

const CAPABILITIES = 'server-time message-tags echo-message batch labeled-response account-tag';

test('IRC users exchange room messages and direct messages', async () => {
  const ann = await chat.logIn('ann1');
  const bob = await chat.logIn('bob1');
  ann.send('JOIN #talk');
  await ann.until(/ 366 ann1 #talk /);
  bob.send('JOIN #talk', 'PRIVMSG #talk :hello \u{2}all', 'PRIVMSG ann1 :\u{1}ACTION waves\u{1}');
  await ann.until(/^:bob1!bob1@conclave JOIN #talk$/);
  await ann.until(/^:bob1!bob1@conclave PRIVMSG #talk :hello all$/);
  await ann.until(/^:bob1!bob1@conclave PRIVMSG ann1 :.ACTION waves.$/);
  // The sender gets no echo of its messages.
  expect(bob.lines.some((line) => line.includes(' PRIVMSG '))).toBe(false);
});

test('missed and unconfirmed messages arrive at the next login, and confirmed ones do not', async () => {
  const owner = await chat.logIn('ann2');
  owner.send('JOIN #away');
  await owner.until(/ 366 /);
  const first = await chat.connect();
  first.send('NICK zoe2', 'REGISTER * * secret-of-zoe', 'USER zoe 0 * zoe');
  await first.until(/REGISTER SUCCESS zoe2/);
  first.send('JOIN #away');
  await first.until(/ 366 /);

  // zoe's first connection receives "one" and "two", and misses "three".
  owner.send('PRIVMSG #away :one');
  await first.until(/ PRIVMSG #away one$/);
  // The client confirms this message, but not the next one.
  const { last } = chat.machine.conversations();
  await until('the first message is confirmed', async () => first.confirmedUpTo >= last || undefined);
  first.answersPings = false;
  owner.send('PRIVMSG #away :two');
  await first.until(/ PRIVMSG #away two$/);
  first.drop();
  owner.send('PRIVMSG #away :three');

  const second = await chat.logIn('zoe2', { password: 'secret-of-zoe' });
  await second.until(/ JOIN #away$/);
  await second.until(/ PRIVMSG #away three$/);
  const texts = second.lines.filter((line) => line.includes(' PRIVMSG '));
  expect(texts.map((line) => line.split(' ').at(-1))).toEqual(['two', 'three']);
});

test("a wrong password is rejected with a hint, and the account's owner stays connected", async () => {
  const owner = await chat.connect();
  owner.send('NICK kim3', 'REGISTER * * right-password', 'USER kim 0 * kim');
  await owner.until(/ 422 /);

  const thief = await chat.connect();
  thief.send('PASS wrong', 'NICK kim3', 'USER kim 0 * kim');
  expect(await thief.until(/ 464 /)).toContain('Set the password of kim3 as the server password');
  await thief.closed();

  // Without any password, the nick is refused with a hint too.
  const otherClient = await chat.connect();
  otherClient.send('NICK kim3', 'USER kim 0 * kim');
  expect(await otherClient.until(/ 433 /)).toContain('set its password'); // 433: nick in use

  owner.send('PING still-here');
  await owner.until(/PONG/);
});

test('SASL login accepts a device name after the account name', async () => {
  const owner = await chat.connect();
  owner.send('NICK sam4', 'REGISTER * * pass-of-sam', 'USER sam 0 * sam');
  await owner.until(/ 422 /);
  const phone = await chat.connect();
  const message = Buffer.from('\0sam4@phone\0pass-of-sam').toString('base64');
  phone.send(
    'CAP LS 302',
    'NICK other',
    'USER x 0 * x',
    'CAP REQ sasl',
    'AUTHENTICATE PLAIN',
    `AUTHENTICATE ${message}`,
  );
  await phone.until(/ 903 /); // 903: SASL succeeded
  phone.send('CAP END');
  expect(await phone.until(/ 001 /)).toContain(' 001 sam4 '); // 001: welcome
});

test('a user logged out by a password change can log in with the new password', async () => {
  const owner = await chat.connect();
  owner.send('NICK uma8', 'REGISTER * * first-password', 'USER uma 0 * uma');
  await owner.until(/ 422 /);
  const pipeClient = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  await pipeClient.ask('0|uma8123|first-password');
  expect(await pipeClient.ask('password|first-password|second-password')).toContain(
    'your password is changed',
  );
  pipeClient.destroy();
  await owner.closed();
  await chat.logIn('uma8', { password: 'second-password' });
});

test('a line break in a SASL password cannot inject a pipe protocol command', async () => {
  const otherClient = await chat.connect();
  // If the text after the line break ran as a command, it would create the account "smuggled".
  const message = Buffer.from('\0ann1\0x\n#9|1|smuggled').toString('base64');
  otherClient.send(
    'CAP REQ sasl',
    'NICK nobody',
    'USER x 0 * x',
    'AUTHENTICATE PLAIN',
    `AUTHENTICATE ${message}`,
  );
  await otherClient.until(/ 904 /); // 904: SASL failed
  otherClient.send('CAP END');
  await otherClient.until(/ 001 /); // 001: welcome
  expect(chat.machine.credentialById('smuggled123')).toBe(undefined);
});

test('a labeled command gets exactly one labeled reply: a line, an ACK or a batch', async () => {
  const lee = await chat.logIn('lee5', { capabilities: CAPABILITIES });
  lee.send('@label=a PING x', '@label=b PONG y', '@label=c JOIN #label', '@label=d PRIVMSG #label :hi');
  await lee.until(/^@label=a :\S+ PONG \S+ x$/);
  await lee.until(/^@label=b :\S+ ACK$/);
  const [, batch] = /BATCH \+(\S+) labeled-response$/.exec(await lee.until(/^@label=c :\S+ BATCH /)) ?? [];
  await lee.until(new RegExp(`^@.*batch=${batch}.* JOIN #label$`));
  await lee.until(new RegExp(`BATCH -${batch}$`));
  await lee.until(/^@label=d;time=\S+;msgid=\d+ :lee5!lee5@conclave PRIVMSG #label hi$/);
});

test('CHATHISTORY selects messages by ID and by timestamp', async () => {
  const pat = await chat.logIn('pat6', { capabilities: `${CAPABILITIES} draft/chathistory` });
  pat.send('JOIN #past');
  const times: string[] = [];
  const ids: string[] = [];
  for (const text of ['one', 'two', 'three', 'four']) {
    pat.send(`PRIVMSG #past ${text}`);
    const [, time = '', id = ''] =
      /^@time=([^;]+);msgid=(\d+)/.exec(await pat.until(new RegExp(`#past ${text}$`))) ?? [];
    times.push(time);
    ids.push(id);
  }

  const fetchHistory = async (query: string): Promise<readonly string[]> => {
    pat.send(`CHATHISTORY ${query}`);
    const from = pat.lines.length;
    await pat.until(/BATCH -/);
    return pat.lines.slice(from).flatMap((line) => / PRIVMSG #past (\w+)$/.exec(line)?.[1] ?? []);
  };

  expect(await fetchHistory('LATEST #past * 2')).toEqual(['three', 'four']);
  expect(await fetchHistory(`BEFORE #past msgid=${ids[2]} 10`)).toEqual(['one', 'two']);
  expect(await fetchHistory(`AFTER #past msgid=${ids[2]} 10`)).toEqual(['four']);
  expect(await fetchHistory(`AROUND #past msgid=${ids[1]} 3`)).toEqual(['one', 'two', 'three']);
  expect(await fetchHistory(`BETWEEN #past msgid=${ids[0]} msgid=${ids[3]} 10`)).toEqual(['two', 'three']);
  expect(await fetchHistory(`LATEST #past timestamp=${times[3]} 10`)).toEqual([]);
  pat.send('CHATHISTORY LATEST #nowhere * 5');
  await pat.until(/FAIL CHATHISTORY INVALID_TARGET LATEST #nowhere/);
});

test('a temporary account is deleted on QUIT', async () => {
  const temporary = await chat.logIn('passer7');
  temporary.send('QUIT :bye');
  await temporary.until(/^ERROR :Closing link: quit: bye$/);
  await temporary.closed();
  await expect.poll(() => chat.machine.credentialById('passer7123')).toBe(undefined);
});

test('the internal attach command is rejected on the pipe protocol port', async () => {
  const client = await LineClient.connect({ host: '127.0.0.1', port: chat.pipePort });
  expect(await client.ask('#1|attach|ann1123||')).toContain('#1|invalid|');
  client.destroy();
});

test('a client that sends but never reads is paused and eventually disconnected', async () => {
  const greedy = await chat.logIn('greedy11');
  const patient = await chat.logIn('patient11');
  greedy.stopReading();

  let peakHeldBytes = 0;
  await until('its connection is closed', async () => {
    if (greedy.unsentBytes < 100_000) greedy.send(...Array<string>(2_000).fill('VERSION'));
    // Let the rate limit recover. Socket buffers absorb several megabytes of replies first.
    chat.advance(5_000);
    peakHeldBytes = Math.max(peakHeldBytes, chat.ircServer.heldBytes);
    patient.send('PING here');
    await patient.until(/ PONG /);
    return greedy.isClosed;
  });

  // The server pauses a session once 64 KiB of its output are buffered.
  expect(peakHeldBytes).toBeGreaterThan(64 * 1_024);
  expect(peakHeldBytes).toBeLessThan(400_000);
  expect(patient.isClosed).toBe(false);
});

test('commands sent just before a client half-closes are still executed', async () => {
  const ann = await chat.logIn('ann12');
  ann.send('JOIN #last');
  await ann.until(/ 366 /);
  const bob = await chat.logIn('bob12');
  bob.send('JOIN #last', 'PRIVMSG #last :one', 'PRIVMSG #last :two');
  bob.endInput();
  await ann.until(/ PRIVMSG #last two$/);
  await bob.closed();
});

test('QUIT triggers a last receipt, so that the next connection repeats no messages', async () => {
  const ann = await chat.logIn('ann13');
  ann.send('JOIN #busy');
  await ann.until(/ 366 /);
  const zoe = await chat.connect();
  zoe.send('NICK zoe13', 'REGISTER * * secret-of-zoe', 'USER zoe 0 * zoe');
  await zoe.until(/ 422 /);
  zoe.send('JOIN #busy');
  await zoe.until(/ 366 /);
  ann.send('PRIVMSG #busy :one', 'PRIVMSG #busy :two');
  await zoe.until(/ PRIVMSG #busy two$/);
  zoe.send('QUIT');
  await zoe.closed();
  expect(zoe.confirmedUpTo).toBe(chat.machine.conversations().last);
});

test('TLS records hold at most 1,024 bytes, which is all that Limnoria reads at a time', async () => {
  const folder = join(import.meta.dirname, '../../support/certificates');
  const server = createServer(
    { key: readFileSync(join(folder, 'first.key.pem')), cert: readFileSync(join(folder, 'first.pem')) },
    (stream) => chat.ircServer.accept({ stream, tcp: stream, reach: 'loopback', remoteAddress: '127.0.0.1' }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect({
    port: (server.address() as AddressInfo).port,
    host: '127.0.0.1',
    rejectUnauthorized: false,
  });

  // Each `data` event carries one TLS record.
  const pieces: string[] = [];
  client.setEncoding('latin1').on('data', (piece: string) => pieces.push(piece));
  client.write('NICK lim14\r\nUSER lim 0 * :lim\r\n');
  await until('registration is complete', () => pieces.join('').includes(' 422 '));
  // The rest of a larger record would be decrypted but unread, and would not make the socket readable again.
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThanOrEqual(1_024);
  client.destroy();
  server.close();
});
