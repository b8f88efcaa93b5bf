import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Returns the `usr` folder of the Debian package that has this program, or null if it is not on the PATH.
 * That is `/usr` for an installed package, and another folder for one that `.ci/install-tools` extracted.
 */
export function usrFolderOf(program: string): string | null {
  const { status, stdout } = spawnSync('which', [program], { encoding: 'utf8' });
  return status === 0 ? join(realpathSync(stdout.trim()), '../..') : null;
}
