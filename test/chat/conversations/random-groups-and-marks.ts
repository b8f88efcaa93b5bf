import * as fc from 'fast-check';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import { ANY_GROUP_CONVERSATION } from '../step-fitter.ts';
import { n1 } from '../harness.ts';
import type { RawStep } from '../random-log.ts';
import { fittedStep, interleaved, type RandomLog } from './random-conversations.ts';

const room = fc.constantFrom('#hall', '#Den', '#nook', '#general');
const name = fc.constantFrom('ann', 'Bob', 'cleo');

const groupRoom = fc.constant(ANY_GROUP_CONVERSATION);

/** The commands for rooms and messages that version 5 of the rules added. */
const userCommand: fc.Arbitrary<CommandBody> = fc.oneof(
  fc.record({
    kind: fc.constant('rank' as const),
    room,
    name,
    rank: fc.constantFrom('speaker' as const, 'speaker' as const, 'member' as const, 'operator' as const),
  }),
  fc
    .tuple(
      room,
      fc.constantFrom(
        ['writes', 'all'],
        ['writes', 'operators'],
        ['writes', 'operators'],
        ['writes', 'nobody'],
        ['topics', 'all'],
        ['topics', 'operators'],
      ) as fc.Arbitrary<['writes' | 'topics', string]>,
    )
    .map(([roomName, [setting, to]]) => ({ kind: 'room' as const, room: roomName, setting, to })),
  fc.record({ kind: fc.constant('topic' as const), room, topic: fc.constantFrom('', 'tea') }),
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('unread' as const),
      message: fc.integer({ min: 1, max: 60 }).map(messageId),
    }),
  },
  fc.record({
    kind: fc.constant('read' as const),
    conversation: fc.oneof(room, name),
    message: fc.integer({ min: 1, max: 60 }).map(messageId),
    seen: fc.boolean(),
  }),
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('talk' as const),
      names: fc.constantFrom(
        ['ann', 'Bob', 'cleo'],
        ['ann', 'bob', 'CLEO'],
        ['ann', 'Bob'],
        ['cleo', 'nobody'],
      ),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('erase' as const),
      message: fc.integer({ min: 1, max: 60 }).map(messageId),
    }),
  },
  fc.record({
    kind: fc.constant('answer' as const),
    message: fc.integer({ min: 1, max: 60 }).map(messageId),
    text: fc.constant('x'),
    file: fc.record({
      id: fc.constantFrom('f5', 'f6', 'f7'),
      name: fc.constant('cake.jpg'),
      type: fc.constant('image/jpeg'),
      bytes: fc.constantFrom(10, 20, 30),
      checksum: fc.constant(''),
    }),
  }),
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constantFrom('leave' as const, 'join' as const), room: groupRoom }),
  },
  fc.record({
    kind: fc.constantFrom('invite' as const, 'remove' as const, 'hand-on' as const),
    room: groupRoom,
    name,
  }),
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('send' as const),
      to: groupRoom,
      text: fc.constant('x'),
      wallTimeMs: fc.constant(1e12),
    }),
  },
  fc.record({ kind: fc.constant('star' as const), conversation: fc.oneof(room, name), star: fc.boolean() }),
);

const anyMessage = fc.integer({ min: 1, max: 60 }).map(messageId);
const account = fc.integer({ min: 1, max: 5 }).map(accountIndex);

/**
 * Purges (`unsay`) and limit changes that nodes submit for operators. Their arguments may be stale or wrong.
 */
const nodeCommand: fc.Arbitrary<RawStep> = fc
  .oneof(
    fc.record({
      kind: fc.constant('unsay' as const),
      account,
      messages: fc.array(anyMessage, { maxLength: 20 }),
      ended: fc.array(
        fc.record({
          conversation: fc.integer({ min: 1, max: 6 }).map(conversationIndex),
          first: anyMessage,
          last: anyMessage,
          isSeen: fc.boolean(),
        }),
        { maxLength: 2 },
      ),
    }),
    fc.record({
      kind: fc.constant('limit-chat' as const),
      memoryMB: fc.constant(null),
      storedMessages: fc.constantFrom(null, 5, 40, 60),
      accounts: fc.constantFrom(null, 1, 3, 4),
      mailboxMessages: fc.constantFrom(null, 3, 15),
    }),
  )
  .map((body) => ({ kind: 'command', connection: { node: n1, number: 0 }, number: null, body }));

/** Interleaves these commands with the steps of another random log. */
export const withGroupsAndMarks = (log: RandomLog): RandomLog =>
  interleaved(
    log,
    fc.oneof({ weight: 8, arbitrary: fittedStep(userCommand) }, { weight: 1, arbitrary: nodeCommand }),
  );
