/* Damages frames between nodes. A node drops a frame after a `CodecError`, and stops after any other. */

import { crc32 } from 'node:zlib';
import { expect } from 'vitest';
import { nodeId, type Incarnation } from '../../src/base/ordered-log.ts';
import { CodecError } from '../../src/raft/codec/bytes.ts';
import { decodeEntry } from '../../src/raft/codec/entries-and-messages.ts';
import { logIndex, term } from '../../src/raft/core/ids.ts';
import type { Random } from '../../src/raft/core/random.ts';
import { firstEntryOf } from '../../src/raft/driver/bootstrap.ts';
import { encodeCommandBatch } from '../../src/raft/driver/command-batch.ts';
import { decodePeerFrame, encodeFrame, type Frame } from '../../src/raft/driver/frames.ts';
import { nonceOf } from '../../src/raft/driver/incarnation-payload.ts';
import { decodeMembers, initialMember } from '../../src/raft/driver/members-payload.ts';
import { decodeOpening, encodeOpening } from '../../src/transport/peers/protocol.ts';
import { message } from '../raft/codec/arbitraries.ts';
import { draw } from '../support/draw.ts';
import { greetingOf } from '../transport/peers/greetings.ts';
import { mutateBytes, mutateFields, pick } from './mutations.ts';
import { countDecoding, type Tally } from './rounds.ts';

const INPUTS_PER_KIND = 400;

const node = nodeId('n1');
const ID = 'ab'.repeat(16);
const incarnation = 1 as Incarnation;
const file = { index: logIndex(9), term: term(2), bytes: 100, checksum: 7 };
const member = initialMember({ id: node, peer: '127.0.0.1:1', client: '', http: '' }, ID);
const firstEntry = firstEntryOf(ID, [member], Buffer.of(1));

/** A frame of every kind except Raft's messages. The compiler asks for one of each new kind. */
const FRAMES: { readonly [Kind in Exclude<Frame['kind'], 'raft'>]: Extract<Frame, { kind: Kind }> } = {
  commands: {
    kind: 'commands',
    batch: encodeCommandBatch(node, incarnation, 1, 1, [Buffer.of(1, 0, 0, 0, 7)]),
  },
  incarnation: {
    kind: 'incarnation',
    payload: { node, replaces: incarnation, nonce: nonceOf(Buffer.alloc(8, 1)) },
  },
  refusal: { kind: 'refusal', refusal: { reason: 'gap', incarnation, expected: 5 } },
  'first-entry': { kind: 'first-entry', entry: firstEntry.bytes },
  cluster: { kind: 'cluster', report: { commitIndex: 5, members: firstEntry.payload } },
  'snapshot-chunk': {
    kind: 'snapshot-chunk',
    chunk: { term: term(2), file, offset: 0, bytes: Buffer.of(1, 2) },
  },
  'snapshot-progress': { kind: 'snapshot-progress', progress: { term: term(2), file, received: 2 } },
  room: { kind: 'room', room: 'short' },
};

const OPENINGS = [
  encodeOpening({ kind: 'greeting', greeting: greetingOf('n1', 'n2') }),
  encodeOpening({ kind: 'refusal', why: 'no' }),
  encodeOpening({ kind: 'heartbeats', from: node, token: ID }),
];

function mutateJsonBytes(random: Random, bytes: Uint8Array): Buffer {
  const [changed] = mutateFields<unknown>(random, JSON.parse(Buffer.from(bytes).toString()));
  return Buffer.from(JSON.stringify(changed));
}

/** Damages an entry behind its length and checksum, which are its first eight bytes, and corrects both. */
function mutateEntry(random: Random, entry: Uint8Array): Buffer {
  const content = mutateBytes(random, entry.subarray(8));
  const head = Buffer.alloc(8);
  head.writeUInt32LE(head.length + content.length, 0);
  head.writeUInt32LE(crc32(content), 4);
  return Buffer.concat([head, content]);
}

/** Changes the JSON in a `members` payload. One byte for the format and four for the length precede it. */
function mutateMembers(random: Random, payload: Buffer): Buffer {
  const json = mutateJsonBytes(random, payload.subarray(5, 5 + payload.readUInt32LE(1)));
  const changed = Buffer.concat([payload.subarray(0, 5), json]);
  changed.writeUInt32LE(json.length, 1);
  return changed;
}

/** Decodes a frame with the payloads inside. What the decoder accepts, the encoder must accept too. */
function decode(bytes: Uint8Array): void {
  const frame = decodePeerFrame(node, bytes);
  if (frame.kind === 'cluster') decodeMembers(frame.report.members);
  if (frame.kind === 'first-entry') decodeMembers(decodeEntry(frame.entry, 0).payload);

  expect(() => encodeFrame(frame)).not.toThrow();
}

export async function fuzzPeerFrames(random: Random, tally: Tally): Promise<void> {
  const valid = Object.values(FRAMES).map(encodeFrame);
  for (const frame of valid) decode(frame);

  for (const raftMessage of draw(message, { seed: random.below(2 ** 31), numRuns: INPUTS_PER_KIND })) {
    const members = mutateMembers(random, Buffer.from(firstEntry.payload));
    const damaged = [
      ...[...valid, encodeFrame({ kind: 'raft', message: raftMessage })].map((it) => mutateBytes(random, it)),
      encodeFrame({ kind: 'first-entry', entry: mutateEntry(random, firstEntry.bytes) }),
      encodeFrame({ kind: 'cluster', report: { commitIndex: 5, members } }),
    ];
    for (const frame of damaged) await countDecoding(tally, frame, [CodecError], () => decode(frame));

    // This decoder refuses with null, and never throws.
    const opening = decodeOpening(mutateJsonBytes(random, pick(random, OPENINGS)));
    tally[opening === null ? 'refused' : 'accepted'] += 1;
  }
}
