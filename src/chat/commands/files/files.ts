import { parsePositive } from '../../../base/whole-number.ts';
import {
  changeNothing,
  defineCommand,
  isRefusal,
  refuse,
  withSharedReply,
  type Decision,
} from '../../rules/command.ts';
import { SEEN_EXTENSION, readingOnlySeen, seenLine } from '../../rules/crossed-posts.ts';
import { refuseIfMailboxFull } from '../../rules/limits.ts';
import { TICKET_EXTENSION, uploadTicket } from '../../rules/upload-tickets.ts';
import { list, message, name, textInPlace, type ValueOf } from '../../schema/field.ts';
import { group, oneOf } from '../../schema/group.ts';
import { fault, firstField } from '../../schema/line.ts';
import { messageId } from '../../ids.ts';
import { isLineChange, type Change, type LineChange } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { MessageMetadata, storedFile } from '../../state/message-metadata.ts';
import { FLAG } from '../../state/messages/message-codec.ts';
import type { Account } from '../../state/records.ts';
import { shareOfNewLine } from '../../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { FILE_ID, claimFiles, sendTo } from './file.ts';
import { replyTo } from '../messages/reply.ts';

export const MAX_FILES = 10;
/** Matches a target that names the message to reply to, such as `reply=17`. */
const REPLY_TARGET = /^(reply|comment)=(.*)$/;

/**
 * Where the files go: to a conversation, or in reply to a message. A `comment` is a reply that appears only
 * in its thread.
 */
const target = oneOf('target', { conversation: { to: name }, reply: { message }, comment: { message } });
type Target = ValueOf<typeof target>;

/** The files of a message, each with the text of its line. */
export const fileParts = list(group('part', { text: textInPlace, file: storedFile }));

/**
 * Sends several files as one message. It is stored as consecutive lines with one file each, because older
 * clients can show only one file per line. Before a node submits this command, it builds each line's text,
 * and has a majority of the nodes store the files.
 */
export const files = defineCommand('files', {
  code: 87,
  fields: {
    target,
    parts: fileParts,
    ticket: uploadTicket,
    seenUpTo: seenLine,
  },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.multiFileMessages,
  extensions: [TICKET_EXTENSION, SEEN_EXTENSION],
  needsSpaceFor: 'line',
  decide(state, caller, { target: to, parts, ticket, seenUpTo }) {
    const [first] = parts;
    if (first === undefined || parts.length > MAX_FILES) return refuse('too-many-files', '', MAX_FILES);

    const attachments = parts.map(({ file }) => file);
    const claim = claimFiles(state, caller.index, attachments, ticket);
    if (isRefusal(claim)) return claim;

    // All lines have the same sender and target, so it is enough to decide an ordinary message with the first
    // text. If that is accepted, its one change adds a line, which is repeated for each file.
    const { result, changes } = decideFirstLine(state, caller, to, first.text);
    const [firstLine] = changes;
    if (!isLineChange(firstLine)) return changeNothing(result);

    // A mailbox needs space for all the lines, and has been checked for one only.
    const recipient = firstLine.kind === 'sendDirect' ? state.accounts.get(firstLine.to) : undefined;
    const full = recipient === undefined ? null : refuseIfMailboxFull(state, recipient, parts.length);
    if (full !== null) return full;

    return readingOnlySeen(state, seenUpTo, { result, changes: fileLines(state, firstLine, parts, claim) });
  },

  syntax: 'files|#lobby|ID,ID|caption',
  /** The line has only the uploads' IDs and a caption. The node builds `parts` and `ticket` from them. */
  parse(rest) {
    const [to, remainder] = firstField(rest);
    const [idList, caption] = firstField(remainder);

    const parsedTarget = parseTarget(to);
    if (parsedTarget === null)
      return fault('files takes a conversation, reply=17 or comment=17, as in files|#lobby|ID,ID|caption');

    const ids = idList.split(',').map((it) => it.trim());
    if (ids.length > MAX_FILES || !ids.every((id) => FILE_ID.test(id)))
      return fault(`files takes the IDs of 1 to ${MAX_FILES} uploads, as in files|#lobby|ID,ID|caption`);

    return { target: parsedTarget, ids, caption: caption ?? '' };
  },
  help: null,
  slashCommand: null,
});

/** Parses `#lobby`, `ann`, `reply=17` or `comment=17`. Returns null for anything else. */
function parseTarget(to: string): Target | null {
  const [, kind, replyTarget = ''] = REPLY_TARGET.exec(to) ?? [];
  const id = parsePositive(replyTarget);
  if (id !== null && (kind === 'reply' || kind === 'comment')) return { kind, message: messageId(id) };

  // A room's display name may have a `=`, but an account's name cannot.
  const isMalformedReply = to.includes('=') && !to.startsWith('#');
  return to === '' || isMalformedReply ? null : { kind: 'conversation', to };
}

/**
 * The changes that store a message with files. Each file gets a copy of `firstLine` with its own text.
 * `claim` is the result of `claimFiles`, and records the uploads as sent.
 */
export function fileLines(
  state: ChatState,
  firstLine: LineChange,
  parts: ValueOf<typeof fileParts>,
  claim: readonly Change[],
): readonly Change[] {
  const { line } = firstLine;
  const lines = parts.flatMap(({ text, file }, position): readonly Change[] => {
    // The lines get consecutive IDs. The flag tells clients to show a line as a part of the one before it.
    const id = messageId(state.nextMessage + position);
    const flags = (line.flags ?? 0) | (position === 0 ? 0 : FLAG.continued);
    return [
      { ...firstLine, line: { ...line, text, flags } },
      { kind: 'setMetadata', metadata: { ...MessageMetadata.create({ message: id }), file } },
    ];
  });

  // The new files may exceed a limit, in which case the oldest ones are removed.
  return [...lines, ...claim, { kind: 'evictFiles', share: shareOfNewLine(state, line.sender) }];
}

/** Decides the message as if it had only its first line, and no file. */
function decideFirstLine(
  state: ChatState,
  caller: Readonly<Account>,
  to: Target,
  text: ValueOf<typeof textInPlace>,
): Decision<never> {
  if (to.kind === 'conversation') return sendTo(state, caller, to.to, text);

  const flags = to.kind === 'comment' ? FLAG.thread : 0;
  return withSharedReply(replyTo(state, caller, to.message, text, flags));
}
