import { plantedByUs, type Mutant } from '../mutant.ts';

type Bug = Omit<Mutant, 'origin' | 'heldBy'>;

const heldBy = (test: string, bugs: readonly Bug[]): readonly Mutant[] =>
  bugs.map((bug) => ({ ...bug, origin: plantedByUs, heldBy: `test/chat/conversations/${test}.test.ts` }));

/** Planted bugs in adding members to rooms, and in version 8's corrections of the rules for rooms. */
export const addedMemberBugs: readonly Mutant[] = [
  ...heldBy('added-members', [
    {
      name: 'leavers-are-added-again',
      breaks: 'A user who has left a room can be added to it again and again.',
      file: 'src/chat/commands/rooms/add.ts',
      find: 'mayHaveLeft(state, person, room.index) || ',
      replace: '',
    },
    {
      name: 'dropped-rooms-are-forgotten',
      breaks: 'A user who has left many rooms can be added to the oldest of them again.',
      file: 'src/chat/state/left-rooms.ts',
      find: 'allUpTo: dropped ?? before.allUpTo',
      replace: 'allUpTo: before.allUpTo',
    },
    {
      name: 'eleven-unopened-rooms',
      breaks: 'One user can add another to more than ten rooms that they have not opened.',
      file: 'src/chat/commands/rooms/add.ts',
      find: '>= MAX_UNOPENED_ROOMS',
      replace: '> MAX_UNOPENED_ROOMS',
    },
    {
      name: 'added-rooms-use-up-the-limit',
      breaks: 'Others can stop a user from joining rooms, by adding them to enough of their own.',
      file: 'src/chat/state/conversation-tables.ts',
      find: ' - this.added.countOf(account)',
      replace: '',
    },
    {
      name: 'passed-on-rooms-evade-the-quota',
      breaks: 'One user can use up the limit on rooms, by leaving each new room to somebody whom they added.',
      file: 'src/chat/state/conversation-tables.ts',
      find: 'this.added.countPassedOnBy(account)',
      replace: '0',
    },
  ]),
  ...heldBy('corrections-of-version-8', [
    {
      name: 'deactivated-members-inherit',
      breaks: 'A room passes to a deactivated member although an active one remains.',
      file: 'src/chat/rules/rooms.ts',
      find: ' && !isPassedOver(state, account)',
      replace: '',
    },
    {
      name: 'withdrawal-by-hand-lifts-a-removal',
      breaks: 'Any member can lift a removal, by inviting the user and withdrawing that.',
      file: 'src/chat/rules/rooms.ts',
      find: 'rules < VERSION_WITH.lastingRemovals',
      replace: 'rules <= VERSION_WITH.lastingRemovals',
    },
    {
      name: 'third-author-edits-elsewhere',
      breaks: "A third author's edit in an imported direct conversation is reported in another one.",
      file: 'src/chat/commands/messages/own-message.ts',
      find: 'rules >= VERSION_WITH.editsInPlace',
      replace: 'rules > VERSION_WITH.editsInPlace',
    },
  ]),
];
