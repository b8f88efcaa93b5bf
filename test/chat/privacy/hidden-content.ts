/*
 * Finds the content of a run that is hidden from the observer. The reference model executes every command of
 * the first twin, with a unique label in place of each text. A label that the model never shows to the
 * observer marks hidden content. The views under test have no part in that decision.
 */

import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import { ReferenceChat } from '../../simulation/oracle/reference-chat.ts';
import type { RefLine, ReferenceConversations } from '../../simulation/oracle/reference-conversations.ts';
import { additionOf } from '../../simulation/oracle/reference-opening.ts';
import { knowsOf, readableBy, roomsFor, wasBlocked } from '../../simulation/oracle/reference-reading.ts';
import { mapPieces, otherEmoji, variedContent } from './content.ts';
import { OBSERVER, type Run, type Step } from './run.ts';

/** Why a line is hidden from the observer. */
export const ROLES = [
  'visitor',
  'member who joined later',
  'invited user',
  'former member',
  'removed member',
  'banned member',
  'blocker',
  'successor of a name',
  'outsider of a direct conversation',
] as const;
type Role = (typeof ROLES)[number];

/** Content that differs between twins: the kind of its command, and why it was hidden. */
export interface Varied {
  readonly command: CommandBody['kind'];
  /** `former reader`: it is a reaction to a message that the observer could read earlier. */
  readonly role: Role | 'former reader';
}

const labelOf = (step: number, piece: number): string => `<${step}.${piece}>`;

/** Adding and removing one user's emoji have the same label, so that both vary alike. */
const reactionLabel = (by: string, { message, emoji }: Reaction): string => `<${by} ${message} ${emoji}>`;
type Reaction = Extract<CommandBody, { readonly emoji: string }>;

/** The part of a result that cannot depend on content. */
export const outcomeOf = (result: ChatResult): string =>
  [
    result.kind,
    'why' in result && result.why,
    'action' in result && result.action,
    'id' in result && result.id,
  ]
    .filter((it) => it !== false)
    .join(' ');

export class HiddenContent {
  readonly #model: ReferenceChat;
  readonly #conversations: ReferenceConversations;
  readonly #hasPreviews: boolean;
  #observer: number | null = null;
  /** The labels that the observer has written, or was allowed to read at some time. */
  readonly #known = new Set<string>();
  /** The labels that the present account with the observer's name has written. Its export has them. */
  readonly #ownLabels = new Set<string>();
  /** The lines that the observer was allowed to see at some time. */
  readonly #seenLines = new Set<number>();
  /** By message, the labels of the reactions that the observer has not been allowed to see so far. */
  readonly #unseenReactions = new Map<number, readonly string[]>();
  /** By post, the label of its first file and caption. An edit keeps that file, and so shows it. */
  readonly #fileLabels = new Map<number, string>();
  /** The versions of lines that need no further check. The model replaces a line to edit it. */
  readonly #checked = new WeakSet<RefLine>();
  /** For each label in a line, the observer's roles while it was hidden. */
  readonly #roles = new Map<string, Set<Role>>();
  /** By account, the conversations that it has written in or joined. */
  readonly #tookPart = new Set<string>();
  readonly #holdersOfName = new Set<number>();

  constructor(limits: ChatLimits, rules: number, hasPreviews: boolean) {
    this.#hasPreviews = hasPreviews;
    this.#model = new ReferenceChat(limits);
    this.#model.upgradeTo(rules);
    this.#conversations = this.#model.state.conversations!;
  }

  upgrade(rules: number): void {
    this.#model.upgradeTo(rules);
  }

  /** Others' content that the observer could read only before this call counts as hidden. */
  observe(account: number): void {
    this.#observer = account;
    for (const label of this.#ownLabels) this.#known.add(label);
    this.#noteReadable(account);
  }

  /** Adds placeholders to the model's messages, so that it skips the same IDs as the real chat. */
  skipIds(count: number): void {
    const { messages } = this.#model.state;
    for (let left = count; left > 0; left -= 1) {
      messages.push({
        id: (messages.length + 1) as MessageId,
        from: '',
        wallTimeMs: 0,
        text: '',
        account: 0,
      });
      this.#conversations.noteSkipped(messages.length);
    }
  }

  /**
   * Executes a command that the real chat has applied with `result`. Throws if the model disagrees.
   * @param step the position and sender of the command in the run; null if the node has submitted it itself.
   */
  applied(
    node: string,
    command: ChatCommand,
    atMs: number,
    { result, hasAddedLine }: { readonly result: ChatResult; readonly hasAddedLine: boolean },
    step: { readonly at: number; readonly by: string } | null,
  ): void {
    // Older rules cannot read newer commands.
    if (result.kind === 'unreadable' && command.body.kind === 'attach') return;

    // What a predecessor of that name wrote stays hidden.
    const isNewAccount =
      result.kind === 'created' && 'name' in command.body && command.body.name === OBSERVER;
    if (isNewAccount) this.#ownLabels.clear();

    // Replace each text with its label. The observer knows the texts that it writes itself.
    const isOwn = step?.by === OBSERVER && this.#observer !== null;
    const body = mapPieces(asModeled(command.body), (piece, number) => {
      const text = labelOf(step?.at ?? -1, number);
      if (step?.by === OBSERVER) this.#ownLabels.add(text);
      if (isOwn) this.#known.add(text);
      return { ...piece, text };
    });

    if ('emoji' in body && step !== null) {
      const label = reactionLabel(step.by, body);
      if (step.by === OBSERVER) this.#ownLabels.add(label);
      if (isOwn) this.#known.add(label);
      else
        this.#unseenReactions.set(body.message, [...(this.#unseenReactions.get(body.message) ?? []), label]);
    }

    // A nearly full chat does not announce a deletion. The model has no limits, and so follows the real chat.
    this.#conversations.omitsLines = this.#conversations.refuses && !hasAddedLine;

    const firstNew = this.#conversations.nextLine;
    // The twins' rules do the same.
    this.#model.state.reservedNames.expireAll();
    const expected = this.#model.apply(node, { ...command, body }, atMs, result);
    if (outcomeOf(expected) !== outcomeOf(result))
      throw new Error(
        `${JSON.stringify(command.body)} came to "${outcomeOf(result)}", and the model says "${outcomeOf(expected)}"`,
      );

    const hasPosted = body.kind === 'post' && this.#conversations.nextLine > firstNew;
    if (hasPosted && body.parts !== undefined) this.#fileLabels.set(firstNew, labelOf(step?.at ?? -1, 0));

    // Anyone may read the mailbox of an account without a password.
    if (isOwn && expected.kind === 'collected')
      for (const { text } of expected.messages) this.#known.add(text);

    // Record where any account with the observer's name has added a line. `#roleFor` needs that.
    for (let id = firstNew; id < this.#conversations.nextLine; id += 1) {
      const line = this.#conversations.lines.get(id);
      if (line?.from !== OBSERVER) continue;
      this.#holdersOfName.add(line.sender);
      this.#tookPart.add(`${line.sender} ${line.conversation.number}`);
    }

    if (this.#observer !== null) this.#noteReadable(this.#observer);
  }

  /**
   * Marks all that the observer may read now as known, and records its role for each line that it may not.
   */
  #noteReadable(account: number): void {
    const conversations = this.#conversations;
    const { state } = this.#model;
    const unchecked = [...conversations.lines.values()].filter((line) => !this.#checked.has(line));

    const undoJoins = this.#hasPreviews ? this.#joinOpenRooms(account) : [];
    // `readableBy` is slow, and changes only if one of these exists.
    const candidates = unchecked.filter((line) => knowsOf(conversations, account, line));
    for (const line of candidates) this.#checked.add(line);
    for (const { id, text } of candidates.length > 0 ? readableBy(state, conversations, account) : []) {
      this.#seenLines.add(id);
      this.#known.add(text);
      if (text !== '') this.#known.add(this.#fileLabels.get(id) ?? text);
    }
    this.#noteVisibleReactions(account);
    for (const undo of undoJoins) undo();

    for (const line of unchecked) {
      // An import can store lines as the observer's own.
      if (line.sender === account) this.#known.add(line.text);

      const roles = this.#roles.get(line.text) ?? new Set();
      if (!this.#known.has(line.text)) this.#roles.set(line.text, roles.add(this.#roleFor(account, line)));
    }
    for (const { topic } of roomsFor(state, conversations, account)) this.#known.add(topic);
  }

  /** Reactions are visible while the text of their message is. An edit during a block hides that text. */
  #noteVisibleReactions(account: number): void {
    const conversations = this.#conversations;
    for (const [id, labels] of this.#unseenReactions) {
      const line = conversations.lines.get(id);
      if (line === undefined || !knowsOf(conversations, account, line)) continue;
      if (wasBlocked(conversations, account, line, conversations.lastEdits.get(id) ?? id)) continue;

      for (const label of labels) this.#known.add(label);
      this.#unseenReactions.delete(id);
    }
  }

  /** Makes the account a member of the rooms that it may preview. Returns the functions that undo that. */
  #joinOpenRooms(account: number): readonly (() => unknown)[] {
    const { rooms, limits, nextLine: since } = this.#conversations;
    const joined = rooms.filter(
      (it) =>
        it.of === null &&
        it.memberships.get(account)?.kind === 'member' &&
        additionOf(it, account) === undefined,
    );
    return rooms.flatMap(({ entry, shows, opened, memberships }) => {
      const before = memberships.get(account);
      const members = [...memberships.values()].filter(({ kind }) => kind === 'member').length;
      const hasSpace = members < limits.roomMembers && joined.length < limits.roomsOfAccount;
      const isWelcome = before === undefined || before.kind === 'invited';
      if (entry !== 'open' || shows !== 'all' || !hasSpace || !isWelcome) return [];
      const membership = { since, read: since, unread: 0, from: opened, speaks: false };
      memberships.set(account, { kind: 'member', rank: 'member', ...membership });
      return () => (before === undefined ? memberships.delete(account) : memberships.set(account, before));
    });
  }

  /** Why this line is hidden from the account. */
  #roleFor(account: number, { id, conversation, from, sender }: RefLine): Role {
    if (from === OBSERVER && sender !== account && this.#holdersOfName.has(sender))
      return 'successor of a name';
    if (conversation.kind === 'pair') return 'outsider of a direct conversation';
    const membership = conversation.memberships.get(account);
    if (membership === undefined)
      return this.#tookPart.has(`${account} ${conversation.number}`) ? 'former member' : 'visitor';
    if (membership.kind === 'member') return id < membership.from ? 'member who joined later' : 'blocker';
    return ({ invited: 'invited user', barred: 'removed member', banned: 'banned member' } as const)[
      membership.kind
    ];
  }

  /** Returns the second twin, in which all hidden content differs. `report` is called for stored content. */
  twinOf(run: Run, report: (varied: Varied) => void): Run {
    let isObserved = false;
    const vary = (step: Step, at: number): Step => {
      isObserved ||= step.kind === 'observe';
      if (step.kind !== 'command' || (isObserved && step.by === OBSERVER)) return step;

      if ('emoji' in step.body && !this.#known.has(reactionLabel(step.by, step.body))) {
        if (this.#seenLines.has(step.body.message))
          report({ role: 'former reader', command: step.body.kind });
        return { ...step, body: { ...step.body, emoji: otherEmoji(step.body.emoji) } };
      }

      const body = mapPieces(step.body, (piece, number) => {
        const label = labelOf(at, number);
        if (this.#known.has(label)) return piece;
        const varied = variedContent(piece, run.variation);
        const roles = varied.text === piece.text ? undefined : this.#roles.get(label);
        for (const role of roles ?? []) report({ role, command: step.body.kind });
        return varied;
      });
      return { ...step, body };
    };
    return { ...run, steps: run.steps.map(vary) };
  }
}

/** The model lacks the login of IRC clients, which differs only in the device's first position. */
const asModeled = (body: CommandBody): CommandBody =>
  body.kind === 'attach' ? { kind: 'login', id: body.id, proof: body.proof } : body;
