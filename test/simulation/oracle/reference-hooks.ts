import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { refused } from './reference-accounts.ts';
import { done, addRoomLine } from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';

interface RefHook {
  readonly bot: RefAccount;
  readonly room: RefRoom;
  key: string;
}

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** The model's webhooks: bots that post into rooms. The real machine decides permissions and rate limits. */
export class ReferenceHooks {
  readonly #state: ReferenceState;
  readonly #conversations: ReferenceConversations;
  hooks: RefHook[] = [];

  constructor(state: ReferenceState, conversations: ReferenceConversations) {
    this.#state = state;
    this.#conversations = conversations;
  }

  has(account: number): boolean {
    return this.hooks.some(({ bot }) => bot.index === account);
  }

  in(room: RefRoom): readonly RefHook[] {
    return this.hooks.filter((it) => it.room === room);
  }

  /** Deletes the webhook without adding a line, because the room ends or the line was already added. */
  end({ bot }: RefHook): void {
    for (const { memberships } of this.#conversations.rooms) memberships.delete(bot.index);
    this.#state.removeAccount(bot.index);
  }

  /** Forgets the webhook of a deleted bot account. */
  forget(account: number): void {
    this.hooks = this.hooks.filter(({ bot }) => bot.index !== account);
  }

  /** Creates or deletes a webhook, for a room member or a cluster operator. */
  change(
    actorName: string,
    command:
      Pick<Of<'hook'>, 'kind' | 'room' | 'name' | 'key'> | Pick<Of<'unhook'>, 'kind' | 'room' | 'name'>,
    machineResult: ChatResult,
  ): ChatResult {
    const room = this.#conversations.roomCalled(command.room);
    if (room === undefined || (machineResult.kind !== 'done' && machineResult.kind !== 'ordered'))
      return machineResult;
    const botName = `${command.name}-bot`;
    const known = this.in(room).find(({ bot }) => bot.name.toLowerCase() === botName.toLowerCase());
    if (command.kind === 'unhook') {
      if (known === undefined) return refused('no-hook', command.name);
      const line = addRoomLine(this.#conversations, room, known.bot, 'left', actorName);
      this.end(known);
      return machineResult.kind === 'done'
        ? done('hook-ended', room.name, known.bot.name, line)
        : machineResult;
    }
    if (known !== undefined) {
      known.key = command.key;
      return machineResult;
    }
    const bot = this.#state.addAccount(botName, 'none');
    const line = addRoomLine(this.#conversations, room, bot, 'joined', '');
    const from = room.shows === 'all' ? room.opened : line.id;
    const membership = {
      kind: 'member',
      since: line.id,
      read: line.id,
      from,
      unread: 0,
      rank: 'member',
      speaks: false,
    } as const;
    room.memberships.set(bot.index, { ...membership });
    this.hooks.push({ bot, room, key: command.key });
    return machineResult.kind === 'done' ? done('hook-made', room.name, botName, line) : machineResult;
  }

  post({ key, text }: Of<'post'>, machineResult: ChatResult): ChatResult {
    const hook = this.hooks.find((it) => it.key === key);
    if (hook === undefined) return refused('no-hook', '');
    if (machineResult.kind !== 'done') return machineResult;
    return done(
      'noticed',
      hook.room.name,
      '',
      addRoomLine(this.#conversations, hook.room, hook.bot, 'notice', plainText(text)),
    );
  }
}
