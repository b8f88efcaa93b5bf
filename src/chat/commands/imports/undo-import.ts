import { defineInternalCommand } from '../../rules/command.ts';
import { list, text } from '../../schema/field.ts';
import type { ConversationIndex } from '../../ids.ts';
import { importedEnd } from '../../state/changes/imported.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { operatorResult } from '../../state/result.ts';
import { removalOf } from '../../rules/rooms.ts';
import { hooksOfRoom } from '../../state/settings-and-hooks.ts';
import { auditChange } from '../../rules/audit.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * The maximum number of lines that one command removes from direct conversations. Rooms do not count, because
 * a room is deleted at once and its lines are removed later.
 */
const MAX_LINES = 1_000;

/**
 * Undoes an import by deleting its conversations, except those in which a user has written since. A long
 * direct conversation is deleted only when its last line is gone, which takes several of these commands. The
 * result counts the deleted conversations, and the audit log gets one entry. The stored kind is `unbring`.
 */
export const undoImport = defineInternalCommand('unbring', {
  code: 85,
  fields: {
    /** The operator's name, for the audit log. */
    operator: text,
    /** The export's name, for the audit log. */
    from: text,
    /** The IDs that the conversations had in the export. */
    origins: list(text),
  },
  sender: 'node',
  sinceVersion: VERSION_WITH.imports,
  decide(state, _node, { operator, from: exportName, origins }) {
    const { conversations } = state;
    const changes: Change[] = [];
    let deletedCount = 0;
    let lineBudget = MAX_LINES;

    for (const origin of new Set(origins)) {
      const index = conversations.findByOrigin(origin);
      if (index === undefined || lineBudget === 0 || hasPostsSinceImport(state, index)) continue;

      const isDirect = conversations.table.get(index)?.kind === 'pair';
      const lineCount = isDirect ? conversations.lines.size(index) : 0;
      // A room's webhooks are deleted with it.
      changes.push(...hooksOfRoom(state, index).map(removalOf));
      // The conversation is gone only if the budget covers all its lines.
      changes.push({ kind: 'removeImported', conversation: index, max: lineBudget });
      if (lineCount <= lineBudget) deletedCount += 1;
      lineBudget -= Math.min(lineBudget, lineCount);
    }

    const subject = `${deletedCount} ${deletedCount === 1 ? 'conversation' : 'conversations'}`;
    if (deletedCount > 0)
      changes.push(auditChange(state, { by: operator, what: 'delete', subject, note: `from ${exportName}` }));
    return { result: operatorResult(subject, deletedCount), changes };
  },
});

/**
 * Whether a user has written in the conversation since its import, so that its last line is not the last
 * imported one.
 */
function hasPostsSinceImport(state: ChatState, index: ConversationIndex): boolean {
  const { importedMs, lastMs } = importedEnd(state, index);
  return importedMs !== lastMs;
}
