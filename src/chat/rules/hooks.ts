/*
 * The rules that create and delete webhooks, for users and for operators of the cluster. A webhook posts
 * through one bot account, which is a member of each of its rooms. Its URL contains a secret code, of which
 * the state keeps only a digest, the `key`.
 *
 * The webhook's own record names its first room. Each further room has a `HookRoom` record, and
 * `state.hookRoomsOf` lists those by bot.
 */

import { NO_MESSAGE, type AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import type { Room } from '../state/conversation.ts';
import { newWebhookLimit, newWebhooksOf } from '../state/new-webhooks.ts';
// oxlint-disable-next-line no-restricted-imports -- it finds only a webhook's bot, for members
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
import { VERSION_WITH } from '../version-table.ts';
import { isRefusal, refuse, type Decision } from './command.ts';
import { refuseIfFull, refuseIfNoSpaceForAccount } from './limits.ts';
import { NO_CONVERSATION, addMember, deleteHookChanges, doneInRoom, roomLine } from './rooms.ts';
import { refuseReservedName } from './reserved-names.ts';

/** The most webhooks in one room. */
const MAX_HOOKS = 10;
/** The most rooms of one webhook. */
export const MAX_HOOK_ROOMS = 100;

/** Stands in for the account index of an operator of the cluster, who has no account. */
export const CLUSTER_OPERATOR = 0;

/** The user or operator who creates or deletes a webhook. */
interface HookActor {
  readonly index: AccountIndex | typeof CLUSTER_OPERATOR;
  readonly name: string;
}

interface HookRequest {
  readonly name: string;
  /** The digest of the secret code in the webhook's URL. */
  readonly key: string;
  /** Whether the webhook becomes strict. One that is strict stays so. */
  readonly isStrict?: boolean | undefined;
}

interface FoundHook {
  readonly hook: Hook;
  readonly bot: Readonly<Account>;
}

/**
 * Creates a webhook, or gives an existing one a new code, which invalidates the old one. If the request has
 * both the name and the code of a webhook in another room, that webhook gains this room instead.
 */
export function makeHook(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  request: HookRequest,
): Decision<'hook-made' | 'hook-replaced'> {
  const { name, key } = request;
  if (!isHookName(name)) return refuse('hook-name', name);
  // A group conversation (a `talk`) has a fixed list of members, so no bot can join it.
  if (room.groupAccounts !== null) return refuse('talk-stays', room.name);

  // A name belongs to one webhook in the whole cluster. `named` is that webhook, whichever rooms it serves,
  // and `inThisRoom` is the same one if it serves this room.
  const named = findHook(state, name);
  const inThisRoom = named !== null && servesRoom(state, named.hook, room.index) ? named : null;

  const isFromAnotherRoom = inThisRoom === null && named?.hook.key === key;
  if (isFromAnotherRoom && state.rules >= VERSION_WITH.multiRoomWebhooks)
    return refuseUnlessCreator(caller, named.hook, name) ?? addRoom(state, room, named, request);

  // A post finds its webhook by the code alone, so no other webhook may have the code.
  const [withSameCode] = state.hooksByKey.of(key);
  if (withSameCode !== undefined && withSameCode !== inThisRoom?.hook) return refuse('code-taken', '');

  if (inThisRoom === null) return createHook(state, room, caller, request);
  return replaceCode(state, room, caller, inThisRoom, request);
}

/** Creates a webhook with its bot account, which joins the room. */
function createHook(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  { name, key, isStrict }: HookRequest,
): Decision<'hook-made'> {
  const bot = { index: state.nextAccount, name: botOf(name) };
  const refusal = refuseNewBot(state, room, caller, bot.name);
  if (refusal !== null) return refusal;
  const claim = claimNewAccount(state, caller);
  if (isRefusal(claim)) return claim;

  const hook = Hook.create({ ...codeFields(state, caller, key), account: bot.index, room: room.index });
  const person = { ...Person.create({ account: bot.index }), createdMs: hook.createdMs, isBot: true };
  return doneInRoom(state, room.index, 'hook-made', room.name, bot.name, [
    { kind: 'createAccount', name: bot.name, passwordHash: NO_PASSWORD },
    { kind: 'setPerson', person },
    addMember(state, room.index, bot.index),
    // The webhook precedes the line, which counts against its creator.
    { kind: 'setHook', hook: isStrict ? asStrict(hook) : hook },
    roomLine(room.index, bot, 'joined', ''),
    ...claim,
  ]);
}

/** Returns the changes that count a new bot against its creator's new accounts, or else a refusal. */
function claimNewAccount(state: ChatState, { index }: HookActor): readonly Change[] | Decision<never> {
  if (index === CLUSTER_OPERATOR || state.rules < VERSION_WITH.sharesByCreator) return [];

  const limit = newWebhookLimit(state);
  if (limit === 0) return refuse('hooks-by-operators', '');
  if (newWebhooksOf(state, index).count >= limit) return refuse('too-many-new-hooks', '', limit);
  return [{ kind: 'countNewWebhook', creator: index }];
}

/** Gives a webhook of this room a new code, whose creator the caller then is, or makes it strict. */
function replaceCode(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  { hook, bot }: FoundHook,
  { name, key, isStrict }: HookRequest,
): Decision<'hook-made' | 'hook-replaced'> {
  // A command that is repeated changes nothing.
  const becomesStrict = isStrict === true && hook.strictRoom === undefined;
  if (hook.key === key && !becomesStrict)
    return doneInRoom(state, NO_CONVERSATION, 'hook-made', room.name, bot.name, []);

  // The code is valid in all the webhook's rooms, so a new one would let an operator of one room post to the
  // others.
  const isShared = state.hookRoomsOf.count(bot.index) > 0;
  const refusal = isShared ? refuseUnlessCreator(caller, hook, name) : null;
  if (refusal !== null) return refusal;

  const changed = becomesStrict ? asStrict(hook) : hook;
  if (hook.key === key)
    return doneInRoom(state, NO_CONVERSATION, 'hook-made', room.name, bot.name, [
      { kind: 'setHook', hook: changed },
    ]);
  return doneInRoom(state, NO_CONVERSATION, 'hook-replaced', room.name, bot.name, [
    { kind: 'setHook', hook: { ...changed, ...codeFields(state, caller, key) } },
  ]);
}

const asStrict = (hook: Hook): Hook => ({ ...hook, strictRoom: hook.strictRoom ?? hook.room });

/**
 * The fields of a webhook that hold its code, and record who chose that and when. `maker` is the account
 * index of that creator, and `by` their name. A new code has made no post that it could edit.
 */
const codeFields = (
  state: ChatState,
  caller: HookActor,
  key: string,
): Pick<Hook, 'key' | 'maker' | 'by' | 'createdMs' | 'firstPost'> => ({
  key,
  maker: caller.index,
  by: caller.name,
  createdMs: wallTimeNow(state),
  firstPost: NO_MESSAGE,
});

/** Returns null for the webhook's creator and for operators of the cluster, and otherwise a refusal. */
const refuseUnlessCreator = ({ index }: HookActor, { maker }: Hook, name: string): Decision<never> | null =>
  index === CLUSTER_OPERATOR || index === maker ? null : refuse('hook-of-another', name);

/** Lets an existing webhook post to this room too. */
function addRoom(
  state: ChatState,
  room: Readonly<Room>,
  { hook, bot }: FoundHook,
  { isStrict }: HookRequest,
): Decision<'hook-made'> {
  // The first room is stored in the webhook itself, and only the further ones in `hookRoomsOf`.
  const roomCount = 1 + state.hookRoomsOf.count(bot.index);
  if (roomCount >= MAX_HOOK_ROOMS) return refuse('too-many-hook-rooms', '', MAX_HOOK_ROOMS);
  const refusal = refuseIfNoSpaceForBot(state, room) ?? refuseIfFull(state);
  if (refusal !== null) return refusal;

  const hookRoom = HookRoom.create({ account: bot.index, room: room.index, since: state.nextMessage });
  return doneInRoom(state, room.index, 'hook-made', room.name, bot.name, [
    addMember(state, room.index, bot.index),
    roomLine(room.index, bot, 'joined', ''),
    { kind: 'setHookRoom', hookRoom },
    ...(isStrict ? [{ kind: 'setHook', hook: asStrict(hook) } as const] : []),
  ]);
}

/** The refusal if a bot with this name cannot be created in the room; null if it can. */
function refuseNewBot(
  state: ChatState,
  room: Readonly<Room>,
  caller: HookActor,
  bot: string,
): Decision<never> | null {
  if (isTaken(state, bot)) return refuse('bot-taken', bot);

  const reserved = caller.index === CLUSTER_OPERATOR ? null : refuseReservedName(state, bot);
  return reserved ?? refuseIfNoSpaceForBot(state, room) ?? refuseIfNoSpaceForAccount(state);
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
  if (found === null || !servesRoom(state, found.hook, room.index)) return refuse('no-hook', name);

  const changes = deleteHookChanges(room, found.bot, caller.name);
  return doneInRoom(state, room.index, 'hook-ended', room.name, found.bot.name, changes);
}

function findHook(state: ChatState, name: string): FoundHook | null {
  const bot = findAccount(state, botOf(name));
  const hook = bot === undefined ? undefined : state.hooks.get(bot.index);
  return bot === undefined || hook === undefined ? null : { hook, bot };
}
