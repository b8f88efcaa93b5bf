/* The table of faults (fault-table.ts) without a proxy. */

import { describe } from 'vitest';
import { testServingMachine, useSite } from './fault-table.ts';
import { canRunSites } from './site.ts';

describe.runIf(canRunSites())('the serving machine without a proxy', () => {
  testServingMachine(useSite('no proxy'));
});
