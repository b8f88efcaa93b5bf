/*
 * `Mailer` sends email over SMTP, here to a local `TestMailServer` whose certificate authority is
 * `server.ca`. `failureOf` classifies an error as `final`, `temporary` or `in-doubt` (the server may have the
 * email).
 */

import { afterEach, expect, test, vi } from 'vitest';
import { Mailer, failureOf } from '../../../src/transport/mail/mailer.ts';
import { TestMailServer } from '../../support/mail-server.ts';

const openServers: TestMailServer[] = [];
afterEach(() => {
  for (const server of openServers.splice(0)) server.close();
});

/** Starts a mail server that requires this password, or none. */
async function serverWith(password: string | null = null): Promise<TestMailServer> {
  const server = await TestMailServer.open(password);
  openServers.push(server);
  return server;
}

const email = { to: 'ann@example.com', subject: 'Grüße', text: 'Zoë wrote to you twice' };
const from = 'chat@example.com';

test('delivers an email over TLS, with login and unsubscribe headers', async () => {
  const server = await serverWith('hush');
  const unsubscribeUrl = 'https://chat.example.com/mail/end?ticket=x';
  await new Mailer(server.ca).send(
    { server: server.address, from, user: 'chat', password: 'hush' },
    { ...email, unsubscribeUrl },
  );
  const [mail] = server.mails;
  expect(mail).toMatchObject({
    from,
    to: ['ann@example.com'],
    user: 'chat',
    isSecure: true,
    text: email.text,
  });
  expect(mail?.headers.get('list-unsubscribe')).toBe(`<${unsubscribeUrl}>`);
  expect(mail?.headers.get('list-unsubscribe-post')).toBe('List-Unsubscribe=One-Click');
  expect(mail?.headers.get('auto-submitted')).toBe('auto-generated');
});

test("has the team's name as the sender and in the subject, where no name can add a header", async () => {
  const server = await serverWith(null);
  for (const name of ['Acme, "Inc" <x@example.org>', 'Acme\r\nBcc: x@example.org'])
    await new Mailer(server.ca, undefined, () => name).send(settingsWithoutLogin(server), {
      ...email,
      subject: 'Hello',
    });

  const [quoted, broken] = server.mails;
  expect(quoted?.headers.get('from')).toBe('"Acme, \\"Inc\\" <x@example.org>" <chat@example.com>');
  expect(broken?.headers.get('subject')).toMatch(/^\[Acme +Bcc: x@example.org\] Hello$/);
  expect([broken?.to, broken?.headers.has('bcc')]).toEqual([[email.to], false]);
});

test('delivers to a server that needs no password', async () => {
  const server = await serverWith();
  await new Mailer(server.ca).send({ server: server.address, from, user: '', password: '' }, email);
  expect(server.mails).toHaveLength(1);
});

test('fails on an untrusted certificate, a wrong password, a refusal or a closed server', async () => {
  const server = await serverWith('hush');
  const settings = { server: server.address, from, user: 'chat', password: 'hush' };
  await expect(new Mailer().send(settings, email)).rejects.toThrow(/certificate/);
  await expect(new Mailer(server.ca).send({ ...settings, password: 'wrong' }, email)).rejects.toThrow(
    /Invalid login|wrong/,
  );
  server.refuses = 'no such mailbox';
  await expect(new Mailer(server.ca).send(settings, email)).rejects.toThrow(/no such mailbox/);
  server.close();
  await expect(new Mailer(server.ca).send(settings, email)).rejects.toThrow(/ECONNREFUSED/);
  expect(server.mails).toEqual([]);
});

test('prevents header and SMTP command injection through the subject and body', async () => {
  const server = await serverWith();
  await new Mailer(server.ca).send(
    { server: server.address, from, user: '', password: '' },
    { to: 'ann@example.com', subject: 'Hi\r\nBcc: eve@example.com', text: '.\r\nQUIT\r\n.' },
  );
  const [mail] = server.mails;
  expect(mail?.to).toEqual(['ann@example.com']);
  expect(mail?.headers.has('bcc')).toBe(false);
  expect(mail?.text).toBe('.\nQUIT\n.');
});

const settingsWithoutLogin = ({ address }: TestMailServer) => ({
  server: address,
  from,
  user: '',
  password: '',
});

test('accepts a self-signed certificate from a local server if no password is sent', async () => {
  const server = await serverWith();
  await new Mailer().send(settingsWithoutLogin(server), email);
  expect(server.mails).toMatchObject([{ isSecure: true }]);
});

test.each([
  ['https://chat.example.org:8443', 'chat.example.org'],
  ['http://n1:8080', 'example.com'],
  ['https://192.0.2.1', 'example.com'],
  ['https://[2001:db8::1]', 'example.com'],
])('with the site %s, greets the server as %s', async (site, greeting) => {
  const server = await serverWith();
  await new Mailer(server.ca, () => site).send(settingsWithoutLogin(server), email);
  expect(server.mails).toMatchObject([{ greeting }]);
});

test('offers one-click unsubscribe only for an HTTPS link', async () => {
  const server = await serverWith();
  await new Mailer(server.ca).send(settingsWithoutLogin(server), {
    ...email,
    unsubscribeUrl: 'http://chat.example.com/mail/end',
  });
  expect([...(server.mails[0]?.headers.keys() ?? [])].filter((header) => header.startsWith('list-'))).toEqual(
    ['list-unsubscribe'],
  );
});

test('does not deliver an email if its claim callback returns false', async () => {
  const server = await serverWith();
  // `claim` is asked just before delivery. False means that another node sends this email.
  const sending = new Mailer(server.ca).send(settingsWithoutLogin(server), email, {
    claim: async () => false,
  });
  expect(await sending.catch(failureOf)).toBe('temporary');
  expect(server.mails).toEqual([]);
});

test('fails as in doubt if the server does not confirm within ten minutes', async () => {
  const server = await serverWith();
  server.confirms = false;
  const timers = vi.spyOn(globalThis, 'setTimeout');
  try {
    const sending = new Mailer(server.ca).send(settingsWithoutLogin(server), email).catch(failureOf);
    await expect.poll(() => server.mails, { timeout: 30_000 }).toHaveLength(1);
    // Fire the ten-minute timer by hand.
    timers.mock.calls.find(([, ms]) => ms === 600_000)?.[0]();
    expect(await sending).toBe('in-doubt');
  } finally {
    timers.mockRestore();
  }
});

test.each([
  [
    'final',
    'RCPT TO',
    '550 5.1.1 <sender@example.com>: Recipient address rejected: User unknown in relay recipient table',
  ],
  ['final', 'RCPT TO', '550-5.2.1 The account is disabled'],
  ['final', 'RCPT TO', '556 5.1.10 Domain does not accept mail'],
  ['final', 'RCPT TO', '550 Unrouteable address <author@relay.example>'],
  ['final', 'DATA', '552 5.3.4 Message too big'],
  ['final', 'DATA', '554 5.6.0 Invalid content'],
  ['temporary', 'RCPT TO', '554 5.7.1 <ann@example.com>: Relay access denied'],
  ['temporary', 'RCPT TO', '550 5.1.0 <chat@example.com>: Sender address rejected: User unknown'],
  ['temporary', 'RCPT TO', '553 5.1.8 Domain not found'],
  ['temporary', 'RCPT TO', '504 5.5.2 <n1>: Helo command rejected'],
  ['temporary', 'RCPT TO', '450 4.2.0 Greylisted'],
  ['temporary', 'RCPT TO', '550 relay not permitted'],
  ['temporary', 'RCPT TO', '530 Log in first'],
  ['temporary', 'DATA', '550 5.4.5 Daily user sending limit exceeded'],
  ['temporary', 'DATA', '554 5.2.252 SendAsDenied'],
  ['temporary', 'DATA', '554 Message rejected: Email address is not verified.'],
  ['temporary', 'DATA', '554 5.6.0 The domain is not verified'],
  ['temporary', 'DATA', '554 Message rejected: Sending paused for this account.'],
  ['temporary', 'DATA', '550 Domain example.com is not allowed to send'],
  ['temporary', 'DATA', '554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException; Failed'],
  ['temporary', 'DATA', '554 5.2.0 STOREDRV.Submission.Exception:OutboundSpamException; Failed'],
  ['temporary', 'DATA', '554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException'],
  ['temporary', 'DATA', '550 5.2.2 Submission quota exceeded'],
  ['temporary', 'DATA', "550 5.1.90 You've reached your daily limit for message recipients"],
  ['temporary', 'DATA', '554 Message rejected: Daily message quota exceeded'],
  ['temporary', 'RCPT TO', "550 5.2.122 Recipient's per hour message receive limit exceeded"],
  ['temporary', 'RCPT TO', '550 5.2.1 The user is receiving mail at a rate that prevents delivery'],
  ['final', 'DATA', '554 5.2.0 STOREDRV.Submission.Exception:InvalidRecipientsException; Failed'],
  ['final', 'DATA', '554 5.2.2 mailbox full; STOREDRV.Deliver.Exception:QuotaExceededException'],
  ['final', 'DATA', '552 5.2.2 <ann@example.com> Quota exceeded (mailbox for user is full)'],
  ['final', 'DATA', '552 5.3.4 Message size limit exceeded'],
  ['final', 'DATA', '554 Message rejected: Message contains a virus.'],
  ['temporary', 'MAIL FROM', '550 5.1.1 Unknown'],
  ['temporary', 'AUTH PLAIN', '535 5.7.8 Wrong password'],
])('failureOf returns %s for a refusal at %s with "%s"', (failure, command, response) => {
  const details = {
    command,
    response,
    responseCode: Number.parseInt(response, 10),
    isTransmitted: command === 'DATA',
  };
  expect(failureOf(Object.assign(new Error('refused'), details))).toBe(failure);
});
