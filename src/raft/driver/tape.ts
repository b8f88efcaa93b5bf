import { emptied } from '../core/copy.ts';
import type { Entry, Proposal } from '../core/entry.ts';
import type { Input } from '../core/input.ts';
import type { Message } from '../core/messages.ts';

/**
 * Inputs as numbers: thousands of small objects that stay alive would cost the garbage collector more than all else here. What is no number is a word: its place in a list, below
 * zero. Each input begins with a word. The numbers between the end of an input and the next word are what the core was answered in that step.
 */
export interface Recorded {
  readonly numbers: readonly number[];
  readonly words: readonly unknown[];
}

type Fields = { readonly [Kind in Message['kind']]: readonly (keyof Extract<Message, { kind: Kind }>)[] };

/** All but the entries. */
const FIELDS: Fields = {
  'request-vote': ['term', 'lastLogIndex', 'lastLogTerm', 'reason'],
  'request-vote-response': ['term', 'granted'],
  'pre-vote': ['term', 'nextTerm', 'lastLogIndex', 'lastLogTerm'],
  'pre-vote-response': ['term', 'nextTerm', 'granted'],
  'append-entries': ['term', 'prevLogIndex', 'prevLogTerm', 'leaderCommit'],
  'append-entries-accepted': ['term', 'matchIndex'],
  'append-entries-rejected': ['term', 'prevLogIndex', 'conflictTerm', 'conflictIndex'],
  heartbeat: ['term', 'commitIndex', 'readSeq'],
  'heartbeat-response': ['term', 'readSeq'],
  'read-index-request': ['term', 'id'],
  'read-index-response': ['term', 'id', 'readIndex'],
  'timeout-now': ['term'],
};

const TIME = 'time';
const LENGTH = 16_384;
/** Room for an input and what is answered. */
const MARGIN = 1_024;
const NUMBERS_OF_ENTRY = 3;

export class Tape {
  #numbers = new Float64Array(LENGTH);
  readonly #words = new Map<unknown, number>();
  #used = 0;

  get isFull(): boolean {
    return this.#used > LENGTH - MARGIN;
  }

  /** What the core was answered. */
  number(value: number): void {
    this.#numbers[this.#used] = value;
    this.#used += 1;
  }

  time(ms: number): void {
    this.#word(TIME);
    this.number(ms);
  }

  input(input: Input): void {
    switch (input.kind) {
      case 'tick':
        return this.#word('tick');
      case 'persisted':
        this.#word('persisted');
        return this.number(input.ticket);
      case 'read':
        this.#word('read');
        return this.number(input.id);
      case 'hurry':
        this.#word('hurry');
        return this.#word(input.to);
      case 'receive':
        this.#word('receive');
        this.#word(input.from);
        return this.#message(input.message);
      case 'propose':
        this.#word('propose');
        this.#word(input.awaited ?? 'anywhere');
        this.number(input.proposals.length);
        for (const { kind } of input.proposals) this.#word(kind);
        return;
      default:
        // These are few.
        return this.#word(input);
    }
  }

  toJSON(): Recorded {
    return { numbers: [...this.#numbers.subarray(0, this.#used)], words: [...this.#words.keys()] };
  }

  #message(message: Message): void {
    this.#word(message.kind);
    for (const field of FIELDS[message.kind]) {
      const value: unknown = message[field as keyof Message];
      if (typeof value === 'number') this.number(value);
      else this.#word(value);
    }
    if (message.kind !== 'append-entries') return;
    this.number(message.entries.length);
    this.#reserve(message.entries.length * NUMBERS_OF_ENTRY);
    for (const entry of message.entries) {
      this.#word(entry.kind === 'members' ? emptied(entry) : entry.kind);
      this.number(entry.term);
      this.number(entry.bytes.length);
    }
  }

  /** A follower that was away is sent thousands of entries at once. */
  #reserve(count: number): void {
    const length = this.#used + count + MARGIN;
    if (length <= this.#numbers.length) return;
    const numbers = new Float64Array(length);
    numbers.set(this.#numbers);
    this.#numbers = numbers;
  }

  #word(word: unknown): void {
    let place = this.#words.get(word);
    if (place === undefined) {
      place = this.#words.size;
      this.#words.set(word, place);
    }
    this.number(-1 - place);
  }
}

/** Reads a tape from its beginning. */
export class TapeReader {
  readonly #recorded: Recorded;
  #place = 0;
  #atMs = 0;

  constructor(recorded: Recorded) {
    this.#recorded = recorded;
  }

  /** When the last input came. */
  get atMs(): number {
    return this.#atMs;
  }

  /** What the core was answered next. */
  number(): number {
    const value = this.#recorded.numbers[this.#place] ?? -1;
    if (value < 0) throw new Error('the core asked for more than it did then');
    this.#place += 1;
    return value;
  }

  /** Null at the end. */
  input(): Input | null {
    if (this.#place === this.#recorded.numbers.length) return null;
    const word = this.#any();
    switch (word) {
      case TIME:
        this.#atMs = this.number();
        return this.input();
      case 'tick':
        return { kind: 'tick' };
      case 'persisted':
        return { kind: 'persisted', ticket: this.number() } as Input;
      case 'read':
        return { kind: 'read', id: this.number() } as Input;
      case 'hurry':
        return { kind: 'hurry', to: this.#any() } as Input;
      case 'receive':
        return { kind: 'receive', from: this.#any(), message: this.#message() } as Input;
      case 'propose': {
        const awaited = this.#any();
        const proposals = Array.from(
          { length: this.number() },
          () => ({ kind: this.#any(), clusterTimeMs: 0, payload: new Uint8Array() }) as Proposal,
        );
        return { kind: 'propose', proposals, awaited } as Input;
      }
      default:
        if (typeof word !== 'object') throw new Error('the core asked for less than it did then');
        return word as Input;
    }
  }

  #message(): Message {
    const kind = this.#any() as Message['kind'];
    const fields = Object.fromEntries(FIELDS[kind].map((field) => [field, this.#any()]));
    if (kind !== 'append-entries') return { kind, ...fields } as unknown as Message;
    let index = fields['prevLogIndex'] as number;
    const entries = Array.from({ length: this.number() }, () => {
      index += 1;
      const word = this.#any();
      const [term, length] = [this.number(), this.number()];
      const members = typeof word === 'object' ? (word as Entry) : null;
      const payload = members?.payload ?? new Uint8Array();
      return {
        term,
        index,
        kind: members?.kind ?? word,
        clusterTimeMs: 0,
        payload,
        bytes: new Uint8Array(length),
      };
    });
    return { kind, ...fields, entries } as unknown as Message;
  }

  #any(): unknown {
    const value = this.#recorded.numbers[this.#place] ?? Number.NaN;
    this.#place += 1;
    return value < 0 ? this.#recorded.words[-1 - value] : value;
  }
}
