/*
 * `SsoAndMail` connects a node's single sign-on and email features to the chat. `set-mail` is the command
 * that sets an account's email address.
 */

import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { SsoAndMail } from '../../src/node/sso-and-mail.ts';
import type { Email } from '../../src/transport/mail/mail.ts';
import { mailTextsFor } from '../../src/transport/mail/mail-texts.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { ANN, GuardedChat } from '../transport/pipe/access/guarded-chat.ts';
import { PipeHarness } from '../transport/pipe/pipe-harness.ts';

test('notifies the old email address when an account changes to a different one', () => {
  const chat = new PipeHarness();
  const { nodeCommands } = chat.n1.service;
  const node = new SsoAndMail({
    node: 'n1',
    views: chat.cluster.machine,
    logger: pino({ enabled: false }),
    clock: { nowMs: () => 0, skewMs: 0 },
    site: () => 'https://chat.example.com',
    submit: (body, done) => nodeCommands.submit(body, done),
  });
  const emails: Email[] = [];
  node.accountMail.send = (email) => {
    emails.push(email);
    return 'sent';
  };

  chat.createUser('ann');
  const account = chat.cluster.machine.people().byName('ann')!.account;
  const setAddress = (mail: string): void => {
    node.submitLinkCommand({ kind: 'set-mail', account, mail }, () => undefined);
    chat.settle();
  };

  setAddress('ann@example.com');
  // A change of case is no different address.
  setAddress('Ann@example.com');
  expect(emails).toEqual([]);

  setAddress('thief@example.com');
  expect(emails).toMatchObject([
    { to: 'Ann@example.com', text: expect.stringMatching(/^Email for ann now goes to a different/) },
  ]);
});

test('an address link works, and an earlier one is then refused', async () => {
  const chat = new GuardedChat();
  const { harness, accountMail } = chat.base;
  const node = new SsoAndMail({
    node: 'n1',
    views: chat.machine,
    logger: pino({ enabled: false }),
    clock: { nowMs: () => 0, skewMs: 0 },
    site: () => 'https://chat.example.com',
    submit: (body, done) => harness.n1.service.nodeCommands.submit(body, done),
  });
  // The chat's harness signs the links.
  node.accountMail.verifyAddressTicket = (ticket) => accountMail.verifyAddressTicket(ticket);
  node.accountMail.send = () => 'sent';

  const ann = chat.caller().must(ANN);
  const tickets = [
    await chat.emailedTicket(ann, 'a@example.com'),
    await chat.emailedTicket(ann, 'b@example.com'),
  ];
  const links = tickets.map((ticket) => node.resolveLink('confirm', ticket, mailTextsFor())!);

  const results: unknown[] = [];
  for (const { body } of links.toReversed()) {
    node.submitLinkCommand(body, (_outcome, result) => results.push(result?.kind));
    harness.settle();
  }
  expect(results).toEqual(['ordered', 'refused']);
});

test('records a reminder email in the log before the mail server confirms it', async () => {
  const server = await TestMailServer.open();
  // The server receives the email, but never confirms it.
  server.confirms = false;
  const chat = new PipeHarness();
  const parts = { node: 'n1', logger: pino({ enabled: false }), clock: { nowMs: () => 0, skewMs: 0 } };
  const submit: SsoAndMail['submitLinkCommand'] = (body, done) => {
    chat.n1.service.nodeCommands.submit(body, done);
    chat.settle();
  };
  const views = chat.cluster.machine;
  const node = new SsoAndMail({ ...parts, views, site: () => 'https://chat.example.org', submit });

  const settings = { server: server.address, from: 'chat@example.com', user: '', password: '' };
  chat.n1.service.nodeCommands.operate('root', { kind: 'mail', mail: 'on', ...settings }, () => undefined);
  chat.settle();

  // Ann goes offline with an email address, and then gets a message.
  chat.createUser('ann').send('bye');
  const { account } = views.people().byName('ann')!;
  submit({ kind: 'set-mail', account, mail: 'ann@example.com' }, () => undefined);
  chat.createUser('bob').send('3|ann|hello');

  const clock = vi.spyOn(performance, 'now');
  try {
    // A reminder of unread messages is due after an hour offline.
    for (let minute = 0; minute <= 61; minute += 1) {
      clock.mockReturnValue(minute * 60_000);
      node.poll('leader');
    }
    clock.mockRestore();
    await expect
      .poll(() => server.mails, { timeout: 30_000 })
      .toMatchObject([{ greeting: 'chat.example.org' }]);
    // Ann is no longer due a reminder, so it has been recorded.
    expect(views.people().emailCandidates(0)).toEqual([]);
  } finally {
    clock.mockRestore();
    server.close();
  }
});
