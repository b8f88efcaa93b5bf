/*
 * The current code must read the data folders of every stored release. `contents` holds the hashes and
 * replies that the release gave when it was recorded. `OpenedChat` serves the chat protocol from a loaded
 * state. A folder's `doubt` is null if it shows no sign of damage.
 */

import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { parseSavedState } from '../../src/client/saved-state.ts';
import { loadJoined } from '../../src/config/load-config.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { expectStoredData } from './expect-stored-data.ts';
import { OpenedChat } from './opened-chat.ts';
import { openState, type OpenedState } from './opened-state.ts';
import { contentsOf, RELEASES, unpackData } from './stored-release.ts';

describe.each(RELEASES)('data stored by release %s', (version) => {
  const contents = contentsOf(version);
  const ids = contents.nodes.map(({ id }) => id);
  const states: OpenedState[] = [];
  let dataDir: string;

  beforeAll(async () => {
    const folder = temporaryFolder();
    unpackData(version, folder);
    dataDir = join(folder, 'data');
    for (const id of ids) states.push(await openState(dataDir, id, ids));
  });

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

  if (contents.version9 !== undefined)
    it('keeps the retired data folders', () => {
      for (const { folder } of states)
        expect(folder.members?.retiredFolders).toEqual(['1'.repeat(32), '2'.repeat(32)]);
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
