/* Seeded texts for the lived-in chat, and the helpers that draw its lists. */

import type { Stream } from '../../simulation/world/dice.ts';

const WORDS = `the a we can should release invoice customer deploy review meeting budget today tomorrow please
  check fixed broken staging database report draft contract thanks agreed why when numbers migration design
  ticket after before lunch`.split(/\s+/);

/** As many different emoji as one message takes. */
export const EMOJI = '👍 🎉 😀 😂 🙏 👀 🔥 🚀 💯 ✅ 🤔 👏 🙌 😍 😎 🥳 🍕 🍰 🌈 🐛'.split(' ');

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** Draws `count` different items, in random order. */
export function sample<Item>(random: Stream, items: readonly Item[], count = items.length): Item[] {
  return items
    .map((item) => ({ item, rank: random.next() }))
    .sort((one, other) => one.rank - other.rank)
    .slice(0, count)
    .map(({ item }) => item);
}

/** Without a length, most sentences are short, and a few fill several lines. */
export function sentence(random: Stream, words = 3 + random.skewed(50)): string {
  return times(words, () => random.pick(WORDS)).join(' ');
}

/** A code for a webhook or an invitation. */
export function secretCode(random: Stream): string {
  return Buffer.from(random.bytes(16)).toString('hex');
}

/** A sentence, or now and then a long link, a block of code or a list. */
export function richText(random: Stream): string {
  const percentile = random.below(100);

  if (percentile < 3)
    return `${sentence(random)} https://wiki.example.com/${secretCode(random)}/pages/${secretCode(random)}`;
  if (percentile < 5) {
    const code = times(6, (index) => `const value${index} = await load('${random.pick(WORDS)}');`);
    return [sentence(random, 6), '```js', ...code, '```'].join('\n');
  }
  if (percentile < 8) return [sentence(random, 5), ...times(4, () => `- ${sentence(random, 6)}`)].join('\n');
  return sentence(random);
}
