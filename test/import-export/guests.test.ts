/*
 * Tests importing and exporting guests.
 *
 * `slack(channels, files, users)` builds an export, in which a user's ID is the username. It has the members
 * ann and ben, the guests gus and uli, and eve from another workspace. `roomsOf(name)` lists an account's
 * rooms, and the names in its direct and group conversations.
 */

import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import { memberOf } from '../../src/chat/state/conversation.ts';
import { openFiles } from '../../src/import-export/archive-files.ts';
import { readText } from '../../src/import-export/archive-text.ts';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { READ_BYTES, ScratchFolder, type Contents } from './export-fixtures.ts';
import { dryRunIn, importInto, type ImportChoices } from './import-target.ts';

let scratch: ScratchFolder;
let chat: Chat;
let exportCount = 0;

const asNode = (body: CommandBody) => chat.do({ node: n1, number: 0 }, body);
const asOperator = (command: OperatorCommand) => asNode({ kind: 'operate', operator: 'root', command });

function startChat(): void {
  chat = new Chat();
  asNode({ kind: 'clock', wallTimeMs: Date.now() });
  asOperator({ kind: 'registration', registration: 'invited' });
}

beforeEach(() => {
  scratch = new ScratchFolder();
  startChat();
});

const ALL = { asGuests: ['all'] };
const folderWith = (contents: Contents): string => scratch.unpacked(`export${(exportCount += 1)}`, contents);
const runImport = (contents: Contents, choices: ImportChoices = ALL) =>
  importInto(chat, folderWith(contents), choices);
const report = (contents: Contents, choices: ImportChoices = ALL) =>
  dryRunIn(chat, folderWith(contents), choices);

const user = (name: string, more: object = {}): object => ({ id: name, name, team_id: 'T1', ...more });
const USERS = [
  user('gus', { is_restricted: true }),
  user('uli', { is_ultra_restricted: true }),
  user('ann'),
  user('ben'),
  user('eve', { is_stranger: true }),
];
const PRIVATE = { is_private: true };
/** `members` are separated by spaces. The first one created the channel. */
const channel = (name: string, members: string, more: object = {}): object => ({
  id: `C-${name}`,
  name,
  creator: members.split(' ')[0],
  members: members.split(' ').filter((it) => it !== ''),
  ...more,
});
const messageIn = (name: string, author: string): Contents => ({
  [`${name}/2020-09-13.json`]: [{ user: author, text: 'hi', ts: '1600000000.000100' }],
});
const slack = (channels: readonly object[], files: Contents = {}, users = USERS): Contents => ({
  'users.json': users,
  'channels.json': channels,
  ...files,
});

const WORKSPACE = slack(
  [
    channel('general', 'ann ben'),
    channel('shared', 'gus ann'),
    channel('deal', 'uli ben eve', PRIVATE),
    channel('dm', 'gus ben', { is_im: true }),
    channel('mpdm', 'ann ben gus', { is_mpim: true }),
  ],
  { ...messageIn('shared', 'gus'), ...messageIn('dm', 'gus'), ...messageIn('mpdm', 'gus') },
);

const views = () => chat.machine.exportViews();
const guests = (): readonly string[] =>
  [...views().people()].flatMap(({ name, isGuest }) => (isGuest ? name : [])).sort();
const accountOf = (name: string) =>
  accountIndex([...views().people()].find((it) => it.name === name)!.account);
const roomCalled = (name: string) =>
  views()
    .rooms()
    .find((it) => it.name === name)!;
const ownerOf = (name: string): string => views().accountName(roomCalled(name).owner) ?? 'nobody';

function roomsOf(name: string): readonly string[] {
  const account = accountOf(name);
  const rooms = views()
    .rooms()
    .filter((room) => memberOf(room, account) !== null);
  const pairs = views()
    .pairs()
    .map(({ first, second }) => [first.name, second.name].sort());
  return [
    ...rooms.map(
      (it) =>
        it.groupAccounts
          ?.map((one) => views().accountName(one))
          .sort()
          .join(' ') ?? it.name,
    ),
    ...pairs.filter((names) => names.includes(name)).map((names) => names.join(' ')),
  ].sort();
}

describe('a first import with --as-guests', () => {
  it('creates guests with exactly their conversations, and lets members own their rooms', async () => {
    await runImport(WORKSPACE);
    expect(guests()).toEqual(['eve', 'gus', 'uli']);
    expect(roomsOf('gus')).toEqual(['#shared', 'ann ben gus', 'ben gus']);
    expect(roomsOf('uli')).toEqual(['#deal']);
    expect([ownerOf('#shared'), ownerOf('#deal')]).toEqual(['ann', 'ben']);
  });

  it('reports each guest with their rooms in a dry run', async () => {
    const text = await report(WORKSPACE, { asGuests: ['Gus', 'uli'] });
    expect(text).toMatch(
      /guests +gus becomes a guest, in #shared, 2 new private conversations\.\n +uli .* #deal\./,
    );
    expect(text).toContain('Guests can read the imported history of their rooms.');
    expect(text).toMatch(/get no account: eve\n.*add --as-guests NAME/);
  });

  it('makes members of those in --guests, and guests of all the others', async () => {
    await runImport(WORKSPACE, { guests: ['eve'], ...ALL });
    expect([guests(), roomsOf('eve')]).toEqual([['gus', 'uli'], ['#deal']]);
  });

  it('makes a guest of a regular member whom it names, unless a guest has that name', async () => {
    const users = [...USERS, user('ann', { id: 'X1', is_stranger: true })];
    await runImport(slack([channel('den', 'ben ann', PRIVATE)], {}, users), { asGuests: ['ann', 'ben'] });
    expect([guests(), ownerOf('#den')]).toEqual([['ann2', 'ben'], 'ann']);
  });

  it('puts no guest into an open room that lists no members, even as an author', async () => {
    await runImport(slack([channel('lobby', ''), channel('empty', '')], messageIn('lobby', 'gus')));
    expect([roomsOf('gus'), roomsOf('ann')]).toEqual([[], ['#empty', '#lobby']]);
  });

  it('gives a room of only guests no owner, and reports that', async () => {
    const contents = slack([channel('den', 'gus uli', PRIVATE)]);
    expect(await report(contents)).toMatch(/^(?![^]*ordinary member)[^]*all members are guests: #den/);
    await runImport(contents);
    expect([ownerOf('#den'), roomsOf('gus')]).toEqual(['nobody', ['#den']]);
  });

  it("makes Mattermost's guest a speaker if the export makes them a channel admin", async () => {
    const member = (username: string, roles: string, channelRoles: string): object => ({
      type: 'user',
      user: { username, roles, teams: [{ name: 'crew', channels: [{ name: 'docs', roles: channelRoles }] }] },
    });
    const records = [
      { type: 'channel', channel: { team: 'crew', name: 'docs', type: 'P' } },
      member('gus', 'system_guest', 'channel_guest channel_admin'),
      member('ann', 'system_user', 'channel_user'),
    ];
    await runImport({ 'import.jsonl': records.map((it) => JSON.stringify(it)).join('\n') });

    expect([guests(), ownerOf('#docs')]).toEqual([['gus'], 'ann']);
    expect(memberOf(roomCalled('#docs'), accountOf('gus'))).toMatchObject({ rank: 'member', speaks: true });
  });

  it.each([0, 1, 2, 3, 4, 5, 6])(
    'resumes to the same rooms after an interruption at batch %i',
    async (maxBatches) => {
      await expect(runImport(WORKSPACE, { ...ALL, maxBatches })).rejects.toThrow('the cable is out');
      expect(guests()).toEqual(['eve', 'gus', 'uli']);
      await runImport(WORKSPACE);
      expect([roomsOf('gus'), roomsOf('uli')]).toEqual([['#shared', 'ann ben gus', 'ben gus'], ['#deal']]);
    },
  );

  it('keeps the role after an undo, and gives the rooms back in the next import', async () => {
    await runImport(WORKSPACE);
    const origins = views()
      .facts()
      .rooms.map(({ origin }) => origin);
    asNode({ kind: 'unbring', operator: 'root', from: 'slack T1', origins });
    expect([guests(), roomsOf('gus')]).toEqual([['eve', 'gus', 'uli'], []]);

    await runImport(WORKSPACE);
    expect(roomsOf('gus')).toEqual(['#shared', 'ann ben gus', 'ben gus']);
  });
});

describe('a later import of guests', () => {
  it.each([ALL, {}])('changes nothing and finds no fault in the same export with %j', async (choices) => {
    await runImport(WORKSPACE);
    expect(await report(WORKSPACE, choices)).not.toMatch(/fix access|revokes|Add to/);
    expect(await runImport(WORKSPACE, choices)).toMatchObject({ lines: 0, unaddedMembers: [] });
    expect(roomsOf('gus')).toEqual(['#shared', 'ann ben gus', 'ben gus']);
  });

  it('adds guests whom the first import left out to their rooms', async () => {
    await runImport(WORKSPACE, {});
    await runImport(WORKSPACE);
    expect([roomsOf('gus'), roomsOf('uli')]).toEqual([['#shared'], ['#deal']]);
  });

  it.each([{}, PRIVATE])('moves a guest between channels with %j as the export does', async (kind) => {
    await runImport(slack([channel('old', 'ann gus', kind), channel('new', 'ann', kind)]));
    const newer = slack([channel('old', 'ann', kind), channel('new', 'ann gus', kind)]);

    expect(await report(newer)).toMatch(/Remove from #old: gus\n.*Add to #new: gus/);
    await runImport(newer);
    expect(roomsOf('gus')).toEqual(['#new']);
  });

  it('keeps a guest in an open room whose members the export does not list', async () => {
    await runImport(slack([channel('shared', 'ann gus')]));
    await runImport(slack([channel('shared', '')]));
    expect(roomsOf('gus')).toEqual(['#shared']);
  });

  it('keeps a guest who was invited here by a link, and still adds messages to their room', async () => {
    const channels = [channel('den', 'ann', PRIVATE)];
    await runImport(slack(channels));
    const key = 'ab'.repeat(32);
    asOperator({ kind: 'invite', key, uses: 1, forMs: 60_000, note: '', guestRoom: '#den' });
    chat.do(chat.connect(n1), { kind: 'register', invitation: key, name: 'gil', passwordHash: 'x' });
    expect(roomsOf('gil')).toEqual(['#den']);

    const newer = slack(channels, messageIn('den', 'ann'));
    expect(await report(newer)).not.toMatch(/fix access|revokes/);
    expect(await runImport(newer)).toMatchObject({ lines: 1 });
    expect(roomsOf('gil')).toEqual(['#den']);
  });

  it('bans a guest who is deactivated in the export', async () => {
    await runImport(WORKSPACE);
    await runImport({ ...WORKSPACE, 'users.json': [user('gus', { deleted: true }), ...USERS.slice(1)] });
    expect([...views().people()].filter(({ isBanned }) => isBanned)).toMatchObject([{ name: 'gus' }]);
  });

  it('leaves a room without an owner if only guests stay', async () => {
    await runImport(slack([channel('den', 'ann gus', PRIVATE)]));
    await runImport(slack([channel('den', 'gus', PRIVATE)]));
    expect([ownerOf('#den'), roomsOf('ann'), roomsOf('gus')]).toEqual(['nobody', [], ['#den']]);
  });

  it('passes a room to a member, although a guest has been there as long', async () => {
    await runImport(slack([channel('den', 'ann gus ben', PRIVATE)]));
    await runImport(slack([channel('den', 'gus ben', PRIVATE)]));
    expect(ownerOf('#den')).toBe('ben');
  });

  it('keeps the last guest of a room without an owner, and reports that', async () => {
    await runImport(slack([channel('den', 'gus uli', PRIVATE)]));
    const newer = slack([channel('den', 'ann', PRIVATE)]);

    expect(await report(newer)).toMatch(
      /fix access +#den has members here who have no access in Slack: gus\n/,
    );
    await runImport(newer);
    expect([roomsOf('gus'), roomsOf('uli')]).toEqual([['#den'], []]);
  });
});

describe('an import that finds an account with the other role', () => {
  const NEWER = slack(
    [
      channel('general', 'ann ben'),
      channel('lunch', 'ann ben'),
      channel('board', 'ann ben', PRIVATE),
      channel('layoffs', 'ben ann', PRIVATE),
      channel('dm', 'ann ben', { is_im: true }),
    ],
    messageIn('dm', 'ann'),
  );

  /** As a guest, ben leaves the welcome room #general, and keeps #lunch. */
  async function importAndMakeGuest(): Promise<void> {
    const open = [channel('general', 'ann ben'), channel('lunch', 'ann ben')];
    await runImport(slack([...open, channel('board', 'ann', PRIVATE)]), {});
    asOperator({ kind: 'make-guest', name: 'ben' });
  }

  it.each([{}, ALL])(
    'gives a member who was made a guest nothing more with %j, and says so',
    async (choices) => {
      await importAndMakeGuest();
      expect(await report(NEWER, choices)).toMatch(
        /no further rooms or conversations: ben\n.*--as-guests ben\./,
      );
      await runImport(NEWER, choices);
      expect([roomsOf('ben'), ownerOf('#layoffs')]).toEqual([['#lunch'], 'ann']);
    },
  );

  it('gives that guest the conversations of the export if --as-guests names them', async () => {
    await importAndMakeGuest();
    await runImport(NEWER, { asGuests: ['ben'] });
    expect(roomsOf('ben')).toEqual(['#board', '#general', '#layoffs', '#lunch', 'ann ben']);
    expect([guests(), ownerOf('#layoffs')]).toEqual([['ben'], 'ann']);
  });

  it("gives nothing to a guest's account that --same links to a member of the export", async () => {
    await runImport(
      slack([channel('hall', 'zoe')], {}, [
        user('ben', { team_id: 'T2', is_restricted: true }),
        user('zoe', { team_id: 'T2' }),
      ]),
    );
    expect(await report(NEWER, { same: ['ben'] })).toMatch(/no further rooms or conversations: ben\n/);
    await runImport(NEWER, { same: ['ben'] });
    expect([guests(), roomsOf('ben')]).toEqual([['ben'], []]);
  });

  it('does not make a member of a guest whom --guests names', async () => {
    await runImport(WORKSPACE);
    expect(await report(WORKSPACE, { guests: ['gus'], ...ALL })).toMatch(/no further rooms .*: gus\n/);
    await runImport(WORKSPACE, { guests: ['gus'], ...ALL });
    expect(guests()).toContain('gus');
  });

  it("does not report a member's account as a guest, and suggests making it one", async () => {
    await runImport(WORKSPACE, { guests: ['gus'] });
    expect(await report(WORKSPACE)).not.toMatch(/gus (?:is|becomes) a guest, in/);
    expect(await report(WORKSPACE, {})).toMatch(/gus is a guest in the export[^]*users make-guest NAME/);
  });
});

describe('the command that imports people as guests', () => {
  const importGuest = (account = 0) =>
    asNode({
      kind: 'bring-people',
      operator: 'root',
      from: 'slack T9',
      asGuests: true,
      people: [
        {
          origin: 'slack T9 U1',
          account: accountIndex(account),
          name: 'gil',
          displayName: '',
          mail: '',
          passwordHash: 'x',
          forMs: 1,
        },
      ],
    });

  it('creates the guest in one entry', () => {
    importGuest();
    expect(guests()).toEqual(['gil']);
  });

  it('is refused while sign-up is open', () => {
    asOperator({ kind: 'registration', registration: 'open' });
    expect(importGuest()).toMatchObject({ kind: 'refused', why: 'sign-up-open' });
    expect(chat.names()).toEqual([]);
  });

  it("does not link a member's account", async () => {
    await runImport(WORKSPACE, {});
    expect(importGuest(accountOf('ann'))).toMatchObject({ count: 0 });
  });

  it('creates no account under version 11', () => {
    chat = new Chat({}, { version: 11 });
    asOperator({ kind: 'registration', registration: 'invited' });
    importGuest();
    expect(chat.names()).toEqual([]);
  });
});

describe('an export with guests', () => {
  /** Exports the workspace, with a further guest who has only a direct conversation. */
  async function exportChat() {
    const users = [...USERS, user('dan', { is_restricted: true })];
    await runImport(WORKSPACE);
    const channels = [channel('note', 'dan ann', { is_im: true })];
    await runImport(slack(channels, messageIn('note', 'dan'), users));

    const path = join(scratch.folder, 'chat.zip');
    const source = {
      chat: views(),
      identity: 'f00d',
      version: '1',
      files: '',
      existingFileIds: new Set<string>(),
    };
    return { path, summary: await writeMattermost(source, path) };
  }

  async function userRecord(path: string, name: string): Promise<unknown> {
    const files = await openFiles(path);
    const text = await readText(files, 'import.jsonl', READ_BYTES).finally(() => files.close());
    const line = text.split('\n').find((it) => it.includes(`"username":"${name}"`));
    return (JSON.parse(line ?? '') as { readonly user: unknown }).user;
  }

  it("writes all three of Mattermost's guest roles, and no default channel", async () => {
    expect(await userRecord((await exportChat()).path, 'uli')).toMatchObject({
      roles: 'system_guest',
      delete_at: 0,
      teams: [{ roles: 'team_guest', channels: [{ name: 'deal', roles: 'channel_guest' }] }],
    });
  });

  it('writes a guest without a room as a deactivated user, and names them', async () => {
    const { path, summary } = await exportChat();
    expect(summary.guestsWithoutRoom).toEqual(['dan']);
    expect(await userRecord(path, 'dan')).toMatchObject({ roles: 'system_user' });
    expect(await userRecord(path, 'dan')).not.toMatchObject({ delete_at: 0 });
  });

  it('gives the same guests and conversations if it is imported with --as-guests', async () => {
    const { path } = await exportChat();
    const guestsWithRooms = () => guests().map((name) => [name, roomsOf(name)]);
    const before = guestsWithRooms();

    startChat();
    await importInto(chat, path, ALL);
    expect(guestsWithRooms()).toEqual(before);
    expect(roomsOf('dan')).toEqual(['ann dan']);
  });

  it('gives no guest an account if it is imported without an option', async () => {
    const { path } = await exportChat();
    startChat();
    await importInto(chat, path);
    expect(chat.names()).toEqual(['ann', 'ben']);
  });
});
