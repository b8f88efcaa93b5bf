/* Lists a webhook's own rooms, finds one of them, and chooses the room for a post. */

import type { ConversationIndex } from '../../chat/ids.ts';
import { roomIndexIn, type OwnRoom } from '../../chat/views/hook-rooms.ts';
import { isMention } from './webhook-channels.ts';
import { HookError, unreachable } from './webhook-errors.ts';
import type { HookSenders, Sender } from './webhook-senders.ts';

/** The fields of a request that choose the room for its post. */
export interface RoomChoice {
  /** The room to post to, by a present or old name or ID. Empty for the webhook's first room. */
  readonly channel: string;
  /** Every channel that the request names anywhere. The post is refused unless all mean its room. */
  readonly namedChannels: readonly string[];
}

const directMessageError = (): HookError =>
  new HookError(
    'no-room',
    'Nothing was posted: a webhook cannot send a direct message. To post to its room, remove "channel".',
  );

/** The same for a private room as for one that does not exist. */
const unknownRoomError = (): HookError =>
  new HookError(
    'no-room',
    'Nothing was posted: this webhook does not post to that room. Send the name of one of its rooms.',
  );

export class HookRooms {
  readonly #senders: HookSenders;

  constructor(senders: HookSenders) {
    this.#senders = senders;
  }

  /** The webhook's rooms, beginning with the first. */
  async list(sender: Sender): Promise<readonly OwnRoom[]> {
    // A room may have been added or removed a moment ago.
    if (!(await this.#senders.catchUp(sender.request))) throw unreachable();

    // `current` returns the sender itself if the code has been revoked meanwhile.
    const hook = this.#senders.current(sender);
    if (hook === sender) throw new HookError('unknown-code', 'No webhook has this code.');
    await this.#senders.checkActive(sender);
    return hook.ownRooms();
  }

  /**
   * Finds one of the webhook's rooms by any of its names and IDs.
   * @param team the name of the channel's team in Mattermost, which tells equal old names apart.
   */
  async find(sender: Sender, name: string, team = ''): Promise<OwnRoom | undefined> {
    const rooms = await this.list(sender);
    const found = this.#findRoom(sender, name, team);
    return rooms.find(({ index }) => index === found);
  }

  /** A post never goes to another room than the one that it names, because other people would read it. */
  async choose(sender: Sender, { channel, namedChannels }: RoomChoice): Promise<ConversationIndex> {
    const names = [...new Set(namedChannels.map((name) => name.trim()))];
    if (names.some(isMention)) throw directMessageError();

    const room = await this.#roomOf(sender, channel.trim());

    // A request can also name a room where that has no effect, as in the query or in broken JSON.
    if (names.every((name) => name === '' || this.#findRoom(sender, name) === room)) return room;
    throw new HookError(
      'no-room',
      'Nothing was posted: the room is unclear. Name one room, in "channel" of a valid body, or in "channel_id" where the API has that.',
    );
  }

  /** Finds one of the webhook's rooms by a name, with or without `#`, or by an ID. */
  #findRoom(sender: Sender, name: string, team = ''): ConversationIndex | undefined {
    const withHash = name.startsWith('#') ? name : `#${name}`;
    return this.#senders.current(sender).findRoom(withHash, roomIndexIn(name), team);
  }

  async #roomOf(sender: Sender, name: string): Promise<ConversationIndex> {
    if (name === '') return this.#firstRoom(sender);

    const room = await this.#senders.lookUp(sender.request, () => this.#findRoom(sender, name));
    if (room === undefined) throw unknownRoomError();
    return room;
  }

  async #firstRoom(sender: Sender): Promise<ConversationIndex> {
    const room = await this.#senders.lookUp(sender.request, () => {
      const { firstRoom, hasFirstRoom } = this.#senders.current(sender);
      return hasFirstRoom ? firstRoom : undefined;
    });
    if (room !== undefined) return room;

    throw new HookError(
      'no-room',
      'Nothing was posted: this webhook was deleted in its first room. Send one of its rooms as "channel".',
    );
  }
}
