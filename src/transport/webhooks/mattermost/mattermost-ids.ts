/* IDs in Mattermost's form, which has 26 characters. Ours begin with a letter for the kind. */

import { createHash } from 'node:crypto';
import { parseWhole } from '../../../base/whole-number.ts';
import { NO_MESSAGE } from '../../../chat/ids.ts';

const DIGITS = 25;
const PREFIXES = { user: 'u', channel: 'c', post: 'p' } as const;

export const mattermostId = (kind: keyof typeof PREFIXES, index: number): string =>
  `${PREFIXES[kind]}${String(index).padStart(DIGITS, '0')}`;

/** Teams are not stored, so a team's ID is derived from its name. */
export const teamId = (name: string): string =>
  `t${createHash('sha256').update(name.toLowerCase()).digest('hex').slice(0, DIGITS)}`;

/** The number in a post's ID, as `mattermostId` writes it. Any other ID gives `NO_MESSAGE`. */
export const messageIdIn = (postId: string): number =>
  parseWhole(/^p(\d{25})$/.exec(postId)?.[1] ?? '', { notation: 'padded' }) ?? NO_MESSAGE;
