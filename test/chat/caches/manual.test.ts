import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { HEAP_MB, MEMORY_MB } from './metered-chat.ts';

describe('docs/reference/limits.md', () => {
  it('lists as its smallest heap and memoryMB the ones that the deep run fills', () => {
    const manual = readFileSync(new URL('../../../docs/reference/limits.md', import.meta.url), 'utf8');
    expect(/^\| (\d+) MB +\| +(\d+) \|/m.exec(manual)?.slice(1).map(Number)).toEqual([HEAP_MB, MEMORY_MB]);
  });
});
