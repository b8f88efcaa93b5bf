import { describe, expect, it } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import type { Codec } from '../../../src/chat/schema/field.ts';
import { FactDigest, type Fact } from '../../../src/chat/schema/state-hash.ts';
import {
  accountIndex,
  clientKey,
  connectionNumber,
  conversationIndex,
  messageId,
} from '../../../src/chat/ids.ts';
import {
  Level,
  Pair,
  Room,
  membershipField,
  type RoomMembership,
} from '../../../src/chat/state/conversation.ts';
import { AppPassword, Person } from '../../../src/chat/state/people.ts';
import { Client, Connection } from '../../../src/chat/state/records.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

/*
 * Golden snapshot bytes and hashes of records with every field that versions 4 and 5 of the rules added.
 * Never change these values, because releases could not read another encoding. Newer fields are stored after
 * these.
 */

const KEY = '0123456789abcdef0123456789abcdef';
const [ANN, BEN, CLEO] = [accountIndex(1), accountIndex(2), accountIndex(3)];
const lineId = messageId;

/** One user's side of a direct conversation, which is stored as a `Pair`. */
const side = (account: typeof ANN, name: string) => ({ account, name, readUpTo: lineId(9) });
const MEMBER: RoomMembership = {
  kind: 'member',
  since: lineId(5),
  readUpTo: lineId(9),
  rank: 'operator',
  readsFrom: lineId(2),
  speaks: true,
  unreadFrom: lineId(7),
};

/** A fact is a record's share of the state: formats it as "HASH BYTES_IN_MEMORY". */
const formatFact = ({ low, high, bytes }: Fact): string =>
  `${[high, low].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('')} ${bytes}`;

interface Sample<Value> {
  readonly what: string;
  readonly codec: Codec<Value>;
  readonly value: Value;
  readonly fact: string;
}
const sample = <Value>(what: string, codec: Codec<Value>, value: Value, fact: Fact): Sample<unknown> =>
  ({ what, codec, value, fact: formatFact(fact) }) as Sample<unknown>;

const room = {
  ...Room.create({
    index: conversationIndex(4),
    name: '#den',
    entry: 'invited',
    shows: 'all',
    owner: ANN,
  }),
  opensFrom: lineId(3),
  formerName: '#attic',
  writes: 'operators' as const,
  topics: 'operators' as const,
  groupAccounts: [ANN, BEN, CLEO],
  createdBy: BEN,
  origin: 'slack T1 C1',
  shownFrom: lineId(8),
};
const pair = {
  ...Pair.create({ index: conversationIndex(5), first: side(ANN, 'ann'), second: side(BEN, 'ben') }),
  firstUnreadFrom: lineId(6),
  secondUnreadFrom: lineId(7),
  shownFrom: lineId(8),
  origin: 'slack T1 D1',
};
const person = {
  ...Person.create({ account: ANN }),
  displayName: 'Anna',
  status: 'at lunch',
  away: 'until one',
  isBot: true,
  quietUntilMs: 1_000,
  ssoIdentity: KEY,
  ssoLoginMs: 2_000,
  mail: 'ann@example.com',
  isMailFromOperator: true,
  mailedUpTo: lineId(9),
  origin: 'slack T1 U1',
  isUnsubscribed: true,
};
const notificationLevel = {
  conversation: conversationIndex(4),
  account: ANN,
  level: 'none' as const,
  star: true,
  section: '',
};
const app = { account: ANN, name: 'irssi', key: KEY, createdMs: 3_000 };
const client = { ...Client.create({ key: clientKey(KEY) }), app: 'irssi' };
const ref = { node: nodeId(''), number: connectionNumber(3) };
const connection = { ...Connection.create({ ref }), app: 'irssi' };

const membershipDigest = new FactDigest().begin(0, 0);
membershipField.hash(membershipDigest, MEMBER);

/** Each sample, with its golden bytes in hexadecimal and its golden fact. */
const GOLDEN: readonly (readonly [Sample<unknown>, bytes: string, fact: string])[] = [
  [
    sample('a room', Room, room, Room.fact(room)),
    '04042364656e01010100020303062361747469630401050106030102030702080b736c61636b2054312043310908',
    '84df336ea6d58c55 2049',
  ],
  [
    sample('a direct conversation', Pair, pair, Pair.fact(pair)),
    '050103616e6e09020362656e09020603070408050b736c61636b205431204431',
    '50b3c590d8b12d61 817',
  ],
  [
    sample('a membership', membershipField, MEMBER, membershipDigest),
    '0005090201030204010507',
    'c730fd8bd5d210a8 14',
  ],
  [
    sample('a person', Person, person, Person.fact(person)),
    '01000000000204416e6e6103086174206c756e63680409756e74696c206f6e65050106e80707010123456789abcdef0123456789abcdef08d00f090f616e6e406578616d706c652e636f6d0a010b090c0b736c61636b2054312055310d01',
    '460c6dfb98c09d04 279',
  ],
  [
    sample('a notification level', Level, notificationLevel, Level.fact(notificationLevel)),
    '0401020201',
    '940fe4185ae820cd 84',
  ],
  [
    sample('an app password', AppPassword, app, AppPassword.fact(app)),
    '01056972737369010123456789abcdef0123456789abcdefb817',
    '0af770c2a48b52d8 437',
  ],
  [
    sample('a client', Client, client, Client.fact(client)),
    '010123456789abcdef0123456789abcdef010000000002056972737369',
    '9d03e2bfaab1d9d5 737',
  ],
  [
    sample('a connection', Connection, connection, Connection.fact(connection)),
    '030000000002056972737369',
    '2849e4b96fa6092a 409',
  ],
];

describe('records with the fields of versions 4 and 5', () => {
  it.each(GOLDEN)('keep the released bytes and hash of $what', ({ codec, value, fact }, bytes, hash) => {
    const writer = new ByteWriter();
    codec.write(writer, value);
    const written = writer.take();
    expect([Buffer.from(written).toString('hex'), fact]).toEqual([bytes, hash]);

    const reader = new ByteReader();
    reader.open(written);
    expect(codec.read(reader)).toEqual(value);
  });
});
