import { expect, it } from 'vitest';
import { UnsentUploads } from '../../src/uploads/unsent-uploads.ts';

const MEGABYTE = 2 ** 20;

/** Takes all that it gets. @returns in megabytes. */
function fill(unsent: UnsentUploads, account: number, megabytes = 25): number {
  let files = 0;
  for (; unsent.hasRoom(account); files++) unsent.add(`${account} ${files}`, account, megabytes * MEGABYTE);
  return files * megabytes;
}

it('one account cannot fill the disk with files that it never sends, and keeps nobody else from sending', () => {
  const unsent = new UnsentUploads();
  expect(fill(unsent, 1)).toBe(250);
  expect(unsent.hasRoom(2)).toBe(true);
  unsent.forget('1 0');
  expect(unsent.hasRoom(1)).toBe(true);
});

it('nor can a few: those who come later have room', () => {
  const unsent = new UnsentUploads();
  const taken = [1, 2, 3, 4, 5].map((account) => fill(unsent, account));
  expect(taken.reduce((sum, one) => sum + one)).toBeLessThan(900);
  expect(fill(unsent, 6)).toBeGreaterThanOrEqual(25);
});

it('many accounts cannot either', () => {
  const unsent = new UnsentUploads();
  let account = 1;
  for (; unsent.hasRoom(account); account++) unsent.add(`a${account}`, account, 25 * MEGABYTE);
  expect(account).toBeLessThan(50);
});

it('an empty file takes room, too', () => {
  const unsent = new UnsentUploads();
  let files = 0;
  for (; unsent.hasRoom(1); files++) unsent.add(files, 1, 0);
  expect(files * 8_192).toBe(250 * MEGABYTE);
});

it('of a file that arrives counts what is here, and one alone may be larger than all others', () => {
  const unsent = new UnsentUploads();
  unsent.add('arrives', 1, 900 * MEGABYTE);
  expect([unsent.hasRoom(1), unsent.hasRoom(1, 'arrives'), unsent.hasRoom(2)]).toEqual([false, true, true]);
  unsent.add('arrives', 1, 10 * MEGABYTE);
  expect(unsent.hasRoom(1)).toBe(true);
});
