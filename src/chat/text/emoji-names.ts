import github from 'emojibase-data/en/shortcodes/github.json' with { type: 'json' };
import iamcal from 'emojibase-data/en/shortcodes/iamcal.json' with { type: 'json' };
import joypixels from 'emojibase-data/en/shortcodes/joypixels.json' with { type: 'json' };

/*
 * Converts between emoji and their shortcodes, such as `tada`. Slack and Mattermost both use the names of the
 * `iamcal` emoji data, and Mattermost also accepts GitHub's. Rocket.Chat uses JoyPixels'. The tables are
 * built when the module loads.
 */

/** Mattermost's skin tones, in the order of their code points. */
const TONE_NAMES = ['light', 'medium_light', 'medium', 'medium_dark', 'dark'];
/** Slack numbers the same tones from 2 to 6. */
const FIRST_SLACK_TONE = 2;
/**
 * Matches up to two skin tones at the end of a name, in Slack's form (`::skin-tone-2-5`) or Mattermost's
 * (`_dark_skin_tone`).
 */
const TONE_SUFFIX =
  /::skin-tone-([2-6])(?:-([2-6]))?$|(?:_(?:medium_)?(?:light|medium|dark)_skin_tone){1,2}$/;
/** Mattermost aborts an import if an emoji name is longer than this. */
const MAX_NAME_LENGTH = 64;
/** The code point of the lightest of the five skin tone modifiers. */
const FIRST_TONE = 0x1f3fb;
/** What `indexOf` gives for a name that is not in `TONE_NAMES`, such as `medium_medium`. */
const UNKNOWN_TONE = -1;
const TONES = /[\u{1f3fb}-\u{1f3ff}]/gu;
/** Selects the emoji form of a character that is text by default, such as ☀. */
const EMOJI_FORM = '\ufe0f';
/**
 * Matches each person or hand in an emoji that can take a skin tone. The lookahead skips a 🤝 (U+1F91D) that
 * follows a joiner (U+200D), because the hands between two people take no tone.
 */
const TONE_BASE = /(?!(?<=\u200d)\u{1f91d})(\p{Emoji_Modifier_Base})\ufe0f?/gu;

/**
 * Matches the names of JoyPixels that are left out. It has each flag under its country code too, which would
 * change texts such as `:no:` and `00:bb:10`. A name with Mattermost's skin tones is found by its base.
 */
const UNUSED_JOYPIXELS_NAME = /^[a-z]{2}$|_skin_tone$/;

const withoutModifiers = (emoji: string): string => emoji.replaceAll(EMOJI_FORM, '').replace(TONES, '');

const emojisByName = new Map<string, string>();
const namesByEmoji = new Map<string, string>();

// Each set maps hexadecimal code points, such as `1F389` or `1F1F3-1F1F4`, to one name or a list of names.
// If two sets give a name different meanings, the later set wins.
for (const shortcodes of [joypixels, github, iamcal])
  for (const [codes, aliases] of Object.entries(shortcodes)) {
    const characters = String.fromCodePoint(...codes.split('-').map((code) => Number.parseInt(code, 16)));
    const isTextByDefault = !/\p{Emoji_Presentation}/u.test(characters) && !codes.includes('-');
    const emoji = isTextByDefault ? `${characters}${EMOJI_FORM}` : characters;

    const [first = '', ...others] = [aliases].flat();
    if (shortcodes === iamcal) namesByEmoji.set(withoutModifiers(emoji), first);
    for (const name of [first, ...others])
      if (shortcodes !== joypixels || !UNUSED_JOYPIXELS_NAME.test(name)) emojisByName.set(name, emoji);
  }

/** The emoji for `tada`, `clap::skin-tone-2` or `clap_light_skin_tone`. Undefined for a custom emoji. */
export function emojiByName(name: string): string | undefined {
  const suffix = TONE_SUFFIX.exec(name);
  if (suffix === null) return emojisByName.get(name);

  const tones = tonesIn(suffix);
  if (tones.includes(UNKNOWN_TONE)) return undefined;

  // Put a tone after each person in the emoji. With more people than tones, the last tone is repeated.
  let nextPerson = 0;
  return emojisByName.get(name.slice(0, suffix.index))?.replace(TONE_BASE, (_, base: string) => {
    const tone = tones[Math.min(nextPerson++, tones.length - 1)] ?? 0;
    return `${base}${String.fromCodePoint(FIRST_TONE + tone)}`;
  });
}

/**
 * The tones in a match of `TONE_SUFFIX`, as indexes in `TONE_NAMES`. An emoji with two people can have two.
 * Slack's `::skin-tone-2-6` and Mattermost's `_light_skin_tone_dark_skin_tone` both give 0 and 4.
 */
function tonesIn([suffix, slackFirst, slackSecond = slackFirst]: RegExpExecArray): readonly number[] {
  if (slackFirst !== undefined)
    return [slackFirst, slackSecond].map((tone) => Number(tone) - FIRST_SLACK_TONE);

  const names = suffix.split('_skin_tone', 2).filter((name) => name !== '');
  return names.map((name) => TONE_NAMES.indexOf(name.slice('_'.length)));
}

/** Mattermost's name of an emoji, with its first skin tone. Undefined if it has no name. */
export function nameOfEmoji(emoji: string): string | undefined {
  const name = namesByEmoji.get(withoutModifiers(emoji));
  const toneCodePoint = emoji.match(TONES)?.[0].codePointAt(0);
  if (name === undefined || toneCodePoint === undefined) return name;

  const withTone = `${name}_${TONE_NAMES[toneCodePoint - FIRST_TONE]}_skin_tone`;
  return withTone.length > MAX_NAME_LENGTH ? name : withTone;
}
