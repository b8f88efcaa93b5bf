/*
 * `record` declares a stored type, and derives its snapshot codec and hash from the fields. `item` is its
 * code in snapshots, `fact` its code in the state hash, and `bytes` its base size in memory. `whole` is a
 * non-negative integer field.
 *
 * A field added after the first release is written only if it differs from its default: after the released
 * fields comes its code (from 2, in order of declaration), then its value.
 */

import { expect, it } from 'vitest';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { optional, text, whole, type ValueOf } from '../../../src/chat/schema/field.ts';
import { addedWithDefault } from '../../../src/chat/schema/group.ts';
import { derived, notInHash, initially, record, notInItem } from '../../../src/chat/schema/record.ts';
import { StoredTables } from '../../../src/chat/state/containers/stored-tables.ts';
import { StateHash } from '../../../src/chat/schema/state-hash.ts';

const releasedFields = { number: whole, topic: initially('', text) };

/** `Old` is a record as first released. `Thing` adds one field of each special kind. */
const Old = record('old', { item: 201, fact: 201, bytes: 10 }, releasedFields);
const Thing = record(
  'thing',
  { item: 200, fact: 200, bytes: 10 },
  {
    ...releasedFields,
    members: derived(() => 0),
    session: notInItem<string | null>(null, optional(text).hash),
    ordinal: notInHash(0, whole),
    pinned: addedWithDefault(0, whole),
    status: addedWithDefault<string | null>(null, optional(text)),
  },
);
type Thing = ValueOf<typeof Thing>;

const thing: Thing = Thing.create({ number: 7 });

function bytesOf(
  value: Thing,
  kind: { readonly write: (writer: ByteWriter, value: Thing) => void } = Thing,
): string {
  const writer = new ByteWriter();
  kind.write(writer, value);
  return Buffer.from(writer.take()).toString('hex');
}

const read = (hex: string): Thing => Thing.read(new ByteReader(Buffer.from(hex, 'hex')));
const hashOf = (value: Thing): string => {
  const { low, high } = Thing.fact(value);
  return `${low} ${high}`;
};

it('create fills in the default of every field that is not given', () => {
  expect(thing).toEqual({
    number: 7,
    topic: '',
    members: 0,
    session: null,
    ordinal: 0,
    pinned: 0,
    status: null,
  });
  expect(Thing.copy(thing)).toEqual(thing);
});

it('an added field affects snapshots and the hash only once it is set', () => {
  // The three bytes are the number 7, the length of the empty topic, and the ordinal 0.
  expect(bytesOf(thing)).toBe('070000');
  // `status` is the second added field, so its code is 03. Then come 01 for "not null", and the text with its
  // length.
  expect(bytesOf({ ...thing, status: 'away' })).toBe('07000003010461776179');

  const withAddedFields = { ...thing, pinned: 5, status: 'away' };
  expect(read(bytesOf(withAddedFields))).toEqual(withAddedFields);
  expect(read('070000')).toEqual(thing);
  expect(hashOf(withAddedFields)).not.toBe(hashOf(thing));

  // No field has the code 09.
  expect(() => read('07000009')).toThrowError('There is no field with the code 9.');
  // Older releases cannot read this field, so an explicit default must be invalid everywhere.
  expect(() => read('0700000200')).toThrowError('The field pinned is there, and is not set.');
});

// Each row has a field, a new value, whether that changes the snapshot's bytes, and whether it changes the
// hash.
it.each([
  ['topic', 'x', true, true],
  ['members', 1, false, false],
  ['session', 'n1', false, true],
  ['ordinal', 1, true, false],
  ['pinned', 1, true, true],
  ['status', 'x', true, true],
] as const)('the field %s is written and hashed exactly as declared', (name, value, isWritten, isHashed) => {
  const changed = { ...thing, [name]: value };
  expect(bytesOf(changed) !== bytesOf(thing), 'in snapshots').toBe(isWritten);
  expect(hashOf(changed) !== hashOf(thing), 'in the hash').toBe(isHashed);
});

it('record refuses a duplicate code, and a hash order that omits a field', () => {
  expect(() => record('other', { item: 200, fact: 202, bytes: 0 }, releasedFields)).toThrowError(
    'thing and other have the same item: 200.',
  );
  expect(() => record('short', { item: 203, fact: 203, bytes: 0 }, releasedFields, ['number'])).toThrowError(
    'The order of the hash leaves out topic.',
  );
});

it('a stored table maintains the hash, and restores its records from snapshot items', () => {
  const hash = new StateHash();
  const tables = new StoredTables(hash);
  const table = tables.of(Old, (value) => value.number);

  const emptyHash = hash.toHex();
  table.set({ number: 1, topic: 'one' });
  table.set({ number: 2, topic: 'two' });
  table.set({ number: 1, topic: 'three' });

  // Copy the table through snapshot items. The first byte of each is the code of its record.
  const copiedHash = new StateHash();
  const copiedTables = new StoredTables(copiedHash);
  const copy = copiedTables.of(Old, (value) => value.number);
  const writer = new ByteWriter();
  for (const frozen of tables.freeze())
    for (const _ of frozen.writeItems(writer)) {
      const reader = new ByteReader(writer.view().slice());
      copiedTables.withItem(reader.byte())?.read(reader);
    }

  expect(copy.ascending()).toEqual([
    { number: 1, topic: 'three' },
    { number: 2, topic: 'two' },
  ]);
  expect(copiedHash.toHex()).toBe(hash.toHex());

  for (const number of [1, 2]) table.delete(number);
  expect(hash.toHex()).toBe(emptyHash);
});
