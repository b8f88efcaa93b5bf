import { changeNothing, defineCommand, isRefusal, refuse, type Decision } from '../rules/command.ts';
import { TICKET_EXTENSION, uploadTicket } from '../rules/upload-tickets.ts';
import { list, message, name, textInPlace, type ValueOf } from '../schema/field.ts';
import { group, oneOf } from '../schema/group.ts';
import { fault, firstField } from '../schema/line.ts';
import { messageId } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { MessageMetadata, storedFile } from '../state/message-metadata.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import type { Account } from '../state/records.ts';
import { FILE_ID, claimFiles, sendTo } from './file.ts';
import { replyTo } from './reply.ts';

export const MAX_FILES = 10;
/** Matches a target that names the message to reply to, such as `reply=17`. */
const REPLY_TARGET = /^(reply|comment)=([1-9][0-9]{0,14})$/;

/**
 * Where the files go: to a conversation, or in reply to a message. A `comment` is a reply that appears only
 * in its thread.
 */
const target = oneOf('target', { conversation: { to: name }, reply: { message }, comment: { message } });
type Target = ValueOf<typeof target>;

/** The files of a message, each with the text of its line. */
export const fileParts = list(group('part', { text: textInPlace, file: storedFile }));

/**
 * Sends several files as one message. It is stored as consecutive lines (history entries) with one file each,
 * because older clients can show only one file per line. Before a node submits this command, it builds each
 * line's text, and has a majority of the nodes store the files.
 */
export const files = defineCommand('files', {
  code: 87,
  fields: {
    target,
    parts: fileParts,
    ticket: uploadTicket,
  },
  sender: 'account',
  sinceVersion: 6,
  extensions: TICKET_EXTENSION,
  needsSpaceFor: 'line', // Refused while the history has no space for another entry.
  decide(state, caller, { target: to, parts, ticket }) {
    const [first] = parts;
    if (first === undefined || parts.length > MAX_FILES) return refuse('too-many-files', '', MAX_FILES);
    const attachments = parts.map(({ file }) => file);
    const claim = claimFiles(state, caller.index, attachments, ticket);
    if (isRefusal(claim)) return claim;
    const { result, changes } = decideFirstLine(state, caller, to, first.text);
    // The first change adds the first line, to a room or as a direct message, and is the template for the
    // line of each file. Without it, the message was refused.
    const [template] = changes;
    if (template?.kind !== 'addRoomLine' && template?.kind !== 'sendDirect') return changeNothing(result);
    const recipient = template.kind === 'sendDirect' ? state.accounts.get(template.to) : undefined;
    const limit = state.limits.mailboxMessages;
    if (recipient !== undefined && recipient.mailbox.size + recipient.outstanding + parts.length > limit)
      return changeNothing({ kind: 'mailbox-full', recipient: recipient.name, limit });
    return { result, changes: fileLines(state, template, parts, claim) };
  },

  syntax: 'files|#lobby|ID,ID|caption',
  parse(rest) {
    const [to, remainder] = firstField(rest);
    const [idList, caption] = firstField(remainder);
    const ids = idList.split(',').map((it) => it.trim());
    const [, kind, replyTarget] = REPLY_TARGET.exec(to) ?? [];

    if (to === '' || (kind === undefined && to.includes('=') && !to.startsWith('#')))
      return fault('files takes a conversation, reply=17 or comment=17, as in files|#lobby|ID,ID|caption');
    if (ids.length > MAX_FILES || !ids.every((id) => FILE_ID.test(id)))
      return fault(`files takes the IDs of 1 to ${MAX_FILES} uploads, as in files|#lobby|ID,ID|caption`);

    const parsedTarget: Target =
      kind === 'reply' || kind === 'comment'
        ? { kind, message: messageId(Number(replyTarget)) }
        : { kind: 'conversation', to };
    return { target: parsedTarget, ids, caption: caption ?? '' };
  },
  help: null,
  slashCommand: null,
});

/** The changes that add a line like `template` for each file. `claim` is the result of `claimFiles`. */
export function fileLines(
  state: ChatState,
  template: Extract<Change, { readonly kind: 'addRoomLine' | 'sendDirect' }>,
  parts: ValueOf<typeof fileParts>,
  claim: readonly Change[],
): readonly Change[] {
  const lines = parts.flatMap(({ text, file }, position): readonly Change[] => [
    {
      ...template,
      line: {
        ...template.line,
        text,
        flags: (template.line.flags ?? 0) | (position === 0 ? 0 : FLAG.continued),
      },
    },
    {
      kind: 'setMetadata',
      metadata: { ...MessageMetadata.create({ message: messageId(state.nextMessage + position) }), file },
    },
  ]);
  return [...lines, ...claim, { kind: 'evictFiles', sender: template.line.sender }];
}

/** Decides the message as if it had only its first line. */
function decideFirstLine(
  state: ChatState,
  caller: Readonly<Account>,
  to: Target,
  text: ValueOf<typeof textInPlace>,
): Decision<never> {
  if (to.kind === 'conversation') return sendTo(state, caller, to.to, text);
  // The cast hides the outcome from this command's type, because the command `reply` already declares its
  // reply text.
  return replyTo(
    state,
    caller,
    to.message,
    text,
    to.kind === 'comment' ? FLAG.thread : 0,
  ) as Decision as Decision<never>;
}
