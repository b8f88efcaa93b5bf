import { expect, it } from 'vitest';
import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { clientKey, messageId } from '../../../src/chat/ids.ts';
import { ItemSplitter } from '../../../src/chat/snapshot/snapshot-format.ts';
import { acknowledge, Chat, checkedLogin, n1, n2, send, type TestConnection } from '../harness.ts';
import { piecesOf } from './snapshot-helpers.ts';

/*
 * Golden snapshot items and state hashes for versions 2 and 3 of the rules. Never change these values,
 * because released nodes could not read another encoding, or would compute another hash.
 *
 * A snapshot is a sequence of items, each with a code for its kind. The test plays a fixed scenario, and
 * compares the outcome. The command `found` creates a room, and `make-pass` a login code.
 */

const HOUR_MS = 3_600_000;
const KEY = '0123456789abcdef0123456789abcdef';
const NODE = { node: n1, number: 0 };
/** The items after `playVersion2`, in hexadecimal. `KINDS` below explains the keys. */
const ITEMS_2 = {
  head: ['040264e80764080880088094ebdc03030e011062356363386336343331386365356435'],
  account: ['0103616e6e010661206861736801', '0203626f620001', '0304636c656f0001'],
  conversations: ['09080706f4030401050001019adddb01'],
  clock: ['026e320107', '026e31019adddb01'],
  hour: ['0001', '0104'],
  blocks: ['01030b0d', '02030b00'],
  room: ['01052368616c6c0000010b77686174206973206e6577', '02042364656e01010200'],
  place: ['01000108', '0202', '03000c0c', '02000404', '0101'],
  pair: ['030103616e6e000203626f6200', '040103616e6e000304636c656f0a', '050103616e6e000103616e6e00'],
  records: [
    '000000000000f03f0fc188b6585c8dd30c00000080000401010003616e6e010000000000000000401e6a14ff5f6459e20c00000080000401020003626f6202000000000000000840f4087ac26251f6dc1500000080000001010003616e6e030968656c6c6f20616c6c0000000000000000001040adb2f96b2394eb8b0f00000080000402020003626f6284dddb0100000000000000001440feb975ad021e2df21300000080000a03020003626f6285dddb01042364656e0000000000000018409c710bd1004db01c1200000080000501020003626f6286dddb0103616e6e00000000000000001c40b118a2eb0d98b2041400000080000b03010003616e6e86dddb01052368616c6c0000000000002040e3cb587c500a09b91a00000080000601010003616e6e87dddb010b77686174206973206e6577000000000000000022405371373d44dd226e1200000080000003010003616e6e88dddb01036f6e6500000000000000002440f9e2a7e8106d2a601400000080000104010003616e6e89dddb010574687265650000000000002640b9ce4b9dca5b3a150f00000080000804010a03616e6e8cdddb0100000000000000002840fb49ac3bdd5b8b991000000080000401030004636c656f8fdddb01000000000000002a4012da2b6385c263472300000080000001030004636c656f90dddb0113616e6e206e6576657220736565732074686973000000000000002c40600cac02b90354ba1200000080000005010003616e6e010661206e6f74650000',
  ],
  client: ['010123456789abcdef0123456789abcdef0101010001'],
  device: ['0d'],
  result: [
    '0100727b226b696e64223a226c6f67696e222c226964223a22616e6e313233222c2270726f6f66223a7b226b696e64223a22636865636b6564222c226163636f756e74223a312c2263726564656e7469616c56657273696f6e223a312c2270617373776f72644d617463686573223a747275657d7d000203616e6e',
  ],
  node: ['026e3101', '026e3201'],
  connection: ['0100010001', '0300030001', '0200020001', '0401010123456789abcdef0123456789abcdef000000'],
  inFlight: ['0100010e', '0100030a', '01000209'],
  end: [''],
};

/** The state hash after each step of `playVersion2`. */
const HASHES_2 = [
  'ac15a6b2a49c235a',
  '12089449238a0cd1',
  '88c7ada554a3d761',
  'fae95b5422c2bcdb',
  '682b6d484b0f7a84',
  '96fb18e6428cb34b',
  'b9a7d3b8d46948bf',
  '583fee3d20b22f19',
  '0b9344034b105aa2',
  '2ca1f22bbfbbc579',
  'a09afed6f93dde02',
  '83bc7200e5724c0f',
  '05b8c8670090ef74',
  '4744d6c132bae61f',
  '92f36ada7bdc7bd2',
  '9d8a5872d49c105d',
  '40ee8140fa93764d',
  '618c1aa2d4fab602',
  'fa2043d51c6273c7',
  'bd2c610210a217e2',
  '509d715f0a043dc5',
  '509d715f0a043dc5',
  'b5cc8c64318ce5d5',
];

/** Only the items that differ from version 2. */
const ITEMS_3 = {
  head: ['050364e80764080880088094ebdc03040e011038623364626230616535656336653963'],
  account: [
    '0103616e6e010661206861736801',
    '0203626f620001',
    '0304636c656f01046d61646502',
    '0404646f72610001',
  ],
  conversations: ['09080706f4030401050000019adddb01'],
  people: ['0f010104'],
  person: [
    '0100000000010123456789abcdef0123456789abcdef82b2df01',
    '0200000001047370616d',
    '030000a1bab70300',
    '0409090000',
  ],
  invitation: ['01010123456789abcdef0123456789abcdef019ebab7030c666f72206120667269656e64'],
  deed: [
    '010404726f6f740801310c666f72206120667269656e64',
    '020504726f6f740707696e766974656400',
    '030604726f6f740104636c656f00',
    '040704726f6f740303626f62047370616d',
  ],
  mailbox: ['02', '03'],
  kept: ['09', '0a'],
  connection: [
    '0100010001',
    '0300000401',
    '0500040000',
    '0200000401',
    '0401010123456789abcdef0123456789abcdef000000',
  ],
  inFlight: ['0100010e'],
};

const HASHES_3 = [
  ...HASHES_2,
  '1175d1a4fefcbd75',
  'c09a19cedbb911d6',
  '41345349947c840e',
  '63f0342b56fcd9ed',
  'c354529340c7a544',
  '8b3dbb0ae5ec6e9c',
];

/**
 * Names for the item codes. `place` is a room membership, `deed` an audit entry, and `pair` a direct
 * conversation. `records` holds the messages, and `kept`, `held` and `inFlight` locate the undelivered ones.
 */
const KINDS = new Map([
  [1, 'head'],
  [2, 'account'],
  [3, 'mailbox'],
  [4, 'kept'],
  [5, 'client'],
  [6, 'result'],
  [7, 'held'],
  [8, 'node'],
  [9, 'connection'],
  [10, 'inFlight'],
  [11, 'end'],
  [13, 'records'],
  [14, 'conversations'],
  [15, 'clock'],
  [16, 'hour'],
  [17, 'blocks'],
  [18, 'pair'],
  [19, 'room'],
  [20, 'place'],
  [21, 'device'],
  [22, 'people'],
  [23, 'person'],
  [24, 'invitation'],
  [25, 'deed'],
]);

/** The hexadecimal bytes of all items of a snapshot, grouped by kind. */
function itemsOf(machine: ChatMachine): Record<string, string[]> {
  const items: Record<string, string[]> = {};
  const splitter = new ItemSplitter((bytes, start, end) => {
    const name = KINDS.get(bytes[start] ?? 0) ?? 'unknown';
    (items[name] ??= []).push(Buffer.from(bytes.subarray(start + 1, end)).toString('hex'));
  });
  for (const piece of piecesOf(machine)) splitter.add(piece);
  return items;
}

interface Scenario {
  readonly chat: Chat;
  /** The state hash after each command. */
  readonly hashes: string[];
  readonly ann: TestConnection;
  readonly step: (connection: TestConnection, body: CommandBody) => void;
}

/** Runs commands that create every kind of item of version 2. */
function playVersion2(): Scenario {
  const chat = new Chat({}, { version: 2 });
  const hashes: string[] = [];
  const step = (connection: TestConnection, body: CommandBody): void => {
    const result = chat.do(connection, body);
    expect(result.kind, JSON.stringify([body, result])).not.toBe('refused');
    hashes.push(chat.machine.stateHash());
  };

  const [ann, bob, cleo] = [
    chat.createUser('ann', n1, 'a hash'),
    chat.createUser('bob', n2),
    chat.createUser('cleo'),
  ];
  // Every command from here on is a step, whose hash is in `HASHES_2`.
  step(NODE, { kind: 'clock', wallTimeMs: 1_700_000_000_000 });
  step({ ...NODE, node: n2 }, { kind: 'clock', wallTimeMs: 0 });
  step(ann, { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
  step(bob, { kind: 'join', room: '#HALL' });
  step(ann, send('#hall', 'hello all'));
  chat.advanceTime(HOUR_MS);
  step(bob, { kind: 'found', room: '#den', entry: 'invited', shows: 'all' });
  step(bob, { kind: 'invite', room: '#den', name: 'ann' });
  step(ann, { kind: 'remove', room: '#hall', name: 'bob' });
  step(ann, { kind: 'topic', room: '#hall', topic: 'what is new' });
  step(ann, send('bob', 'one'));
  step(ann, send('cleo', 'two'));
  const { length: lastMessageId } = chat.machine.freeze().messages;
  step(cleo, { kind: 'read', conversation: 'ann', message: messageId(lastMessageId), seen: false });
  step(ann, { kind: 'read', conversation: '#hall', message: messageId(lastMessageId), seen: false });
  step(ann, { kind: 'edit', message: messageId(lastMessageId), text: 'three' });
  step(bob, { kind: 'block', name: 'cleo' });
  step(ann, { kind: 'block', name: 'cleo' });
  step(cleo, { kind: 'join', room: '#hall' });
  step(cleo, send('#hall', 'ann never sees this'));
  step(ann, { kind: 'unblock', name: 'cleo' });

  const phone = chat.connect(n2);
  step(phone, { kind: 'hello-device', client: clientKey(KEY), floor: 1 });
  chat.doNumbered(phone, 1, checkedLogin(chat, 'ann123', true));
  step(ann, { kind: 'send', to: 'ann', text: 'a note', wallTimeMs: 1 });
  step(phone, acknowledge(chat.machine.freeze().messages.length - 1));

  const limits = {
    rooms: 9,
    roomMembers: 8,
    roomsOfAccount: 7,
    blocked: 6,
    historyLines: 500,
    historyDays: 4,
  };
  step(NODE, { kind: 'configure', limits });
  return { chat, hashes, ann, step };
}

/** Continues the version 2 scenario with commands that create every new kind of item of version 3. */
function playVersion3(): Scenario {
  const scenario = playVersion2();
  const { chat, step, ann } = scenario;
  chat.machine.behaviourChanged(3);
  const asOperator = (command: OperatorCommand): void =>
    step(NODE, { kind: 'operate', operator: 'root', command });
  asOperator({ kind: 'invite', key: KEY, uses: 2, forMs: HOUR_MS, note: 'for a friend' });
  asOperator({ kind: 'registration', registration: 'invited' });
  asOperator({ kind: 'reset', name: 'cleo', passwordHash: 'made', forMs: HOUR_MS });
  asOperator({ kind: 'ban', name: 'bob', note: 'spam' });
  step(ann, { kind: 'make-pass', key: KEY });
  step(chat.connect(), { kind: 'register', invitation: KEY, name: 'dora', passwordHash: null });
  return scenario;
}

it.each([
  ['2', playVersion2, ITEMS_2, HASHES_2],
  ['3', playVersion3, ITEMS_3, HASHES_3],
] as const)('version %s keeps its released snapshot bytes and state hashes', (_, play, items, hashes) => {
  const { chat, hashes: actualHashes } = play();
  const written = itemsOf(chat.machine);
  for (const [kind, bytes] of Object.entries(items)) expect(written[kind], kind).toEqual(bytes);
  expect(actualHashes).toEqual(hashes);
  expect(chat.machine.recomputeHash()).toBe(actualHashes.at(-1));
});
