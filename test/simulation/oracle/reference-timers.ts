/*
 * The reference model of Later: saved messages, reminders and scheduled posts. It takes from the real machine
 * whether a new or changed item is accepted, and whether a chat under `whenFull=refuse` has space. Clocks
 * never go back here.
 */

import { HOUR_MS } from '../../../src/base/units.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { refused, type ChatResult } from '../../../src/chat/state/result.ts';
import { builtInText, type FailureReason } from '../../../src/chat/text/later.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';
import { applySeen } from './reference-crossing.ts';
import { isBlockedBy, sendToRoom, writeRefusal } from './reference-rooms.ts';
import { sendDirect } from './reference-send.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
export type TimerCommand = Of<'save' | 'schedule' | 'remind' | 'later-change' | 'later-drop'>;

export interface RefTimer {
  readonly owner: RefAccount;
  readonly number: number;
  readonly message: number;
  /** Set for a scheduled post. */
  readonly target: RefRoom | RefAccount | null;
  readonly nameAtStart: string;
  status: 'saved' | 'waiting' | 'reminded' | 'failed' | 'sent' | 'cancelled';
  text: string;
  dueMs: number;
  repeat: string;
  postedMs?: number;
  failure: { readonly reason: FailureReason; readonly dueMs: number } | null;
}

const SAVED = { status: 'saved', text: '', dueMs: 0, repeat: '', failure: null } as const;
const NOTHING: ChatResult = { kind: 'noted' };
/** The result if the occurrence is no longer waiting. Compare it by identity. */
export const STALE_FIRE: ChatResult = { kind: 'noted' };

const isListed = ({ status }: RefTimer): boolean => status !== 'sent' && status !== 'cancelled';
const isStored = ({ kind }: ChatResult): boolean => kind === 'sent' || kind === 'done';

export class ReferenceTimers {
  /** Every item that was ever accepted. */
  readonly all: RefTimer[] = [];
  /** How often each situation has occurred. */
  readonly counts: Record<string, number> = {};
  builtIn: RefAccount | null = null;
  /** The real machine's result for the current `fire`. */
  #machineResult = NOTHING;
  readonly #state: ReferenceState;
  readonly #conversations: ReferenceConversations;

  constructor(state: ReferenceState, conversations: ReferenceConversations) {
    this.#state = state;
    this.#conversations = conversations;
  }

  /** The items that Later lists for this account. */
  of(account: number): readonly RefTimer[] {
    return this.all.filter((it) => it.owner.index === account && isListed(it));
  }

  find(account: number, number: number): RefTimer | undefined {
    return this.all.find((it) => it.owner.index === account && it.number === number);
  }

  execute(owner: RefAccount, body: TimerCommand, machineResult: ChatResult): ChatResult {
    if (!('number' in body)) {
      if (machineResult.kind === 'done') this.#add(owner, Number(machineResult.subject), body);
      return machineResult;
    }

    const timer = this.find(owner.index, body.number);
    if (timer?.status === 'sent') this.count(body.kind === 'later-drop' ? 'lateDrops' : 'lateChanges');
    if (timer === undefined || !isListed(timer)) return refused('no-later-item', `${body.number}`);

    if (body.kind === 'later-drop') timer.status = 'cancelled';
    else if (machineResult.kind === 'done') this.#change(timer, body);
    return machineResult;
  }

  stopPosts(account: number, reason: FailureReason): void {
    for (const timer of this.of(account)) {
      if (timer.target === null || timer.status !== 'waiting') continue;
      timer.status = 'failed';
      timer.failure = { reason, dueMs: timer.dueMs };
    }
  }

  /** Adds an item, unless the number is that of a saved message. */
  #add(owner: RefAccount, number: number, body: Of<'save' | 'schedule' | 'remind'>): void {
    if (this.find(owner.index, number) === undefined) {
      const target =
        'to' in body
          ? (this.#conversations.roomCalled(body.to) ?? this.#state.accountCalled(body.to)!)
          : null;
      const message = 'message' in body ? body.message : 0;
      this.all.push({ owner, number, message, target, nameAtStart: target?.name ?? '', ...SAVED });
    }
    if (body.kind !== 'save') this.#change(this.find(owner.index, number)!, body);
  }

  #change(timer: RefTimer, { text, timing }: Of<'schedule' | 'remind' | 'later-change'>): void {
    timer.text = text;
    timer.failure = null;

    const isSameTime = (timing.repeat || timing.dueMs) === (timer.repeat || timer.dueMs);
    if (isSameTime && timer.status !== 'failed') return;

    const staysDue = timer.status === 'waiting' && timer.dueMs <= timing.nowMs && timing.repeat !== '';
    timer.status = timing.dueMs === 0 ? 'saved' : 'waiting';
    if (!staysDue) timer.dueMs = timing.dueMs;
    timer.repeat = timing.repeat;
    this.builtIn ??= this.#state.addAccount('RemindServ', 'no password');
  }

  fire({ account, number, timing, nextMs }: Of<'fire'>, machineResult: ChatResult): ChatResult {
    const timer = this.find(account, number);
    if (timer?.status !== 'waiting' || timer.dueMs !== timing.dueMs || timer.repeat !== timing.repeat) {
      if (timer?.postedMs === timing.dueMs || timer?.status === 'reminded') this.count('duplicateFires');
      else if (timer?.status === 'cancelled') this.count('firesAfterDrop');
      else if (timer?.status === 'waiting' && timer.repeat === '') this.count('firesAfterChange');
      return STALE_FIRE;
    }

    // No node fires a timer before it is due, but the generated commands of the privacy tests do.
    if (timing.nowMs < timer.dueMs) return NOTHING;

    this.#machineResult = machineResult;
    if (timer.target === null) return this.#remind(timer);

    const isPosted = timer.postedMs === timer.dueMs;
    const result = isPosted ? NOTHING : this.#post(timer, timer.target, timing.nowMs);
    if (timer.status === 'waiting') timer.dueMs = nextMs;
    return result;
  }

  #remind(timer: RefTimer): ChatResult {
    const result = this.#tell(
      timer.owner,
      builtInText({ kind: 'reminder', message: timer.message, note: timer.text }),
    );
    timer.status = isStored(result) ? 'reminded' : 'failed';
    if (isStored(result)) this.count('reminders');
    else timer.failure = { reason: timer.owner.bannedBy === null ? 'full' : 'banned', dueMs: timer.dueMs };
    return result;
  }

  #post(timer: RefTimer, target: RefRoom | RefAccount, nowMs: number): ChatResult {
    const { owner, text, dueMs } = timer;
    const conversations = this.#conversations;
    const obstacle = this.#obstacle(owner, target) ?? (nowMs > dueMs + HOUR_MS ? 'missed' : null);
    if (obstacle !== null) return this.#fail(timer, target, obstacle);

    const real = this.#machineResult;
    const isByOwner = real.kind === 'done' || (real.kind === 'sent' && real.sender === owner.name);
    if (conversations.refuses && !isByOwner) return this.#fail(timer, target, 'full');

    const id = conversations.nextLine;
    const result =
      'memberships' in target
        ? sendToRoom(conversations, owner, target.name, text)
        : sendDirect(this.#state, conversations, owner, target, 0, text);
    applySeen(conversations, id, 0);

    this.count(timer.postedMs === undefined ? 'scheduledPosts' : 'repeatedPosts');
    timer.postedMs = dueMs;
    if (timer.repeat === '') timer.status = 'sent';
    return result;
  }

  /** Why the owner could not send a message there now; null if they could. */
  #obstacle(owner: RefAccount, target: RefRoom | RefAccount): FailureReason | null {
    const state = this.#state;
    if (owner.bannedBy !== null) return 'banned';

    if ('memberships' in target) {
      if (target.memberships.get(owner.index)?.kind !== 'member') return 'not-a-member';
      if (target.writes === 'nobody') return 'archived';
      return writeRefusal(target, owner) === null ? null : 'read-only';
    }

    if (!state.accounts.has(target.index)) return 'no-recipient';
    if (isBlockedBy(this.#conversations, target.index, owner.index)) return 'blocked';
    const hasSpace = target.mailbox.length + target.outstanding < state.limits.mailboxMessages;
    return hasSpace && state.quotas!.overShare(owner, target) === null ? null : 'full';
  }

  #fail(timer: RefTimer, target: RefRoom | RefAccount, reason: FailureReason): ChatResult {
    this.count(reason === 'missed' ? 'missedPosts' : 'refusedPosts');
    timer.failure = { reason, dueMs: timer.dueMs };
    if (timer.repeat === '' || !['missed', 'full'].includes(reason)) timer.status = 'failed';

    const to = reason === 'not-a-member' ? timer.nameAtStart : target.name;
    return this.#tell(timer.owner, builtInText({ kind: 'failed', to, reason }));
  }

  #tell(owner: RefAccount, text: string): ChatResult {
    if (owner.bannedBy !== null) return NOTHING;
    if (this.#conversations.refuses && !isStored(this.#machineResult)) return NOTHING;

    const result = sendDirect(this.#state, this.#conversations, this.builtIn!, owner, 0, text);
    return isStored(result) ? result : NOTHING;
  }

  count(situation: string): void {
    this.counts[situation] = (this.counts[situation] ?? 0) + 1;
  }
}
