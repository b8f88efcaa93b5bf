import { defineCommand, type Decision } from '../../rules/command.ts';
import { rewrite } from '../../rules/messages.ts';
import { message, text, type ValueOf } from '../../schema/field.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { MessageMetadata } from '../../state/message-metadata.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { seesMessage } from './visible-message.ts';

interface Edit {
  readonly message: ValueOf<typeof message>;
  readonly text: string;
}

/**
 * Changes the text of a message. It also appends an `edit` event to the conversation, which updates devices
 * that already have the message.
 */
export const edit = defineCommand('edit', {
  code: 17,
  fields: { message, text },
  sender: 'account',
  sinceVersion: VERSION_WITH.messageMetadata,
  needsSpaceFor: 'line',
  decide(state, caller, body) {
    const decision = decideEdit(state, caller, body, seesMessage);
    const [rewritten, ...notifications] = decision.changes;
    // The first change replaces the text, and the others announce that. A refusal has no changes.
    if (rewritten === undefined) return decision;

    // The metadata's `edit` is the ID of the announcing event, which is the next line. A file stays attached
    // only if the new text still links to it.
    const oldMetadata =
      state.messageMetadata.get(body.message) ?? MessageMetadata.create({ message: body.message });
    const keepsFile = oldMetadata.file !== null && body.text.includes(`/files/${oldMetadata.file.id}/`);
    const metadata = { ...oldMetadata, edit: state.nextMessage, file: keepsFile ? oldMetadata.file : null };

    return {
      result: decision.result,
      changes: [rewritten, { kind: 'setMetadata', metadata }, ...notifications],
    };
  },
  olderRules: { [VERSION_WITH.edits]: (state, caller, body) => decideEdit(state, caller, body) },

  syntax: 'edit|17|text',
  help: 'change a message that you sent, by its number; delete|17',
  slashCommand: {
    usage: '/edit TEXT',
    line: 'edit|MINE|TEXT',
    action: 'rewrite',
    help: 'edit your last message',
    helpPage: 'talk',
  },
  replies: { edited: 'you changed message {subject}' },
});

const decideEdit = (
  state: ChatState,
  caller: Readonly<Account>,
  { message: id, text: newText }: Edit,
  canSee?: typeof seesMessage,
): Decision<'edited'> =>
  rewrite(
    state,
    caller,
    id,
    { action: 'edited', newKind: 'edited', announcement: 'edit', text: newText },
    canSee,
  );
