/*
 * Golden results, state hashes and snapshot items for version 9 of the rules. Never change these values,
 * because released nodes would decide otherwise, compute another hash, or be unable to read a snapshot.
 *
 * The scenarios store every record and field that version 9 added. `found` creates a room, `hook` a webhook,
 * `erase` deletes a message, and `vouch` is a single sign-on.
 */

import { describe } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { accountIndex, conversationIndex } from '../../../src/chat/ids.ts';
import { Chat, n1, send } from '../harness.ts';
import { NODE, itKeepsItsGolden, recorderOf, type Golden } from './golden-scenario.ts';

const START_MS = 1_700_000_000_000;
/** The `beforeStep` that never replaces the machine. */
const ON_ONE_MACHINE = (machine: ChatMachine): ChatMachine => machine;

const ROOMS: Golden = {
  steps: [
    'when-full noted 912fbf06a9afc347',
    'leave left 8e5ad4bbb8b9a09b',
    'leave left 48d340878f2f41c4',
    'leave left 7b041db6ba64559c',
    'restore-room ordered:0 e4e1f9d5fe4035d6',
    'delete-room ordered:0 0745f8ba7ee23b5c',
    'delete-room refused:no-abandoned-room 0745f8ba7ee23b5c',
    'react reacted d0d9f678fb37b63b',
    'send said 980f2437a8861e83',
    'purge ordered:0 40e04b7e87c7dc62',
    'purge-step ordered:1 9c93f7d3a840c607',
    'purge-step ordered:0 74774b67b69a275b',
    'purge-step ordered:0 6b23def67ab0687b',
    'send said f03a545737d8f8a1',
    'send sent 57d2652d564482d2',
    'send said 2abb4f7aa01d4fb3',
    'send sent 2c3fda235ee5dc58',
    'hook ordered:0 a41225e696e2299f',
    'hook hook-made 4379e4a10741b032',
    'post noticed 7e7f1bcaacc4c5d4',
    'edit-post edited 7e7f1bcaacc4c5d4',
    'ban ordered:0 ed5f0a13c6e6b981',
    'edit-post refused:no-message ed5f0a13c6e6b981',
    'post noticed d7a31f0f135bc9b9',
  ],
  // The head, direct conversations, rooms, audit entries, and webhooks.
  itemCodes: [1, 18, 19, 25, 29],
  items: [
    '1 0b0964e80764080880088094ebdc03061e001064376133316630663133356263396239',
    '19 0105236b657074000101000e86d095ffbc31',
    '19 02042364656e010101000d01190f01',
    '18 050103616e6e000203626f620007011a',
    '25 0191d095ffbc3104726f6f741c042364656e03616e6e',
    '25 0292d095ffbc3104726f6f741d05236a756e6b086e756d6265722033',
    '25 039ad095ffbc3104726f6f741e0365766500',
    '25 0482d095ffbc3104726f6f740c042364656e0463726f6e',
    '25 0586d095ffbc3104726f6f740303616e6e00',
    '29 050201cccccccccccccccccccccccccccccccc0004726f6f7482d095ffbc3100000402',
    '29 060201bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb0103616e6e83d095ffbc3188d095ffbc31fa0f021e03010402',
  ],
  digest: 'b349846bb080b8ca5b8a986e1d9ac373748f5a507b97d70a05b149545eb855e5',
};

const ACCOUNTS: Golden = {
  steps: [
    'mail ordered:0 7078fbad940caa05',
    'invite ordered:1 f934e15009afbdcf',
    'invite ordered:2 239d386d59fc6a8e',
    'register created 1b302380fea49ab8',
    'grant-admin ordered:0 b9b8b67bf9034c3b',
    'administer admin-invite f91171959f1a288b',
    'address ordered:0 94464d523eb6513a',
    'register refused:no-invitation 94464d523eb6513a',
    'ban ordered:0 98ff9ec90ec2d5e3',
    'delete ordered:0 9c1fb90fe86a3c8c',
    'login ordered:0 80d8c2fb3c6efea1',
    'vouch created 081e19f756da94b3',
    'vouch created 1abf09539eabe127',
    'vouch created cd292d6ab45ee877',
    'unlink-sso ordered:1 a1f22b41da42f9d7',
    'vouch refused:awaits-link a1f22b41da42f9d7',
    'reset ordered:0 bf257bbda978ba6e',
    'login ordered:0 12ec157981025288',
    'vouch refused:issuer-changed 12ec157981025288',
    'unlink-sso ordered:1 cd1af2fda0d4fd36',
    'vouch logged-in 7b38c596a64cf405',
    'login ordered:0 45869c93e464c83e',
    'renew-secret ordered:0 c8ff47e6251151f7',
  ],
  // People, invitations, audit entries, and settings.
  itemCodes: [23, 24, 25, 31],
  items: [
    '23 01030300001101',
    '23 0384d095ffbc3184d095ffbc310000170218c4a9e19d01',
    '23 048cd095ffbc3195d095ffbc3100000701dddddddddddddddddddddddddddddddd081a090a737565406d2e7465737414011601',
    '23 058dd095ffbc318dd095ffbc3100000701111111111111111111111111111111110812090a736964406d2e7465737415011601',
    '23 068ed095ffbc318ed095ffbc3197b89929001601',
    '24 0101aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa0587b899290006132c61406d2e746573742c62406d2e746573742c07010801',
    '25 0181d095ffbc3104726f6f74120d736d74703a2f2f6d2e7465737400',
    '25 0282d095ffbc3104726f6f7408013100',
    '25 0383d095ffbc3104726f6f7408013200',
    '25 0484d095ffbc3103666179080132000301',
    '25 0585d095ffbc3104726f6f741603616e6e00',
    '25 0686d095ffbc3103616e6e080133000201',
    '25 0787d095ffbc3104726f6f74130365766500',
    '25 0889d095ffbc3104726f6f74030365766500',
    '25 098ad095ffbc3104726f6f74050365766500',
    '25 0a8bd095ffbc3104726f6f74111068747470733a2f2f6f6e652e7465737400',
    '25 0b8fd095ffbc3104726f6f741f0373696400',
    '25 0c91d095ffbc3104726f6f74010373616c0c2d2d7265766f6b652d616c6c',
    '25 0d92d095ffbc3104726f6f74111068747470733a2f2f74776f2e7465737400',
    '25 0e94d095ffbc3104726f6f741f012a00',
    '25 0f96d095ffbc3104726f6f74111268747470733a2f2f74687265652e7465737400',
    '25 1097d095ffbc3104726f6f74201268747470733a2f2f74687265652e7465737400',
    '31 0c6c6f67696e2e736563726574036e6577',
    '31 106c6f67696e2e67656e65726174696f6e0131',
    '31 116c6f67696e2e70617374497373756572732168747470733a2f2f74776f2e746573742068747470733a2f2f6f6e652e74657374',
    '31 0a6c6f67696e2e64617973023330',
    '31 096d61696c2e66726f6d0863406d2e74657374',
    '31 0a6c6f67696e2e6e616d6500',
    '31 126c6f67696e2e666f726d65724973737565721068747470733a2f2f74776f2e74657374',
    '31 046d61696c026f6e',
    '31 096d61696c2e6b696e64046d61696c',
    '31 0c6c6f67696e2e6973737565721268747470733a2f2f74687265652e74657374',
    '31 0a6c6f67696e2e6f6e6c7900',
    '31 0a6c6f67696e2e6b696e64056c6f67696e',
    '31 0a6c6f67696e2e6d61696c087665726966696564',
    '31 096d61696c2e7573657200',
    '31 056c6f67696e026f6e',
    '31 0c6c6f67696e2e636c69656e740463686174',
    '31 0b6d61696c2e7365727665720d736d74703a2f2f6d2e74657374',
    '31 0d6d61696c2e70617373776f726400',
  ],
  digest: '6e74e4f97aefbbf47f8278c055fa6b600c7f8d661ec16d585523ebf71d84310d',
};

const LIMITS: Golden = {
  steps: [
    'when-full noted ec5be4329d8fdb78',
    'send refused:allowance-used b6539d8419534180',
    'send refused:allowance-used 132bbbc0f2982a50',
    'send refused:allowance-used 8badf023ca257fa1',
    'send refused:chat-full 027b6998af12c95f',
    'trim noted 027b6998af12c95f',
    'erase deleted 6735862ce5cd1c87',
  ],
  // The conversation scalars, and charges.
  itemCodes: [14, 41],
  items: [
    '14 e807d00ff403e807a09c01ed020101000000f4cf95ffbc3102010501',
    '41 01040a',
    '41 01030a',
    '41 01020a',
    '41 01010a',
  ],
  digest: 'f0d6983808870f009d72ff971aa619fff33fa89f6005a62fe2a07b946299cb9f',
};

/** Stands for the digest of a code or an identity: one hexadecimal digit, repeated. */
const keyOf = (digit: string): string => digit.repeat(32);
const sendAt = (wallTimeMs: number, to: string) => ({ kind: 'send', to, text: 'hi', wallTimeMs }) as const;

/** Abandoned rooms, purges, webhooks and clocks. `beforeStep` may replace the machine with an equal one. */
function playRooms(beforeStep = ON_ONE_MACHINE) {
  const chat = new Chat({}, { version: 9 });
  const { steps, step, operate, lastMessage } = recorderOf(chat, beforeStep);
  const [ann, bob, eve] = [chat.createUser('ann'), chat.createUser('bob'), chat.createUser('eve')];
  chat.do(NODE, { kind: 'clock', wallTimeMs: START_MS });

  // Rooms 1 to 3 are abandoned. One stays so, one is restored under another name, and one is deleted.
  step(NODE, { kind: 'when-full', mode: 'refuse' });
  for (const room of ['#kept', '#lost', '#junk']) {
    chat.do(ann, { kind: 'found', room, entry: 'open', shows: 'all' });
    chat.do(bob, { kind: 'join', room });
    chat.do(bob, sendAt(START_MS, room));
    chat.do(bob, { kind: 'leave', room });
    step(ann, { kind: 'leave', room });
  }
  operate({ kind: 'restore-room', number: 2, name: 'ann', newName: '#den' });
  operate({ kind: 'delete-room', number: 3 });
  operate({ kind: 'delete-room', number: 2 });

  // A purge of eve's webhook, reaction, message and room.
  chat.do(eve, { kind: 'found', room: '#spam', entry: 'open', shows: 'all' });
  chat.do(eve, { kind: 'hook', room: '#spam', name: 'ad', key: keyOf('a') });
  chat.do(ann, { kind: 'add', room: '#den', name: 'eve' });
  chat.do(ann, sendAt(START_MS, '#den'));
  const reactedTo = lastMessage();
  step(eve, { kind: 'react', message: reactedTo, emoji: '👍' });
  step(eve, sendAt(START_MS, '#den'));
  const purge = { kind: 'purge-step', account: accountIndex(3) } as const;
  operate({ kind: 'purge', name: 'eve', sinceMs: 0, accounts: 1 });
  step(NODE, { ...purge, part: { kind: 'lines', messages: [reactedTo, lastMessage()] } });
  step(NODE, { ...purge, part: { kind: 'webhook', bot: accountIndex(4) } });
  step(NODE, { ...purge, part: { kind: 'room', room: conversationIndex(4) } });

  // The clock is a day ahead, and is then corrected.
  for (const wallTimeMs of [START_MS + DAY_MS, START_MS])
    for (const to of ['#den', 'bob']) step(ann, sendAt(wallTimeMs, to));

  // Strict webhooks, an edit that changes nothing, and one after the creator's ban.
  const key = keyOf('b');
  operate({ kind: 'hook', room: '#den', name: 'cron', key: keyOf('c'), isStrict: true });
  step(ann, { kind: 'hook', room: '#den', name: 'ci', key, isStrict: true });
  step(NODE, { kind: 'post', key, text: 'one' });
  const edit = { kind: 'edit-post', key, message: lastMessage(), moreTexts: [] } as const;
  step(NODE, { ...edit, text: 'one' });
  operate({ kind: 'ban', name: 'ann', note: '' });
  step(NODE, { ...edit, text: 'two' });
  step(NODE, { kind: 'post', key, text: 'three' });

  return { machine: chat.machine, steps };
}

/** Invitations, forgotten details and single sign-on. */
function playAccounts(beforeStep = ON_ONE_MACHINE) {
  const chat = new Chat({}, { version: 9 });
  const { steps, step, operate } = recorderOf(chat, beforeStep);
  const ann = chat.createUser('ann', n1, 'a hash');
  chat.createUser('eve');
  chat.do(NODE, { kind: 'clock', wallTimeMs: START_MS });

  // One invitation stays open, one is used, and one ends when an account gets its address.
  const invite = { kind: 'invite', uses: 1, forMs: DAY_MS, note: '' } as const;
  operate({ kind: 'mail', mail: 'on', server: 'smtp://m.test', from: 'c@m.test', user: '', password: '' });
  operate({ ...invite, key: keyOf('a'), to: 'a@m.test,b@m.test', uses: 5 });
  operate({ ...invite, key: keyOf('b'), to: 'fay@m.test' });
  step(chat.connect(), { kind: 'register', invitation: keyOf('b'), name: 'fay', passwordHash: null });
  operate({ kind: 'grant-admin', name: 'ann' });
  step(ann, { kind: 'administer', action: { ...invite, key: keyOf('c'), to: 'eve@m.test' } });
  operate({ kind: 'address', name: 'eve', mail: 'eve@m.test' });
  step(chat.connect(), { kind: 'register', invitation: keyOf('c'), name: 'gus', passwordHash: null });

  // The audit log forgets eve's address, and the reason for her ban.
  operate({ kind: 'ban', name: 'eve', note: 'spam' });
  operate({ kind: 'delete', name: 'eve' });

  // Three users sign on. sid is then unlinked, and sal is reset.
  const provider = { client: 'chat', secret: 'old', name: '', only: '', mail: 'verified', days: 30 } as const;
  const setUp = (host: string) =>
    operate({ kind: 'login', login: 'on', issuer: `https://${host}`, ...provider });
  const signOn = (name: string, digit: string) =>
    ({ kind: 'vouch', company: keyOf(digit), name, mail: `${name}@m.test`, displayName: '' }) as const;
  setUp('one.test');
  for (const [at, name] of ['sue', 'sid', 'sal'].entries()) step(chat.connect(), signOn(name, `${at}`));
  operate({ kind: 'unlink-sso', name: 'sid', all: false });
  step(chat.connect(), signOn('sid', '1'));
  operate({ kind: 'reset', name: 'sal', passwordHash: 'once', forMs: DAY_MS, revokesAll: true });

  // sue moves to a new issuer, which works once all accounts are unlinked. That issuer is then replaced too.
  const moved = { ...signOn('sue', 'd'), pastIdentities: [keyOf('0')] };
  setUp('two.test');
  step(chat.connect(), moved);
  operate({ kind: 'unlink-sso', name: '', all: true });
  step(chat.connect(), moved);
  setUp('three.test');
  operate({ kind: 'renew-secret', secret: 'new' });

  return { machine: chat.machine, steps };
}

/** Fills a chat that refuses. Its last eighth begins at 280 lines, and each user may take 10 of it. */
function playLimits(beforeStep = ON_ONE_MACHINE) {
  const chat = new Chat({ storedMessages: 320 }, { version: 9 });
  const { steps, step, lastMessage } = recorderOf(chat, beforeStep);
  const [ann, ...others] = [
    chat.createUser('ann'),
    ...['bob', 'cleo', 'dan'].map((it) => chat.createUser(it)),
  ];
  step(NODE, { kind: 'when-full', mode: 'refuse' });
  chat.do(ann, { kind: 'found', room: '#den', entry: 'open', shows: 'all' });
  for (const user of others) chat.do(user, { kind: 'join', room: '#den' });

  for (const user of [...others, ann]) {
    for (let line = 0; line < 300; line += 1) chat.do(user, send('#den', 'x'));
    step(user, send('#den', 'one more'));
  }

  // Trimming removes nothing, and a user can still delete.
  step(NODE, { kind: 'trim' });
  step(ann, { kind: 'erase', message: lastMessage() });

  return { machine: chat.machine, steps };
}

describe.each([
  { scenario: 'rooms', play: playRooms, golden: ROOMS },
  { scenario: 'accounts', play: playAccounts, golden: ACCOUNTS },
  { scenario: 'limits', play: playLimits, golden: LIMITS },
])('version 9 of the rules, in the scenario of its $scenario', ({ play, golden }) => {
  itKeepsItsGolden(play, golden);
});
