/*
 * A *tape* is the compact encoding of the inputs of a Raft core (the deterministic algorithm without I/O).
 * `FlightRecorder` writes it through `Tape`, and `conclave replay` reads it through `TapeReader` to reproduce
 * a failure. The contents of commands are not recorded.
 */

import type { Proposal } from '../core/entry.ts';
import type { Input } from '../core/input.ts';
import type { Membership, ReadMembership } from '../core/membership.ts';
import type { Message } from '../core/messages.ts';

/**
 * The contents of a tape. The inputs are encoded as numbers, because thousands of long-lived objects would
 * make garbage collection the main cost.
 *
 * A value that is not a number is called a "word". It is stored once in `words`, and encoded as a negative
 * number: -1 for `words[0]`, -2 for `words[1]`, and so on. Each input begins with a word. An input may be
 * followed by numbers that the core read from outside while handling it, such as random draws.
 */
export interface TapeContents {
  readonly numbers: readonly number[];
  readonly words: readonly unknown[];
}

type Fields = { readonly [Kind in Message['kind']]: readonly (keyof Extract<Message, { kind: Kind }>)[] };

/** The recorded fields of each message kind. Entries are recorded separately. */
export const MESSAGE_FIELDS: Fields = {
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

/** The word that precedes a timestamp. */
const TIME = 'time';
const INITIAL_LENGTH = 16_384;
/** The most inputs on one tape. Each takes at least one number, and none begins on a full tape. */
export const MAX_INPUTS = INITIAL_LENGTH;
/**
 * A tape counts as full once fewer than this many slots are free. They are usually enough to finish recording
 * the current input, and the tape grows if they are not.
 */
const FULL_MARGIN = 1_024;
const NO_BYTES = new Uint8Array();

/** Decodes the `members` payloads that `TapeReader` produces. */
export const readRecordedMembership: ReadMembership = (payload) =>
  payload.length === 0 ? { members: [] } : (JSON.parse(new TextDecoder().decode(payload)) as Membership);

/** Encodes the core's inputs for the flight recorder. See `TapeContents` for the format. */
export class Tape {
  #numbers = new Float64Array(INITIAL_LENGTH);
  /** Each word, with its position in the list of words. */
  readonly #words = new Map<unknown, number>();
  #used = 0;
  #fullAt = INITIAL_LENGTH - FULL_MARGIN;

  get isFull(): boolean {
    return this.#used > this.#fullAt;
  }

  /** Marks the tape as full. */
  close(): void {
    this.#fullAt = 0;
  }

  /** Appends a number. */
  number(value: number): void {
    if (this.#used === this.#numbers.length) {
      const numbers = new Float64Array(2 * this.#used);
      numbers.set(this.#numbers);
      this.#numbers = numbers;
    }

    this.#numbers[this.#used] = value;
    this.#used += 1;
  }

  /** Appends a timestamp, which applies to the inputs that follow. */
  time(ms: number): void {
    this.#addWord(TIME);
    this.number(ms);
  }

  /** Appends an input. `TapeReader.input` must read the same fields in the same order. */
  input(input: Input): void {
    switch (input.kind) {
      case 'tick':
        return this.#addWord('tick');
      case 'persisted':
        // `ticket` is the write's sequence number.
        this.#addWord('persisted');
        return this.number(input.ticket);
      case 'read':
        this.#addWord('read');
        return this.number(input.id);
      case 'hurry':
        this.#addWord('hurry');
        return this.#addWord(input.to);
      case 'receive':
        this.#addWord('receive');
        this.#addWord(input.from);
        return this.#addMessage(input.message);
      case 'propose':
        this.#addWord('propose');
        this.#addWord(input.awaited ?? 'anywhere');
        this.number(input.proposals.length);
        for (const { kind } of input.proposals) this.#addWord(kind);
        return;
      case 'change-members':
        // This input and the two about snapshots contain a membership. Each is stored as two words: the input
        // without its membership, and then the membership.
        this.#addWord({ ...input, payload: null });
        return this.#addMembers(input.payload);
      case 'snapshot-taken':
      case 'snapshot-received':
        this.#addWord({ ...input, meta: { ...input.meta, members: null } });
        return this.#addMembers(input.meta.members);
      default:
        // The other inputs are rare, so each is stored whole as one word.
        return this.#addWord(input);
    }
  }

  /** Returns the tape's contents, with `members` payloads decoded by `readMembership`. */
  recorded(readMembership: ReadMembership): TapeContents {
    const words = [...this.#words.keys()].map((word) =>
      word instanceof Uint8Array ? readMembership(word) : word,
    );
    return { numbers: [...this.#numbers.subarray(0, this.#used)], words };
  }

  /**
   * Appends an encoded membership as a word. It is copied, because its memory may be reused. `recorded` later
   * reduces it to the list of members, without addresses or initial state.
   */
  #addMembers(payload: Uint8Array): void {
    this.#addWord(new Uint8Array(payload));
  }

  #addMessage(message: Message): void {
    this.#addWord(message.kind);
    for (const field of MESSAGE_FIELDS[message.kind]) {
      const value: unknown = message[field as keyof Message];
      if (typeof value === 'number') this.number(value);
      else this.#addWord(value);
    }

    // An entry's index follows from `prevLogIndex`. Of all payloads, only a membership matters to the core.
    if (message.kind !== 'append-entries') return;
    this.number(message.entries.length);
    for (const { kind, term, payload } of message.entries) {
      this.#addWord(kind);
      this.number(term);
      if (kind === 'members') this.#addMembers(payload);
    }
  }

  #addWord(word: unknown): void {
    let position = this.#words.get(word);
    if (position === undefined) {
      position = this.#words.size;
      this.#words.set(word, position);
    }

    this.number(-1 - position);
  }
}

/** Reads a tape from its beginning. */
export class TapeReader {
  readonly #recorded: TapeContents;
  #position = 0;
  #atMs = 0;

  constructor(recorded: TapeContents) {
    this.#recorded = recorded;
  }

  /** The time of the last input. */
  get atMs(): number {
    return this.#atMs;
  }

  /** Returns the next recorded number. */
  number(): number {
    // A negative value is a word, which begins the next input. The end of the tape is treated the same way.
    const value = this.#recorded.numbers[this.#position] ?? -1;
    if (value < 0) throw new Error('the core asked for more numbers than were recorded');
    this.#position += 1;
    return value;
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#recorded.numbers.length;
  }

  /** Whether the last step has left recorded numbers unread. */
  get hasUnreadNumbers(): boolean {
    return (this.#recorded.numbers[this.#position] ?? -1) >= 0;
  }

  /** Decodes the next input. Commands come back with empty payloads. */
  input(): Input {
    let word = this.#nextValue();
    if (word === TIME) {
      this.#atMs = this.number();
      word = this.#nextValue();
    }

    switch (word) {
      case 'tick':
        return { kind: 'tick' };
      case 'persisted':
        return { kind: 'persisted', ticket: this.number() } as Input;
      case 'read':
        return { kind: 'read', id: this.number() } as Input;
      case 'hurry':
        return { kind: 'hurry', to: this.#nextValue() } as Input;
      case 'receive':
        return { kind: 'receive', from: this.#nextValue(), message: this.#readMessage() } as Input;
      case 'propose': {
        const awaited = this.#nextValue();
        const proposals = Array.from(
          { length: this.number() },
          () => ({ kind: this.#nextValue(), clusterTimeMs: 0, payload: NO_BYTES }) as Proposal,
        );
        return { kind: 'propose', proposals, awaited } as Input;
      }
      default:
        return this.#readRareInput(word);
    }
  }

  /** Decodes an input that is stored whole as one word. If it has a membership, that is the next word. */
  #readRareInput(word: unknown): Input {
    if (typeof word !== 'object') throw new Error('the recording holds an unknown input');
    const input = word as Input;

    if (input.kind === 'change-members') return { ...input, payload: this.#readMembers() };
    if ('meta' in input) return { ...input, meta: { ...input.meta, members: this.#readMembers() } };
    return input;
  }

  #readMessage(): Message {
    const kind = this.#nextValue() as Message['kind'];
    const fields = Object.fromEntries(MESSAGE_FIELDS[kind].map((field) => [field, this.#nextValue()]));
    if (kind !== 'append-entries') return { kind, ...fields } as unknown as Message;

    const entries = Array.from({ length: this.number() }, (_, position) => {
      const entryKind = this.#nextValue();
      const term = this.number();
      const payload = entryKind === 'members' ? this.#readMembers() : NO_BYTES;
      const index = (fields['prevLogIndex'] as number) + position + 1;
      return { term, index, kind: entryKind, clusterTimeMs: 0, payload, bytes: NO_BYTES };
    });
    return { kind, ...fields, entries } as unknown as Message;
  }

  #readMembers(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.#nextValue()));
  }

  #nextValue(): unknown {
    const value = this.#recorded.numbers[this.#position];
    if (value === undefined) throw new Error('the recording ends within an input');
    this.#position += 1;
    return value < 0 ? this.#recorded.words[-1 - value] : value;
  }
}
