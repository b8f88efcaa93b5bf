import {
  DEFAULT_CONVERSATION_LIMITS,
  type ConversationLimits,
} from '../../../src/chat/state/conversation.ts';
import { Team } from './team.ts';

/** A `Team` whose limits on rooms and blocks differ from the defaults. */
export function teamWithLimits(limits: Partial<ConversationLimits>): Team {
  const team = new Team();
  team.chat.n1.service.nodeCommands.limitConversations(
    { ...DEFAULT_CONVERSATION_LIMITS, ...limits },
    () => {},
  );
  team.chat.settle();
  return team;
}
