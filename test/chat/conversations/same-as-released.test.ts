import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { account, list, withMemoryCost, text } from '../../../src/chat/schema/field.ts';
import { FactDigest, type Fact } from '../../../src/chat/schema/state-hash.ts';
import { accountIndex, messageId } from '../../../src/chat/ids.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { MessageMetadata } from '../../../src/chat/state/message-metadata.ts';
import { seededRandom } from '../../../src/raft/core/random.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { copyOf } from '../snapshot/carry.ts';
import { TypedUnderVersion5 } from './typed.ts';

const PEOPLE = Array.from({ length: 12 }, (_, at) => `p${at}`);
const EMOJI = ['👍', '🎉', '👀'];

/** Plays a fixed log that keeps hitting the limits of rooms, talks and memory. Returns a digest of every reply, hash and size, and the replies. */
function play(snapshotEvery: number): { readonly digest: string; readonly replies: string } {
  const people = new TypedUnderVersion5(...PEOPLE);
  const { chat } = people;
  people.node({ kind: 'configure', limits: { ...DEFAULT_CONVERSATION_LIMITS, roomsOfAccount: 2 } });
  people.node({
    kind: 'limit-chat',
    memoryMB: 1,
    storedMessages: 9_000,
    accounts: null,
    mailboxMessages: null,
  });
  const random = seededRandom(1);
  const any = (of: readonly string[]): string => of[random.below(of.length)]!;
  const rooms = ['#a', '#b', '#c', '#d'];
  const recent = (): number => Math.max(1, people.views.last - random.below(6));
  const lines = [
    () => `talk|${any(PEOPLE)},${any(PEOPLE)},${any(PEOPLE)}`,
    () => `${any(['create', 'join', 'join', 'leave'])}|${any(rooms.slice(0, 4))}`,
    () => `${any(['join', 'leave', 'leave'])}|${any(rooms)}`,
    () => `${any(['invite', 'remove'])}|${any(rooms.slice(0, 4))}|${any(PEOPLE)}`,
    () => `rank|${any(rooms.slice(0, 4))}|${any(PEOPLE)}|${any(['banned', 'member', 'operator'])}`,
    () => `3|${any(rooms.slice(0, 4))}|${'x'.repeat(7_000 + random.below(1_000))}`,
    () => `${any(['react', 'react', 'unreact'])}|${recent()}|${any(EMOJI)}`,
    () => `react|${recent()}|${any(EMOJI)}`,
    () => any([`delete|${recent()}`, `edit|${recent()}|shorter`]),
  ];
  const digest = createHash('sha256');
  const replies: string[] = [];
  for (let step = 1; step <= 12_000; step += 1) {
    const reply = people.type(any(PEOPLE), lines[random.below(lines.length)]!());
    const talk = /you are in (#\S+~\d+)/.exec(reply)?.[1];
    if (talk !== undefined && !rooms.includes(talk)) rooms.push(talk);
    replies.push(reply);
    digest.update(`${reply} ${chat.machine.stateHash()} ${chat.machine.room().usedBytes}\n`);
    if (step % snapshotEvery === 0) chat.machine = copyOf(chat.machine, NEXT_RULES);
  }
  return { digest: digest.digest('hex').slice(0, 16), replies: replies.join('\n') };
}

describe('counted memberships and sizes of margins', () => {
  it.each([Infinity, 500])(
    'give the replies, hashes and sizes of 0.5.1, with a snapshot every %d commands',
    (every) => {
      const { digest, replies } = play(every);
      for (const limit of [
        /already in 2 rooms/,
        /already in 20 talks/,
        /is in too many talks/,
        /you took back/,
      ])
        expect(limit.test(replies), limit.source).toBe(true);
      // Recorded with 0.5.1, which counted and hashed everything again for each command.
      expect(digest).toBe('67dc70c672a29f82');
    },
  );
});

describe('the fact of a margin', () => {
  const numbersOf = ({ low, high, bytes }: Fact): readonly number[] => [low, high, bytes];

  it('equals the one that is hashed account by account (property)', () => {
    const accounts = fc.array(fc.oneof(fc.nat(2_000), fc.maxSafeNat()).map(accountIndex), { maxLength: 60 });
    fc.assert(
      fc.property(fc.array(fc.record({ emoji: fc.string(), by: accounts })), (reactions) => {
        const digest = new FactDigest().begin(34, 200).whole(7).whole(0).whole(reactions.length);
        for (const { emoji, by } of reactions) {
          text.hash(digest.addBytes(60), emoji);
          list(withMemoryCost(16, account)).hash(digest, by);
        }
        const margin = { ...MessageMetadata.create({ message: messageId(7) }), reactions };
        expect(numbersOf(MessageMetadata.fact(margin))).toEqual(numbersOf(digest.whole(0)));
      }),
    );
  });
});
