import { beforeEach, describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { mentions } from '../../../src/chat/text/mentions.ts';
import { shownAuditEntry } from '../../../src/chat/views/audit-entries.ts';
import { planFor } from '../../../src/import-export/plan.ts';
import { exportPage } from '../../../src/transport/http/admin/person-export.ts';
import { Chat, create, send } from '../harness.ts';
import { NODE } from '../inspected-chat.ts';
import { UserGroupUsers } from './user-group-users.ts';

let users: UserGroupUsers;
beforeEach(() => {
  users = new UserGroupUsers();
});

function makeAdministrator(name: string): void {
  users.do(name, { kind: 'change-password', proof: { kind: 'none' }, passwordHash: 'hash' });
  expect(users.asOperator({ kind: 'grant-admin', name })).toBe('ordered');
}

const signUp = (name: string): string => users.chat.do(users.chat.connect(), create(name)).kind;

describe('members of a user group', () => {
  it('join and leave by themselves, in any case, and the last one ends it', () => {
    expect(users.type('ann', 'user-group|@OnCall|ANN|yes')).toBe('[ann is in the user group @oncall]');
    expect(users.userGroups()).toEqual(['oncall: ann,bob']);

    for (const name of ['ann', 'bob', 'bob'])
      expect(users.type(name, `user-group|ONCALL|${name}|no`)).toContain('is not in the user group');
    expect(users.userGroups()).toEqual([]);
    expect(users.people.auditLog).toEqual([]);
  });

  it.each(['user-group|oncall|bob|no', 'user-group|oncall|ann|yes'])(
    'cannot be changed by another user: %s',
    (line) => {
      expect(users.type('eve', line)).toContain('only administrators');
      expect(users.userGroups()).toEqual(['oncall: bob']);
    },
  );

  it('are changed by an administrator, with one audit entry for each change', () => {
    makeAdministrator('ann');
    users.typeAll(
      'ann',
      'user-group|oncall|eve|yes',
      'user-group|oncall|eve|yes',
      'user-group|oncall|bob|no',
    );

    expect(users.userGroups()).toEqual(['oncall: eve']);
    expect(users.people.auditLog.slice(1).map(shownAuditEntry)).toMatchObject([
      { by: 'ann', what: 'user-group-add', subject: 'eve', note: 'oncall' },
      { by: 'ann', what: 'user-group-remove', subject: 'bob', note: 'oncall' },
    ]);
  });

  it('cannot be changed so often that the audit log loses its older entries', () => {
    makeAdministrator('ann');
    for (let round = 0; round < 50; round += 1)
      users.typeAll('ann', 'user-group|oncall|eve|yes', 'user-group|oncall|eve|no');

    expect(users.type('ann', 'user-group|oncall|eve|yes')).toContain('100 changes in 24 hours');
  });

  it.each([
    ['disk-bot', 'belongs to a webhook'],
    ['eve', 'is deactivated'],
    ['zed', 'there is no account'],
  ])('cannot include %s: %s', (name, refusal) => {
    makeAdministrator('ann');
    users.asOperator({ kind: 'ban', name: 'eve', note: '' });

    expect(users.type('ann', `user-group|oncall|${name}|yes`)).toContain(refusal);
  });

  it.each([
    { kind: 'ban', name: 'bob', note: '' },
    { kind: 'delete', name: 'bob' },
    { kind: 'purge', name: 'bob', sinceMs: 0, accounts: 1 },
  ] as const)('are removed by $kind, which frees the name and notifies devices', (command) => {
    users.views.takeChanges(NODE.node);
    users.asOperator(command);

    expect(users.userGroups()).toEqual([]);
    expect(users.views.takeChanges(NODE.node)?.userGroups).toBe(true);
    expect(signUp('oncall')).toBe('created');
  });

  it('stay after a purge of a period', () => {
    users.asOperator({ kind: 'purge', name: 'bob', sinceMs: 1, accounts: 1 });
    expect(users.userGroups()).toEqual(['oncall: bob']);
  });

  it('can leave in a full chat, but not join', () => {
    const chat = new Chat({ stateBytes: 100_000 });
    const ann = chat.createUser('ann');
    const change = (userGroup: string, isMember: boolean) =>
      chat.do(ann, { kind: 'user-group', userGroup, name: 'ann', isMember });
    chat.do(NODE, { kind: 'when-full', mode: 'refuse' });
    expect(change('oncall', true).kind).toBe('done');

    // Ever shorter messages fill the memory, and reactions take the rest of ann's allowance.
    chat.do(ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
    for (const length of [8_000, 400, 1])
      for (let count = 0; count < 400; count += 1) chat.do(ann, send('#hall', 'x'.repeat(length)));
    for (let id = 1; id <= 20; id += 1) chat.do(ann, { kind: 'react', message: messageId(id), emoji: '👍' });

    expect(change('devs', true)).toMatchObject({ kind: 'refused' });
    expect(change('oncall', false).kind).toBe('done');
    expect(chat.machine.conversations().hasUserGroups(1 as never)).toBe(false);
  });

  it('have only their own memberships in their export', () => {
    users.type('ann', 'user-group|devs|ann|yes');
    const { records } = withoutYielding(
      exportPage(users.people.at(users.account('bob'))!, users.views, [], 0),
    );

    expect(records.filter((it) => 'kind' in it && it.kind === 'user-group')).toEqual([
      { kind: 'user-group', name: 'oncall', since: users.views.last },
    ]);
  });
});

describe('the name of a user group', () => {
  it.each([
    ...['ALL', 'here', 'channel', 'everyone', 'ann.', '-'].map((name) => [name, 'cannot be named']),
    ...['Eve', 'eve123', 'disk-bot'].map((name) => [name, 'name of another account']),
    ...['on call', 'a,b', 'x'.repeat(33)].map((name) => [name, 'a name is 1 to 32']),
    ['', 'user-group takes'],
  ])('cannot be "%s"', (name, refusal) => {
    expect(users.type('ann', `user-group|${name}|ann|yes`)).toContain(refusal);
  });

  it('is refused as the name or ID of a new account or webhook', () => {
    users.typeAll('bob', 'user-group|ops123|bob|yes', 'user-group|ci-bot|bob|yes');

    expect(['OnCall', 'ops'].map(signUp)).toEqual(['name-taken', 'name-taken']);
    expect(users.asOperator({ kind: 'add', name: 'oncall', passwordHash: 'hash', forMs: 1 })).toBe(
      '[a user group is named oncall: choose another name, or remove its members]',
    );
    expect(users.type('ann', 'hook|#hall|ci|another-code-of-letters')).toContain('another name');
  });

  it('gets a number for a user who arrives by single sign-on', () => {
    const provider = {
      issuer: 'https://login.example',
      client: 'chat',
      secret: 's',
      name: 'Acme',
      only: 'groups=chat',
    };
    users.asOperator({ kind: 'login', login: 'on', ...provider, mail: 'verified', days: 1 });
    const signOn = { kind: 'vouch', company: 'k', name: 'oncall', mail: '', displayName: '' } as const;

    expect(users.chat.do(users.chat.connect(), signOn)).toEqual({ kind: 'created', name: 'oncall2' });
  });

  it('gets a number for an imported user, and an outdated plan creates no account with it', () => {
    const person = { id: 'U1', name: 'OnCall', displayName: '', mail: '', category: 'here' } as const;
    const archive = { origin: 'slack T1', people: [person], rooms: [] };
    const facts = users.chat.machine.exportViews().facts();
    expect(planFor(archive, facts, { samePersonNames: null, takeNames: false })).toMatchObject({
      people: [{ name: 'OnCall2' }],
      ambiguousNames: [],
    });

    const fields = { account: 0, displayName: '', mail: '', passwordHash: 'hash', forMs: 1 } as const;
    const people = ['OnCall', 'OnCall2'].map((name) => ({ ...fields, name, origin: name }));
    users.asNode({ kind: 'bring-people', operator: 'root', from: 'slack', people });
    expect(users.chat.names().filter((it) => it.startsWith('On'))).toEqual(['OnCall2']);
  });
});

describe('a mention of a user group', () => {
  const pushTo = (name: string) =>
    users.chat.machine.integrations().noticeFor(users.account(name), users.views.last);

  it('is stored as typed, and neither notifies nor adds a member outside the room', () => {
    users.type('eve', 'user-group|oncall|eve|yes');
    users.say('ann', '#hall', 'hi @oncall');

    expect(users.texts('bob', '#hall')).toEqual(['hi @oncall']);
    expect(pushTo('bob')).not.toBeNull();
    expect(pushTo('eve')).toBeNull();
    expect(users.room('eve', '#hall')?.role).toBe('none');
  });

  it.each([
    '@oncall/ui',
    '`@oncall`',
    'me@oncall',
    'https://a.example/?@oncall',
    '@oncalls',
    '@\u034foncall',
  ])('is not in %s', (text) => {
    users.say('ann', '#hall', text);
    expect(users.unreadMentions('bob')).toBe(0);
  });

  it('counts once beside other mentions of the same user', () => {
    users.say('ann', '#hall', '@oncall @bob @all');
    expect(users.unreadMentions('bob')).toBe(1);
  });

  it('counts for a bot, unlike @all', () => {
    users.type('bob', 'profile|bot|yes');
    for (const text of ['@all', '@oncall']) users.say('ann', '#hall', text);

    expect(users.unreadMentions('bob')).toBe(1);
  });

  it('is pushed in a muted thread, also beside @here', () => {
    const first = users.say('bob', '#hall', 'tea');
    users.type('bob', `mute|${first}|yes`);

    users.type('ann', `comment|${first}|@all (here)`);
    expect(pushTo('bob')).toBeNull();
    users.type('ann', `comment|${first}|@all (here) @oncall`);
    expect(pushTo('bob')).not.toBeNull();
  });

  it('is unknown to the exported mentions()', () => {
    expect(mentions('@oncall', 'bob')).toBe(false);
  });
});
