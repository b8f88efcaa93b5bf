/*
 * Runs the Debian package's `postrm purge` in a mount namespace. Empty file systems hide the machine's /etc,
 * /var and /run there, so the script touches none of its files.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

const POSTRM = readFileSync(join(import.meta.dirname, '../../deploy/debian/postrm'), 'utf8');
const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0;

/** Its arguments are the script and the folders that have their own disk. It prints the remaining files. */
const PURGE = `
  set -e
  for folder in /etc /var /run; do mount --no-mtab -t tmpfs none $folder; done
  postrm=$1; shift
  for folder; do mkdir -p $folder; mount --no-mtab -t tmpfs none $folder; done

  wants=/etc/systemd/system/multi-user.target.wants
  mkdir -p /etc/conclave /var/lib/conclave/n1/files /var/backups/conclave $wants
  touch /etc/conclave/cluster.secret.json /var/lib/conclave/n1/files/a /var/lib/conclave/n1/.lock
  touch /var/backups/conclave/a.backup
  ln -s /lib/systemd/system/conclave@.service $wants/conclave@n1.service

  for attempt in 1 2; do sh -c "$postrm" postrm purge > /dev/null; done
  find /etc /var ! -type d`;

describe.skipIf(!canMount)('purging the Debian package', () => {
  it.for(
    [[], ['/var/lib/conclave'], ['/var/lib/conclave/n1', '/etc/conclave']].map((mounts) => ({ mounts })),
  )('succeeds and leaves only the backups, with disks at $mounts', ({ mounts }) => {
    const args = ['--mount', '--propagation', 'private', 'sh', '-c', PURGE, 'sh', POSTRM, ...mounts];
    expect(spawnSync('unshare', args, { encoding: 'utf8' })).toMatchObject({
      status: 0,
      stdout: '/var/backups/conclave/a.backup\n',
      stderr: '',
    });
  });
});
