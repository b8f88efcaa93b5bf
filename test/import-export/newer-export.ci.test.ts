/*
 * Imports a workspace, then a later export of the same workspace. `driver.type` and `driver.typeAll` run
 * protocol commands as a local user in between. "Here" means in Conclave. `driver.asNode` applies a raw log
 * command: `bring` imports messages, and `unbring` undoes an import. A room's `origin` identifies its channel
 * in the export.
 *
 * After each test, a copy of the chat must arrive at the same state hash.
 */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { accountIndex } from '../../src/chat/ids.ts';
import { TypingUsers } from '../chat/conversations/typing-users.ts';
import { copyOf } from '../chat/snapshot/snapshot-helpers.ts';
import { dryRunIn, importInto } from './import-target.ts';
import { ScratchFolder, type Contents } from './export-fixtures.ts';

let scratch: ScratchFolder;
let driver: TypingUsers;
let exportCount = 0;
beforeEach(() => {
  scratch = new ScratchFolder();
  driver = new TypingUsers('ann', 'ben', 'cem', 'dora', 'zoe').upgraded();
  driver.asNode({ kind: 'clock', wallTimeMs: Date.now() });
});
afterEach(() => {
  const { machine } = driver.chat;
  if (copyOf(machine).recomputeHash() !== machine.stateHash()) throw new Error('the hash is wrong');
});

const EVERYONE = ['ann', 'ben', 'cem', 'dora'];
const folderWith = (contents: Contents): string => scratch.unpacked(`export${(exportCount += 1)}`, contents);
const runImport = (contents: Contents) => importInto(driver.chat, folderWith(contents), { same: EVERYONE });
const dryRun = (contents: Contents): Promise<string> => dryRunIn(driver.chat, folderWith(contents));

const view = () => driver.chat.machine.exportViews();
const denRoom = () =>
  view()
    .rooms()
    .find(({ name }) => name === '#den')!;
const members = () =>
  view()
    .membersOf(denRoom())
    .map((account) => view().accountName(account));
const lines = () => [...view().textsIn(denRoom().index)];
const texts = () => lines().map(({ text }) => text);

const tsOf = (date: number): string => `${Date.UTC(2020, 8, date) / 1_000}.000100`;
/** A Slack message by ann on this day of September 2020. */
const message = (date: number, text: string, more: object = {}) => ({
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

/** A Slack export with the private channel `den`, whose members are `inDen`. */
const slack = (
  inDen: readonly string[],
  { channel, deactivated = [], messages }: Workspace = {},
): Contents => ({
  'users.json': EVERYONE.map((name) => ({
    id: name,
    name,
    team_id: 'T1',
    deleted: deactivated.includes(name),
  })),
  'channels.json': [{ id: 'C1', name: 'den', members: inDen, is_private: true, ...channel }],
  'den/2020-09-13.json': messages ?? [message(13, 'one')],
});
const TWO_MESSAGES = { messages: [message(13, 'one'), message(14, 'two')] };

describe('revoking rights that a later export no longer grants', () => {
  it('lists bans and removals in a dry run, and applies them in the import', async () => {
    await runImport(slack(EVERYONE));
    const laterExport = slack(['ann', 'cem', 'dora'], { ...TWO_MESSAGES, deactivated: ['dora'] });
    expect((await dryRun(laterExport)).replaceAll(/ +/g, ' ').split('\n')).toEqual([
      ' revokes Ban 1 account of people who are deactivated in Slack: dora',
      ' Remove from #den: ben, dora',
    ]);

    expect(members()).toEqual(EVERYONE);

    await runImport(laterExport);
    expect([members(), texts()]).toEqual([
      ['ann', 'cem'],
      ['one', 'two'],
    ]);
    // A string in place of a list is a refusal: ben can no longer read the room.
    expect(driver.texts('ben', '#den')).toBeTypeOf('string');
    expect(driver.chat.machine.people().byName('dora')?.ban).toBe('deactivated in Slack');
    expect(await dryRun(laterExport)).toBe('');
  });

  it('transfers ownership to a remaining member if the owner is removed', async () => {
    await runImport(slack(EVERYONE));
    await runImport(slack(['dora', 'cem']));
    expect(members()).toEqual(['cem', 'dora']);
  });

  it('never removes the last member, which would delete the room', async () => {
    await runImport(slack(['ann', 'ben']));
    await runImport(slack(['cem'], TWO_MESSAGES));
    expect([members(), texts()]).toEqual([['ann'], ['one']]);
    expect(await dryRun(slack(['cem'], TWO_MESSAGES))).toMatch(
      /no access in Slack: ann[^]*#den: 1 newer message/,
    );
  });

  it('keeps members who were invited here, and still imports new messages', async () => {
    await runImport(slack(['ann']));

    driver.typeAll('ann', 'invite|#den|zoe', 'invite|#den|ben');
    driver.type('zoe', 'join|#den');
    expect(await dryRun(slack(['ann'], TWO_MESSAGES))).toBe('');
    await runImport(slack(['ann'], TWO_MESSAGES));

    // Even an explicit command to remove zoe has no effect.
    const zoe = [{ account: driver.account('zoe'), rank: 'none' }] as const;
    const { origin } = denRoom();
    driver.asNode({
      kind: 'revoke-imported',
      operator: 'root',
      origin,
      members: zoe,
      closes: false,
      archives: false,
    });
    expect([members(), texts()]).toEqual([
      ['ann', 'zoe'],
      ['one', 'two'],
    ]);
  });

  it('closes a room that became private, and removes outsiders and their invitees', async () => {
    await runImport(slack(['ann'], { channel: { is_private: false } }));
    driver.typeAll('zoe', 'join|#den', 'invite|#den|ben');
    driver.type('ann', 'invite|#den|cem');
    for (const name of ['ben', 'cem']) driver.type(name, 'join|#den');

    // Zoe joined the open room on her own, and invited ben. Cem was invited by the owner.
    await runImport(slack(['ann'], TWO_MESSAGES));
    expect([denRoom().entry, members(), texts()]).toEqual(['invited', ['ann', 'cem'], ['one', 'two']]);
  });

  it('leaves a room open that its owner opened here, and adds no private messages to it', async () => {
    await runImport(slack(['ann']));
    driver.type('ann', 'room|#den|entry|open');
    await runImport(slack(['ann'], TWO_MESSAGES));
    expect([denRoom().entry, texts()]).toEqual(['open', ['one']]);
  });

  it.each([
    ['nobody', []],
    ['all', ['3|#den|we moved']],
  ])('archives a room only if it has no local posts (%s may write afterwards)', async (writes, typed) => {
    await runImport(slack(['ann']));
    driver.typeAll('ann', ...typed);
    await runImport(slack(['ann'], { channel: { is_archived: true } }));
    expect(denRoom().writes).toBe(writes);
  });

  it('revokes the rank of a former channel admin, but not a rank granted here', async () => {
    const mattermost = (...admins: readonly string[]): Contents => ({
      'import.jsonl': [
        { type: 'version', version: 1 },
        { type: 'team', team: { name: 'acme', type: 'O' } },
        { type: 'channel', channel: { team: 'acme', name: 'den', type: 'P' } },
        ...EVERYONE.map((username) => {
          const roles = admins.includes(username) ? 'channel_admin' : 'channel_user';
          return {
            type: 'user',
            user: { username, teams: [{ name: 'acme', channels: [{ name: 'den', roles }] }] },
          };
        }),
      ]
        .map((record) => JSON.stringify(record))
        .join('\n'),
    });
    await runImport(mattermost('ann', 'ben'));
    driver.type('ann', 'rank|#den|cem|operator');
    await runImport(mattermost('ann', 'dora'));

    expect(EVERYONE.filter((name) => view().isOperator(denRoom(), driver.account(name)))).toEqual([
      'ann',
      'cem',
    ]);
  });

  it.each([
    ['ends before an earlier one', slack(['ann'])],
    [
      'Most people are deactivated',
      slack(EVERYONE, { ...TWO_MESSAGES, deactivated: ['ben', 'cem', 'dora'] }),
    ],
  ])('revokes nothing if the export looks wrong: %s', async (warning, contents) => {
    await runImport(slack(EVERYONE, TWO_MESSAGES));

    expect(await dryRun(contents)).toContain(warning);
    await runImport(contents);
    expect(members()).toEqual(EVERYONE);
  });
});

describe('new members of a private channel', () => {
  const laterExport = slack(['ann', 'cem'], TWO_MESSAGES);

  it('are listed by a dry run, and added by the import', async () => {
    await runImport(slack(['ann', 'ben']));
    expect(await dryRun(laterExport)).toMatch(/members +Add to #den: cem$/);
    expect(await runImport(laterExport)).toMatchObject({ unaddedMembers: [] });
    expect(members()).toEqual(['ann', 'cem']);
    expect(await dryRun(laterExport)).toBe('');
  });

  it('are only reported if the room has local posts, because they may have left it', async () => {
    await runImport(slack(['ann', 'cem']));
    driver.type('cem', 'leave|#den');
    driver.type('ann', '3|#den|cem must not read this');
    expect(await dryRun(laterExport)).toMatch(
      /Members of #den in Slack, but not here: cem\n.*can invite them/,
    );
    await runImport(laterExport);
    expect(members()).toEqual(['ann']);
  });

  it('are not added from an export that ends before an earlier one', async () => {
    await runImport(slack(['ann'], TWO_MESSAGES));
    await runImport(slack(['ann', 'ben']));
    expect(members()).toEqual(['ann']);
  });

  it('are reported, not added, if they were removed here', async () => {
    await runImport(slack(['ann', 'cem']));
    driver.type('ann', 'remove|#den|cem');
    expect(await runImport(laterExport)).toMatchObject({
      unaddedMembers: [{ room: '#den', names: ['cem'] }],
    });
    expect(members()).toEqual(['ann']);
  });

  it('are reported if the room is full, and added once it has space', async () => {
    const { limits } = driver.chat.machine.conversations();
    driver.asNode({ kind: 'configure', limits: { ...limits, roomMembers: 1 } });
    const unaddedMembers = [{ room: '#den', names: ['cem'] }];
    expect(await runImport(laterExport)).toMatchObject({ unaddedMembers });
    expect(await runImport(laterExport)).toMatchObject({ unaddedMembers });

    driver.asNode({ kind: 'configure', limits });
    await runImport(laterExport);
    expect(members()).toEqual(['ann', 'cem']);
  });

  it('are reported if concurrent posts defeat every attempt to add them', async () => {
    await runImport(slack(['ann']));
    const beforeBatch = (): void => void driver.type('ann', '3|#den|busy');
    const result = await importInto(driver.chat, folderWith(slack(['ann', 'cem'])), {
      same: EVERYONE,
      beforeBatch,
    });
    expect(result.unaddedMembers).toEqual([{ room: '#den', names: ['cem'] }]);
  });
});

describe('imported messages that are older than a local post', () => {
  const messages = [
    message(13, 'one', { thread_ts: tsOf(13) }),
    message(14, 'two', { thread_ts: tsOf(13) }),
    message(15, '```x```'),
  ];

  beforeEach(async () => {
    await runImport(slack(['ann', 'ben']));
    driver.do('ben', { kind: 'send', to: '#den', text: 'here', wallTimeMs: Date.now() });
  });

  it('are appended once, with their original time in the text', async () => {
    const later = slack(['ann', 'ben'], { messages });
    expect(await dryRun(later)).toMatch(/appends +#den: 2 newer messages/);
    expect(await runImport(later)).toMatchObject({ lines: 2, alreadyImported: 1, changedRooms: [] });
    expect(await runImport(later)).toMatchObject({ lines: 0, alreadyImported: 3, changedRooms: [] });
    expect(await dryRun(later)).toBe('');
    expect(texts()).toEqual([
      'one',
      'here',
      '[2020-09-14 00:00 UTC] two',
      expect.stringMatching(/^\[2020-09-15 00:00 UTC\]\n```/),
    ]);

    // The appended reply still refers to its parent, and is stored with a time after the local post.
    const [one, here, two] = lines();
    expect(two?.about).toBe(one?.id);
    expect(two?.wallTimeMs).toBeGreaterThan(here!.wallTimeMs);
  });

  it('are not appended twice if the import command is repeated', () => {
    const lineDefaults = { by: 0, answersBeforeMs: 0, reactions: [], file: null, isPinned: false };
    const lateImport = {
      kind: 'bring',
      origin: denRoom().origin,
      beginning: { kind: 'room', name: '#den', topic: '', aside: '' },
      after: lines()[0]!.wallTimeMs,
      authors: [{ account: driver.account('ann'), name: 'ann' }],
      lines: [{ ...lineDefaults, kind: 'text', laterMs: 1, text: 'late' }],
      opening: null,
      isLate: true,
    } as const;

    driver.asNode(lateImport);
    driver.asNode(lateImport);
    expect(texts()).toEqual(['one', 'here', 'late']);
  });

  it('do not cause an undo of the import to remove local posts', async () => {
    await runImport(slack(['ann', 'ben'], { messages }));
    driver.asNode({ kind: 'unbring', operator: 'root', from: 'slack', origins: [denRoom().origin] });
    expect(texts()).toContain('here');
  });

  it('are reported and skipped if they would push the local post out of the history', async () => {
    const { limits } = driver.chat.machine.conversations();
    // The history keeps three lines, and the room already has two.
    driver.asNode({ kind: 'configure', limits: { ...limits, historyLines: 3 } });
    const later = slack(['ann', 'ben'], { messages });
    expect(await dryRun(later)).toMatch(/cannot add +#den: 2 newer messages/);
    await runImport(later);
    expect(texts()).toEqual(['one', 'here']);
  });
});

it('counts the reactions of people who left, without their names', async () => {
  const reactions = [
    { name: '+1', users: ['cem', 'ben', 'U-gone'] },
    { name: 'tada', users: ['U-gone'] },
  ];
  await runImport(
    slack(['ann', 'ben'], { deactivated: ['cem'], messages: [message(13, 'one', { reactions })] }),
  );

  const [line] = lines();
  driver.type('ann', `react|${line?.id}|🎉`);
  // The stored list has 0 for a person without an account, here U-gone. `line` predates ann's reaction.
  expect(line?.metadata?.reactions[1]?.by).toEqual([accountIndex(0)]);
  expect(driver.views.reactionsTo(driver.account('ann'), line!.id)?.reactions).toEqual([
    { emoji: '👍', count: 3, names: ['ben'] },
    { emoji: '🎉', count: 2, names: ['ann'] },
  ]);
});

it("keeps a non-Latin channel name as the room's display name", async () => {
  const channels = ['営業', 'plain'].map((name) => ({ id: name, name, members: ['ann'] }));
  await runImport({ ...slack([]), 'channels.json': channels });
  expect(view().rooms()).toMatchObject([
    { name: '#room', displayName: '営業', topic: '' },
    { name: '#plain', displayName: '' },
  ]);
});
