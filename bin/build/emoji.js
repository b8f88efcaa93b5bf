import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { gemoji } from 'gemoji';

const require = createRequire(import.meta.url);

/** The same emoji with or without the sign that asks for its colours. */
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
 * All emoji, as `src/web/chat/composer/emoji.tsx` reads them: by category, each with the names by which it can be typed, further words that find it, and how
 * people call it in this language.
 * @param language `de`; English names are the typed ones.
 */
export function emojiFile(language = 'en') {
  const source = `emojibase-data/${language}/compact.json`;
  const own = new Map(
    language === 'en'
      ? []
      : require(source).map(({ unicode, label, tags }) => [plain(unicode), { label, tags }]),
  );
  const categories = new Map();
  for (const { emoji, names, tags, category } of gemoji) {
    const known = categories.get(category) ?? [];
    const found = own.get(plain(emoji));
    // What the name contains finds it anyway.
    const words = (found?.tags ?? tags).filter((word) => found?.label.toLowerCase().includes(word) !== true);
    categories.set(category, [
      ...known,
      [
        emoji,
        [...names, ...(slackNames.get(plain(emoji)) ?? [])],
        words,
        ...(found === undefined ? [] : [found.label]),
      ],
    ]);
  }
  const bytes = Buffer.from(JSON.stringify([...categories]));
  return {
    name: `emoji-${language}-${createHash('sha256').update(bytes).digest('hex').slice(0, 8)}.json`,
    bytes,
    /** Its licence goes into the package. */
    source: language === 'en' ? 'node_modules/gemoji/index.js' : `node_modules/${source}`,
  };
}
