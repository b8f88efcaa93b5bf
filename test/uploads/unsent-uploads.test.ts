/*
 * `UnsentUploads` enforces the quotas for files that were uploaded, but not yet sent in a message.
 * `add(key, account, bytes)` records a file, and accounts are numbers. `hasRoom(account, exceptKey?)` is true
 * while the account may upload more.
 *
 * The regular space has 1 GiB. An account may use 250 MB of it, but only a third of what is free.
 * `accepts(account, bytes)` is true if the account has room there, or if the file is small enough for a
 * further reserve. The constructor's argument maps an account to the one whose quota it uses.
 */

import { expect, it } from 'vitest';
import { UnsentUploads } from '../../src/uploads/unsent-uploads.ts';

const MEGABYTE = 2 ** 20;

/** Adds files for an account until its quota is used up. Returns their total in megabytes. */
function fill(unsent: UnsentUploads, account: number, megabytes = 25): number {
  let files = 0;
  for (; unsent.hasRoom(account); files++) unsent.add(`${account} ${files}`, account, megabytes * MEGABYTE);
  return files * megabytes;
}

it('one account is limited to 250 MB, and does not block other accounts', () => {
  const unsent = new UnsentUploads();
  expect(fill(unsent, 1)).toBe(250);
  expect(unsent.hasRoom(2)).toBe(true);
  unsent.forget('1 0'); // the first file of account 1
  expect(unsent.hasRoom(1)).toBe(true);
});

it('five accounts at their limits leave space for a sixth', () => {
  const unsent = new UnsentUploads();
  const megabytesUsed = [1, 2, 3, 4, 5].map((account) => fill(unsent, account));
  expect(megabytesUsed.reduce((sum, megabytes) => sum + megabytes)).toBeLessThan(900);
  expect(fill(unsent, 6)).toBeGreaterThanOrEqual(25);
});

it('the total over all accounts is limited', () => {
  const unsent = new UnsentUploads();
  let account = 1;
  for (; unsent.hasRoom(account); account++) unsent.add(`a${account}`, account, 25 * MEGABYTE);
  // Each account added 25 MB, so 1 GiB is full after about 41 of them.
  expect(account).toBeLessThan(50);
});

it('an empty file counts as 8 KiB', () => {
  const unsent = new UnsentUploads();
  let files = 0;
  for (; unsent.hasRoom(1); files++) unsent.add(files, 1, 0);
  expect(files * 8_192).toBe(250 * MEGABYTE);
});

it('an incoming file counts with its latest size, but does not block itself', () => {
  const unsent = new UnsentUploads();
  unsent.add('arrives', 1, 900 * MEGABYTE);
  expect([unsent.hasRoom(1), unsent.hasRoom(1, 'arrives'), unsent.hasRoom(2)]).toEqual([false, true, true]);
  unsent.add('arrives', 1, 10 * MEGABYTE);
  expect(unsent.hasRoom(1)).toBe(true);
});

it("the uploads of a user's bots count against that user", () => {
  // The accounts above 100 are bots of account 1. With quotas of their own, 41 of them could fill the space.
  const unsent = new UnsentUploads((account) => (account > 100 ? 1 : account));
  const bots = Array.from({ length: 41 }, (_, at) => 101 + at);
  expect(bots.map((bot) => fill(unsent, bot)).reduce((sum, megabytes) => sum + megabytes)).toBe(250);
  expect([unsent.accepts(1, 0), unsent.accepts(200, 0)]).toEqual([false, false]);
  expect(unsent.accepts(2, 25 * MEGABYTE)).toBe(true);
});

it("a bot's uploads move to its creator once that is known", () => {
  // The bot 101 uses up its quota before the node learns that account 1 has created it.
  const creators = new Map<number, number>();
  const unsent = new UnsentUploads((account) => creators.get(account) ?? account);
  fill(unsent, 101);
  creators.set(101, 1);
  unsent.updateOwner(101);
  expect(unsent.hasRoom(1)).toBe(false);

  // `takeUnreviewed` lists the bot's uploads. Without them, the creator has its whole quota again.
  for (const id of unsent.takeUnreviewed(101)) unsent.forget(id);
  expect([fill(unsent, 1), [...unsent.accounts]]).toEqual([250, [1]]);
});

it.each([25, 5_000])('a hundred accounts with files of up to %i MB leave space for a new one', (maxMB) => {
  const unsent = new UnsentUploads();
  // Each account takes all that it can get, in files of ever smaller size.
  for (let account = 1; account <= 100; account++)
    for (let bytes = maxMB * MEGABYTE, file = 0; bytes >= 1; bytes /= 2)
      while (unsent.accepts(account, bytes)) unsent.add(`${account} ${file++}`, account, bytes);

  // The reserve still has space for a small file, but not for a large one.
  expect([unsent.accepts(101, MEGABYTE / 4), unsent.accepts(101, 25 * MEGABYTE)]).toEqual([true, false]);
});

// After an account is deleted, the store reviews its uploads, and removes those that can no longer be sent.
it('UnsentUploads returns each upload for review once, and keeps counting it', () => {
  const unsent = new UnsentUploads();
  unsent.add('a', 1, 2 ** 30);
  expect([unsent.takeUnreviewed(1), unsent.takeUnreviewed(1)]).toEqual([['a'], []]);
  // The file of 1 GiB still fills the regular space.
  expect(unsent.hasRoom(2)).toBe(false);
});
