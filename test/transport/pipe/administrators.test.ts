/*
 * An administrator is a user with some of an operator's powers. `admin|…` is an administrator's action, and
 * `administration|…` one of their lists.
 *
 * `AdministeredChat` simulates a chat, in which each user has one connection. `type(name, …lines)` returns
 * the last line of the reply, and `list` all lines. `open(name, line)` reconnects, by default with a login.
 * `operate` runs an operator command, and returns `ordered` or the reason for its refusal.
 *
 * `vouch` is a single sign-on. `app|label|password` creates an app password, and `hook|room|name|code` a
 * webhook.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { ADMINISTRATOR_COMMANDS } from '../../../src/chat/commands/administration/admin-actions.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { APP_PASSWORD, AdministeredChat, SITE } from './administered-chat.ts';

const CODE = 'AnInvitationOfAnAdministrator';
const ACTIONS = [
  `invite|${CODE}`,
  'revoke|1',
  'ban|ben',
  'unban|ben',
  'unhook|#sales|disk',
  'owner|#sales|ben',
  'password-link|ben',
].map((it) => `admin|${it}`);
const LISTS = ['people', 'invitations', 'webhooks', 'rooms', 'members|#sales', 'audit'].map(
  (it) => `administration|${it}`,
);
const ONLY_ADMINISTRATORS = '[only administrators can do that]';

let chat: AdministeredChat;
/** The distinct replies that this user gets to all actions and lists. */
const repliesOf = (name: string): readonly string[] => [
  ...new Set([...ACTIONS, ...LISTS].map((line) => chat.type(name, line))),
];
const machine = () => chat.harness.cluster.machine;

/** ann is an administrator. eve owns the private room #sales, and ben is in it. */
beforeEach(() => {
  chat = new AdministeredChat(['ann', 'ben', 'eve']);
  chat.operate({ kind: 'grant-admin', name: 'ann' });
  chat.type('eve', 'create|#sales|invited', 'invite|#sales|ben', 'topic|#sales|the merger');
  chat.type('ben', 'join|#sales');
});

describe("an administrator's role", () => {
  it('allows exactly six operator commands', () => {
    expect(ADMINISTRATOR_COMMANDS).toEqual(['invite', 'revoke', 'ban', 'unban', 'unhook', 'owner']);
    for (const line of ['reset|ben', 'address|ben|ann@example.com', 'hook|#sales|x', 'grant-admin|ben'])
      expect(chat.type('ann', `admin|${line}`)).toContain('admin takes');
  });

  it('is needed for every action and list', () => {
    expect(repliesOf('ben')).toEqual([ONLY_ADMINISTRATORS]);
  });

  it('is never carried by an app password', () => {
    chat.type('ann', `app|irssi|${APP_PASSWORD}`);
    chat.open('ann', `0|ann123|${APP_PASSWORD}`);
    expect(repliesOf('ann')).toEqual([expect.stringContaining('an app password only logs in')]);
  });

  it('is not carried by an app password whose login ends while its query waits', () => {
    const { harness } = chat;
    chat.type('ann', `app|irssi|${APP_PASSWORD}`);
    const [app, next] = [harness.connect(), harness.connect()];
    app.send(`0|ann123|${APP_PASSWORD}`);

    // The queries of 60 other users are ahead of the administrator's, so hers must wait.
    const crowd = Array.from({ length: 60 }, (_, at) => harness.createUser(`user${at}`));
    for (const user of crowd) user.sendRaw('rooms\n');
    app.sendRaw('administration|audit\n');
    harness.n1.service.flush();
    harness.n1.log.run();

    // A second login with the same app password ends the first.
    next.send(`0|ann123|${APP_PASSWORD}`);
    expect(app.read().join()).toContain('an app password only logs in');
  });

  it('is needed to repeat the email of an earlier action', () => {
    chat.turnOnEmail();
    chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });
    const client = chat.harness.connect();
    client.send(`hello|${'x'.repeat(24)}|1|device`, '#1|0|ann123|secret');

    // A client that repeats its command 2 gets the email sent again, but only while ann has the role.
    for (const _ of ['first', 'retry']) client.send('#2|admin|password-link|ben');
    chat.operate({ kind: 'revoke-admin', name: 'ann' });
    client.send('#2|admin|password-link|ben');
    expect(chat.emails).toHaveLength(2);
  });

  it('ends when an operator revokes it, together with the open invitations', () => {
    chat.type('ann', `admin|invite|${CODE}`);
    chat.operate({ kind: 'revoke-admin', name: 'ann' });

    expect(repliesOf('ann')).toEqual([ONLY_ADMINISTRATORS]);
    expect(machine().people().invitations).toEqual([]);
  });

  it('ends with a ban, and neither it nor the invitations return with the account', () => {
    chat.type('ann', `admin|invite|${CODE}`);
    chat.operate({ kind: 'ban', name: 'ann', note: '' });
    chat.operate({ kind: 'unban', name: 'ann' });
    chat.open('ann');

    expect(repliesOf('ann')).toEqual([ONLY_ADMINISTRATORS]);
    expect(machine().people().invitations).toEqual([]);
  });

  it('does not pass to a later account of the same name', () => {
    chat.operate({ kind: 'delete', name: 'ann' });
    chat.operate({ kind: 'add', name: 'ann', passwordHash: 'hash of once', forMs: 1e9 });
    chat.open('ann', '0|ann123|once|secret');

    expect(repliesOf('ann')).toEqual([ONLY_ADMINISTRATORS]);
    expect(chat.list('ben', 'administration')).toEqual(['[0 entries]']);
  });

  it('needs an active account with a password or single sign-on', () => {
    chat.turnOnSso();
    chat.open('sam', 'vouch|sam|any');
    chat.open('open', '1|open');
    chat.type('eve', 'hook|#sales|disk|a-code-for-the-webhook');
    chat.operate({ kind: 'ban', name: 'ben', note: '' });

    const grant = (name: string): string => chat.operate({ kind: 'grant-admin', name });
    expect(grant('sam')).toBe('ordered');
    expect(grant('open')).toBe('has-no-credential');
    expect(grant('disk-bot')).toBe('only-posts');
    expect(grant('ben')).toBe('is-deactivated');
  });

  it('is visible to everybody, and so is a deactivation', () => {
    chat.type('ann', 'admin|ban|eve|private reason');
    expect(chat.list('ben', 'administration')).toEqual(['ann', '[1 entry]']);
    expect(chat.list('ben', 'people').join()).toMatch(/\[ann, administrator.*\[eve, deactivated\]/);
  });

  it('survives a snapshot, with its bans and audit entries', () => {
    chat.type('ann', 'admin|ban|eve');
    const copy = copyOf(machine());

    expect(copy.recomputeHash()).toBe(machine().stateHash());
    expect(copy.people().byName('ann')).toMatchObject({ isAdministrator: true });
    expect(copy.people().byName('eve')).toMatchObject({ isBanByAdministrator: true });
    // `administrator` is the number of ann's account, which was created first.
    expect(copy.people().auditLog.at(-1)).toMatchObject({ by: 'ann', administrator: 1 });
  });
});

describe('an administrator', () => {
  it('deactivates and reactivates a user', () => {
    expect(chat.type('ann', 'admin|ban|eve|left the company')).toBe('[eve is deactivated]');
    expect(chat.open('eve')).toContain('left the company');
    expect(chat.type('ann', 'admin|unban|eve')).toBe('[eve can log in again]');
    expect(chat.open('eve')).toContain('logged in');
  });

  it("cannot lift an operator's ban, even by banning again or first", () => {
    chat.type('ann', 'admin|ban|eve');
    chat.operate({ kind: 'ban', name: 'eve', note: '' });

    expect(chat.type('ann', 'admin|ban|eve')).toContain('nothing was changed');
    expect(chat.type('ann', 'admin|unban|eve')).toContain('only an operator can lift the ban');
  });

  it('cannot act on another administrator, or on themselves', () => {
    // With eve deactivated, #sales has no active owner. Its other members are both administrators.
    chat.turnOnEmail();
    chat.type('eve', 'invite|#sales|ann');
    chat.type('ann', 'join|#sales', 'admin|ban|eve');
    chat.operate({ kind: 'grant-admin', name: 'ben' });

    for (const name of ['ann', 'ben'])
      for (const action of ['ban', 'password-link', 'owner|#sales'])
        expect(chat.type('ann', `admin|${action}|${name}`)).toContain(`${name} is an administrator`);

    // So nobody is listed as a possible owner.
    expect(chat.list('ann', 'administration|members|#sales')).toEqual(['[0 entries]']);
  });

  it('chooses a member as the owner of a room whose owner is deactivated', () => {
    chat.open('cleo', '1|cleo|secret');
    chat.type('ann', 'admin|ban|eve');

    expect(chat.list('ann', 'administration|rooms')).toEqual(['#sales|members=2;owner=eve', '[1 entry]']);
    expect(chat.list('ann', 'administration|members|#sales')).toEqual(['ben', '[1 entry]']);

    expect(chat.type('ann', 'admin|owner|#sales|cleo')).toBe('[cleo is not in the room]');
    expect(chat.type('ann', 'admin|owner|#sales|ben')).toBe('[ben now owns the room]');

    // ben has an owner's rights, so the room is no longer listed. ann has gained no access to it.
    expect(chat.type('ben', 'remove|#sales|eve')).toBe('[you removed eve from #sales]');
    expect(chat.list('ann', 'administration|rooms')).toEqual(['[0 entries]']);
    expect(chat.type('ann', 'history|#sales')).toBe('[there is no room #sales]');
  });

  it('cannot tell a private room with an active owner from a missing one', () => {
    for (const line of ['admin|owner|ROOM|ben', 'admin|unhook|ROOM|disk', 'administration|members|ROOM']) {
      const [hidden, missing] = ['#sales', '#none'].map((room) =>
        chat.type('ann', line.replace('ROOM', room)).replace(room, 'ROOM'),
      );
      expect(hidden).toBe(missing);
    }
  });

  it('creates an invitation for one account, and revokes it', () => {
    chat.operate({ kind: 'registration', registration: 'invited' });
    chat.type('ann', `admin|invite|${CODE}|for Zoe`, `admin|invite|${CODE}2`);
    expect(chat.list('ann', 'administration|invitations')[1]).toMatch(/^1\|left=1;until=.*;by=ann\|for Zoe$/);

    expect(chat.type('ann', 'admin|revoke|2')).toBe('[invitation 2 is revoked]');

    // The first invitation is used up by zoe, and the second is revoked.
    expect(chat.open('zoe', `register|${CODE}|zoe|secret`)).toContain('zoe');
    for (const code of [CODE, `${CODE}2`])
      expect(chat.open('yan', `register|${code}|yan|secret`)).toContain('this invitation is not known');
  });

  it('emails an invitation whose note is an address, if email is on', () => {
    expect(chat.type('ann', `admin|invite|${CODE}|zoe@example.com`)).toContain('one person can sign up');

    chat.turnOnEmail();
    expect(chat.type('ann', `admin|invite|${CODE}|zoe@example.com`)).toContain('by email');
    expect(chat.emails).toMatchObject([
      { to: 'zoe@example.com', text: expect.stringContaining(`${SITE}/#invitation=${CODE}`) },
    ]);
  });

  it('cannot invite while only operators create accounts', () => {
    chat.operate({ kind: 'registration', registration: 'closed' });
    expect(chat.type('ann', `admin|invite|${CODE}`)).toContain('only the operators');
  });

  it('lists and deletes any webhook, without seeing its code', () => {
    chat.type('eve', 'hook|#sales|disk|a-code-for-the-webhook');
    expect(chat.list('ann', 'administration|webhooks')[0]).toMatch(
      /^#sales\|disk\|bot=disk-bot;by=eve;created=[^;]*;used=never$/,
    );

    expect(chat.type('ann', 'admin|unhook|#sales|disk')).toBe('[the webhook in #sales is deleted]');
    expect(chat.list('ann', 'administration|webhooks')).toEqual(['[0 entries]']);
  });

  it("cannot deactivate a webhook's bot, which would let them undo `webhooks off`", () => {
    chat.type('eve', 'hook|#sales|disk|a-code-for-the-webhook');
    expect(chat.type('ann', 'admin|ban|disk-bot')).toContain('belongs to a webhook');
  });

  it('has a password link emailed to the user, and never sees it', () => {
    chat.turnOnEmail();
    chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });

    expect(chat.list('ann', 'admin|password-link|ben')).toEqual([
      '[a link to a new password is on its way to ben]',
    ]);
    expect(chat.emails).toMatchObject([{ to: 'ben@example.com' }]);

    const [, ticket] = /#password=ben%7C(\S+)/.exec(chat.emails[0]!.text)!;
    expect(chat.open('ben', `0|ben123|${ticket}|a new one`)).toContain('logged in');
    expect(chat.list('ann', 'administration|audit').join()).not.toMatch(/ben@example|#password/);
  });

  it('is told if too many links were sent to one address', () => {
    chat.turnOnEmail();
    chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });
    expect(chat.type('ann', ...Array<string>(4).fill('admin|password-link|ben'))).toContain('too many links');
    expect(chat.emails).toHaveLength(3);
  });

  it('gets no password link without email, without an address, or for single sign-on', () => {
    expect(chat.type('ann', 'admin|password-link|ben')).toContain('email is off');

    chat.turnOnEmail();
    expect(chat.type('ann', 'admin|password-link|ben')).toContain('only an operator can reset');

    chat.turnOnSso();
    chat.operate({ kind: 'address', name: 'ben', mail: 'ben@example.com' });
    chat.type('ben', 'vouch|ben|any');
    expect(chat.type('ann', 'admin|password-link|ben')).toContain('uses single sign-on');
    expect(chat.emails).toEqual([]);
  });

  it('is named in the audit log, which tells them from an operator', () => {
    chat.type('ann', 'admin|ban|eve|left | early');
    expect(chat.list('ann', 'administration|audit').map((line) => line.replace(/at=[^;]*;/, ''))).toEqual([
      '2|role=administrator;by=ann;action=ban;subject=eve|left | early',
      '1|role=operator;by=root;action=grant-admin;subject=ann|',
      '[2 entries]',
    ]);
  });
});

it('an operator chooses the owner of any room, among its active users', () => {
  chat.type('eve', 'hook|#sales|disk|a-code-for-the-webhook');
  const choose = (name: string): string => chat.operate({ kind: 'owner', room: '#sales', name });
  expect(['ann', 'disk-bot', 'ben'].map(choose)).toEqual(['no-member', 'only-posts', 'ordered']);

  chat.operate({ kind: 'ban', name: 'eve', note: '' });
  expect(choose('eve')).toBe('is-deactivated');
});
