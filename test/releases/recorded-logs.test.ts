import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { decodeCommand } from '../../src/chat/command-codec.ts';
import { FLOOR, NEWEST } from '../../src/chat/version-table.ts';
import { copyOf, restore } from '../chat/snapshot/snapshot-helpers.ts';
import { firstDifference, fromHex, readRecordedLogs, type RecordedLog } from './recorded-logs.ts';

const RECORDED = readRecordedLogs();

it('every version of the rules up to the floor has recorded logs', () => {
  const versions = RECORDED.map(({ version }) => version);

  // The newest version is released before it is recorded.
  expect(versions).toEqual(versions.map((_, at) => at + 1));
  expect(versions.length).toBeGreaterThanOrEqual(Math.max(FLOOR, NEWEST - 1));
});

/** Replays a log. Returns the first entry that leads to another hash than the recorded one, or null. */
function differingEntry(machine: ChatMachine, log: RecordedLog): object | null {
  const position = firstDifference(machine, log);
  if (position === null) return null;

  const entry = log.entries[position]!;
  const command = entry.kind === 'command' ? decodeCommand(fromHex(entry.bytes)) : null;
  return { position, rules: machine.rulesVersion, entry, command };
}

describe.each(RECORDED)('the recorded logs of version $version', ({ version, logs }) => {
  it.each(logs)('give every hash, and then rise to the floor: $title', (log) => {
    const replayed = new ChatMachine();
    expect(differingEntry(replayed, log)).toBeNull();
    expect(replayed.rulesVersion).toBe(version);

    const restored = new ChatMachine();
    restore(restored, log.snapshot.map(fromHex));
    expect(restored.stateHash()).toBe(log.hashes.at(-1));

    // A node with the whole log and a node with the release's snapshot must agree after the rise.
    for (const machine of [replayed, restored]) machine.behaviourChanged(FLOOR);
    for (const machine of [restored, copyOf(replayed), copyOf(restored)]) {
      expect(machine.stateHash()).toBe(replayed.stateHash());
      expect(machine.recomputeHash()).toBe(replayed.stateHash());
      expect(machine.memoryUse()).toEqual(replayed.memoryUse());
      expect(machine.counts()).toEqual(replayed.counts());
    }
  });
});
