import { collectMailbox, type Collect } from '../commands/delivery/collect.ts';
import { changeNothing, type Decision, type CommandSource } from '../rules/command.ts';
import { mayUse } from '../rules/logins.ts';
import type { ChatState } from '../state/chat-state.ts';
import { accountWithId } from '../state/people.ts';

/** Replays `collect` under old rules. They ignored bans, which the node checked before submitting it. */
export function collectBeforeVersion4(
  state: ChatState,
  source: CommandSource,
  { id }: Collect,
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'no-account', id });
  if (!mayUse(source, account)) return changeNothing({ kind: 'login-first' });

  return collectMailbox(state, source, account);
}
