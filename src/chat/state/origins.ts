/*
 * Reads the IDs and names in an "origin", the key that links an imported account or room to its export.
 * Every release has written them as the format, the workspace, and the ID there:
 *
 *     slack T0001 U04BEN0X1YZ
 *     slack T0001 C04DEV0X1YZ
 *     mattermost acme sales/town-square
 */

import type { ConversationIndex } from '../ids.ts';

const idIn = (origin: string): string => origin.slice(origin.lastIndexOf(' ') + 1);

/** The format and the workspace in the origin of a person or room, such as `slack T0001`. */
export const workspaceOf = (origin: string): string => origin.split(' ', 2).join(' ');

/** How the audit log names the export from which accounts were imported. */
export const exportLabel = (workspace: string, fingerprint?: string): string =>
  fingerprint === undefined ? workspace : `${workspace}, export ${fingerprint}`;

/** The fingerprint in the note of such an audit entry; empty if it has none. */
export const fingerprintIn = (note: string): string =>
  /^from .*, export ([\da-f]+)(?:, as guests)?$/.exec(note)?.[1] ?? '';

/** The ID that a user or conversation had in Slack; null if it came from elsewhere. */
export const slackIdOf = (origin: string): string | null =>
  origin.startsWith('slack ') ? idIn(origin) : null;

/**
 * The ID that a channel had in Slack; null if it came from elsewhere. Some exports list direct conversations
 * among the channels, so that they become rooms. Their IDs begin with `D`, and never stand for a room.
 */
function slackChannelIdOf(origin: string): string | null {
  const id = slackIdOf(origin);
  return id === null || id.startsWith('D') ? null : id;
}

/** The team and the name that a channel had in Mattermost's URLs; null if it came from elsewhere. */
export function mattermostChannelOf(origin: string): { team: string; name: string } | null {
  if (!origin.startsWith('mattermost ')) return null;
  const [team = '', name = ''] = idIn(origin).split('/');
  return name === '' ? null : { team, name };
}

interface ImportedRoom {
  readonly index: ConversationIndex;
  readonly origin: string;
}

/** Imported rooms by their IDs in Slack. A channel that two workspaces shared can be imported from both. */
export class RoomsBySlackId {
  readonly #rooms = new Map<string, readonly ConversationIndex[]>();

  /** In no particular order. */
  of(id: string): readonly ConversationIndex[] {
    return this.#rooms.get(id) ?? [];
  }

  add({ index, origin }: ImportedRoom): void {
    const id = slackChannelIdOf(origin);
    if (id !== null) this.#rooms.set(id, [...this.of(id), index]);
  }

  remove({ index, origin }: ImportedRoom): void {
    const id = slackChannelIdOf(origin);
    if (id === null) return;

    const others = this.of(id).filter((it) => it !== index);
    if (others.length === 0) this.#rooms.delete(id);
    else this.#rooms.set(id, others);
  }
}

/** Equal for all spellings of an exported channel's name: in any case, and half-width or full-width. */
export const channelNameKey = (name: string): string => name.normalize('NFKC').toLowerCase();
