/* The table of faults (fault-table.ts) behind one Caddy. */

import { describe } from 'vitest';
import { testServingMachine, useSite } from './fault-table.ts';
import { canRunSites } from './site.ts';

describe.runIf(canRunSites())('the serving machine behind one Caddy', () => {
  testServingMachine(useSite('caddy'));
});
