import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { resultOf, resultsFolder, saveResult, totalTime } from './deep-results.ts';

function emptyCheckout(): string {
  const root = temporaryFolder();
  execFileSync('git', ['init', '--quiet', root], { stdio: 'ignore' });
  return root;
}

describe("the deep run's results", () => {
  it.each([
    ['README.md', 'stay'],
    ['docs/guides/upgrading.md', 'stay'],
    ['docs/chat.png', 'stay'],
    ['src/web/static/icon-192.png', 'are discarded'],
    ['src/cli/main.ts', 'are discarded'],
    ['test/raft/core/log.test.ts', 'are discarded'],
    ['package-lock.json', 'are discarded'],
  ])('after an edit of %s, %s', (path, outcome) => {
    const root = emptyCheckout();
    const folderWith = (text: string): string => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
      return resultsFolder(root, [], '1');
    };

    expect(folderWith('before') === folderWith('after') ? 'stay' : 'are discarded').toBe(outcome);
  });

  it('do not count for another seed, or another selection of files', () => {
    const root = emptyCheckout();
    const folders = [
      resultsFolder(root, [], '1'),
      resultsFolder(root, [], '2'),
      resultsFolder(root, ['a'], '1'),
    ];
    expect(new Set(folders).size).toBe(3);
  });

  it('add up the time of the latest run of each shard', () => {
    const folder = temporaryFolder();
    saveResult(folder, 1, { hasPassed: false, seconds: 500 });
    saveResult(folder, 1, { hasPassed: true, seconds: 100.2 });
    saveResult(folder, 2, { hasPassed: false, seconds: 30.4 });

    expect([1, 2, 3].map((shard) => resultOf(folder, shard).hasPassed)).toEqual([true, false, false]);
    expect(totalTime(folder, [1, 2, 3])).toBe('2 min 11 s');
  });
});
