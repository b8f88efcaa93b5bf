/*
 * Turns this process into the host of several machines. Import it before the product, whose libraries may
 * keep references to the functions that it replaces.
 */

import { syncBuiltinESMExports } from 'node:module';
import { installChance } from './chance.ts';
import { installClock } from './clock.ts';
import { installDisks } from './disks.ts';
import { installNetwork } from './network.ts';
import { installOutput } from './output.ts';
import { installPrograms } from './programs.ts';
import { installThreadPool } from './thread-pool.ts';

installOutput();
installChance();
installClock();
installDisks();
installNetwork();
installPrograms();
installThreadPool();
syncBuiltinESMExports();
