/*
 * The running checksum of a Raft core's *effects*: what the algorithm asks its node to do, such as to send a
 * message or to persist entries. A *step* is the core's handling of one input.
 *
 * A node records its core's inputs, and this checksum after each step. `conclave replay` runs the same inputs
 * through another core. If the checksums match, the node did what the replay shows.
 *
 * The checksum leaves out payloads, sizes and cluster times, because a replay does not have them. If its
 * calculation changes, the recordings of earlier releases can no longer be verified.
 */

import type { Effect } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import { NO_INDEX } from '../core/ids.ts';
import type { Message } from '../core/messages.ts';
import type { LogPosition } from '../core/snapshot-meta.ts';
import { MESSAGE_FIELDS } from './tape.ts';

/** What is mixed into the sum for the values that are neither numbers nor strings. */
const ABSENT_CODE = -1;
const TRUE_CODE = -2;
const FALSE_CODE = -3;

/**
 * The checksum of one *segment*, which is a part of a recording that can be replayed by itself. It detects
 * mistakes, and is no defence against forgery.
 */
export class EffectsChecksum {
  #sum = 0;
  readonly #lastOldIndex: number;

  /**
   * `lastOldIndex` is the log's last index at the segment's start. A replay knows the terms of the entries up
   * to there, but not their kinds. So when a message carries such an entry, its kind is left out of the
   * checksum.
   */
  constructor(lastOldIndex: number) {
    this.#lastOldIndex = lastOldIndex;
  }

  /** Adds the effects of one step, and returns the checksum so far, a signed 32-bit integer. */
  addStep(effects: readonly Effect[]): number {
    // A step without effects repeats the previous checksum, which compresses well.
    if (effects.length > 0) this.#add(effects.length);
    for (const effect of effects) this.#addEffect(effect);
    return this.#sum;
  }

  /**
   * Adds the upper bound of a random draw. A replay uses the recorded number instead of drawing one. Without
   * the bound in the checksum, it could not notice that the node drew from a wrong range.
   */
  addRandomRange(bound: number): void {
    this.#add(bound);
  }

  #addEffect(effect: Effect): void {
    this.#add(effect.kind);
    switch (effect.kind) {
      case 'send':
        this.#add(effect.to);
        return this.#addMessage(effect.message);
      case 'persist':
        this.#add(effect.ticket);
        this.#add(effect.hardState?.term);
        this.#add(effect.hardState?.votedFor);
        this.#add(effect.hardState?.standing);
        this.#addPosition(effect.reset);
        this.#add(effect.truncateFrom);
        return this.#addEntries(effect.entries, NO_INDEX);
      case 'commit':
        return this.#add(effect.index);
      case 'read-ready':
        this.#add(effect.id);
        return this.#add(effect.index);
      case 'read-failed':
        this.#add(effect.id);
        return this.#add(effect.reason);
      case 'proposal-refused':
        this.#add(effect.leader);
        return this.#add(effect.reason);
      case 'change-refused':
        return this.#add(effect.reason);
      case 'membership-changed':
        for (const { id, folderId, role } of effect.membership.members) {
          this.#add(id);
          this.#add(folderId);
          this.#add(role);
        }
        return this.#add(effect.committed);
      case 'send-snapshot':
        this.#add(effect.to);
        this.#add(effect.term);
        return this.#addPosition(effect.meta);
      case 'install-snapshot':
        return this.#addPosition(effect.meta);
      case 'role-changed':
        this.#add(effect.role);
        this.#add(effect.term);
        this.#add(effect.leader);
        return this.#add(effect.reason);
      default:
        return effect satisfies never;
    }
  }

  #addMessage(message: Message): void {
    this.#add(message.kind);
    for (const field of MESSAGE_FIELDS[message.kind]) this.#add(message[field as keyof Message]);
    if (message.kind === 'append-entries') this.#addEntries(message.entries, this.#lastOldIndex);
  }

  /** Adds each entry's index and term, and its kind if the index is above `kindsAfter`. */
  #addEntries(entries: readonly Entry[], kindsAfter: number): void {
    this.#add(entries.length);
    for (const entry of entries) {
      this.#addPosition(entry);
      if (entry.index > kindsAfter) this.#add(entry.kind);
    }
  }

  #addPosition(position: LogPosition | null): void {
    this.#add(position?.index);
    this.#add(position?.term);
  }

  #add(value: number | string | boolean | null | undefined): void {
    if (typeof value === 'number') {
      // An index or a term may need more than 32 bits.
      const lowBits = value | 0;
      const highBits = (value / 2 ** 32) | 0;
      this.#sum = mix(mix(this.#sum, lowBits), highBits);
    } else if (typeof value === 'string') {
      this.#sum = mix(this.#sum, hashOf(value));
    } else if (typeof value === 'boolean') {
      this.#sum = mix(this.#sum, value ? TRUE_CODE : FALSE_CODE);
    } else {
      this.#sum = mix(this.#sum, ABSENT_CODE);
    }
  }
}

/** Mixes a 32-bit integer into a sum. Each operation is reversible, so one changed value changes the sum. */
function mix(sum: number, value: number): number {
  // Multiplying by a large odd number spreads low bits upwards, and the shift folds high bits back down.
  const product = Math.imul((sum ^ value) + 1, 0x9e3779b1);
  return product ^ (product >>> 15);
}

/** Cache for `hashOf`. The strings are a few kinds, reasons and server IDs. */
const hashes = new Map<string, number>();
const MAX_CACHED_HASHES = 1_000;

function hashOf(text: string): number {
  const known = hashes.get(text);
  if (known !== undefined) return known;

  let hash = text.length;
  for (let at = 0; at < text.length; at += 1) hash = mix(hash, text.charCodeAt(at));

  if (hashes.size === MAX_CACHED_HASHES) hashes.clear();
  hashes.set(text, hash);
  return hash;
}
