/*
 * Follows all conversations of the first twin, including the deleted ones. It reads the stored records, and
 * none of the views under test.
 */

import type { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import { messageId, type AccountIndex } from '../../../../src/chat/ids.ts';
import type { Pair, Room, RoomMembership } from '../../../../src/chat/state/conversation.ts';
import type { StoredLine } from '../../../../src/chat/state/messages/message-codec.ts';

/** A copy of a conversation's record at one moment. */
export interface Outline {
  /** A room's address, and its previous and display names if it has them. Each begins with `#`. */
  readonly names: readonly string[];
  /** Null for a direct conversation. */
  readonly settings: Pick<Room, 'entry' | 'shows' | 'writes' | 'topics' | 'topic' | 'owner'> | null;
  /** Both sides of a direct conversation count as members. */
  readonly statuses: Readonly<Record<AccountIndex, Status | undefined>>;
  readonly members: readonly AccountIndex[];
  /** The members that are bots of webhooks. */
  readonly bots: readonly AccountIndex[];
  /** The users of a group conversation, who may return after leaving. */
  readonly participants: readonly AccountIndex[];
}

interface Status {
  readonly kind: RoomMembership['kind'];
  readonly invitedBy?: AccountIndex | undefined;
}

/** The outline of a conversation that has not been created, or has been deleted. */
export const ABSENT: Outline = {
  names: [],
  settings: null,
  statuses: {},
  members: [],
  bots: [],
  participants: [],
};

/** The ID and the name that a room had in the chat from which it was imported. */
export interface Imported {
  readonly id: string;
  readonly name: string;
}

export interface Conversation {
  readonly index: number;
  readonly kind: 'room' | 'pair';
  /** Undefined unless it is an imported room. */
  readonly imported: Imported | undefined;
  hasBeenOpen: boolean;
  outline: Outline;
  /** All names and topics that it has ever had. */
  readonly names: Set<string>;
  readonly topics: Set<string>;
  /** All its messages, as they were first written. */
  readonly messages: StoredLine[];
}

export class Conversations {
  readonly #machine: ChatMachine;
  readonly #byIndex = new Map<number, Conversation>();
  readonly #byMessage = new Map<number, Conversation>();
  #lastId = 0;

  constructor(machine: ChatMachine) {
    this.#machine = machine;
  }

  /** In the order of their creation. */
  get all(): readonly Conversation[] {
    return [...this.#byIndex.values()];
  }

  at(index: number): Conversation | undefined {
    return this.#byIndex.get(index);
  }

  withMessage(id: number): Conversation | undefined {
    return this.#byMessage.get(id);
  }

  withName(name: string): Conversation | undefined {
    return this.all.find(({ outline }) => hasName(outline, name));
  }

  /** Reads the chat again. Returns the conversations whose outlines have changed, each with its old one. */
  update(): ReadonlyMap<Conversation, Outline> {
    const stored = this.#machine.exportViews();
    const outlines = new Map<number, Outline>();
    for (const record of [...stored.rooms(), ...stored.pairs()]) {
      const { index, kind } = record;
      outlines.set(index, record.kind === 'room' ? this.#roomOutline(record) : pairOutline(record));
      if (this.#byIndex.has(index)) continue;
      this.#byIndex.set(index, {
        index,
        kind,
        imported: record.kind === 'room' ? importedAs(record) : undefined,
        hasBeenOpen: false,
        outline: ABSENT,
        names: new Set(),
        topics: new Set(),
        messages: [],
      });
    }

    const changed = new Map<Conversation, Outline>();
    for (const conversation of this.#byIndex.values()) {
      const outline = outlines.get(conversation.index) ?? ABSENT;
      if (JSON.stringify(outline) === JSON.stringify(conversation.outline)) continue;
      changed.set(conversation, conversation.outline);
      conversation.outline = outline;
      conversation.hasBeenOpen ||= outline.settings?.entry === 'open';
      for (const name of outline.names) conversation.names.add(name);
      if (outline.settings?.topic) conversation.topics.add(outline.settings.topic);
    }

    for (const { last } = this.#machine.conversations(); this.#lastId < last;) {
      const message = stored.text(messageId((this.#lastId += 1)));
      if (message === null) continue;
      const conversation = this.#byIndex.get(message.conversation)!;
      conversation.messages.push(message);
      this.#byMessage.set(message.id, conversation);
    }
    return changed;
  }

  #roomOutline(room: Readonly<Room>): Outline {
    const { name, formerName, displayName, entry, shows, writes, topics, topic, owner } = room;
    const statuses: Record<AccountIndex, Status> = {};
    const members: AccountIndex[] = [];
    for (const [account, it] of room.memberships) {
      statuses[account] = { kind: it.kind, invitedBy: it.kind === 'invited' ? it.by : undefined };
      if (it.kind === 'member') members.push(account);
    }

    const stored = this.#machine.exportViews();
    return {
      names: [name, formerName, displayName && `#${displayName}`].filter((it) => it !== ''),
      settings: { entry, shows, writes, topics, topic, owner },
      statuses,
      members,
      bots: members.filter((it) => stored.accountName(it)?.endsWith('-bot')),
      participants: room.groupAccounts ?? [],
    };
  }
}

const importedAs = ({ origin, oldName }: Readonly<Room>): Imported | undefined =>
  origin === '' ? undefined : { id: origin.split(' ').at(-1)!, name: oldName };

function pairOutline({ first, second }: Readonly<Pair>): Outline {
  const members = [first.account, second.account];
  const statuses = Object.fromEntries(members.map((it) => [it, { kind: 'member' } as const]));
  return { ...ABSENT, members, statuses };
}

export const isMember = ({ statuses }: Outline, account: AccountIndex | null): boolean =>
  account !== null && statuses[account]?.kind === 'member';

export const hasName = ({ names }: Outline, name: string): boolean =>
  names.some((it) => it.toLowerCase() === name.toLowerCase());
