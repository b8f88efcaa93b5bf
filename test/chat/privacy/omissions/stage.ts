/*
 * What the steps of a run are drawn from. Each step is played on the first twin before the next one is drawn,
 * so most of them name a room, a user and a message that exist.
 */

import type { CommandBody } from '../../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../../src/chat/ids.ts';
import { AllCommands } from '../../all-commands.ts';
import { AllQueries, type QueryPools } from '../../all-queries.ts';
import { Chat } from '../../harness.ts';
import { WORDS, drawFile, drawText, mapPieces, withFile } from '../content.ts';
import { PostLengths } from '../playable-commands.ts';
import { Dice } from '../dice.ts';
import { NODE, OBSERVER, OTHERS, STEP_MS, type CommandStep, type Step } from '../run.ts';
import type { Twin } from '../twin.ts';
import { ABSENT, isMember, type Conversation, type Conversations } from './conversations.ts';
import { isGuest, type Observer } from './plan.ts';

/** A part of a run. The code after a `yield` sees the effects of that step. */
export type Steps = Generator<Step, void>;
export type Kind = CommandBody['kind'];
type OperatorCommand = Extract<CommandBody, { readonly kind: 'operate' }>['command'];

/** A user who is never invited, and tries to affect the rooms of others. */
export const OUTSIDER = 'mal';
/** A user who shares no room with the observer. */
export const STRANGER = 'sam';
/** A guest in a room that the observer is not in. */
export const RIVAL = 'ray';
/** A user who shares one room with the observer for a while. */
export const ACQUAINTANCE = 'ida';
/** There are few names, so that they are reused. Each has an `o`, which looks like a zero. */
export const ROOM_NAMES = [
  '#board',
  '#nook',
  '#loft',
  '#porch',
  '#pond',
  '#grove',
  '#dock',
  '#port',
  '#fort',
  '#cove',
] as const;
const MAX_TOPIC_LENGTH = 99;

/** Whether the command goes to a user or clears a topic. Most should add text to rooms instead. */
const isWeak = (body: CommandBody): boolean =>
  (body.kind !== 'room' && 'to' in body && !body.to.startsWith('#')) ||
  ('topic' in body && body.topic === '');

export class Stage {
  readonly twin: Twin;
  readonly conversations: Conversations;
  readonly observer: Observer;
  readonly queries: AllQueries;
  /** Each round has dice of its own, so that removing one changes the others little. */
  dice = new Dice(0);
  /** The conversation that most steps are about at present. It may have been deleted. */
  focus: Conversation | undefined;
  /** If set, the pools return these values instead of drawing them. */
  aim: { readonly name: string; readonly room?: string } | null = null;
  /** The lines up to this ID belong to the set-up, and no step deletes them. */
  setUpEndsAt = 0;
  readonly #commands: AllCommands;
  #fileCount = 0;
  readonly #postLengths = new PostLengths();
  /** The sender and the kind of the command that is being drawn. */
  #drawing: { readonly sender: string; readonly kind: Kind } | null = null;

  constructor(twin: Twin, conversations: Conversations, observer: Observer) {
    this.twin = twin;
    this.conversations = conversations;
    this.observer = observer;

    const random = { below: (bound: number) => this.dice.below(bound) };
    const { name, room, message } = this.pools;
    const chat = new Chat().withMachine(twin.machine);
    this.#commands = new AllCommands(chat, random, new Set(), { name, room, message, text: this.text });
    this.queries = new AllQueries(this.pools, random);
  }

  // ---- the chat ----

  accountOf(name: string): AccountIndex | null {
    return this.twin.machine.credentialById(`${name}123`)?.account ?? null;
  }

  isGuest(name: string): boolean {
    const account = this.accountOf(name);
    return account !== null && this.twin.machine.people().at(account)!.isGuest;
  }

  isIn(name: string, conversation = this.focus): boolean {
    return conversation !== undefined && isMember(conversation.outline, this.accountOf(name));
  }

  /** The rooms and group conversations that exist. */
  get rooms(): readonly Conversation[] {
    return this.conversations.all.filter(
      (it) => it.kind === 'room' && OTHERS.some((name) => this.isIn(name, it)),
    );
  }

  /** The address of the room in focus, or the last one that it had. */
  get address(): string {
    return this.focus?.outline.names[0] ?? [...(this.focus?.names ?? [])].at(-1) ?? '#attic';
  }

  /** The owner of the room in focus, if that is one of the other users. Otherwise one of its members. */
  get owner(): string {
    const owner = this.focus?.outline.settings?.owner;
    return OTHERS.find((name) => this.accountOf(name) === owner) ?? this.member();
  }

  /** One of the other users, if possible a member of the conversation in focus. */
  member(): string {
    return this.dice.among(OTHERS.filter((name) => this.isIn(name))) ?? this.dice.pick(...OTHERS);
  }

  /** Moves the focus to a room, if possible to one that fits. */
  focusOnRoom(fits: (room: Conversation) => boolean = () => true): void {
    const { rooms, dice } = this;
    this.focus = dice.among(rooms.filter(fits)) ?? dice.among(rooms) ?? this.focus;
  }

  /** A name for a new room. Names of deleted rooms are preferred. */
  freeName(): string {
    const free = ROOM_NAMES.filter((name) => this.conversations.withName(name) === undefined);
    const deleted = this.conversations.all.filter(({ outline }) => outline === ABSENT);
    const reused = free.filter((name) => deleted.some(({ names }) => names.has(name)));
    return this.dice.among(this.dice.oneIn(2) && reused.length > 0 ? reused : free) ?? '#attic';
  }

  // ---- pools ----

  readonly pools: QueryPools = {
    name: () => this.aim?.name ?? this.#name(),
    room: () => this.aim?.room ?? (this.#isGuessing ? this.#guessedRoom() : this.address),
    message: () => this.#message(),
    word: () => this.dice.pick(...WORDS),
    timeMs: () => this.twin.wallTimeMs - STEP_MS * this.dice.below(200),
  };

  /** Whether the observer or the outsider is choosing, who guess at what they cannot see. */
  get #isGuessing(): boolean {
    return this.#drawing === null || this.#drawing.sender === OBSERVER || this.#drawing.sender === OUTSIDER;
  }

  /**
   * Usually one of the other users. Only the moves invite or add the observer, because that makes both
   * twins have the room so far, and the observer's earlier requests about it would then prove nothing.
   */
  #name(): string {
    const { dice } = this;
    const isInvitation =
      !this.#isGuessing && (this.#drawing?.kind === 'invite' || this.#drawing?.kind === 'add');
    if (dice.oneIn(15) && !isInvitation) return OBSERVER;
    if (this.#isGuessing && isGuest(this.observer) && dice.oneIn(3))
      return dice.pick(STRANGER, RIVAL, 'pager-bot');
    return dice.oneIn(2) ? this.member() : dice.pick(...OTHERS);
  }

  /** Usually the address of the room in focus. Otherwise another of its names, or one that looks alike. */
  #guessedRoom(): string {
    const { dice } = this;
    const name = (dice.oneIn(4) ? dice.among([...(this.focus?.names ?? [])]) : undefined) ?? this.address;
    if (dice.oneIn(12)) return dice.pick(...ROOM_NAMES);
    return dice.oneIn(6) ? dice.pick(name.toUpperCase(), name.replace('o', '0')) : name;
  }

  /** Usually a recent message of the conversation in focus, and for an edit one of the sender's own. */
  #message(): number {
    const { dice, twin } = this;
    const needsOwn = !this.#isGuessing && (this.#drawing?.kind === 'edit' || this.#drawing?.kind === 'erase');
    const messages = (this.focus?.messages ?? []).filter(
      ({ id, from }) => id > this.setUpEndsAt && (!needsOwn || from === this.#drawing?.sender),
    );
    const anyLine = (): number => Math.max(this.setUpEndsAt + 1, twin.lastId - dice.below(30));
    return dice.oneIn(8) ? anyLine() : (dice.among(messages.slice(-8))?.id ?? anyLine());
  }

  /** A guess is often exactly what somebody has written in the conversation in focus. */
  readonly text = (): string => {
    const { dice, focus } = this;
    const isTopic = this.#drawing?.kind === 'topic';
    const written = isTopic ? [...(focus?.topics ?? [])] : (focus?.messages ?? []).map(({ text }) => text);
    const guess = this.#isGuessing && dice.oneIn(2) ? written.at(-1) : undefined;

    // Nobody can guess a file's URL. A user who knows it may learn whether the file exists.
    return (guess?.replaceAll('/files/', '/other/') ?? drawText(dice)).slice(0, MAX_TOPIC_LENGTH).trim();
  };

  // ---- commands ----

  /** Draws a command of this kind. Most are about the conversation in focus. */
  draw(sender: string, kind: Kind): CommandBody {
    this.#drawing = { sender, kind };
    let body = this.#commands.make(kind);
    for (let left = 3; left > 0 && isWeak(body); left -= 1) body = this.#commands.make(kind);

    if (body.kind === 'room' && body.setting === 'name')
      body = { ...body, to: this.#isGuessing ? this.#guessedRoom() : this.freeName() };
    this.#drawing = null;
    return body;
  }

  /** Builds the step for a command, with a new upload for each of its files. */
  command(by: string, drawn: CommandBody, isInBurst = false): CommandStep {
    const body = mapPieces(this.#postLengths.withDistinctEdit(drawn), (piece) =>
      piece.file === null ? piece : withFile(piece.text, drawFile(this.dice, (this.#fileCount += 1))),
    );
    return { kind: 'command', by, body, id: this.twin.lastId + 1, isInBurst };
  }

  operate(command: OperatorCommand): CommandStep {
    return this.command(NODE, { kind: 'operate', operator: 'root', command });
  }
}
