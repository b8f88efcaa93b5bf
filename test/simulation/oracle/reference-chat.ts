import type { ConversationLimits } from '../../../src/chat/state/conversation.ts';
import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult, Mail } from '../../../src/chat/state/result.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import { mailOf } from '../../chat/mail-of.ts';
import { isKnown, isOfNode, isReadBy, type OfNode } from './known-commands.ts';
import { bring, bringPeople, revokeImported, unbring } from './reference-bring.ts';
import { arrive, deliver, devicesOf, forget, pushMailbox, receive } from './reference-mail.ts';
import { changePassword, judge, operate, ReferencePeople, setPassword, unsay } from './reference-people.ts';
import { changeApps, letIn, rest } from './reference-logins.ts';
import { executeMargins } from './reference-margins.ts';
import { noteReaders } from './reference-reading.ts';
import { discreetly, executeRanks } from './reference-ranks.ts';
import { depart, endPairs, executeTalk, isFull, leaveAllRooms } from './reference-rooms.ts';
import {
  clientOf,
  connectionAt,
  endConnection,
  endSession,
  leave,
  logIn,
  loginOf,
  makeRoom,
  newClient,
} from './reference-sessions.ts';
import { ReferenceState, type RefAccount, type RefClient, type RefConnection } from './reference-state.ts';
import { ReferenceTalk } from './reference-talk.ts';
import { say, takeOwn } from './reference-tell.ts';

/** What only somebody who is logged in can do. */
type OfAccount =
  | Parameters<typeof changePassword>[3]
  | Parameters<typeof executeRanks>[3]
  | Parameters<typeof executeMargins>[3]
  | Parameters<typeof executeTalk>[3]
  | Extract<CommandBody, { readonly kind: 'hook' | 'unhook' | 'app' | 'unapp' }>;

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** What nobody asks for does no work for history. */
const BY_ITSELF: ReadonlySet<string> = new Set(['logout', 'delivered', 'hello', 'hello-device']);

/**
 * What becomes of messages: who is sent which, in what order, and who may read them, as docs/protocol.md tells it and as simply as it can
 * be said. Slow, and with nothing in common with the real state machine but the commands and the words for results. Of everything else it
 * takes the word of a machine that has applied the same command.
 */
export class ReferenceChat {
  readonly state: ReferenceState;
  /** What the machine says that the present command comes to. */
  #said: ChatResult = { kind: 'noted' };

  constructor(limits: ChatLimits) {
    this.state = new ReferenceState(limits);
  }

  /** A node's process begins or ends: its connections are over, in the order of their numbers. */
  endNode(node: string): void {
    const theirs = [...this.state.connections.values()].filter((it) => it.node === node);
    for (const connection of theirs.sort((a, b) => a.number - b.number))
      endConnection(this.state, connection);
    this.state.talk?.nodeEnded(node);
  }

  /** Version 2 of the rules: what is said from now on belongs to conversations. */
  beginTalk(limits: ConversationLimits): void {
    this.state.talk = new ReferenceTalk(this.state, limits);
  }

  /** Version 3: how much room each may take, and what operators order. */
  beginPeople(): void {
    const { state } = this;
    if (state.talk !== null) state.people = new ReferencePeople(state, state.talk);
  }

  /** Version 4: replies, notices, files, pins, ranks and webhooks. */
  beginMargins(): void {
    const { state } = this;
    if (state.talk === null) return;
    state.talk.hasMargins = true;
  }

  /** Version 6: deleted accounts leave their rooms in steps. */
  beginDepartures(): void {
    const { talk } = this.state;
    if (talk !== null) talk.departing ??= new Map();
  }

  /** Version 5: who writes in a room. */
  beginOrder(): void {
    const { talk } = this.state;
    if (talk !== null) talk.hasOrder = true;
  }

  /** `atMs`: by cluster time. `said`: what the command came to in a machine that had applied everything before it, too. */
  apply(node: string, command: ChatCommand, atMs: number, said: ChatResult): ChatResult {
    const { talk } = this.state;
    const { connection, body } = command;
    this.#said = said;
    if (talk !== null) talk.atMs = atMs;
    if (isKnown(body)) {
      if (!isReadBy(this.#version, body)) return { kind: 'unreadable' };
    } else if (connection === 0 || said.kind === 'unreadable') return said;
    if (talk === null) return this.#take(node, command);
    if (body.kind === 'clock' || body.kind === 'trim' || body.kind === 'configure')
      return takeOwn(talk, node, connection, body);
    if (isOfNode(body) && connection !== 0) return { kind: 'unreadable' };
    const doesWork = !BY_ITSELF.has(body.kind) && talk.hasTooMuch;
    const before = this.state.messages.length;
    const result = isOfNode(body) ? this.#takeOfNode(talk, body) : this.#take(node, command);
    for (let id = before + 1; id <= this.state.messages.length; id += 1) noteReaders(this.state, talk, id);
    // What is refused does no work for others, if a node gave it.
    if (doesWork && (!isOfNode(body) || result.kind === 'done')) talk.trim();
    return result;
  }

  #takeOfNode(talk: ReferenceTalk, body: OfNode): ChatResult {
    const { state } = this;
    const said = this.#said;
    switch (body.kind) {
      case 'operate':
        return operate(state, talk, body, said);
      case 'unsay':
        return unsay(state, talk, body);
      case 'post':
        return talk.hooks.post(body, said);
      case 'limit-chat':
        return this.#limit(body);
      case 'bring':
        return bring(state, talk, body, said);
      case 'bring-people':
        return bringPeople(state, body);
      case 'revoke-imported':
        return revokeImported(state, talk, body, said);
      case 'unbring':
        return unbring(talk, body);
      case 'depart':
        return depart(talk);
      case 'rest':
        return rest(state, said);
      default:
        return body satisfies never;
    }
  }

  /** Whether it can be done is for the machine to say. */
  #limit({ memoryMB, storedMessages, accounts, mailboxMessages }: Of<'limit-chat'>): ChatResult {
    const { limits } = this.state;
    if (this.#said.kind === 'noted')
      this.state.limits = {
        ...limits,
        stateBytes: memoryMB === null ? limits.stateBytes : memoryMB * 2 ** 20,
        storedMessages: storedMessages ?? limits.storedMessages,
        accounts: accounts ?? limits.accounts,
        mailboxMessages: mailboxMessages ?? limits.mailboxMessages,
      };
    return this.#said;
  }

  /** Of the rules. */
  get #version(): number {
    const { talk, people } = this.state;
    if (talk === null) return 1;
    if (people === null) return 2;
    if (talk.departing !== null) return 6;
    return talk.hasOrder ? 5 : talk.hasMargins ? 4 : 3;
  }

  #take(node: string, { connection: number, request, body }: ChatCommand): ChatResult {
    const { state } = this;
    const connection = state.connections.get(`${node}/${number}`);
    switch (body.kind) {
      case 'logout':
        if (connection !== undefined) endConnection(state, connection);
        return { kind: 'logged-out' };
      case 'delivered':
        if (connection !== undefined) {
          const isClient = clientOf(state, connection) !== undefined;
          arrive(state, connection, (it) => it.ordinal <= body.upTo && (!isClient || it.by === 'collect'));
        }
        return { kind: 'noted' };
      case 'hello':
      case 'hello-device':
        return this.#hello(node, number, body.client, body.floor, body.kind);
      default:
        break;
    }
    switch (connection?.standing) {
      case 'replaced':
        return { kind: 'replaced' };
      case 'forgotten':
      case 'expired':
        return { kind: 'expired' };
      default:
        break;
    }
    const client = clientOf(state, connection);
    if (client === undefined)
      return request === null ? this.#execute(node, number, body, null) : { kind: 'not-a-client' };
    if (request === null) return { kind: 'unreadable' };
    if (request.number < client.floor) return { kind: 'below-floor', floor: client.floor };
    const before = client.results.get(request.number);
    if (before !== undefined)
      return before.fingerprint === request.fingerprint
        ? this.#asItReads(before.result as ChatResult, client.held.get(request.number)?.messages ?? [])
        : { kind: 'conflict' };
    const limit = state.limits.outstandingPerClient;
    if (request.number >= client.floor + limit) return { kind: 'too-many-outstanding', limit };
    const result = this.#execute(node, number, body, request.number);
    if (result.kind !== 'check-again')
      client.results.set(request.number, { fingerprint: request.fingerprint, result });
    return result;
  }

  /** What is held under a number may have been edited since it was collected, and is gone if its account is. */
  #asItReads(result: ChatResult, held: readonly number[]): ChatResult {
    return result.kind === 'collected' ? { ...result, messages: this.#mail(held) } : result;
  }

  #mail(ids: readonly number[]): Mail {
    const messages = ids.map((id) => {
      const { account: _, ...shown } = this.state.messages[id - 1]!;
      return shown;
    });
    return mailOf(...messages);
  }

  #hello(node: string, number: number, key: string, floor: number, as: 'hello' | 'hello-device'): ChatResult {
    const { state } = this;
    const there = state.clients.get(key);
    if (there?.isExpired === false && (there.received === null) === (as === 'hello-device'))
      return { kind: 'refused', why: 'other-kind-of-client', subject: '', limit: 0 };
    const known = state.connections.get(`${node}/${number}`);
    if (known?.standing === 'replaced') return { kind: 'replaced' };
    if (known?.standing === 'client' && known.client !== key) return { kind: 'conflict' };
    if (clientOf(state, known) === undefined) {
      const login = loginOf(state, known);
      if (login !== null) endSession(state, login);
    }
    const connection = connectionAt(state, node, number);
    let client = state.clients.get(key);
    if (client === undefined ? floor > 1 : client.isExpired) {
      connection.standing = 'expired';
      return { kind: 'expired' };
    }
    if (client === undefined) {
      makeRoom(state, (it) => it.boundTo === null, state.limits.clientsWithoutAccount);
      client = { ...newClient(key), received: as === 'hello-device' ? 0 : null };
      state.clients.set(key, client);
    }
    this.#raiseFloor(client, floor);
    this.#move(client, connection);
    return { kind: 'hello' };
  }

  #raiseFloor(client: RefClient, floor: number): void {
    if (floor <= client.floor) return;
    client.floor = floor;
    for (const number of client.results.keys()) if (number < floor) client.results.delete(number);
    for (const [number, { account, messages }] of client.held) {
      if (number >= floor) continue;
      client.held.delete(number);
      for (const message of messages) forget(this.state, account, message);
    }
  }

  #move(client: RefClient, to: RefConnection): void {
    const { state } = this;
    state.uses += 1;
    client.lastUse = state.uses;
    if (client.connection === to.key) return;
    const from = client.connection;
    client.connection = null;
    leave(state, from, 'replaced');
    to.standing = 'client';
    to.client = client.key;
    client.connection = to.key;
    if (client.account !== null && client.received === null)
      pushMailbox(state, client.account, to.key, 'push');
  }

  #execute(node: string, number: number, body: CommandBody, request: number | null): ChatResult {
    const { talk, connections } = this.state;
    const login = loginOf(this.state, connections.get(`${node}/${number}`));
    const result = this.#carryOut(node, number, body, request);
    return talk?.hasMargins === true ? discreetly(talk, login, body, result) : result;
  }

  /** Why the machine lets nobody in, or does not do what an operator forbids; null if it does. */
  get #refusal(): ChatResult | null {
    return this.#said.kind === 'refused' ? this.#said : null;
  }

  #carryOut(node: string, number: number, body: CommandBody, request: number | null): ChatResult {
    const { state } = this;
    if (!isKnown(body)) return this.#said;
    if (isOfNode(body)) throw new Error(`nobody on a connection can ${body.kind}`);
    const here = state.connections.get(`${node}/${number}`);
    switch (body.kind) {
      case 'create':
      case 'register':
        return this.#refusal ?? this.#create(connectionAt(state, node, number), body.name, body.passwordHash);
      case 'login': {
        const account = state.accountWithId(body.id);
        if (account === undefined) return { kind: 'not-recognized', id: body.id };
        const verdict = judge(account, body.proof);
        if (verdict === 'not-checked') return { kind: 'check-again' };
        if (verdict === 'refused') return { kind: 'not-recognized', id: body.id };
        return this.#refusal ?? this.#logIn(node, number, account);
      }
      case 'choose-password':
      case 'enter': {
        const account = state.accountWithId(body.id);
        if (account === undefined || this.#said.kind !== 'logged-in') return this.#said;
        if (body.kind === 'choose-password') {
          if (judge(account, body.proof) !== 'proven') return { kind: 'check-again' };
          setPassword(account, body.passwordHash);
        }
        return this.#logIn(node, number, account);
      }
      case 'log-in-app':
      case 'vouch':
      case 'renew-password':
        return letIn(state, connectionAt(state, node, number), body, this.#said);
      case 'send':
        return state.talk === null
          ? this.#send(here, body.to, plainText(body.text), body.wallTimeMs)
          : say(state, state.talk, node, loginOf(state, here), body);
      case 'collect':
        return this.#collect(node, number, body.id, request);
      case 'delete':
        return this.#delete(here, body.id);
      case 'acknowledge': {
        const client = clientOf(state, here);
        if (here === undefined || client === undefined) return { kind: 'not-a-client' };
        if (client.account === null) return { kind: 'not-logged-in' };
        if (client.received !== null) {
          receive(state, client, Math.min(body.message, state.messages.length));
          return { kind: 'acknowledged' };
        }
        const upTo = here.flight.find((it) => it.by === 'push' && it.message === body.message)?.ordinal ?? 0;
        arrive(state, here, (it) => it.by === 'push' && it.ordinal <= upTo);
        return { kind: 'acknowledged' };
      }
      case 'logout':
      case 'delivered':
      case 'hello':
      case 'hello-device':
      case 'clock':
      case 'trim':
      case 'configure':
      // A door of a node logs in with it, and the simulated clients have none.
      case 'attach':
        throw new Error(`the model cannot execute ${body.kind}`);
      default: {
        const login = loginOf(state, here);
        const by = login === null ? undefined : state.accounts.get(login);
        if (by === undefined || state.talk === null) return { kind: 'not-logged-in' };
        return this.#ofAccount(state.talk, here, by, body);
      }
    }
  }

  #ofAccount(
    talk: ReferenceTalk,
    here: RefConnection | undefined,
    by: RefAccount,
    body: OfAccount,
  ): ChatResult {
    const { state } = this;
    const said = this.#said;
    switch (body.kind) {
      case 'change-password':
        return changePassword(state, here, by, body, said);
      case 'room':
      case 'welcome':
      case 'talk':
        return isFull(state, talk) ?? executeRanks(state, talk, by, body, said);
      case 'rank':
        return executeRanks(state, talk, by, body, said);
      case 'app':
      case 'unapp':
        return changeApps(state, by, body, said);
      case 'hook':
      case 'unhook':
        return talk.hooks.change(by.name, body, said);
      case 'reply':
      case 'comment':
      case 'notice':
      case 'file':
      case 'files':
      case 'pin':
      case 'unpin':
      case 'unread':
      case 'answer':
        return executeMargins(state, talk, by, body, said);
      default:
        return executeTalk(state, talk, by, body);
    }
  }

  #create(at: RefConnection, name: string, passwordHash: string | null): ChatResult {
    const { state } = this;
    const refusal = state.noAccount(name);
    if (refusal !== null) return refusal;
    const { index } = state.addAccount(name, passwordHash);
    logIn(state, at, index);
    return { kind: 'created', name };
  }

  #logIn(node: string, number: number, { index, name }: RefAccount): ChatResult {
    logIn(this.state, connectionAt(this.state, node, number), index);
    return { kind: 'logged-in', name };
  }

  #send(from: RefConnection | undefined, to: string, text: string, wallTimeMs: number): ChatResult {
    const { state } = this;
    const login = loginOf(state, from);
    const sender = login === null ? undefined : state.accounts.get(login);
    if (sender === undefined) return { kind: 'not-logged-in' };
    const recipient = state.accountCalled(to);
    if (recipient === undefined) return { kind: 'no-recipient', to };
    const limit = state.limits.mailboxMessages;
    if (recipient.mailbox.length + recipient.outstanding >= limit)
      return { kind: 'mailbox-full', recipient: recipient.name, limit };
    if (state.stored.size >= state.limits.storedMessages)
      return { kind: 'full', what: 'messages', limit: state.limits.storedMessages };
    const id = (state.messages.length + 1) as MessageId;
    state.messages.push({ id, from: sender.name, wallTimeMs, text, account: recipient.index });
    state.stored.add(id);
    const isPushed = deliver(state, recipient, id);
    return {
      kind: 'sent',
      id,
      sender: sender.name,
      recipient: recipient.name,
      wallTimeMs,
      state: isPushed ? 'pushed' : 'kept',
    };
  }

  #collect(node: string, number: number, id: string, request: number | null): ChatResult {
    const { state } = this;
    const here = state.connections.get(`${node}/${number}`);
    const account = state.accountWithId(id);
    if (account === undefined) return { kind: 'no-account', id };
    if (this.#refusal !== null) return this.#refusal;
    if (account.passwordHash !== null && loginOf(state, here) !== account.index)
      return { kind: 'login-first' };
    if (account.mailbox.length === 0) return { kind: 'nothing-kept' };
    const messages = this.#mail(account.mailbox);
    const collected = { kind: 'collected', id: `${account.name}123`, messages } as const;
    const client = clientOf(state, here);
    if (client !== undefined && request !== null) {
      client.held.set(request, { account: account.index, messages: account.mailbox });
      account.outstanding += account.mailbox.length;
      account.mailbox = [];
      return { ...collected, upTo: 0 };
    }
    const connection = connectionAt(state, node, number);
    pushMailbox(state, account.index, connection.key, 'collect');
    return { ...collected, upTo: connection.lastOrdinal };
  }

  #delete(here: RefConnection | undefined, id: string): ChatResult {
    const { state } = this;
    const account = state.accountWithId(id);
    if (account === undefined) return { kind: 'no-account', id };
    if (this.#refusal !== null) return this.#refusal;
    if (account.passwordHash !== null && loginOf(state, here) !== account.index)
      return { kind: 'login-first' };
    const isClient = clientOf(state, here) !== undefined;
    const read = here?.flight.filter(
      (it) => it.account === account.index && (it.by === 'collect' || !isClient),
    );
    if (account.mailbox.length > 0 || account.outstanding > (read?.length ?? 0))
      return { kind: 'mailbox-not-empty' };
    if (state.talk !== null) leaveAllRooms(state.talk, account);
    if (here !== undefined) arrive(state, here, (it) => it.account === account.index);
    endSession(state, account.index);
    for (const device of devicesOf(state, account.index)) device.account = null;
    state.removeAccount(account.index);
    if (state.talk !== null) endPairs(state, state.talk);
    return { kind: 'deleted' };
  }
}
