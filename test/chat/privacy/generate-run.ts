/*
 * Generates runs. Commands come from `AllCommands` and queries from `AllQueries`, so new ones are included.
 * This file only chooses their kinds, senders and pools. It plays the commands on a chat meanwhile, so that
 * most of them name a room or a message that their sender may use.
 */

import { LOGGED_COMMANDS, type CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId, type AccountIndex } from '../../../src/chat/ids.ts';
import type { Room } from '../../../src/chat/state/conversation.ts';
import { NEXT } from '../../support/next-rules.ts';
import { AllCommands } from '../all-commands.ts';
import { AllQueries, type QueryKind } from '../all-queries.ts';
import { Chat } from '../harness.ts';
import { WORDS, drawFile, drawText, mapPieces, withFile } from './content.ts';
import { Dice } from './dice.ts';
import { drawIrcLine } from './irc-lines.ts';
import { ANONYMOUS, NODE, OBSERVER, OTHERS, PASSWORD_HASH, START_MS, STEP_MS } from './run.ts';
import type { Run, Step } from './run.ts';
import { Twin } from './twin.ts';

type Kind = CommandBody['kind'];
type Weights<Key extends string> = Readonly<Partial<Record<Key, number>>>;

const ROOMS = ['#hall', '#den', '#nook'] as const;
/** A valid private key for Web Push. */
const PUSH_KEY = Buffer.alloc(32, 7).toString('base64url');
const MOVES = 110;

/** How often each kind of move occurs. `anyCommand` draws evenly from all kinds of commands. */
const MOVE_WEIGHTS = {
  write: 30,
  thread: 5,
  burst: 7,
  changeRights: 14,
  ownCommand: 8,
  anyCommand: 16,
  look: 6,
  connect: 5,
  background: 5,
};
const WRITES: Weights<Kind> = {
  ...{ send: 8, reply: 5, comment: 3, edit: 5, topic: 4, notice: 1, erase: 1 },
  ...{ file: 2, files: 1, answer: 1, react: 3, pin: 3 },
};
const BURSTS: Weights<Kind> = { send: 6, reply: 3, comment: 2, edit: 3, topic: 1, file: 1 };
/** The observer's commands that filter what it is sent, or that name a message which may be hidden. */
const OWN_COMMANDS: Weights<Kind> = {
  ...{ send: 3, reply: 4, comment: 1, edit: 1, erase: 1, react: 1, pin: 1, collect: 1 },
  ...{ unread: 2, read: 1, mute: 1, notify: 1, 'activity-read': 1 },
};
/** Queries that filter by content occur more often than the others. */
const FREQUENT_QUERIES: Weights<QueryKind> = {
  ...{ search: 12, history: 3, thread: 3, show: 3, activity: 2, threads: 1, chats: 1 },
  ...{ pins: 1, reactions: 1 },
};

export function generateRun(seed: number): Run {
  const dice = new Dice(seed);
  const settings = {
    storage: dice.pick('memory', 'history file', 'history file'),
    slabBytes: dice.pick(400, 1_500, 4_000),
    budgetSeed: dice.below(2 ** 31),
    // Edits from before version 4 have a cache of their own.
    firstRules: dice.oneIn(6) ? 3 : NEXT,
    variation: dice.pick('blank', 'blank', 'blank', 'loud', 'loud', 'redrawn'),
  } as const;
  return { ...settings, steps: new Script(settings, dice).write() };
}

/** Writes the steps of one run. */
class Script {
  readonly #dice: Dice;
  readonly #firstRules: number;
  readonly #chat: Twin;
  readonly #commands: AllCommands;
  readonly #queries: AllQueries;
  readonly #steps: Step[] = [];
  /** The sender and the kind of the command that is being drawn. */
  #sender: string = NODE;
  #kind: Kind = 'send';
  #isObserved = false;
  #files = 0;

  constructor(settings: Omit<Run, 'steps'>, dice: Dice) {
    this.#dice = dice;
    this.#firstRules = settings.firstRules;
    this.#chat = new Twin({ ...settings, storage: 'memory' });
    const chat = new Chat().withMachine(this.#chat.machine);
    this.#commands = new AllCommands(chat, dice, new Set(), {
      name: this.#name,
      room: this.#roomOfSender,
      message: this.#messageForSender,
      text: this.#text,
    });
    this.#queries = new AllQueries(this.#queryPools, dice);
  }

  write(): readonly Step[] {
    const dice = this.#dice;
    this.#command(NODE, { kind: 'clock', wallTimeMs: START_MS });
    for (const name of [...OTHERS, OBSERVER]) this.#createAccount(name);
    for (const room of ROOMS) this.#createRoom(room);
    const isUpgraded = this.#firstRules < NEXT;
    const hasSuccessor = dice.oneIn(4);
    const earlierMoves = isUpgraded || hasSuccessor || dice.oneIn(3) ? 15 + dice.below(30) : 0;
    for (let move = 0; move < earlierMoves; move += 1) this.#move();
    if (isUpgraded) this.#add({ kind: 'upgrade' });
    if (hasSuccessor) this.#operate({ kind: 'delete', name: OBSERVER });
    this.#observe();
    for (let move = earlierMoves; move < MOVES; move += 1) this.#move();
    this.#finish();
    return this.#steps;
  }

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

  #isIn(room: Readonly<Room>, name: string): boolean {
    return room.memberships.get(this.#accountOf(name))?.kind === 'member';
  }

  #other = (): string => this.#dice.pick(...OTHERS, OTHERS[0], OTHERS[1]);
  #name = (): string => (this.#dice.oneIn(4) ? OBSERVER : this.#other());
  #room = (): string => (this.#dice.oneIn(12) ? undefined : this.#dice.among(this.#rooms)?.name) ?? '#attic';

  #roomOfSender = (): string => {
    const own = this.#rooms.filter((room) => this.#isIn(room, this.#sender));
    return (this.#dice.oneIn(8) ? undefined : this.#dice.among(own)?.name) ?? this.#room();
  };

  /** An ID of any line, more often a recent one. */
  #message = (): number => {
    const last = this.#chat.lastId;
    return Math.max(1, last + 1 - this.#dice.below(this.#dice.oneIn(2) ? last + 1 : 30));
  };

  /** Usually a message that the sender may use. Replies prefer those of the observer, and other replies. */
  #messageForSender = (): number => {
    const dice = this.#dice;
    const sender = this.#accountOf(this.#sender);
    const exported = this.#chat.machine.exportViews();
    const views = this.#chat.machine.conversations()!;
    const needsOwn = this.#kind === 'edit' || this.#kind === 'erase';
    const prefersThread = !needsOwn && dice.oneIn(2);
    for (let left = dice.oneIn(this.#sender === OBSERVER ? 3 : 12) ? 0 : 40; left > 0; left -= 1) {
      const id = messageId(this.#message());
      const line = exported.text(id);
      if (line === null || (needsOwn && line.sender !== sender) || views.line(sender, id) === null) continue;
      if (!prefersThread || left < 10 || line.from === OBSERVER || line.about !== 0) return id;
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
    if (!dice.oneIn(12) || this.#kind === 'topic') return text.slice(0, this.#kind === 'topic' ? 99 : undefined);
    // An edit removes its message's file unless the text links to it, and twins must keep the same files.
    return withFile(text, drawFile(dice, this.#kind === 'edit' ? 0 : dice.below(this.#files + 1))).text;
  };

  get #queryPools() {
    return {
      name: this.#name,
      room: this.#room,
      message: this.#messageToRequest,
      word: () => this.#dice.pick(...WORDS, ...WORDS, `@${OBSERVER}`, '.jpg'),
      timeMs: () => this.#chat.wallTimeMs - STEP_MS * this.#dice.below(this.#steps.length),
    };
  }

  // ---- commands ----

  #draw(sender: string, kind: Kind): CommandBody {
    [this.#sender, this.#kind] = [sender, kind];
    return this.#commands.make(kind);
  }

  /** Adds a command, with a new upload for each of its files. */
  #command(by: string, drawn: CommandBody, isInBurst = false): void {
    if (this.#isObserved && locksOutObserver(drawn)) return;
    const body = mapPieces(withinModel(withKnownPassword(drawn)), (piece) =>
      piece.file === null ? piece : withFile(piece.text, drawFile(this.#dice, (this.#files += 1))),
    );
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
    const entry = dice.pick('invited', 'invited', 'open');
    this.#command(owner, { kind: 'found', room, entry, shows: dice.pick('joining', 'joining', 'all') });
    for (const name of [...OTHERS, OBSERVER]) {
      if (name === owner || dice.oneIn(name === OBSERVER ? 2 : 5)) continue;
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
    for (const client of ['device', 'plain', 'irc'] as const)
      if (!this.#dice.oneIn(3)) this.#add({ kind: 'connect', by: OBSERVER, client });
  }

  #move(): void {
    const dice = this.#dice;
    const move = dice.weighted(MOVE_WEIGHTS);
    switch (move) {
      case 'write':
        return this.#commandOfKind(this.#other(), dice.weighted(WRITES));
      case 'thread':
        return this.#thread();
      case 'burst':
        return this.#burst();
      case 'changeRights':
        return this.#changeRights();
      case 'ownCommand':
        return this.#commandOfKind(OBSERVER, dice.weighted(OWN_COMMANDS));
      case 'anyCommand':
        return this.#anyCommand();
      case 'look':
        return this.#look(12);
      case 'connect': {
        const by = dice.oneIn(4) ? this.#other() : OBSERVER;
        const client = dice.pick('device', 'device', 'plain', 'irc', 'irc with history');
        return this.#add(dice.oneIn(4) ? { kind: 'disconnect', by } : { kind: 'connect', by, client });
      }
      case 'background': {
        const kind = dice.weighted({ notifications: 6, email: 3, export: 1, idle: 3, snapshot: 1, pass: 1 });
        return this.#add(kind === 'pass' ? { kind, ms: dice.pick(3_600_000, 86_400_000) } : { kind });
      }
      default:
        return move satisfies never;
    }
  }

  /** Draws a command twice if it goes to a user, so that most go to rooms. */
  #drawWrite(sender: string, kind: Kind): CommandBody {
    const body = this.#draw(sender, kind);
    const isWeak = ('to' in body && !body.to.startsWith('#')) || ('topic' in body && body.topic === '');
    return isWeak ? this.#draw(sender, kind) : body;
  }

  #commandOfKind(sender: string, kind: Kind): void {
    this.#command(sender, this.#drawWrite(sender, kind));
  }

  #anyCommand(): void {
    const { kind, sender } = this.#dice.pick(...LOGGED_COMMANDS);
    if (sender === 'node') return this.#commandOfKind(NODE, kind);
    if (sender === 'account') return this.#commandOfKind(this.#name(), kind);
    return this.#commandOfKind(this.#dice.oneIn(2) ? ANONYMOUS : this.#other(), kind);
  }

  /** A message in a room, and then commands of several users that refer to it or to the newest message. */
  #thread(): void {
    const dice = this.#dice;
    const room = dice.among(this.#rooms);
    const members = [...OTHERS, OBSERVER, OBSERVER].filter((name) => room && this.#isIn(room, name));
    if (room === undefined || members.length === 0) return;
    const author = dice.pick(...members);
    this.#command(author, { ...this.#draw(author, 'send'), to: room.name } as CommandBody);
    const first = this.#chat.lastId;
    for (let left = 2 + dice.below(5); left > 0; left -= 1) {
      const kind = dice.weighted<Kind>({ reply: 4, comment: 2, react: 2, pin: 1, edit: 1 });
      const sender = kind === 'edit' ? author : dice.pick(...members);
      const message = kind === 'edit' || dice.oneIn(2) ? first : this.#chat.lastId;
      this.#command(sender, { ...this.#draw(sender, kind), message } as CommandBody);
    }
  }

  /** Repeats one command often enough to fill the steps of a query, with the same message or with others. */
  #burst(): void {
    const dice = this.#dice;
    const sender = dice.oneIn(8) ? OBSERVER : this.#other();
    const body = this.#drawWrite(sender, dice.weighted(BURSTS));
    const hasOneMessage = body.kind !== 'edit' && dice.oneIn(2);
    for (let left = 4 + dice.below(dice.pick(8, 24, 40)); left > 0; left -= 1) {
      const next = 'message' in body && !hasOneMessage ? { message: this.#messageForSender() } : {};
      this.#command(sender, { ...body, ...next } as CommandBody, left > 1);
    }
  }

  /** Changes what the observer may read. */
  #changeRights(): void {
    const dice = this.#dice;
    const target = dice.among(this.#rooms);
    if (target === undefined) return this.#createRoom(dice.pick(...ROOMS));
    const { name: room } = target;
    const owner = this.#chat.machine.exportViews().accountName(target.owner) ?? this.#other();
    const name = OBSERVER;
    const blocked = this.#chat.machine.conversations()!.blocked(this.#accountOf(name));
    const change = dice.weighted({
      ...(this.#isIn(target, name) ? { leave: 2, remove: 2, ban: 2 } : { join: 9, invite: 2, ban: 1 }),
      ...{ block: blocked.length < 2 ? 4 : 0, unblock: blocked.length, setting: 1 },
    });
    if (change === 'block') this.#command(name, { kind: 'block', name: this.#other() });
    if (change === 'unblock') this.#command(name, { kind: 'unblock', name: dice.pick(...blocked) });
    if (change === 'leave') this.#command(name, { kind: 'leave', room });
    if (change === 'remove') this.#command(owner, { kind: 'remove', room, name });
    if (change === 'ban') this.#command(owner, { kind: 'rank', room, name, rank: 'banned' });
    if (change === 'setting') this.#command(owner, { ...this.#draw(owner, 'room'), room } as CommandBody);
    if (change !== 'join' && change !== 'invite') return;
    if (target.memberships.get(this.#accountOf(name))?.kind === 'banned')
      this.#command(owner, { kind: 'rank', room, name, rank: 'none' });
    this.#command(owner, { kind: 'invite', room, name });
    if (change === 'join') this.#command(name, { kind: 'join', room });
  }

  // ---- requests ----

  /** Another user often sends the same request first, which fills the node's caches with their results. */
  #request(step: Extract<Step, { readonly kind: 'query' | 'views' | 'irc' }>): void {
    if (this.#dice.oneIn(3)) this.#add({ ...step, by: step.kind === 'irc' ? OTHERS[0] : this.#other() });
    this.#add(step);
  }

  #query(kind?: QueryKind): void {
    const as = this.#dice.weighted({ program: 10, person: 3, late: 8, anonymous: 1 });
    this.#request({ kind: 'query', by: OBSERVER, line: this.#queries.next(kind), as });
  }

  #look(count: number): void {
    const dice = this.#dice;
    const pools = this.#queryPools;
    if (dice.oneIn(2)) this.#add({ kind: 'idle' });
    for (let left = count; left > 0; left -= 1)
      this.#query(dice.oneIn(5) ? undefined : dice.weighted(FREQUENT_QUERIES));
    for (let left = count / 6; left > 0; left -= 1) {
      const [name, room] = [this.#other(), pools.room()];
      const [message, word, timeMs] = [pools.message(), pools.word(), pools.timeMs()];
      const conversation = dice.oneIn(5) ? name : room;
      const max = dice.pick(1, 3, 10, 100);
      this.#request({ kind: 'views', by: OBSERVER, name, room, conversation, message, word, timeMs, max });
    }
    if (dice.oneIn(2) && count < 20) return;
    for (let left = count / 3; left > 0; left -= 1)
      this.#request({ kind: 'irc', by: OBSERVER, line: drawIrcLine(dice, pools) });
  }

  /** Requests everything once more, when the chat has the most content. */
  #finish(): void {
    this.#add({ kind: 'notifications' });
    this.#add({ kind: 'idle' });
    for (const kind of this.#queries.kinds) this.#query(kind);
    this.#look(48);
    this.#add({ kind: 'export' });
    this.#add({ kind: 'email' });
    for (const client of ['device', 'irc'] as const) this.#add({ kind: 'connect', by: OBSERVER, client });
  }
}

/** Whether the command would end the observation, because the observer could not log in again. */
function locksOutObserver(body: CommandBody): boolean {
  if (body.kind === 'delete') return body.id === `${OBSERVER}123`;
  if (body.kind !== 'operate' || !('name' in body.command)) return false;
  return body.command.name === OBSERVER && ['ban', 'delete', 'reset'].includes(body.command.kind);
}

const withKnownPassword = (body: CommandBody): CommandBody =>
  'passwordHash' in body && body.passwordHash !== null ? { ...body, passwordHash: PASSWORD_HASH } : body;

/** Removes the options of imports that the reference model lacks. */
function withinModel(body: CommandBody): CommandBody {
  if (body.kind === 'sign-push') return { ...body, key: PUSH_KEY };
  if (body.kind === 'revoke-imported')
    return { ...body, archives: false, members: body.members.map((it) => ({ ...it, rank: 'none' })) };
  if (body.kind !== 'bring') return body;
  const { origin, beginning, lines, opening } = body;
  const name = `#${origin.slice(-2)}`;
  return {
    ...body,
    beginning:
      beginning.kind === 'pair' ? beginning : { kind: 'room', name, topic: beginning.topic, aside: '' },
    lines: lines.map((line) => ({ ...line, laterMs: 1, answersBeforeMs: 0, isPinned: false })),
    opening: opening && {
      ...opening,
      members: opening.members.map((it) => ({ ...it, rank: 'member' })),
      shows: 'all',
      topics: 'all',
    },
  };
}
