import { plantedByUs, type Mutant } from '../mutant.ts';

const ROOMS_AND_PROFILES_TEST = 'test/chat/conversations/rooms-and-profiles.test.ts';

/** Planted bugs in room ranks, bans, notification levels and access to earlier history. */
export const rankBugs: readonly Mutant[] = [
  {
    name: 'operators-put-out-operators',
    origin: plantedByUs,
    breaks: 'Any room operator can remove other room operators, which only the owner may do.',
    file: 'src/chat/rules/rooms.ts',
    find: 'needsOwner && room.owner !== caller.index',
    replace: 'needsOwner && !isOperatorOf(room, caller.index)',
    heldBy: ROOMS_AND_PROFILES_TEST,
  },
  {
    name: 'past-read-by-newcomers',
    origin: plantedByUs,
    breaks:
      "Opening a room's history applies retroactively, so new members can read messages from before it was opened.",
    file: 'src/chat/commands/rooms/room.ts',
    find: '{ shows, opensFrom: state.nextMessage }',
    replace: '{ shows, opensFrom: 0 }',
    heldBy: ROOMS_AND_PROFILES_TEST,
  },
  {
    name: 'members-lose-the-past',
    origin: plantedByUs,
    breaks:
      "Closing a room's history does not preserve access for its members, so they lose messages that they could read.",
    file: 'src/chat/state/changes/conversations.ts',
    find: 'if (readsFrom >= membership.since || readsFrom === membership.readsFrom) continue;',
    replace: 'if (readsFrom <= membership.since || readsFrom === membership.readsFrom) continue;',
    heldBy: ROOMS_AND_PROFILES_TEST,
  },
  {
    name: 'ban-lifted-by-inviting',
    origin: plantedByUs,
    breaks: "An invitation skips the room's ban check, so any member can let a banned user back in.",
    file: 'src/chat/commands/rooms/invite.ts',
    find: "  if (membership?.kind === 'banned') return refuse('banned-there', invitee.name);\n",
    replace: '',
    heldBy: ROOMS_AND_PROFILES_TEST,
  },
  {
    name: 'level-outlives-the-place',
    origin: plantedByUs,
    breaks:
      'A notification level is kept after the user leaves the room. Snapshots omit it, so restored replicas diverge.',
    file: 'src/chat/state/changes/conversations.ts',
    find: '  if (!isMember) dropNotificationLevel(state, index, account);\n',
    replace: '',
    heldBy: ROOMS_AND_PROFILES_TEST,
  },
];
