/*
 * The recorded hashes protect a stored field only if some recording sets it. This test compares the declared
 * records with the states of all recordings, at their snapshot and at the end of their log.
 */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ByteReader } from '../../src/chat/bytes/byte-reader.ts';
import type { GroupLayout, Layout } from '../../src/chat/schema/layout.ts';
import { ITEM, ItemSplitter } from '../../src/chat/snapshot/snapshot-format.ts';
import { block, membershipField } from '../../src/chat/state/conversation.ts';
import { inFlightEntry } from '../../src/chat/state/containers/message-lists.ts';
import { piecesOf } from '../chat/snapshot/snapshot-helpers.ts';
import { RECORD_TYPES } from '../reference/stored-formats-page.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { openState } from './opened-state.ts';
import { contentsOf, RELEASES, unpackData } from './stored-release.ts';

const namesIn = (text: string): readonly string[] => text.match(/\S+/g) ?? [];

/** The fields that the scenario cannot leave set. */
const NEVER_RECORDED = [
  // It is set only until the next few commands have shortened all conversations.
  'conversations.nextToShorten',
  // Both recorded states have `whenFull=refuse`, which resets it. Then only days of cluster time raise it.
  'conversations.trimmedTo',
  // A running leader sends a notice at once, and ends an alarm whose fault is over. The recorded logs have
  // these in the scene of `alarms`.
  ...namesIn(`
    alarm.fault alarm.node alarm.verdict alarm.seenMs alarm.faultyMs alarm.wellMs alarm.isRaised alarm.told
    alarmNotice.account alarmNotice.number alarmNotice.text alarmNotice.wallTimeMs
    alarmNotice.needsMessage alarmNotice.needsEmail
  `),
];

/** The fields that no recording sets yet. The next recording must set them, and empty this list. */
const NOT_YET_RECORDED = namesIn('');

/** The codec of each item that has declared fields. */
const CODECS = new Map<number, { readonly layout: Layout; readonly read: (reader: ByteReader) => unknown }>([
  ...RECORD_TYPES.map((type) => [type.item, type] as const),
  [ITEM.membership, membershipField],
  [ITEM.blocks, block],
  [ITEM.inFlight, inFlightEntry],
]);
/** These items have an account before their fields. */
const AFTER_ACCOUNT: readonly number[] = [ITEM.membership, ITEM.blocks];

/** For each declared field, such as `room.topic`, whether a recording sets it. */
const fields = new Map<string, boolean>();

/** Notes the fields of a value. Without a value, it only lists them. */
function note(layout: Layout, value?: unknown): void {
  if (layout.kind === 'group') noteGroup(layout, value);
  if (layout.kind === 'optional' || layout.kind === 'omissible') note(layout.of, value);
  if (layout.kind === 'list')
    for (const it of (value as unknown[] | undefined) ?? [undefined]) note(layout.of, it);
  if (layout.kind !== 'union') return;

  for (const kind of layout.kinds) {
    const isOfKind = (value as { readonly kind: string } | undefined)?.kind === kind.label;
    noteGroup({ ...kind, label: `${layout.label}.${kind.label}` }, isOfKind ? value : undefined);
  }
}

function noteGroup({ label, fields: declared }: GroupLayout, group: unknown): void {
  for (const { name, code, layout } of declared.filter((it) => it.layout.kind !== 'unwritten')) {
    const value = (group as Record<string, unknown> | undefined)?.[name] ?? undefined;
    const field = `${label}.${name}`;
    fields.set(field, fields.get(field) === true || isSet(layout, code, value));
    note(layout, value);
  }
}

/** Whether the value is written as something other than zero or nothing. */
function isSet(layout: Layout, addedCode: number, value: unknown): boolean {
  if (value === undefined) return false;
  // An added field is not written while it has its first word.
  if (layout.kind === 'word' && addedCode !== 0) return value !== layout.words[0];
  // A client's login is a flag that is read as the account 0.
  if (layout.kind === 'basic' && layout.type === 'flag') return value !== false;
  return Array.isArray(value) ? value.length > 0 : Boolean(value);
}

function noteItem(bytes: Uint8Array, start: number, end: number): void {
  const reader = new ByteReader(bytes.subarray(start, end));
  const item = reader.byte();
  const codec = CODECS.get(item);
  if (AFTER_ACCOUNT.includes(item)) reader.whole();
  if (codec !== undefined) while (reader.leftBytes > 0) note(codec.layout, codec.read(reader));
}

it('each stored field is set in a recorded release, or else is listed as an exception', async () => {
  for (const { layout } of CODECS.values()) note(layout);

  for (const version of RELEASES) {
    const folder = temporaryFolder();
    unpackData(version, folder);
    const ids = contentsOf(version).nodes.map(({ id }) => id);
    const { snapshot, machine } = await openState(join(folder, 'data'), 'n1', ids);

    const splitter = new ItemSplitter(noteItem);
    for (const piece of [...snapshot, ...piecesOf(machine)]) splitter.add(piece);
  }

  const unset = [...fields].flatMap(([field, isRecorded]) => (isRecorded ? [] : field));
  expect(unset.sort()).toEqual([...NEVER_RECORDED, ...NOT_YET_RECORDED].sort());
});
