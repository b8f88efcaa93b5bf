/* `unitIn` reads the text of /proc/self/cgroup to find the systemd unit that the node runs in. */

import { expect, it } from 'vitest';
import { unitIn } from '../../../src/node/monitoring/process-and-disk.ts';

it.each<[string, string, string | null]>([
  [
    'an instance of a unit',
    '0::/system.slice/system-conclave.slice/conclave@n1.service\n',
    'conclave@n1.service',
  ],
  ['cgroup v1', '3:cpu:/\n1:name=systemd:/system.slice/chat@oslo.service\n', 'chat@oslo.service'],
  ['a unit that is not a template', '0::/system.slice/chat.service\n', null],
  ['a terminal', '0::/user.slice/user-1000.slice/user@1000.service/app.slice/app-term-42.scope\n', null],
  ['a container', '0::/\n', null],
])('unitIn returns the systemd template instance, or null, for %s', (_, cgroup, unit) => {
  expect(unitIn(cgroup)).toBe(unit);
});
