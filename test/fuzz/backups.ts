/*
 * Damages a backup, and then corrects its checksums, so that the damage reaches the decoders behind them.
 * The tests of snapshot files cover the damage that a checksum finds.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect } from 'vitest';
import { describeChat } from '../../src/cli/output.ts';
import { BackupError, readBackup } from '../../src/node/backups/saved-chat.ts';
import type { Random } from '../../src/raft/core/random.ts';
import { VersionError } from '../../src/raft/driver/versions.ts';
import { CodecError } from '../../src/raft/codec/bytes.ts';
import { SnapshotError } from '../../src/chat/snapshot/snapshot-format.ts';
import { UnknownRulesError } from '../../src/chat/versions.ts';
import { HEAD_START, encodePieceHeader, encodeTrailer } from '../../src/raft/storage/snapshot-file.ts';
import { copyOf } from '../chat/snapshot/snapshot-helpers.ts';
import { ScratchFolder } from '../import-export/export-fixtures.ts';
import { FuzzedNode } from './fuzzed-node.ts';
import { mutateBytes } from './mutations.ts';
import { IS_THOROUGH, countDecoding, type Tally } from './rounds.ts';
import { Scene } from './scene.ts';

const INPUTS = IS_THOROUGH ? 1_500 : 100;

/** The errors that `conclave` explains to the operator. */
const REFUSALS = [BackupError, CodecError, SnapshotError, UnknownRulesError, VersionError];

/** These fill the chat with many kinds of records. */
const LINES = [
  '3|{member}|hello',
  'talk|{member},{outsider}',
  'invite|#{room}|{outsider}',
  'comment|{messageNumber}|hello @{member}',
  'edit|{messageNumber}|hi',
  'react|{messageNumber}|👍',
  'pin|{messageNumber}',
  'follow|{messageNumber}|yes',
  'file|#{room}|{upload}|{invitation} {slackPostNumber}',
  'profile|hours|22:00-07:00 Europe/Berlin',
  'block|{outsider}',
  'app|irssi|{newCode}',
  'push|{mockPushAddress}|{pushKey}|{pushAuth}',
];

/** A backup is a node's snapshot file. */
export async function makeBackup(node: FuzzedNode): Promise<Buffer> {
  const scene = new Scene(node, 'TCP');
  try {
    await scene.prepare(LINES);
    return readFileSync(await node.checkSnapshot());
  } finally {
    scene.close();
  }
}

// `snapshot-file.ts` describes the layout.
const HEAD_CHECKSUM_AT = 12;
const HEAD_LENGTH_AT = 16;
const PIECE_HEADER_BYTES = 8;
const TRAILER_BYTES = 20;

/** Returns the head of a backup, and then its pieces. */
export function partsOf(backup: Buffer): readonly Buffer[] {
  let end = HEAD_START + backup.readUInt32LE(HEAD_LENGTH_AT);
  const parts = [backup.subarray(HEAD_START, end)];

  while (end < backup.length - TRAILER_BYTES) {
    const start = end + PIECE_HEADER_BYTES;
    end = start + backup.readUInt32LE(end);
    parts.push(backup.subarray(start, end));
  }
  return parts;
}

/** Returns the backup with these parts, and with their lengths and checksums. */
export function withParts(backup: Buffer, [head, ...pieces]: readonly Buffer[]): Buffer {
  const framed = pieces.flatMap((piece) => [encodePieceHeader(piece).header, piece]);
  const bytes = Buffer.concat([backup.subarray(0, HEAD_START), head!, ...framed]);
  bytes.writeUInt32LE(crc32(head!), HEAD_CHECKSUM_AT);
  bytes.writeUInt32LE(head!.length, HEAD_LENGTH_AT);

  return Buffer.concat([bytes, encodeTrailer(pieces.length, bytes.length, crc32(bytes)).bytes]);
}

/** Like `conclave restore`, it describes a chat that has loaded, and saves it for the new cluster to load. */
async function load(path: string): Promise<void> {
  const chat = await readBackup(path);
  describeChat(chat);
  expect(() => copyOf(chat.machine)).not.toThrow();
}

export async function fuzzBackups(random: Random, tally: Tally): Promise<void> {
  const backup = await FuzzedNode.with((node) => node.watch(makeBackup(node)));
  const parts = partsOf(backup);
  expect(withParts(backup, parts).equals(backup)).toBe(true);

  const scratch = new ScratchFolder();
  const path = join(scratch.folder, 'backup');
  try {
    for (let input = 0; input < INPUTS; input += 1) {
      const at = random.below(parts.length);
      writeFileSync(path, withParts(backup, parts.with(at, mutateBytes(random, parts[at]!))));
      await countDecoding(tally, `damage in part ${at}`, REFUSALS, () => load(path));
    }
  } finally {
    scratch.remove();
  }
}
