/* Tests the lines about accounts that two simulated nodes write into one log. */

import pino from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { reportTo } from '../../../src/node/monitoring/security-log.ts';
import { Reports } from '../../../src/transport/pipe/reports.ts';
import { APP_PASSWORD, AdministeredChat } from '../../transport/pipe/administered-chat.ts';

const lines: Record<string, string | number>[] = [];
const report = reportTo(
  pino({ base: null, timestamp: false }, { write: (line) => lines.push(JSON.parse(line)) }),
);
/** The events since the last call, each as "EVENT ACCOUNT VIA". */
const takeEvents = () => lines.splice(0).map(({ event, account, via = '-' }) => `${event} ${account} ${via}`);

let chat: AdministeredChat;
beforeEach(() => {
  chat = new AdministeredChat(['ann'], undefined, report);
  lines.length = 0;
});

describe('security log', () => {
  it('records each way to log in once', () => {
    chat.turnOnSso();
    chat.open('ann');
    chat.type('ann', `app|irssi|${APP_PASSWORD}`, `pass|${APP_PASSWORD}`);
    chat.open('ann', `enter|ann123|${APP_PASSWORD}`);
    chat.open('ann', `0|ann123|${APP_PASSWORD}`);
    chat.open('ben', 'vouch|ben|any');
    chat.open('cleo', '1|cleo');
    chat.open('cleo', '0|cleo123');

    expect(JSON.stringify(lines)).not.toMatch(new RegExp(`secret|${APP_PASSWORD}`));
    expect(takeEvents()).toEqual([
      'login ann123 password',
      'login ann123 login-code',
      'login ann123 app-password',
      'login ben123 sso',
      'login cleo123 sign-up',
      'login cleo123 open-account',
    ]);
  });

  it("records an IRC client's login with its address", () => {
    chat.harness.n2.connect({ by: 'irc' }, '192.0.2.7').send('#1|attach|ann123||secret');
    expect(lines).toMatchObject([{ event: 'login', address: '192.0.2.7', irc: true, msg: 'ann logged in' }]);
  });

  it('records changes of the password, but not a refused one', () => {
    chat.type('ann', 'password|wrong|other', 'password|secret|other');
    chat.operate({ kind: 'reset', name: 'ann', passwordHash: 'hash of once', forMs: 60_000 });
    chat.open('ann', '0|ann123|once|my own');

    expect(takeEvents()).toEqual([
      'login-failed ann123 -',
      'password-changed ann123 password',
      'password-changed ann123 operator',
      'password-changed ann123 one-time-password',
      'login ann123 one-time-password',
    ]);
  });

  it('records changes of the email address, without the address', () => {
    const { account } = chat.harness.cluster.machine.credentialById('ann123')!;
    chat.harness.n1.service.nodeCommands.submit(
      { kind: 'set-mail', account, mail: 'a@example.com' },
      () => {},
    );
    chat.operate({ kind: 'address', name: 'ann', mail: 'b@example.com' });
    chat.type('ann', 'mail|', 'mail|');

    expect(JSON.stringify(lines)).not.toContain('@');
    expect(takeEvents()).toEqual([
      'email-changed ann123 email-link',
      'email-changed ann123 operator',
      'email-removed ann123 session',
    ]);
  });

  it('records a check of the password only if a wrong one was typed', () => {
    chat.type('ann', 'verify', 'verify|', 'verify|secret', 'verify|wrong');
    expect(takeEvents()).toEqual(['login-failed ann123 -']);
  });

  it('records who deleted an account', () => {
    chat.type('ann', '5|ann123', '1|ben|secret');
    chat.operate({ kind: 'delete', name: 'ben' });

    expect(lines.filter(({ event }) => event === 'account-deleted')).toMatchObject([
      { account: 'ann123', via: 'session', address: '127.0.0.1' },
      { account: 'ben123', via: 'operator', operator: 'root' },
    ]);
  });

  it("records a user's new webhook, its new code and its further room, without the code", () => {
    const [code, newCode] = ['a'.repeat(16), 'b'.repeat(16)];
    chat.type('ann', 'create|#hall', 'create|#den', `hook|#hall|ci|${code}`);
    // Neither a repeated command nor a refused one changes anything.
    chat.type('ann', `hook|#hall|ci|${code}`, `hook|#none|ci|${code}`);
    chat.type('ann', `hook|#hall|ci|${newCode}`, `hook|#den|ci|${newCode}`, `hook|#den|ci|${newCode}|strict`);

    const event = { event: 'webhook-created', account: 'ann123', via: 'session', webhook: 'ci' };
    expect(JSON.stringify(lines)).not.toMatch(new RegExp(`${code}|${newCode}`));
    expect(lines).toMatchObject(['#hall', '#hall', '#den'].map((room) => ({ ...event, room })));
  });

  it("records a user's invitation once, and neither its use nor an operator's", () => {
    const code = 'c'.repeat(16);
    chat.operate({ kind: 'invite', key: 'f'.repeat(32), uses: 1, forMs: 60_000, note: '' });
    chat.operate({ kind: 'settings', values: [{ name: 'invitationsPerUser', value: '5' }] });
    chat.type('ann', `invitation|${code}`, `invitation|${code}`);
    chat.open('ben', `register|${code}|ben|secret`);

    expect(JSON.stringify(lines)).not.toContain(code);
    expect(lines[0]).toMatchObject({ invitation: 2, msg: 'ann created an invitation' });
    expect(takeEvents()).toEqual(['invitation-created ann123 session', 'login ben123 sign-up']);
  });

  const PHONE = 'p'.repeat(22);
  const REVOKED = 'app-password-revoked ann123';
  it.each([
    [`sign-out|clients|${PHONE}`, ['signed-out ann123 session']],
    [`sign-out|clients|${'x'.repeat(22)}`, []],
    ['sign-out|others', [`${REVOKED} session`, 'signed-out-everywhere ann123 session']],
    ['users logout', [`${REVOKED} operator`, 'signed-out-everywhere ann123 operator']],
    ['unapp|irssi', [`${REVOKED} session`]],
    ['unapp|unknown', []],
    [`app|irssi|new-${APP_PASSWORD}`, [`${REVOKED} session`]],
    ['password|secret|other', ['password-changed ann123 password', `${REVOKED} password`]],
  ])('records the logins and app passwords that %s ends', (line, events) => {
    chat.type('ann', `app|irssi|${APP_PASSWORD}`);
    chat.harness.n2.connect().send(`hello|${PHONE}|1|device`, '#1|0|ann123|secret');
    takeEvents();

    if (line === 'users logout') chat.operate({ kind: 'log-out', name: 'ann' });
    else chat.type('ann', line);

    expect(JSON.stringify(lines)).not.toMatch(new RegExp(`${PHONE}|${APP_PASSWORD}`));
    for (const { event, app } of lines)
      expect(app).toBe(event === 'app-password-revoked' ? 'irssi' : undefined);
    expect(takeEvents()).toEqual(events);
  });

  it("records a client's sign-out only if it had a login", () => {
    const program = chat.harness.n2.connect();
    program.send(`hello|${PHONE}|1`);
    chat.type('ann', `sign-out|clients|${PHONE}`);
    program.send('#1|1|ben|secret');
    chat.type('ann', `sign-out|clients|${PHONE}`, `sign-out|clients|${PHONE}`);

    expect(takeEvents()).toEqual(['login ben123 sign-up', 'signed-out ben123 session']);
  });

  it('records nothing for a retry at another node', () => {
    for (const node of [chat.harness.n1, chat.harness.n2]) {
      const replies = node.connect().send(`hello|${'c'.repeat(22)}|1`, '#1|0|ann123|secret');
      expect(replies.join()).toContain('logged in');
    }
    expect(takeEvents()).toEqual(['login ann123 password']);
  });

  it("limits one account's flood, counts the rest, and still records other accounts", () => {
    chat.type('ann', ...Array<string>(40).fill('0|ann123|secret'));
    chat.open('ben', '1|ben|secret');

    // Ann's sign-up was the first of her 30.
    expect(lines).toHaveLength(29 + 1);
    expect(lines.at(-1)).toMatchObject({ account: 'ben123', unwritten: 11 });
  });

  it('limits the logins of many accounts, and still records other events', () => {
    const reports = new Reports(report);
    for (let user = 0; user < 2_100; user += 1)
      reports.accountEvent({ kind: 'login', name: `user${user}`, via: 'password' }, undefined, 0);
    reports.accountEvent({ kind: 'account-deleted', name: 'ann', via: 'session' }, undefined, 0);

    expect(takeEvents().slice(2_000)).toEqual(['account-deleted ann123 session']);
  });
});
