import { pino } from 'pino';
import { expect, test } from 'vitest';
import { LoginsAndMail } from '../../src/node/logins-and-mail.ts';
import type { Letter } from '../../src/transport/logins/mail.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';

test('who gets mail at an address hears there that it goes to another one', () => {
  const chat = new PipeHarness({}, {}, NEXT_RULES);
  const { nodeCommands } = chat.n1.service;
  const node = new LoginsAndMail({
    node: 'n1',
    views: chat.cluster.machine,
    logger: pino({ enabled: false }),
    wallTimeMs: () => 0,
    site: () => 'https://chat.example.com',
    submit: (body, done) => nodeCommands.submit(body, done),
  });
  const letters: Letter[] = [];
  node.accountMail.send = (letter) => {
    letters.push(letter);
    return 'sent';
  };
  chat.person('ann');
  const account = chat.cluster.machine.people()!.called('ann')!.account;
  const gives = (mail: string): void => {
    node.tell({ kind: 'set-mail', account, mail }, () => undefined);
    chat.settle();
  };
  gives('ann@example.com');
  gives('Ann@example.com');
  expect(letters).toEqual([]);
  gives('thief@example.com');
  expect(letters).toMatchObject([
    { to: 'Ann@example.com', text: expect.stringMatching(/^Email for ann now goes to a different/) },
  ]);
});
