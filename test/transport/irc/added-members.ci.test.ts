/*
 * What an IRC client sees when its user is added to a room by a user of the client library.
 */

import { expect, onTestFinished, test } from 'vitest';
import { roomMethods } from '../../../src/client/room-methods.ts';
import { LineClient } from '../../support/line-client.ts';
import { IrcChat } from './irc-harness.ts';

const PASSWORD = 'a-rather-long-password';

test('an added user joins on IRC and is told by whom, also after an absence', async () => {
  const chat = await IrcChat.start();
  onTestFinished(() => chat.stop());
  const address = { host: '127.0.0.1', port: chat.pipePort };
  const [ann, signUp] = [await LineClient.connect(address), await LineClient.connect(address)];
  await signUp.ask(`1|eve|${PASSWORD}`);
  for (const line of ['1|ann', 'create|#den|invited', 'create|#loft|invited']) await ann.ask(line);
  const client = roomMethods({
    runCommand: async (line) => ({
      ticket: 1,
      number: 1,
      line,
      code: 'ok',
      lines: [],
      text: await ann.ask(line),
    }),
    escapeField: (text) => text,
  });

  const eve = await chat.logIn('eve', { password: PASSWORD });
  expect(await client.addMember('#den', 'eve')).toBe('added');
  await eve.until(/^:eve\S* JOIN #den$/);
  await eve.until(/^:ann\S* NOTICE #den :added eve to the room$/);

  eve.send('PART #den');
  await eve.until(/ PART #den/);
  expect(await client.addMember('#den', 'eve')).toBe('invited');
  await eve.until(/ INVITE eve #den$/);

  eve.send('QUIT');
  await eve.closed();
  await client.addMember('#loft', 'eve');
  const returned = await chat.logIn('eve', { password: PASSWORD });
  await returned.until(/^:eve\S* JOIN #loft$/);
  await returned.until(/^:ann\S* NOTICE #loft :added eve to the room$/);
});
