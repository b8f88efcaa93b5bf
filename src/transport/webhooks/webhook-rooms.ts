/* Lists a webhook's own rooms, finds one of them, and chooses the room for a post. */

import type { ConversationIndex } from '../../chat/ids.ts';
import { roomIndexIn, type OwnRoom } from '../../chat/views/hook-rooms.ts';
import { isMention, looksLikePerson } from './webhook-channels.ts';
import { HookError, unreachable } from './webhook-errors.ts';
import type { HookSenders, HookSource, Sender } from './webhook-senders.ts';

/** The fields of a request that choose the room for its post. */
export interface RoomChoice {
  /** The room to post to, by a present or old name or ID. Empty for the webhook's first room. */
  readonly channel: string;
  /** Every channel that the request names anywhere. The post is refused if one of them is a person. */
  readonly namedChannels: readonly string[];
  /** Whether an unknown `channel` means the first room even among several, unless the webhook is strict. */
  readonly isLenient?: true;
}

const directMessageError = (): HookError =>
  new HookError(
    'no-room',
    'Nothing was posted: a webhook cannot send a direct message. To post to its room, remove "channel".',
  );

const unknownRoomError = (): HookError =>
  new HookError(
    'no-room',
    'Nothing was posted: this webhook does not post to that room. Send the name of one of its rooms.',
  );

/** Users can replace codes without limit, so one run of a node warns of only this many. */
const MAX_FALLBACK_WARNINGS = 1_000;

export class HookRooms {
  readonly #senders: HookSenders;
  readonly #warn: HookSource['warn'];
  readonly #warnedKeys = new Set<string>();

  constructor(senders: HookSenders, warn?: HookSource['warn']) {
    this.#senders = senders;
    this.#warn = warn;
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
   * Finds one of the webhook's rooms by any of its names and IDs. Unlike `choose`, it never falls back to the
   * first room.
   * @param team the name of the channel's team in Mattermost, which tells equal old names apart.
   */
  async find(sender: Sender, name: string, team = ''): Promise<OwnRoom | undefined> {
    const rooms = await this.list(sender);
    const found = this.#findRoom(sender, name, team);
    return rooms.find(({ index }) => index === found);
  }

  async choose(sender: Sender, choice: RoomChoice): Promise<ConversationIndex> {
    await this.#checkNotForPerson(sender, choice);
    const room = await this.#roomOf(sender, choice);
    if (this.#senders.current(sender).isStrict) this.#checkNoOtherRoom(sender, choice, room);
    return room;
  }

  /** Refuses a post that names another room where that has no effect, as in the query or in broken JSON. */
  #checkNoOtherRoom(sender: Sender, { namedChannels }: RoomChoice, room: ConversationIndex): void {
    const names = [...new Set(namedChannels.map((channel) => channel.trim()))];
    if (names.every((name) => name === '' || this.#findRoom(sender, name) === room)) return;

    throw new HookError(
      'no-room',
      'Nothing was posted: the room is unclear. Name one room, in "channel" of a valid body, or in "channel_id" where the API has that.',
    );
  }

  /**
   * Refuses a post for a person, which would otherwise appear in the webhook's first room. `@ann` always
   * names a person. So does what looks like a user's ID, unless that finds one of the webhook's rooms.
   */
  async #checkNotForPerson(sender: Sender, { namedChannels }: RoomChoice): Promise<void> {
    const names = [...new Set(namedChannels.map((channel) => channel.trim()))];
    if (names.some(isMention)) throw directMessageError();

    for (const name of names.filter(looksLikePerson)) {
      const room = await this.#senders.lookUp(sender.request, () => this.#findRoom(sender, name));
      if (room === undefined) throw directMessageError();
    }
  }

  /** Finds one of the webhook's rooms by a name, with or without `#`, or by an ID. */
  #findRoom(sender: Sender, name: string, team = ''): ConversationIndex | undefined {
    const withHash = name.startsWith('#') ? name : `#${name}`;
    return this.#senders.current(sender).findRoom(withHash, roomIndexIn(name), team);
  }

  /** Chooses the room for a post. An unknown name falls back to the webhook's first room, or is refused. */
  async #roomOf(sender: Sender, { channel, isLenient }: RoomChoice): Promise<ConversationIndex> {
    const name = channel.trim();
    if (name === '') return this.#firstRoom(sender);

    const find = () => this.#findRoom(sender, name);
    // An unknown room may have been added a moment ago, so catch up with the cluster and look again.
    const isConclusive = find() !== undefined || (await this.#senders.catchUp(sender.request));
    const room = find();
    if (room !== undefined) return room;

    // The room is unknown. Many lenient senders name an arbitrary room and never retry. With only one room,
    // their post must not fail just because this node cannot catch up during an election. Otherwise only a
    // node that has caught up may conclude that the webhook lacks the room.
    const { firstRoom, hasSeveralRooms, isStrict } = this.#senders.current(sender);
    const alwaysFallsBack = isLenient && !hasSeveralRooms && !isStrict;
    if (!isConclusive && !alwaysFallsBack) throw unreachable();
    if (isStrict || (hasSeveralRooms && !isLenient)) throw unknownRoomError();

    this.#warnOfFallback(sender);
    return firstRoom;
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

  /** Warns once for each code. It leaves out the channel, which a broken script may fill with any text. */
  #warnOfFallback({ key, bot }: Sender): void {
    if (this.#warnedKeys.has(key) || this.#warnedKeys.size >= MAX_FALLBACK_WARNINGS) return;

    this.#warnedKeys.add(key);
    this.#warn?.(
      'webhook-fallback',
      `${bot.name} names a room that its webhook does not have, so those posts go to its first room. Correct the sender's channel, or add that room to the webhook`,
    );
  }
}
