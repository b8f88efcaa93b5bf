/*
 * Combines fields into codecs for objects (`group`, `codecOf`) and tagged unions (`oneOf`). Their functions
 * are generated as source text, for speed; `source.capture` makes a value available to that text.
 *
 * An object is written as its fields in order, without tags. Fields that a later release appended ("added"
 * fields) follow only if they are set, each behind a one-byte code, so that older data stays readable.
 */

import { UnreadableBytesError, type ByteReader, wordAt } from '../bytes/byte-reader.ts';
import { propertyAccess, FunctionBuilder } from './compiled.ts';
import { constant, nothing, type Codec, type Field, type ValueOf } from './field.ts';
import type { GroupLayout, Layout } from './layout.ts';

interface AnyCodec {
  readonly layout: Layout;
  readonly write: (writer: never, value: never) => void;
  readonly read: (reader: ByteReader) => unknown;
}

interface AnyField extends AnyCodec {
  readonly hash: (digest: never, value: never) => void;
}

/** Codecs or fields of any type, by property name. */
export type Codecs = Readonly<Record<string, AnyCodec>>;
export type Fields = Readonly<Record<string, AnyField>>;

/** An object with a value for each field. */
export type ValuesOf<F> = [AddedIn<F>] extends [never]
  ? { readonly [Name in keyof F]: ValueOf<F[Name]> }
  : { readonly [Name in Exclude<keyof F, AddedIn<F>>]: ValueOf<F[Name]> } & {
      readonly [Name in AddedIn<F>]?: ValueOf<F[Name]>;
    };

/** The names of the fields that are declared with `added`. They are optional properties. */
type AddedIn<F> = {
  [Name in keyof F]: F[Name] extends { readonly unset: undefined } ? Name : never;
}[keyof F];

/** A field that was added in a later release than the others of its group. */
export interface AddedField<Value> extends Field<Value> {
  readonly unset: Value;
}

/**
 * Declares a field that older data does not have. While it has the value `unset`, it is omitted from
 * snapshots and from the hash, so older ones stay valid.
 *
 * Such fields must come last in their group, and the group must come last in its snapshot record. Append new
 * ones at the end, because each one's code derives from its position.
 */
export const addedWithDefault = <Value>(
  unset: Value & (string | number | boolean | null),
  field: Field<Value>,
): AddedField<Value> => ({ ...field, unset });

/**
 * Declares an optional property that older data does not have. It follows the rules of `addedWithDefault`,
 * with undefined as the unset value. Use it for values that are written as object literals, such as commands
 * and room memberships.
 */
export const added = <Value>(
  field: Field<Value>,
): Field<Value | undefined> & { readonly unset: undefined } => ({
  ...(field as Field<Value | undefined>),
  unset: undefined,
});

/**
 * The code of a group's first added field; the next ones count up from it. It is not 0 or 1, because release
 * 0.3.0 wrote one of those bytes at the same offset, to tell whether a login code follows.
 */
export const FIRST_ADDED_CODE = 2;

export const isAdded = (field: AnyCodec): field is AnyCodec & AddedField<unknown> => 'unset' in field;

/**
 * A codec for objects that reads and writes their fields in this order. `label` names the functions in stack
 * traces.
 */
export function codecOf<F extends Codecs>(label: string, fields: F): Codec<ValuesOf<F>> {
  return {
    layout: { kind: 'group', ...layoutOf(label, fields) },
    write: perField(label, fields, 'write') as Codec<ValuesOf<F>>['write'],
    read: compileReader(label, fields) as Codec<ValuesOf<F>>['read'],
  };
}

/**
 * Combines several fields into one. `hashOrder` overrides the order in which they are hashed, to keep the
 * hash of a released version.
 */
export function group<F extends Fields>(
  label: string,
  fields: F,
  hashOrder?: readonly (keyof F & string)[],
): Field<ValuesOf<F>> {
  return {
    ...codecOf(label, fields),
    hash: perField(label, inHashOrder(fields, hashOrder), 'hash') as Field<ValuesOf<F>>['hash'],
  };
}

/** Sorts the fields into the order of `names`. Throws if `names` omits a hashed field. */
function inHashOrder(fields: Fields, names: readonly string[] = Object.keys(fields)): Codecs {
  const missing = Object.keys(fields).filter(
    (name) => fields[name]?.hash !== nothing && !names.includes(name),
  );
  if (missing.length > 0) throw new Error(`The order of the hash leaves out ${missing.join(', ')}.`);
  return Object.fromEntries(Object.entries(fields).sort(([a], [b]) => names.indexOf(a) - names.indexOf(b)));
}

/**
 * Lists the fields of a group, each with its code. Only fields that are declared with `addedWithDefault` or
 * `added` have a code; the others get 0.
 */
function withCodes(fields: Codecs): readonly (readonly [name: string, field: AnyCodec, code: number])[] {
  const entries = Object.entries(fields);
  const firstAdded = entries.findIndex(([, field]) => isAdded(field));

  return entries.map(([name, field], i) => {
    if (firstAdded !== -1 && i > firstAdded && !isAdded(field))
      throw new Error(`${name} must stand before all later fields.`);
    return [name, field, isAdded(field) ? FIRST_ADDED_CODE + i - firstAdded : 0];
  });
}

const layoutOf = (label: string, fields: Codecs): GroupLayout => ({
  label,
  fields: withCodes(fields).map(([name, { layout }, code]) => ({ name, code, layout })),
});

/**
 * Compiles a function that writes or hashes each field of an object. For `write`, it looks like `(into, it)
 * => { write0(into, it.name0); write1(into, it.name1); … }`, where `into` is the writer and `it` the object.
 */
export function perField(label: string, fields: Codecs, method: 'write' | 'hash'): unknown {
  const source = new FunctionBuilder();
  return source.compile(`${method}_${label}`, `(into, it) { ${statementsOf(fields, method, source)} }`);
}

/**
 * The statements that write or hash each field. An added field is skipped while it is unset, and otherwise
 * preceded by its code.
 */
function statementsOf(fields: Codecs, method: 'write' | 'hash', source: FunctionBuilder): string {
  const codeMethod = method === 'write' ? 'byte' : 'whole';
  const lines = withCodes(fields).map(([name, field, code]) => {
    const encode = (field as AnyField)[method];
    if (encode === nothing) return '';
    const line = `${source.capture(encode)}(into, ${propertyAccess(name)});`;
    return isAdded(field)
      ? `if (${propertyAccess(name)} !== ${source.capture(field.unset)}) { into.${codeMethod}(${code}); ${line} }`
      : line;
  });
  return lines.join('\n');
}

/**
 * Compiles `(reader) => ({ name0: read0(reader), name1: read1(reader), … })`. Added fields start with their
 * unset value, and any remaining bytes are read as such fields, each behind its code.
 */
function compileReader(label: string, fields: Codecs): unknown {
  const source = new FunctionBuilder();
  const addedByCode = new Map<number, readonly [name: string, field: AnyCodec & AddedField<unknown>]>();
  const values = withCodes(fields).map(([name, field, code]) => {
    if (isAdded(field)) addedByCode.set(code, [name, field]);
    const value = isAdded(field) ? source.capture(field.unset) : `${source.capture(field.read)}(reader)`;
    return `${JSON.stringify(name)}: ${value}`;
  });

  const object = `{ ${values.join(', ')} }`;
  if (addedByCode.size === 0) return source.compile(`read_${label}`, `(reader) { return ${object}; }`);

  const readAdded = (reader: ByteReader, into: Record<string, unknown>): void => {
    const code = reader.byte();
    const [name, field] = addedByCode.get(code) ?? [];
    if (name === undefined || field === undefined)
      throw new UnreadableBytesError(`There is no field with the code ${code}.`);

    const value = field.read(reader);
    // No writer emits an unset field, and releases older than the field could not read it.
    if (value === field.unset) throw new UnreadableBytesError(`The field ${name} is there, and is not set.`);
    into[name] = value;
  };

  const readAddedLoop = `while (reader.leftBytes > 0) ${source.capture(readAdded)}(reader, it);`;
  return source.compile(`read_${label}`, `(reader) { const it = ${object}; ${readAddedLoop} return it; }`);
}

/** Objects of several kinds. */
type OneOf<Kinds> = { [Kind in keyof Kinds]: { readonly kind: Kind } & ValuesOf<Kinds[Kind]> }[keyof Kinds];

/**
 * A tagged union, written as the index of its kind followed by that kind's fields. Append new kinds at the
 * end. `hashOrder` overrides the order in which a kind's fields are hashed, to keep the hash of a released
 * version.
 */
export function oneOf<const Kinds extends Readonly<Record<string, Fields>>>(
  label: string,
  kinds: Kinds,
  hashOrder: { readonly [Kind in keyof Kinds]?: readonly (keyof Kinds[Kind] & string)[] } = {},
): Field<OneOf<Kinds>> {
  const hashOrders: Readonly<Record<string, readonly string[] | undefined>> = hashOrder;
  const entries = Object.entries<Fields>(kinds);
  const readers = entries.map(
    ([kind, fields]) => codecOf(`${label}_${kind}`, { kind: constant(kind), ...fields }).read,
  );

  return {
    layout: { kind: 'union', label, kinds: entries.map(([kind, fields]) => layoutOf(kind, fields)) },
    write: compilePerKind(label, entries, 'write'),
    read: (reader) => wordAt(readers, reader.byte())(reader),
    hash: compilePerKind(
      label,
      entries.map(([kind, fields]) => [kind, inHashOrder(fields, hashOrders[kind])]),
      'hash',
    ),
  } as Field<OneOf<Kinds>>;
}

/**
 * Compiles `(into, it) => { switch (it.kind) { case kind0: into.byte(0); write0(into, it.name0); … return; …
 * } }`. For `hash`, the kind is hashed as a text.
 */
function compilePerKind(
  label: string,
  kinds: readonly (readonly [kind: string, fields: Codecs])[],
  method: 'write' | 'hash',
): unknown {
  const source = new FunctionBuilder();

  const cases = kinds.map(([kind, fields], code) => {
    const tagStatement = method === 'write' ? `into.byte(${code})` : 'into.text(it.kind)';
    return `case ${JSON.stringify(kind)}: ${tagStatement}; ${statementsOf(fields, method, source)} return;`;
  });
  return source.compile(`${method}_${label}`, `(into, it) { switch (it.kind) { ${cases.join('\n')} } }`);
}
