/* The table of faults (fault-table.ts) behind one HAProxy. */

import { describe } from 'vitest';
import { testServingMachine, useSite } from './fault-table.ts';
import { canRunSites } from './site.ts';

describe.runIf(canRunSites())('the serving machine behind one HAProxy', () => {
  testServingMachine(useSite('haproxy'));
});
