import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BIN } from './command.ts';

/** Writes a program into the folder that runs Conclave with `Date.now` ahead by so much. Returns its path. */
export function programWithClock(folder: string, aheadMs: number): string {
  const program = join(folder, `clock${aheadMs}.mjs`);
  const source = [
    'const { now } = Date;',
    `Date.now = () => now() + ${aheadMs};`,
    `await import('${pathToFileURL(BIN).href}');`,
  ];
  writeFileSync(program, source.join('\n'));
  return program;
}
