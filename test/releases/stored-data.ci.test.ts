/*
 * The current code must read the data folders of every stored release. `contents` holds the hashes and
 * replies that the release gave when it was recorded. `OpenedChat` serves the chat protocol from a loaded
 * state. A folder's `doubt` is null if it shows no sign of damage.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseSavedState } from '../../src/client/saved-state.ts';
import { loadJoined } from '../../src/config/load-config.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { piecesOf } from '../chat/snapshot/snapshot-helpers.ts';
import { expectStoredData } from './expect-stored-data.ts';
import { OpenedChat } from './opened-chat.ts';
import { openState, type OpenedState } from './opened-state.ts';
import { contentsOf, RELEASES, unpackData } from './stored-release.ts';
import { countVersion7Items } from './version-7-items.ts';
import { countVersion8Items } from './version-8-items.ts';
import { countVersion9Items } from './version-9-items.ts';
import { countVersion10Items } from './version-10-items.ts';
import { countVersion11Items } from './version-11-items.ts';

/** A round appends its number to the names that it creates: `lou1`, `lou2`. */
const namesAfter =
  (rounds: number) =>
  (...names: readonly string[]): string[] =>
    names.flatMap((name) => Array.from({ length: rounds }, (_, at) => `${name}${at + 1}`));

/**
 * Each release was recorded with a scenario of two rounds of commands, with a snapshot between them. These
 * are the numbers of version 7's items after one round or after both. The scenario of version 8 adds an
 * administrator's action and a file to each round. That of version 9 does so too, after one large file.
 * That of version 11 adds three such actions and a file, and changes `sso require` from `on` to `all`.
 */
const version7ItemsAfter = (rounds: number, rules: number): ReturnType<typeof countVersion7Items> => ({
  administrators: 1 + rounds,
  bansByAdministrators: rounds,
  liftedBans: rounds,
  auditEntriesOfAdministrators:
    (10 + Number(rules >= 8) + Number(rules >= 9) + 3 * Number(rules >= 11)) * rounds,
  newOwners: 2 * rounds,
  deletionsByDate: rounds,
  isSsoRequired: rules < 11,
  changesOfRequiredSso: (rules >= 11 ? 3 : 2) * rounds,
  invitationsAfterLiftedBans: rounds,
  invitationsOfRemovedUsers: rounds,
  furtherRoomsOfWebhooks: rounds,
  filesOfWebhooksInThreads: 2 * rounds,
  pinnedFiles: 2 * rounds,
  // Two of these files are from the scenario of version 6.
  spentUploads: (6 + Number(rules >= 8) + Number(rules >= 11)) * rounds + (rules >= 9 ? 1 + rounds : 0),
  // The switch to `whenFull=refuse` drops the marks of floods.
  floodTrimmedTo: rules >= 9 ? 0 : expect.any(Number),
});

/**
 * Version 8's items after one round or after both. `recording/version-8.ts` creates most of them, and the
 * scenarios of other versions the rest. What does not depend on `rounds` is created only once.
 */
function version8ItemsAfter(rounds: number, rules: number): ReturnType<typeof countVersion8Items> {
  const ofEachRound = namesAfter(rounds);
  const roundsOf9 = rules >= 9 ? rounds : 0;

  return {
    teamName: `Équipe ${rounds}`,
    unopenedRooms: rounds,
    openedRooms: rounds,
    usersWhoLeft: [
      'Mason',
      'pest',
      ...ofEachRound('lou', 'rex', 'vic', 'wes'),
      ...(rules >= 9 ? ['zed'] : []),
    ].sort(),
    followedThreads: rounds,
    emailsOfLastRound: ['none', 'sent', 'unsure'],
    invitationsWithAddress: 3 * rounds,
    invitedLists: 3 * rounds,
    signUps: 1 + 2 * rounds + roundsOf9,
    oldRoomNames: ofEachRound('運用-'),
    webhooksThatCanEdit: 3 * rounds + roundsOf9,
    longPosts: 2 * rounds,
    laterParts: 2 * rounds,
    editsByWebhooks: 3 * rounds,
    botOfNewestPendingPost: `cd${rounds}-bot`,
    newWebhooks: 1 + 3 * rounds + roundsOf9,
    filesOfWebhookShares: 3 * rounds,
    // The joins and leaves of users whom another user has added or removed, and reminders.
    linesCausedByOthers: [
      'joined guest',
      'joined wayne',
      'left pest',
      ...ofEachRound('joined lou', 'joined ned', 'joined nia', 'joined rex'),
      ...ofEachRound('left rex', 'left vic', 'left wes'),
      ...Array.from({ length: rules >= 11 ? rounds : 0 }, () => 'text RemindServ'),
    ].sort(),
    webhookFloodMarks: rules >= 9 ? 0 : rounds,
  };
}

/** Version 9's items after one round or after both (`recording/version-9.ts`). */
function version9ItemsAfter(rounds: number, rules: number): ReturnType<typeof countVersion9Items> {
  const numbers = Array.from({ length: rounds }, (_, at) => at + 1);
  return {
    whenFull: 'refuse',
    chargesOfZed: ['filesMB'],
    abandonedRooms: [...numbers.map((round) => `#kept-${round}`), ...(rules >= 10 ? ['#notes'] : [])],
    renamedRooms: numbers.map((round) => `#found-${round}`),
    deletedRooms: rounds,
    purges: rounds,
    purgedTexts: 0,
    forgottenBanReasons: rounds,
    strictWebhooks: 2 * rounds,
    webhooksOfBannedCreators: rounds,
    recipients: numbers.map((round) => `,shared${round}@example.com,`),
    emailedWithSpareUses: rounds,
    // One user of each round is from the scenario of version 8.
    invitedByAddress: 2 * rounds,
    renewedSecrets: rounds,
    ssoGeneration: rounds,
    hasFormerIssuer: true,
    pastIssuers: 1 + rounds,
    // The scenario of version 11 links another user.
    linkedWithProvidersAddress: rules >= 11 ? 2 : 1,
    unlinkedByName: rounds,
    fullResets: rounds,
  };
}

/** Version 11's items after one round or after both (`recording/version-11.ts`). */
function version11ItemsAfter(rounds: number): ReturnType<typeof countVersion11Items> {
  const ofEachRound = namesAfter(rounds);
  const laterOfRounds = Array.from({ length: rounds }, () => [
    'saved, message',
    'reminded, message, answer this',
    'waiting, water the 🌱',
    'waiting, user tom, once',
    'waiting, room #timers, Europe/Berlin, every week',
    'failed, user tom, banned, never sent',
  ]);

  return {
    secondFactor: rounds === 1 ? 'administrators' : 'optional',
    usersWithFactor: ofEachRound('fia', 'lin'),
    usersWithWrongCode: ofEachRound('fia'),
    usersWithLostFactor: ofEachRound('fin'),
    hasLogoutForFactor: true,
    ssoRequired: 'all',
    loginDays: 100 * rounds,
    hasLifetimeStart: true,
    signInMethods: new Set(['password', 'sso'] as const),
    inheritedSignIns: rounds,
    usersWithLoginCode: ofEachRound('liv'),
    usersWithSubscription: ofEachRound('liv'),
    // A post that a timer sends has this flag too.
    crossedPosts: 1 + 5 * rounds,
    sections: ofEachRound('Café '),
    userGroupMembers: ofEachRound('fia', 'kay'),
    userGroupAuditEntries: 3 * rounds,
    later: ['waiting, room #timers, UTC, posted, every day', ...laterOfRounds.flat()].sort(),
    laterItemsEver: 1 + 8 * rounds,
    sentReminders: rounds,
  };
}

describe.each(RELEASES)('data stored by release %s', (version) => {
  const contents = contentsOf(version);
  const ids = contents.nodes.map(({ id }) => id);
  const hasVersion8 = contents.version8 !== undefined;
  const hasVersion9 = contents.version9 !== undefined;
  const { hasVersion10 = false } = contents;
  const hasVersion11 = contents.version11 !== undefined;
  /** The release's version of the rules, if that is at least 7. */
  const rules = 7 + Number(hasVersion8) + Number(hasVersion9) + Number(hasVersion10) + Number(hasVersion11);
  const states: OpenedState[] = [];
  let dataDir: string;

  beforeAll(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-stored-'));
    unpackData(version, folder);
    dataDir = join(folder, 'data');
    for (const id of ids) states.push(await openState(dataDir, id, ids));
  });

  afterAll(() => rmSync(join(dataDir, '..'), { recursive: true, force: true }));

  it('opens undamaged, with the recorded members and one cluster ID', () => {
    expect(states.map(({ folder }) => folder.doubt)).toEqual(ids.map(() => null));
    expect(new Set(states.map(({ folder }) => folder.clusterId)).size).toBe(1);
    const members = contents.nodes.map((node) => expect.objectContaining({ ...node, role: 'voter' }));
    for (const { folder } of states) expect(folder.members?.members).toEqual(members);
  });

  it('reproduces the recorded state hashes, from a snapshot and from the full log', () => {
    // n1 and n2 were stored with a snapshot, and n3 with only its log.
    expect(states.map(({ snapshotIndex }) => snapshotIndex > 0)).toEqual([true, true, false]);

    for (const { hashes, snapshotIndex, lastIndex } of states) {
      const recorded = contents.hashes.filter(([index]) => index >= snapshotIndex);
      expect(recorded.map(([index]) => [index, hashes.get(index)])).toEqual(recorded);
      expect(recorded.at(-1)?.[0]).toBe(lastIndex);
      expect(lastIndex).toBeGreaterThan(snapshotIndex);
    }
  });

  it('keeps accounts, passwords, mailboxes, replies and unacknowledged messages', async () => {
    // All three nodes have the same state, so one is enough.
    const chat = new OpenedChat(states[0]!.machine, ids);

    // A wrong password (with a "?" appended) is still refused.
    const { name, password } = contents.accounts.find((account) => account.password !== null)!;
    const [refusal] = await chat.connect().ask(`0|${name}123|${password}?`);
    expect(refusal).toContain(`user with ID : ${name}123 is not recognized`);

    // Checks the recorded accounts, mailboxes and replies over the protocol.
    await expectStoredData(contents, () => chat.connect());
  });

  if (contents.version7 !== undefined)
    it('keeps what version 7 of the rules stores, from a snapshot and from the log', () => {
      const inSnapshot = countVersion7Items(states[0]!.snapshot);
      expect(inSnapshot).toEqual(version7ItemsAfter(1, rules));
      if (!hasVersion9) expect(inSnapshot.floodTrimmedTo).toBeGreaterThan(0);

      for (const { machine } of states) {
        const atEnd = countVersion7Items(piecesOf(machine));
        expect(atEnd).toEqual(version7ItemsAfter(2, rules));
        if (!hasVersion9) expect(atEnd.floodTrimmedTo).toBeGreaterThan(inSnapshot.floodTrimmedTo);
      }
    });

  if (hasVersion8)
    it('keeps what version 8 of the rules stores, from a snapshot and from the log', () => {
      expect(countVersion8Items(states[0]!.snapshot)).toEqual(version8ItemsAfter(1, rules));
      for (const { machine } of states)
        expect(countVersion8Items(piecesOf(machine))).toEqual(version8ItemsAfter(2, rules));
    });

  if (hasVersion9) {
    it('keeps what version 9 of the rules stores, from a snapshot and from the log', () => {
      expect(countVersion9Items(states[0]!.snapshot)).toEqual(version9ItemsAfter(1, rules));
      for (const { machine } of states)
        expect(countVersion9Items(piecesOf(machine))).toEqual(version9ItemsAfter(2, rules));
    });

    it('keeps the retired data folders', () => {
      for (const { folder } of states)
        expect(folder.members?.retiredFolders).toEqual(['1'.repeat(32), '2'.repeat(32)]);
    });
  }

  if (hasVersion10)
    it('keeps what version 10 of the rules stores, from a snapshot and from the log', () => {
      const items = { signedOutDevices: 2, textsOfDeletedAuthor: 1, backups: 1 };
      expect(countVersion10Items(states[0]!.snapshot)).toEqual({ ...items, fileAccess: '"login"' });
      for (const { machine } of states)
        expect(countVersion10Items(piecesOf(machine))).toEqual({ ...items, fileAccess: '"link"' });
    });

  if (hasVersion11)
    it('keeps what version 11 of the rules stores, from a snapshot and from the log', () => {
      expect(countVersion11Items(states[0]!.snapshot)).toEqual(version11ItemsAfter(1));
      for (const { machine } of states)
        expect(countVersion11Items(piecesOf(machine))).toEqual(version11ItemsAfter(2));
    });

  it('has readable member lists on the nodes that joined', () => {
    const joined = ids.flatMap((id) => loadJoined(dataDir, nodeId(id))?.nodes.map((node) => node.id) ?? []);
    // n1 bootstrapped the cluster. n2 stored the list n1, n2, and n3 stored all three.
    expect(joined).toEqual(['n1', 'n2', 'n1', 'n2', 'n3']);
  });

  it('lets a saved chat client resend its unanswered message', async () => {
    // The client's saved state has a message to the user `to`, whose mailbox must end with `expectedLine`.
    const { state, to, owes: expectedLine } = contents.chat;
    const { clientId, unanswered, device } = parseSavedState(state)!;
    const chat = new OpenedChat(states[0]!.machine, ids);
    const connection = chat.connect();

    // The client identifies itself with `hello`, and resends each command under its old number.
    for (const { number, line } of unanswered) {
      const hello = `#hello|hello|${clientId}|${number}${device === true ? '|device' : ''}`;
      expect(await connection.askTagged(hello)).toEqual(['#hello|ok|Hello']);
      expect((await connection.askTagged(`#${number}|${line}`)).at(-1)).toMatch(/^#\d+\|ok\|/);
    }

    expect((await chat.connect().ask(`4|${to}123`)).at(-1)).toBe(expectedLine);
  });
});
