/*
 * A connection between nodes opens with a greeting or a refusal, encoded as JSON.
 *
 * `greetingOf(from, to)` builds a valid greeting. `checkGreeting` compares one with this node's ID (`self`),
 * the node that it dialled (`from`, null for an incoming connection) and its protocol versions.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import {
  decodeOpening,
  encodeOpening,
  checkGreeting,
  clockIn,
  encodeReceipt,
} from '../../../src/transport/peers/protocol.ts';
import { greetingOf } from './greetings.ts';

const jsonBytes = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));

describe('encodeOpening and decodeOpening', () => {
  it.each([null, 'ff'.repeat(16)])('round-trips a greeting with the cluster ID %s', (clusterId) => {
    const optional = { listedAt: 7, process: 'aa'.repeat(16), client: 'a:1', http: '', timings: 'fast' };
    const greeting = { ...greetingOf('n1', 'n2'), clusterId, behaviour: 3, ...optional };
    const opening = { kind: 'greeting', greeting } as const;
    expect(decodeOpening(encodeOpening(opening))).toEqual(opening);
  });

  it('ignores unknown fields from a later version', () => {
    const greeting = greetingOf('n1', 'n2');
    expect(decodeOpening(jsonBytes({ conclave: 'greeting', ...greeting, more: 1 }))).toEqual({
      kind: 'greeting',
      greeting,
    });
  });

  it('replaces control characters in a refusal, to prevent log injection', () => {
    expect(decodeOpening(encodeOpening({ kind: 'refusal', why: 'no\n\u001b[2J room' }))).toEqual({
      kind: 'refusal',
      why: 'no??[2J room',
    });
  });

  it.each([
    ['invalid JSON', new Uint8Array([1, 2, 3])],
    ['invalid UTF-8', new Uint8Array([0x22, 0xff, 0x22])],
    ['other JSON', jsonBytes({ hello: 'world' })],
    [
      'an invalid folder ID',
      jsonBytes({ conclave: 'greeting', ...greetingOf('n1', 'n2'), folderId: '../..' }),
    ],
    ...['versions', 'reads', 'from', 'to', 'folderId', 'clusterId', 'address'].map(
      (field): [string, Uint8Array] => [
        `a number as the field ${field}`,
        jsonBytes({ conclave: 'greeting', ...greetingOf('n1', 'n2'), [field]: 5 }),
      ],
    ),
    [
      'a greeting without versions',
      jsonBytes({ conclave: 'greeting', ...greetingOf('n1', 'n2'), versions: null }),
    ],
    ['a refusal without a reason', jsonBytes({ conclave: 'refusal' })],
  ])('returns null for %s', (_, frame) => {
    expect(decodeOpening(frame)).toBeNull();
  });

  it('returns null for random bytes, without throwing', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (frame) => {
        expect(decodeOpening(frame)).toBeNull();
      }),
    );
  });
});

it.each([undefined, 1_000])('clockIn reads the clock %s from a receipt', (clockMs) => {
  expect(clockIn(encodeReceipt(clockMs).subarray(4))).toBe(clockMs);
});

describe('checkGreeting', () => {
  const expected = {
    self: nodeId('n2'),
    from: nodeId('n1'),
    versions: { lowest: 2, highest: 3 },
  };
  const greeting = { ...greetingOf('n1', 'n2'), versions: { lowest: 1, highest: 2 } };

  it('admits a greeting with the expected node IDs and a common version', () => {
    expect(checkGreeting(greeting, expected)).toEqual({ kind: 'admitted' });
  });

  it('admits any sender on an incoming connection, because membership is checked elsewhere', () => {
    const fromUnknownNode = { ...greeting, from: nodeId('n9') };
    expect(checkGreeting(fromUnknownNode, { ...expected, from: null })).toEqual({ kind: 'admitted' });
  });

  it.each([
    [
      'meant for another node',
      { ...greeting, to: nodeId('n3') },
      'this is node "n2", not "n3"; compare the peer addresses in the configurations',
    ],
    [
      'of another node than the one that was dialled',
      { ...greeting, from: nodeId('n9') },
      'expected node "n1" here, but found "n9"; compare the peer addresses in the configurations',
    ],
    [
      'of a node of the same name',
      { ...greeting, from: nodeId('n2') },
      'this is node "n2" itself; every node needs its own id',
    ],
    [
      'of a version that is too old',
      { ...greeting, versions: { lowest: 1, highest: 1 } },
      '"n1" speaks peer protocol 1 and "n2" 2 to 3; upgrade the older node',
    ],
    [
      'of a version that is too new',
      { ...greeting, versions: { lowest: 4, highest: 6 } },
      '"n1" speaks peer protocol 4 to 6 and "n2" 2 to 3; upgrade the older node',
    ],
  ])('refuses a greeting %s', (_, badGreeting, why) => {
    expect(checkGreeting(badGreeting, expected)).toEqual({ kind: 'refused', why });
  });
});
