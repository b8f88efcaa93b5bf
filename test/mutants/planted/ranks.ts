import { plantedByUs, type Mutant } from '../mutant.ts';

const RANKS = 'test/chat/conversations/rooms-and-profiles.test.ts';

/** Bugs of ranks in rooms, of what newcomers may read, and of what people tell of themselves. */
export const rankBugs: readonly Mutant[] = [
  {
    name: 'operators-put-out-operators',
    origin: plantedByUs,
    breaks: 'An operator of a room removes the others, whom only the owner can unmake.',
    file: 'src/chat/rules/rooms.ts',
    find: 'return isOperatorOf(room, person.index) && room.owner !== caller.index',
    replace: 'return isOperatorOf(room, person.index) && !isOperatorOf(room, caller.index)',
    heldBy: RANKS,
  },
  {
    name: 'past-read-by-newcomers',
    origin: plantedByUs,
    breaks: 'Who joins a room that was opened reads what was said before.',
    file: 'src/chat/commands/room.ts',
    find: "      { shows, opensFrom: state.nextMessage },\n      isUnchanged ? '' : 'lets newcomers read what is said from now on',",
    replace:
      "      { shows, opensFrom: 0 },\n      isUnchanged ? '' : 'lets newcomers read what is said from now on',",
    heldBy: RANKS,
  },
  {
    name: 'members-lose-the-past',
    origin: plantedByUs,
    breaks: 'When a room closes its history, members can no longer read what they could.',
    file: 'src/chat/state/changes/conversations.ts',
    find: 'if (readsFrom >= membership.since || readsFrom === membership.readsFrom) continue;',
    replace: 'if (readsFrom <= membership.since || readsFrom === membership.readsFrom) continue;',
    heldBy: RANKS,
  },
  {
    name: 'ban-lifted-by-inviting',
    origin: plantedByUs,
    breaks: 'Any member lets somebody in whom the operators keep out.',
    file: 'src/chat/commands/invite.ts',
    find: "    if (membership?.kind === 'banned') return refuse('banned-there', invitee.name);\n",
    replace: '',
    heldBy: RANKS,
  },
  {
    name: 'level-outlives-the-place',
    origin: plantedByUs,
    breaks: 'Replicas that were restored forget who muted a room that they had left, and others remember.',
    file: 'src/chat/state/changes/conversations.ts',
    find: "  if (membership?.kind !== 'member') dropLevel(state, index, account);\n",
    replace: '',
    heldBy: RANKS,
  },
];
