/*
 * Generates runs. Commands come from `AllCommands` and queries from `AllQueries`, so new ones are included.
 * This file only chooses their kinds, senders and pools. It plays the commands on a chat meanwhile, so that
 * most of them name a room or a message that their sender may use.
 */

import { LOGGED_COMMANDS, type CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type AccountIndex, type MessageId } from '../../../src/chat/ids.ts';
import { DEFAULT_CONVERSATION_LIMITS, type Room } from '../../../src/chat/state/conversation.ts';
import { botOf } from '../../../src/chat/state/settings-and-hooks.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { ADMINISTRATION_LISTS } from '../../../src/chat/views/administration.ts';
import { NEXT } from '../../support/next-rules.ts';
import { AllCommands } from '../all-commands.ts';
import { AllQueries, PREVIEW_KINDS, type QueryPools } from '../all-queries.ts';
import { Chat } from '../harness.ts';
import { blocking } from '../views/blocking-views.ts';
import { WORDS, drawFile, drawText, mapPieces, withFile } from './content.ts';
import { Dice } from './dice.ts';
import { drawIrcLine } from './irc-lines.ts';
import { PostLengths, locksOutObserver, withKnownPassword, withinModel } from './playable-commands.ts';
import { parsed } from './queries.ts';
import {
  ANONYMOUS,
  IRC_CLIENTS,
  NODE,
  OBSERVER,
  OTHERS,
  PASSWORD_HASH,
  PUSH_KEY,
  START_MS,
  STEP_MS,
} from './run.ts';
import type { QueryStep, Run, Step } from './run.ts';
import { Twin } from './twin.ts';
import {
  BURSTS,
  OWN_COMMANDS,
  QUERY_STYLES,
  QUERY_WEIGHTS,
  WRITES,
  WRITES_BEFORE_VERSION_4,
} from './weights.ts';

type Kind = CommandBody['kind'];

const ROOMS = ['#hall', '#den', '#nook'] as const;
/** The webhook that serves several rooms. */
const WEBHOOK = { name: 'feed', key: 'k5' };
const EPISODES = 12;
/** One command removes a deleted account from a fifth of the rooms that it may join. */
const ONE_ROOM_A_STEP = { ...DEFAULT_CONVERSATION_LIMITS, roomsOfAccount: 5 };

/** The choices that a test makes itself, so that few runs cover them all. */
export interface Scenario {
  readonly storage: Run['storage'];
  /**
   * What happens before the observation. Under `older rules`, the cluster is upgraded from version 3, whose
   * edits have a cache of their own. A `predecessor` has the observer's name, and is deleted.
   */
  readonly past: 'none or its own' | 'older rules' | 'predecessor';
  /** If set, most rooms are open, the observer is seldom in them, and most queries have the prefix. */
  readonly hasPreviews?: boolean;
  /** If set, the observer is an administrator, and often acts as one. */
  readonly isAdministrator?: boolean;
  /**
   * If set, deleted accounts leave their rooms one at a time, while new ones have their names. The observer
   * guesses hidden texts, and others react to what it can no longer read.
   */
  readonly hasSlowDeletions?: boolean;
}

export function generateRun(
  { storage, past, hasPreviews = false, isAdministrator = false, hasSlowDeletions = false }: Scenario,
  seed: number,
): Run {
  const dice = new Dice(seed);
  const settings = {
    storage,
    hasPreviews,
    hasSlowDeletions,
    slabBytes: dice.pick(400, 2_000, 4_000, 4_000),
    firstRules: past === 'older rules' ? 3 : NEXT,
    variation: dice.pick('blank', 'blank', 'blank', 'loud'),
  } as const;
  return { ...settings, steps: new Script(settings, dice, isAdministrator).write(past) };
}

/** Writes the steps of one run. */
class Script {
  readonly #dice: Dice;
  readonly #chat: Twin;
  readonly #commands: AllCommands;
  readonly #queries: AllQueries;
  readonly #hasPreviews: boolean;
  readonly #isAdministrator: boolean;
  readonly #hasSlowDeletions: boolean;
  readonly #steps: Step[] = [];
  readonly #postLengths = new PostLengths();
  /** The sender and the kind of the command that is being drawn. */
  #sender: string = NODE;
  #kind: Kind = 'send';
  /** The room in which most happens at present, and the user who writes most there. */
  #focus = { room: 0, author: OTHERS[0] as string };
  #isObserved = false;
  #hasPredecessor = false;
  #files = 0;
  /** The messages that commands have referred to. Using them again combines edits, replies and pins. */
  readonly #referenced: number[] = [];

  constructor(settings: Omit<Run, 'steps'>, dice: Dice, isAdministrator: boolean) {
    this.#dice = dice;
    this.#isAdministrator = isAdministrator;
    this.#hasPreviews = settings.hasPreviews === true;
    this.#hasSlowDeletions = settings.hasSlowDeletions === true;
    this.#chat = new Twin({ ...settings, storage: 'memory' });
    const chat = new Chat().withMachine(this.#chat.machine);
    this.#commands = new AllCommands(chat, dice, new Set(), {
      name: this.#name,
      room: this.#room,
      message: this.#messageForSender,
      text: this.#text,
    });
    this.#queries = new AllQueries(this.#queryPools, dice);
  }

  /** Writes a run: the set-up, episodes from before the observation if any, and then the observed ones. */
  write(past: Scenario['past']): readonly Step[] {
    const dice = this.#dice;
    this.#hasPredecessor = past === 'predecessor';
    this.#command(NODE, { kind: 'clock', wallTimeMs: START_MS });
    for (const name of [...OTHERS, OBSERVER]) this.#createAccount(name);
    for (const room of ROOMS) this.#createRoom(room);
    if (this.#hasSlowDeletions) this.#command(NODE, { kind: 'configure', limits: ONE_ROOM_A_STEP });

    const earlier = past !== 'none or its own' || dice.oneIn(3) ? 3 + dice.below(3) : 0;
    for (let count = 0; count < earlier; count += 1) this.#episode();
    if (past === 'older rules') this.#add({ kind: 'upgrade' });
    if (past === 'predecessor') this.#operate({ kind: 'delete', name: OBSERVER });

    this.#observe();
    if (earlier > 0) this.#look();
    for (let count = earlier; count < EPISODES; count += 1) this.#episode();
    this.#finish();
    return this.#steps;
  }

  /** Records a step, and applies it to the script's own chat. Requests only advance its clock. */
  #add(step: Step): void {
    this.#steps.push(step);
    const changesChat = step.kind === 'command' || step.kind === 'upgrade' || step.kind === 'pass';
    this.#chat.take(changesChat ? step : { kind: 'pass', ms: 0 });
  }

  // ---- pools ----

  get #rooms(): readonly Readonly<Room>[] {
    return this.#chat.machine.exportViews().rooms();
  }

  #accountOf(name: string): AccountIndex {
    return this.#chat.machine.credentialById(`${name}123`)?.account ?? (0 as AccountIndex);
  }

  #ownerOf({ owner }: Readonly<Room>): string {
    return this.#chat.machine.exportViews().accountName(owner) ?? this.#focus.author;
  }

  #isIn(room: Readonly<Room>, name: string): boolean {
    return room.memberships.get(this.#accountOf(name))?.kind === 'member';
  }

  get #focusRoom(): Readonly<Room> | undefined {
    return this.#rooms.find(({ index }) => index === this.#focus.room);
  }

  #other = (): string => (this.#dice.oneIn(2) ? this.#focus.author : this.#dice.pick(...OTHERS));
  #name = (): string => (this.#dice.oneIn(3) ? OBSERVER : this.#other());

  #room = (): string => {
    const dice = this.#dice;
    const room = dice.oneIn(5) ? dice.among(this.#rooms) : this.#focusRoom;
    return room === undefined || dice.oneIn(30) ? '#attic' : room.name;
  };

  /** The ID of any line, usually a recent one. */
  #message = (): number => {
    const referenced = this.#dice.oneIn(3) ? this.#dice.among(this.#referenced.slice(-15)) : undefined;
    if (referenced !== undefined) return referenced;
    const last = this.#chat.lastId;
    return Math.max(1, last + 1 - this.#dice.below(this.#dice.pick(8, 25, 40, last + 1)));
  };

  /** Usually a message that the sender may use. Those of the observer, and edited ones, are preferred. */
  #messageForSender = (): number => {
    const dice = this.#dice;
    const sender = this.#accountOf(this.#sender);
    const exported = this.#chat.machine.exportViews();
    const views = this.#chat.machine.conversations();
    const needsOwn = this.#kind === 'edit' || this.#kind === 'erase';
    const isPicky = dice.oneIn(2);

    // Try up to 40 IDs. Sometimes try none, so that the message may be one that the sender cannot use.
    for (let left = dice.oneIn(this.#sender === OBSERVER ? 3 : 12) ? 0 : 40; left > 0; left -= 1) {
      const id = messageId(this.#message());
      const line = exported.text(id);
      if (line === null || (needsOwn && line.sender !== sender) || views.line(sender, id) === null) continue;
      // A picky draw gives up its preference for the last tries.
      if (!isPicky || left < 15 || line.from === OBSERVER || line.metadata !== undefined) return id;
    }
    return this.#message();
  };

  /** An ID for a query. Most are messages with replies, reactions or a pin, whether hidden or not. */
  #messageToRequest = (): number => {
    const exported = this.#chat.machine.exportViews();
    for (let left = this.#dice.pick(0, 2, 8); left > 0; left -= 1) {
      const line = exported.text(messageId(this.#message()));
      if (line !== null && line.about !== 0) return this.#dice.pick(line.about, line.id);
      if (line?.metadata !== undefined) return line.id;
    }
    return this.#message();
  };

  /** Some texts end with the address of a file, as forwarded messages do. */
  #text = (): string => {
    const dice = this.#dice;
    const text = drawText(dice);
    if (!dice.oneIn(12) || this.#kind === 'topic')
      return text.slice(0, this.#kind === 'topic' ? 99 : undefined);
    // An edit removes its message's file unless the text links to it, and twins must keep the same files.
    return withFile(text, drawFile(dice, this.#kind === 'edit' ? 0 : dice.below(this.#files + 1))).text;
  };

  #word = (): string => this.#dice.pick(...WORDS, ...WORDS, `@${OBSERVER}`, '.jpg');
  #timeMs = (): number => this.#chat.wallTimeMs - STEP_MS * this.#dice.below(this.#steps.length);

  readonly #queryPools: QueryPools = {
    name: this.#name,
    room: this.#room,
    message: this.#messageToRequest,
    word: this.#word,
    timeMs: this.#timeMs,
  };

  // ---- commands ----

  #draw(sender: string, kind: Kind): CommandBody {
    [this.#sender, this.#kind] = [sender, kind];
    return this.#commands.make(kind);
  }

  /** Adds a command, with a new upload for each of its files. */
  #command(by: string, drawn: CommandBody, isInBurst = false): void {
    if (this.#isObserved && locksOutObserver(drawn)) return;
    const playable = this.#postLengths.withDistinctEdit(withinModel(withKnownPassword(drawn)));
    const body = mapPieces(playable, (piece) =>
      piece.file === null ? piece : withFile(piece.text, drawFile(this.#dice, (this.#files += 1))),
    );
    if ('message' in body && body.message !== 0) this.#referenced.push(body.message);
    this.#add({ kind: 'command', by, body, id: this.#chat.lastId + 1, isInBurst });
  }

  #operate(command: Extract<CommandBody, { readonly kind: 'operate' }>['command']): void {
    this.#command(NODE, { kind: 'operate', operator: 'root', command });
  }

  #createAccount(name: string): void {
    this.#command(ANONYMOUS, { kind: 'create', name, passwordHash: PASSWORD_HASH });
  }

  #createRoom(room: string): void {
    const dice = this.#dice;
    const owner = this.#other();
    const isForPreview = this.#hasPreviews && !dice.oneIn(3);
    const entry = isForPreview ? 'open' : dice.pick('invited', 'invited', 'invited', 'open');
    const shows = isForPreview ? 'all' : dice.pick('joining', 'joining', 'all');
    this.#command(owner, { kind: 'found', room, entry, shows });
    for (const name of [...OTHERS, OBSERVER]) {
      if (name === owner || dice.oneIn(name === OBSERVER ? 2 : 10)) continue;
      this.#command(owner, { kind: 'invite', room, name });
      this.#command(name, { kind: 'join', room });
    }
  }

  /** Gives the observer an account, an email address, a browser for push notifications, and connections. */
  #observe(): void {
    this.#operate({ kind: 'registration', registration: 'open' });
    if (this.#chat.machine.credentialById(`${OBSERVER}123`)?.passwordHash !== PASSWORD_HASH)
      this.#operate({ kind: 'delete', name: OBSERVER });
    this.#createAccount(OBSERVER);
    this.#operate({ kind: 'unban', name: OBSERVER });
    this.#operate({ kind: 'push', push: 'on', contact: '' });
    this.#command(NODE, { kind: 'sign-push', key: PUSH_KEY });
    this.#command(NODE, { kind: 'set-mail', account: this.#accountOf(OBSERVER), mail: 'eve@example.com' });
    for (const name of [OBSERVER, this.#other()])
      this.#command(name, { kind: 'push', address: `https://push.example/${name}`, key: 'k', auth: 'a' });
    this.#add({ kind: 'observe' });
    this.#isObserved = true;
    this.#connect();
  }

  #connect(): void {
    // A mention makes another user's client send commands, and each command continues the slow deletions.
    const by = !this.#hasSlowDeletions && this.#dice.oneIn(5) ? this.#other() : OBSERVER;
    const ircClient = this.#dice.pick(...IRC_CLIENTS);
    for (const client of ['device', 'plain'] as const)
      if (!this.#dice.oneIn(3)) this.#add({ kind: 'connect', by, client });

    // IRC marks the mentions that it shows as read. Before the observation, the twins differ in texts that
    // the observer may still read, so its own marks would rightly differ.
    const wouldLeaveMarks = by === OBSERVER && !this.#isObserved && !this.#hasPredecessor;
    if (!this.#dice.oneIn(3) && !wouldLeaveMarks) this.#add({ kind: 'connect', by, client: ircClient });
  }

  /**
   * Changes the observer's rights in a room, lets users write, and makes the observer's requests. Several
   * episodes in a row have the same room and main author, so that hidden lines refer to visible ones, and
   * the reverse.
   */
  #episode(): void {
    const dice = this.#dice;
    if (this.#focusRoom === undefined || dice.oneIn(4)) this.#changeFocus();

    // Start slow queries, which are still running when the observer's rights change.
    const mayLoseRights =
      this.#isObserved && this.#focusRoom && (this.#hasPreviews || this.#isIn(this.#focusRoom, OBSERVER));
    for (let left = mayLoseRights ? 8 : 0; left > 0; left -= 1)
      this.#query('slow', dice.weighted({ ...QUERY_WEIGHTS, search: 8, history: 60 }));
    this.#changeRights();

    if (this.#isAdministrator && this.#isObserved) this.#administer();
    for (let left = 6 + dice.below(8); left > 0; left -= 1) this.#write();
    if (dice.oneIn(3)) this.#post();
    if (this.#hasSlowDeletions) this.#reactAndGuess();
    if (this.#hasSlowDeletions && dice.oneIn(3)) this.#replaceUser();
    for (let left = dice.below(4); left > 0; left -= 1) this.#anyCommand();

    if (dice.oneIn(12)) this.#add({ kind: 'snapshot' });
    if (dice.oneIn(12)) this.#add({ kind: 'pass', ms: dice.pick(3_600_000, 86_400_000) });
    this.#look();
    if (dice.oneIn(4)) this.#connect();
  }

  #changeFocus(): void {
    const dice = this.#dice;
    if (this.#rooms.length < 2) this.#createRoom(dice.pick(...ROOMS));
    const room = dice.among(this.#rooms.filter((it) => OTHERS.some((name) => this.#isIn(it, name))));
    if (room === undefined) return;
    this.#focus = { room: room.index, author: dice.pick(...OTHERS.filter((name) => this.#isIn(room, name))) };
    // The observer's next rights then apply to a thread of its own.
    for (const name of [OBSERVER, this.#focus.author]) this.#commandOfKind(name, 'send');
  }

  #write(): void {
    const dice = this.#dice;
    const isOld = this.#chat.machine.rulesVersion < 4;
    if (dice.oneIn(20)) this.#burst();
    else if (dice.oneIn(7)) this.#commandOfKind(OBSERVER, dice.weighted(OWN_COMMANDS));
    else {
      const kind = dice.weighted(isOld ? WRITES_BEFORE_VERSION_4 : WRITES);
      const room = this.#focusRoom;
      this.#commandOfKind(kind === 'pin' && room !== undefined ? this.#ownerOf(room) : this.#other(), kind);
    }
  }

  /** Draws again once if the command goes to a user or clears a topic, so that most add text to rooms. */
  #drawWrite(sender: string, kind: Kind): CommandBody {
    const body = this.#draw(sender, kind);
    const isWeak = ('to' in body && !body.to.startsWith('#')) || ('topic' in body && body.topic === '');
    return isWeak ? this.#draw(sender, kind) : body;
  }

  #commandOfKind(sender: string, kind: Kind): void {
    this.#command(sender, this.#drawWrite(sender, kind), !this.#dice.oneIn(3));
  }

  /** Adds a command of any kind, from a sender that may submit it. */
  #anyCommand(): void {
    const { sender, ...declared } = this.#dice.pick(...LOGGED_COMMANDS);
    const kind = declared.kind as Kind;
    if (sender === 'node') return this.#commandOfKind(NODE, kind);
    if (sender === 'account') return this.#commandOfKind(this.#name(), kind);
    return this.#commandOfKind(this.#dice.oneIn(2) ? ANONYMOUS : this.#other(), kind);
  }

  /** Repeats one command often enough to fill the steps of a query, with the same message or with others. */
  #burst(): void {
    const dice = this.#dice;
    const sender = dice.oneIn(8) ? OBSERVER : this.#other();
    const body = this.#drawWrite(sender, dice.weighted(BURSTS));
    const hasOneMessage = body.kind !== 'edit' && dice.oneIn(2);
    for (let left = 4 + dice.below(dice.pick(8, 16, 32)); left > 0; left -= 1) {
      const next = 'message' in body && !hasOneMessage ? { message: this.#messageForSender() } : {};
      this.#command(sender, { ...body, ...next } as CommandBody, left > 1);
    }
  }

  /** Changes what the observer may read. */
  #changeRights(): void {
    const dice = this.#dice;
    const target = this.#focusRoom;
    if (target === undefined) return;
    const { name: room } = target;
    const { author } = this.#focus;
    const owner = this.#ownerOf(target);
    const name = OBSERVER;

    // Draw a change. Its weights depend on whether the observer is in the room, and whether it uses previews.
    const isBlocked = blocking(this.#chat.machine.conversations())
      .blocked(this.#accountOf(name))
      .includes(author);
    const outside = {
      [isBlocked ? 'unblock' : 'block']: 3,
      join: 1,
      invite: 2,
      ban: 2,
      reopen: 4,
      nothing: 1,
    };
    const withPreviews = this.#isIn(target, name) ? { leave: 1, remove: 1 } : outside;
    const change = dice.weighted<string>(
      this.#hasPreviews
        ? withPreviews
        : this.#isIn(target, name)
          ? { [isBlocked ? 'unblock' : 'block']: 10, leave: 2, remove: 2, ban: 3, setting: 1, nothing: 1 }
          : { join: 12, invite: 2, ban: 2, nothing: 1 },
    );

    const isBlocking = change === 'block' || change === 'unblock';
    if (isBlocking) this.#command(name, { kind: change, name: author });
    if (change === 'leave') this.#command(name, { kind: 'leave', room });
    if (change === 'remove') this.#command(owner, { kind: 'remove', room, name });
    if (change === 'ban') this.#command(owner, { kind: 'rank', room, name, rank: 'banned' });
    if (change === 'setting') this.#command(owner, { ...this.#draw(owner, 'room'), room } as CommandBody);
    if (change === 'reopen') this.#reopen(target, owner);
    // A topic stays hidden only if it is set after the observer has gone, and replaced before it returns.
    if (!isBlocking && !dice.oneIn(4))
      this.#command(owner, { kind: 'topic', room, topic: drawText(dice).slice(0, 99) });

    if (change !== 'join' && change !== 'invite') return;
    if (target.memberships.get(this.#accountOf(name))?.kind === 'banned')
      this.#command(owner, { kind: 'rank', room, name, rank: 'none' });
    // An observer who has left the room is only invited by `add`.
    const isAdded =
      change === 'join' && this.#chat.machine.rulesVersion >= VERSION_WITH.addedMembers && dice.oneIn(2);
    this.#command(owner, { kind: isAdded ? 'add' : 'invite', room, name });
    if (change === 'join') this.#command(name, { kind: 'join', room });
  }

  /** Adds two rooms to one webhook, which then posts to them, also in threads and with files, and edits. */
  #post(): void {
    const dice = this.#dice;
    for (const room of [this.#room(), dice.pick(...ROOMS)]) this.#operate({ kind: 'hook', room, ...WEBHOOK });
    [this.#sender, this.#kind] = [botOf(WEBHOOK.name), 'post'];
    const ticket = { account: this.#accountOf(this.#sender), clusterMs: 0 };
    for (let left = ticket.account === 0 ? 0 : 4; left > 0; left -= 1) {
      const roomIndex = (dice.oneIn(3) ? dice.among(this.#rooms) : this.#focusRoom)?.index;
      const thread = { message: messageId(this.#messageForSender()), isBroadcast: dice.oneIn(2) };
      const parts = [1, 2].map(() => ({ text: drawText(dice), file: drawFile(dice, 0) }));
      const content = dice.oneIn(3) ? { text: '', parts, ticket } : { text: this.#text() };
      const drawMoreTexts = () => Array.from({ length: dice.below(3) }, () => ({ text: this.#text() }));
      const hasWholePosts = this.#chat.machine.rulesVersion >= VERSION_WITH.wholePosts;
      const message = messageId(this.#chat.lastId + 1);
      this.#command(NODE, {
        kind: 'post',
        key: WEBHOOK.key,
        roomIndex,
        ...content,
        ...(dice.oneIn(2) && { thread }),
        ...(hasWholePosts && { moreTexts: drawMoreTexts(), pendingId: `p${dice.below(20)}` }),
      });

      if (!hasWholePosts || dice.oneIn(2)) continue;
      const edit = { key: WEBHOOK.key, message, text: this.#text(), moreTexts: drawMoreTexts() };
      this.#command(NODE, { kind: 'edit-post', ...edit });
    }
  }

  /** The author edits messages, and others react. The observer repeats texts, hidden ones too. */
  #reactAndGuess(): void {
    // The reactions are those of other users, because a block hides the author's own.
    const { author } = this.#focus;
    const react = (message: MessageId): void => {
      for (const name of OTHERS.filter((it) => it !== author))
        this.#command(name, { kind: 'react', message, emoji: '🎉' }, true);
    };

    // An observer who is a member blocks the author of a new message, so that an edit hides it.
    if (this.#focusRoom !== undefined && this.#isIn(this.#focusRoom, OBSERVER)) {
      this.#command(OBSERVER, { kind: 'unblock', name: author });
      const message = messageId(this.#chat.lastId + 1);
      this.#commandOfKind(author, 'send');
      this.#command(OBSERVER, { kind: 'block', name: author });
      this.#command(author, { kind: 'edit', message, text: drawText(this.#dice) });
      react(message);
    }

    for (let left = 2; left > 0; left -= 1) {
      const edit = this.#draw(author, 'edit');
      if (this.#dice.oneIn(2)) this.#command(author, edit);
      if (edit.kind === 'edit') react(edit.message);
    }

    const commands = this.#steps.filter((step) => step.kind === 'command');
    for (const kind of ['topic', 'send'])
      for (const { body } of commands.filter((it) => it.body.kind === kind).slice(-2))
        this.#command(OBSERVER, body);
  }

  /** Deletes a user, whose name a new account takes before the old one has left all its rooms. */
  #replaceUser(): void {
    const name = this.#other();
    this.#command(NODE, { kind: 'depart' });
    this.#operate({ kind: 'delete', name });
    this.#createAccount(name);

    // It joins the rooms that have another user to invite it.
    for (const it of this.#rooms) {
      const inviter = OTHERS.find((other) => this.#isIn(it, other));
      if (inviter !== undefined) this.#command(inviter, { kind: 'invite', room: it.name, name });
      this.#command(name, { kind: 'join', room: it.name });
    }
  }

  /** Lets the observer deactivate the owner of the room, read every list, and take further actions. */
  #administer(): void {
    const room = this.#focusRoom;
    if (room === undefined) return;
    const name = this.#ownerOf(room);
    this.#operate({ kind: 'grant-admin', name: OBSERVER });
    this.#command(OBSERVER, { kind: 'administer', action: { kind: 'ban', name, note: '' } });
    for (const list of [...ADMINISTRATION_LISTS.filter((it) => it !== 'members'), `members|${room.name}`])
      this.#add({
        kind: 'query',
        by: OBSERVER,
        line: `administration|${list}`,
        as: 'program',
        budgetSeed: 0,
      });
    const action = { kind: 'owner', room: room.name, name: this.#name() } as const;
    this.#command(OBSERVER, { kind: 'administer', action });
    this.#commandOfKind(OBSERVER, 'administer');
    for (const name of OTHERS) this.#operate({ kind: 'unban', name });
  }

  /** Lets users write while the room is closed to newcomers, and then opens it with its history. */
  #reopen({ name }: Readonly<Room>, owner: string): void {
    const set = (setting: string) => this.#command(owner, parsed(`room|${name}|${setting}`) as CommandBody);
    set(this.#dice.pick('entry|invited', 'shows|joining'));
    for (let left = 4; left > 0; left -= 1) this.#write();
    for (const setting of ['entry|open', 'shows|all']) set(setting);
  }

  // ---- requests ----

  /** Another user often sends the same request first, which fills the node's caches with their results. */
  #request(step: Extract<Step, { readonly kind: 'query' | 'views' | 'irc' }>): void {
    if (step.kind === 'irc' ? !this.#hasSlowDeletions && this.#dice.oneIn(2) : this.#dice.oneIn(7))
      this.#add({ ...step, by: step.kind === 'irc' ? OTHERS[0] : this.#other() });
    this.#add(step);
  }

  #query(as: QueryStep['as'], kind = this.#dice.weighted(QUERY_WEIGHTS)): void {
    const budgetSeed = this.#dice.below(1_000_000);
    const isPreview = this.#hasPreviews && PREVIEW_KINDS.some((it) => it === kind) && !this.#dice.oneIn(8);
    const line = `${isPreview ? 'preview|' : ''}${this.#queries.next(kind)}`;
    this.#request({ kind: 'query', by: OBSERVER, line, as, budgetSeed });
  }

  /** Calls all views, for the newest `count` messages. */
  #views(count: number): void {
    const dice = this.#dice;
    const [name, room, word, timeMs] = [this.#other(), this.#room(), this.#word(), this.#timeMs()];
    const conversation = dice.oneIn(5) ? name : room;
    const message = Math.max(1, this.#chat.lastId - count);
    const max = dice.pick(1, 3, 10, 100);
    this.#request({
      kind: 'views',
      by: OBSERVER,
      name,
      room,
      conversation,
      message,
      count,
      word,
      timeMs,
      max,
    });
  }

  /** Makes a round of the observer's requests: queries, views and IRC lines, and sometimes other output. */
  #look(): void {
    const dice = this.#dice;
    this.#add({ kind: 'idle' });
    for (let left = this.#isObserved ? 18 : 6; left > 0; left -= 1) this.#query(dice.weighted(QUERY_STYLES));
    this.#views(25);
    for (let left = this.#isObserved ? 3 : 0; left > 0; left -= 1)
      this.#request({ kind: 'irc', by: OBSERVER, line: drawIrcLine(dice, this.#queryPools) });
    if (dice.oneIn(2)) this.#add({ kind: 'notifications' });
    if (dice.oneIn(6)) this.#add({ kind: 'export' });
    if (dice.oneIn(3)) this.#add({ kind: 'email' });
  }

  /** Requests everything once more, when the chat has the most content. */
  #finish(): void {
    const room = this.#focusRoom;
    if (room !== undefined) {
      // These give the remaining queries something to list.
      const owner = this.#ownerOf(room);
      this.#createAccount('fay');
      this.#command(owner, { kind: 'invite', room: room.name, name: 'fay' });
      this.#command(owner, { kind: 'hook', room: room.name, name: 'news', key: 'k0' });
      this.#commandOfKind(OBSERVER, 'app');
      this.#commandOfKind(OBSERVER, 'file');
      const line = `attachment|${this.#chat.lastId}`;
      this.#request({ kind: 'query', by: OBSERVER, line, as: 'program', budgetSeed: 0 });
    }
    for (const kind of this.#queries.kinds.filter((it) => this.#hasPreviews || it !== 'preview'))
      this.#query(this.#dice.oneIn(6) ? 'person' : 'program', kind);
    this.#views(this.#chat.lastId);
    for (const kind of ['notifications', 'export', 'email'] as const) this.#add({ kind });
    this.#connect();
  }
}
