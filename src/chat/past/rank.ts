import { decideRank, type SetRank } from '../commands/rooms/rank.ts';
import { refuse, type Decision } from '../rules/command.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Account } from '../state/records.ts';

/** Replays `rank` under old rules, which let only a room's owner change the rank of its members. */
export function rankInVersion4(state: ChatState, caller: Readonly<Account>, body: SetRank): Decision {
  return decideRank(state, caller, body, (room, account) =>
    room.owner === account ? null : refuse('not-the-owner', room.name),
  );
}
