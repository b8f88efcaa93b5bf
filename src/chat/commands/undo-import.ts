import { changeNothing, internalCommand } from '../rules/command.ts';
import { list, text } from '../schema/field.ts';
import type { ConversationIndex } from '../ids.ts';
import { importedEnd } from '../state/changes/imported.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';

/** The most lines of direct messages that one command removes. A room's lines are removed gradually after the room is deleted. */
const MAX_LINES = 1_000;

/**
 * Deletes imported conversations, unless a user has written there since. Long direct conversations take several of these commands. The result counts
 * the deleted conversations, and the audit log gets one entry.
 */
export const undoImport = internalCommand('unbring', {
  code: 85,
  /** `by` names the operator, and `from` the export, for the audit log. `origins` are the conversations' IDs in the export. */
  fields: { by: text, from: text, origins: list(text) },
  by: 'node',
  since: 5,
  decide(state, _node, { by, from, origins }) {
    const { conversations, people } = state;
    const changes: Change[] = [];
    let count = 0;
    let budget = MAX_LINES;
    for (const origin of new Set(origins)) {
      const index = conversations.findByOrigin(origin);
      if (index === undefined || budget === 0 || hasLocalPosts(state, index)) continue;
      const isPair = conversations.table.get(index)?.kind === 'pair';
      const lines = isPair ? conversations.lines.size(index) : 0;
      changes.push(
        ...state.hooksIn.of(index).map(({ account }): Change => ({ kind: 'deleteHookBot', bot: account })),
        { kind: 'removeImported', conversation: index, max: budget },
      );
      if (lines <= budget) count += 1;
      budget -= Math.min(budget, lines);
    }
    const subject = `${count} ${count === 1 ? 'conversation' : 'conversations'}`;
    const result = { kind: 'ordered', subject, count } as const;
    if (changes.length === 0) return changeNothing(result);
    const number = people.deedsEver + 1;
    const auditEntry = {
      number,
      atMs: wallTimeNow(state),
      by,
      what: 'delete',
      subject,
      note: `from ${from}`,
    } as const;
    return {
      result,
      changes: count === 0 ? changes : [...changes, { kind: 'appendAudit', entry: auditEntry }],
    };
  },
});

/** Whether a user has written in the conversation since its import. */
function hasLocalPosts(state: ChatState, index: ConversationIndex): boolean {
  const { importedMs, lastMs } = importedEnd(state, index);
  return importedMs !== lastMs;
}
