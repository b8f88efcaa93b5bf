/* The table of faults (fault-table.ts) with nginx and keepalived on each machine. */

import { describe } from 'vitest';
import { testServingMachine, useSite } from './fault-table.ts';
import { canRunSites } from './site.ts';

describe.runIf(canRunSites())('the serving machine with nginx and keepalived on each machine', () => {
  testServingMachine(useSite('keepalived'));
});
