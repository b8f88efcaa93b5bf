/*
 * The IRCv3 extension draft/multiline sends a message of several lines as a batch. Ann and bob support it,
 * and `oldClient` does not.
 *
 * IRC reply numbers: 366 end of member list (JOIN is done).
 */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { IrcChat, type IrcClient } from './irc-harness.ts';

const CAPABILITIES = 'batch message-tags echo-message labeled-response draft/multiline draft/chathistory';

let chat: IrcChat;
let ann: IrcClient;
let bob: IrcClient;
let oldClient: IrcClient;
beforeAll(async () => {
  chat = await IrcChat.start();
  ann = await chat.logIn('ann', { capabilities: CAPABILITIES });
  bob = await chat.logIn('bob', { capabilities: CAPABILITIES });
  oldClient = await chat.logIn('old', { capabilities: 'message-tags' });
  for (const client of [ann, bob, oldClient]) {
    client.send('JOIN #code');
    await client.until(/ 366 /);
  }
  for (const client of [ann, bob]) await client.until(/:old\S+ JOIN /);
});
afterAll(() => chat.stop());

/** Replaces message IDs with `ID`, and the first batch reference of a line with `REF`. */
const withoutIds = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => line.replace(/msgid=\d+/, 'msgid=ID').replace(/\bb\d+\b/, 'REF'));

/** Returns the lines received from index `from` on, after a `PING` has flushed them. */
async function linesSince(client: IrcClient, from: number): Promise<readonly string[]> {
  client.send('PING end');
  await client.until(/ PONG \S+ end$/);
  return withoutIds(client.lines.slice(from, -1));
}

test('a multiline batch is one message, relayed as a batch, or as lines to older clients', async () => {
  const [annStart, bobStart, oldStart] = [ann, bob, oldClient].map(({ lines }) => lines.length) as [
    number,
    number,
    number,
  ];
  ann.send(
    '@label=one BATCH +x draft/multiline #code',
    '@batch=x PRIVMSG #code :if (a)',
    '@batch=x PRIVMSG #code :',
    '@batch=x PRIVMSG #code :  back\\slash ',
    '@batch=x;draft/multiline-concat PRIVMSG #code :goes on',
    'BATCH -x',
  );
  await oldClient.until(/ goes on$/);

  // The server joins the line with the tag `multiline-concat` to the one before it.
  const inner = [
    '@batch=REF :ann!ann@conclave PRIVMSG #code :if (a)',
    '@batch=REF :ann!ann@conclave PRIVMSG #code :',
    '@batch=REF :ann!ann@conclave PRIVMSG #code :  back\\slash goes on',
    ':n1.conclave BATCH -REF',
  ];
  const begin = ':ann!ann@conclave BATCH +REF draft/multiline #code';
  expect(await linesSince(ann, annStart)).toEqual([`@label=one;msgid=ID ${begin}`, ...inner]);
  expect(await linesSince(bob, bobStart)).toEqual([`@msgid=ID ${begin}`, ...inner]);
  // The older client gets no empty line, and the message's ID only on the first line.
  expect(await linesSince(oldClient, oldStart)).toEqual([
    '@msgid=ID :ann!ann@conclave PRIVMSG #code :if (a)',
    ':ann!ann@conclave PRIVMSG #code :  back\\slash goes on',
  ]);

  // In the history, the message's batch is nested in the batch of the reply.
  const before = bob.lines.length;
  bob.send('CHATHISTORY LATEST #code * 1');
  expect(await linesSince(bob, before)).toEqual([
    ':n1.conclave BATCH +REF chathistory #code',
    expect.stringMatching(/^@batch=REF;msgid=ID :ann\S+ BATCH \+b\d+ draft\/multiline #code$/),
    ...inner.slice(0, 3),
    expect.stringMatching(/^@batch=REF :n1\.conclave BATCH -b\d+$/),
    ':n1.conclave BATCH -REF',
  ]);
});

// Each row has the lines of a batch, and the code of its failure. The last has 9 × 480 = 4,320 bytes of text.
test.each([
  [['BATCH +y draft/multiline #code', '@batch=y PRIVMSG bob :hi'], 'MULTILINE_INVALID_TARGET #code bob'],
  [['BATCH +y draft/multiline #code', '@batch=y JOIN #code'], 'MULTILINE_INVALID'],
  [['BATCH +y draft/multiline #code', '@batch=y PRIVMSG #code :', 'BATCH -y'], 'MULTILINE_INVALID'],
  [['BATCH +y draft/multiline #code', 'BATCH +z draft/multiline #code'], 'MULTILINE_INVALID'],
  [['BATCH +y netsplit a b'], 'MULTILINE_INVALID'],
  [['@batch=nosuch PRIVMSG #code :hi'], 'MULTILINE_INVALID'],
  [
    [
      'BATCH +y draft/multiline #code',
      ...Array<string>(9).fill(`@batch=y PRIVMSG #code :${'x'.repeat(480)}`),
    ],
    'MULTILINE_MAX_BYTES 4000',
  ],
])('the invalid batch %j gets FAIL BATCH and sends no message', async (lines, failCode) => {
  // The number of connections gives each row a nick of its own.
  const client = await chat.logIn(`c${chat.ircServer.connections}`, { capabilities: CAPABILITIES });
  client.send('JOIN #code');
  await client.until(/ 366 /);

  const [from, bobStart] = [client.lines.length, bob.lines.length];
  client.send(...lines, 'BATCH -y');
  const answer = (await linesSince(client, from)).filter((line) => !line.includes(' JOIN '));
  expect(answer[0]).toContain(`:n1.conclave FAIL BATCH ${failCode} :`);
  expect(answer.every((line) => line.includes(' FAIL BATCH '))).toBe(true);
  expect((await linesSince(bob, bobStart)).filter((line) => line.includes(' PRIVMSG '))).toEqual([]);
});
