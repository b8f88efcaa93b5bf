import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { ByteReader } from '../../../src/chat/bytes/byte-reader.ts';
import { ByteWriter } from '../../../src/chat/bytes/byte-writer.ts';
import { encodeGenesis } from '../../../src/chat/command-codec.ts';
import { chatResult, NO_MAIL, type ChatResult } from '../../../src/chat/state/result.ts';
import { clientKey, messageId } from '../../../src/chat/ids.ts';
import { resultFact } from '../../../src/chat/state/records.ts';
import { collect, Chat, LIMITS, loggedInClient, n2, send } from '../harness.ts';
import { checkInvariants } from '../invariants.ts';
import { concatPieces, piecesOf, restore } from './snapshot-helpers.ts';

/*
 * Golden bytes and hashes of results and of a version 1 snapshot. Never change these values. A different
 * encoding needs a new version of the format or the rules, next to the old one.
 *
 * A snapshot is a sequence of items, each with its length, its kind and its fields. A message's record starts
 * with its ID as a little-endian float64 (…f03f is 1, …f83f is 1.5, …0040 is 2, …1440 is 5), followed by an
 * 8-byte digest and a 4-byte length.
 */

type GoldenResult<Kind extends ChatResult['kind']> = readonly [
  result: Extract<ChatResult, { kind: Kind }>,
  bytes: string,
  hash: string,
];

const RESULTS: { readonly [Kind in ChatResult['kind']]: GoldenResult<Kind> } = {
  created: [{ kind: 'created', name: 'Ann' }, '0003416e6e', 'b67472e4e0cd872d'],
  'name-taken': [{ kind: 'name-taken', name: 'Ann' }, '0103416e6e', '0512fd039dd245fa'],
  'logged-in': [{ kind: 'logged-in', name: 'Ann' }, '0203416e6e', '3f4be717f2d133fc'],
  'not-recognized': [{ kind: 'not-recognized', id: 'ann123' }, '0306616e6e313233', '8ed7e6151708c025'],
  'check-again': [{ kind: 'check-again' }, '04', '2c5c25b90627b196'],
  'logged-out': [{ kind: 'logged-out' }, '05', 'e4a61cc636bb6205'],
  sent: [
    { kind: 'sent', id: messageId(300), sender: 'Ann', recipient: 'Bob', wallTimeMs: 1e12, state: 'kept' },
    '06ac0203416e6e03426f6280a094a58d1d01',
    '228bf4256a44b11e',
  ],
  'no-recipient': [{ kind: 'no-recipient', to: 'Bob' }, '0703426f62', '7d04a11a1459e676'],
  'mailbox-full': [
    { kind: 'mailbox-full', recipient: 'Bob', limit: 100 },
    '0803426f6264',
    '3c356a8ab9972dd9',
  ],
  'not-logged-in': [{ kind: 'not-logged-in' }, '09', '63b0e43033d2523b'],
  collected: [
    { kind: 'collected', id: 'ann123', messages: NO_MAIL, upTo: 7 },
    '0a06616e6e31323307',
    '9cacf9dcc1f7d4ba',
  ],
  'nothing-kept': [{ kind: 'nothing-kept' }, '0b', 'fd26c3759718c7fa'],
  'no-account': [{ kind: 'no-account', id: 'ann123' }, '0c06616e6e313233', '288edcf3ff835d36'],
  'login-first': [{ kind: 'login-first' }, '0d', 'a339555e2ef07c2d'],
  deleted: [{ kind: 'deleted' }, '0e', 'c58af78793209bcf'],
  'mailbox-not-empty': [{ kind: 'mailbox-not-empty' }, '0f', '7e579121c6a46be8'],
  hello: [{ kind: 'hello' }, '10', '6554b02f7f17a39e'],
  expired: [{ kind: 'expired' }, '11', 'b44e17656c023044'],
  'below-floor': [{ kind: 'below-floor', floor: 12 }, '120c', 'c2df77c3c93d677f'],
  conflict: [{ kind: 'conflict' }, '13', '71a064331b760204'],
  'too-many-outstanding': [{ kind: 'too-many-outstanding', limit: 1024 }, '148008', '1360a6c0e4ee44ff'],
  replaced: [{ kind: 'replaced' }, '15', '9890f25cd68328ee'],
  acknowledged: [{ kind: 'acknowledged' }, '16', '3c2b19cdb0402865'],
  'not-a-client': [{ kind: 'not-a-client' }, '17', 'f5b31847a897cc2c'],
  full: [{ kind: 'full', what: 'bytes', limit: 1e9 }, '18028094ebdc03', 'b4506a66cf5fd65c'],
  unreadable: [{ kind: 'unreadable' }, '19', 'ad7751b5a4c1c5b4'],
  noted: [{ kind: 'noted' }, '1a', '5136e84bf7197bdd'],
  done: [
    { kind: 'done', action: 'said', subject: '#hall', name: 'Bob', id: messageId(300), wallTimeMs: 1e12 },
    '1b03052368616c6c03426f62ac0280a094a58d1d',
    '77c495461cf68479',
  ],
  refused: [
    { kind: 'refused', why: 'room-full', subject: '#hall', limit: 100 },
    '1c0d052368616c6c64',
    '92dca7e9aba6e323',
  ],
  ordered: [{ kind: 'ordered', subject: 'ann', count: 3 }, '1d03616e6e03', 'c76b3682c039e0a4'],
};

/**
 * The golden snapshot, in hexadecimal. It holds the state that the test "keep the snapshot bytes…" builds.
 */
const GOLDEN_SNAPSHOT = [
  '2401030164e80764080880088094ebdc0303040110666239313761306134363435356665320f020103616e6e01066120',
  '686173680108020203626f62000108020303626f740001a9010d000000000000f03faf89de9cf91571b3120000000361',
  '6e6e80d095ffbc3107666f7220626f62000000000000000000405d05af766214199e1200000003616e6e80d095ffbc31',
  '07666f7220626f74000000000000000008409ba6f770abcac9bd1800000003626f7480d095ffbc310d66726f6d206120',
  '636c69656e740000000000001040574c7f351aea60081800000003616e6e80d095ffbc310d666f7220626f6220616761',
  '696e020302020404090500016b01030100013c060100327b226b696e64223a22637265617465222c226e616d65223a22',
  '626f74222c2270617373776f726448617368223a6e756c6c7d000003626f74620602004c7b226b696e64223a2273656e',
  '64222c22746f223a22616e6e222c2274657874223a2266726f6d206120636c69656e74222c2277616c6c54696d654d73',
  '223a313730303030303030303030307d00060303626f7403616e6e80d095ffbc31002e060300207b226b696e64223a22',
  '636f6c6c656374222c226964223a22626f62313233227d020a06626f62313233000207010508026e3101060901000100',
  '01050a010001030909030100016b000001050a010003020508026e3202010b',
].join('');

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function bytesOf(result: ChatResult): Uint8Array {
  const writer = new ByteWriter();
  chatResult.write(writer, result);
  return writer.take();
}

function hashOf(result: ChatResult): string {
  const { low, high } = resultFact(clientKey('k'), 1, { fingerprint: 'f', result });
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

describe('released encodings', () => {
  it.each(Object.values(RESULTS))('keep the bytes and hash of the result %o', (result, bytes, hash) => {
    expect(hex(bytesOf(result))).toBe(bytes);
    expect(hashOf(result)).toBe(hash);

    const reader = new ByteReader(Buffer.from(bytes, 'hex'));
    expect(chatResult.read(reader)).toEqual(result);
    reader.end();
  });

  it("keep the genesis bytes of a new cluster's limits", () => {
    expect(hex(encodeGenesis(LIMITS))).toBe('0264e80764080880088094ebdc03');
  });

  it('keep the snapshot bytes and hash of a state with every kind of item', () => {
    const chat = new Chat({}, { version: 1 });
    const ann = chat.createUser('ann', undefined, 'a hash');
    chat.createUser('bob', n2);
    const bot = loggedInClient(chat, 'k', 'bot');
    for (const to of ['bob', 'bot', 'nobody']) chat.do(ann, send(to, `for ${to}`));
    chat.doNumbered(bot, 2, send('ann', 'from a client'));
    chat.restart(n2);
    chat.doNumbered(bot, 3, collect('bob123'));
    chat.do(ann, send('bob', 'for bob again'));

    expect(chat.machine.stateHash()).toBe('fb917a0a46455fe2');
    expect(hex(concatPieces(piecesOf(chat.machine)))).toBe(GOLDEN_SNAPSHOT);
  });

  it('still restore from the golden snapshot', () => {
    const machine = new ChatMachine();
    restore(machine, [Buffer.from(GOLDEN_SNAPSHOT, 'hex')]);
    expect(machine.stateHash()).toBe('fb917a0a46455fe2');
    expect(machine.recomputeHash()).toBe('fb917a0a46455fe2');
    // `checkInvariants` returns a location for each message. Of five, the one to "nobody" was refused.
    expect(checkInvariants(machine).size).toBe(4);
  });
});

describe('restoring a snapshot with corrupted messages', () => {
  /** The item that locates message 4 in a mailbox. Error texts call such a location a "place". */
  const MAILBOX_ITEM_4 = '020404';
  const restoreHex = (bytes: string) => restore(new ChatMachine(), [Buffer.from(bytes, 'hex')]);
  /** The golden snapshot with `from`, which must occur in it, replaced by `to`. */
  const changed = (from: string, to: string, state = GOLDEN_SNAPSHOT): string => {
    expect(state).toContain(from);
    return state.replace(from, to);
  };

  it('fails if the numbers of messages and locations differ', () => {
    expect(() => restoreHex(changed(MAILBOX_ITEM_4, ''))).toThrowError(
      '4 messages are in it, and 3 places for them',
    );
    // A further item locates message 2 a second time.
    expect(() => restoreHex(changed(MAILBOX_ITEM_4, '020402020404'))).toThrowError(
      '4 messages are in it, and 5 places for them',
    );
  });

  it('fails if one message has two locations and another has none', () => {
    expect(() => restoreHex(changed(MAILBOX_ITEM_4, '020403'))).toThrowError(
      'it has places for other messages than are in it',
    );
  });

  it('fails if a message has the ID of a removed one', () => {
    /** The snapshot's header changed to say that five message IDs were used, instead of four. */
    const withFifth = changed('03040110666239', '03050110666239');
    expect(() => restoreHex(changed('0d000000000000f03f', '0d0000000000001440', withFifth))).toThrowError(
      'it has places for other messages than are in it',
    );
  });

  it('succeeds with a replacement character if a byte of a text is corrupted', () => {
    const machine = new ChatMachine();
    // Replaces a "b" in the text "for bob" with the invalid byte ff.
    restore(machine, [Buffer.from(changed('07666f7220626f62', '07666f7220ff6f62'), 'hex')]);
    expect(machine.stateHash()).toBe('fb917a0a46455fe2');
    const texts = Array.from(machine.freeze().messages.values(), ({ text }) => text);
    expect(texts).toContain('for \u{fffd}ob');
  });

  it('fails if a message ID is duplicated, too high or fractional', () => {
    /** The kind of the item with the messages (0d), and the ID of the first message. */
    const firstId = '0d000000000000f03f';
    expect(() => restoreHex(changed(firstId, '0d0000000000000040'))).toThrowError(
      'message 2 cannot be, or is in it twice',
    );
    expect(() => restoreHex(changed(firstId, '0d0000000000001440'))).toThrowError(
      'message 5 cannot be, or is in it twice',
    );
    expect(() => restoreHex(changed(firstId, '0d000000000000f83f'))).toThrowError(
      'message 1.5 cannot be, or is in it twice',
    );
  });

  it('fails if a message is malformed, truncated or has the wrong digest', () => {
    /** The length of the first message's record, and its sender: the length 3, then "ann". */
    const lengths = '1200000003616e6e';
    // In order: a sender that is longer than the record, a record that is longer than the item, and the
    // largest possible length.
    expect(() => restoreHex(changed(lengths, '1200000013616e6e'))).toThrowError('an item cannot be read');
    expect(() => restoreHex(changed(lengths, 'f200000003616e6e'))).toThrowError('an item cannot be read');
    expect(() => restoreHex(changed(lengths, 'ffffffff03616e6e'))).toThrowError('an item cannot be read');

    // The digest is the 8 bytes, or 16 hexadecimal digits, before the length.
    const digest = GOLDEN_SNAPSHOT.slice(
      GOLDEN_SNAPSHOT.indexOf(lengths) - 16,
      GOLDEN_SNAPSHOT.indexOf(lengths),
    );
    expect(() => restoreHex(changed(digest, `00${digest.slice(2)}`))).toThrowError(
      'it makes a state with the hash',
    );
  });
});
