import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { gemoji } from 'gemoji';

const require = createRequire(import.meta.url);

/** Removes the variation selector, so that both forms of an emoji compare equal. */
const plain = (emoji) => emoji.replaceAll('\uFE0F', '');

const gitHubNames = new Set(gemoji.flatMap(({ names }) => names));
/** Slack's names by emoji, which webhooks send. A name that GitHub also has keeps GitHub's meaning. */
const slackNames = new Map(
  Object.entries(require('emojibase-data/en/shortcodes/iamcal.json')).map(([codes, names]) => [
    plain(String.fromCodePoint(...codes.split('-').map((code) => Number.parseInt(code, 16)))),
    [names].flat().filter((name) => !gitHubNames.has(name)),
  ]),
);

/**
 * Builds the emoji list that `src/web/chat/composer/emoji.tsx` reads. It is grouped by category. Each emoji
 * has its shortcodes, search keywords and label in this language.
 * @param language a code such as `de`. English needs no labels, because the shortcodes are English.
 */
export function emojiFile(language = 'en') {
  const source = `emojibase-data/${language}/compact.json`;
  const translations = new Map(
    language === 'en'
      ? []
      : require(source).map(({ unicode, label, tags }) => [plain(unicode), { label, tags }]),
  );
  const categories = new Map();
  for (const { emoji, names, tags, category } of gemoji) {
    const known = categories.get(category) ?? [];
    const translation = translations.get(plain(emoji));
    // Keywords that the label contains are redundant.
    const words = (translation?.tags ?? tags).filter(
      (word) => translation?.label.toLowerCase().includes(word) !== true,
    );
    categories.set(category, [
      ...known,
      [
        emoji,
        [...names, ...(slackNames.get(plain(emoji)) ?? [])],
        words,
        ...(translation === undefined ? [] : [translation.label]),
      ],
    ]);
  }
  const bytes = Buffer.from(JSON.stringify([...categories]));
  return {
    name: `emoji-${language}-${createHash('sha256').update(bytes).digest('hex').slice(0, 8)}.json`,
    bytes,
    /** The file that the data came from. Its package's licence must be shipped. */
    source: language === 'en' ? 'node_modules/gemoji/index.js' : `node_modules/${source}`,
  };
}
