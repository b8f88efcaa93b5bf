/* Mattermost's format knows people by their usernames, which can change hands between two exports. */

import { beforeEach, describe, expect, it } from 'vitest';
import { withReusedNames } from '../../src/import-export/earlier-import.ts';
import { planFor } from '../../src/import-export/plan.ts';
import { openArchive } from '../../src/import-export/survey.ts';
import { Chat, n1 } from '../chat/harness.ts';
import { READ_BYTES, ScratchFolder } from './export-fixtures.ts';
import { importInto } from './import-target.ts';

let scratch: ScratchFolder;
let chat: Chat;
beforeEach(() => {
  scratch = new ScratchFolder();
  chat = new Chat({ storedMessages: 10_000, stateBytes: 10_000_000 });
  chat.do({ node: n1, number: 0 }, { kind: 'clock', wallTimeMs: Date.now() });
});

/** Writes an export in which eva sends one direct message to max, who has this address. */
function exportOf(message: string, at: number, email: string): string {
  const teams = [{ name: 'acme' }];
  const post = { channel_members: ['max', 'eva'], user: 'eva', message, create_at: 1_600_000_000_000 + at };
  const records = [
    { type: 'team', team: { name: 'acme' } },
    { type: 'user', user: { username: 'eva', email: 'eva@example.org', teams } },
    { type: 'user', user: { username: 'max', email, teams } },
    { type: 'direct_post', direct_post: post },
  ];
  return scratch.unpacked(message, { 'import.jsonl': records.map((it) => JSON.stringify(it)).join('\n') });
}

function importLater(path: string, ...same: readonly string[]) {
  chat.advanceTime(1_000);
  return importInto(chat, path, { same });
}

/** The accounts about which the command asks, unless it has `--same`. */
async function askedAbout(path: string): Promise<readonly string[]> {
  const facts = chat.machine.exportViews().facts();
  const archive = withReusedNames(await openArchive(path, READ_BYTES), facts, []);
  return planFor(archive, facts, { samePersonNames: null, takeNames: false }).ambiguousNames;
}

function directMessages(): readonly string[] {
  const view = chat.machine.exportViews();
  return view
    .pairs()
    .map(({ index, first, second }) =>
      [first.name, second.name, ...Array.from(view.textsIn(index), ({ text }) => text)].join(' '),
    );
}

describe('an imported username without an email address', () => {
  it.each([
    ['', ''],
    ['', 'new@example.org'],
    ['max@example.org', ''],
  ])('gets a separate account unless --same confirms it: %j, then %j', async (earlier, later) => {
    await importLater(exportOf('one', 1, earlier));
    expect(await askedAbout(exportOf('two', 2, later))).toEqual(['max']);

    await importLater(exportOf('two', 2, later), 'nobody');
    expect(directMessages()).toEqual(['eva max one', 'eva max2 two']);
  });

  it('keeps the account that the same export created, without a question', async () => {
    await importLater(exportOf('one', 1, ''));
    await importLater(exportOf('two', 2, ''), 'nobody');

    for (const path of [exportOf('one', 1, ''), exportOf('two', 2, '')]) {
      expect(await askedAbout(path)).toEqual([]);
      await importLater(path);
    }
    expect(directMessages()).toEqual(['eva max one', 'eva max2 two']);
  });

  it('can be confirmed as any earlier holder of the name, or be a third one', async () => {
    await importLater(exportOf('one', 1, ''));
    await importLater(exportOf('two', 2, ''), 'nobody');
    expect(await askedAbout(exportOf('three', 3, ''))).toEqual(['max', 'max2']);

    await importLater(exportOf('three', 3, ''), 'max2');
    await importLater(exportOf('four', 4, ''), 'max');
    await importLater(exportOf('five', 5, ''), 'nobody');
    expect(directMessages()).toEqual(['eva max one four', 'eva max2 two three', 'eva max3 five']);
  });
});
