/*
 * The binary encoding of chat commands in the Raft log, and of the genesis: the limits that a cluster starts
 * with. `plainly` turns a decoded command into a plain object that `toEqual` can compare.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeCommand, decodeGenesis, encodeCommand, encodeGenesis } from '../../src/chat/command-codec.ts';
import type { ChatCommand, CommandBody } from '../../src/chat/commands/index.ts';
import { accountIndex, clientKey, connectionNumber, messageId } from '../../src/chat/ids.ts';
import { plainly } from '../support/plain-command.ts';
import { LIMITS, send } from './harness.ts';

const wholeNumber = fc.oneof(fc.nat(300), fc.maxSafeNat());
const text = fc.oneof(
  fc.string({ maxLength: 400 }),
  fc.string({ unit: 'binary', maxLength: 400 }),
  fc.constant('\uFEFFwith a mark'),
);
/** The codec packs a string of 32 hexadecimal digits, so generate those as well as arbitrary text. */
const digest = fc.oneof(
  fc.string({ unit: fc.constantFrom('0', '5', '9', 'a', 'f'), minLength: 32, maxLength: 32 }),
  text,
);

const body: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.record({ kind: fc.constant('create' as const), name: text, passwordHash: fc.option(text) }),
  fc.record({
    kind: fc.constant('login' as const),
    id: text,
    proof: fc.oneof(
      fc.constant({ kind: 'none' as const }),
      fc.record({
        kind: fc.constant('checked' as const),
        account: wholeNumber.map(accountIndex),
        credentialVersion: wholeNumber,
        passwordMatches: fc.boolean(),
      }),
    ),
  }),
  fc.constant({ kind: 'logout' as const }),
  fc.record({ kind: fc.constant('send' as const), to: text, text, wallTimeMs: wholeNumber }),
  fc.record({ kind: fc.constant('collect' as const), id: text }),
  fc.record({ kind: fc.constant('delivered' as const), upTo: wholeNumber }),
  fc.record({ kind: fc.constant('delete' as const), id: text }),
  fc.record({ kind: fc.constant('hello' as const), client: digest.map(clientKey), floor: wholeNumber }),
  fc.record({ kind: fc.constant('acknowledge' as const), message: wholeNumber.map(messageId) }),
);

const command: fc.Arbitrary<ChatCommand> = fc.record({
  connection: wholeNumber.map(connectionNumber),
  request: fc.option(fc.record({ number: wholeNumber, fingerprint: digest })),
  body,
});

describe('encodeCommand and decodeCommand', () => {
  it('round-trip any command', async () => {
    await fc.assert(
      fc.property(command, (original) => {
        expect(plainly(decodeCommand(encodeCommand(original)))).toEqual(original);
      }),
    );
  });

  it('decode a command inside a larger buffer, without reading past its end', async () => {
    await fc.assert(
      fc.property(
        command,
        fc.uint8Array({ maxLength: 9 }),
        fc.uint8Array({ maxLength: 9 }),
        (original, before, after) => {
          const bytes = encodeCommand(original);
          const end = before.length + bytes.length;
          const buffer = Uint8Array.of(...before, ...bytes, ...after);
          expect(plainly(decodeCommand(buffer, before.length, end))).toEqual(original);
          expect(decodeCommand(buffer, before.length, end - 1)).toBeNull();
        },
      ),
    );
  });

  it('decode truncated or overlong bytes as null', async () => {
    await fc.assert(
      fc.property(command, fc.nat(), (original, cutAt) => {
        const bytes = encodeCommand(original);
        expect(decodeCommand(bytes.subarray(0, cutAt % bytes.length))).toBeNull();
        expect(decodeCommand(Uint8Array.of(...bytes, 0))).toBeNull();
      }),
    );
  });

  it('decode arbitrary bytes as null or a valid command, and never throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
        const decoded = plainly(decodeCommand(bytes));
        if (decoded !== null) expect(plainly(decodeCommand(encodeCommand(decoded)))).toEqual(decoded);
      }),
    );

    // The first byte is the format, and there is no format 2.
    expect(decodeCommand(Uint8Array.of(2, 3, 1))).toBeNull();
    // A `send` (code 4) on connection 1, whose one-byte recipient 0xff is not UTF-8.
    expect(decodeCommand(Uint8Array.of(1, 4, 1, 1, 0xff, 0, 0))).toBeNull();
  });

  it('encode a message compactly', () => {
    const bytes = encodeCommand({
      connection: connectionNumber(7),
      request: null,
      body: send('wayne', 'hello there'),
    });
    // Format, kind and connection take a byte each. Then come the recipient (a length byte and 5 letters),
    // the time, and the text (a length byte and 11 characters).
    expect(bytes.length).toBe(1 + 1 + 1 + 6 + 6 + 12);
  });

  it('throw RangeError for a negative, fractional, NaN or unsafe number', () => {
    for (const wrong of [-1, 0.5, Number.NaN, 2 ** 53]) {
      const original = { connection: connectionNumber(wrong), request: null, body: send('a', 'b') };
      expect(() => encodeCommand(original)).toThrow(RangeError);
    }
  });
});

describe('encodeGenesis and decodeGenesis', () => {
  it('round-trip the limits, and decode malformed bytes as null', () => {
    const bytes = encodeGenesis(LIMITS);
    expect(decodeGenesis(bytes)).toEqual(LIMITS);
    expect(decodeGenesis(bytes.subarray(1))).toBeNull();
    expect(decodeGenesis(bytes.subarray(0, -1))).toBeNull();
    expect(decodeGenesis(Uint8Array.of(...bytes, 1))).toBeNull();
    expect(decodeGenesis(new Uint8Array())).toBeNull();
  });
});
