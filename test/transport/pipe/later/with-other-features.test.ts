import { expect, it } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../../src/base/units.ts';
import { DAILY, LaterChat, NINE, TEN } from './later-chat.ts';

it("a repeating post stops when its author's single sign-on expires, and can be resumed", () => {
  const chat = new LaterChat();
  chat.caller().must('vouch|lee|code', 'join|#ops', `schedule|#ops|${DAILY}|hello`);
  chat.waitWithUpkeep(HOUR_MS);
  for (let day = 1; day < 33; day += 1) chat.waitWithUpkeep(DAY_MS);
  expect(chat.textsBy('lee')).toHaveLength(30);
  expect(chat.textsBy('RemindServ')).toEqual([expect.stringContaining('single sign-on had expired')]);

  const lee = chat.caller().must('vouch|lee|another');
  expect(chat.items(lee)).toMatchObject([{ status: 'failed', failure: { reason: 'sso-expired' } }]);
  lee.must(`later-change|1|${DAILY}|hello`);
  chat.waitWithUpkeep(DAY_MS);
  expect(chat.textsBy('lee')).toHaveLength(31);
});

it('a user group cannot take the name of the built-in account before that exists', () => {
  expect(new LaterChat().ann.ask('user-group|remindSERV|ann|yes')).toBe('user-group-name');
});

it('changing a post for a private room that its author has left names the room by its old name', () => {
  const { ann, bob } = new LaterChat();
  bob.must('create|#hr|invited', 'invite|#hr|ann');
  ann.must('join|#hr', `schedule|#hr|${NINE}|hello`, 'leave|#hr');
  bob.must('room|#hr|name|#layoffs');

  expect(ann.ask(`later-change|1|${TEN}|hello`)).toBe('not-a-member');
  expect(ann.reply).toContain('#hr');
});

it.each(['room', 'talk', 'pair'])('an import of a %s leaves out the built-in account', (kind) => {
  const chat = new LaterChat();
  chat.ann.must(`remind|${NINE}||tea`);
  const account = chat.machine.credentialById('RemindServ123')!.account;

  const beginning = { kind, name: '#old', topic: '', aside: '', names: ['fay'] };
  const settings = { entry: 'open', shows: 'all', writes: 'all', topics: 'all' };
  chat.submit({
    kind: 'bring',
    origin: 'slack C1',
    beginning: { ...beginning, people: [account], one: account, other: account },
    after: 0,
    authors: [{ account, name: 'fay' }],
    lines: [
      {
        by: 0,
        laterMs: 1,
        answersBeforeMs: 0,
        kind: 'text',
        text: 'hi',
        reactions: [],
        file: null,
        isPinned: false,
      },
    ],
    opening: { ...settings, members: [account, 1].map((it) => ({ account: it, rank: 'member' })) },
  });

  const imported = [...chat.machine.freeze().conversations.table.values()].filter((it) => it.origin !== '');
  expect(imported).toMatchObject(kind === 'pair' ? [] : [{ members: 1 }]);
  expect(chat.textsBy('fay')).toEqual(kind === 'pair' ? [] : ['hi']);
});

it('an import does not link a user to the built-in account', () => {
  const chat = new LaterChat();
  chat.ann.must(`remind|${NINE}||tea`);
  const [builtIn, ann] = ['RemindServ123', 'ann123'].map((id) => chat.machine.credentialById(id)!.account);

  // Both entries have one origin, which the skipped entry must not use up.
  const fay = { origin: 'slack T1 U1', name: 'fay', displayName: '', mail: 'fay@example.org' };
  const people = [builtIn, ann].map((account) => ({ ...fay, passwordHash: 'hash', forMs: HOUR_MS, account }));
  chat.submit({ kind: 'bring-people', operator: 'root', from: 'slack T1', people });

  expect(chat.machine.conversations().privateProfile(builtIn!).mail).toBe('');
  const imported = [...chat.machine.exportViews().knownPeople()].filter((it) => it?.origin === fay.origin);
  expect(imported).toMatchObject([{ account: ann }]);
});
