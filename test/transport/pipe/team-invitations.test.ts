/*
 * Inviting a list of addresses, `admin|invite-team|SEED|addresses`, from the line to the emails. The reply
 * has a line `ADDRESS|OUTCOME|CODE` for each address. ann is an administrator, and ben has ben@example.com.
 */

import { setImmediate } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import type { AccountMail, MailParts } from '../../../src/transport/mail/mail.ts';
import { emailInvitees } from '../../../src/transport/mail/team-invitations.ts';
import { AdministeredChat, SITE } from './administered-chat.ts';

const SEED = 'TheSeedOfAllTheCodes';
const OTHER_SEED = 'TheSeedOfOtherCodes';
const HUNDRED = Array.from({ length: 100 }, (_, at) => `person${at}@example.com`);

let chat: AdministeredChat;
const people = () => chat.harness.cluster.machine.people();

beforeEach(() => {
  chat = new AdministeredChat(['ann', 'ben']);
  chat.operate({ kind: 'grant-admin', name: 'ann' });
  chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });
});

/** Returns the fields of each address's line. */
const invite = (list: string, seed = SEED): readonly (readonly string[])[] =>
  chat
    .list('ann', `admin|invite-team|${seed}|${list}`)
    .slice(0, -1)
    .map((line) => line.split('|'));
const outcomesOf = (list: string, seed = SEED) => invite(list, seed).map(([, outcome]) => outcome);
const emailStates = () =>
  chat.list('ann', 'administration|invitations').flatMap((line) => /;email=(\w+)/.exec(line)?.[1] ?? []);

/** Runs the cluster until these nodes have no unsent email, and their last commands are applied. */
async function deliver(nodes: readonly AccountMail[] = [chat.accountMail]): Promise<void> {
  while (nodes.some(({ meter }) => meter.bytes > 0)) {
    chat.harness.settle();
    await setImmediate();
  }
  chat.harness.settle();
}

/** Does what another node does when it gets the command for these addresses. */
function repeatOnOtherNode(addresses: readonly string[], parts: Partial<MailParts> = {}): AccountMail {
  const accountMail = chat.newAccountMail(parts);
  const { nodeCommands } = chat.harness.n2.service;
  const services = { accountMail, submit: nodeCommands.submit.bind(nodeCommands) };
  emailInvitees(people(), services, { seed: SEED, addresses, sender: null, days: 7 });
  return accountMail;
}

describe('inviting a list', () => {
  it('gives each address its own code, which works once and gives the account no address', () => {
    const [eve = [], zoe = [], ...rest] = invite(
      '"Adams, Eve" <eve@example.com>; zoe@example.com, zoe@example.com',
    );
    expect([eve[0], eve[1], zoe[0], rest]).toEqual(['eve@example.com', 'not-emailed', 'zoe@example.com', []]);

    expect(chat.open('eve', `register|${eve[2]}|eve|secret`)).toContain('eve123');
    expect(chat.open('yan', `register|${eve[2]}|yan|secret`)).toContain('this invitation is not known');
    expect(people().byName('eve')).toMatchObject({ mail: '', inviter: 'ann' });
    expect(people().invitations).toMatchObject([{ mail: 'zoe@example.com' }]);
  });

  it("skips a member's address, without naming the member", () => {
    expect(chat.list('ann', `admin|invite-team|${SEED}|BEN@example.com`)).toEqual([
      'BEN@example.com|member|',
      '[new invitations, each valid for 7 days: none]',
    ]);
    expect(people().auditLog.at(-1)).toMatchObject({ by: 'ann', what: 'invite-team', subject: 'none' });
  });

  it("shows an ordinary user nothing about a member's address", () => {
    for (const mail of ['ben@example.com', 'nobody@example.com'])
      expect(chat.list('ben', `admin|invite-team|${SEED}|${mail}`)).toEqual([
        '[only administrators can do that]',
      ]);
  });

  it('is refused as a whole for an invalid address, or for more than 100', () => {
    for (const list of ['eve@example.com, zoe@@example.com', [...HUNDRED, 'eve@example.com'].join(), ''])
      expect(chat.type('ann', `admin|invite-team|${SEED}|${list}`)).toContain(
        '1 to 100 valid email addresses',
      );
    expect(people().invitations).toEqual([]);
  });

  it('replaces the link of an address that was not emailed', () => {
    const [[, , first] = []] = invite('eve@example.com');
    const [[, , second] = []] = invite('eve@example.com', OTHER_SEED);

    expect(chat.open('eve', `register|${first}|eve|secret`)).toContain('this invitation is not known');
    expect(chat.open('eve', `register|${second}|eve|secret`)).toContain('eve123');
  });
});

describe("a list's emails", () => {
  it('reach 100 addresses exactly once, although two nodes and a repeated command queue them', async () => {
    chat.turnOnEmail();
    const client = chat.harness.connect();
    client.send(`hello|${'x'.repeat(24)}|1|device`, '#1|0|ann123|secret');
    const send = () => client.send(`#2|admin|invite-team|${SEED}|${HUNDRED.join()}`);

    // More repeats than the rate limit for one recipient allows emails.
    for (let left = 5; left > 0; left -= 1)
      expect(send().filter((line) => line.includes('|emailed|'))).toHaveLength(100);
    await deliver([chat.accountMail, repeatOnOtherNode(HUNDRED)]);

    expect(chat.emails.map(({ to }) => to).sort()).toEqual(HUNDRED.toSorted());
    expect(new Set(emailStates())).toEqual(new Set(['sent']));
    expect(people().auditLog.filter(({ what }) => what === 'invite-team')).toMatchObject([
      { subject: '1-100' },
    ]);
  });

  it('name the sender and the team, and link to the address', async () => {
    chat.turnOnEmail();
    chat.operate({ kind: 'settings', values: [{ name: 'teamName', value: '"Acme"' }] });
    chat.type('ann', 'profile|name|Ann Lee');
    const [[, , code] = []] = invite('eve+chat@example.com');
    await deliver();

    expect(chat.emails[0]?.subject).toBe('Ann Lee invites you to the chat');
    expect(chat.emails[0]?.text).toContain('Ann Lee (ann) invites you to the chat of Acme.');
    expect(chat.emails[0]?.text).toContain(
      `${SITE}/#invitation=${code}&by=ann&mail=eve%2Bchat%40example.com\n`,
    );
  });

  it('go only to those without one when the list is pasted again', async () => {
    // The first invitation stands for one whose node died with the email in its queue.
    invite('eve@example.com');
    chat.turnOnEmail();
    invite('zoe@example.com');
    await deliver();
    expect(emailStates()).toEqual(['sent', 'none']);

    expect(outcomesOf('eve@example.com,zoe@example.com', OTHER_SEED)).toEqual(['emailed', 'already-invited']);
    await deliver();
    expect(chat.emails.map(({ to }) => to)).toEqual(['zoe@example.com', 'eve@example.com']);
  });

  it('are not sent for an invitation that was revoked while they waited', async () => {
    // A node sends three emails at a time, so the fourth still waits.
    chat.turnOnEmail();
    invite(HUNDRED.slice(0, 4).join());
    chat.operate({ kind: 'revoke', invitation: 4 });
    await deliver();
    expect(chat.emails.map(({ to }) => to)).toEqual(HUNDRED.slice(0, 3));
  });

  it.each([
    ['none', 'refuses the text', { responseCode: 550, response: '550 5.6.0 No', command: 'DATA' }],
    ['unsure', 'does not answer the text', { isTransmitted: true }],
  ])('are listed as %s if the mail server %s', async (state, _what, failure) => {
    invite('eve@example.com');
    chat.turnOnEmail();
    const warnings: string[] = [];
    const send: MailParts['mailer']['send'] = async (_server, _email, options) => {
      await options?.claim?.();
      throw Object.assign(new Error('failed'), failure);
    };
    await deliver([
      repeatOnOtherNode(['eve@example.com'], { mailer: { send }, warn: (it) => warnings.push(it) }),
    ]);

    expect(emailStates()).toEqual([state]);
    expect(warnings).toHaveLength(1);
  });

  it("arrive once if Exchange first refuses the text because of the sender's quota", async () => {
    invite('eve@example.com');
    chat.turnOnEmail();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());

    const response = '554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException';
    const claims: (boolean | undefined)[] = [];
    const send: MailParts['mailer']['send'] = async (_server, _email, options) => {
      claims.push(await options?.claim?.());
      if (claims.length === 1)
        throw Object.assign(new Error('failed'), { responseCode: 554, response, isTransmitted: true });
    };
    const warn = vi.fn();
    const node = repeatOnOtherNode(['eve@example.com'], { mailer: { send }, warn });
    while (warn.mock.calls.length === 0) {
      chat.harness.settle();
      await setImmediate();
    }

    // The retry is due after a minute. Another node that gets the command afterwards sends nothing.
    vi.advanceTimersByTime(60_000);
    await deliver([node]);
    await deliver([repeatOnOtherNode(['eve@example.com'], { mailer: { send } })]);
    expect([claims, emailStates()]).toEqual([[true, true], ['sent']]);
  });
});

describe('a ban', () => {
  it.each([
    ['confirms an address', 'mail|new@example.com', /ticket=(\S+)/, 'verifyAddressTicket'],
    ['resets the password', 'admin|password-link|ben', /%7C(\S+)/, 'verifyResetTicket'],
  ] as const)('voids a link that %s, also after it is lifted', (_what, line, pattern, verify) => {
    chat.turnOnEmail();
    const request = (): string => {
      chat.open('ben');
      chat.type(line.startsWith('admin') ? 'ann' : 'ben', line);
      return pattern.exec(chat.emails.at(-1)?.text ?? '')?.[1] ?? '';
    };
    const before = request();
    expect(chat.accountMail[verify](before)).not.toBeNull();

    chat.type('ann', 'admin|ban|ben');
    // The rules, and not the node, refuse a ticket for a reset during the ban.
    if (verify === 'verifyAddressTicket') expect(chat.accountMail[verify](before)).toBeNull();
    else
      expect(chat.open('ben', `0|ben123|${before}|a new one`)).toContain('this link was used, or is too old');

    chat.type('ann', 'admin|unban|ben');
    expect(chat.accountMail[verify](before)).toBeNull();
    expect(chat.open('ben')).toContain('logged in');
    expect(chat.accountMail[verify](request())).not.toBeNull();
  });
});

describe("the team's name", () => {
  const setName = (value: string | null) =>
    chat.operate({ kind: 'settings', values: [{ name: 'teamName', value }] });
  const newDevice = () => {
    const device = chat.harness.connect();
    return { device, first: device.send(`hello|${'y'.repeat(24)}|1|device`, '#1|0|ben123|secret') };
  };
  const noticesIn = (lines: readonly string[]) => lines.filter((it) => /^!(rules|team)\|/.test(it));

  it('reaches a device at its login and after each change', () => {
    setName('"Acme"');
    const { device, first } = newDevice();
    expect(noticesIn(first)).toEqual([`!rules|${RULES.length}`, '!team|Acme']);

    setName(null);
    expect(noticesIn(device.read())).toEqual([`!rules|${RULES.length}`]);
  });

  it.each(['"a\\nb"', '"a\\u202eb"', '" "', '"\\u200b"', '7', 'no JSON', `"${'x'.repeat(65)}"`])(
    'is not %s',
    (value) => {
      setName(value);
      expect(people().teamName).toBe('');
    },
  );
});
