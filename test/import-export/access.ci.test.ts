/*
 * An import must not give anyone access that they lacked in Slack or Mattermost. The tests build small
 * exports, and import them into an in-memory chat. "Here" means in Conclave. An author who gets no account is
 * shown with a "~" after the name.
 *
 * `slack(channels, users, files)` builds an export, in which a user's ID is the username, and a channel's is
 * "C-" plus its name. `rooms()` shows each room as "open" or "invited", followed by its members, the owner
 * first.
 *
 * The imports run with `--keep-access`, so they only report excess access, and do not revoke it.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { shellCommand, type CommandOptions } from '../../src/base/shell-command.ts';
import { accessReport } from '../../src/import-export/access-report.ts';
import { reviewAccess } from '../../src/import-export/access.ts';
import { withReusedNames } from '../../src/import-export/earlier-import.ts';
import { planFor } from '../../src/import-export/plan.ts';
import { sameNamePrompt } from '../../src/import-export/report.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { Chat, n1, send } from '../chat/harness.ts';
import { dryRunIn, importInto, type ImportChoices } from './import-target.ts';
import { READ_BYTES, ScratchFolder, type Contents } from './export-fixtures.ts';

let scratch: ScratchFolder;
let chat: Chat;
let exportCount = 0;
beforeEach(() => {
  scratch = new ScratchFolder();
  chat = new Chat({ storedMessages: 10_000, stateBytes: 10_000_000 });
  chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
});

const folderWith = (contents: Contents): string => scratch.unpacked(`export${(exportCount += 1)}`, contents);
const runImport = (contents: Contents, choices?: ImportChoices) =>
  importInto(chat, folderWith(contents), { keepAccess: true, ...choices });

/** For each room, its entry rule ("open" or "invited") followed by its members, the owner first. */
function rooms(): Readonly<Record<string, string>> {
  const view = chat.machine.exportViews();
  return Object.fromEntries(
    view
      .rooms()
      .map((room) => [
        room.name,
        [room.entry, ...view.membersOf(room).map((account) => view.accountName(account))].join(' '),
      ]),
  );
}

/** The messages of a room, as "AUTHOR: TEXT". */
function texts(name: string): readonly string[] {
  const view = chat.machine.exportViews();
  const room = view.rooms().find((candidate) => candidate.name === name);
  return room === undefined
    ? []
    : Array.from(view.textsIn(room.index), ({ from, text }) => `${from}: ${text}`);
}

/** The output of a dry run: its report on access and on earlier imports. */
const report = (contents: Contents): Promise<string> =>
  dryRunIn(chat, folderWith(contents), { keepAccess: true });

const user = (name: string, overrides: object = {}): object => ({
  id: name,
  name,
  team_id: 'T1',
  ...overrides,
});
const channel = (name: string, members: readonly string[], overrides: object = {}): object => ({
  id: `C-${name}`,
  name,
  members,
  ...overrides,
});
const USERS = [user('ann'), user('ben'), user('cem')];
const slack = (channels: readonly object[], users = USERS, overrides: Contents = {}): Contents => ({
  'users.json': users,
  'channels.json': channels,
  ...overrides,
});
/** An export file with one message, on the given day of September 2020. */
const messageOn = (folder: string, date: number, text: string, author = 'ann'): Contents => ({
  [`${folder}/2020-09-${date}.json`]: [
    { user: author, text, ts: `${Date.UTC(2020, 8, date) / 1_000}.000100` },
  ],
});

describe('importing from Slack', () => {
  it.each([{ is_private: true }, { is_group: true }, { is_private: 'true' }, { id: 'G012AB' }])(
    'makes a channel in channels.json invite-only if it has %j',
    async (flags) => {
      await runImport(slack([channel('den', ['ann'], flags)]));
      expect(rooms()).toEqual({ '#den': 'invited ann' });
    },
  );

  it('keeps direct and group messages in channels.json private', async () => {
    const channels = [
      channel('D1', ['ann', 'ben'], { is_im: true }),
      channel('mpdm', ['ann', 'cem'], { is_mpim: true }),
    ];
    await runImport(
      slack(channels, USERS, { ...messageOn('D1', 13, 'one'), ...messageOn('mpdm', 13, 'two') }),
    );

    // The group became a private room, and the direct messages a conversation of two (a pair).
    expect(Object.values(rooms())).toEqual(['invited ann cem']);
    expect(chat.machine.exportViews().pairs()).toHaveLength(1);
  });

  it('treats a channel listed twice as private, and gives a shared folder to the private one', async () => {
    // groups.json lists the private channels. Both files have the same den, but two different plans.
    const groups = [channel('den', ['ann']), channel('plans', ['ann'], { id: 'G2' })];
    const channels = [channel('den', ['ann']), channel('plans', ['ann', 'ben'])];
    await runImport(slack(channels, USERS, { 'groups.json': groups, ...messageOn('plans', 13, 'secret') }));
    expect(rooms()).toEqual({ '#den': 'invited ann', '#plans': 'open ann ben', '#plans2': 'invited ann' });
    expect([texts('#plans'), texts('#plans2')]).toEqual([[], ['ann: secret']]);
  });

  /**
   * The usual users, plus Slack's guests (`is_restricted`, `is_ultra_restricted`) and users of other
   * workspaces (another `team_id`, `is_stranger`).
   */
  const USERS_WITH_OUTSIDERS = [
    user('eve', { team_id: 'T9' }),
    ...USERS,
    user('gus', { is_restricted: true }),
    user('uli', { is_ultra_restricted: true }),
    user('sam', { is_stranger: true }),
  ];

  it('creates no account for guests and external users, and lists them', async () => {
    const contents = slack(
      [channel('shared', ['eve', 'gus', 'ann'])],
      USERS_WITH_OUTSIDERS,
      messageOn('shared', 13, 'hi', 'gus'),
    );

    expect(await report(contents)).toMatch(
      /Guests get no account: gus, uli\n.*workspace get no account: eve, sam/,
    );

    await runImport(contents);
    expect(chat.names()).toEqual(['ann', 'ben', 'cem']);
    expect(texts('#shared')).toEqual(['gus~: hi']);
  });

  it('admits the guests that the operator names, but not as owners', async () => {
    await runImport(
      slack([channel('shared', ['eve', 'gus', 'ann'], { creator: 'gus' })], USERS_WITH_OUTSIDERS),
      {
        guests: ['Gus'],
      },
    );
    expect(rooms()).toEqual({ '#shared': 'open ann gus' });
  });

  it('makes an admin the owner if the creator is gone, but adds no admin to a private room', async () => {
    const users = [
      user('old', { deleted: true }),
      user('ann'),
      user('ben', { is_admin: true }),
      user('cem', { is_owner: true }),
    ];
    const contents = slack(
      [
        channel('both', ['old', 'ann', 'ben', 'cem'], { creator: 'old' }),
        channel('one', ['ann', 'ben'], { creator: 'old' }),
        channel('none', ['ann'], { creator: 'old' }),
        channel('den', ['ann'], { creator: 'old', is_private: true }),
      ],
      users,
    );

    // The workspace's owner (cem) is preferred to an admin (ben). No admin is in #den, so it goes to ann.
    expect(await report(contents)).toContain('can own them: #den (ann)');

    await runImport(contents);
    expect(rooms()).toEqual({
      '#both': 'open cem ann ben',
      '#one': 'open ben ann',
      '#none': 'open cem ann',
      '#den': 'invited ann',
    });
  });

  it('shows the name of a mentioned private channel only where all readers are in it', async () => {
    const [text, closed] = ['see <#C-merger> or <#C-lobby>', { is_private: true }];
    const channels = [
      channel('lobby', ['ann']),
      channel('merger', ['ann', 'ben'], closed),
      channel('few', ['ann'], closed),
      channel('many', ['ann', 'cem'], closed),
    ];

    await runImport(
      slack(channels, USERS, {
        ...messageOn('lobby', 13, text),
        ...messageOn('few', 13, text),
        ...messageOn('many', 13, text),
      }),
    );

    // Everyone who can read #few is also in #merger. That is not true of the other two rooms.
    expect(['#lobby', '#many', '#few'].flatMap(texts)).toEqual([
      'ann: see #private-channel or #lobby',
      'ann: see #private-channel or #lobby',
      'ann: see #merger or #lobby',
    ]);
  });

  it('does not turn a mention of a former member into one of a user with the same name', async () => {
    const users = [...USERS, user('old', { name: 'ben', deleted: true })];
    await runImport(
      slack([channel('lobby', ['ann'])], users, messageOn('lobby', 13, '<@old> left, <@ben> came')),
    );
    expect(texts('#lobby')).toEqual(['ann: @ben~ left, @ben came']);
  });

  it('keeps an announcement channel read-only', async () => {
    const properties = { posting_restricted_to: { type: ['admin'], user: ['ben'] } };
    await runImport(slack([channel('news', ['ann', 'ben'], { properties })]));
    expect(chat.machine.exportViews().rooms()).toMatchObject([{ writes: 'operators' }]);
  });

  it('imports every Enterprise Grid workspace, each closed to members of the others', async () => {
    const [ann, ben] = [user('ann'), user('ben', { team_id: 'T2' })];
    await runImport({
      'org_users.json': [ann, ben],
      'channels.json': [channel('all-hands', ['ann', 'ben']), channel('some', ['ann'])],
      'teams/berlin/users.json': [ann],
      'teams/berlin/channels.json': [channel('general', ['ann'], { id: 'C1' })],
      'teams/paris/users.json': [ben],
      'teams/paris/channels.json': [channel('general', ['ben'], { id: 'C2' })],
      ...messageOn('teams/paris/general', 13, 'salut', 'ben'),
    });

    // Only a channel that has everyone as a member stays open.
    expect(rooms()).toEqual({
      '#all-hands': 'open ann ben',
      '#some': 'invited ann',
      '#general-berlin': 'invited ann',
      '#general-paris': 'invited ben',
    });
    expect(texts('#general-paris')).toEqual(['ben: salut']);
  });

  it('gives different names to former members whose names have no Latin letters', async () => {
    const users = [...USERS, user('太郎', { deleted: true }), user('花子', { deleted: true })];
    await runImport(
      slack([channel('a1', ['ann'])], users, {
        ...messageOn('a1', 13, 'one', '太郎'),
        ...messageOn('a1', 14, 'two', '花子'),
      }),
    );
    expect(texts('#a1')).toEqual(['somebody~: one', 'somebody2~: two']);
  });

  it('stores no email address that two people share', async () => {
    const users = ['ann', 'ben'].map((name) => user(name, { profile: { email: 'Desk@example.org' } }));
    const contents = slack(
      [channel('a1', ['ann'])],
      [...users, user('cem', { profile: { email: 'cem@example.org' } })],
    );
    expect(await report(contents)).toContain('ann (Desk@example.org), ben (Desk@example.org)');

    await runImport(contents);
    expect(
      chat.machine
        .exportViews()
        .facts()
        .people.map(({ mail }) => mail),
    ).toEqual(['', '', 'cem@example.org']);
  });
});

/**
 * A Mattermost export with these records. A team's type is I (invite-only) or O (open), and a channel's is O
 * (public) or P (private).
 */
const mattermost = (...records: readonly Record<string, object>[]): Contents => ({
  'import.jsonl': records
    .map((record) => JSON.stringify({ type: Object.keys(record)[0], ...record }))
    .join('\n'),
});
const team = (name: string, overrides: object = {}) => ({ team: { name, type: 'I', ...overrides } });
const mattermostChannel = (teamName: string, name: string, overrides: object = {}) => ({
  channel: { team: teamName, name, type: 'O', ...overrides },
});
const mattermostUser = (
  username: string,
  teamName: string,
  channels: readonly string[],
  overrides: object = {},
) => ({
  user: {
    username,
    teams: [{ name: teamName, roles: 'team_user', channels: channels.map((name) => ({ name })) }],
    ...overrides,
  },
});

describe('importing from Mattermost', () => {
  it.each([
    [{ type: 'I' }, 'invited'],
    [{ type: 'O', allow_open_invite: false }, 'invited'],
    [{ type: 'O', allow_open_invite: true }, 'open'],
  ])('imports a public channel of a team with %j as %s', async (settings, entry) => {
    await runImport(
      mattermost(
        team('board', settings),
        mattermostChannel('board', 'pay'),
        mattermostUser('bea', 'board', ['pay']),
        // Nils is in another team, so an open room would admit an outsider.
        mattermostUser('nils', 'acme', []),
      ),
    );
    expect(rooms()).toEqual({ '#pay': `${entry} bea` });
  });

  it("keeps a single team's channels open, and skips guests, remote and teamless users", async () => {
    await runImport(
      mattermost(
        team('acme'),
        mattermostChannel('acme', 'lunch'),
        mattermostChannel('acme', 'odd', { type: undefined }),
        mattermostUser('ann', 'acme', ['lunch', 'odd']),
        mattermostUser('root', 'acme', [], { roles: 'system_user system_admin' }),
        mattermostUser('gus', 'acme', ['lunch'], { roles: 'system_guest' }),
        mattermostUser('rem:other', 'acme', ['lunch']),
        { user: { username: 'removed', teams: null } },
      ),
    );
    expect(chat.names()).toEqual(['ann', 'root']);
    // The admin root owns the open room. A channel without a type counts as private.
    expect(rooms()).toEqual({ '#lunch': 'open root ann', '#odd': 'invited ann' });
  });

  it('keeps a moderated channel read-only, with its display name', async () => {
    await runImport(
      mattermost(
        { scheme: { name: 's1', default_channel_user_role: { permissions: ['read_channel'] } } },
        mattermostChannel('acme', 'news', { scheme: 's1', display_name: '営業', header: 'Read this' }),
        mattermostChannel('acme', 'town-square', { display_name: 'Town Square' }),
        mattermostUser('ann', 'acme', ['news', 'town-square']),
      ),
    );
    expect(chat.machine.exportViews().rooms()).toMatchObject([
      { writes: 'operators', displayName: '営業', topic: 'Read this' },
      { writes: 'all', topic: '' },
    ]);
  });

  it('recognizes the same server if a later export lists a new team first', async () => {
    const records = [
      team('acme'),
      mattermostChannel('acme', 'plans'),
      mattermostUser('ann', 'acme', ['plans']),
    ];
    await runImport(mattermost(...records));
    await runImport(mattermost(team('beta'), ...records), { same: ['ann'] });
    expect(rooms()).toEqual({ '#plans': 'open ann' });
  });
});

describe('a username that has another email address in a later export', () => {
  const directPost = (message: string, at: number) => ({
    direct_post: { channel_members: ['max', 'eva'], user: 'eva', message, create_at: 1_600_000_000_000 + at },
  });
  const eva = mattermostUser('eva', 'acme', [], { email: 'eva@example.org' });
  const first = mattermost(
    team('acme'),
    eva,
    mattermostUser('max', 'acme', [], { email: 'max@example.org' }),
    directPost('one', 1),
  );
  const second = mattermost(
    mattermostChannel('acme', 'pay', { type: 'P' }),
    eva,
    mattermostUser('max', 'acme', ['pay'], { email: 'new@example.org' }),
    directPost('two', 2),
  );
  const directMessages = (): readonly string[] => {
    const view = chat.machine.exportViews();
    return view
      .pairs()
      .map(({ index, first: one, second: other }) =>
        [one.name, other.name, ...Array.from(view.textsIn(index), ({ text }) => text)].join(' '),
      );
  };

  it('gets a separate account, however often the export is imported', async () => {
    await runImport(first);
    await runImport(second, { same: ['nobody'] });
    await runImport(second);
    expect(rooms()).toEqual({ '#pay': 'invited max2' });
    expect(directMessages()).toEqual(['eva max one', 'eva max2 two']);
  });

  it('keeps its account if the operator passes --same', async () => {
    await runImport(first);

    // Without a decision by the operator, the import asks about max.
    const facts = chat.machine.exportViews().facts();
    const archive = withReusedNames(await openArchive(folderWith(second), READ_BYTES), facts, []);
    expect(sameNamePrompt(planFor(archive, facts, { samePersonNames: null, takeNames: false }))).toMatch(
      /max has the address max@example.org here, but new@example.org in the export.*--same max\./,
    );

    await runImport(second, { same: ['max'] });
    expect(rooms()).toEqual({ '#pay': 'invited max' });
    expect(directMessages()).toEqual(['eva max one two']);
  });
});

describe('importing again', () => {
  it('suggests a separate --restrict for a room with members who were invited locally', async () => {
    const closed = { is_private: true };
    await runImport(slack([channel('den', ['ann'], closed), channel('pay', ['ann'])]));
    const facts = chat.machine.exportViews().facts();

    // In the later export, #pay is private too. Ben has been invited here to both rooms.
    const archive = await openArchive(
      folderWith(slack([channel('den', ['ann'], closed), channel('pay', ['ann'], closed)])),
      READ_BYTES,
    );
    const ben = facts.people.filter(({ name }) => name === 'ben').map(({ account }) => account);
    const roomsWithBenInvited = facts.rooms.map((imported) => ({
      ...imported,
      access: { ...imported.access!, invited: ben },
    }));

    const plan = planFor(archive, facts, { samePersonNames: null, takeNames: false });
    const review = reviewAccess(archive, plan, { ...facts, rooms: roomsWithBenInvited });
    const commands = { cluster: String, importAgain: (more: CommandOptions) => shellCommand('', [], more) };
    const text = accessReport(archive, plan, { review, gaps: [], joined: new Map() }, commands).join('\n');

    // One command restricts #pay. The room that was always private gets a warning and a command of its own.
    expect(text).toMatch(
      /--restrict pay\n.*#den has members who were invited here.*: ben\n[^]*--restrict den$/,
    );
  });

  it('lists a room that is private in Slack but open here, and who has joined it', async () => {
    await runImport(slack([channel('den', ['ann'])]));
    const [nosy, shy] = [chat.createUser('nosy'), chat.createUser('shy')];
    for (const joiner of [nosy, shy]) chat.do(joiner, { kind: 'join', room: '#den' });
    chat.do(shy, { kind: 'leave', room: '#den' });

    const closed = slack(
      [channel('den', ['ann'], { is_private: true })],
      USERS,
      messageOn('den', 14, 'secret'),
    );

    const text = await report(closed);
    expect(text).toContain('#den is private in Slack and open here. Joined since the import: nosy, shy');
    // Only nosy is still in the room. The report then suggests the command that restricts it.
    expect(text).toMatch(/no access in Slack: nosy\n.*\n.*\$ import --restrict den/);
    expect(text).toContain('#den: 1 newer message (2020-09-14)');
    expect(await runImport(closed)).toMatchObject({ lines: 0 });
  });

  it('lists people who left, and withholds new private messages and rooms from them', async () => {
    await runImport(slack([channel('den', ['ann', 'ben'], { is_private: true })]));
    const users = [user('ann'), user('ben', { deleted: true })];
    const channels = ['den', 'new'].map((name) => channel(name, ['ann', 'ben'], { is_private: true }));
    const laterExport = slack(channels, users, messageOn('den', 14, 'about ben'));

    expect(await report(laterExport)).toMatch(
      /ben is deactivated.*\n.*\$ users ban ben\n.*cem is not in the export/,
    );

    await runImport(laterExport);
    expect([texts('#den'), rooms()['#new']]).toEqual([[], 'invited ann']);
  });

  it('lists open rooms that the export no longer has, rooms archived since, and arbitrary owners', async () => {
    await runImport(slack([channel('gone', ['ann']), channel('old', ['ann', 'ben'])]));
    const users = [user('ann'), user('ben', { is_owner: true }), user('cem')];
    const text = await report(slack([channel('old', ['ann', 'ben'], { is_archived: true })], users));
    expect(text).toContain('Open here, but not in this export: #gone');
    expect(text).toContain('#old is archived in Slack, but not here.');
    expect(text).toContain('ann can transfer it to ben');
  });

  it('warns if the export lists no members of a room that should be private', async () => {
    await runImport(slack([channel('den', ['ann'])]));
    expect(await report(slack([channel('den', [], { is_private: true })]))).toContain(
      'lists no members of #den',
    );
  });

  it('reports nothing if the cluster matches the export', async () => {
    const contents = slack(
      [channel('a1', ['ann']), channel('den', ['ben'], { is_private: true })],
      USERS,
      messageOn('a1', 13, 'hi'),
    );
    await runImport(contents);
    chat.do(chat.createUser('zoe'), { kind: 'join', room: '#a1' });
    expect(await report(contents)).toBe('');
  });

  it('counts the older messages that can no longer be added to a room, and the newer ones', async () => {
    const days = (...dates: readonly number[]): Contents =>
      slack(
        [channel('a1', ['ann'])],
        USERS,
        Object.assign({}, ...dates.map((date) => messageOn('a1', date, 'hi'))),
      );
    await runImport(days(12, 15));
    // Days 11 and 14 are missing here, and older than the last imported message. The report suggests an undo.
    expect(await report(days(11, 12, 14, 15))).toMatch(
      /#a1: 2 older messages \(2020-09-11 to 2020-09-14\)[^]*--undo --yes/,
    );

    // After a local post, newer messages are appended late, and no undo is suggested.
    const zoe = chat.createUser('zoe');
    chat.do(zoe, { kind: 'join', room: '#a1' });
    chat.do(zoe, send('#a1', 'first here'));
    const text = await report(days(14, 16));
    expect(text).toMatch(
      /appends +#a1: 1 newer message \(2020-09-16\)[^]*cannot add +#a1: 1 older message \(2020-09-14\)/,
    );
    expect(text).not.toContain('$ import');
  });

  it('pages through the timestamps of a room with many imported messages', async () => {
    const messages = Array.from({ length: 2_100 }, (_, at) => ({
      user: 'ann',
      text: 'hi',
      ts: `${1_600_000_000 + at}`,
    }));
    await runImport(slack([channel('a1', ['ann'])], USERS, { 'a1/2020-09-13.json': messages }));

    // The room is identified by its origin: the format, the team ID, and the channel ID.
    const first = chat.machine.exportViews().importedLines('slack T1 C-a1', 0);
    const second = chat.machine.exportViews().importedLines('slack T1 C-a1', first.next ?? 0);
    expect([...first.times, ...second.times]).toEqual(messages.map(({ ts }) => 1_000 * Number(ts)));
    expect(second.next).toBeNull();
  });

  it("finds an earlier import that was recorded under an external user's team ID", async () => {
    // The first import is recorded under T9. In the later export, only the external user eve has that team.
    await runImport(slack([channel('den', ['ann'])], [user('ann', { team_id: 'T9' })]));
    const users = [user('eve', { team_id: 'T9' }), ...USERS];
    expect(await report(slack([channel('den', ['ann'], { is_private: true })], users))).toContain(
      'open here',
    );
  });
});
