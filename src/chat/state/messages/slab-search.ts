/*
 * Finds the "candidates" of one search, which are the texts that may match. `views/search-views.ts` asks for
 * them one slab (block of stored messages) at a time, and checks each. In a slab with search texts
 * (`search-texts.ts`), a `Probe` finds them. In any other, all texts are candidates.
 *
 * A search pauses whenever its `turn` is over. Meanwhile, an edit or a compaction may move a message to
 * another slab. The search still finds its old copy, because it keeps the slabs that it began with.
 */

import { PendingReads, type Pausing } from '../../../base/cold-store.ts';
import { countEntries } from '../../../base/work.ts';
import { NO_MESSAGE } from '../../ids.ts';
import { budgets, type Turn } from '../budgets.ts';
import { checkMessage, decodeLineHead, isText } from './message-codec.ts';
import type { FrozenSlabs, MessageHeap } from './message-heap.ts';
import type { MessageIndex } from './message-index.ts';
import { newSlabRecord, type MessageSlab, type SearchTexts, type SlabRange } from './message-slab.ts';
import { Probe, type Candidate, type Clue } from './search-texts.ts';

/** Searching a slab takes about this many times as long if it has no search texts. */
const UNPREPARED_COST = 20;
/** The search texts are scanned for at most this many words. The caller checks all. */
const MAX_WORDS = 4;
/** How many filters are asked to find the rarest word. */
const SAMPLED_SLABS = 64;
/** The work of decoding a record without its text (`base/work.ts`). */
const RECORD_UNITS = 4;

export interface SearchedSlab {
  readonly number: number;
  readonly range: Readonly<SlabRange>;
  /** The most that searching it costs, in bytes. It does not depend on what the texts say. */
  readonly cost: number;
}

export interface SlabQuery {
  /** A match has one of these. */
  readonly clues: readonly Clue[];
  /** Checks the rights, before anything else is done with a candidate. */
  readonly isWanted: (candidate: Candidate) => boolean;
  readonly turn: Turn;
}

export function* beginSearch(index: MessageIndex, heap: MessageHeap, query: SlabQuery): Pausing<SlabSearch> {
  const { moves } = index;
  const listed: (MessageSlab | undefined)[] = [];
  for (const slab of heap.slabs) {
    while (query.turn.isOver()) yield;
    countEntries(1);
    listed.push(slab);
  }

  // If a message moved during a pause, the list may lack its slab. Then copy the list again, without pausing.
  const slabs = index.moves === moves ? listed : heap.freeze();

  // Each slab's Bloom filter also has the words of texts that the user may not read, so a search's duration
  // could hint at them. A chat that is small enough to scan quickly therefore does without filters.
  const usesFilters = heap.bytes > budgets.unfilteredBytes;

  const search = new SlabSearch(index, slabs, usesFilters, query);
  for (const clue of query.clues) yield* search.addProbe(clue);
  return search;
}

export class SlabSearch {
  readonly #index: MessageIndex;
  readonly #slabs: FrozenSlabs;
  readonly #movesAtStart: number;
  readonly #usesFilters: boolean;
  readonly #probes: Probe[] = [];
  readonly #query: SlabQuery;
  /** Reused for each read from the disk. */
  #readBuffer: Uint8Array | undefined;

  constructor(index: MessageIndex, slabs: FrozenSlabs, usesFilters: boolean, query: SlabQuery) {
    this.#index = index;
    this.#slabs = slabs;
    this.#movesAtStart = index.moves;
    this.#usesFilters = usesFilters;
    this.#query = query;
  }

  /** Only a probe's first word rules out slabs, so each word is tried on a sample, and the rarest wins. */
  *addProbe(clue: Clue): Pausing<void> {
    const words = clue.words.slice(0, MAX_WORDS);
    const wordsToTry = this.#usesFilters && words.length > 1 ? words : [];
    const step = Math.ceil(this.#slabs.length / SAMPLED_SLABS);

    let best = { probe: new Probe({ ...clue, words }), passed: Infinity };
    for (const word of wordsToTry) {
      const probe = new Probe({ ...clue, words: [word, ...words.filter((it) => it !== word)] });
      let passed = 0;
      for (let number = 0; number < this.#slabs.length; number += step) {
        while (this.#query.turn.isOver()) yield;
        if (this.#passes(probe, this.#slabs[number])) passed += 1;
      }
      if (passed < best.passed) best = { probe, passed };
    }
    this.#probes.push(best.probe);
  }

  /** In no particular order. */
  *slabs(): Generator<SearchedSlab> {
    for (const [number, slab] of this.#slabs.entries()) {
      if (slab === undefined) continue;
      const cost = slab.usedBytes * (slab.searchTexts === undefined ? UNPREPARED_COST : 1);
      yield { number, range: slab.range, cost };
    }
  }

  /** The slab's candidates that pass `isWanted`. A text that fits two clues is listed twice. */
  *candidatesIn({ number }: SearchedSlab): Pausing<readonly Candidate[]> {
    const slab = this.#slabs[number];
    if (slab === undefined) return [];

    const isWanted = (it: Candidate): boolean => this.#mayBeCurrent(it, number) && this.#query.isWanted(it);
    const searchTexts = slab.searchTexts?.bytes;
    if (searchTexts === undefined) return yield* this.#allTextsIn(slab, isWanted);

    const probes = this.#probes.filter((it) => this.#passes(it, slab));
    if (probes.length === 0) return [];

    const bytes = yield* this.#read(searchTexts, slab);
    const candidates: Candidate[] = [];
    for (const probe of probes)
      for (const batch of probe.candidatesIn(bytes, budgets.turn)) {
        for (const it of batch) if (isWanted(it)) candidates.push(it);

        // A batch always counts as a whole turn. Otherwise the pauses would reveal hits in unreadable texts.
        countEntries(budgets.turn);
        while (this.#query.turn.isOver()) yield;
      }
    return candidates;
  }

  /** False for a text that was deleted or edited away. Once any message has moved, the index cannot tell. */
  #mayBeCurrent({ id, offset }: Candidate, slabNumber: number): boolean {
    return this.#index.moves !== this.#movesAtStart || this.#index.isStoredAt(id, slabNumber, offset);
  }

  /** The result is valid until the next call. */
  *#read(searchTexts: SearchTexts['bytes'], slab: MessageSlab): Pausing<Uint8Array> {
    if (slab.cold !== null) this.#readBuffer ??= new Uint8Array(2 * slab.usedBytes);
    const bytes = yield* resultOf<Uint8Array>((done) => searchTexts.readAll(done, this.#readBuffer));
    if (bytes !== undefined) return bytes;

    // The search was resumed before the read finished. That read still writes to the buffer, so drop it.
    this.#readBuffer = undefined;
    return searchTexts.readAllSync();
  }

  #passes(probe: Probe, slab: MessageSlab | undefined): boolean {
    countEntries(1);
    const filter = slab?.searchTexts?.filter ?? null;
    return !this.#usesFilters || filter === null || probe.passes(filter);
  }

  *#allTextsIn(slab: MessageSlab, isWanted: (it: Candidate) => boolean): Pausing<readonly Candidate[]> {
    const loaded = (yield* resultOf<MessageSlab>((done) => slab.load(done))) ?? slab.loadSync();
    const record = newSlabRecord();
    const candidates: Candidate[] = [];

    for (let offset = 0, next = 0; offset < loaded.usedBytes; offset = next) {
      while (this.#query.turn.isOver()) yield;
      countEntries(RECORD_UNITS);
      next = loaded.read(offset, record);
      const head = record.id === NO_MESSAGE ? null : decodeLineHead(record);
      if (head === null || !isText(head.kind)) continue;

      const { conversation, sender } = head;
      const wallTimeMs = checkMessage(record)?.wallTimeMs ?? 0;
      const candidate = { id: record.id, wallTimeMs, offset, conversation, sender };
      if (isWanted(candidate)) candidates.push(candidate);
    }
    return candidates;
  }
}

/** Pauses until a read has called back. Returns undefined if it is resumed before that. */
function* resultOf<Result>(read: (done: (result: Result) => void) => void): Pausing<Result | undefined> {
  const pending = new PendingReads();
  const finish = pending.add();
  let result: Result | undefined;
  read((it) => {
    result = it;
    finish();
  });

  if (!pending.isDone) yield pending;
  return result;
}
