import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ImportResult } from '../../src/import-export/import-run.ts';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import { originOf } from '../../src/import-export/plan.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { n1, nextChat, send, type Chat, type Seat } from '../chat/harness.ts';
import { chatOfVersion5, importInto, type ImportChoices } from './import-target.ts';
import { SLACK_PEOPLE, Workplace, slackWith, type Contents } from './made-archives.ts';

const NODE: Seat = { node: n1, number: 0 };
const ALL = { direction: 'before', from: Infinity, max: 100 } as const;

let place: Workplace;
let chat: Chat;
/** The IDs of files. */
let uploaded: string[];
beforeEach(() => {
  uploaded = [];
  place = new Workplace();
  chat = nextChat();
  chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
});
afterEach(() => place.remove());

const imported = (
  path: string,
  { into = chat, ...choices }: ImportChoices & { readonly into?: Chat } = {},
): Promise<ImportResult> => importInto(into, path, { ...choices, uploaded });

/** What somebody reads in a conversation. */
function read(
  name: string,
  conversation: string,
  of = chat,
): readonly (readonly [string, string])[] | string {
  const account =
    of.machine
      .whole()
      .facts()
      .people.find((it) => it.name === name)?.account ?? 0;
  const page = of.machine.conversations()?.page(accountIndex(account), conversation, ALL) ?? 'no-room';
  return typeof page === 'string' ? page : page.lines.map(({ from, text }) => [from, text] as const);
}

/** The whole name of a talk. */
const talk = (begins: string): string =>
  chat.machine
    .whole()
    .rooms()
    .find(({ name }) => name.startsWith(begins))?.name ?? '';

const HELLO = [
  ['ann', 'hello'],
  ['ben', 'hi @ann'],
];
const day = (...messages: readonly (readonly [user: string, text: string, second: number])[]): Contents => ({
  'general/2020-09-14.json': messages.map(([user, text, second]) => ({
    user,
    text,
    ts: `${1_600_084_800 + second}.1`,
  })),
});

describe('an import', () => {
  it('brings rooms, and whoever has left keeps their name', async () => {
    const path = await place.zip('a.zip', slackWith(day(['U3', 'bye', 1])));
    expect(await imported(path)).toMatchObject({ lines: 3, alreadyImported: 0, changedRooms: [] });
    expect(read('ann', '#general')).toEqual([...HELLO, ['cem~', 'bye']]);
    expect(chat.names()).toEqual(['ann', 'ben']);
  });

  it('does nothing when it is repeated', async () => {
    const path = await place.zip('a.zip', slackWith());
    await imported(path);
    const hash = chat.machine.stateHash();
    expect(await imported(path)).toMatchObject({ lines: 0, alreadyImported: 2 });
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('goes on where it was broken off, and lets nobody in before it is complete', async () => {
    const path = await place.zip(
      'a.zip',
      slackWith({
        'channels.json': ['general', 'other'].map((name) => ({ id: `C-${name}`, name, members: ['U1'] })),
        'other/2020-09-14.json': [{ user: 'U2', text: 'there', ts: '1600084800.1' }],
      }),
    );
    await expect(imported(path, { mostBatches: 2 })).rejects.toThrow('the cable is out');
    expect(read('ann', '#general')).toBe('no-room');
    expect(await imported(path)).toMatchObject({ lines: 0, alreadyImported: 3 });
    expect([read('ann', '#general'), read('ann', '#other')]).toEqual([HELLO, [['ben', 'there']]]);
  });

  it('brings what a later export has more, but under version 5 not behind what was written here', async () => {
    chat = chatOfVersion5({});
    chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
    const rooms = (more: Contents = {}): Contents =>
      slackWith({
        'channels.json': ['general', 'other'].map((name) => ({ id: `C-${name}`, name, members: ['U1'] })),
        'other/2020-09-13.json': [{ user: 'U2', text: 'there', ts: '1600000000.1' }],
        ...more,
      });
    await imported(await place.zip('monday.zip', rooms()));
    const zoe = chat.person('zoe');
    for (const room of ['#general', '#other']) chat.do(zoe, { kind: 'join', room });
    chat.do(zoe, send('#other', 'first here'));
    const friday = rooms({
      ...day(['U1', 'a week later', 1]),
      'other/2020-09-14.json': [{ user: 'U2', text: 'too late', ts: '1600084800.1' }],
    });
    expect(await imported(await place.zip('friday.zip', friday))).toMatchObject({
      lines: 1,
      alreadyImported: 3,
      changedRooms: ['#other'],
    });
    expect(read('ann', '#general')).toEqual([...HELLO, ['ann', 'a week later']]);
  });

  it('does not count lines as imported if somebody posts before their batch is applied', async () => {
    await imported(await place.zip('monday.zip', slackWith()));
    const zoe = chat.person('zoe');
    chat.do(zoe, { kind: 'join', room: '#general' });
    const newer = Array.from({ length: 600 }, (_, at) => ['U1', `line ${at}`, at + 1] as const);
    const friday = await place.zip('friday.zip', slackWith(day(...newer)));
    const beforeBatch = (): void => void chat.do(zoe, send('#general', 'first'));
    expect(await imported(friday, { beforeBatch })).toMatchObject({
      lines: 0,
      alreadyImported: 2,
      changedRooms: ['#general'],
    });
    expect(JSON.stringify(read('ann', '#general'))).not.toContain('line ');
  });

  it('brings a file with each message that shares it', async () => {
    const files = [{ id: 'F1', name: 'cat.png', size: 5, url_private: 'https://files.slack.com/cat.png' }];
    const shared = [1, 2].map((second) => ({
      user: 'U1',
      text: '',
      ts: `${1_600_084_800 + second}.1`,
      files,
    }));
    await imported(await place.zip('a.zip', slackWith({ 'general/2020-09-14.json': shared })));
    expect(new Set(uploaded).size).toBe(2);
    expect(chat.machine.files()?.count).toBe(2);
  });

  it('puts two into their conversation, and others into a room that only they find', async () => {
    const day = [{ user: 'U1', text: 'psst', ts: '1600000000.1' }];
    const path = await place.zip(
      'a.zip',
      slackWith({
        'dms.json': [
          { id: 'D1', members: ['U1', 'U2'] },
          { id: 'D2', members: ['U1', 'U3'] },
          { id: 'D3', members: ['U3', 'B9'] },
        ],
        'mpims.json': [{ id: 'G1', name: 'mpdm-ann--ben--cem-1', members: ['U1', 'U2', 'U3'] }],
        ...Object.fromEntries(
          ['D1', 'D2', 'D3', 'mpdm-ann--ben--cem-1'].map((id) => [`${id}/2020-09-13.json`, day]),
        ),
      }),
    );
    expect(await imported(path)).toMatchObject({ lines: 5, desertedRooms: 1 });
    const PSST = [['ann', 'psst']];
    expect([read('ben', 'ann'), read('ann', talk('#ann-cem~')), read('ben', talk('#ann-ben-cem~'))]).toEqual([
      PSST,
      PSST,
      PSST,
    ]);
    expect(read('ben', talk('#ann-cem~'))).toBe('no-room');
    const rooms = chat.machine.whole().rooms();
    expect(rooms.toSorted((a, b) => (a.name < b.name ? -1 : 1))).toMatchObject([
      { topic: 'from Slack, with cem~', talk: [1, 2] },
      { topic: 'from Slack, with cem~', talk: [1] },
      { name: '#general', talk: null },
    ]);
  });

  it('begins no talk in which nobody said a word, and a room for more people than a talk takes', async () => {
    const people = Array.from({ length: 21 }, (_, at) => ({ id: `U${at}`, team_id: 'T1', name: `p${at}` }));
    const members = people.map(({ id }) => id);
    const path = await place.zip('a.zip', {
      'users.json': people,
      'mpims.json': [
        { id: 'G1', name: 'quiet', members: members.slice(0, 3) },
        { id: 'G2', name: 'loud', members },
      ],
      'loud/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
    });
    await imported(path);
    expect(chat.machine.whole().rooms()).toMatchObject([{ talk: null, entry: 'invited', members: 21 }]);
  });

  it('puts people who came to the workspace since into its rooms, and nobody else', async () => {
    const monday = { id: 'C1', name: 'general', members: ['U1', 'U2'] };
    const [ann, ben] = [chat.person('ann'), chat.person('ben')];
    const same = ['ann', 'ben'];
    await imported(await place.zip('monday.zip', slackWith({ 'channels.json': [monday] })), { same });
    chat.do(ann, send('#general', 'first here'));
    chat.do(ben, { kind: 'leave', room: '#general' });
    const friday = slackWith({
      'users.json': [...SLACK_PEOPLE, { id: 'U7', team_id: 'T0001', name: 'zoe' }],
      'channels.json': [{ ...monday, members: ['U1', 'U2', 'U7'] }],
    });
    await imported(await place.zip('friday.zip', friday));
    expect(read('zoe', '#general')).toContainEqual(['ann', 'first here']);
    expect(read('ben', '#general')).toBe('not-a-member');
  });

  it('leaves what two have said to each other, and begins a room beside it', async () => {
    const ann = chat.person('ann');
    chat.person('ben');
    chat.do(ann, send('ben', 'hello here'));
    const path = await place.zip(
      'a.zip',
      slackWith({
        'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
        'D1/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
      }),
    );
    await imported(path, { same: ['ann', 'ben'] });
    expect(read('ben', 'ann')).toEqual([['ann', 'hello here']]);
    expect(read('ben', talk('#ann-ben~'))).toEqual([['ann', 'psst']]);
  });

  it('leaves the oldest behind where the limits leave no space', async () => {
    chat = nextChat({ storedMessages: 8 });
    chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    const later = [1, 2, 3].map((second): [string, string, number] => ['U1', `${second}`, second]);
    const path = await place.zip('a.zip', slackWith(day(...later)));
    expect(await imported(path)).toMatchObject({ lines: 4, skippedForSpace: 1 });
    expect(read('ann', '#general')).toHaveLength(4);
  });

  it('stops before any message if the cluster has no space for an account', async () => {
    chat = nextChat({ accounts: 1 });
    chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    await expect(imported(await place.zip('a.zip', slackWith()))).rejects.toThrow(
      /no account could be created for ben.*"accounts"/,
    );
    expect(chat.machine.whole().rooms()).toEqual([]);
  });

  it.each([
    [
      ['ann', 'ann123'],
      ['ann', 'ann1232'],
    ],
    [
      ['ann123', 'ann'],
      ['ann123', 'ann2'],
    ],
  ])('gives %j different accounts, although one name is the ID of the other', async (names, accounts) => {
    const users = names.map((name, at) => ({ id: `U${at + 1}`, name }));
    await imported(await place.zip('a.zip', slackWith({ 'users.json': users })));
    expect(chat.names()).toEqual(accounts);
  });

  it('makes the same chat of one that went out', async () => {
    await imported(await place.zip('a.zip', slackWith(day(['U3', '*bye* :tada:', 1]))));
    const path = `${place.folder}/out.zip`;
    const whole = chat.machine.whole();
    await writeMattermost(
      { chat: whole, identity: 'f00d', version: '1', files: '', existingFileIds: new Set() },
      path,
    );
    const other = nextChat();
    other.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    await imported(path, { into: other });
    expect(read('ben', '#general', other)).toEqual(read('ben', '#general'));
    const [before, after] = [chat, other].map((it) => it.machine.whole().rooms()[0]);
    expect(after).toMatchObject({
      name: before?.name,
      topic: before?.topic,
      entry: 'open',
      owner: before?.owner,
    });
  });
});

it('an origin names the workspace and what it is there', () => {
  expect(originOf({ origin: 'slack T1' }, { id: 'C1' })).toBe('slack T1 C1');
});
