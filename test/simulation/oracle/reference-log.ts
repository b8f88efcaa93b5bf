import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { decodeCommand, decodeGenesis } from '../../../src/chat/command-codec.ts';
import type { CommandBody, ChatCommand } from '../../../src/chat/commands/index.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { CommittedCommand } from '../../../src/base/ordered-log.ts';
import type { Entry } from '../../../src/raft/core/entry.ts';
import { forEachCommand } from '../../../src/raft/driver/command-batch.ts';
import { ENDED, decodeIncarnation } from '../../../src/raft/driver/incarnation-payload.ts';
import { decodeMembers } from '../../../src/raft/driver/members-payload.ts';
import { decodeVersions } from '../../../src/raft/driver/versions.ts';
import { NEXT } from '../../support/next-rules.ts';
import { plainly } from '../../support/plain-command.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { ALL_FORMATS, byRulesOf, NEXT_RELEASE } from '../world/releases.ts';
import { NOTHING_BELOW_THE_FLOOR } from './floor-check.ts';
import { checkNothingIsLost, isSpaceRefusal } from './full-chat-checks.ts';
import { GuestChecks } from './guest-checks.ts';
import { ReferenceChat } from './reference-chat.ts';
import { ImportAndEmailChecks } from './import-and-email-checks.ts';
import { firstTextOf } from './reference-reply.ts';
import { loginOf } from './reference-sessions.ts';
import { sameResult } from './same-result.ts';
import { checkRoles } from './reference-administrators.ts';
import { AccountRecordChecks } from './account-record-checks.ts';
import { TimerChecks } from './timer-checks.ts';

/** One item that every replica must apply, in log order. */
export type Executed =
  | {
      readonly kind: 'command';
      readonly ordinal: number;
      readonly index: number;
      readonly node: string;
      readonly incarnation: number;
      readonly seq: number;
      readonly command: ChatCommand | null;
      readonly result: ChatResult;
      /** The state hash that every replica must have afterwards. */
      readonly hash: string;
    }
  | {
      readonly kind: 'incarnation';
      readonly ordinal: number;
      readonly index: number;
      readonly node: string;
      readonly incarnation: number;
      readonly hash: string;
    }
  /** A change of the version of the rules. */
  | {
      readonly kind: 'behaviour';
      readonly ordinal: number;
      readonly index: number;
      readonly version: number;
      readonly hash: string;
    };

interface RefNodeSession {
  incarnation: number;
  live: boolean;
  lastSeq: number;
}

/** The account names and the registration settings, from one position in the log on. */
export interface NamesFrom {
  readonly ordinal: number;
  readonly names: readonly string[];
  readonly registration: string;
  /** The usable invitations, with their expiry times. */
  readonly invitations: readonly { readonly key: string; readonly untilMs: number }[];
  /** Ban reasons, by account ID. */
  readonly bans: ReadonlyMap<string, string>;
  readonly hasGuests: boolean;
}

/**
 * Executes the committed log on two chats that must agree: the reference model, and a real state machine that
 * sees no faults and never loads a snapshot. It drops duplicate submissions independently, to catch a replica
 * that does not.
 */
export class ReferenceLog {
  readonly executed: Executed[] = [];
  /** Executed commands by node, incarnation and connection number. */
  readonly byConnection = new Map<string, Extract<Executed, { kind: 'command' }>[]>();
  /** Executed commands with remembered results, by client key and request number. */
  readonly byNumber = new Map<string, Extract<Executed, { kind: 'command' }>>();
  /** By client key, the highest floor of its successful `hello` commands, and the ordinal of the last. */
  readonly hellos = new Map<string, { readonly floor: number; readonly ordinal: number }>();
  /** How often each text was sent. */
  readonly sends = new Map<string, number>();
  /** How often an account with each name was created. */
  readonly creations = new Map<string, number>();
  readonly names: NamesFrom[] = [
    { ordinal: 0, names: [], registration: 'open', invitations: [], bans: new Map(), hasGuests: false },
  ];
  chat: ReferenceChat | null = null;
  behaviour = 1;
  spaceRefusals = 0;
  /** By pending ID, the webhooks that have stored a post with it. */
  readonly #postingHooks = new Map<string, readonly unknown[]>();
  readonly #sessions = new Map<string, RefNodeSession>();
  readonly importAndEmail: ImportAndEmailChecks;
  readonly accountRecords: AccountRecordChecks;
  readonly #timerChecks: TimerChecks;
  readonly guests = new GuestChecks();
  readonly #machine = new ChatMachine(NEXT_RELEASE);

  constructor(trueTimeMs: () => number) {
    this.importAndEmail = new ImportAndEmailChecks(this.#machine);
    this.accountRecords = new AccountRecordChecks(this.#machine);
    this.#timerChecks = new TimerChecks(this.#machine, trueTimeMs);
  }

  take(entry: Entry): void {
    switch (entry.kind) {
      case 'noop':
        return;
      case 'members': {
        if (this.chat !== null) return;
        const { genesis } = decodeMembers(entry.payload);
        const limits = decodeGenesis(genesis);
        if (limits === null) throw new Error('the genesis cannot be read');
        this.chat = new ReferenceChat(limits);
        this.#machine.genesis(genesis);
        return;
      }
      case 'incarnation':
        this.#takeIncarnation(entry);
        return;
      case 'commands':
        this.#takeCommands(entry);
        return;
      case 'version':
        this.#takeVersion(entry);
        return;
      default:
        entry.kind satisfies never;
    }
  }

  get ordinal(): number {
    return this.executed.length;
  }

  /** The number of items executed up to and including this entry. */
  ordinalAt(index: number): number {
    let low = 0;
    let high = this.executed.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.executed[middle]?.index ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #takeVersion(entry: Entry): void {
    const { behaviour } = decodeVersions(entry.payload);
    if (behaviour <= this.behaviour) return;
    this.behaviour = behaviour;
    this.chat?.upgradeTo(Math.min(behaviour, NEXT));
    this.#machine.behaviourChanged(behaviour);
    const { index } = entry;
    this.executed.push({
      kind: 'behaviour',
      ordinal: this.ordinal + 1,
      index,
      version: behaviour,
      hash: this.#machine.stateHash(),
    });
  }

  #takeIncarnation(entry: Entry): void {
    const { node, replaces, nonce } = decodeIncarnation(entry.payload);
    const session = this.#session(node);
    if (session.incarnation !== replaces) return;
    session.incarnation += 1;
    session.live = nonce !== ENDED;
    session.lastSeq = 0;
    this.chat?.endNode(node);
    const { incarnation } = session;
    const { index, clusterTimeMs } = entry;
    this.#machine.incarnationChanged({ index, node, incarnation, clusterTimeMs });
    this.executed.push({
      kind: 'incarnation',
      ordinal: this.ordinal + 1,
      index,
      node,
      incarnation,
      hash: this.#machine.stateHash(),
    });
  }

  #takeCommands(entry: Entry): void {
    const batch = ALL_FORMATS.decode(entry.payload);
    const session = this.#session(batch.node);
    const { node, incarnation, payload: bytes } = batch;
    const { index, clusterTimeMs } = entry;
    if (!session.live || session.incarnation !== incarnation || batch.firstSeq > session.lastSeq + 1) return;

    // Commands that an earlier copy of the batch has already applied are skipped.
    forEachCommand(batch, (seq, start, end) => {
      if (seq <= session.lastSeq) return;
      session.lastSeq = seq;
      const command = plainly(decodeCommand(bytes, start, end));
      const clientBefore = command === null ? undefined : this.#clientAt(node, command.connection);
      const result = this.#apply({ index, node, incarnation, clusterTimeMs, bytes, start, end }, command);
      const ordinal = this.ordinal + 1;
      const executed = {
        kind: 'command',
        ordinal,
        index,
        node,
        incarnation,
        seq,
        command,
        result,
        hash: this.#machine.stateHash(),
      } as const;
      this.executed.push(executed);
      if (command !== null) this.#note(executed, command, clientBefore);
    });
  }

  /** Applies a command to the machine and the model, and checks that their results agree. */
  #apply(committed: CommittedCommand, command: ChatCommand | null): ChatResult {
    const { index, node, clusterTimeMs } = committed;
    // A direct command is null here. It goes to the log without the chat's service, and decides nothing.
    if (command !== null && this.behaviour < FLOOR)
      throw new BrokenInvariant(
        NOTHING_BELOW_THE_FLOOR,
        `entry ${index}: ${JSON.stringify(command.body)} of ${node} is decided under version ${this.behaviour}`,
      );

    const state = this.chat?.state;
    const login = state ? loginOf(state, state.connections.get(`${node}/${command?.connection}`)) : null;
    const checkResult =
      command?.connection === 0 ? this.importAndEmail.before(command.body, this.ordinal + 1) : null;
    const { nextMessageId } = this.#machine;
    const machineResult = this.#machine.apply(committed);
    const model = this.chat?.state.conversations;
    if (model) model.omitsLines = model.refuses && this.#machine.nextMessageId === nextMessageId;
    if (isSpaceRefusal(machineResult)) this.spaceRefusals += 1;

    const timers = this.chat?.state.timers;
    if (timers && command?.body.kind === 'fire')
      this.#timerChecks.checkFire(timers, command.body, this.#machine.nextMessageId - nextMessageId);

    const expected = this.#applyToModel(node, command, clusterTimeMs, machineResult);
    checkResult?.(machineResult);
    if (state && command !== null) {
      this.importAndEmail.afterCommand(state);
      this.accountRecords.after(command.body, machineResult);
      this.guests.afterCommand(state, this.ordinal + 1, login, expected);
    }
    if (command?.body.kind === 'operate' && this.chat !== null) checkRoles(this.chat.state, this.#machine);
    if (!sameResult(expected, machineResult))
      throw new BrokenInvariant(
        'Results Equal The Reference Model',
        `entry ${index}: ${JSON.stringify(command?.body)} of ${node} came to ${JSON.stringify(machineResult)}, and the model says ${JSON.stringify(expected)}`,
      );
    if (model?.refuses === true) checkNothingIsLost(model, this.#machine);
    if (timers && command !== null && 'timing' in command.body) this.#timerChecks.checkLists(timers);
    return expected;
  }

  #applyToModel(
    node: string,
    command: ChatCommand | null,
    atMs: number,
    machineResult: ChatResult,
  ): ChatResult {
    if (command === null || this.chat === null) return { kind: 'unreadable' };
    const body = byRulesOf(this.behaviour, command.body);
    return this.chat.apply(node, { ...command, body }, atMs, machineResult);
  }

  /** Indexes an executed command for the oracles. `client` is the key of its connection's client, if any. */
  #note(
    executed: Extract<Executed, { kind: 'command' }>,
    { connection, request, body }: ChatCommand,
    client: string | undefined,
  ): void {
    const { node, incarnation, result, ordinal } = executed;
    const key = `${node}/${incarnation}/${connection}`;
    const there = this.byConnection.get(key);
    if (there === undefined) this.byConnection.set(key, [executed]);
    else there.push(executed);

    if ((body.kind === 'hello' || body.kind === 'hello-device') && result.kind === 'hello') {
      const floor = Math.max(body.floor, this.hellos.get(body.client)?.floor ?? 0);
      this.hellos.set(body.client, { floor, ordinal });
    }

    const isNew = request === null || this.#isFirst(client, request.number, result);
    if (request !== null && client !== undefined && isNew)
      this.byNumber.set(`${client}#${request.number}`, executed);
    if (!isNew) return;

    const isSent = result.kind === 'sent' || (result.kind === 'done' && SENDING_RESULTS.has(result.action));
    const text = isSent ? firstTextOf(body) : undefined;
    if (text !== undefined && !this.#isRetryThroughAnotherHook(body)) count(this.sends, text);
    if (result.kind === 'created') count(this.creations, result.name);

    const names = this.chat?.state.names ?? [];
    // Names also change when a webhook's bot is created, or deleted with its room.
    const namesChanged = names.join() !== this.names.at(-1)?.names.join();
    if (
      namesChanged ||
      result.kind === 'deleted' ||
      result.kind === 'ordered' ||
      body.kind === 'invitation' ||
      body.kind === 'administer'
    )
      this.names.push({ ordinal, names, ...accessState(this.#machine, names) });
  }

  /**
   * A pending ID belongs to one webhook. If its code has passed to another one, a retry is that webhook's
   * first post with the ID, and no duplicate.
   */
  #isRetryThroughAnotherHook(body: CommandBody): boolean {
    if (body.kind !== 'post' || body.pendingId === undefined) return false;

    const hook = this.chat?.state.conversations?.hooks.hooks.find(({ key }) => key === body.key);
    const earlier = this.#postingHooks.get(body.pendingId) ?? [];
    this.#postingHooks.set(body.pendingId, [...earlier, hook]);
    return earlier.length > 0 && !earlier.includes(hook);
  }

  #clientAt(node: string, connection: number): string | undefined {
    return this.chat?.state.connections.get(`${node}/${connection}`)?.client ?? undefined;
  }

  /** Whether this is the first result of the request that the cluster remembers for retries. */
  #isFirst(client: string | undefined, number: number, result: ChatResult): boolean {
    if (client === undefined || this.byNumber.has(`${client}#${number}`)) return false;
    const notRemembered: readonly ChatResult['kind'][] = [
      'check-again',
      'below-floor',
      'conflict',
      'too-many-outstanding',
      'replaced',
      'expired',
      'not-a-client',
      'unreadable',
    ];
    return !notRemembered.includes(result.kind);
  }

  #session(node: string): RefNodeSession {
    const known = this.#sessions.get(node);
    if (known !== undefined) return known;
    const made = { incarnation: 0, live: false, lastSeq: 0 };
    this.#sessions.set(node, made);
    return made;
  }
}

/** The state by which a node refuses registrations and logins locally. */
function accessState(machine: ChatMachine, names: readonly string[]): Omit<NamesFrom, 'ordinal' | 'names'> {
  const people = machine.people();
  const bans = names.flatMap((name) => {
    const ban = people.byName(name)?.ban ?? null;
    return ban === null ? [] : [[`${name}123`, ban] as const];
  });
  return {
    registration: people.registration,
    invitations: people.invitations,
    bans: new Map(bans),
    hasGuests: machine.conversations().hasGuests,
  };
}

/** The result words of commands that send a text. */
const SENDING_RESULTS: ReadonlySet<string> = new Set(['said', 'replied', 'noticed']);

function count(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
