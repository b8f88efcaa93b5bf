import * as fc from 'fast-check';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { LEVELS } from '../../../src/chat/state/conversation.ts';
import { fittedStep, interleaved, type RandomLog } from './random-conversations.ts';

const room = fc.constantFrom('#hall', '#Den', '#nook', '#general');
const name = fc.constantFrom('ann', 'Bob', 'cleo');

/** The commands for ranks, room settings and profiles that version 4 of the rules added. */
const ranks: fc.Arbitrary<CommandBody> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('rank' as const),
      room,
      name,
      rank: fc.constantFrom(
        'operator' as const,
        'operator' as const,
        'member' as const,
        'banned' as const,
        'none' as const,
      ),
    }),
  },
  {
    weight: 4,
    arbitrary: fc
      .tuple(
        room,
        fc.constantFrom(
          ['name', '#hall'],
          ['name', '#HALL'],
          ['name', '#attic'],
          ['entry', 'open'],
          ['entry', 'invited'],
          ['shows', 'all'],
          ['shows', 'joining'],
        ) as fc.Arbitrary<['name' | 'entry' | 'shows', string]>,
      )
      .map(([roomName, [setting, to]]) => ({ kind: 'room' as const, room: roomName, setting, to })),
  },
  fc.record({ kind: fc.constant('invite' as const), room, name }),
  fc.record({ kind: fc.constant('remove' as const), room, name }),
  fc.record({ kind: fc.constant('leave' as const), room }),
  fc.record({
    kind: fc.constant('send' as const),
    to: fc.oneof(room, name),
    text: fc.constantFrom('x', '@ann?', 'hey @all.', 'mail bob@ann @bobby'),
    wallTimeMs: fc.constant(1e12),
  }),
  fc.record({
    kind: fc.constant('notify' as const),
    conversation: fc.oneof(room, name),
    level: fc.constantFrom(...LEVELS),
  }),
  fc.record({
    kind: fc.constant('profile' as const),
    part: fc.constantFrom('name' as const, 'status' as const, 'away' as const, 'bot' as const),
    words: fc.constantFrom('', 'Müller', 'ann', 'yes'),
  }),
  fc.constant({ kind: 'welcome' as const }),
  fc.constant({ kind: 'create' as const, name: 'all', passwordHash: null }),
  fc.record({
    kind: fc.constant('operate' as const),
    operator: fc.constant('root'),
    command: fc.record({
      kind: fc.constant('welcome' as const),
      rooms: fc.constantFrom('', '#general', '#hall #nook'),
    }),
  }),
);

/** Interleaves these commands with the steps of another random log. */
export const withRanks = (log: RandomLog): RandomLog => interleaved(log, fittedStep(ranks));
