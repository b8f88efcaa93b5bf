/* The reference model's full purges and commands for abandoned rooms, from version 9 of the rules on. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { deleteBefore } from './reference-accounts.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';
import { noteReader } from './reference-reading.ts';
import { enter, membersOf, refused } from './reference-rooms.ts';
import { evictClients, expireClient } from './reference-sessions.ts';
import type { ReferenceState } from './reference-state.ts';

type Of<Kind> = Extract<CommandBody | OperatorCommand, { readonly kind: Kind }>;

/** A purge expires only the clients with more results than this. */
export const MAX_KEPT_RESULTS = 32;
/** The results that a visitor with that many no longer stores, because their commands changed nothing. */
export const FAILURES: ReadonlySet<ChatResult['kind']> = new Set([
  'refused',
  'not-logged-in',
  'not-recognized',
  'login-first',
  'no-account',
  'no-recipient',
  'name-taken',
  'full',
  'mailbox-not-empty',
  'nothing-kept',
  'unreadable',
]);
/** The refusals of `restore-room` that the real machine decides. */
const LIMITS_OF_ROOMS = ['too-many-rooms', 'too-many-rooms-of-yours'];

const ordered = (subject: string): ChatResult => ({ kind: 'ordered', subject, count: 0 });

export class ReferenceCleanup {
  /** How often the commands had each effect. */
  readonly counts = {
    restoredRooms: 0,
    deletedRooms: 0,
    fullPurges: 0,
    purgedLines: 0,
    purgedWebhooks: 0,
    purgedRooms: 0,
  };
  readonly #state: ReferenceState;
  readonly #conversations: ReferenceConversations;

  constructor(state: ReferenceState, conversations: ReferenceConversations) {
    this.#state = state;
    this.#conversations = conversations;
  }

  /** Applies an operator's command. Returns null if it is of another kind. */
  operate(command: OperatorCommand, machineResult: ChatResult): ChatResult | null {
    if (command.kind === 'purge') return this.#beginPurge(command);
    if (command.kind !== 'restore-room' && command.kind !== 'delete-room') return null;

    const room = this.#conversations.all[command.number - 1];
    if (room?.kind !== 'room' || room.status !== 'abandoned')
      return refused('no-abandoned-room', `${command.number}`);
    if (command.kind === 'restore-room') return this.#restore(room, command, machineResult);

    this.#conversations.end(room);
    this.counts.deletedRooms += 1;
    return ordered(room.name);
  }

  #restore(room: RefRoom, command: Of<'restore-room'>, machineResult: ChatResult): ChatResult {
    const conversations = this.#conversations;
    const isTaken = (name: string): boolean => conversations.roomCalled(name) !== undefined;
    const keepsName = command.newName === '';
    const name = keepsName ? room.name : command.newName;
    const owner = this.#state.accountCalled(command.name);

    if (owner === undefined) return refused('no-person', command.name);
    if (isTaken(name) || (keepsName && room.of !== null)) return refused('needs-another-name', name);
    if (machineResult.kind === 'refused' && LIMITS_OF_ROOMS.includes(machineResult.why)) return machineResult;
    if (conversations.hooks.has(owner.index)) return refused('only-posts', owner.name);
    if (conversations.isPassedOver(owner.index)) return refused('is-deactivated', owner.name);

    // It becomes a private room, which belongs to no import and is no group conversation.
    if (!keepsName || isTaken(`#${room.displayName}`)) room.displayName = '';
    if (room.of !== null) room.leavers.clear();
    room.earlierNames.set(room.name, conversations.nextLine);
    room.voided.clear();
    delete room.origin;
    Object.assign(room, { status: 'living', name, formerName: '', entry: 'invited', of: null });

    // The owner reads all of its history.
    room.owner = owner.index;
    enter(conversations, room, owner);
    Object.assign(room.memberships.get(owner.index)!, { from: 0 });
    noteReader(conversations, owner.index);

    this.counts.restoredRooms += 1;
    return ordered(name);
  }

  #beginPurge({ name, sinceMs, accounts }: Of<'purge'>): ChatResult {
    if (accounts === 0) return refused('no-person', name);

    const account = this.#state.accountCalled(name);
    if (sinceMs === 0 && this.#conversations.refuses) this.#freeResults(account?.index ?? null);
    this.counts.fullPurges += 1;
    return ordered(account?.name ?? name);
  }

  /** `account` is null for a deleted one, because its clients are bound to none. */
  #freeResults(account: number | null): void {
    const state = this.#state;
    const largest = [...state.clients.values()]
      .filter(({ boundTo, results }) => boundTo === account && results.size > MAX_KEPT_RESULTS)
      .sort((a, b) => b.results.size - a.results.size || a.lastUse - b.lastUse)
      .slice(0, this.#conversations.hasVersion13 ? 64 : 8);

    // An expired client counts as one without an account.
    if (account !== null && largest.length > 0)
      evictClients(
        state,
        (it) => it.boundTo === null,
        state.limits.clientsWithoutAccount + 1 - largest.length,
      );
    for (const client of largest) {
      state.purgedClients.add(client.key);
      expireClient(state, client);
    }
  }

  /** Deletes the part if the account has stored it. The model has no reactions. */
  purgeStep({ account, part }: Of<'purge-step'>): ChatResult {
    if (account === 0) return ordered('');
    if (part.kind === 'lines') return this.#purgeLines(account, part.messages);

    if (part.kind === 'webhook') this.#purgeWebhook(account, part.bot);
    else this.#purgeRoom(account, part.room);
    return ordered('');
  }

  #purgeLines(account: number, ids: readonly number[]): ChatResult {
    const messages = ids
      .flatMap((id) => this.#conversations.lines.get(id) ?? [])
      .filter(({ sender, share }) => sender === account || share === -account)
      .map(({ id }) => id);
    this.counts.purgedLines += messages.length;

    // They go as in a deletion by date, without a notice.
    const deletion = { kind: 'delete-before', beforeMs: Infinity, messages, mail: [] } as const;
    return deleteBefore(this.#state, this.#conversations, deletion);
  }

  #purgeWebhook(account: number, bot: number): void {
    const { hooks } = this.#conversations;
    const hook = hooks.hooks.find((it) => it.bot.index === bot && it.creator === account);
    if (hook === undefined) return;

    for (const room of hook.rooms) hooks.leave(hook, room);
    this.counts.purgedWebhooks += 1;
  }

  #purgeRoom(account: number, number: number): void {
    const conversations = this.#conversations;
    const room = conversations.all[number - 1];
    if (room?.kind !== 'room' || !isImposedBy(room, account)) return;
    if (conversations.hooks.in(room).length > 0 || conversations.isWorthKeeping(room, account)) return;

    conversations.end(room);
    this.counts.purgedRooms += 1;
  }
}

/** Whether the room exists, and nobody but this account has chosen to have it. */
function isImposedBy(room: RefRoom, account: number): boolean {
  if (room.status === 'ended' || room.status === 'gone') return false;
  if (room.of !== null) return room.begunBy === account;
  if (room.status === 'abandoned') return room.owner === account;

  // A room that is still being imported has no members.
  const members = membersOf(room);
  return (
    members.length > 0 &&
    members.every((it) => it.account === account || (it.addition?.by === account && !it.addition.isOpened))
  );
}
