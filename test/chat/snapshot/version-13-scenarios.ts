/*
 * The scenarios of `golden-version-13.test.ts`. Their last states have every record and field that version 13
 * added. `found` creates a room, `talk` a group conversation, and `vouch` is a single sign-on.
 */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { Finding } from '../../../src/chat/state/alarms.ts';
import { checkedLogin, create, deleteAccount, send } from '../harness.ts';
import { NODE } from './golden-scenario.ts';
import { start } from './version-12-scenarios.ts';

const KEY = 'f'.repeat(32);
const ANN = accountIndex(1);
const INVITATION = { kind: 'invite', key: KEY, uses: 9, forMs: DAY_MS, note: '' } as const;

const unchanged = (machine: ChatMachine) => machine;

export function playAccounts(beforeStep = unchanged) {
  const { chat, ann, bob, eve, passwordOf, steps, step, operate } = start(beforeStep, 13);

  // After an hour, eve must repeat her password to delete her account. ann's repetition stays stored.
  chat.advanceTime(HOUR_MS);
  step(eve, deleteAccount('eve123'));
  step(eve, { kind: 'verified', proof: passwordOf('eve').proof });
  step(eve, deleteAccount('eve123'));
  step(ann, { kind: 'verified', proof: passwordOf('ann').proof });

  // Her name is reserved, and so is that of an empty room that bob leaves.
  const den = { kind: 'found', room: '#den', entry: 'open', shows: 'all' } as const;
  step(chat.connect(), create('eve', 'hash'));
  step(bob, den);
  step(bob, { kind: 'leave', room: '#den' });
  step(ann, den);

  // A ban revokes the invitation with which the user signed up. Their client remembers why it is logged out.
  operate(INVITATION);
  const gus = { ...chat.connectClient('phone'), nextRequest: 1 };
  step(gus, { kind: 'register', invitation: KEY, name: 'gus', passwordHash: 'hash' });
  operate({ kind: 'ban', name: 'gus', note: '' });
  step(chat.connect(), { kind: 'register', invitation: KEY, name: 'gus2', passwordHash: 'hash' });

  // Without a claim, single sign-on creates no account.
  const provider = { client: 'chat', secret: 's', name: '', only: '', days: 30, mail: 'verified' } as const;
  operate({ kind: 'login', login: 'on', issuer: 'https://i.test', ...provider });
  step(chat.connect(), { kind: 'vouch', company: 'c1', name: 'uli', mail: 'u@m.test', displayName: '' });

  return { machine: chat.machine, steps };
}

export function playRooms(beforeStep = unchanged) {
  const { chat, ann, bob, steps, step, operate } = start(beforeStep, 13);

  // A webhook that is deleted in its first room remembers that room.
  chat.do(bob, { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
  for (const room of ['#ops', '#den']) step(bob, { kind: 'hook', room, name: 'ci', key: KEY });
  step(bob, { kind: 'unhook', room: '#ops', name: 'ci' });

  // The guests ann and eve can write to each other while both are in #ops. It can't be a welcome room.
  operate({ kind: 'registration', registration: 'invited' });
  for (const name of ['ann', 'eve']) operate({ kind: 'make-guest', name });
  chat.do(ann, checkedLogin(chat, 'ann123', true));
  operate({ kind: 'welcome', rooms: '#ops' });
  step(ann, send('eve', 'hi'));
  step(bob, { kind: 'remove', room: '#ops', name: 'eve' });
  step(ann, send('eve', 'hi'));

  // A welcome room admits no guest.
  operate({ kind: 'welcome', rooms: '#den' });
  step(bob, { kind: 'add', room: '#den', name: 'eve' });

  // #ops outlasts its last member, although this chat deletes its oldest data when it is full.
  chat.do(ann, send('#ops', 'hi'));
  for (const user of [ann, bob]) step(user, { kind: 'leave', room: '#ops' });

  return { machine: chat.machine, steps };
}

export function playAlarms(beforeStep = unchanged) {
  const { chat, steps, step, operate } = start(beforeStep, 13);
  const find = (fault: Finding['fault'], verdict: Finding['verdict']) =>
    step(NODE, { kind: 'alarm', fault, node: 'n2', verdict, text: `${fault} ${verdict}` });

  operate({ kind: 'grant-admin', name: 'ann' });
  operate({ kind: 'address', name: 'ann', mail: 'a@m.test' });
  operate({ kind: 'mail', mail: 'on', server: 'smtp://m.test', from: 'c@m.test', user: '', password: '' });

  // A disk's alarm is raised at once. The first step of its message creates the sender.
  find('disk', 'faulty');
  for (let n = 0; n < 3; n += 1) step(NODE, { kind: 'alarm-message', account: ANN });
  step(NODE, { kind: 'alarm-emailed', account: ANN, number: chat.machine.people().alarms.emails[0]!.number });

  // That of a node takes ten minutes, and outlasts the first minute after its return.
  for (let minute = 0; minute <= 12; minute += 1) {
    find('down', minute <= 10 ? 'faulty' : 'well');
    chat.advanceTime(MINUTE_MS);
  }
  find('disk', 'removed');

  return { machine: chat.machine, steps };
}

export function playSwitch(beforeStep = unchanged) {
  const { chat, steps, step, operate } = start(beforeStep, 12, { clientsPerAccount: 8 });

  // The switch raises the limit of clients, erases `fileAccess`, and revokes a banned user's invitation.
  operate({ kind: 'settings', values: [{ name: 'fileAccess', value: '"link"' }] });
  operate(INVITATION);
  step(chat.connect(), { kind: 'register', invitation: KEY, name: 'gus', passwordHash: 'hash' });
  operate({ kind: 'ban', name: 'gus', note: '' });
  chat.machine.behaviourChanged(13);
  step(chat.connect(), { kind: 'register', invitation: KEY, name: 'gus2', passwordHash: 'hash' });
  step(chat.connect(), checkedLogin(chat, 'ann123', true));

  return { machine: chat.machine, steps };
}
