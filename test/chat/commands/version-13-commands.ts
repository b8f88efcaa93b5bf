/* The rows of released-commands.ts that version 13 of the rules added. Never change them. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import { CHECKED } from './first-commands.ts';

export const VERSION_13_COMMANDS: readonly (readonly [CommandBody, string])[] = [
  [{ kind: 'verified', proof: CHECKED }, '76 02ac0202'],
  [{ kind: 'alarm', fault: 'down', node: 'n2', verdict: 'faulty', text: 'hi' }, '77 00026e3200026869'],
  [{ kind: 'alarm', fault: 'disk', node: 'n2', verdict: 'well', text: 'hi' }, '77 01026e3201026869'],
  [{ kind: 'alarm', fault: 'backup', node: 'n2', verdict: 'removed', text: 'hi' }, '77 02026e3203026869'],
  [{ kind: 'alarm', fault: 'renewal', node: '', verdict: 'unknown', text: '' }, '77 03000200'],
  [{ kind: 'alarm-message', account: accountIndex(300) }, '78 ac02'],
  [{ kind: 'alarm-emailed', account: accountIndex(42), number: 300 }, '79 2aac02'],
];
