/*
 * Tables of the replicated state that need no code of their own for hashing or snapshots. `StoredTable` holds
 * the records of one type, `TableIndex` finds them by another field, and `StoredTables` is the registry of
 * all tables. A record's "fact" is its contribution to the state's hash, and its "item" is its entry in a
 * snapshot.
 *
 * A table can declare that accounts own its records, with `ownedByAccount` or `indexedByOwner`. The records
 * are then deleted with their account. A snapshot that has an owned record but not its account is refused,
 * unless the table sets `allowsOrphans`.
 */

import { countEntries } from '../../../base/work.ts';
import type { ByteReader } from '../../bytes/byte-reader.ts';
import type { ByteWriter } from '../../bytes/byte-writer.ts';
import type { AccountIndex } from '../../ids.ts';
import type { RecordType } from '../../schema/record.ts';
import type { StateHash } from '../../schema/state-hash.ts';
import { CowMap, type FrozenMap } from './copy-on-write.ts';

type Key = string | number;

/** Which account owns which records of a table. */
interface Ownership<V> {
  /** Null for a record that no account owns. */
  readonly ownerOf: (record: V) => AccountIndex | null;
  readonly recordsOf: (account: AccountIndex) => readonly V[];
  /** Whether a snapshot may have an "orphan": a record whose owner does not exist. */
  readonly allowsOrphans: boolean;
}

/**
 * Immutable records of one kind, keyed by one of their fields. The table keeps the state's hash up to date,
 * and snapshots write and read it from its declaration. A new table needs no other code for either.
 */
export class StoredTable<K extends Key, V> {
  readonly #type: RecordType<V, never>;
  readonly #keyOf: (record: V) => K;
  readonly #hash: StateHash;
  readonly #records = new CowMap<K, V>();
  readonly #indexes: TableIndex<Key, K, V>[] = [];
  #ownership: Ownership<V> | null = null;

  constructor(type: RecordType<V, never>, keyOf: (record: V) => K, hash: StateHash) {
    this.#type = type;
    this.#keyOf = keyOf;
    this.#hash = hash;
  }

  get size(): number {
    return this.#records.size;
  }

  get(key: K): V | undefined {
    return this.#records.get(key);
  }

  has(key: K): boolean {
    return this.#records.has(key);
  }

  /**
   * Adds a secondary index. Records for which `fieldOf` returns null are not indexed. Call it while the table
   * is empty.
   */
  indexedBy<Field extends Key>(fieldOf: (record: V) => Field | null): TableIndex<Field, K, V> {
    const index = new TableIndex<Field, K, V>(fieldOf, this.#keyOf, (key) => this.#records.get(key));
    this.#indexes.push(index);
    return index;
  }

  /**
   * Declares that accounts own the table's records, any number each. Returns the index of the records by
   * their owner. `ownerOf` returns null for a record that no account owns.
   */
  indexedByOwner(
    ownerOf: (record: V) => AccountIndex | null,
    { allowsOrphans = false } = {},
  ): TableIndex<AccountIndex, K, V> {
    const index = this.indexedBy(ownerOf);
    this.setOwnership({ ownerOf, recordsOf: (account) => index.of(account), allowsOrphans });
    return index;
  }

  setOwnership(ownership: Ownership<V>): void {
    this.#ownership = ownership;
  }

  deleteOwnedBy(account: AccountIndex): void {
    for (const record of this.#ownership?.recordsOf(account) ?? []) this.delete(this.#keyOf(record));
  }

  /**
   * The account that a snapshot must contain if it has this record. Null if the record has no owner, or the
   * table allows orphans.
   */
  requiredOwnerOf(record: V): AccountIndex | null {
    if (this.#ownership === null || this.#ownership.allowsOrphans) return null;
    return this.#ownership.ownerOf(record);
  }

  /** In no particular order. */
  values(): Generator<V> {
    return this.#records.values();
  }

  /** All records, by their keys in ascending order. */
  ascending(): readonly V[] {
    const compare = (a: V, b: V): number => (this.#keyOf(a) < this.#keyOf(b) ? -1 : 1);
    return [...this.values()].sort(compare);
  }

  /** Adds the record, or replaces the one with the same key. */
  set(record: V): void {
    const key = this.#keyOf(record);
    const previous = this.#records.get(key);
    if (previous !== undefined) this.#unindex(previous);
    this.#records.set(key, record);
    for (const index of this.#indexes) index.add(record);
    this.#hash.add(this.#type.fact(record));
  }

  delete(key: K): void {
    const previous = this.#records.get(key);
    if (previous === undefined) return;
    this.#unindex(previous);
    this.#records.delete(key);
  }

  #unindex(record: V): void {
    this.#hash.remove(this.#type.fact(record));
    for (const index of this.#indexes) index.remove(record);
  }

  /** Reads a record from its item in a snapshot and adds it. Returns null if its key already exists. */
  read(reader: ByteReader): V | null {
    const record = this.#type.read(reader);
    if (this.has(this.#keyOf(record))) return null;
    this.set(record);
    return record;
  }

  freeze(): FrozenTable {
    return new FrozenRecords(this.#type, this.#records.freeze());
  }
}

/** The records of a table at one moment. */
export interface FrozenTable {
  /** Writes each record as a snapshot item. Yields whenever `writer` holds a complete item. */
  writeItems(writer: ByteWriter): Generator<void>;
  /** Adds all records to the hash. */
  addToHash(into: StateHash): void;
}

class FrozenRecords<K extends Key, V> implements FrozenTable {
  readonly #type: RecordType<V, never>;
  readonly #records: FrozenMap<K, V>;

  constructor(type: RecordType<V, never>, records: FrozenMap<K, V>) {
    this.#type = type;
    this.#records = records;
  }

  *writeItems(writer: ByteWriter): Generator<void> {
    for (const record of this.#records.values()) {
      writer.clear();
      writer.byte(this.#type.item);
      this.#type.write(writer, record);
      yield;
    }
  }

  addToHash(into: StateHash): void {
    for (const record of this.#records.values()) into.add(this.#type.fact(record));
  }
}

/** What can be done with a table without knowing the type of its records. */
interface AnyTable {
  read(reader: ByteReader): unknown;
  freeze(): FrozenTable;
  deleteOwnedBy(account: AccountIndex): void;
  requiredOwnerOf(record: unknown): AccountIndex | null;
}

/** All `StoredTable`s of a state, by their item codes. */
export class StoredTables {
  /** The record type of each table. */
  readonly types: Pick<RecordType<unknown>, 'item' | 'layout' | 'read'>[] = [];
  readonly #hash: StateHash;
  readonly #tables = new Map<number, AnyTable>();

  constructor(hash: StateHash) {
    this.#hash = hash;
  }

  /** Creates the table for this kind of record. `keyOf` returns a record's key. */
  of<K extends Key, V>(type: RecordType<V, never>, keyOf: (record: V) => K): StoredTable<K, V> {
    const table = new StoredTable(type, keyOf, this.#hash);
    this.#tables.set(type.item, table);
    this.types.push(type);
    return table;
  }

  /** Creates a table in which each account owns at most one record. The account is the record's key. */
  ownedByAccount<V extends { readonly account: AccountIndex }>(
    type: RecordType<V, never>,
  ): StoredTable<AccountIndex, V> {
    const ownerOf = (record: V): AccountIndex => record.account;
    const table = this.of(type, ownerOf);

    const recordsOf = (account: AccountIndex): readonly V[] => {
      const record = table.get(account);
      return record === undefined ? [] : [record];
    };
    table.setOwnership({ ownerOf, recordsOf, allowsOrphans: false });

    return table;
  }

  /** Deletes the records that the account owns, in all tables. */
  deleteOwnedBy(account: AccountIndex): void {
    for (const table of this.#tables.values()) table.deleteOwnedBy(account);
  }

  /** The table whose snapshot items have this code. */
  withItem(code: number): AnyTable | undefined {
    return this.#tables.get(code);
  }

  freeze(): readonly FrozenTable[] {
    return Array.from(this.#tables.values(), (table) => table.freeze());
  }
}

/** A secondary index of a table. Derived, and updated by the table. */
class TableIndex<Field extends Key, K extends Key, V> {
  readonly #fieldOf: (record: V) => Field | null;
  readonly #keyOf: (record: V) => K;
  readonly #get: (key: K) => V | undefined;
  readonly #keys = new Map<Field, Set<K>>();
  /**
   * Increases whenever the indexed field takes a value that no record had. Callers use it to tell whether a
   * cache of `fields()` may lack a value.
   */
  version = 0;

  constructor(fieldOf: (record: V) => Field | null, keyOf: (record: V) => K, get: (key: K) => V | undefined) {
    this.#fieldOf = fieldOf;
    this.#keyOf = keyOf;
    this.#get = get;
  }

  /** How many distinct values the indexed field has. */
  get size(): number {
    return this.#keys.size;
  }

  /** The distinct values of the indexed field, in no particular order. */
  fields(): readonly Field[] {
    countEntries(this.#keys.size);
    return [...this.#keys.keys()];
  }

  /** The records with this value, sorted by key so that the order is the same on every replica. */
  of(field: Field): readonly V[] {
    const keys = [...(this.#keys.get(field) ?? [])].sort((a, b) => (a < b ? -1 : 1));
    return keys.flatMap((key) => this.#get(key) ?? []);
  }

  count(field: Field): number {
    return this.#keys.get(field)?.size ?? 0;
  }

  add(record: V): void {
    const field = this.#fieldOf(record);
    if (field === null) return;
    const keys = this.#keys.get(field);
    if (keys !== undefined) {
      keys.add(this.#keyOf(record));
      return;
    }
    this.#keys.set(field, new Set([this.#keyOf(record)]));
    this.version += 1;
  }

  remove(record: V): void {
    const field = this.#fieldOf(record);
    if (field === null) return;
    const keys = this.#keys.get(field);
    keys?.delete(this.#keyOf(record));
    if (keys?.size === 0) this.#keys.delete(field);
  }
}
