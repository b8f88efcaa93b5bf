/*
 * During a restore, the configuration file can override settings that the backup contains. `describeReplaced`
 * reports them, given the replaced settings, the configuration and the command-line options.
 */

import { describe, expect, it } from 'vitest';
import { describeReplaced } from '../../../src/cli/admin/restore.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';

const NODE = { id: 'n1', peer: '127.0.0.1:7001', client: '127.0.0.1:6666', http: '127.0.0.1:8001' };
const config = resolveConfig(
  JSON.stringify({ nodes: [NODE], dataDir: '/x/my data', secretFile: 's.json' }),
  '/x/new.json',
);

describe('restore report of replaced settings', () => {
  it('is empty if the configuration file replaced no setting of the backup', () => {
    expect(describeReplaced([], config, {})).toEqual([]);
  });

  it('lists replaced values, and a quoted command to revert those of nodes that still exist', () => {
    const replaced = [
      { name: 'publicUrl', before: '', after: 'https://chat.example' },
      { name: 'n1.publicUrl', before: 'http://[::1]:8001', after: '' },
      { name: 'n4.publicUrl', before: 'https://n4.example', after: '' },
    ];
    expect(describeReplaced(replaced, config, { data: '/x/my data' })).toEqual([
      '/x/new.json has replaced these settings of the backup:',
      '  publicUrl is now https://chat.example (backup: not set)',
      '  n1.publicUrl is now not set (backup: http://[::1]:8001)',
      '  n4.publicUrl is now not set (backup: https://n4.example)',
      "To get the backup's values back, run this once all nodes have started:",
      "  npx --no conclave settings publicUrl= 'n1.publicUrl=http://[::1]:8001' --config /x/new.json --data '/x/my data'",
      'Skip that in a rehearsal, or its page can connect to the real chat.',
    ]);
  });
});
