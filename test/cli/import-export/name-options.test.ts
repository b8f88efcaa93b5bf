/* The options of `conclave import` that list names, against a chat in which ann and cat have accounts. */

import { beforeEach, describe, expect, it } from 'vitest';
import { planImport, type NameOptions } from '../../../src/cli/import-export/name-options.ts';
import { openArchive } from '../../../src/import-export/survey.ts';
import { Chat, n1 } from '../../chat/harness.ts';
import { READ_BYTES, ScratchFolder, SLACK_PEOPLE, slackWith } from '../../import-export/export-fixtures.ts';
import { dryRunIn, importInto } from '../../import-export/import-target.ts';

const NODE = { node: n1, number: 0 };

let scratch: ScratchFolder;
let chat: Chat;
let slack: string;
let ann: ReturnType<Chat['createUser']>;
let cat: typeof ann;
beforeEach(() => {
  scratch = new ScratchFolder();
  chat = new Chat({ storedMessages: 10_000, stateBytes: 10_000_000 });
  chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
  ann = chat.createUser('ann');
  cat = chat.createUser('cat');
  slack = scratch.unpacked('slack', slackWith());
});

const facts = () => chat.machine.exportViews().facts();

async function plan(path: string, options: NameOptions) {
  const archive = await openArchive(path, READ_BYTES);
  try {
    return planImport(archive, facts(), options);
  } finally {
    await archive.close();
  }
}

function undo(): void {
  const origins = facts().rooms.map(({ origin }) => origin);
  chat.do(NODE, { kind: 'unbring', operator: 'root', from: '', origins });
}

function mattermost(name: string, ...records: readonly object[]): string {
  return scratch.unpacked(name, { 'import.jsonl': records.map((it) => JSON.stringify(it)).join('\n') });
}

describe('--same', () => {
  it.each([
    ['all', 'No account here is called all.'],
    ['ann,anm', 'No account here is called anm.'],
    ['ann,nobody', 'No account here is called nobody.'],
    ['ben', 'No account here is called ben.'],
    ['cat', 'Nobody in the export who gets an account is called cat.'],
    [',', '--same takes the names of accounts'],
  ])('refuses %j', async (same, reason) => {
    await expect(plan(slack, { same })).rejects.toThrow(reason);
  });

  it('refuses a name that two people of the export have', async () => {
    const people = [...SLACK_PEOPLE, { id: 'U7', team_id: 'T0001', name: 'Ann' }];
    const path = scratch.unpacked('two', slackWith({ 'users.json': people }));
    await expect(plan(path, { same: 'ann' })).rejects.toThrow('Several people in the export are called ann.');
  });

  it('accepts the same name when the import is repeated', async () => {
    await importInto(chat, slack, { same: ['ann'] });
    expect(await plan(slack, { same: 'Ann' })).toMatchObject({ duplicates: [] });
  });

  describe("for an account that has a person's email address, but another name", () => {
    const giveCat = (mail: string) =>
      chat.do(NODE, { kind: 'operate', operator: 'root', command: { kind: 'address', name: 'cat', mail } });
    beforeEach(() => {
      giveCat('Ben@example.org');
      expect(facts().people[1]).toMatchObject({ name: 'cat', mail: 'Ben@example.org' });
    });

    it('links the two only if it names the account', async () => {
      expect((await plan(slack, { same: 'ann' })).plan.people[1]).toMatchObject({
        name: 'ben',
        status: 'new',
      });

      await importInto(chat, slack, { same: ['ann', 'cat'] });
      expect(facts().people).toMatchObject([{ name: 'ann' }, { name: 'cat', origin: 'slack T0001 U2' }]);
      expect(await plan(slack, { same: 'ann,cat' })).toMatchObject({ duplicates: [] });
    });

    it("prefers a person who has the account's name", async () => {
      const people = [...SLACK_PEOPLE, { id: 'U7', team_id: 'T0001', name: 'cat' }];
      const path = scratch.unpacked('namesake', slackWith({ 'users.json': people }));

      expect((await plan(path, { same: 'ann,cat' })).plan.people).toMatchObject([
        { name: 'ann' },
        { name: 'ben', status: 'new' },
        { name: 'cat', status: 'same', source: { id: 'U7' } },
      ]);
    });

    it('links nobody if a person who gets no account has the address too', async () => {
      const guest = { id: 'U7', team_id: 'T0001', name: 'kit', is_restricted: true };
      const people = [...SLACK_PEOPLE, { ...guest, profile: { email: 'ben@example.org' } }];
      const path = scratch.unpacked('shared', slackWith({ 'users.json': people }));

      await expect(plan(path, { same: 'ann,cat' })).rejects.toThrow('Nobody else in the export may have');
    });

    it('replaces the account that an undone import created', async () => {
      await importInto(chat, slack, { same: ['ann'] });
      undo();

      expect(await plan(slack, { same: 'cat' })).toMatchObject({
        duplicates: [{ account: { name: 'ben' }, replacedBy: 'cat' }],
        plan: { people: [{ name: 'ann' }, { name: 'cat', status: 'same' }] },
      });
    });
  });

  it('replaces a duplicate only after an undo, and only if it names the account', async () => {
    await importInto(chat, slack);
    await expect(plan(slack, { same: 'ann' })).rejects.toThrow('ann to ann2. Remove it with --undo first.');

    undo();
    expect(await plan(slack, { same: 'nobody' })).toMatchObject({ duplicates: [] });
    expect(await plan(slack, { same: 'ann' })).toMatchObject({
      duplicates: [{ account: { name: 'ann2' }, replacedBy: 'ann' }],
      plan: { people: [{ name: 'ann', status: 'same' }, { name: 'ben' }] },
    });
  });

  it('replaces a duplicate although the undo has kept a room', async () => {
    await importInto(chat, slack);
    chat.advanceTime(1_000);
    chat.do(ann, { kind: 'join', room: '#general' });
    chat.do(ann, { kind: 'send', to: '#general', text: 'hello', wallTimeMs: Date.now() });
    undo();

    expect(facts().rooms).toMatchObject([{ name: '#general' }]);
    expect((await plan(slack, { same: 'ann' })).duplicates).toHaveLength(1);
  });

  it('says that a private conversation which the undo has kept stays with the duplicate', async () => {
    const path = scratch.unpacked(
      'direct',
      slackWith({
        'users.json': ['ann', 'cat'].map((name) => ({ id: name, team_id: 'T0001', name })),
        'dms.json': [{ id: 'D9', members: ['ann', 'cat'] }],
        'D9/2023-11-14.json': [{ type: 'message', user: 'ann', text: 'hi', ts: '1700000000.000100' }],
      }),
    );
    await importInto(chat, path, { same: ['cat'] });
    chat.advanceTime(1_000);
    chat.do(cat, { kind: 'send', to: 'ann2', text: 'hello', wallTimeMs: Date.now() });
    undo();

    await expect(plan(path, { same: 'ann,cat' })).rejects.toThrow(
      /which ann cannot get.\n.*delete ann2 first/,
    );
  });

  it('returns a username to its earlier holder', async () => {
    const exportWith = (email: string) =>
      mattermost(email, { type: 'user', user: { username: 'max', email } });
    await importInto(chat, exportWith('old@example.org'));
    chat.advanceTime(1_000);
    await importInto(chat, exportWith('new@example.org'));

    expect(await plan(exportWith('new@example.org'), { same: 'max' })).toMatchObject({
      duplicates: [{ account: { name: 'max2' } }],
      plan: { people: [{ name: 'max', status: 'known' }] },
    });
  });
});

describe.each(['guests', 'asGuests'])('the option %s', (option) => {
  it.each([
    ['gus', 'The export has nobody called gus.'],
    ['cem', 'cem is deactivated or a bot'],
    ['ticker', 'ticker is deactivated or a bot'],
  ])('refuses %s', async (name, reason) => {
    await expect(plan(slack, { [option]: name })).rejects.toThrow(reason);
  });
});

describe('a file from the converter for Rocket.Chat', () => {
  const TEAM = { type: 'team', team: { name: 'chat', type: 'O' } };
  const version = (platform: string) => ({
    type: 'version',
    info: { generator: 'mmetl', additional: { source: { platform } } },
  });
  const CHANNELS = Object.entries({ general: 'O', salaries: 'O', board: 'P' }).map(([name, type]) => ({
    type: 'channel',
    channel: { team: 'chat', name, display_name: name, type, header: '', purpose: '' },
  }));
  const teams = [{ name: 'chat', channels: CHANNELS.map(({ channel: { name } }) => ({ name })) }];
  const converted = (...first: readonly object[]) =>
    mattermost('converted', ...first, ...CHANNELS, { type: 'user', user: { username: 'eva', teams } });

  const openRooms = async (path: string, options: NameOptions = {}) =>
    (await plan(path, options)).plan.rooms.filter(({ entry }) => entry === 'open').map(({ name }) => name);

  it('has only the open rooms that --open names, whether or not the converter names itself', async () => {
    for (const first of [[], [{ type: 'version', version: 1 }], [version('rocketchat'), TEAM]]) {
      expect(await openRooms(converted(...first))).toEqual([]);
      expect(await openRooms(converted(...first), { open: '#General' })).toEqual(['#general']);
    }
    expect(await dryRunIn(chat, converted())).toMatch(/private teams as public: general, salaries\n.*--open/);
  });

  it('is told from an export of Mattermost, and from a converted one of Slack', async () => {
    for (const first of [TEAM, version('slack')])
      expect(await openRooms(converted(first))).toEqual(['#general', '#salaries']);
  });

  it.each(['genral', 'board', 'all'])('refuses --open %s', async (open) => {
    await expect(plan(converted(), { open })).rejects.toThrow(`#${open} is not among the channels`);
  });

  it('refuses --open for a room that an earlier import has closed', async () => {
    await importInto(chat, converted());
    await expect(plan(converted(), { open: 'general' })).rejects.toThrow('#general is already here');
  });

  it('reports the open rooms of an earlier import, and removes nobody from them', async () => {
    await importInto(chat, converted(TEAM));
    const report = await dryRunIn(chat, converted());
    expect(report).toMatch(
      /#salaries is open here, but may belong to a private team[^]*--restrict general,salaries/,
    );
    expect(report).not.toContain('revokes');
    expect(await openRooms(converted(), { open: 'general' })).toEqual(['#general']);
  });
});
