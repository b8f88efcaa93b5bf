/* An app password lets a program log in to an account without the account's own password. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../src/client/index.ts';
import { serveChat, type ServedChat } from '../support/served-chat.ts';

let chat: ServedChat;
beforeAll(async () => {
  chat = await serveChat();
});
afterAll(() => chat.stop());

it('creates an app password that another client can log in with until it is deleted', async () => {
  await using ann = createClient({ nodes: [chat.address], as: 'device' });
  await ann.createAccount('ann', 'secret');
  const password = await ann.createAppPassword('my bot | 2');
  expect(password).toMatch(/^[\w-]{32}$/);
  const [listed, ...others] = await ann.appPasswords();
  // The name has lost its "|", the protocol's field separator.
  expect(listed).toEqual({
    name: 'my bot 2',
    created: expect.stringMatching(/^\d{4}-.*Z$/),
  });
  expect(others).toEqual([]);
  await using bot = createClient({ nodes: [chat.address], as: 'device' });
  expect(await bot.login('ann', password)).toEqual({ name: 'ann', id: 'ann123' });
  // A login with an app password may not create more of them.
  await expect(bot.createAppPassword('mine')).rejects.toMatchObject({ code: 'DENIED' });
  await ann.deleteAppPassword('my bot 2');
  expect(await ann.appPasswords()).toEqual([]);
  await using afterDeletion = createClient({ nodes: [chat.address], as: 'device' });
  await expect(afterDeletion.login('ann', password)).rejects.toMatchObject({ code: 'NOT_FOUND' });
});
