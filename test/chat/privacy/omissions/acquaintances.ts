/*
 * Whom a guest may know of: the members with whom it shares a conversation, and the guests with whom it
 * shares a room. Everybody else is a "stranger".
 * This file reads the first twin's stored records, and hides the strangers from the second twin.
 *
 * Omitting a stranger would shift the indexes of later accounts. So the twins differ in three other ways:
 * - An account that the guest never knows has another name. The guest's requests keep the first twin's name.
 * - After the last step in which the guest knows an account, its profile changes and logins are omitted. So
 *   are all user groups.
 * - An account that the guest knows only earlier or later must keep its name. While it is a stranger, the
 *   guest's requests name a missing account instead.
 */

import type { ChatMachine } from '../../../../src/chat/chat-machine.ts';
import { BUILT_IN_NAME } from '../../../../src/chat/commands/later/delivery.ts';
import { NODE, OBSERVER, PADDER, type GapStep, type Step } from '../run.ts';
import type { Observation } from '../twin.ts';
import { isMember, type Conversation, type Conversations } from './conversations.ts';

/** The fields of steps that hold the names of accounts, webhooks and group conversations. */
const NAME_FIELD = /^(?:by|name|to|id|room|guestRoom|conversation|\d+)$/;
/** These requests take a pattern, a part of a display name, or the name of a user whom the guest blocked. */
const TAKES_FORMER_NAMES = /^(?:#q\|)?(?:2|people|profile|unblock)\|/;
/** The requests that list people, and the channels of the notices about them. */
const LISTS_PEOPLE = /^(?:#q\|)?(?:2|people|who|user-groups)(?:\||$)/;
const NOTICE_ABOUT_PEOPLE = / !(?:online|offline|profile|paused|deleted)$/;

/** Shifts each letter by 13. That keeps a name's length, and changes its place in sorted lists. */
const aliasOf = (name: string): string =>
  name.replaceAll(/[a-z]/gi, (it) => String.fromCharCode(it.charCodeAt(0) + (/[a-m]/i.test(it) ? 13 : -13)));

/** A webhook's bot, `disk-bot`, gets its name from the webhook, `disk`. */
const stemOf = (name: string): string => name.replace(/-bot$/, '');
const wordsIn = (text: string): readonly string[] => text.match(/[a-z]+/gi) ?? [];

export class Acquaintances {
  /** Describes the first step in which a guest has let itself into a room, or has reached a stranger. */
  intrusion: string | null = null;
  readonly #machine: ChatMachine;
  readonly #conversations: Conversations;
  /** The names of all accounts that have existed. */
  readonly #names = new Set<string>();
  /** For each step, the names of those who share a conversation with the guest after it. */
  readonly #known: ReadonlySet<string>[] = [];
  /** The names that the guest may read. History shows those of former members too. */
  readonly #readable = new Set([OBSERVER]);
  /** Those with whom it has had a direct conversation, which it keeps after a separation. */
  readonly #partners = new Set<string>();
  readonly #everMembers = new Map<Conversation, Set<string>>();
  /** The conversations in which the guest is a member or is invited. Null before it is observed. */
  #admittedTo: readonly Conversation[] | null = null;

  constructor(machine: ChatMachine, conversations: Conversations) {
    this.#machine = machine;
    this.#conversations = conversations;
  }

  /** The names that the second twin replaces. `PADDER` fills its gaps, and so cannot be renamed. */
  get strangers(): readonly string[] {
    return [...this.#names].filter((it) => !this.#readable.has(it) && it !== PADDER);
  }

  /** Must be called after each step of the first twin, once `conversations` is up to date. */
  note(step: Step): void {
    const stored = this.#machine.exportViews();
    for (const { name } of stored.people()) this.#names.add(stemOf(name));
    const isObserving = this.#admittedTo !== null || step.kind === 'observe';
    const guest = isObserving ? this.#machine.credentialById(`${OBSERVER}123`)!.account : null;

    const known = new Set([OBSERVER]);
    for (const conversation of this.#conversations.all) {
      const { outline } = conversation;
      const members = outline.members.flatMap((it) => stored.accountName(it) ?? []).map(stemOf);
      const everMembers = new Set([...(this.#everMembers.get(conversation) ?? []), ...members]);
      this.#everMembers.set(conversation, everMembers);
      if (!isMember(outline, guest)) continue;

      this.#checkAdmission(step, conversation, members);
      const isRoom = conversation.kind === 'room' && outline.participants.length === 0;
      for (const name of members) if (isRoom || !this.#isGuest(name)) known.add(name);
      if (conversation.kind === 'pair') for (const name of members) this.#partners.add(name);
      for (const name of outline.settings?.shows === 'all' ? everMembers : members) this.#readable.add(name);
    }
    this.#known.push(known);

    if (guest === null) return;
    this.#admittedTo = this.#conversations.all.filter(
      ({ outline }) => isMember(outline, guest) || outline.statuses[guest]?.kind === 'invited',
    );
  }

  #isGuest(name: string): boolean {
    return this.#machine.people().byName(name)?.isGuest === true;
  }

  /** A wrongly accepted `join` or message would excuse itself, because the guest then may know more. */
  #checkAdmission(step: Step, conversation: Conversation, members: readonly string[]): void {
    if (this.#admittedTo === null || this.#admittedTo.includes(conversation) || !('by' in step)) return;
    const isTimer = step.kind === 'command' && step.body.kind === 'fire';
    const sender = isTimer ? step.body.account : this.#machine.credentialById(`${step.by}123`)?.account;
    if (sender === undefined || !this.#machine.people().at(sender)!.isGuest) return;

    const isNew = (name: string): boolean => name !== BUILT_IN_NAME && !this.#known.at(-1)!.has(name);
    if (conversation.kind === 'room' || members.some(isNew))
      this.intrusion ??= `A guest has entered a hidden conversation in step ${this.#known.length}`;
  }

  /** Whether the guest knows this account just before or just after the step at this position. */
  #knows(name: string, at: number): boolean {
    return [at - 1, at].some((it) => this.#known[it]?.has(name));
  }

  /** Hides the strangers from these steps. `report` is called with each way in which that changes them. */
  secondTwin(steps: readonly Step[], report: (difference: string) => void): readonly Step[] {
    const { strangers } = this;
    const observedFrom = steps.findIndex(({ kind }) => kind === 'observe');
    const isForgotten = (name: string | null, at: number): boolean =>
      name !== null && this.#names.has(name) && at > this.#known.findLastIndex((it) => it.has(name));

    return steps.map((step, at) => {
      if (!('by' in step)) return step;
      if (step.by === OBSERVER && at > observedFrom) return this.#withMissingNames(step, at, report);
      if (step.kind === 'gap' && isForgotten(step.by, at)) return { ...step, by: NODE };

      const what = step.kind === 'command' ? step.body.kind : step.kind === 'connect' && step.client;
      const isPersonal = what === 'profile' || what === 'picture' || what === 'device';
      if (what !== 'user-group' && !(isPersonal && isForgotten(step.by, at))) return renamed(step, strangers);

      report(`stranger's ${what}`);
      return gapFor(step, isForgotten(step.by, at));
    });
  }

  #withMissingNames(step: Step, at: number, report: (difference: string) => void): Step {
    if (step.kind !== 'line' || TAKES_FORMER_NAMES.test(step.line)) return step;

    const isHidden = (field: string): boolean =>
      this.#readable.has(field) && !this.#knows(field, at) && !this.#partners.has(field);
    const fields = step.line.split('|');
    if (fields.some(isHidden)) report('request about a former or future acquaintance');
    return { ...step, line: fields.map((it) => (isHidden(it) ? aliasOf(it) : it)).join('|') };
  }

  /** A refusal repeats the name in the request, so this undoes `#withMissingNames` in the replies. */
  withTypedNames(observations: readonly Observation[]): readonly Observation[] {
    const typed = (word: string): string => (this.#readable.has(aliasOf(word)) ? aliasOf(word) : word);
    return observations.map((it) => ({
      ...it,
      lines: it.lines.map((line) => line.replaceAll(/[a-z]+/gi, typed)),
    }));
  }

  /** Describes the first list or notice that names a stranger, even one who is in both twins. */
  firstNamedStranger(steps: readonly Step[], observations: readonly Observation[]): string | null {
    for (const { step: at, channel, lines } of observations) {
      const step = steps[at]!;
      const request = 'line' in step && LISTS_PEOPLE.test(step.line) ? step.line : null;
      const isList = request !== null && (step.kind === 'query' || channel === 'device reply');
      if (!isList && !NOTICE_ABOUT_PEOPLE.test(channel)) continue;

      const isStranger = (word: string): boolean =>
        this.#names.has(word) && !this.#knows(word, at) && !request?.includes(word);
      // The texts of a profile follow the name, and may say anything.
      const line = lines.find((it) => wordsIn(it.replace(/online=.*/, '')).some(isStranger));
      if (line !== undefined) return `"${channel}" names a stranger in step ${at}: ${line}`;
    }
    return null;
  }
}

function gapFor(step: Step & { readonly by: string | null }, isStranger: boolean): GapStep {
  const by = step.kind !== 'command' ? null : isStranger ? NODE : step.by;
  return {
    kind: 'gap',
    by,
    lastId: 0,
    newConversations: 0,
    isInBurst: 'isInBurst' in step && step.isInBurst,
  };
}

/** Renames the strangers in another user's step. Texts stay as they are, and may mention the old names. */
function renamed(step: Step, strangers: readonly string[]): Step {
  const rename = (word: string): string => (strangers.includes(word) ? aliasOf(word) : word);
  // A group conversation's name has its users' names in sorted order, as in `#ann-dan~17`.
  const renameAll = (text: string): string =>
    text.replaceAll(/#([a-z-]+)(?=~)|#\S+|[a-z]+/gi, (word, group?: string) =>
      group === undefined ? rename(word) : `#${group.split('-').map(rename).toSorted().join('-')}`,
    );

  return JSON.parse(JSON.stringify(step), (field, value: unknown) => {
    if (typeof value !== 'string') return value;
    // The text of an IRC line follows the first ` :`.
    if (field === 'line') return value.replace(/^.*?(?= :|$)/, renameAll);
    return NAME_FIELD.test(field) ? renameAll(value) : value;
  }) as Step;
}
