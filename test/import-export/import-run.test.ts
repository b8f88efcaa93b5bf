/*
 * Imports small Slack exports into an in-memory chat. The default export has ann (U1), ben (U2), the
 * deactivated cem (U3), a bot (B9), and two messages in #general. Authors without an account get a "~" after
 * their name. "Here" means in Conclave.
 *
 * The option `same` lists existing accounts that are the same people as in the export. In the result, `lines`
 * counts the imported messages, `changedRooms` lists rooms that local posts kept from being updated, and
 * `desertedRooms` counts private rooms skipped because no member has an account. A room's `groupAccounts`
 * lists the accounts of a group conversation, and is null otherwise. "Version 5" refers to the chat rules;
 * the other tests use the newest.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import type { ImportResult } from '../../src/import-export/import-run.ts';
import { writeMattermost } from '../../src/import-export/mattermost-writer.ts';
import { originOf } from '../../src/import-export/plan.ts';
import { accountIndex } from '../../src/chat/ids.ts';
import { Chat, n1, send, type TestConnection } from '../chat/harness.ts';
import { blocking } from '../chat/views/blocking-views.ts';
import { importInto, type ImportChoices } from './import-target.ts';
import { SLACK_PEOPLE, ScratchFolder, slackWith, type Contents } from './export-fixtures.ts';

const NODE: TestConnection = { node: n1, number: 0 };
const WHOLE_HISTORY = { direction: 'before', from: Infinity, max: 100 } as const;

let scratch: ScratchFolder;
let chat: Chat;
/** The IDs of the files that the import has uploaded. */
let uploaded: string[];
beforeEach(() => {
  uploaded = [];
  scratch = new ScratchFolder();
  chat = new Chat();
  chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
});

const runImport = (
  path: string,
  { into = chat, ...choices }: ImportChoices & { readonly into?: Chat } = {},
): Promise<ImportResult> => importInto(into, path, { ...choices, uploaded });

/** The [author, text] pairs that the user `name` sees in a conversation, or the reason for a refusal. */
function messagesSeenBy(
  name: string,
  conversation: string,
  source = chat,
): readonly (readonly [string, string])[] | string {
  const account =
    source.machine
      .exportViews()
      .facts()
      .people.find((person) => person.name === name)?.account ?? 0;
  const page =
    blocking(source.machine.conversations())?.page(accountIndex(account), conversation, WHOLE_HISTORY) ??
    'no-room';
  return typeof page === 'string' ? page : page.lines.map(({ from, text }) => [from, text] as const);
}

/** The full name of the group conversation that starts with `prefix`. */
const groupName = (prefix: string): string =>
  chat.machine
    .exportViews()
    .rooms()
    .find(({ name }) => name.startsWith(prefix))?.name ?? '';

const DEFAULT_MESSAGES = [
  ['ann', 'hello'],
  ['ben', 'hi @ann'],
];
/** The export's file for the next day in #general. Each message is [user ID, text, second]. */
const day = (...messages: readonly (readonly [user: string, text: string, second: number])[]): Contents => ({
  'general/2020-09-14.json': messages.map(([user, text, second]) => ({
    user,
    text,
    ts: `${1_600_084_800 + second}.1`,
  })),
});

describe('ImportRun', () => {
  it('imports rooms, and keeps the names of former members without creating accounts', async () => {
    const path = await scratch.zip('a.zip', slackWith(day(['U3', 'bye', 1])));
    expect(await runImport(path)).toMatchObject({ lines: 3, alreadyImported: 0, changedRooms: [] });
    expect(messagesSeenBy('ann', '#general')).toEqual([...DEFAULT_MESSAGES, ['cem~', 'bye']]);
    expect(chat.names()).toEqual(['ann', 'ben']);
  });

  it('changes nothing when it is repeated', async () => {
    const path = await scratch.zip('a.zip', slackWith());
    await runImport(path);
    const hash = chat.machine.stateHash();
    expect(await runImport(path)).toMatchObject({ lines: 0, alreadyImported: 2 });
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it('resumes after an interruption, and hides rooms until they are complete', async () => {
    const path = await scratch.zip(
      'a.zip',
      slackWith({
        'channels.json': ['general', 'other'].map((name) => ({ id: `C-${name}`, name, members: ['U1'] })),
        'other/2020-09-14.json': [{ user: 'U2', text: 'there', ts: '1600084800.1' }],
      }),
    );

    // Simulates a lost connection after two batches.
    await expect(runImport(path, { maxBatches: 2 })).rejects.toThrow('the cable is out');
    expect(messagesSeenBy('ann', '#general')).toBe('no-room');

    // All three messages had arrived, so the second run only completes the rooms.
    expect(await runImport(path)).toMatchObject({ lines: 0, alreadyImported: 3 });
    expect([messagesSeenBy('ann', '#general'), messagesSeenBy('ann', '#other')]).toEqual([
      DEFAULT_MESSAGES,
      [['ben', 'there']],
    ]);
  });

  it("adds a later export's messages, also to rooms with local posts", async () => {
    const rooms = (more: Contents = {}): Contents =>
      slackWith({
        'channels.json': ['general', 'other'].map((name) => ({ id: `C-${name}`, name, members: ['U1'] })),
        'other/2020-09-13.json': [{ user: 'U2', text: 'there', ts: '1600000000.1' }],
        ...more,
      });
    await runImport(await scratch.zip('monday.zip', rooms()));

    const zoe = chat.createUser('zoe');
    for (const room of ['#general', '#other']) chat.do(zoe, { kind: 'join', room });
    chat.do(zoe, send('#other', 'first here'));

    const laterExport = rooms({
      ...day(['U1', 'a week later', 1]),
      'other/2020-09-14.json': [{ user: 'U2', text: 'late', ts: '1600084800.1' }],
    });

    // The new message in #other is appended late, because zoe has posted there.
    expect(await runImport(await scratch.zip('friday.zip', laterExport))).toMatchObject({
      lines: 2,
      alreadyImported: 3,
      changedRooms: [],
    });
    expect(messagesSeenBy('ann', '#general')).toEqual([...DEFAULT_MESSAGES, ['ann', 'a week later']]);
  });

  it('does not count lines as imported if a user posts before their batch is applied', async () => {
    await runImport(await scratch.zip('monday.zip', slackWith()));

    const zoe = chat.createUser('zoe');
    chat.do(zoe, { kind: 'join', room: '#general' });
    const newer = Array.from({ length: 600 }, (_, index) => ['U1', `line ${index}`, index + 1] as const);
    const laterExport = await scratch.zip('friday.zip', slackWith(day(...newer)));
    const beforeBatch = (): void => void chat.do(zoe, send('#general', 'first'));

    expect(await runImport(laterExport, { beforeBatch })).toMatchObject({
      lines: 0,
      alreadyImported: 2,
      changedRooms: ['#general'],
    });
    expect(JSON.stringify(messagesSeenBy('ann', '#general'))).not.toContain('line ');
  });

  it('uploads a separate copy of a file for each message that shares it', async () => {
    const files = [{ id: 'F1', name: 'cat.png', size: 5, url_private: 'https://files.slack.com/cat.png' }];
    const shared = [1, 2].map((second) => ({
      user: 'U1',
      text: '',
      ts: `${1_600_084_800 + second}.1`,
      files,
    }));
    await runImport(await scratch.zip('a.zip', slackWith({ 'general/2020-09-14.json': shared })));
    expect(new Set(uploaded).size).toBe(2);
    expect(chat.machine.files().count).toBe(2);
  });

  it('imports direct messages, using a private group if a participant has no account', async () => {
    const messages = [{ user: 'U1', text: 'psst', ts: '1600000000.1' }];
    const path = await scratch.zip(
      'a.zip',
      slackWith({
        'dms.json': [
          { id: 'D1', members: ['U1', 'U2'] },
          { id: 'D2', members: ['U1', 'U3'] },
          { id: 'D3', members: ['U3', 'B9'] },
        ],
        'mpims.json': [{ id: 'G1', name: 'mpdm-ann--ben--cem-1', members: ['U1', 'U2', 'U3'] }],
        ...Object.fromEntries(
          ['D1', 'D2', 'D3', 'mpdm-ann--ben--cem-1'].map((id) => [`${id}/2020-09-13.json`, messages]),
        ),
      }),
    );

    // Two messages of #general, and one each of D1, D2 and G1. D3 is skipped: neither member has an account.
    expect(await runImport(path)).toMatchObject({ lines: 5, desertedRooms: 1 });
    const SECRET_MESSAGE = [['ann', 'psst']];
    expect([
      messagesSeenBy('ben', 'ann'),
      messagesSeenBy('ann', groupName('#ann-cem~')),
      messagesSeenBy('ben', groupName('#ann-ben-cem~')),
    ]).toEqual([SECRET_MESSAGE, SECRET_MESSAGE, SECRET_MESSAGE]);
    expect(messagesSeenBy('ben', groupName('#ann-cem~'))).toBe('no-room');

    // Ann is account 1, and ben account 2.
    const rooms = chat.machine.exportViews().rooms();
    expect(rooms.toSorted((a, b) => (a.name < b.name ? -1 : 1))).toMatchObject([
      { topic: 'from Slack, with cem~', groupAccounts: [1, 2] },
      { topic: 'from Slack, with cem~', groupAccounts: [1] },
      { name: '#general', groupAccounts: null },
    ]);
  });

  it('skips an empty group conversation, and turns an oversized one into a private room', async () => {
    // A group conversation can have at most 20 members.
    const people = Array.from({ length: 21 }, (_, index) => ({
      id: `U${index}`,
      team_id: 'T1',
      name: `p${index}`,
    }));
    const members = people.map(({ id }) => id);
    const path = await scratch.zip('a.zip', {
      'users.json': people,
      'mpims.json': [
        { id: 'G1', name: 'quiet', members: members.slice(0, 3) },
        { id: 'G2', name: 'loud', members },
      ],
      'loud/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
    });
    await runImport(path);
    expect(chat.machine.exportViews().rooms()).toMatchObject([
      { groupAccounts: null, entry: 'invited', members: 21 },
    ]);
  });

  it('adds new workspace members to their rooms, but not users who left a room here', async () => {
    const generalChannel = { id: 'C1', name: 'general', members: ['U1', 'U2'] };
    const [ann, ben] = [chat.createUser('ann'), chat.createUser('ben')];
    const same = ['ann', 'ben'];
    await runImport(await scratch.zip('monday.zip', slackWith({ 'channels.json': [generalChannel] })), {
      same,
    });

    chat.do(ann, send('#general', 'first here'));
    chat.do(ben, { kind: 'leave', room: '#general' });

    const laterExport = slackWith({
      'users.json': [...SLACK_PEOPLE, { id: 'U7', team_id: 'T0001', name: 'zoe' }],
      'channels.json': [{ ...generalChannel, members: ['U1', 'U2', 'U7'] }],
    });
    await runImport(await scratch.zip('friday.zip', laterExport));

    expect(messagesSeenBy('zoe', '#general')).toContainEqual(['ann', 'first here']);
    expect(messagesSeenBy('ben', '#general')).toBe('not-a-member');
  });

  it('imports into a separate group if two users already have direct messages here', async () => {
    const ann = chat.createUser('ann');
    chat.createUser('ben');
    chat.do(ann, send('ben', 'hello here'));
    const path = await scratch.zip(
      'a.zip',
      slackWith({
        'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
        'D1/2020-09-13.json': [{ user: 'U1', text: 'psst', ts: '1600000000.1' }],
      }),
    );

    await runImport(path, { same: ['ann', 'ben'] });
    expect(messagesSeenBy('ben', 'ann')).toEqual([['ann', 'hello here']]);
    expect(messagesSeenBy('ben', groupName('#ann-ben~'))).toEqual([['ann', 'psst']]);
  });

  it('skips the oldest messages if the limits leave too little space', async () => {
    chat = new Chat({ storedMessages: 8 });
    chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    const later = [1, 2, 3].map((second): [string, string, number] => ['U1', `${second}`, second]);
    const path = await scratch.zip('a.zip', slackWith(day(...later)));
    // An import may fill half of the limit, which is four of the five messages.
    expect(await runImport(path)).toMatchObject({ lines: 4, skippedForSpace: 1 });
    expect(messagesSeenBy('ann', '#general')).toHaveLength(4);
  });

  it('fails before importing any message if the account limit is reached', async () => {
    chat = new Chat({ accounts: 1 });
    chat.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    await expect(runImport(await scratch.zip('a.zip', slackWith()))).rejects.toThrow(
      /no account could be created for ben.*"accounts"/,
    );
    expect(chat.machine.exportViews().rooms()).toEqual([]);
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
  ])(
    'gives %j different accounts, although one name is the other\'s ID (name plus "123")',
    async (names, accounts) => {
      const users = names.map((name, index) => ({ id: `U${index + 1}`, name }));
      await runImport(await scratch.zip('a.zip', slackWith({ 'users.json': users })));
      expect(chat.names()).toEqual(accounts);
    },
  );

  it('restores the same chat from its own export', async () => {
    await runImport(await scratch.zip('a.zip', slackWith(day(['U3', '*bye* :tada:', 1]))));

    const path = `${scratch.folder}/out.zip`;
    const view = chat.machine.exportViews();
    await writeMattermost(
      { chat: view, identity: 'f00d', version: '1', files: '', existingFileIds: new Set() },
      path,
    );

    const other = new Chat();
    other.do(NODE, { kind: 'clock', wallTimeMs: Date.now() });
    await runImport(path, { into: other });

    expect(messagesSeenBy('ben', '#general', other)).toEqual(messagesSeenBy('ben', '#general'));
    const [before, after] = [chat, other].map(({ machine }) => machine.exportViews().rooms()[0]);
    expect(after).toMatchObject({
      name: before?.name,
      topic: before?.topic,
      entry: 'open',
      owner: before?.owner,
    });
  });
});

describe('ImportRun with files', () => {
  /** An export with a message for each list of file names. */
  function exportWith(messages: readonly (readonly string[])[], size = 10): Promise<string> {
    const posts = messages.map((names, second) => ({
      user: 'U1',
      text: 'look',
      ts: `${1_600_084_800 + second}.1`,
      files: names.map((name) => ({ id: name, name, size, url_private: `https://files.slack.com/${name}` })),
    }));
    return scratch.zip('a.zip', slackWith({ 'general/2020-09-14.json': posts }));
  }
  const storedFiles = () => [...(chat.machine.files().all() ?? [])].map(({ name }) => name).toSorted();

  it.each([0, 1, 2, 3])(
    'imports every file in the next run if the disk is full after %i',
    async (maxFiles) => {
      const path = await exportWith([['a'], ['b', 'c'], ['d']]);
      await expect(runImport(path, { maxFiles })).rejects.toThrow('the disk is full');

      expect(await runImport(path)).toMatchObject({ missingFiles: 0 });
      expect(storedFiles()).toEqual(['a', 'b', 'c', 'd']);
    },
  );

  it('keeps the messages before the file that cannot be stored', async () => {
    await expect(runImport(await exportWith([['a'], ['b']]), { maxFiles: 1 })).rejects.toThrow('is full');
    expect(storedFiles()).toEqual(['a']);
  });

  it('reports the files that exceed filesMB as missing, and does not upload them', async () => {
    const halfOfLimit = chat.machine.exportViews().facts().limits.files / 2;
    const path = await exportWith([['a'], ['b'], ['c'], ['d']], halfOfLimit);
    await expect(runImport(path, { maxFiles: 1 })).rejects.toThrow('the disk is full');

    expect(await runImport(path)).toMatchObject({ missingFiles: 2 });
    expect(storedFiles()).toEqual(['a', 'b']);
    expect(uploaded).toHaveLength(2);
  });

  it("imports more than one sender's allowance under whenFull=refuse", async () => {
    chat = new Chat();
    for (const command of [
      { kind: 'clock', wallTimeMs: 1_700_000_000_000 },
      { kind: 'when-full', mode: 'refuse' },
    ] as const)
      chat.do({ node: n1, number: 0 }, command);

    await runImport(
      await exportWith([['a'], ['b']], chat.machine.exportViews().facts().limits.filesOfSender),
      { maxBatches: 9 },
    );
    expect(storedFiles()).toEqual(['a', 'b']);
  });

  it('sends the message of a large file before it uploads the next', async () => {
    const unsent: number[] = [];
    const beforeBatch = () => void unsent.push(uploaded.length - storedFiles().length);
    await runImport(await exportWith([['a'], ['b'], ['c']], 20 * 2 ** 20), { beforeBatch });
    expect(Math.max(...unsent)).toBe(1);
  });
});

it("originOf joins the export's origin and the record's ID", () => {
  expect(originOf({ origin: 'slack T1' }, { id: 'C1' })).toBe('slack T1 C1');
});

describe('an import of a file', () => {
  it('succeeds if the name has half of a surrogate pair', async () => {
    const files = [{ id: 'F012AB', name: 'cut\ud83d.png' }];
    const contents = slackWith({
      'general/2020-09-13.json': [{ type: 'message', user: 'U1', ts: '1600000000.000100', files }],
      '__uploads/F012AB/a.png': 'a',
    });

    expect(await importInto(chat, scratch.unpacked('cut', contents), { uploaded })).toMatchObject({
      lines: 1,
    });
    expect(uploaded).toHaveLength(1);
  });
});
