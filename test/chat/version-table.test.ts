/*
 * The table that maps each version of the chat's rules to its snapshot format and features. `NEXT` is the
 * last version, which may be unreleased.
 */

import { readFileSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { FLOOR, NEWEST, VERSIONS, VERSION_WITH } from '../../src/chat/version-table.ts';
import { NEXT, NEXT_RULES } from '../support/next-rules.ts';
import { Chat, n1 } from './harness.ts';

/** The snapshot format of each released version. Add a line at a release, and never change one. */
const RELEASED = [
  { version: 1, format: 3 },
  { version: 2, format: 4 },
  { version: 3, format: 5 },
  { version: 4, format: 6 },
  { version: 5, format: 7 },
  { version: 6, format: 8 },
  { version: 7, format: 9 },
  { version: 8, format: 10 },
  { version: 9, format: 11 },
  { version: 10, format: 12 },
  { version: 11, format: 13 },
  { version: 12, format: 14 },
  { version: 13, format: 15 },
];

function chatUnder(version: number): Chat {
  const chat = new Chat({}, { version, machine: new ChatMachine({ rules: NEXT_RULES }) });
  return chat;
}

/** The format is a snapshot's third byte, after the length and the kind of its first item. */
const formatWrittenUnder = (version: number): number | undefined =>
  chatUnder(version).machine.takeSnapshot().next().value?.[2];

describe('the table of versions', () => {
  it('counts from 1 without a gap, and only its last version may be unreleased', () => {
    expect(VERSIONS.map((it) => it.version)).toEqual(VERSIONS.map((_, i) => i + 1));
    expect(VERSIONS.slice(0, -1).filter((it) => !it.isReleased)).toEqual([]);
    expect(NEWEST).toBe(RELEASED.length);
  });

  it('has its floor at a released version, and at most one version above it', () => {
    expect(FLOOR).toBeLessThanOrEqual(NEWEST);
    expect(NEXT).toBeLessThanOrEqual(FLOOR + 1);
  });

  it('lists each feature in one version only', () => {
    const features = VERSIONS.flatMap((it): readonly string[] => it.features);
    expect(features).toEqual(Object.keys(VERSION_WITH));
  });

  it('is the only place where a command gets the number of its version', () => {
    const folder = new URL('../../src/chat/', import.meta.url);
    const withNumber = readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .filter((file) => /sinceVersion: \d/.test(readFileSync(new URL(file, folder), 'utf8')));
    expect(withNumber).toEqual([]);
  });
});

describe('the format of a snapshot', () => {
  it.each(RELEASED)('is $format under version $version', ({ version, format }) => {
    expect(formatWrittenUnder(version)).toBe(format);
  });

  it('differs between all versions, including an unreleased one', () => {
    expect(new Set(VERSIONS.map(({ version }) => formatWrittenUnder(version))).size).toBe(NEXT);
    expect(formatWrittenUnder(NEXT)).toBe(VERSIONS.at(-1)?.snapshotFormat);
  });
});

describe('an operator command', () => {
  it('is unreadable before the version of its feature', () => {
    const grantAdmin: CommandBody = {
      kind: 'operate',
      operator: 'root',
      command: { kind: 'grant-admin', name: 'nobody' },
    };
    const resultUnder = (version: number): string =>
      chatUnder(version).do({ node: n1, number: 0 }, grantAdmin).kind;

    expect(resultUnder(VERSION_WITH.administrators - 1)).toBe('unreadable');
    // The command is now understood, and is refused because there is no such account.
    expect(resultUnder(VERSION_WITH.administrators)).toBe('refused');
  });
});
