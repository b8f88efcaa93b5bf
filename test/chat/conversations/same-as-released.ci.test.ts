/*
 * The state counts memberships and hashes reactions incrementally. These tests prove that the outcome equals
 * that of release 0.5.1, which recomputed both.
 *
 * `talk|…` opens a group conversation, whose name looks like #a-b-c~1. A "fact" is one record's share of the
 * state hash (`low`, `high`) and of the memory use (`bytes`).
 */

import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { account, list, withMemoryCost, text } from '../../../src/chat/schema/field.ts';
import { FactDigest, type Fact } from '../../../src/chat/schema/state-hash.ts';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { MessageMetadata } from '../../../src/chat/state/message-metadata.ts';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { TypingUsersOnVersion5 } from './typing-users.ts';

const PEOPLE = Array.from({ length: 12 }, (_, at) => `p${at}`);
const EMOJI = ['👍', '🎉', '👀'];

/**
 * Plays a fixed log that keeps hitting the limits of rooms, group conversations and memory. Returns the
 * replies, and a digest of every reply, hash and size.
 */
function play(snapshotEvery: number): { readonly digest: string; readonly replies: string } {
  const users = new TypingUsersOnVersion5(...PEOPLE);
  const { chat } = users;
  users.asNode({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, roomsOfAccount: 2 } });
  users.asNode({
    kind: 'limit-chat',
    memoryMB: 1,
    storedMessages: 9_000,
    accounts: null,
    mailboxMessages: null,
  });

  const random = seededRandom(1);
  const pick = (values: readonly string[]): string => values[random.below(values.length)]!;
  /** The four ordinary rooms, followed by the group conversations as they are created. */
  const rooms = ['#a', '#b', '#c', '#d'];
  const recentMessageId = (): number => Math.max(1, users.views.last - random.below(6));
  const lineGenerators = [
    () => `talk|${pick(PEOPLE)},${pick(PEOPLE)},${pick(PEOPLE)}`,
    () => `${pick(['create', 'join', 'join', 'leave'])}|${pick(rooms.slice(0, 4))}`,
    () => `${pick(['join', 'leave', 'leave'])}|${pick(rooms)}`,
    () => `${pick(['invite', 'remove'])}|${pick(rooms.slice(0, 4))}|${pick(PEOPLE)}`,
    () => `rank|${pick(rooms.slice(0, 4))}|${pick(PEOPLE)}|${pick(['banned', 'member', 'operator'])}`,
    () => `3|${pick(rooms.slice(0, 4))}|${'x'.repeat(7_000 + random.below(1_000))}`,
    () => `${pick(['react', 'react', 'unreact'])}|${recentMessageId()}|${pick(EMOJI)}`,
    () => `react|${recentMessageId()}|${pick(EMOJI)}`,
    () => pick([`delete|${recentMessageId()}`, `edit|${recentMessageId()}|shorter`]),
  ];

  const digest = createHash('sha256');
  const replies: string[] = [];
  for (let step = 1; step <= 12_000; step += 1) {
    const reply = users.type(pick(PEOPLE), lineGenerators[random.below(lineGenerators.length)]!());
    const group = /you are in (#\S+~\d+)/.exec(reply)?.[1];
    if (group !== undefined && !rooms.includes(group)) rooms.push(group);
    replies.push(reply);
    digest.update(`${reply} ${chat.machine.stateHash()} ${chat.machine.memoryUse().usedBytes}\n`);
    if (step % snapshotEvery === 0) chat.machine = copyOf(chat.machine);
  }
  return { digest: digest.digest('hex').slice(0, 16), replies: replies.join('\n') };
}

describe('incremental counts of memberships and metadata sizes', () => {
  it.each([Infinity, 500])(
    'give the replies, hashes and sizes of 0.5.1, with a snapshot every %d commands',
    (snapshotEvery) => {
      const { digest, replies } = play(snapshotEvery);

      // The log must have reached each limit, and removed a reaction ("took back").
      for (const expectedReply of [
        /already in 2 rooms/,
        /already in 20 talks/,
        /is in too many talks/,
        /you took back/,
      ])
        expect(expectedReply.test(replies), expectedReply.source).toBe(true);

      // Recorded with 0.5.1, which counted and hashed everything again for each command.
      expect(digest).toBe('67dc70c672a29f82');
    },
  );
});

describe('MessageMetadata.fact', () => {
  const numbersOf = ({ low, high, bytes }: Fact): readonly number[] => [low, high, bytes];

  it('equals a digest that hashes each reacting account separately', async () => {
    const accounts = fc.array(fc.oneof(fc.nat(2_000), fc.maxSafeNat()).map(accountIndex), { maxLength: 60 });
    await fc.assert(
      fc.property(fc.array(fc.record({ emoji: fc.string(), by: accounts })), (reactions) => {
        // Hash as 0.5.1 did: the fact's tag (34) and base size (200 bytes), the message ID (7), no edit (0),
        // the reactions, and at the end no file (0). An emoji adds 60 bytes, and each account 16.
        const digest = new FactDigest().begin(34, 200).whole(7).whole(0).whole(reactions.length);
        for (const { emoji, by } of reactions) {
          text.hash(digest.addBytes(60), emoji);
          list(withMemoryCost(16, account)).hash(digest, by);
        }

        const metadata = { ...MessageMetadata.create({ message: messageId(7) }), reactions };
        expect(numbersOf(MessageMetadata.fact(metadata))).toEqual(numbersOf(digest.whole(0)));
      }),
    );
  });
});
