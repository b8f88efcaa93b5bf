import { lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

/** The position of the mount point in a line of /proc/self/mountinfo. */
const MOUNT_POINT_FIELD = 4;

/** Whether something is mounted at this folder, so that it cannot be renamed. False if that is unknown. */
export function isMountPoint(path: string): boolean {
  try {
    // A symbolic link can be renamed, wherever it leads.
    const folder = lstatSync(path);
    if (!folder.isDirectory()) return false;
    if (process.platform !== 'linux') return folder.dev !== statSync(dirname(path)).dev;

    // On Linux, the device number proves nothing. A bind mount can share its parent's number, and a Btrfs
    // subvolume has its own without being mounted.
    const realPath = realpathSync(path);
    return readFileSync('/proc/self/mountinfo', 'utf8')
      .split('\n')
      .some((line) => unescapeOctal(line.split(' ')[MOUNT_POINT_FIELD] ?? '') === realPath);
  } catch {
    return false;
  }
}

/** The kernel writes a space as `\040`, for example. */
const unescapeOctal = (text: string): string =>
  text.replaceAll(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));
