/* In a nearly full chat, no line announces a deleted message. IRC clients must still remove it. */

import { expect, it, onTestFinished } from 'vitest';
import { IrcChat } from './irc-harness.ts';

it.each(['#hall', 'bob'])('a full chat sends REDACT to both users for a message to %s', async (target) => {
  const chat = await IrcChat.start();
  onTestFinished(() => chat.stop());
  const options = { capabilities: 'message-tags draft/message-redaction' };
  const [ann, bob] = [await chat.logIn('ann', options), await chat.logIn('bob', options)];
  for (const user of [ann, bob]) {
    user.send('JOIN #hall');
    await user.until(/ 366 /);
  }
  ann.send(`PRIVMSG ${target} :oops`);
  const [, id] = /msgid=(\d+)/.exec(await bob.until(/oops/)) ?? [];

  const storedMessages = chat.machine.counts().messages;
  const limits = { storedMessages, memoryMB: null, accounts: null, mailboxMessages: null };
  await new Promise((done) => chat.node.submit({ kind: 'when-full', mode: 'refuse' }, done));
  await new Promise((done) => chat.node.submit({ kind: 'limit-chat', ...limits }, done));
  ann.send(`REDACT ${target} ${id}`);

  for (const user of [ann, bob]) expect(await user.until(/REDACT/)).toContain(`REDACT ${target} ${id}`);
  expect(chat.machine.counts().messages).toBe(storedMessages);
});
