/*
 * Watches the first twin, and decides which of its steps the second twin omits.
 *
 * The steps of each conversation are held back. The second twin gets them only once the observer may see a
 * difference, and then gets all of them so far. For example:
 * 1. Ann creates the private #den, and Bob joins. Both steps are held back.
 * 2. Ann invites the observer, who may now know of #den. All three steps are kept.
 * 3. The observer declines. Ann renames the room, and writes. These two steps stay held back.
 *
 * A step that is refused, or that an outsider sends into a conversation, is always omitted. So it must not
 * change what members receive.
 */

import type { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import type { AccountIndex } from '../../../../src/chat/ids.ts';
import { OBSERVER, type CommandStep, type GapStep, type Step } from '../run.ts';
import type { Applied, Twin } from '../twin.ts';
import { ABSENT, hasName, type Conversation, type Conversations, type Outline } from './conversations.ts';
import {
  LEVELS,
  disclose,
  type Inquiry,
  type Level,
  type People,
  type Viewer,
  type Version,
} from './disclosure.ts';
import { conversationsNamedBy, isEffective, isOutsider } from './effects.ts';
import { inquiryOf } from './inquiries.ts';
import { isGuest, type Observer } from './plan.ts';
import { HOLDER_BOT } from './probes.ts';
import { withOtherNote, withOtherSecrets, withOtherSpelling, withOtherTexts } from './variations.ts';

/** What both twins have of one conversation. */
interface Track {
  first: Version;
  second: Version;
  /** The second twin has the conversation's steps up to this position. */
  keptUpTo: number;
  /** For each level, the position of the last step in which the observer was allowed to read that much. */
  readonly readableUpTo: Record<Level, number>;
}

/** A step of the first twin. */
interface Entry {
  readonly step: Step;
  /** `held back`: it is kept only if its conversation is. */
  readonly fate: 'kept' | 'held back' | 'refused' | 'outsider';
  readonly isObserved: boolean;
  readonly tracks: readonly Track[];
  readonly gap: GapStep;
}

const NOT_CREATED: Version = { outline: ABSENT, stepCount: 0, postCount: 0 };

export class Omissions {
  readonly #twin: Twin;
  readonly #machine: ChatMachine;
  readonly #conversations: Conversations;
  readonly #observer: Observer;
  readonly #tracks = new Map<Conversation, Track>();
  readonly #entries: Entry[] = [];
  readonly #claimedNames: string[] = [];
  #phase: 'before' | 'observing' | 'locked out' = 'before';
  #account: AccountIndex | null = null;
  #isAdministrator = false;

  constructor(twin: Twin, conversations: Conversations, observer: Observer) {
    this.#twin = twin;
    this.#machine = twin.machine;
    this.#conversations = conversations;
    this.#observer = observer;
  }

  /** The position of the step that is being noted. */
  get #at(): number {
    return this.#entries.length;
  }

  /** Must be called after each step of the first twin. */
  note(step: Step): void {
    const effects = this.#twin.applied.filter(isEffective);
    this.#followObserver(step, effects);

    // A request is answered from the state before it, and can change that state, as `join` does.
    const isObserved = this.#phase !== 'before' && (!('by' in step) || step.by === OBSERVER);
    const inquiry = isObserved ? inquiryOf(step, this.#claimedNames) : null;
    if (inquiry !== null) this.#keepDisclosed(inquiry);
    if (step.kind !== 'repeat') this.#claimedNames.push(...(inquiry?.claimedNames ?? []));

    const knownCount = this.#tracks.size;
    const { fate, tracks } = this.#judge(step, effects, isObserved);
    if (effects.length > 0 || step.kind === 'observe') this.#keepDisclosed(inquiry);

    const gap: GapStep = {
      kind: 'gap',
      by: step.kind === 'command' ? step.by : null,
      lastId: this.#twin.lastId,
      newConversations: this.#tracks.size - knownCount,
      isInBurst: step.kind === 'command' && step.isInBurst,
    };
    this.#entries.push({ step, fate, isObserved, tracks, gap });
  }

  /** Returns the steps of the second twin. `report` is called with each way in which it differs. */
  secondTwin(report: (difference: string) => void): readonly Step[] {
    return this.#entries.map((entry, at) => {
      const { step, fate, tracks, gap } = entry;
      const isKept = fate === 'kept' || (fate === 'held back' && tracks.every((it) => at <= it.keptUpTo));
      if (isKept)
        return step.kind === 'command' && !entry.isObserved ? this.#vary(step, tracks, at, report) : step;

      const what = step.kind === 'command' ? step.body.kind : 'IRC';
      report(`${fate === 'held back' ? 'hidden' : 'refused'} ${what}`);
      return gap;
    });
  }

  /** Whether the second twin lacks one of this conversation's steps before `position`. */
  isDifferent(conversation: Conversation, position: number): boolean {
    const track = this.#trackOf(conversation);
    return this.#entries.slice(track.keptUpTo + 1, position).some(({ tracks }) => tracks.includes(track));
  }

  /** A step that must be kept still differs in the texts and the spellings that the observer never reads. */
  #vary(step: CommandStep, tracks: readonly Track[], at: number, report: (difference: string) => void): Step {
    const isHidden = (level: Level): boolean =>
      tracks.length > 0 && tracks.every(({ readableUpTo }) => readableUpTo[level] < at);
    // The holder of a code learns no user's name either.
    const hasHiddenName = step.body.kind === 'create' ? this.#observer.kind === 'holder' : isHidden('name');
    const observer = this.#observer;
    const mayAdminister =
      observer.kind === 'user' && observer.isAdministrator && observer.credential !== 'app password';

    let { body } = step;
    for (const [difference, isAllowed, vary] of [
      ['other secret', true, withOtherSecrets],
      ['other note', !mayAdminister, withOtherNote],
      ['other spelling', hasHiddenName, withOtherSpelling],
      ['other text', isHidden(body.kind === 'topic' ? 'topic' : 'messages'), withOtherTexts],
    ] as const) {
      const varied = isAllowed ? vary(body) : body;
      if (JSON.stringify(varied) !== JSON.stringify(body)) report(difference);
      body = varied;
    }
    return { ...step, body };
  }

  // ---- the observer ----

  #followObserver(step: Step, effects: readonly Applied[]): void {
    if (step.kind === 'observe') [this.#phase, this.#account] = ['observing', this.#accountOf(OBSERVER)];
    if (step.kind === 'locked-out') this.#phase = 'locked out';

    for (const { body } of effects) {
      if (body.kind !== 'operate' || !('name' in body.command) || body.command.name !== OBSERVER) continue;
      if (body.command.kind === 'grant-admin') this.#isAdministrator = true;
      if (body.command.kind === 'revoke-admin') this.#isAdministrator = false;
    }
  }

  get #viewer(): Viewer | null {
    if (this.#phase === 'before') return null;
    const isLockedOut = this.#phase === 'locked out';
    if (this.#observer.kind === 'holder')
      return { kind: 'holder', bot: isLockedOut ? null : this.#accountOf(HOLDER_BOT) };

    const account = this.#account!;
    if (isLockedOut) return { kind: 'locked-out', account };
    if (isGuest(this.#observer)) return { kind: 'guest', account };
    // An app password never carries the role.
    const isAdministrator = this.#isAdministrator && this.#observer.credential !== 'app password';
    return { kind: 'user', account, isAdministrator };
  }

  /** Keeps the steps of each conversation in which the observer may now see a difference. */
  #keepDisclosed(inquiry: Inquiry | null): void {
    const viewer = this.#viewer;
    if (viewer === null) return;

    const people: People = {
      isActive: (account) => this.#machine.people().at(account)?.ban === null,
      isGuest: (account) => this.#machine.people().at(account)?.isGuest === true,
    };
    for (const track of this.#tracks.values()) {
      const first = disclose(track.first, viewer, inquiry, people);
      this.#markReadable(track, first.level);
      if (track.first === track.second) continue;

      const second = disclose(track.second, viewer, inquiry, people);
      if (JSON.stringify(first.facts) !== JSON.stringify(second.facts)) this.#keep(track);
    }
  }

  #keep(track: Track): void {
    track.second = track.first;
    track.keptUpTo = this.#at;
  }

  #markReadable({ readableUpTo }: Track, level: Level): void {
    for (const it of LEVELS.slice(0, LEVELS.indexOf(level) + 1)) readableUpTo[it] = this.#at;
  }

  // ---- the effects of a step ----

  #judge(step: Step, effects: readonly Applied[], isObserved: boolean): Pick<Entry, 'fate' | 'tracks'> {
    const isOmissible = (step.kind === 'command' || step.kind === 'irc') && !isObserved;
    if (effects.length === 0) {
      const isClock = step.kind === 'command' && step.body.kind === 'clock';
      return { fate: isOmissible && !isClock ? 'refused' : 'kept', tracks: [] };
    }

    // Collect the conversations of the step, each with its outline from before. What the observer merely
    // names does not count, or a wrongly accepted command would excuse itself.
    const touched = new Map(this.#conversations.update());
    for (const it of effects.flatMap((effect) => conversationsNamedBy(effect, this.#conversations)))
      if (!touched.has(it) && (!isObserved || this.#trackOf(it).first === this.#trackOf(it).second))
        touched.set(it, it.outline);

    const isPublic = effects.some(hasPublicEffect) || [...touched].some(isPublicChange);
    // A new room's name may be that of another one, and then gets a suffix.
    const { sender, body } = effects[0]!;
    const isFromOutsider =
      sender !== null &&
      body.kind !== 'found' &&
      [...touched].some(([{ outline }, before]) => isOutsider(sender, before, outline));
    if (isOmissible && !isPublic && isFromOutsider) return { fate: 'outsider', tracks: [] };

    const tracks = [...touched.keys()].map((it) => this.#advance(it, effects));
    this.#keepPrerequisites(tracks, effects, isPublic);
    const isHeldBack = isOmissible && !isPublic && tracks.length > 0;
    return { fate: isHeldBack ? 'held back' : 'kept', tracks };
  }

  /** Records that a step has happened in the first twin's conversation. */
  #advance(conversation: Conversation, effects: readonly Applied[]): Track {
    const track = this.#trackOf(conversation);
    const { stepCount, postCount } = track.first;
    const posts = effects.filter(({ body }) => isFromWebhook(body)).length;
    track.first = { outline: conversation.outline, stepCount: stepCount + 1, postCount: postCount + posts };
    return track;
  }

  /** Keeps the earlier steps without which this one could have another outcome in the second twin. */
  #keepPrerequisites(tracks: readonly Track[], effects: readonly Applied[], isPublic: boolean): void {
    if (isPublic || tracks.length > 1) for (const track of tracks) this.#keep(track);

    // The audit log shows administrators which rooms an operator has acted on.
    const isAudited = effects.some(({ body }) => body.kind === 'operate');
    if (isAudited && this.#observer.kind === 'user' && this.#observer.isAdministrator)
      for (const track of tracks) this.#markReadable(track, 'name');

    // A name must be free in both twins. And a deleted account adds a line to each room that it leaves.
    const names = tracks.flatMap(({ first }) => first.outline.names);
    const stored = this.#machine.exportViews();
    for (const track of this.#tracks.values()) {
      const { outline } = track.second;
      const holdsName = !tracks.includes(track) && names.some((it) => hasName(outline, it));
      const hasDeletedMember =
        isPublic && outline.settings !== null && outline.members.some((it) => !stored.accountName(it));
      if (holdsName || hasDeletedMember) this.#keep(track);
    }
  }

  #trackOf(conversation: Conversation): Track {
    const track = this.#tracks.get(conversation) ?? {
      first: NOT_CREATED,
      second: NOT_CREATED,
      keptUpTo: -1,
      readableUpTo: { nothing: -1, name: -1, topic: -1, messages: -1 },
    };
    this.#tracks.set(conversation, track);
    return track;
  }

  #accountOf(name: string): AccountIndex | null {
    return this.#machine.credentialById(`${name}123`)?.account ?? null;
  }
}

const isFromWebhook = ({ kind }: Applied['body']): boolean => kind === 'post' || kind === 'edit-post';

/** Whether the command can change the accounts, the webhooks, the limits or the audit log. */
function hasPublicEffect({ sender, body }: Applied): boolean {
  if (sender === null) return !isFromWebhook(body) && body.kind !== 'bring';
  // The first timer creates the built-in account, and later commands name a saved message by its number.
  return ['hook', 'unhook', 'administer', 'delete', 'remind', 'schedule', 'save'].includes(body.kind);
}

/**
 * A webhook's bot is an account, which is deleted with its last room. And both twins need the same direct
 * conversations, because an invitation creates a missing one, which shifts the indexes of later rooms.
 */
const isPublicChange = ([{ kind, outline }, before]: readonly [Conversation, Outline]): boolean =>
  outline.bots.length !== before.bots.length || (kind === 'pair' && before === ABSENT);
