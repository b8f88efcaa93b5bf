/* Feeds damaged copies of valid data to the decoders. Each fuzzer's file says what it changes and checks. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readBackup } from '../../src/node/backups/saved-chat.ts';
import { CodecError } from '../../src/raft/codec/bytes.ts';
import { decodeFrame, encodeFrame } from '../../src/raft/driver/frames.ts';
import { ScratchFolder } from '../import-export/export-fixtures.ts';
import { fuzzBackups, makeBackup, partsOf, withParts } from './backups.ts';
import { FuzzedNode } from './fuzzed-node.ts';
import { fuzzImports } from './imports.ts';
import { fuzzPeerFrames } from './peer-frames.ts';
import { TIMEOUT_MS, runRounds } from './rounds.ts';

describe('a decoder that gets damaged input', { timeout: TIMEOUT_MS }, () => {
  it.each([
    ['peer frames', fuzzPeerFrames],
    ['backups', fuzzBackups],
    ['imports', fuzzImports],
  ] as const)('accepts it, or refuses it with its own kind of error: %s', async (name, round) => {
    const { accepted, refused } = await runRounds(name, round);

    expect(accepted).toBeGreaterThan(0);
    expect(refused).toBeGreaterThan(0);
  });
});

describe('decodeFrame', () => {
  it('rejects a refusal whose sequence number is beyond 2^53 - 1', () => {
    const refusal = { reason: 'gap', incarnation: 1, expected: 2 ** 53 } as const;

    expect(() => decodeFrame(encodeFrame({ kind: 'refusal', refusal }))).toThrow(CodecError);
  });
});

describe('readBackup', () => {
  it('refuses a backup whose time is not a possible date', async () => {
    const scratch = new ScratchFolder();
    const backup = await FuzzedNode.with(makeBackup);

    // In the head, the cluster time follows the index and the term.
    const parts = partsOf(backup);
    parts[0]!.writeDoubleLE(1e16, 16);
    const path = join(scratch.folder, 'backup');
    writeFileSync(path, withParts(backup, parts));

    await expect(readBackup(path)).rejects.toThrow('its time is not a possible date');
  });
});
