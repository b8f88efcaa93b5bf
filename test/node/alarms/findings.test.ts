/* What a node reports as a fault of its own. */

import { expect, it } from 'vitest';
import { MIB } from '../../../src/base/units.ts';
import { healthOf } from '../../../src/node/alarms/findings.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { HEALTHY } from './watched-chat.ts';

const time = '2027-01-08T12:00:00.000Z';
const USUAL = { node: 'n1', time, isDateSettled: true, wrongClocks: [], disk: null, nightlyBackup: null };

const free = (megabytes: number) => ({ disk: { freeBytes: megabytes * MIB } });
const backup = (fields: object) => ({
  nightlyBackup: { at: time, outcome: 'saved', folder: '/b', ...fields },
});
const oldBackup = backup({ at: '2027-01-06T11:00:00.000Z' });
const fault = (words: string) => ({ detail: expect.stringContaining(words) });

it.each<[string, object, object]>([
  ['enough space and a saved backup', { ...free(1_280), ...backup({}) }, {}],
  ['less space than twice the reserve', free(1_023), { disk: fault('only 1023 MB free') }],
  ['barely more space than that', free(1_024), { disk: 'unknown' }],
  ['a failed write', { diskFull: true, ready: false }, { disk: fault('stores no messages') }],
  ['a hung disk', { diskStalled: true }, { down: fault('disk hangs'), disk: 'unknown' }],
  ['a node that is not ready', { ready: false }, { down: fault('not ready: recovering.') }],
  ['a failed backup', backup({ outcome: 'failed' }), { backup: fault('journalctl') }],
  ['a killed backup', backup({ outcome: 'failed', wasKilled: true }), { backup: fault('killed') }],
  ['a backup without space', backup({ outcome: 'no-space' }), { backup: fault('too little space') }],
  ['a backup without a folder', backup({ outcome: 'no-folder' }), { backup: fault('/b is missing') }],
  ['a backup that no longer runs', oldBackup, { backup: fault('for two days') }],
  ...[['n1'], ['n2'], ['n1', 'n2'], ['n2', 'n1'], ['n2', 'n3']].map((nodes): [string, object, object] => [
    `an old backup while the clocks of ${nodes.join()} are wrong`,
    { ...oldBackup, wrongClocks: nodes.map((node) => ({ node })) },
    { backup: nodes.includes('n1') ? 'unknown' : fault('for two days') },
  ]),
  ['an old backup under an unsettled date', { ...oldBackup, isDateSettled: false }, { backup: 'unknown' }],
  ['a failed renewal', { renewalFailure: 'Port 80\r\nis closed' }, { renewal: fault('Port 80 is closed.') }],
])('healthOf judges %s', (_title, fields, faults) => {
  const status = { ...USUAL, ...fields } as unknown as NodeStatus;
  const readiness = { ready: !('ready' in fields), why: 'recovering' };
  expect(healthOf(status, readiness)).toEqual({ ...HEALTHY, ...faults });
});
