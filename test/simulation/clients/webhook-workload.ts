/*
 * The workload for webhooks that serve several rooms, reply in threads, post files and long texts, retry and
 * edit. The generators look at the reference model, so that most commands are valid, or break exactly one
 * rule.
 */

import { accountIndex, conversationIndex, messageId } from '../../../src/chat/ids.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { textWithFile } from '../../../src/chat/text/file-address.ts';
import { hookKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { ExternalCommand } from '../../../src/transport/pipe/submissions.ts';
import type { RefClient, ReferenceState } from '../oracle/reference-state.ts';
import type { Stream } from '../world/dice.ts';
import { accountWhere, isMember, ownLoginLine } from './administration-workload.ts';
import { HOOK_CODES, newFile, type Texts } from './workload.ts';

/** The devices also use the first two, and check the lines that they receive there. */
const ROOMS = ['#hall', '#den', '#yard', '#shed'];
const NAMES = ['alerts', 'builds'];
const CODES = [...HOOK_CODES, 'a-code-that-replaces-one'];

/** The name of a webhook, and usually its current code. */
function nameAndCode(stream: Stream, { conversations }: ReferenceState): readonly [string, string] {
  const name = stream.pick(NAMES);
  const hook = conversations?.hooks.hooks.find(({ bot }) => bot.name === `${name}-bot`);
  const current = CODES.find((code) => hookKeyOf(code) === hook?.key);
  return [name, current !== undefined && stream.chance(0.7) ? current : stream.pick(CODES)];
}

/** A request of a client that logs in to the account `own`, and manages rooms and their webhooks. */
export function webhookLine(
  stream: Stream,
  state: ReferenceState,
  own: string,
  client: RefClient | undefined,
  texts: Texts,
): string {
  const sender = state.accounts.get(client?.account ?? 0);
  if (sender === undefined) return ownLoginLine(stream, state, own);
  const name = stream.pick(ROOMS);
  const room = state.conversations?.roomCalled(name);
  if (room === undefined) return `create|${name}${stream.pick(['', '|all', '|invited'])}`;
  if (!isMember(room, sender)) return `join|${name}`;
  const [hook, code] = nameAndCode(stream, state);
  const roll = stream.next();
  if (roll < 0.1) return `leave|${name}`;
  if (roll < 0.25) return `3|${name}|${texts.next()}`;
  if (roll < 0.45 && room.owner === sender.index)
    return `rank|${name}|${accountWhere(stream, state, (it) => it !== sender && isMember(room, it))}|operator`;
  if (roll < 0.88) return `hook|${name}|${hook}|${code}`;
  if (roll < 0.95) return `unhook|${name}|${hook}`;
  return stream.pick([`remove|${name}|${hook}-bot`, `rank|${name}|${hook}-bot|banned`]);
}

/** An operator command on a webhook, its bot or its creator. */
export function webhookCommand(stream: Stream, state: ReferenceState): OperatorCommand {
  const [name, code] = nameAndCode(stream, state);
  const room = stream.pick(ROOMS);
  const roll = stream.next();
  if (roll < 0.5) return { kind: 'hook', room, name, key: hookKeyOf(code) };
  if (roll < 0.7) return { kind: 'unhook', room, name };
  if (roll < 0.73) return { kind: 'ban', name: `${name}-bot`, note: 'spam' };

  const creator = state.accounts.get(state.conversations?.hooks.hooks[0]?.creator ?? 0)?.name;
  if (creator !== undefined && roll < 0.77) return { kind: 'ban', name: creator, note: 'left' };
  if (creator !== undefined && roll < 0.85) return { kind: 'unban', name: creator };
  return { kind: roll < 0.95 ? 'unban' : 'delete', name: `${name}-bot` };
}

/** A post that may name a room, a thread and uploads. `clusterMs` is the time of their upload ticket. */
export function richPost(
  stream: Stream,
  state: ReferenceState,
  texts: Texts,
  clusterMs: number,
): ExternalCommand {
  const { hooks, rooms, lines } = state.conversations!;
  const text = texts.next();
  if (hooks.hooks.length === 0) return { kind: 'post', key: hookKeyOf(stream.pick(CODES)), text };

  // The post usually names a room that the webhook serves. Its thread may be in another of those rooms.
  const { key, bot, rooms: served } = stream.pick(hooks.hooks);
  const named = stream.chance(0.7) ? stream.pick(stream.chance(0.8) ? served : rooms) : undefined;
  const threadRoom = stream.chance(0.5) ? (named ?? served[0]) : stream.pick(served);
  const parents = [...lines.values()].filter((it) => it.conversation === threadRoom && it.kind !== 'joined');
  const thread =
    parents.length > 0 && stream.chance(0.5)
      ? { message: messageId(stream.pick(parents.slice(-5)).id), isBroadcast: stream.chance(0.3) }
      : undefined;
  const post = {
    kind: 'post',
    key,
    text,
    roomIndex: named && conversationIndex(named.number),
    thread,
  } as const;
  if (stream.chance(0.6)) return post;

  // A post may have ten files, so eleven must be refused. So must a ticket of another account than the bot.
  const parts = Array.from({ length: stream.pick([1, 1, 2, 2, 3, 10, 11]) }, (_, position) => {
    const file = { id: newFile(stream), name: 'report', type: 'text/plain', bytes: 300, checksum: '' };
    const shown = { ...file, width: null, height: null, isGone: false };
    return { text: textWithFile(position === 0 ? text : '', shown), file };
  });
  const uploader = stream.chance(0.75) ? bot : stream.pick([...state.accounts.values()]);
  return { ...post, text: '', parts, ticket: { account: accountIndex(uploader.index), clusterMs } };
}

/** What a program does with a webhook. */
export class WebhookSender {
  #lastEdit: ExternalCommand | null = null;
  /** The last posts that had a pending ID. Their outcome is ignored, as if the response had been lost. */
  #retriable: readonly ExternalCommand[] = [];

  /** Returns the post with more parts and a pending ID, or else a retry or an edit of an earlier one. */
  next(stream: Stream, state: ReferenceState, texts: Texts, post: ExternalCommand): ExternalCommand {
    const roll = stream.next();
    if (post.kind !== 'post' || roll < 0.25) return post;
    if (roll < 0.45 && this.#retriable.length > 0) return stream.pick(this.#retriable);

    const { key } = post;
    const moreTexts = Array.from({ length: stream.pick([0, 1, 1, 3]) }, () => ({ text: texts.next() }));
    const { hooks, lines } = state.conversations!;
    const own = [...(hooks.hooks.find((it) => it.key === key)?.posts.keys() ?? [])];
    if (roll < 0.75 && own.length > 0) {
      // Other lines are later parts, further files, events, and messages of users or of other codes.
      const targets = stream.chance(0.7) ? own.slice(-3) : [...own.slice(0, 1), ...lines.keys()].slice(-20);
      // A polling script repeats its last edit.
      if (this.#lastEdit !== null && roll < 0.52) return this.#lastEdit;
      this.#lastEdit = {
        kind: 'edit-post',
        key,
        message: messageId(stream.pick(targets)),
        text: texts.next(),
        moreTexts,
      };
      return this.#lastEdit;
    }

    const longPost = { ...post, moreTexts, pendingId: texts.next() };
    this.#retriable = [...this.#retriable.slice(-2), longPost];
    return longPost;
  }
}
