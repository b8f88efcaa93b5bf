/* Draws the messages of a team, and queries for them. Its words are real ones, with Zipf's frequencies. */

import { dictionary } from '@zxcvbn-ts/language-common';
import { seededRandom, type Random } from '../../src/raft/core/random.ts';

const COMMONEST =
  'the to and i a is it that you for in of we on this be have with not but can if are so will do was just at as my what or there from about all now me up one when they think would out get no an like should has need some how new know by see good thanks time then also here our work';
const ENDINGS = ['s', 'ed', 'ing', 'er'];
const VOCABULARY = 53_000;
export const PEOPLE = 60;
/** One leaves after the first tenth of the history. The other writes one message in 20,000. */
const [LEAVER, QUIET] = [PEOPLE - 1, PEOPLE - 2];

export const nameOf = (person: number): string => `person${person}`;

export interface Query {
  /** What a user types. */
  readonly typed: string;
  /** What each match contains; empty if SQLite cannot answer the query by that alone. */
  readonly parts: readonly string[];
}

export class TeamTexts {
  readonly #random: Random;
  /** The commonest first. */
  readonly #words: readonly string[];
  /** The texts from which phrases are taken. */
  readonly #samples: string[] = [];

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    const everyday = this.#shuffled(dictionary['diceware-common']);
    const others = dictionary['passwords-common'].filter((it) => /^[a-z]{4,}$/.test(it));
    const inflected = everyday.flatMap((word) => ENDINGS.map((ending) => word + ending));
    const all = [...COMMONEST.split(' '), ...everyday, ...this.#shuffled([...others, ...inflected])];

    // One word in a hundred has an accent.
    const withAccent = (word: string, rank: number): string =>
      rank % 100 === 99 ? word.replace('e', 'é') : word;
    this.#words = [...new Set(all)].slice(0, VOCABULARY).map(withAccent);
  }

  /** @param progress the share of the history that is written. */
  author(progress: number): number {
    if (this.#oneIn(20_000)) return QUIET;
    return progress < 0.1 && this.#oneIn(200) ? LEAVER : this.#random.below(QUIET);
  }

  /** A text of about 86 characters on average. */
  text(): string {
    const length = 1 + this.#random.below(this.#oneIn(8) ? 70 : 18);
    const words = Array.from({ length }, () => this.#wordBetween(1, VOCABULARY));
    if (this.#oneIn(5_000)) this.#samples.push(words.join(' '));

    if (this.#oneIn(25)) words.push(this.#ticket());
    if (this.#oneIn(25)) words.push(`https://example.com/${words[0]}/${this.#random.below(1e6)}`);
    return words.join(' ');
  }

  /** The kinds of queries. Call them after the texts are drawn. */
  readonly queries: Readonly<Record<string, () => Query>> = {
    'a common word': () => words(this.#longWordBetween(65, 300)),
    'a word of middling frequency': () => words(this.#longWordBetween(1_000, 10_000)),
    'a rare word': () => words(this.#longWordBetween(30_000, VOCABULARY)),
    'a typing error': () => words(this.#longWordBetween(300, 10_000).replace(/^(..)(.)(.)/, '$1$3$2')),
    'a ticket number': () => words(this.#ticket()),
    'a rare word without its accent': () => ({ typed: this.#accented().replace('é', 'e'), parts: [] }),
    'a phrase of three words': () => {
      const phrase = this.#pick(
        this.#samples.flatMap((it) => /^(?:[a-z]+ ){2}[a-z]{4,}(?= )/.exec(it) ?? []),
      );
      return { typed: `"${phrase}"`, parts: [phrase] };
    },
    'a common word and a rare one': () =>
      words(this.#longWordBetween(65, 1_000), this.#longWordBetween(30_000, VOCABULARY)),
    'two words of middling frequency': () =>
      words(this.#longWordBetween(1_000, 10_000), this.#longWordBetween(1_000, 10_000)),
    'three letters, no match': () =>
      words(`q${this.#pick('jkvxz'.split(''))}${this.#pick('bcfgjk'.split(''))}`),
    '`has:file`, no match': () => filters('has:file'),
    '`from:` somebody who left': () => filters(`from:${nameOf(LEAVER)}`),
    'the same with `has:link`': () => filters(`from:${nameOf(LEAVER)} has:link`),
    '`from:` a quiet colleague': () => filters(`from:${nameOf(QUIET)}`),
  };

  #ticket(): string {
    return `OPS-${10_000 + this.#random.below(20_000)}`;
  }

  /** Draws a rank with a probability that is inverse to it. */
  #wordBetween(lowest: number, highest: number): string {
    const rank = lowest * (highest / lowest) ** (this.#random.below(2 ** 30) / 2 ** 30);
    return this.#words[Math.floor(rank) - 1]!;
  }

  #longWordBetween(lowest: number, highest: number): string {
    const word = this.#wordBetween(lowest, highest);
    return /^[a-z]{5,}$/.test(word) ? word : this.#longWordBetween(lowest, highest);
  }

  #accented(): string {
    return this.#pick(this.#words.slice(30_000).filter((it) => it.includes('é')));
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }

  #shuffled(items: readonly string[]): readonly string[] {
    const drawn = items.map((item) => ({ item, place: this.#random.below(2 ** 30) }));
    return drawn.sort((a, b) => a.place - b.place).map(({ item }) => item);
  }
}

const words = (...parts: string[]): Query => ({ typed: parts.join(' '), parts });
const filters = (typed: string): Query => ({ typed, parts: [] });
