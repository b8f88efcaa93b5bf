/* The table of faults (fault-table.ts) with the nodes' own HTTPS and floating address. */

import { describe } from 'vitest';
import { testServingMachine, useSite } from './fault-table.ts';
import { canRunSites } from './site.ts';

describe.runIf(canRunSites())('the serving machine with built-in HTTPS', () => {
  testServingMachine(useSite('built-in'));
});
