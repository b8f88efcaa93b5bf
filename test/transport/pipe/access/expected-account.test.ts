import { expect, it } from 'vitest';
import { ANN, GuardedChat } from './guarded-chat.ts';

it.each([
  { copy: 'chats', hello: 'ok', send: 'ok' },
  { copy: '1|lee|secret', hello: 'expired', send: 'expired' },
  { copy: '5|ann123', hello: 'ok', send: 'denied' },
])('after expect, hello gets $hello if a copy of the client has sent $copy', ({ copy, hello, send }) => {
  const chat = new GuardedChat();
  const { clientId } = chat.caller().must(ANN, copy);

  const { connection } = chat.caller('nc');
  const replies = connection.send(`expect|ANN123\nhello|${clientId}|1|device\n#9|3|ann|private`).join('\n');
  expect(replies).toContain(`!hello|${hello}|`);
  expect(replies).toContain(`#9|${send}|`);
});

it.each([
  { state: 'logged out', lines: [ANN, '5|ann123'], hello: 'ok' },
  { state: 'logged in', lines: [ANN], hello: 'expired' },
])('after an empty expect, hello gets $hello if the client is $state', ({ lines, hello }) => {
  const chat = new GuardedChat();
  const { clientId } = chat.caller().must(...lines);

  const { connection } = chat.caller('nc');
  expect(connection.send(`expect|\nhello|${clientId}|1|device`).join()).toContain(`!hello|${hello}|`);
});

it('expect does not keep the client itself from switching accounts later', () => {
  const chat = new GuardedChat();
  const { clientId } = chat.caller().must(ANN);

  const { connection } = chat.caller('nc');
  connection.send(`expect|ann123\nhello|${clientId}|1|device`);
  expect(connection.send('#2|1|lee|secret').join()).toContain('#2|ok|');
  expect(connection.send(`hello|${clientId}|3|device`).join()).toContain('!hello|ok|');
});
