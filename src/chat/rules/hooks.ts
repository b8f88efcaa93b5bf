/*
 * The rules that create and delete webhooks, for users and for operators of the cluster. A webhook posts
 * through one bot account, which is a member of each of its rooms.
 */

import type { AccountIndex } from '../ids.ts';
import { VERSION_WITH_RICH_POSTS } from '../newest-version.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import type { Room } from '../state/conversation.ts';
import { Person, findAccount, isTaken } from '../state/people.ts';
import type { Account } from '../state/records.ts';
import {
  Hook,
  HookRoom,
  NO_PASSWORD,
  botOf,
  hooksOfRoom,
  isHookName,
  servesRoom,
} from '../state/settings-and-hooks.ts';
import { changeNothing, refuse, type Decision } from './command.ts';
import { refuseIfFull } from './limits.ts';
import { addMember, deleteHookChanges, doneInRoom, latestLineMs, roomLine } from './rooms.ts';

/** The most webhooks in one room. */
const MAX_HOOKS = 10;
/** The most rooms of one webhook. */
export const MAX_HOOK_ROOMS = 100;

/** The account that creates or deletes a webhook. The index 0 stands for an operator of the cluster. */
interface HookActor {
  readonly index: AccountIndex | 0;
  readonly name: string;
}

interface FoundHook {
  readonly hook: Hook;
  readonly bot: Readonly<Account>;
}

/**
 * Creates a webhook, or gives an existing one a new code, which invalidates the old one. The name and code of
 * a webhook in another room add this room to it.
 */
export function makeHook(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  { name, key }: { readonly name: string; readonly key: string },
): Decision<'hook-made' | 'hook-replaced'> {
  if (!isHookName(name)) return refuse('hook-name', name);
  if (room.groupAccounts !== null) return refuse('talk-stays', room.name);
  const named = findHook(state, name);
  const existing = named !== null && servesRoom(state, named.hook, room.index) ? named : null;
  if (existing === null && named?.hook.key === key && state.rules >= VERSION_WITH_RICH_POSTS)
    return refuseUnlessCreator(caller, named.hook, name) ?? addRoom(state, room, named.bot);
  const [other] = state.hooksByKey.of(key);
  if (other !== undefined && other !== existing?.hook) return refuse('code-taken', '');
  const hookFields = { key, maker: caller.index, by: caller.name, createdMs: wallTimeNow(state) };
  if (existing !== null) {
    // A command that is repeated changes nothing.
    if (existing.hook.key === key) return doneInRoom(state, 0, 'hook-made', room.name, existing.bot.name, []);
    // A new code would let an operator of one room post to the others.
    const isShared = state.hookRoomsOf.count(existing.bot.index) > 0;
    return (
      (isShared ? refuseUnlessCreator(caller, existing.hook, name) : null) ??
      doneInRoom(state, 0, 'hook-replaced', room.name, existing.bot.name, [
        { kind: 'setHook', hook: { ...existing.hook, ...hookFields } },
      ])
    );
  }
  const bot = { index: state.nextAccount, name: botOf(name) };
  return (
    refuseNewBot(state, room, bot.name) ??
    doneInRoom(state, latestLineMs(state, room), 'hook-made', room.name, bot.name, [
      { kind: 'createAccount', name: bot.name, passwordHash: NO_PASSWORD },
      {
        kind: 'setPerson',
        person: { ...Person.create({ account: bot.index }), createdMs: hookFields.createdMs, isBot: true },
      },
      addMember(state, room.index, bot.index),
      roomLine(room.index, bot, 'joined', ''),
      { kind: 'setHook', hook: Hook.create({ ...hookFields, account: bot.index, room: room.index }) },
    ])
  );
}

/** Returns null for the webhook's creator and for operators of the cluster, and otherwise a refusal. */
const refuseUnlessCreator = ({ index }: HookActor, { maker }: Hook, name: string): Decision<never> | null =>
  index === 0 || index === maker ? null : refuse('hook-of-another', name);

function addRoom(state: ChatState, room: Readonly<Room>, bot: Readonly<Account>): Decision<'hook-made'> {
  if (state.hookRoomsOf.count(bot.index) + 1 >= MAX_HOOK_ROOMS)
    return refuse('too-many-hook-rooms', '', MAX_HOOK_ROOMS);

  const hookRoom = HookRoom.create({ account: bot.index, room: room.index, since: state.nextMessage });
  return (
    refuseIfNoSpaceForBot(state, room) ??
    refuseIfFull(state) ??
    doneInRoom(state, latestLineMs(state, room), 'hook-made', room.name, bot.name, [
      addMember(state, room.index, bot.index),
      roomLine(room.index, bot, 'joined', ''),
      { kind: 'setHookRoom', hookRoom },
    ])
  );
}

/** The refusal if a bot with this name cannot be created in the room; null if it can. */
function refuseNewBot(state: ChatState, room: Readonly<Room>, bot: string): Decision<never> | null {
  if (isTaken(state, bot)) return refuse('bot-taken', bot);

  const { accounts: limit } = state.limits;
  return (
    refuseIfNoSpaceForBot(state, room) ??
    (state.accounts.size >= limit
      ? changeNothing({ kind: 'full', what: 'accounts', limit })
      : refuseIfFull(state))
  );
}

function refuseIfNoSpaceForBot(state: ChatState, room: Readonly<Room>): Decision<never> | null {
  if (hooksOfRoom(state, room.index).length >= MAX_HOOKS)
    return refuse('too-many-hooks', room.name, MAX_HOOKS);

  const { roomMembers } = state.conversations.limits;
  return room.members >= roomMembers ? refuse('room-full', room.name, roomMembers) : null;
}

/** Deletes a webhook in this room. It keeps its other rooms. */
export function deleteHook(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  name: string,
): Decision<'hook-ended'> {
  const found = findHook(state, name);
  return found === null || !servesRoom(state, found.hook, room.index)
    ? refuse('no-hook', name)
    : doneInRoom(
        state,
        latestLineMs(state, room),
        'hook-ended',
        room.name,
        found.bot.name,
        deleteHookChanges(room, found.bot, caller.name),
      );
}

function findHook(state: ChatState, name: string): FoundHook | null {
  const bot = findAccount(state, botOf(name));
  const hook = bot === undefined ? undefined : state.hooks.get(bot.index);
  return bot === undefined || hook === undefined ? null : { hook, bot };
}
