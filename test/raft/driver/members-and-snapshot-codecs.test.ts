/*
 * The encodings of a membership entry, of the head of a snapshot, and of the frames that transfer a snapshot.
 * The head holds the cluster's versions (`writes` for the data format, `behaviour` for the state machine's
 * rules) and a session for each node, which records its last applied command. `genesis` is the initial data
 * for the state machine.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { CodecError } from '../../../src/raft/codec/bytes.ts';
import { nonceOf } from '../../../src/raft/driver/incarnation-payload.ts';
import { decodeMembers, encodeMembers, initialMember } from '../../../src/raft/driver/members-payload.ts';
import { decodeVersions, encodeVersions } from '../../../src/raft/driver/versions.ts';
import {
  encodeSnapshotHead,
  SnapshotHeadReader,
  type SnapshotHead,
} from '../../../src/raft/driver/snapshot-state.ts';
import {
  decodeSnapshotChunk,
  decodeSnapshotProgress,
  encodeSnapshotChunk,
  encodeSnapshotProgress,
} from '../../../src/raft/driver/frames.ts';
import { Sessions } from '../../../src/raft/driver/sessions.ts';
import { term } from '../../../src/raft/core/ids.ts';
import { MAX_PIECE_BYTES } from '../../../src/raft/storage/snapshot-file.ts';
import { addressesOf } from './support/memory-cluster.ts';

const n1 = nodeId('n1');
/** Decodes a head from its pieces. Returns null if they are not all there. */
const readHead = (pieces: readonly Uint8Array[]): SnapshotHead | null => {
  const reader = new SnapshotHeadReader();
  return pieces.map((piece) => reader.add(piece).whole).at(-1) ?? null;
};
/** Identifies a snapshot file of 100 bytes. */
const file = { index: 7, term: 2, bytes: 100, checksum: 4_000_000_000 };

describe('members payload', () => {
  it('round-trips addresses, roles, and pending promotions and replacements', () => {
    const members = {
      clusterId: 'c',
      members: [
        initialMember(addressesOf(n1), 'f1'),
        { ...addressesOf(nodeId('n4')), folderId: '', role: 'learner' as const, promote: true, replaces: n1 },
      ],
      genesis: Uint8Array.of(7),
    };
    const decoded = decodeMembers(encodeMembers(members));
    expect({ ...decoded, genesis: [...decoded.genesis] }).toEqual({ ...members, genesis: [7] });
  });
});

describe('snapshot head', () => {
  it('round-trips versions and sessions', () => {
    const sessions = new Sessions();
    sessions.replace({ node: n1, replaces: 0, nonce: nonceOf(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8)) });
    const pieces = encodeSnapshotHead({ versions: { writes: 3, behaviour: 2 }, sessions });
    expect(pieces).toHaveLength(1);
    const head = readHead(pieces);
    expect(head?.versions).toEqual({ writes: 3, behaviour: 2 });
    expect(head?.sessions.entries()).toEqual(sessions.entries());
  });

  it('is split into several pieces if it has thousands of sessions', () => {
    const nonce = nonceOf(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8));
    const sessions = new Sessions();
    for (let node = 0; node < 3_000; node += 1)
      sessions.replace({ node: nodeId(`a-node-with-quite-a-long-name-${node}`), replaces: 0, nonce });
    const pieces = encodeSnapshotHead({ versions: { writes: 3, behaviour: 2 }, sessions });

    expect(Math.max(...pieces.map(({ byteLength }) => byteLength))).toBeLessThanOrEqual(MAX_PIECE_BYTES);
    expect(readHead(pieces)?.sessions.entries()).toEqual(sessions.entries());
    expect(readHead(pieces.slice(0, -1))).toBeNull();
  });
});

describe('snapshot chunk and progress frames', () => {
  it('round-trip unchanged', () => {
    const chunk = { term: term(3), file, offset: 60, bytes: Uint8Array.of(1, 2, 3) };
    expect(decodeSnapshotChunk(encodeSnapshotChunk(chunk))).toEqual(chunk);
    const progress = { term: term(3), file, received: 100 };
    expect(decodeSnapshotProgress(encodeSnapshotProgress(progress))).toEqual(progress);
  });

  it('are rejected if they point past the end of the file', () => {
    const chunk = { term: term(3), file, offset: 98, bytes: Uint8Array.of(1, 2, 3) };
    expect(() => decodeSnapshotChunk(encodeSnapshotChunk(chunk))).toThrow(CodecError);
    const progress = { term: term(3), file, received: 101 };
    expect(() => decodeSnapshotProgress(encodeSnapshotProgress(progress))).toThrow(CodecError);
  });
});

describe('members, snapshot and version decoders', () => {
  it('throw only CodecError on random bytes (property)', async () => {
    const readers = [
      decodeMembers,
      (bytes: Uint8Array) => new SnapshotHeadReader().add(bytes),
      decodeSnapshotChunk,
      decodeSnapshotProgress,
      decodeVersions,
    ];
    const validEncodings = [
      encodeMembers({ clusterId: 'c', members: [], genesis: new Uint8Array() }),
      encodeVersions({ writes: 1, behaviour: 1 }),
      encodeSnapshotProgress({ term: term(1), file, received: 1 }),
    ];

    // The input is pure noise, or the first `at` bytes of a valid encoding followed by noise.
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 80 }),
        fc.constantFrom(...validEncodings, null),
        fc.nat(60),
        (noise, valid, at) => {
          const bytes = valid === null ? noise : Uint8Array.from([...valid.subarray(0, at), ...noise]);
          for (const read of readers) {
            try {
              read(bytes);
            } catch (error) {
              // This includes a term above 2^53.
              expect(error).toBeInstanceOf(CodecError);
            }
          }
        },
      ),
    );
  });
});
