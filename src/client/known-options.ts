/*
 * The options that each call of the client library knows, and the refusal of any other. In JavaScript,
 * nothing else would notice that `createRoom('#hr', { private: true })` creates an open room.
 */

import { unknownOptionMessage, type OptionNames } from '../base/arguments.ts';
import { mentions as textMentions, type MentionOptions } from '../chat/text/mentions.ts';
import type { ChatClient } from './chat-client.ts';
import { ClientError } from './requests.ts';

type MethodWithOptions = Exclude<
  keyof ChatClient,
  'account' | 'unanswered' | 'acknowledge' | 'close' | symbol
>;

/** `Parameters` sees only the last overload of `send`, which has no options. The other is like `notice`. */
type ParametersOf<Name extends MethodWithOptions> = Required<
  Parameters<ChatClient[Name extends 'send' ? 'notice' : Name]>
>;

/** The position of a method's last parameter, and the names of the options in it. */
type OptionsParameter<Name extends MethodWithOptions> =
  ParametersOf<Name> extends [...infer Before, infer Options]
    ? readonly [position: Before['length'], known: OptionNames<NonNullable<Options>>]
    : never;

const COMMAND = { signal: true, answers: true } as const;
const SEARCH = { in: true, before: true, limit: true, ...COMMAND } as const;

const METHOD_OPTIONS: { readonly [Name in MethodWithOptions]: OptionsParameter<Name> } = {
  ...withCommandOptions(0, ['rooms', 'chats', 'welcome', 'appPasswords']),
  ...withCommandOptions(1, ['command', 'listAccounts', 'readMail', 'deleteAccount', 'profile', 'readFile']),
  ...withCommandOptions(1, ['setName', 'setPicture', 'setStatus', 'setStatusEnd', 'setAway']),
  ...withCommandOptions(1, ['setQuiet', 'setQuietHours', 'createAppPassword', 'deleteAppPassword']),
  ...withCommandOptions(1, ['talk', 'joinRoom', 'leaveRoom', 'members', 'outsiders', 'hooks', 'pins']),
  ...withCommandOptions(1, ['star', 'unstar', 'delete', 'show', 'reactions', 'pin', 'unpin', 'markUnread']),
  ...withCommandOptions(2, ['createAccount', 'login', 'send', 'notice', 'reply', 'comment', 'edit']),
  ...withCommandOptions(2, ['react', 'unreact', 'muteThread', 'followThread', 'setTopic', 'setNotify']),
  ...withCommandOptions(2, ['invite', 'addMember', 'remove', 'createHook', 'deleteHook']),
  ...withCommandOptions(3, ['setRank', 'threadSummaries']),
  messages: [0, { signal: true, acknowledge: true }],
  people: [1, { limit: true, ...COMMAND }],
  createRoom: [1, { entry: true, past: true, ...COMMAND }],
  changeRoom: [
    1,
    { name: true, displayName: true, entry: true, past: true, writes: true, topics: true, ...COMMAND },
  ],
  history: [1, { before: true, after: true, limit: true, ...COMMAND }],
  search: [1, SEARCH],
  find: [1, SEARCH],
  thread: [1, { after: true, limit: true, ...COMMAND }],
  markRead: [1, { because: true, ...COMMAND }],
  markActivityRead: [1, { only: true, ...COMMAND }],
  sendFile: [2, { caption: true, replyTo: true, ...COMMAND }],
  sendFiles: [2, { caption: true, replyTo: true, inThread: true, ...COMMAND }],
};

/** The rows for methods that take only `CommandOptions`. */
function withCommandOptions<Position extends number, Name extends MethodWithOptions>(
  position: Position,
  names: readonly Name[],
) {
  const row = [position, COMMAND] as const;
  return Object.fromEntries(names.map((name) => [name, row])) as Record<Name, typeof row>;
}

/** Makes each of the client's methods refuse unknown options before it runs. */
export function addOptionChecks(client: ChatClient): ChatClient {
  for (const [name, [position, known]] of Object.entries(METHOD_OPTIONS)) {
    const method = client[name as MethodWithOptions];
    Reflect.set(client, name, (...args: readonly unknown[]): unknown => {
      try {
        assertKnownOptions(name, args[position], known);
      } catch (error) {
        // Only `messages` returns no promise.
        if (name === 'messages') throw error;
        return Promise.reject(error);
      }
      return Reflect.apply(method, client, args);
    });
  }
  return client;
}

/** Throws `ClientError` (`BAD_ARGUMENT`) if the function `owner` gets an option that is not `known`. */
export function assertKnownOptions(owner: string, options: unknown, known: object): void {
  const message = unknownOptionMessage(owner, options, known);
  if (message !== null) throw new ClientError('BAD_ARGUMENT', message);
}

const MENTION_OPTIONS: OptionNames<MentionOptions> = { all: true };

/**
 * Whether the text mentions this account, or everyone. `@all` does not include bots, which pass
 * `{ all: false }`.
 */
export function mentions(text: string, name: string, options?: MentionOptions): boolean {
  assertKnownOptions('mentions', options, MENTION_OPTIONS);
  return textMentions(text, name, options);
}
