import type { ClientReply } from '../../../client/client-types.ts';
import type { ChatState } from '../model/chat-state.ts';
import type { Store } from './store.ts';

/** Lists a command in `pendingCommands` until its reply has come. */
export function whilePending(state: Store<ChatState>, command: string, reply: Promise<ClientReply>): void {
  state.change((now) => ({ ...now, pendingCommands: [...now.pendingCommands, command] }));

  const remove = (now: ChatState): ChatState => {
    const oldest = now.pendingCommands.indexOf(command);
    return { ...now, pendingCommands: now.pendingCommands.filter((_, at) => at !== oldest) };
  };
  // The notice of the command's effect follows the reply, and is handled in the next task.
  void reply.finally(() => setTimeout(() => state.change(remove)));
}
