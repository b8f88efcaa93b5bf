/*
 * Sending one uploaded file: `file` sends it to a conversation, and `answer` sends it as a reply. The user
 * uploads the bytes over HTTP first, and names the upload's ID in the command. `files.ts` shares
 * `claimFiles` and `sendTo`.
 */

import { MIB } from '../../../base/units.ts';
import {
  changeNothing,
  defineCommand,
  done,
  isRefusal,
  refuse,
  withSharedReply,
  type Decision,
} from '../../rules/command.ts';
import { roomLine, roomToWriteIn } from '../../rules/rooms.ts';
import {
  TICKET_EXTENSION,
  spendTicket,
  uploadTicket,
  type CommandTicket,
} from '../../rules/upload-tickets.ts';
import { message, name, textInPlace, type ValueOf } from '../../schema/field.ts';
import { fault, firstField, isFault, lineReader } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import { timeOfLine } from '../../state/changes/lines.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { MessageMetadata, fileLimits, storedFile, type StoredFile } from '../../state/message-metadata.ts';
import { fileWithId } from '../../state/activity-marks-and-pictures.ts';
import type { Account } from '../../state/records.ts';
import { NOT_A_REPLY, sendDirect } from '../messages/send.ts';
import type { AccountIndex, MessageId } from '../../ids.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { replyTo } from '../messages/reply.ts';
import { refusesWhenFull } from '../../state/when-full.ts';
import { findPartner } from '../../state/guests.ts';

/** The fraction by which files may exceed their limit until older ones have been removed. */
const MAX_OVERSHOOT = 1 / 8;
export const FILE_ID = /^[0-9a-f]{32}$/;

/**
 * Sends a message whose text ends with the URL of a file. The submitting node has made sure that a majority
 * of the nodes stores the bytes, and supplies the file's metadata, so this rule reads no disk.
 */
export const file = defineCommand('file', {
  code: 46,
  fields: { to: name, text: textInPlace, file: storedFile, ticket: uploadTicket },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.files,
  extensions: TICKET_EXTENSION,
  needsSpaceFor: 'line',
  decide: (state, caller, { to, text, file: attachment, ticket }) =>
    withFile(state, caller, attachment, ticket, () => sendTo(state, caller, to, text)),

  syntax: 'file|#lobby|ID|caption',
  /** The node builds the text from these fields, and adds the upload's metadata. */
  parse(rest) {
    const [to, remainder] = firstField(rest);
    const [id, caption] = firstField(remainder);
    if (to === '') return fault('who is to get the file is missing, as in file|#lobby|ID|caption');
    return FILE_ID.test(id)
      ? { to, id, caption: caption ?? '' }
      : fault(
          'upload the file first: upload|81234 says how. Its answer has the ID, as in file|#lobby|ID|caption',
        );
  },
  help: 'send a file that you have uploaded; upload|81234 says how to do that, and quota shows your space',
  slashCommand: {
    usage: '/send PATH',
    line: 'file|WITH|PATH',
    action: 'file',
    help: 'send a file',
    helpPage: 'talk',
  },
});

/** Runs `send` and attaches the file to the new message, unless the file is refused. */
function withFile(
  state: ChatState,
  caller: Readonly<Account>,
  attachment: StoredFile,
  ticket: CommandTicket,
  send: () => Decision<never>,
): Decision<never> {
  const claim = claimFiles(state, caller.index, [attachment], ticket);
  if (isRefusal(claim)) return claim;

  const metadata = { ...MessageMetadata.create({ message: state.nextMessage }), file: attachment };
  const { result, changes } = send();
  // No changes means that the message was refused.
  if (changes.length === 0) return changeNothing(result);

  // Also stores the message's metadata, and removes the oldest files above the limits.
  return {
    result,
    changes: [
      ...changes,
      ...claim,
      { kind: 'setMetadata', metadata },
      { kind: 'evictFiles', share: caller.index },
    ],
  };
}

/**
 * Checks that the account may send these uploads in one message. `ticket` says who uploaded them, and when.
 * Returns a refusal, or the "claim": the changes that record the uploads as sent, so that none is sent twice.
 * The command must add these if the message is sent.
 */
export function claimFiles(
  state: ChatState,
  sender: AccountIndex,
  files: readonly StoredFile[],
  ticket: CommandTicket,
): readonly Change[] | Decision<never> {
  for (const [position, attachment] of files.entries()) {
    const isRepeated = files.findIndex(({ id }) => id === attachment.id) < position;
    const refusal = isRepeated ? refuse('file-sent', attachment.name) : fileRefusal(state, attachment);
    if (refusal !== null) return refusal;
  }
  return spendTicket(state, sender, files, ticket);
}

/** Returns a refusal if the file is too large, was already sent, or storage is full. Otherwise null. */
function fileRefusal(state: ChatState, attachment: StoredFile): Decision<never> | null {
  const limits = fileLimits(state);
  if (attachment.bytes > limits.file)
    return refuse('file-too-large', attachment.name, Math.ceil(limits.file / MIB));
  if (fileWithId(state, attachment.id) !== null) return refuse('file-sent', attachment.name);

  const awaitsEviction = !refusesWhenFull(state) && state.files.bytes > limits.inAll * (1 + MAX_OVERSHOOT);
  return awaitsEviction ? refuse('files-full', attachment.name) : null;
}

/** Sends a text to `#room`, or to the account with this name or ID. */
export function sendTo(
  state: ChatState,
  caller: Readonly<Account>,
  to: string,
  text: ValueOf<typeof textInPlace>,
): Decision<never> {
  if (to.startsWith('#')) {
    const room = roomToWriteIn(state, caller, to);
    if (isRefusal(room)) return room;
    const wallTimeMs = timeOfLine(state, room.index);
    const said = done('said', { subject: room.name, id: state.nextMessage, wallTimeMs }, [
      roomLine(room.index, caller, 'text', text),
    ]);
    return withSharedReply(said);
  }

  const recipient = findPartner(state, caller.index, to);
  if (recipient === undefined) return changeNothing({ kind: 'no-recipient', to });
  return sendDirect(state, caller, recipient, NOT_A_REPLY, text);
}

const parseReplyTarget = lineReader('answer|17');

/** Replies to a message with a file, as `reply` does with a text. */
export const answer = defineCommand('answer', {
  code: 74,
  fields: { message, text: textInPlace, file: storedFile, ticket: uploadTicket },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.fileReplies,
  extensions: TICKET_EXTENSION,
  needsSpaceFor: 'line',
  decide: (state, caller, { message: replyTarget, text, file, ticket }) =>
    withFile(state, caller, file, ticket, () => withSharedReply(replyTo(state, caller, replyTarget, text))),

  syntax: 'answer|17|ID|caption',
  /** The node builds the text from these fields, and adds the upload's metadata. */
  parse(rest) {
    const parsed = parseReplyTarget(rest);
    if (isFault(parsed)) return parsed;

    const [, remainder] = firstField(rest);
    const [id, caption] = firstField(remainder);
    return FILE_ID.test(id)
      ? { message: parsed['message'] as MessageId, id, caption: caption ?? '' }
      : fault(
          'upload the file first: upload|81234 says how. Its answer has the ID, as in answer|17|ID|caption',
        );
  },
  help: 'answer a message with a file that you have uploaded',
  slashCommand: null,
});
