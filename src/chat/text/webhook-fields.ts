/* Decides which fields of a webhook's body are posted, and how they are shown. */

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/** Like `Number`, which throws for a JSON object whose `toString` is no function. An object gives NaN. */
export const asNumber = (value: unknown): number => (isObject(value) ? NaN : Number(value));

/** A string, or a number as text. Any other value gives an empty string. */
export function asText(value: unknown): string {
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? `${value}` : '';
}

/** Whether a flag such as `link_names` is explicitly off. Gitea sends 0, and Python's forms have `False`. */
export const isOff = (flag: unknown): boolean => flag === false || /^(?:0|false)$/i.test(asText(flag));

/** Slack's fields that hold no text. */
const SETTING =
  /^(?:channel|username|icon_\w+|as_user|parse|link_names|mrkdwn\w*|unfurl_\w+|thread_ts|reply_broadcast|response_type|replace_original|delete_original|type|ts|color)$/;
const CREDENTIAL =
  /(?:token|secret|passw(?:or)?d|passphrase|pwd|credentials?|authorization|(?:api|access|auth|private|secret)[_-]?key|(?:callback|response|hook)[_-]?url)\]?$/i;

export const isCredential = (name: string): boolean => CREDENTIAL.test(name);

/** Whether a field with this name may be shown in the posted message. */
export const mayPost = (name: string): boolean => !SETTING.test(name) && !isCredential(name);

const NAMED_COLORS = new Map([
  ['good', '0f0'],
  ['warning', 'ff0'],
  ['danger', 'f00'],
]);

/**
 * Shows an attachment's color as a red, yellow or green circle. Other colors state no result, and get none.
 */
export function colorMark(color: string): string {
  // A color is a name, or 3 or 6 hex digits. The short form doubles each digit, so `f00` is `ff0000`. Any
  // other text counts as black, which is gray.
  const [, hex = ''] = /^#?([\da-f]{3}|[\da-f]{6})$/i.exec(NAMED_COLORS.get(color) ?? color) ?? [];
  const sixDigits = hex.length === 3 ? hex.replace(/./g, '$&$&') : hex;
  const [red = 0, green = 0, blue = 0] = Buffer.from(sixDigits, 'hex');

  const isGray = Math.max(red, green, blue) - Math.min(red, green, blue) < 48;
  // The angle on the color wheel in degrees: 0 is red, 60 yellow and 120 green.
  const hue = (Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue) * 180) / Math.PI;

  const isBlueOrPurple = hue < -30 || hue > 170;
  if (isGray || isBlueOrPurple) return '';
  if (hue < 15) return '🔴';
  return hue < 70 ? '🟡' : '🟢';
}

/**
 * Matches a terminal's control sequences (such as colors), links and titles, and character set selections.
 */
// oxlint-disable-next-line no-control-regex
const TERMINAL_CODE = /\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\)|\([0-B])/g;

export const withoutTerminalCodes = (text: string): string => text.replace(TERMINAL_CODE, '');
