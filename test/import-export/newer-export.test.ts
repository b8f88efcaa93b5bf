import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { accountIndex } from '../../src/chat/ids.ts';
import { Typed } from '../chat/conversations/typed.ts';
import { copyOf } from '../chat/snapshot/carry.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { dryRunIn, importInto } from './import-target.ts';
import { Workplace, type Contents } from './made-archives.ts';

let place: Workplace;
let talk: Typed;
let exports = 0;
beforeEach(() => {
  place = new Workplace();
  talk = new Typed('ann', 'ben', 'cem', 'dora', 'zoe').upgraded();
  talk.node({ kind: 'clock', wallTimeMs: Date.now() });
});
afterEach(() => {
  place.remove();
  const { machine } = talk.chat;
  if (copyOf(machine, NEXT_RULES).recomputeHash() !== machine.stateHash())
    throw new Error('the hash is wrong');
});

const ALL = ['ann', 'ben', 'cem', 'dora'];
const folderWith = (contents: Contents): string => place.unpacked(`export${(exports += 1)}`, contents);
const imported = (contents: Contents) => importInto(talk.chat, folderWith(contents), { same: ALL });
const dryRun = (contents: Contents): Promise<string> => dryRunIn(talk.chat, folderWith(contents));

const whole = () => talk.chat.machine.whole();
const den = () =>
  whole()
    .rooms()
    .find(({ name }) => name === '#den')!;
const members = () =>
  whole()
    .membersOf(den())
    .map((it) => whole().nameOf(it));
const lines = () => [...whole().textsIn(den().index)];
const texts = () => lines().map(({ text }) => text);

const tsOf = (date: number): string => `${Date.UTC(2020, 8, date) / 1_000}.000100`;
const said = (date: number, text: string, more: object = {}) => ({
  user: 'ann',
  text,
  ts: tsOf(date),
  ...more,
});

interface Workspace {
  readonly channel?: object;
  readonly deactivated?: readonly string[];
  readonly messages?: readonly object[];
}

/** A workspace with the private channel `den`. */
const slack = (
  inDen: readonly string[],
  { channel, deactivated = [], messages }: Workspace = {},
): Contents => ({
  'users.json': ALL.map((name) => ({ id: name, name, team_id: 'T1', deleted: deactivated.includes(name) })),
  'channels.json': [{ id: 'C1', name: 'den', members: inDen, is_private: true, ...channel }],
  'den/2020-09-13.json': messages ?? [said(13, 'one')],
});
const TWO = { messages: [said(13, 'one'), said(14, 'two')] };

describe('rights that people have lost', () => {
  it('are listed by a dry run, and taken away before the new messages come', async () => {
    await imported(slack(ALL));
    const friday = slack(['ann', 'cem', 'dora'], { ...TWO, deactivated: ['dora'] });
    expect((await dryRun(friday)).replaceAll(/ +/g, ' ').split('\n')).toEqual([
      ' revokes Ban 1 account of people who are deactivated in Slack: dora',
      ' Remove from #den: ben, dora',
    ]);
    expect(members()).toEqual(ALL);
    await imported(friday);
    expect([members(), texts()]).toEqual([
      ['ann', 'cem'],
      ['one', 'two'],
    ]);
    expect(talk.texts('ben', '#den')).toBeTypeOf('string');
    expect(talk.chat.machine.people()?.byName('dora')?.ban).toBe('deactivated in Slack');
    expect(await dryRun(friday)).toBe('');
  });

  it('include ownership, which passes to a member who stays', async () => {
    await imported(slack(ALL));
    await imported(slack(['dora', 'cem']));
    expect(members()).toEqual(['cem', 'dora']);
  });

  it('never include the last member, because the room would end', async () => {
    await imported(slack(['ann', 'ben']));
    await imported(slack(['cem'], TWO));
    expect([members(), texts()]).toEqual([['ann'], ['one']]);
    expect(await dryRun(slack(['cem'], TWO))).toMatch(/no access in Slack: ann[^]*#den: 1 newer message/);
  });

  it('do not include an invitation from here, which no longer blocks new messages', async () => {
    await imported(slack(['ann']));
    talk.all('ann', 'invite|#den|zoe', 'invite|#den|ben');
    talk.type('zoe', 'join|#den');
    expect(await dryRun(slack(['ann'], TWO))).toBe('');
    await imported(slack(['ann'], TWO));
    const zoe = [{ account: talk.account('zoe'), rank: 'none' }] as const;
    const { origin } = den();
    talk.node({ kind: 'revoke-imported', by: 'root', origin, members: zoe, closes: false, archives: false });
    expect([members(), texts()]).toEqual([
      ['ann', 'zoe'],
      ['one', 'two'],
    ]);
  });

  it('close a room that became private, also to people whom an outsider invited', async () => {
    await imported(slack(['ann'], { channel: { is_private: false } }));
    talk.all('zoe', 'join|#den', 'invite|#den|ben');
    talk.type('ann', 'invite|#den|cem');
    for (const name of ['ben', 'cem']) talk.type(name, 'join|#den');
    await imported(slack(['ann'], TWO));
    expect([den().entry, members(), texts()]).toEqual(['invited', ['ann', 'cem'], ['one', 'two']]);
  });

  it('leave a room open that its owner opened here, and add no private messages to it', async () => {
    await imported(slack(['ann']));
    talk.type('ann', 'room|#den|entry|open');
    await imported(slack(['ann'], TWO));
    expect([den().entry, texts()]).toEqual(['open', ['one']]);
  });

  it.each([
    ['nobody', []],
    ['all', ['3|#den|we moved']],
  ])('archive a room only if nobody has posted in it (%s writes)', async (writes, typed) => {
    await imported(slack(['ann']));
    talk.all('ann', ...typed);
    await imported(slack(['ann'], { channel: { is_archived: true } }));
    expect(den().writes).toBe(writes);
  });

  it('include the rank of a channel admin, unless it was given here', async () => {
    const mattermost = (...admins: readonly string[]): Contents => ({
      'import.jsonl': [
        { type: 'version', version: 1 },
        { type: 'team', team: { name: 'acme', type: 'O' } },
        { type: 'channel', channel: { team: 'acme', name: 'den', type: 'P' } },
        ...ALL.map((username) => {
          const roles = admins.includes(username) ? 'channel_admin' : 'channel_user';
          return {
            type: 'user',
            user: { username, teams: [{ name: 'acme', channels: [{ name: 'den', roles }] }] },
          };
        }),
      ]
        .map((it) => JSON.stringify(it))
        .join('\n'),
    });
    await imported(mattermost('ann', 'ben'));
    talk.type('ann', 'rank|#den|cem|operator');
    await imported(mattermost('ann', 'dora'));
    expect(ALL.filter((name) => whole().isOperator(den(), talk.account(name)))).toEqual(['ann', 'cem']);
  });

  it.each([
    ['ends before an earlier one', slack(['ann'])],
    ['Most people are deactivated', slack(ALL, { ...TWO, deactivated: ['ben', 'cem', 'dora'] })],
  ])('are not taken from a doubtful export: %s', async (doubt, contents) => {
    await imported(slack(ALL, TWO));
    expect(await dryRun(contents)).toContain(doubt);
    await imported(contents);
    expect(members()).toEqual(ALL);
  });
});

describe('new members of a private channel', () => {
  const friday = slack(['ann', 'cem'], TWO);

  it('are listed by a dry run, and added by the import', async () => {
    await imported(slack(['ann', 'ben']));
    expect(await dryRun(friday)).toMatch(/members +Add to #den: cem$/);
    expect(await imported(friday)).toMatchObject({ unaddedMembers: [] });
    expect(members()).toEqual(['ann', 'cem']);
    expect(await dryRun(friday)).toBe('');
  });

  it('are only named if somebody has posted in the room, because they may have left it', async () => {
    await imported(slack(['ann', 'cem']));
    talk.type('cem', 'leave|#den');
    talk.type('ann', '3|#den|cem must not read this');
    expect(await dryRun(friday)).toMatch(/Members of #den in Slack, but not here: cem\n.*can invite them/);
    await imported(friday);
    expect(members()).toEqual(['ann']);
  });

  it('are not taken from an export that ends before an earlier one', async () => {
    await imported(slack(['ann'], TWO));
    await imported(slack(['ann', 'ben']));
    expect(members()).toEqual(['ann']);
  });

  it('are named if they were removed here', async () => {
    await imported(slack(['ann', 'cem']));
    talk.type('ann', 'remove|#den|cem');
    expect(await imported(friday)).toMatchObject({ unaddedMembers: [{ room: '#den', names: ['cem'] }] });
    expect(members()).toEqual(['ann']);
  });

  it('are named if the room is full, and added once it has space', async () => {
    const { limits } = talk.chat.machine.conversations()!;
    talk.node({ kind: 'configure', limits: { ...limits, roomMembers: 1 } });
    const unaddedMembers = [{ room: '#den', names: ['cem'] }];
    expect(await imported(friday)).toMatchObject({ unaddedMembers });
    expect(await imported(friday)).toMatchObject({ unaddedMembers });
    talk.node({ kind: 'configure', limits });
    await imported(friday);
    expect(members()).toEqual(['ann', 'cem']);
  });

  it('are named if concurrent posts defeat every attempt to add them', async () => {
    await imported(slack(['ann']));
    const beforeBatch = (): void => void talk.type('ann', '3|#den|busy');
    const result = await importInto(talk.chat, folderWith(slack(['ann', 'cem'])), { same: ALL, beforeBatch });
    expect(result.unaddedMembers).toEqual([{ room: '#den', names: ['cem'] }]);
  });
});

describe('messages that are older than a post here', () => {
  const messages = [
    said(13, 'one', { thread_ts: tsOf(13) }),
    said(14, 'two', { thread_ts: tsOf(13) }),
    said(15, '```x```'),
  ];

  beforeEach(async () => {
    await imported(slack(['ann', 'ben']));
    talk.do('ben', { kind: 'send', to: '#den', text: 'here', wallTimeMs: Date.now() });
  });

  it('follow it once, with their original time in the text', async () => {
    const later = slack(['ann', 'ben'], { messages });
    expect(await dryRun(later)).toMatch(/appends +#den: 2 newer messages/);
    expect(await imported(later)).toMatchObject({ lines: 2, alreadyImported: 1, changedRooms: [] });
    expect(await imported(later)).toMatchObject({ lines: 0, alreadyImported: 3, changedRooms: [] });
    expect(await dryRun(later)).toBe('');
    expect(texts()).toEqual([
      'one',
      'here',
      '[2020-09-14 00:00 UTC] two',
      expect.stringMatching(/^\[2020-09-15 00:00 UTC\]\n```/),
    ]);
    const [one, here, two] = lines();
    expect(two?.about).toBe(one?.id);
    expect(two?.wallTimeMs).toBeGreaterThan(here!.wallTimeMs);
  });

  it('are not appended again by a command that is repeated', () => {
    const plain = { by: 0, answersBeforeMs: 0, reactions: [], file: null, isPinned: false };
    const late = {
      kind: 'bring',
      origin: den().origin,
      beginning: { kind: 'room', name: '#den', topic: '', aside: '' },
      after: lines()[0]!.wallTimeMs,
      authors: [{ account: talk.account('ann'), name: 'ann' }],
      lines: [{ ...plain, kind: 'text', laterMs: 1, text: 'late' }],
      opening: null,
      isLate: true,
    } as const;
    talk.node(late);
    talk.node(late);
    expect(texts()).toEqual(['one', 'here', 'late']);
  });

  it('do not make --undo remove what people wrote', async () => {
    await imported(slack(['ann', 'ben'], { messages }));
    talk.node({ kind: 'unbring', by: 'root', from: 'slack', origins: [den().origin] });
    expect(texts()).toContain('here');
  });

  it('are reported instead if they would displace it', async () => {
    const { limits } = talk.chat.machine.conversations()!;
    talk.node({ kind: 'configure', limits: { ...limits, historyLines: 3 } });
    const later = slack(['ann', 'ben'], { messages });
    expect(await dryRun(later)).toMatch(/cannot add +#den: 2 newer messages/);
    await imported(later);
    expect(texts()).toEqual(['one', 'here']);
  });
});

it('counts the reactions of people who left, without their names', async () => {
  const reactions = [
    { name: '+1', users: ['cem', 'ben', 'U-gone'] },
    { name: 'tada', users: ['U-gone'] },
  ];
  await imported(slack(['ann', 'ben'], { deactivated: ['cem'], messages: [said(13, 'one', { reactions })] }));
  const [line] = lines();
  talk.type('ann', `react|${line?.id}|🎉`);
  expect(line?.metadata?.reactions[1]?.by).toEqual([accountIndex(0)]);
  expect(talk.views.reactionsTo(talk.account('ann'), line!.id)?.reactions).toEqual([
    { emoji: '👍', count: 3, names: ['ben'] },
    { emoji: '🎉', count: 2, names: ['ann'] },
  ]);
});

it('shows a channel name in other letters as the display name', async () => {
  const channels = ['営業', 'plain'].map((name) => ({ id: name, name, members: ['ann'] }));
  await imported({ ...slack([]), 'channels.json': channels });
  expect(whole().rooms()).toMatchObject([
    { name: '#room', displayName: '営業', topic: '' },
    { name: '#plain', displayName: '' },
  ]);
});
