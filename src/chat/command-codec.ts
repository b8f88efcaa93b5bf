/*
 * Encodes and decodes the two things that the chat stores in the Raft log: commands, and the initial data of
 * a new cluster ("genesis").
 */

import { ByteReader, UnreadableBytesError } from './bytes/byte-reader.ts';
import { ByteWriter } from './bytes/byte-writer.ts';
import { LOGGED_COMMANDS, type ChatCommand, type CommandBody } from './commands/index.ts';
import type { ClientRequest } from './rules/command.ts';
import type { Codec } from './schema/field.ts';
import { connectionNumber } from './ids.ts';
import { limits, type ChatLimits } from './state/records.ts';

/**
 * The layout of a command in the log: this format byte, the command's code, the connection number, the
 * client's request number and fingerprint, and the fields. A new layout needs a new format byte, and old
 * layouts must stay readable forever.
 */
const FORMAT = 1;
/** The high bit of the code. It is set if the request number and fingerprint are present. */
const WITH_REQUEST = 0x80;

/** The code and codec of one kind of command. */
interface CodecEntry {
  readonly code: number;
  readonly codec: Codec<CommandBody>;
}

const BY_KIND = new Map<string, CodecEntry>();
const BY_CODE: (CodecEntry | undefined)[] = Array.from({ length: WITH_REQUEST });
for (const { kind, code, codec } of LOGGED_COMMANDS) {
  if (code >= WITH_REQUEST || BY_CODE[code] !== undefined)
    throw new Error(`The command ${kind} needs another code than ${code}.`);
  const entry = { code, codec: codec as unknown as Codec<CommandBody> };
  BY_KIND.set(kind, entry);
  BY_CODE[code] = entry;
}

/** Encoding and decoding are synchronous, so one writer and one reader are shared by all. */
const writer = new ByteWriter();
const reader = new ByteReader();

/**
 * Encodes a command for the log. Throws a RangeError for a number that is not an integer from 0 to 2^53 - 1.
 */
export function encodeCommand(command: ChatCommand): Uint8Array {
  return commandView(command).slice();
}

/**
 * Encodes a command without copying the result, for a log that copies it anyway. The bytes are valid until
 * the next command is encoded.
 */
export function commandView({ connection, request, body }: ChatCommand): Uint8Array {
  const entry = BY_KIND.get(body.kind);
  if (entry === undefined) throw new TypeError(`There is no command ${body.kind}.`);

  writer.clear();
  writer.byte(FORMAT);
  writer.byte(request === null ? entry.code : entry.code | WITH_REQUEST);
  writer.whole(connection);
  if (request !== null) {
    writer.whole(request.number);
    writer.digest(request.fingerprint);
  }

  entry.codec.write(writer, body);
  return writer.view();
}

/**
 * Decodes the command between `start` and `end` (exclusive). Returns null if this version cannot read it. A
 * message's text is not copied. Never throws.
 */
export function decodeCommand(bytes: Uint8Array, start = 0, end = bytes.length): ChatCommand | null {
  try {
    reader.open(bytes, start, end);
    if (reader.byte() !== FORMAT) return null;

    const code = reader.byte();
    const connection = connectionNumber(reader.whole());
    const request = code >= WITH_REQUEST ? readRequest(reader) : null;
    const body = BY_CODE[code & ~WITH_REQUEST]?.codec.read(reader);
    reader.end();
    return body === undefined ? null : { connection, request, body };
  } catch (error) {
    if (error instanceof UnreadableBytesError) return null;
    throw error;
  }
}

const readRequest = (reader: ByteReader): ClientRequest => ({
  number: reader.whole(),
  fingerprint: reader.digest(),
});

const GENESIS_FORMAT = 2;

/**
 * Encodes the initial data of a new cluster, which is its limits. Throws a RangeError for a limit that is not
 * a non-negative integer.
 */
export function encodeGenesis(initialLimits: ChatLimits): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(GENESIS_FORMAT);
  limits.write(writer, initialLimits);
  return writer.take();
}

/** Decodes the initial limits of a cluster. Returns null if this version cannot read them. Never throws. */
export function decodeGenesis(bytes: Uint8Array): ChatLimits | null {
  try {
    const reader = new ByteReader(bytes);
    if (reader.byte() !== GENESIS_FORMAT) return null;
    const initialLimits = limits.read(reader);
    reader.end();
    return initialLimits;
  } catch (error) {
    if (error instanceof UnreadableBytesError) return null;
    throw error;
  }
}
