/*
 * The cluster that the page talks to, and everybody else who uses it. The pipe service and the chat are real.
 * The page connects to node n1. Other users and operators have a node of their own, whose commands go
 * straight to the chat.
 */

import { LOGGED_COMMANDS, type CommandBody } from '../../../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../../../src/chat/ids.ts';
import { nodeId } from '../../../../src/base/ordered-log.ts';
import { budgets } from '../../../../src/chat/state/budgets.ts';
import type { ConversationViews } from '../../../../src/chat/views/conversation-views.ts';
import type { FileService } from '../../../../src/transport/pipe/files.ts';
import { Chat, checkedLogin, create, logout, type TestConnection } from '../../../chat/harness.ts';
import { NEXT_RULES } from '../../../support/next-rules.ts';
import { withTicket } from '../../../support/with-ticket.ts';
import { PipeHarness } from '../../../transport/pipe/pipe-harness.ts';

/** The wall-clock time at cluster time 0. `AllCommands` assumes the same. */
export const START_MS = 1.7e12;

const OTHER_NODE = nodeId('n3');
const OPERATOR: TestConnection = { node: OTHER_NODE, number: 0 };

/** A short absence is enough for a gap, and a short stall fills a connection's buffer. */
const PIPE_OPTIONS = {
  commandsPerSecond: 1e6,
  commandBurst: 1e6,
  maxLinesBehind: 30,
  outputBytesPerConnection: 2_000,
};
/** Each comparison logs one more device in. */
const CHAT_LIMITS = { clientsPerAccount: 16 };
const UPLOAD = { name: 'a.zip', type: 'application/zip', bytes: 1, checksum: '', width: null, height: null };

/** Pinned lines can keep history above its limit indefinitely. */
const MAX_UPKEEP_ROUNDS = 50;

const NODE_KINDS: ReadonlySet<string> = new Set(
  LOGGED_COMMANDS.flatMap(({ kind, sender }) => (sender === 'node' ? kind : [])),
);

export class Cluster {
  readonly pipe: PipeHarness;
  readonly chat: Chat;
  /** The connection of each user who has sent a command, by name. */
  readonly #connections = new Map<string, TestConnection>();

  constructor(rules = NEXT_RULES, limits = CHAT_LIMITS) {
    const files: FileService = {
      site: 'https://chat.example',
      makeKey: () => 'key',
      issueUploadTicket: (_account, _bytes, done) => done({ ticket: 'ticket' }),
      ensureReplicated: (id, account, done) => {
        const clusterMs = this.chat.machine.files().ticketClusterMs;
        queueMicrotask(() => done({ ...UPLOAD, id, account, clusterMs }));
      },
    };
    this.pipe = new PipeHarness(PIPE_OPTIONS, limits, rules, undefined, [], { files });
    this.chat = new Chat().withMachine(this.pipe.cluster.machine);

    // The page needs only one node, and a second one would cost as much time again.
    this.pipe.nodes.pop()?.log.detach();
    this.chat.restart(OTHER_NODE);
    Object.assign(this.pipe.n1.service.context.clock, { wallTimeMs: () => START_MS + this.chat.nowMs });
    this.apply('', { kind: 'clock', wallTimeMs: START_MS + this.chat.nowMs });
  }

  get views(): ConversationViews {
    return this.chat.machine.conversations();
  }

  accountOf(name: string): AccountIndex | undefined {
    return this.chat.machine.credentialById(`${name}123`)?.account;
  }

  /**
   * Applies a command of this user, or of a node if only nodes send its kind. The page's node learns of it at
   * the next `endBatch`. Returns whether it changed the state.
   */
  apply(name: string, body: CommandBody): boolean {
    const { machine } = this.chat;
    const connection = NODE_KINDS.has(body.kind) ? OPERATOR : this.#connectionOf(name);

    const hashBefore = machine.stateHash();
    const result = this.chat.do(connection, withTicket(machine, connection, body));
    this.pipe.cluster.timeMs = this.chat.nowMs;
    return result.kind !== 'refused' && machine.stateHash() !== hashBefore;
  }

  /** Tells the page's node that a batch of commands was applied. */
  endBatch(): void {
    this.pipe.n1.service.caughtUp(this.pipe.cluster.index);
  }

  /**
   * Lets the page's node begin its work, but stop in the middle of a query, as it does for the disk. The next
   * lines and notices then overtake the reply.
   */
  workBriefly(): void {
    const { turn } = budgets;
    budgets.turn = 1;
    this.pipe.n1.log.run();
    this.pipe.n1.turn();
    budgets.turn = turn;
  }

  /** Makes the page's node skip the commands since the last batch, and load a snapshot instead. */
  loadSnapshot(): void {
    this.pipe.n1.log.runUnseen();
  }

  /** Does the work that a leader does unasked, until none is left. Returns whether there was any. */
  finishUpkeep(): boolean {
    const hashBefore = this.chat.machine.stateHash();
    for (let round = 0; round < MAX_UPKEEP_ROUNDS; round += 1) {
      const { hasDepartures, needsTrimming } = this.views;
      if (!hasDepartures && !needsTrimming) break;
      if (!this.apply('', { kind: hasDepartures ? 'depart' : 'trim' })) break;
    }
    this.endBatch();
    return this.chat.machine.stateHash() !== hashBefore;
  }

  /** Returns the user's connection. If that has lost its login, the user logs in or signs up on a new one. */
  #connectionOf(name: string): TestConnection {
    const known = this.#connections.get(name);
    const view = known && this.chat.view(known);
    if (known !== undefined && view?.account?.name === name && view.client === 'none') return known;
    if (known !== undefined) this.chat.do(known, logout);

    const connection = this.chat.connect(OTHER_NODE);
    this.#connections.set(name, connection);
    const isNew = this.accountOf(name) === undefined;
    this.chat.do(connection, isNew ? create(name) : checkedLogin(this.chat, `${name}123`, true));
    return connection;
  }
}
