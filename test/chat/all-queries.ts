import type { ParsedQuery } from '../../src/chat/commands/index.ts';
import type { Random } from '../../src/raft/core/random.ts';

export type QueryKind = ParsedQuery['kind'];

/** The queries that `preview` can precede. */
export const PREVIEW_KINDS = [
  'history',
  'search',
  'find',
  'show',
  'thread',
  'replies',
  'pins',
  'reactions',
] as const;

/** The values that queries are made of. Each function draws one, and may depend on the current state. */
export interface QueryPools {
  /** An account's name. */
  readonly name: () => string;
  /** A room or a group conversation, with its `#`. */
  readonly room: () => string;
  /** A message ID, from 1. Cursors are drawn from it too. */
  readonly message: () => number;
  /** A word of the vocabulary from which the texts of messages are drawn. */
  readonly word: () => string;
  /** A time near those of the messages, in milliseconds since 1970. */
  readonly timeMs: () => number;
}

/** A generator of protocol lines for each kind. A new query does not compile until it has one. */
type LineMakers = { readonly [Kind in QueryKind]: () => string };

/** Generates protocol lines for queries of every kind, with all their options. */
export class AllQueries {
  readonly kinds: readonly QueryKind[];
  readonly #pools: QueryPools;
  readonly #random: Random;
  readonly #makers: LineMakers;

  constructor(pools: QueryPools, random: Random) {
    this.#pools = pools;
    this.#random = random;
    this.#makers = this.#lineMakers();
    this.kinds = Object.keys(this.#makers) as QueryKind[];
  }

  /** Returns a line without a tag, by default of a random kind. */
  next(kind: QueryKind = this.#pick(...this.kinds)): string {
    return this.#makers[kind]();
  }

  #oneIn(chances: number): boolean {
    return this.#random.below(chances) === 0;
  }

  #pick<const Value>(...values: readonly Value[]): Value {
    return values[this.#random.below(values.length)]!;
  }

  /** Returns an optional field, which is present once in `chances`. */
  #maybe(chances: number, make: () => string | number): string | number {
    return this.#oneIn(chances) ? make() : '';
  }

  #conversation = (): string => (this.#oneIn(3) ? this.#pools.name() : this.#pools.room());

  #searchTerms(): string {
    const { word, name, timeMs } = this.#pools;
    const time = () => new Date(timeMs()).toISOString().slice(0, this.#pick(10, undefined));
    const filter = this.#pick(
      () => `from:${name()}`,
      () => `from:${name()} from:${name()}`,
      () => `after:${time()}`,
      () => `before:${time()}`,
      () => 'has:file',
    );
    return this.#pick(
      word,
      word,
      word,
      word,
      () => word().slice(0, 3),
      () => `${word()} ${word()}`,
      () => `"${word()} ${word()}"`,
      () => `${word()} ${filter()}`,
      () => `${word()} ${filter()}`,
      filter,
    )();
  }

  #lineMakers(): LineMakers {
    const { name, room, message } = this.#pools;
    const cursor = () => this.#maybe(3, message);
    const conversation = this.#conversation;
    return {
      list: () =>
        line(
          '2',
          this.#maybe(2, () => `${name().slice(0, 1)}.*`),
        ),
      quota: () => 'quota',
      'file-key': () => 'file-key',
      apps: () => 'apps',
      'sign-ins': () => 'sign-ins',
      later: () => 'later',
      administration: () =>
        line(
          'administration',
          this.#pick(
            '',
            'people',
            'invitations',
            'webhooks',
            'rooms',
            'audit',
            'limits',
            `members|${room()}`,
          ),
        ),
      rooms: () => 'rooms',
      members: () => line('members', room()),
      outsiders: () => line('outsiders', room()),
      hooks: () => line('hooks', room()),
      history: () => {
        const count = this.#pick('', '1', '2', '5', '100');
        return this.#pick(
          () => line('history', conversation(), count),
          () => line('history', conversation(), 'before', message(), count),
          () => line('history', conversation(), 'after', this.#oneIn(2) ? 0 : message(), count),
        )();
      },
      search: () => line('search', this.#searchTerms(), this.#maybe(3, conversation), cursor()),
      find: () => {
        const terms = this.#pick(
          () => this.#searchTerms(),
          () => this.#searchTerms(),
          () => `${this.#searchTerms()} has:link`,
          () => 'has:link',
        )();
        const position = this.#maybe(3, () => `${this.#pools.timeMs()}-${message()}`);
        return line('find', terms, this.#maybe(3, conversation), position);
      },
      preview: () => `preview|${this.next(this.#pick(...PREVIEW_KINDS))}`,
      chats: () => 'chats',
      activity: () => line(this.#pick('activity', 'activity|watch'), cursor()),
      'activity-unread': () => line('activity-unread', cursor()),
      threads: () => line('threads', cursor()),
      attachment: () => line('attachment', message()),
      show: () => line('show', message()),
      thread: () => line('thread', message(), cursor()),
      replies: () => {
        const ids = [this.#oneIn(2) ? 1 : message(), message()].toSorted((a, b) => a - b);
        return line('replies', conversation(), ...ids);
      },
      upload: () => line('upload', this.#pick(0, 10, 1e12)),
      reactions: () => {
        const range = this.#pick(0, 1, 2, 2);
        const ids = Array.from({ length: range }, message).toSorted((a, b) => a - b);
        return line('reactions', conversation(), ...ids);
      },
      pins: () => line('pins', conversation()),
      blocked: () => 'blocked',
      'user-groups': () => 'user-groups',
      who: () => line('who', this.#pick('', '', 'on', 'off')),
      people: () =>
        line(
          'people',
          this.#maybe(2, () => name().slice(0, this.#pick(1, undefined))),
          this.#maybe(3, () => 1 + this.#random.below(5)),
        ),
      'push-key': () => 'push-key',
    };
  }
}

/** Joins the fields of a protocol line, and omits the empty ones at its end. */
const line = (...fields: readonly (string | number)[]): string =>
  fields.slice(0, fields.findLastIndex((it) => it !== '') + 1).join('|');
