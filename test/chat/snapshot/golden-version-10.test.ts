/*
 * Golden results, state hashes and snapshot items for version 10 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 *
 * The scenario uses every rule that version 10 added. `found` creates a room.
 */

import { describe } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { clientKey } from '../../../src/chat/ids.ts';
import { MAX_AUDIT_ENTRIES } from '../../../src/chat/state/people.ts';
import { Chat, checkedLogin, n1, send } from '../harness.ts';
import { NODE, itKeepsItsGolden, recorderOf, type Golden } from './golden-scenario.ts';

const GOLDEN: Golden = {
  steps: [
    'sign-out clients-signed-out ec94dd79035818ee',
    'sign-out others-signed-out edd12e561da03682',
    'when-full noted f0e13d345d166f36',
    'delete ordered:0 4d10f05a0f34a49d',
    'trim noted f25f065ba7d344c9',
    'backup ordered:1001 addcb48e1ce28fb0',
    'settings ordered:1 0edc60835ef66444',
  ],
  // The head, clients, and rooms.
  itemCodes: [1, 5, 19],
  items: [
    '1 0c0a64e80764080880088094ebdc030206031030656463363038333565663636343434',
    '19 0105236f70656e000102000e8ed095ffbc31',
    '5 01aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa0101000601',
    '5 01cccccccccccccccccccccccccccccccc0101010003',
    '5 01bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb0101000602',
  ],
  digest: '2f8428b7604a548d78155af90ff555819c57bdd6c0207ccb3e006e12ffd6d302',
};

/** `beforeStep` may replace the machine with an equal one. */
function play(beforeStep = (machine: ChatMachine) => machine) {
  const chat = new Chat({}, { version: 10 });
  const { steps, step, operate } = recorderOf(chat, beforeStep);
  const [ann, eve] = [chat.createUser('ann', n1, 'a hash'), chat.createUser('eve')];
  chat.do(NODE, { kind: 'clock', wallTimeMs: 1_700_000_000_000 });

  // Of three devices, one is signed out by its ID, one with all others, and one is spared.
  const [laptop, phone, tab] = ['a', 'b', 'c'].map((digit) => clientKey(digit.repeat(32)));
  for (const client of [laptop!, phone!, tab!]) {
    const connection = chat.connect();
    chat.do(connection, { kind: 'hello-device', client, floor: 1 });
    chat.doNumbered(connection, 1, checkedLogin(chat, 'ann123', true));
  }
  step(chat.connect(), { kind: 'sign-out', whom: 'clients', clients: [laptop!] });
  step(ann, { kind: 'sign-out', whom: 'others', clients: [tab!] });

  // Deleting eve keeps her open room, but not her private one.
  step(NODE, { kind: 'when-full', mode: 'refuse' });
  for (const entry of ['open', 'invited'] as const) {
    chat.do(eve, { kind: 'found', room: `#${entry}`, entry, shows: 'all' });
    chat.do(eve, send(`#${entry}`, 'notes'));
  }
  operate({ kind: 'delete', name: 'eve' });
  step(NODE, { kind: 'trim' });

  // The last backup displaces the first, and not the entry of the deletion. It is stored as an invitation.
  const command = { kind: 'invite', key: 'd'.repeat(32), uses: 0, forMs: 0, note: '' } as const;
  const backup = { kind: 'operate', operator: 'root, backup', command } as const;
  for (let n = 0; n < MAX_AUDIT_ENTRIES; n += 1) chat.do(NODE, backup);
  step(NODE, backup, 'backup');

  operate({ kind: 'settings', values: [{ name: 'fileAccess', value: '"login"' }] });

  return { machine: chat.machine, steps };
}

describe('version 10 of the rules', () => {
  itKeepsItsGolden(play, GOLDEN);
});
