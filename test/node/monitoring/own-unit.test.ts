import { expect, it } from 'vitest';
import { unitIn } from '../../../src/node/monitoring/process-and-disk.ts';

it.each<[string, string, string | null]>([
  [
    'an instance of a unit',
    '0::/system.slice/system-conclave.slice/conclave@n1.service\n',
    'conclave@n1.service',
  ],
  [
    'the first version of control groups',
    '3:cpu:/\n1:name=systemd:/system.slice/chat@oslo.service\n',
    'chat@oslo.service',
  ],
  ['a unit of its own name', '0::/system.slice/chat.service\n', null],
  ['a terminal', '0::/user.slice/user-1000.slice/user@1000.service/app.slice/app-term-42.scope\n', null],
  ['a container', '0::/\n', null],
])('a process knows its unit: %s', (_, cgroup, unit) => {
  expect(unitIn(cgroup)).toBe(unit);
});
