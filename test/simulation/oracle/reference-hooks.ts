import { isDeepStrictEqual } from 'node:util';
import { NO_MESSAGE } from '../../../src/chat/ids.ts';
import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { messageFor } from './reference-reading.ts';
import { done, addRoomLine, refused } from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { RefLine, ReferenceConversations, RefRoom } from './reference-conversations.ts';

export interface RefHook {
  readonly bot: RefAccount;
  /** In the order in which they were added. There is only one before version 7 of the rules. */
  rooms: readonly RefRoom[];
  key: string;
  /** The account that chose the code; 0 for an operator of the cluster. */
  creator: number;
  /** Whether it has fixed the room of the posts that name none. */
  isStrict: boolean;
  /** The posts that the code may edit, by the ID of the first part, each with its room and later parts. */
  readonly posts: Map<number, { readonly room: RefRoom; later: readonly number[] }>;
  /** The first lines of the posts that had a pending ID, and the cluster time at which that ID expires. */
  readonly pending: Map<string, { readonly line: RefLine; readonly untilMs: number }>;
}

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
/** The index 0 stands for an operator of the cluster. */
type Actor = Pick<RefAccount, 'index' | 'name'>;

const MAX_FILES = 10;
const PENDING_SECONDS = 120;
/** The refusals that the model predicts. The real machine decides all others, such as limits. */
const MODELED = new Set(['no-hook', 'hook-of-another', 'no-message', 'too-many-files']);

const isLeftToMachine = (result: ChatResult): boolean =>
  result.kind === 'refused' ? !MODELED.has(result.why) : result.kind !== 'done' && result.kind !== 'ordered';

/** The model's webhooks: bots that post into rooms. The real machine decides ranks and rate limits. */
export class ReferenceHooks {
  readonly #state: ReferenceState;
  readonly #conversations: ReferenceConversations;
  /** The ID of the first file of each post that has files. */
  readonly #fileIds = new Map<number, string>();
  hooks: RefHook[] = [];
  /** The accounts that have been banned or deleted. */
  readonly everLockedOut = new Set<number>();

  constructor(state: ReferenceState, conversations: ReferenceConversations) {
    this.#state = state;
    this.#conversations = conversations;
  }

  has(account: number): boolean {
    return this.hooks.some(({ bot }) => bot.index === account);
  }

  /** What a new line of this sender counts against. The webhooks of one user count together. */
  shareOf(sender: number): number {
    const creator = this.hooks.find(({ bot }) => bot.index === sender)?.creator ?? 0;
    return this.#conversations.hasVersion8 && creator !== 0 ? -creator : sender;
  }

  in(room: RefRoom): readonly RefHook[] {
    return this.hooks.filter(({ rooms }) => rooms.includes(room));
  }

  /**
   * Removes the webhook from a room, and deletes it with its last one. It adds no line, because the room ends
   * or the line was already added.
   */
  leave(hook: RefHook, room: RefRoom): void {
    room.memberships.delete(hook.bot.index);
    hook.rooms = hook.rooms.filter((it) => it !== room);
    for (const [id, post] of hook.posts) if (post.room === room) hook.posts.delete(id);
    hook.isStrict ||= this.#conversations.hasVersion13;
    if (hook.rooms.length > 0) return;
    for (const { memberships } of this.#conversations.rooms) memberships.delete(hook.bot.index);
    this.#state.removeAccount(hook.bot.index);
  }

  /** Handles a deleted account, which may be a webhook's bot or its creator. */
  forget(account: number): void {
    this.hooks = this.hooks.filter(({ bot }) => bot.index !== account);
    this.lockOut(account);
  }

  /** From version 9 on, banning or deleting a creator ends the edits of earlier posts. */
  lockOut(account: number): void {
    this.everLockedOut.add(account);
    if (!this.#conversations.hasVersion9) return;
    for (const { creator, posts } of this.hooks) if (creator === account) posts.clear();
  }

  /** The upgrade to version 9 does the same for earlier bans and deletions. */
  endEditsOfLockedOut(): void {
    for (const { creator, posts } of this.hooks) if (this.everLockedOut.has(creator)) posts.clear();
  }

  /** Creates, changes or deletes a webhook in one room. */
  change(
    actor: Actor,
    command:
      | Pick<Of<'hook'>, 'kind' | 'room' | 'name' | 'key' | 'isStrict'>
      | Pick<Of<'unhook'>, 'kind' | 'room' | 'name'>,
    machineResult: ChatResult,
  ): ChatResult {
    const room = this.#conversations.roomCalled(command.room);
    if (room === undefined || isLeftToMachine(machineResult)) return machineResult;
    const succeed = (action: string, { bot }: RefHook, line: RefLine | null): ChatResult =>
      machineResult.kind === 'ordered' ? machineResult : done(action, room.name, bot.name, line);
    const botName = `${command.name}-bot`;
    const named = this.hooks.find(({ bot }) => bot.name.toLowerCase() === botName.toLowerCase());
    const isHere = named?.rooms.includes(room) === true;

    if (command.kind === 'unhook') {
      if (!isHere) return refused('no-hook', command.name);
      const line = addRoomLine(this.#conversations, room, named.bot, 'left', actor.name);
      this.leave(named, room);
      return succeed('hook-ended', named, line);
    }

    const { key, isStrict = false } = command;
    if (named === undefined) {
      const reserved = actor.index === 0 ? null : this.#state.reservedNames.accountRefusal(botName);
      if (reserved !== null) return reserved;

      const hook = {
        bot: this.#state.addAccount(botName, 'none'),
        rooms: [],
        key,
        creator: actor.index,
        isStrict,
        posts: new Map(),
        pending: new Map(),
      };
      this.hooks.push(hook);
      return succeed('hook-made', hook, this.#enter(hook, room));
    }

    // The webhook exists. The same code adds it to another room, and a new code replaces the old one.
    const isSame = isHere && named.key === key;
    if (isSame && (named.isStrict || !isStrict)) return succeed('hook-made', named, null);
    if (!isHere && (named.key !== key || !this.#conversations.hasVersion7))
      return refused('bot-taken', botName);
    const affectsOtherRooms = !isHere || named.rooms.length > 1;
    if (affectsOtherRooms && actor.index !== 0 && actor.index !== named.creator)
      return refused('hook-of-another', command.name);

    named.isStrict ||= isStrict;
    if (isSame) return succeed('hook-made', named, null);
    if (!isHere) return succeed('hook-made', named, this.#enter(named, room));
    [named.key, named.creator] = [key, actor.index];
    named.posts.clear();
    return succeed('hook-replaced', named, null);
  }

  #enter(hook: RefHook, room: RefRoom): RefLine {
    const line = addRoomLine(this.#conversations, room, hook.bot, 'joined', '');
    room.memberships.set(hook.bot.index, {
      kind: 'member',
      since: line.id,
      read: line.id,
      from: room.shows === 'all' ? room.opened : line.id,
      unread: 0,
      rank: 'member',
      speaks: false,
    });
    hook.rooms = [...hook.rooms, room];
    return line;
  }

  post(
    { key, text, roomIndex, thread, parts = [], ticket, moreTexts = [], pendingId }: Of<'post'>,
    machineResult: ChatResult,
  ): ChatResult {
    const conversations = this.#conversations;
    const hook = this.hooks.find((it) => it.key === key);
    if (hook === undefined) return refused('no-hook', '');

    const earlier = pendingId === undefined ? undefined : hook.pending.get(pendingId);
    if (earlier !== undefined && conversations.atMs < earlier.untilMs)
      return done('repeated', '', '', earlier.line);

    const { bot, rooms } = hook;
    const room = rooms.find(({ number }) => roomIndex === undefined || number === roomIndex);
    if (room === undefined) return refused('no-room', '');
    const deniesRoom = machineResult.kind === 'refused' && machineResult.why === 'no-room';
    if (isLeftToMachine(machineResult) && !deniesRoom) return machineResult;

    const about = thread?.message ?? 0;
    if (thread !== undefined && messageFor(conversations, bot.index, about)?.conversation !== room)
      return refused('no-message', `${about}`);
    if (parts.length > MAX_FILES) return refused('too-many-files', '', MAX_FILES);
    if (parts[0] !== undefined && ticket?.account !== bot.index)
      return refused('no-upload', parts[0].file.id);

    const addPart = (part: Pick<Of<'post'>, 'text'>): RefLine =>
      this.#addLine(hook, room, 'notice', about, plainText(part.text));
    const first = addPart(parts[0] ?? { text });
    for (const { id } of parts.slice(1).map(addPart)) conversations.continued.add(id);
    const later = moreTexts.map((part) => addPart(part).id);

    if (conversations.hasVersion8) hook.posts.set(first.id, { room, later });
    if (parts[0] !== undefined) this.#fileIds.set(first.id, parts[0].file.id);
    const untilMs = 1_000 * (Math.floor(conversations.atMs / 1_000) + PENDING_SECONDS);
    if (pendingId !== undefined) hook.pending.set(pendingId, { line: first, untilMs });
    return done('noticed', room.name, '', first);
  }

  /** Replaces all parts of a post. It keeps the first part's file, because the model evicts no files. */
  edit({ key, message, text, moreTexts }: Of<'edit-post'>, machineResult: ChatResult): ChatResult {
    const conversations = this.#conversations;
    const hook = this.hooks.find((it) => it.key === key);
    if (hook === undefined) return refused('no-hook', '');
    const post = hook.posts.get(message);
    const isLive = (id: number): boolean => conversations.lines.get(id)?.kind === 'notice';
    if (post === undefined || !isLive(message)) return refused('no-message', `${message}`);
    if (isLeftToMachine(machineResult)) return machineResult;

    const oldText = conversations.lines.get(message)!.text;
    const addressAt = oldText.lastIndexOf(`/files/${this.#fileIds.get(message)}/`);
    const firstText = addressAt === -1 ? text : `${text} ${oldText.slice(addressAt)}`;
    const oldParts = post.later.filter(isLive);

    const before = [message, ...oldParts].map((id) => conversations.lines.get(id)!.text);
    const isUnchanged = isDeepStrictEqual(before, [firstText, ...moreTexts.map((part) => part.text)]);
    if (isUnchanged && conversations.hasVersion9)
      return machineResult.kind === 'done'
        ? { ...machineResult, id: NO_MESSAGE }
        : done('edited', `${message}`, '', null);

    const event = this.#rewrite(hook, post.room, message, firstText);

    // Each further text takes the next old part, or else becomes a reply. The remaining old parts go.
    post.later = moreTexts.map((part) => {
      const id = oldParts.shift();
      if (id === undefined) return this.#addLine(hook, post.room, 'notice', message, part.text).id;
      this.#rewrite(hook, post.room, id, part.text);
      return id;
    });
    for (const id of oldParts) this.#rewrite(hook, post.room, id, null);
    return done('edited', `${message}`, '', event);
  }

  /** Edits a part, or deletes it if `text` is null. Returns the line that announces this. */
  #rewrite(hook: RefHook, room: RefRoom, id: number, text: string | null): RefLine {
    const conversations = this.#conversations;

    // An earlier line of the same command may have displaced the part.
    const part = conversations.lines.get(id);
    if (part !== undefined) conversations.rewrite(part, text === null ? 'deleted' : 'notice', text ?? '');
    if (part === undefined || text === null) conversations.lastEdits.delete(id);
    else conversations.lastEdits.set(id, conversations.nextLine);

    const event = this.#addLine(hook, room, text === null ? 'deletion' : 'edit', id, '');
    if (text === null) conversations.unpin(id);
    return event;
  }

  #addLine({ bot }: RefHook, room: RefRoom, kind: string, about: number, text: string): RefLine {
    return this.#conversations.add(room, { sender: bot.index, from: bot.name, kind, about, text });
  }
}
