/*
 * Draws the requests of a trial: every query, every view and every command, aimed at the hostile
 * conversations. A draw never depends on the chat's size. It picks "the first message" or "the newest", so
 * the same seed gives corresponding requests at N and at 10 N.
 */

import type { Pause } from '../../../src/base/cold-store.ts';
import { MAX_FILES } from '../../../src/chat/commands/files/files.ts';
import { LOGGED_COMMANDS, QUERIES, type CommandBody } from '../../../src/chat/commands/index.ts';
import { conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { parseLine } from '../../../src/chat/protocol/requests.ts';
import { MAX_PARTS } from '../../../src/chat/state/post-parts.ts';
import type { AnswerOrGenerator, QueryContext } from '../../../src/chat/views/query.ts';
import { seededRandom, type Random } from '../../../src/raft/core/random.ts';
import { AllCommands } from '../all-commands.ts';
import { AllQueries, type QueryKind } from '../all-queries.ts';
import { BYSTANDER, COMMON_ROOM, HOSTILE, HostileChat, WEBHOOK, WORDS } from './hostile-chats.ts';
import { VIEW_CALLS, type Call, type ViewName } from './view-calls.ts';

/** The longest post of a webhook and its edits. They have bounds of their own. */
export const LONGEST_POST = 'command with the longest post';

export type RequestName =
  | `query ${QueryKind}`
  | `view ${ViewName}`
  | `command ${CommandBody['kind']}`
  | typeof LONGEST_POST
  | `command operate ${OperatorCommand['kind']}`;

/** A query or a view. */
export interface Read {
  readonly name: RequestName;
  /** Its number among the draws of its kind. */
  readonly draw: number;
  readonly detail: string;
  /** Returns the result, or a generator of it. */
  readonly start: () => unknown;
}

export interface Write {
  readonly name: RequestName;
  readonly body: CommandBody;
  readonly isFromNode: boolean;
  /** How much cluster time passes before it. */
  readonly afterMs?: number;
}

const HANDLERS = new Map(QUERIES.map(({ kind, answer }) => [kind, answer]));
/** A post has 40,000 characters of at most four bytes. */
const MAX_POST_BYTES = 160_000;
const QUERY_DRAWS = 8;
const VIEW_DRAWS = 3;
/** These read the whole chat, and take most of a trial's time. */
const FEWER_DRAWS: Partial<Record<RequestName, number>> = {
  'query search': 3,
  'query find': 3,
  'query preview': 6,
  'query activity': 2,
  'query threads': 2,
  'query people': 2,
  'view fullChat': 2,
  'view contributions': 1,
  'view exportPage': 1,
  'view writtenBy': 1,
};
/** `operate` has many kinds of its own, and `collect` must name the one full mailbox. */
const MORE_DRAWS: Partial<Record<string, number>> = { operate: 16, collect: 3 };

export const isCommand = (name: RequestName): boolean => name.startsWith('command ');

export const isGenerator = (value: unknown): value is Generator<Pause, unknown> =>
  Object.prototype.toString.call(value) === '[object Generator]';

/**
 * Unfollows a thread before it is followed, so that the account's list changes at both sizes. A full list
 * drops its oldest thread, so one may still be followed at N, but no longer at 10 N. Following it would then
 * cost almost nothing at N, which looks like growth.
 */
function withUnfollowFirst(write: Write): readonly Write[] {
  const { body } = write;
  if (body.kind !== 'follow' || !body.follows) return [write];
  return [{ ...write, body: { ...body, follows: false } }, write];
}

export class Requests {
  readonly #chat: HostileChat;
  readonly #seed: number;
  #source: Random;
  readonly #random: Random = { below: (bound) => this.#source.below(bound) };
  readonly #user: string;

  constructor(chat: HostileChat, user: string, seed: number) {
    this.#chat = chat;
    this.#user = user;
    this.#seed = seed;
    this.#source = seededRandom(seed);
  }

  /** Each query and view several times, in random order, because the first one finds the caches cold. */
  reads(): readonly Read[] {
    // Searches draw the last word, which matches nothing, twice as often as each other one.
    const word = () => this.#pick(...WORDS, WORDS[2]);
    const queries = new AllQueries(
      { ...this.#pools, word, timeMs: () => this.#pick(1, 1.8e12) },
      this.#random,
    );
    // Each draw gets a random `order`, by which all reads are shuffled at the end.
    const draws = (name: RequestName, draw: () => Omit<Read, 'name' | 'draw'> | null) =>
      this.#drawn(name, FEWER_DRAWS[name] ?? (name.startsWith('query') ? QUERY_DRAWS : VIEW_DRAWS), () => ({
        read: draw(),
        order: this.#random.below(2 ** 30),
      })).flatMap(({ read, order }, at) => (read === null ? [] : [{ ...read, name, draw: at, order }]));

    return [
      ...queries.kinds.flatMap((kind) =>
        draws(`query ${kind}`, () => this.#query(kind, queries.next(kind))).filter(
          ({ detail }, at, all) => all.findIndex((it) => it.detail === detail) === at,
        ),
      ),
      ...VIEW_CALLS.flatMap(({ name, call }) => draws(`view ${name}`, () => this.#view(call))),
    ].toSorted((a, b) => a.order - b.order);
  }

  /** Each command at least once. */
  writes(): readonly Write[] {
    // The generator draws accounts and times from a chat, which must not grow with the trial.
    const { chat } = new HostileChat({ place: 'one room', floods: [], bystander: 'reads' }, 1);
    const text = () => `tea @${BYSTANDER} @all`;
    const commands = new AllCommands(chat, this.#random, new Set(), { ...this.#pools, text });
    const drawn = LOGGED_COMMANDS.flatMap(({ kind, sender }) =>
      this.#drawn(kind, MORE_DRAWS[kind] ?? 1, (): Write => {
        const body = commands.make(kind as CommandBody['kind']);
        const name = body.kind === 'operate' ? (`operate ${body.command.kind}` as const) : body.kind;
        return { name: `command ${name}`, body, isFromNode: sender === 'node' };
      }),
    );
    return [...this.postAndEdits('short'), ...drawn.flatMap(withUnfollowFirst)];
  }

  /**
   * A post with the most files, in the thread of the first flooded message. Its edits rewrite all its parts,
   * delete them, and add them again. None if eve has no webhook.
   */
  *postAndEdits(size: 'short' | 'longest'): Generator<Write> {
    const { machine } = this.#chat.chat;
    const hook = machine.integrations().hook(WEBHOOK.key);
    if (hook === null) return;

    const isLongest = size === 'longest';
    const text = `@${BYSTANDER} @all `.padEnd(isLongest ? MAX_POST_BYTES / MAX_PARTS : 0, 'tea ');
    const moreTexts = Array.from({ length: isLongest ? MAX_PARTS - 1 : 2 }, () => ({ text }));
    const parts = Array.from({ length: MAX_FILES }, (_, at) => ({
      text,
      file: { id: `${size}${at}`, name: 'cake.jpg', type: 'image/jpeg', bytes: 10, checksum: '' },
    }));
    const post = {
      kind: 'post',
      key: WEBHOOK.key,
      text: '',
      roomIndex: hook.firstRoom,
      thread: { message: this.#chat.first(this.#flooded), isBroadcast: false },
      parts,
      ticket: { account: hook.bot.index, clusterMs: machine.files().ticketClusterMs },
      moreTexts,
      pendingId: size,
    } as const;

    const message = messageId(machine.conversations().last + 1);
    yield { name: isLongest ? LONGEST_POST : 'command post', body: post, isFromNode: true };
    for (const editTexts of [moreTexts, [], moreTexts]) {
      const body = { kind: 'edit-post', key: WEBHOOK.key, message, text, moreTexts: editTexts } as const;
      // Each edit waits for the rate limit.
      yield { name: isLongest ? LONGEST_POST : 'command edit-post', body, isFromNode: true, afterMs: 60_000 };
    }
  }

  /** Each kind has its own random numbers, so that a new kind does not change the others. */
  #drawn<Item>(kind: string, length: number, draw: () => Item): Item[] {
    this.#source = seededRandom(
      this.#seed + Buffer.from(kind).reduce((sum, it) => Math.imul(sum, 31) + it, 0),
    );
    return Array.from({ length }, draw);
  }

  #pick<const Value>(...values: readonly Value[]): Value {
    return values[this.#random.below(values.length)]!;
  }

  get #other(): string {
    return this.#user === HOSTILE ? BYSTANDER : HOSTILE;
  }

  /** eve's name for the first conversation that she floods. */
  get #flooded(): string {
    return this.#chat.places[0] ?? COMMON_ROOM;
  }

  readonly #pools = {
    // The last is the name of a direct conversation with a deleted account.
    name: (): string => this.#pick(this.#other, this.#other, this.#other, this.#user, 'p0', 'p1', 'gone~9'),
    room: (): string => {
      const room = this.#flooded.startsWith('#') ? this.#flooded : COMMON_ROOM;
      return this.#pick(room, room, room, room, room, COMMON_ROOM);
    },
    message: (): number => {
      const first = this.#chat.first(this.#flooded);
      const { last } = this.#chat.chat.machine.conversations();
      return this.#pick(first, first, this.#chat.latest(this.#flooded), last - 1, last);
    },
  };

  /** Null for a query that the transport answers. */
  #query(kind: QueryKind, line: string) {
    const handler = HANDLERS.get(kind) as
      ((by: QueryContext, query: unknown) => AnswerOrGenerator) | 'by-node';
    const { request } = parseLine(line, { maxPatternLength: 100 });
    const reader = this.#pick('program', 'person');
    if (handler === 'by-node') return null;
    const context: QueryContext = {
      views: this.#chat.chat.machine.conversations(),
      account: this.#chat.account(this.#user),
      reader,
      readable: (it) => it,
      isLate: () => false,
      watchPeople: () => undefined,
      watchActivity: () => undefined,
    };
    function* start(): Generator<Pause, unknown> {
      if (request.kind !== 'query' || handler === 'by-node') return request;
      const answering = handler(context, request.query);
      const answer = Symbol.iterator in answering ? yield* answering : answering;
      if ('refused' in answer) return answer;
      const lines: string[] = [];
      // The transport may pause after any line.
      for (const formatted of answer.lines) {
        lines.push(formatted);
        yield;
      }
      return { ...answer, lines };
    }
    return { detail: line, start };
  }

  /** Draws the arguments for one call of a view. */
  #view(call: (call: Call) => unknown) {
    const chat = this.#chat;
    const { machine } = chat.chat;
    const person = this.#pick(this.#other, this.#other, 'p0');
    const flooded = this.#flooded === BYSTANDER ? this.#other : this.#flooded;
    const id = messageId(this.#pools.message());
    const drawn = {
      name: person,
      place: this.#pick(flooded, flooded, flooded, person),
      // The common room is the first conversation, and the flooded one the second.
      index: conversationIndex(this.#pick(2, 2, 2, 1)),
      id,
      after: this.#pick(0, id - 1),
      of: this.#pick('all', 'rooms'),
    };
    const fixed = {
      machine,
      views: machine.conversations(),
      integrations: machine.integrations(),
      account: chat.account(this.#user),
      other: chat.account(person),
    };
    return { detail: JSON.stringify(drawn), start: () => call({ ...drawn, ...fixed }) };
  }
}
