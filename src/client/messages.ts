/*
 * The client library's API for single messages and for files. The methods for messages are implemented here,
 * and those for files in `file-methods.ts`.
 *
 * A "line" is one item of a conversation: a message or an event.
 */

import { requestLine } from './request-lines.ts';
import {
  ClientError,
  assertAccount,
  assertConversation,
  assertEmoji,
  assertMessageRef,
  assertText,
  assertWholeNumber,
  checkedMessageId,
  messageIdOf,
  readSent,
  type CommandSender,
  type CommandOptions,
  type SentMessage,
} from './requests.ts';
import { parseConversationLine, withPlainAuthor, type ConversationLine } from './server-line.ts';
import type { FileAddress } from '../chat/text/file-address.ts';
import { pendingEdit } from './pending-edit.ts';
import { readThreadSummaries, type ThreadSummary } from './thread-summaries.ts';
import type { ClientReply } from './client-types.ts';

/** Methods for single messages. */
export interface MessageClient {
  /** Replies to a message in its conversation: `client.reply(line, 'Good idea')`. */
  reply(message: MessageRef, text: string, options?: CommandOptions): Promise<SentMessage>;
  /** Replies in the thread only. */
  comment(message: MessageRef, text: string, options?: CommandOptions): Promise<SentMessage>;
  /**
   * Sends a text that bots do not reply to, to a room or a user. Use it for alerts, and where two bots could
   * reply to each other forever. A direct notice reaches only clients made with `as: 'device'`, not raw
   * connections such as `nc`.
   */
  notice(to: string, text: string, options?: CommandOptions): Promise<SentMessage>;
  /**
   * Changes a message that this account wrote. Its file stays, because the file's address is appended if the
   * new text lacks it.
   */
  edit(message: MessageRef, text: string, options?: CommandOptions): Promise<void>;
  /** Deletes a message that this account wrote. Room operators can also delete those of members. */
  delete(message: MessageRef, options?: CommandOptions): Promise<void>;
  /** Adds a reaction to a message. Repeating it has no effect. */
  react(message: MessageRef, emoji: string, options?: CommandOptions): Promise<void>;
  /** Removes this account's reaction. */
  unreact(message: MessageRef, emoji: string, options?: CommandOptions): Promise<void>;
  /** The reactions to a message, with the names of all who gave them. */
  reactions(message: MessageRef, options?: CommandOptions): Promise<readonly Reaction[]>;
  /** Pins a message to its conversation. In rooms, the owner and the operators may. */
  pin(message: MessageRef, options?: CommandOptions): Promise<void>;
  /** Unpins a message. */
  unpin(message: MessageRef, options?: CommandOptions): Promise<void>;
  /** The pinned messages of a conversation, in the order of pinning. */
  pins(conversation: string, options?: CommandOptions): Promise<readonly ConversationLine[]>;
  /** Mutes the thread that starts with this message, or unmutes it. */
  muteThread(message: MessageRef, isMuted: boolean, options?: CommandOptions): Promise<void>;
  /**
   * Follows the thread that starts with this message in a room, or unfollows it. Its later replies then reach
   * this account as if it had written there. Beyond 200 threads, the oldest is unfollowed. Following unmutes
   * a thread, and muting unfollows it.
   */
  followThread(message: MessageRef, follows: boolean, options?: CommandOptions): Promise<void>;
  /**
   * Marks the account's Activity (its list of mentions and thread replies) as read on all devices, up to this
   * message. With `only`, marks just this one entry.
   */
  markActivityRead(
    message: MessageRef,
    options?: CommandOptions & { readonly only?: boolean | undefined },
  ): Promise<void>;
  /**
   * Loads the current version of a message. Rejects with `NOT_FOUND` if the account cannot see a message with
   * this ID.
   */
  show(message: MessageRef, options?: CommandOptions): Promise<ConversationLine>;
  /**
   * A message and all direct and indirect replies, oldest first. If the result is shorter than `limit`, there
   * are no more.
   */
  thread(message: MessageRef, options?: ThreadOptions): Promise<readonly ConversationLine[]>;
  /**
   * Summarizes the threads that begin with the conversation's messages from `first` to `last`, oldest first.
   * Messages without a reply that the account may read are left out.
   */
  threadSummaries(
    conversation: string,
    first: MessageRef,
    last: MessageRef,
    options?: CommandOptions,
  ): Promise<readonly ThreadSummary[]>;
}

export interface ThreadOptions extends CommandOptions {
  /** Only lines after this message. */
  readonly after?: number | undefined;
  /** The maximum number of lines. Default: 100. */
  readonly limit?: number | undefined;
}

const THREAD_LIMIT = 100;

/**
 * A message ID, or an object that has one, such as a line from `messages()` or the result of `send`. A line
 * of the kind `edit` stands for the edited message, whose ID is in `about`.
 */
export type MessageRef =
  number | { readonly id: number; readonly kind?: string | undefined; readonly about?: number | undefined };

/** A file that was sent with a message. */
export interface SentFile extends FileAddress {
  /** The text sent with the file; may be empty. */
  readonly caption: string;
  /** The ID of the message that carries the file. A forwarded file opens only through it. */
  readonly message?: number | undefined;
}

/** A file that is in memory. */
export interface FileContent {
  readonly name: string;
  readonly bytes: Uint8Array;
}

export interface SendFileOptions extends CommandOptions {
  /** The text to send with the file. */
  readonly caption?: string | undefined;
  /** The message to reply to. The file is then sent to that message's conversation. */
  readonly replyTo?: MessageRef | undefined;
}

export interface SendFilesOptions extends SendFileOptions {
  /** With `replyTo`: the files stay in the thread, like a `comment`. */
  readonly inThread?: boolean | undefined;
}

/** Methods for files. */
export interface FileClient {
  /**
   * Sends a file to a room or a person: `client.sendFile('#lobby', 'report.pdf')`. Resolves when a majority
   * of the nodes has the file on disk, and the message is stored. The client must reach the nodes' `http`
   * addresses. If a node dies, the upload restarts at the next one. After two broken connections, it rejects
   * with `NOT_DONE`.
   */
  sendFile(to: string, file: string | FileContent, options?: SendFileOptions): Promise<SentMessage>;
  /** Sends up to ten files as one message, which has a line for each file. Resolves with the first line. */
  sendFiles(
    to: string,
    files: readonly (string | FileContent)[],
    options?: SendFilesOptions,
  ): Promise<SentMessage>;
  /** Sets the account's picture, or removes it. */
  setPicture(file: string | FileContent | null, options?: CommandOptions): Promise<void>;
  /**
   * The bytes of a file that was sent with a message: `if (line.file) await client.readFile(line.file)`.
   * Rejects with `NOT_FOUND` once the file was removed, or the account can no longer read that message.
   */
  readFile(file: Pick<SentFile, 'id' | 'name' | 'message'>, options?: CommandOptions): Promise<Uint8Array>;
}

/** An emoji reaction to a message. */
export interface Reaction {
  readonly emoji: string;
  /** How many people gave it. */
  readonly count: number;
  /** Their names. In an `onChange` event there are at most five, with the client's own account first. */
  readonly by: readonly string[];
}

/** Parses `👍 3 ann,bob,zoe|🎉 1 ann`. The text is empty if there are no reactions. */
export const readReactions = (fields: string): readonly Reaction[] =>
  fields.split('|').flatMap((entry) => {
    const [emoji = '', count = '', names = ''] = entry.split(' ');
    return emoji === ''
      ? []
      : [{ emoji, count: Number(count), by: names.split(',').filter((name) => name !== '') }];
  });

export const conversationLinesOf = ({ lines }: ClientReply): readonly ConversationLine[] =>
  lines.flatMap((line) => parseConversationLine(line) ?? []).map(withPlainAuthor);

/**
 * Fetches pages until `limit` lines are collected or the last page is reached. A page may be empty. Each but
 * the last ends with `more|CURSOR`. `fetchPage` gets that cursor; for the first page it gets `from`, or an
 * empty string.
 */
export async function fetchPages(
  fetchPage: (from: string) => Promise<ClientReply>,
  from: number | string | undefined,
  limit: number,
): Promise<readonly ConversationLine[]> {
  const found: ConversationLine[] = [];
  let cursor = from === undefined ? '' : `${from}`;
  for (;;) {
    const reply = await fetchPage(cursor);
    found.push(...conversationLinesOf(reply));
    const [, nextCursor] = /^more\|([\d-]+)$/.exec(reply.text) ?? [];
    if (nextCursor === undefined || found.length >= limit) return found.slice(0, limit);
    cursor = nextCursor;
  }
}

/** The methods for single messages. Each builds a protocol line and parses the reply. */
export function messageMethods({ runCommand, escapeField }: CommandSender): MessageClient {
  const changeReaction = async (
    verb: 'react' | 'unreact',
    message: MessageRef,
    emoji: string,
    options: CommandOptions,
  ): Promise<void> => {
    assertEmoji(emoji);
    await runCommand(requestLine(verb, checkedMessageId(message), emoji), options);
  };

  const show = async (message: MessageRef, options: CommandOptions = {}): Promise<ConversationLine> => {
    const [line] = conversationLinesOf(
      await runCommand(requestLine('show', checkedMessageId(message)), options),
    );
    if (line === undefined)
      throw new ClientError('NOT_FOUND', `There is no message ${messageIdOf(message)}.`);
    return line;
  };

  const replyMethod =
    (verb: 'reply' | 'comment'): MessageClient['reply'] =>
    async (message, text, options = {}) => {
      if (typeof message === 'object' && message?.kind === 'notice')
        throw new ClientError(
          'BAD_ARGUMENT',
          'Cannot reply to a notice, because two bots could then reply to each other forever.',
        );
      assertText('text', text);
      return readSent(
        await runCommand(requestLine(verb, checkedMessageId(message), escapeField(text)), options),
      );
    };

  return {
    reply: replyMethod('reply'),
    comment: replyMethod('comment'),
    async notice(to, text, options = {}) {
      assertAccount('to', to);
      assertText('text', text);
      return readSent(await runCommand(requestLine('notice', to, escapeField(text)), options));
    },
    async edit(message, text, options = {}) {
      assertText('text', text);
      await runCommand(pendingEdit(checkedMessageId(message), escapeField(text)), options);
    },
    async delete(message, options = {}) {
      await runCommand(requestLine('delete', checkedMessageId(message)), options);
    },
    react: (message, emoji, options = {}) => changeReaction('react', message, emoji, options),
    unreact: (message, emoji, options = {}) => changeReaction('unreact', message, emoji, options),
    async reactions(message, options = {}) {
      const id = checkedMessageId(message);
      const { conversation } = await show(id, options);
      const { lines } = await runCommand(requestLine('reactions', conversation, id), options);
      // A line has the message's ID, and then its reactions.
      return lines.flatMap((line) => readReactions(line.slice(line.indexOf('|') + 1)));
    },
    async pin(message, options = {}) {
      await runCommand(requestLine('pin', checkedMessageId(message)), options);
    },
    async unpin(message, options = {}) {
      await runCommand(requestLine('unpin', checkedMessageId(message)), options);
    },
    async pins(conversation, options = {}) {
      assertConversation(conversation);
      return conversationLinesOf(await runCommand(requestLine('pins', conversation), options));
    },
    async muteThread(message, isMuted, options = {}) {
      await runCommand(requestLine('mute', checkedMessageId(message), isMuted ? 'yes' : 'no'), options);
    },
    async followThread(message, follows, options = {}) {
      await runCommand(requestLine('follow', checkedMessageId(message), follows ? 'yes' : 'no'), options);
    },
    async markActivityRead(message, options = {}) {
      const only = options.only === true ? 'only' : undefined;
      await runCommand(requestLine('activity-read', checkedMessageId(message), only), options);
    },
    show,
    async thread(message, options = {}) {
      const { after, limit = THREAD_LIMIT } = options;
      if (after !== undefined) assertWholeNumber('after', after, 1);
      assertWholeNumber('limit', limit, 1);
      const id = checkedMessageId(message);
      return fetchPages((from) => runCommand(requestLine('thread', id, from), options), after, limit);
    },
    async threadSummaries(conversation, first, last, options = {}) {
      assertConversation(conversation);
      assertMessageRef(first);
      assertMessageRef(last);

      const summaries: ThreadSummary[] = [];
      for (let from: number | null = messageIdOf(first); from !== null;) {
        const reply = await runCommand(
          requestLine('replies', conversation, from, messageIdOf(last)),
          options,
        );
        const { threads, next } = readThreadSummaries(reply);
        summaries.push(...threads);
        from = next;
      }
      return summaries;
    },
  };
}
