/*
 * Golden results, state hashes and snapshot items for version 7 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 *
 * The scenario stores every record and field that version 7 added (docs/reference/stored-formats.md).
 * `found` creates a room, and `hook` a webhook.
 */

import { describe, expect, it } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { accountIndex, conversationIndex } from '../../../src/chat/ids.ts';
import { Chat, n1, send } from '../harness.ts';
import { NODE, itemsOf, recorderOf, snapshotDigestOf } from './golden-scenario.ts';
import { copyOf } from './snapshot-helpers.ts';

const KEY = '0123456789abcdef0123456789abcdef';
const START_MS = 1_700_000_000_000;
/** The account indexes of ann and of the webhook's bot, which is created after the five users. */
const [ANN, BOT] = [accountIndex(1), accountIndex(6)];
const DEN = conversationIndex(2);

/** Each recorded command, its result, and the state hash after it. `ordered:N` is an operator's success. */
const STEPS: readonly string[] = [
  'administer refused:not-an-administrator 3ab433f351b49b7f',
  'grant-admin ordered:0 9061ff2da8380395',
  'administer admin-invite b6becafa7992b8ff',
  'invite invited bb48bc85f3f953ea',
  'administer admin-ban 02965690b4e9109a',
  'administer admin-unban d92829b9a0617445',
  'join refused:no-room d92829b9a0617445',
  'login logged-in 2317d750a8e526eb',
  'invite invited f0ef902a456f57e0',
  'join joined b42e17aa7e6e3e7a',
  'remove removed a718bbbf0668b75c',
  'invite invited 0a70ae3741113142',
  'join joined a4251bc391edaa8c',
  'owner ordered:0 66578b9bb489a1f5',
  'owner ordered:0 238a51b909bb3244',
  'administer admin-ban 61b22a5934748690',
  'require-sso ordered:0 b1be87615528c526',
  'file refused:no-upload b1be87615528c526',
  'file said df03472ab8986efc',
  'erase deleted 1c4dd12c1e19f727',
  'file refused:file-sent 1c4dd12c1e19f727',
  'hook hook-made f1918bf944ade63d',
  'hook hook-made a1859ca0e72173a8',
  'post noticed 2d50c1ddfded8fcd',
  'post noticed 91317926021fd260',
  'pin pinned b6e1c26c2ae5bdee',
  'delete-messages ordered:1 c6df8eaf46e8995c',
  'delete-before ordered:1 0eb7fa1342e6b889',
  'trim noted 3820286e96b948ff',
];

/** The snapshot items that have the new records and fields, in hexadecimal, each after its code. */
const ITEMS: readonly string[] = [
  '1 0907c801c80164080880088094ebdc0306f001001033383230323836653936623934386666',
  '14 e807d00ff403e807a09c01ed020119000000f6fa91ffbc310201030105a001',
  '20 01000101',
  '20 04000b0b',
  '20 06001010',
  '20 01000202',
  '20 06001111',
  '20 02000303',
  '20 04010202',
  '20 0301020203010401',
  '23 01030300001101',
  '23 0204eca499ffbc3100001301',
  '23 0305050000',
  '23 0406060001001201',
  '23 0507070000',
  '23 06faa499ffbc310000000501',
  '25 01e6a499ffbc3104726f6f741603616e6e00',
  '25 02e7a499ffbc3103616e6e0801310268690201',
  '25 03e9a499ffbc3103616e6e0303626f62047370616d0201',
  '25 04eaa499ffbc3103616e6e0403626f62000201',
  '25 05f2a499ffbc3104726f6f74180364616e052368616c6c',
  '25 06f3a499ffbc3104726f6f741803616e6e052368616c6c',
  '25 07f4a499ffbc3103616e6e030364616e000201',
  '25 08f5a499ffbc3104726f6f7419036f666600',
  '25 09ffa499ffbc3104726f6f741a18323032332d31312d31345432323a31333a35302e3030305a0931206d657373616765',
  '37 060211fda499ffbc31',
  '36 010101aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaffd403',
  '36 060201bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb85d50301cccccccccccccccccccccccccccccccc85d503',
];
/** The head, conversation scalars, memberships, persons, audit entries, spent IDs and webhook rooms. */
const ITEM_CODES = [1, 14, 20, 23, 25, 36, 37];
/** The SHA-256 digest of the whole snapshot. */
const SNAPSHOT_DIGEST = '9e39afec71c8af5d5cb693ae14ad96092ec40ac06d3d86323a19b38980364fee';

/** A file whose ID repeats one hexadecimal digit. */
const fileOf = (digit: string) => ({
  id: digit.repeat(32),
  name: 'a.txt',
  type: 'text/plain',
  bytes: 1,
  checksum: 'ff',
});

/** Plays the scenario. `beforeStep` may replace the machine with an equal one. */
function play(beforeStep = (machine: ChatMachine): ChatMachine => machine) {
  const chat = new Chat({ storedMessages: 200, mailboxMessages: 200 }, { version: 7 });
  const { steps, step, operate, lastMessage } = recorderOf(chat, beforeStep);

  // These commands prepare the chat, and are not recorded.
  const ann = chat.createUser('ann', n1, 'a hash');
  const [bob, cleo, dan] = [chat.createUser('bob'), chat.createUser('cleo'), chat.createUser('dan')];
  const eve = chat.createUser('eve');
  chat.do(NODE, { kind: 'clock', wallTimeMs: START_MS });
  chat.do(ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  chat.do(ann, { kind: 'found', room: '#den', entry: 'invited', shows: 'all' });
  chat.do(bob, { kind: 'found', room: '#loft', entry: 'invited', shows: 'all' });
  chat.do(ann, send('#hall', 'an old message'));
  const oldMessage = lastMessage();
  chat.advanceTime(60_000);

  // Administrators, and the invitations of a banned user.
  step(ann, { kind: 'administer', action: { kind: 'ban', name: 'bob', note: '' } });
  operate({ kind: 'grant-admin', name: 'ann' });
  step(ann, { kind: 'administer', action: { kind: 'invite', key: KEY, uses: 9, forMs: 9, note: 'hi' } });
  step(bob, { kind: 'invite', room: '#loft', name: 'dan' });
  step(ann, { kind: 'administer', action: { kind: 'ban', name: 'bob', note: 'spam' } });
  step(ann, { kind: 'administer', action: { kind: 'unban', name: 'bob' } });
  step(dan, { kind: 'join', room: '#loft' });
  const bobAgain = chat.connect();
  step(bobAgain, { kind: 'login', id: 'bob123', proof: { kind: 'none' } });
  step(bobAgain, { kind: 'invite', room: '#loft', name: 'cleo' });
  step(cleo, { kind: 'join', room: '#loft' });
  step(bobAgain, { kind: 'remove', room: '#loft', name: 'cleo' });
  step(bobAgain, { kind: 'invite', room: '#loft', name: 'cleo' });
  step(dan, { kind: 'join', room: '#hall' });
  operate({ kind: 'owner', room: '#hall', name: 'dan' });
  operate({ kind: 'owner', room: '#hall', name: 'ann' });
  step(ann, { kind: 'administer', action: { kind: 'ban', name: 'dan', note: '' } });
  operate({ kind: 'require-sso', required: 'off' });

  // Upload tickets, and a webhook with two rooms.
  const ticket = { account: ANN, clusterMs: chat.nowMs };
  step(ann, { kind: 'file', to: '#den', text: 'a file', file: fileOf('a') });
  step(ann, { kind: 'file', to: '#den', text: 'a file', file: fileOf('a'), ticket });
  step(ann, { kind: 'erase', message: lastMessage() });
  step(ann, { kind: 'file', to: '#den', text: 'a file', file: fileOf('a'), ticket });
  for (const room of ['#hall', '#den']) step(ann, { kind: 'hook', room, name: 'ci', key: KEY });
  step(NODE, { kind: 'post', key: KEY, text: 'a build', roomIndex: DEN });
  step(NODE, {
    kind: 'post',
    key: KEY,
    text: '',
    roomIndex: DEN,
    thread: { message: lastMessage(), isBroadcast: false },
    parts: ['b', 'c'].map((digit) => ({ text: digit, file: fileOf(digit) })),
    ticket: { ...ticket, account: BOT },
  });
  step(ann, { kind: 'pin', message: lastMessage() });

  // Deletion by date, and a flood.
  const beforeMs = START_MS + 30_000;
  operate({ kind: 'delete-messages', beforeMs, found: 1 });
  step(NODE, { kind: 'delete-before', beforeMs, messages: [oldMessage, lastMessage()], mail: [] });
  for (let number = 0; number < 20; number += 1) {
    chat.do(eve, { kind: 'found', room: `#flood${number}`, entry: 'open', shows: 'all' });
    for (let line = 0; line < 10; line += 1) chat.do(eve, send(`#flood${number}`, 'x'));
  }
  step(NODE, { kind: 'trim' });

  return { machine: chat.machine, steps };
}

describe('version 7 of the rules', () => {
  it('keeps its released results and state hashes', () => {
    const { machine, steps } = play();
    expect(steps).toEqual(STEPS);
    expect(machine.recomputeHash()).toBe(machine.stateHash());
  });

  it('gives the same ones on a node that restores a snapshot before each command', () => {
    expect(play((machine) => copyOf(machine)).steps).toEqual(STEPS);
  });

  it('keeps its released snapshot bytes', () => {
    const { machine } = play();
    // The flooder's memberships (item 20, account 5) have no new field.
    expect(itemsOf(machine, ITEM_CODES).filter((item) => !item.startsWith('20 05'))).toEqual(ITEMS);
    expect(snapshotDigestOf(machine)).toBe(SNAPSHOT_DIGEST);
  });
});
