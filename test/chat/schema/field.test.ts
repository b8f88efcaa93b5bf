/*
 * A field describes one stored value: how it is written to bytes, read back, and fed to the state hash.
 * `whole` is a non-negative integer, written as a varint. `word` is one of a fixed list of strings, written
 * as its index. `digest` is a string that is packed if it has 32 hexadecimal digits. `textInPlace` is a text
 * that is read without being decoded. A `FactDigest` accumulates the hash and size of one part of the state.
 */

import { describe, expect, it } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter, plainText } from '../../../src/chat/bytes/byte-writer.ts';
import {
  account,
  client,
  constant,
  conversation,
  digest,
  flag,
  list,
  message,
  name,
  node,
  optional,
  signed,
  text,
  textInPlace,
  whole,
  word,
  type Codec,
  type Field,
} from '../../../src/chat/schema/field.ts';
import { codecOf, group } from '../../../src/chat/schema/group.ts';
import { FactDigest } from '../../../src/chat/schema/state-hash.ts';

const KEY = '0123456789abcdef0123456789abcdef';

function bytesOf<Value>(field: Codec<Value>, value: Value): string {
  const writer = new ByteWriter();
  field.write(writer, value);
  return Buffer.from(writer.take()).toString('hex');
}

function readBack<Value>(field: Codec<Value>, hex: string): Value {
  const reader = new ByteReader(Buffer.from(hex, 'hex'));
  const value = field.read(reader);
  reader.end();
  return value;
}

function hashOf(feedHash: (digest: FactDigest) => unknown): string {
  const fact = new FactDigest().begin(1, 0);
  feedHash(fact);
  return `${fact.low} ${fact.high} ${fact.bytes}`;
}

/**
 * A label, a field, a value, its expected bytes, and a function that feeds the expected hash input by hand.
 */
type Case<Value> = readonly [
  what: string,
  field: Field<Value>,
  value: Value,
  bytes: string,
  mix: (digest: FactDigest) => unknown,
];
const testCase = <Value>(...row: Case<Value>) => row as unknown as Case<unknown>;

const delivery = word('push', 'collect');
const loginCode = group('pass', { key: digest, untilMs: whole });
const swapped = group('swapped', { name: text, owner: account }, ['owner', 'name']);

const CASES: readonly Case<unknown>[] = [
  testCase('whole', whole, 300, 'ac02', (hasher) => hasher.whole(300)),
  testCase('signed', signed, -5, '0105', (hasher) => hasher.whole(1).whole(5)),
  testCase('signed above zero', signed, 5, '0005', (hasher) => hasher.whole(0).whole(5)),
  testCase('flag', flag, true, '01', (hasher) => hasher.whole(1)),
  testCase('text', text, 'é', '02c3a9', (hasher) => hasher.text('é')),
  testCase('name', name, 'ann', '03616e6e', (hasher) => hasher.text('ann')),
  testCase('digest', digest, KEY, `01${KEY}`, (hasher) => hasher.text(KEY)),
  testCase('digest of another text', digest, 'k', '00016b', (hasher) => hasher.text('k')),
  testCase('word', delivery, 'collect', '01', (hasher) => hasher.text('collect')),
  testCase('constant', constant('room'), 'room', '', () => {}),
  testCase('optional', optional(text), 'x', '010178', (hasher) => hasher.whole(1).text('x')),
  testCase('optional without a value', optional(text), null, '00', (hasher) => hasher.whole(0)),
  testCase('list', list(whole), [7, 300], '0207ac02', (hasher) => hasher.whole(2).whole(7).whole(300)),
  testCase('group', loginCode, { key: 'k', untilMs: 9 }, '00016b09', (hasher) => hasher.text('k').whole(9)),
  testCase(
    'group that is hashed in another order',
    swapped,
    { name: 'a', owner: 3 as never },
    '016103',
    (hasher) => hasher.whole(3).text('a'),
  ),
];

describe('schema fields', () => {
  it.each(CASES)('write, read and hash a value: %s', (_, field, value, bytes, feedHash) => {
    expect(bytesOf(field, value)).toBe(bytes);
    expect(readBack(field, bytes)).toEqual(value);
    expect(hashOf((digest) => field.hash(digest, value))).toBe(hashOf(feedHash));
  });

  it('textInPlace has the same bytes and hash as text', () => {
    const bytes = bytesOf(textInPlace, 'hello');
    expect(bytes).toBe(bytesOf(text, 'hello'));
    expect(plainText(readBack(textInPlace, bytes))).toBe('hello');
    expect(hashOf((digest) => textInPlace.hash(digest, 'hello'))).toBe(
      hashOf((hasher) => hasher.text('hello')),
    );
  });

  it('refuse an unknown word code or flag', () => {
    expect(() => readBack(delivery, '02')).toThrowError('There is no word with the code 2.');
    expect(() => readBack(optional(text), '02')).toThrowError('A flag is 2');
  });

  it('refuse a list with fewer items than its count', () => {
    // The count is over 268 million, and one item follows it.
    expect(() => readBack(list(whole), 'ffffff7f01')).toThrowError('The bytes end too early.');
  });
});

describe('codecOf', () => {
  it('round-trips its fields in order, and names its compiled reader', () => {
    const codec = codecOf('everything', {
      kind: constant('made-up'),
      account,
      client,
      conversation,
      message,
      node,
    });
    // The bytes are 01 for the account, 00016b for the client, 02, 03, and the node's name after its length.
    const value = readBack(codec, `0100016b020302${Buffer.from('n1').toString('hex')}`);
    expect(value).toEqual({
      kind: 'made-up',
      account: 1,
      client: 'k',
      conversation: 2,
      message: 3,
      node: 'n1',
    });

    expect(readBack(codec, bytesOf(codec, value))).toEqual(value);
    expect(codec.read.name).toBe('read_everything');
  });
});
