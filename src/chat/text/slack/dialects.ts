/* Where a message in Slack's format comes from, and what that means for reading it. */

import { replaceEmojiCodes } from '../emoji-codes.ts';

/** Finds what an ID or a name stands for. Names have no `@` or `#`, and undefined means unknown. */
export interface SlackNames {
  person(id: string): string | undefined;
  room(id: string): string | undefined;
  /** Finds a user group of this chat by its name. An import looks up none. */
  userGroup?(name: string): string | undefined;
  /** Without it, emoji names such as `:tada:` stay as they are. */
  emoji?(name: string): string | undefined;
}

export const NO_NAMES: SlackNames = { person: () => undefined, room: () => undefined };

export const withEmoji = (text: string, names: SlackNames): string =>
  replaceEmojiCodes(text, (name) => names.emoji?.(name));

/**
 * The markup of a text:
 * - `slack` is Slack's own. Everything else in the text is literal.
 * - `mixed` is Slack's, or Markdown, or both. Where they differ, as in `*word*`, Slack's wins.
 * - `mattermost` is Markdown with Slack's references, such as `<https://…|words>`.
 * - `markdown` is Markdown alone, which is the chat's own markup.
 */
type Syntax = 'slack' | 'mixed' | 'mattermost' | 'markdown';

export interface Dialect {
  readonly syntax: Syntax;
  /** Whether a typed `@ann` is a mention. In Slack's exports, each mention is a reference. */
  readonly hasTypedMentions: boolean;
  /** Whether a program posts the message now. It then shows colors, and falls back to unknown fields. */
  readonly isLive: boolean;
}

/** `webhook` covers `/hooks/` and Slack's API. A request does not show which chat it was written for. */
export const DIALECTS = {
  'slack-export': { syntax: 'slack', hasTypedMentions: false, isLive: false },
  'mattermost-export': { syntax: 'mattermost', hasTypedMentions: true, isLive: false },
  webhook: { syntax: 'mixed', hasTypedMentions: true, isLive: true },
  'mattermost-api': { syntax: 'mattermost', hasTypedMentions: true, isLive: true },
} as const satisfies Record<string, Dialect>;

export type Source = keyof typeof DIALECTS;

/** How one text is read. It follows from the dialect, the message's flags, and the place of the text. */
export interface Reading {
  readonly syntax: Syntax;
  /** Whether marks, code and quotes count. If not, they are text. */
  readonly hasMarks: boolean;
  readonly hasTypedMentions: boolean;
  readonly names: SlackNames;
}
