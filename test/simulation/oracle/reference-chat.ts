import { DEFAULT_CONVERSATION_LIMITS } from '../../../src/chat/state/conversation.ts';
import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import type { ChatCommand, CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult, Mail } from '../../../src/chat/state/result.ts';
import { mailOf } from '../../chat/mail-of.ts';
import { isSpaceRefusal } from './full-chat-checks.ts';
import { ReferenceAlarms } from './reference-alarms.ts';
import { isKnown, isNodeCommand, isSupportedBy, type NodeCommandBody, versionOf } from './known-commands.ts';
import { applySeen } from './reference-crossing.ts';
import { isOnlyForMembers } from './reference-guests.ts';
import { hello } from './reference-hello.ts';
import { importLines, importPeople, revokeImported, undoImport } from './reference-import.ts';
import { arrive, devicesOf, pushMailbox, receive } from './reference-mailboxes.ts';
import {
  changePassword,
  checkProof,
  applyOperatorCommand,
  ReferenceQuotas,
  setPassword,
  deleteBefore,
  purgeMessages,
} from './reference-accounts.ts';
import { administratorRefusal, passwordRefusal } from './reference-administrators.ts';
import { FAILURES, MAX_KEPT_RESULTS, ReferenceCleanup } from './reference-cleanup.ts';
import {
  changeApps,
  logInWithoutPassword,
  expireSsoLogins,
  signOut,
  voidLinksIfAddressChanged,
} from './reference-logins.ts';
import { executeMessageCommand } from './reference-message-commands.ts';
import { noteReaders } from './reference-reading.ts';
import { hidePrivateRoom, executeRanks } from './reference-ranks.ts';
import { executeRoomCommand } from './reference-room-commands.ts';
import {
  admitIfGuest,
  depart,
  endLapsedGuestInvitations,
  endPairs,
  refused,
  storeFullRefusal,
  leaveAllRooms,
  voidInvitations,
} from './reference-rooms.ts';
import { clientOf, connectionAt, endConnection, endSession, logIn, loginOf } from './reference-sessions.ts';
import { ReferenceState, type RefAccount, type RefConnection } from './reference-state.ts';
import { ReferenceConversations } from './reference-conversations.ts';
import { sendInVersion1, sendMessage, applyHousekeeping } from './reference-send.ts';
import { ReferenceTimers, STALE_FIRE, type TimerCommand } from './reference-timers.ts';

/** Commands that require a login. */
type AccountCommand =
  | TimerCommand
  | Parameters<typeof changePassword>[3]
  | Parameters<typeof executeRanks>[3]
  | Parameters<typeof executeMessageCommand>[3]
  | Parameters<typeof executeRoomCommand>[3]
  | Extract<CommandBody, { readonly kind: 'hook' | 'unhook' | 'app' | 'unapp' | 'administer' }>;

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;

/** Commands that no user requests. They do not trigger history trimming. */
const AUTOMATIC_COMMANDS: ReadonlySet<string> = new Set(['logout', 'delivered', 'hello', 'hello-device']);

/**
 * The reference model of the chat: who is sent which messages, in what order, and who may read them. It
 * implements docs/reference/protocol.md as simply as possible, and shares only the command and result types
 * with the real state machine. For everything else, it takes the result of a real machine that applied the
 * same command.
 *
 * The simulator uses it only from the floor on. It also decides commands under older versions, for the tests
 * in `test/chat` that replay random old logs, and then check what users see of that data.
 */
export class ReferenceChat {
  readonly state: ReferenceState;
  readonly #alarms: ReferenceAlarms;
  /** The real machine's result for the current command. */
  #machineResult: ChatResult = { kind: 'noted' };

  constructor(limits: ChatLimits) {
    this.state = new ReferenceState(limits);
    this.#alarms = new ReferenceAlarms(this.state);
  }

  /** A node's process starts or ends, which closes its connections in numerical order. */
  endNode(node: string): void {
    const theirs = [...this.state.connections.values()].filter((it) => it.node === node);
    for (const connection of theirs.sort((a, b) => a.number - b.number))
      endConnection(this.state, connection);
    this.state.conversations?.nodeEnded(node);
  }

  /** Raises the version of the rules, through each one in between. @throws if the model lacks one. */
  upgradeTo(version: number): void {
    for (let next = versionOf(this.state) + 1; next <= version; next += 1) this.#enable(next);
  }

  #enable(version: number): void {
    const { state } = this;
    state.conversations ??= new ReferenceConversations(state, DEFAULT_CONVERSATION_LIMITS);
    const { conversations } = state;

    switch (version) {
      case 2: // New messages belong to conversations.
        return;
      case 3: // Per-user quotas and operator commands.
        state.quotas = new ReferenceQuotas(state, conversations);
        return;
      case 4: // Replies, notices, files, pins, ranks and webhooks.
        conversations.hasVersion4 = true;
        return;
      case 5: // Write permissions in rooms.
        conversations.hasVersion5 = true;
        return;
      case 6: // Deleted accounts leave their rooms in steps.
        conversations.departing = new Map();
        return;
      case 7: // Administrators, and withdrawn invitations.
        conversations.hasVersion7 = true;
        for (let index = 1; index <= state.accountsEver; index += 1)
          if (state.accounts.get(index)?.bannedBy !== null) voidInvitations(conversations, index);
        return;
      case 8: // Added members, and rules that pass over deactivated accounts.
        conversations.hasVersion8 = true;
        return;
      case 9: // Corrected clocks, fewer edits by webhooks, abandoned rooms and full purges.
        conversations.hasVersion9 = true;
        conversations.hooks.endEditsOfLockedOut();
        state.cleanup = new ReferenceCleanup(state, conversations);
        return;
      case 10: // Sign-outs, and open rooms that outlive their last member's account.
        conversations.hasVersion10 = true;
        return;
      case 11: // Crossed posts, and timers.
        conversations.hasVersion11 = true;
        state.timers = new ReferenceTimers(state, conversations);
        return;
      case 12: // Read marks of threads, and closed conversations. Neither affects delivery.
        conversations.hasVersion12 = true;
        return;
      case 13: // Kept rooms, reserved names and more clients. The real machine decides on invitations.
        conversations.hasVersion13 = true;
        if (state.limits.clientsPerAccount === 8) state.limits = { ...state.limits, clientsPerAccount: 64 };
        return;
      default:
        throw new Error(`The reference model lacks version ${version}. Add it here and to versionOf.`);
    }
  }

  /** `atMs` is the cluster time. `machineResult` comes from a real machine that applied the same log. */
  apply(node: string, command: ChatCommand, atMs: number, machineResult: ChatResult): ChatResult {
    const { conversations } = this.state;
    const { connection, body } = command;
    this.#machineResult = machineResult;
    if (conversations !== null) conversations.atMs = atMs;

    if (body.kind === 'when-full' && machineResult.kind === 'noted') conversations?.setWhenFull(body.mode);
    if (connection === 0) voidLinksIfAddressChanged(this.state, null, body, machineResult);

    // Connection 0 stands for the node itself. Its commands that the model lacks get the machine's result.
    if (isKnown(body)) {
      if (!isSupportedBy(versionOf(this.state), body)) return { kind: 'unreadable' };
    } else if (connection === 0 || machineResult.kind === 'unreadable') return machineResult;
    if (conversations === null) return this.#applyToConnection(node, command);
    if (body.kind === 'clock' || body.kind === 'trim' || body.kind === 'configure')
      return applyHousekeeping(conversations, node, connection, body);
    if (isNodeCommand(body) && connection !== 0) return { kind: 'unreadable' };

    const shouldTrim = !AUTOMATIC_COMMANDS.has(body.kind) && conversations.needsTrimming;
    const before = this.state.messages.length;
    const result = isNodeCommand(body)
      ? this.#applyNodeCommand(conversations, body)
      : this.#applyToConnection(node, command);

    endLapsedGuestInvitations(conversations);

    // A new status replaces a void invitation.
    for (const { voided, memberships } of conversations.rooms)
      for (const invitee of voided.keys()) if (memberships.has(invitee)) voided.delete(invitee);
    for (let id = before + 1; id <= this.state.messages.length; id += 1)
      noteReaders(this.state, conversations, id);

    // A node command that is refused or repeated does not trigger trimming.
    const isCarriedOut =
      body.kind === 'fire' ? result !== STALE_FIRE : result.kind === 'done' && result.action !== 'repeated';
    const isAlarmStep = body.kind === 'alarm-message' && result.kind !== 'noted';
    if (shouldTrim && (!isNodeCommand(body) || isCarriedOut || isAlarmStep)) conversations.trim();
    return result;
  }

  #applyNodeCommand(conversations: ReferenceConversations, body: NodeCommandBody): ChatResult {
    const { state } = this;
    const machineResult = this.#machineResult;
    if (isSpaceRefusal(machineResult)) return machineResult;

    switch (body.kind) {
      case 'operate':
        return applyOperatorCommand(state, conversations, body, machineResult);
      case 'purge-step':
        return state.cleanup!.purgeStep(body);
      case 'unsay':
        return purgeMessages(state, conversations, body);
      case 'delete-before':
        return deleteBefore(state, conversations, body);
      case 'post':
        return conversations.hooks.post(body, machineResult);
      case 'edit-post':
        return conversations.hooks.edit(body, machineResult);
      case 'limit-chat':
        return this.#limit(body);
      case 'bring':
        return importLines(state, conversations, body, machineResult);
      case 'bring-people':
        return importPeople(state, body);
      case 'revoke-imported':
        return revokeImported(state, conversations, body, machineResult);
      case 'unbring':
        return undoImport(conversations, body);
      case 'depart':
        return depart(conversations);
      case 'fire':
        return state.timers!.fire(body, machineResult);
      case 'alarm':
        return this.#alarms.report(body, machineResult);
      case 'alarm-message':
        return this.#alarms.send(conversations, body.account, machineResult);
      case 'rest':
        return expireSsoLogins(state, machineResult);
      default:
        return body satisfies never;
    }
  }

  /** Changes the limits if the real machine accepted the change. */
  #limit({ memoryMB, storedMessages, accounts, mailboxMessages }: Of<'limit-chat'>): ChatResult {
    const { limits } = this.state;
    if (this.#machineResult.kind === 'noted')
      this.state.limits = {
        ...limits,
        stateBytes: memoryMB === null ? limits.stateBytes : memoryMB * 2 ** 20,
        storedMessages: storedMessages ?? limits.storedMessages,
        accounts: accounts ?? limits.accounts,
        mailboxMessages: mailboxMessages ?? limits.mailboxMessages,
      };
    return this.#machineResult;
  }

  #applyToConnection(node: string, { connection: number, request, body }: ChatCommand): ChatResult {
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
      // It has no number. The model takes the refusals that it prevents from the real machine too.
      case 'verified':
        return this.#machineResult;
      case 'hello':
      case 'hello-device':
        return hello(this.state, node, number, body);
      default:
        break;
    }

    switch (connection?.status) {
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

    // A client numbers its requests. A retry gets the remembered result, and is not executed again.
    if (request === null) return { kind: 'unreadable' };
    if (request.number < client.floor) return { kind: 'below-floor', floor: client.floor };
    const before = client.results.get(request.number);
    if (before !== undefined)
      return before.fingerprint === request.fingerprint
        ? this.#refreshed(before.result as ChatResult, client.held.get(request.number)?.messages ?? [])
        : { kind: 'conflict' };

    const limit = state.limits.outstandingPerClient;
    if (request.number >= client.floor + limit) return { kind: 'too-many-outstanding', limit };
    const result = this.#execute(node, number, body, request.number);

    // A chat that refuses at its limits keeps only so many failures of a client without an account.
    const isBusyVisitor = client.boundTo === null && client.results.size >= MAX_KEPT_RESULTS;
    const isDropped = state.conversations?.refuses === true && isBusyVisitor && FAILURES.has(result.kind);
    if (result.kind !== 'check-again' && !isDropped)
      client.results.set(request.number, { fingerprint: request.fingerprint, result });
    return result;
  }

  /** Updates a remembered result: its messages may have been edited since, or deleted with their account. */
  #refreshed(result: ChatResult, held: readonly number[]): ChatResult {
    return result.kind === 'collected' ? { ...result, messages: this.#mail(held) } : result;
  }

  #mail(ids: readonly number[]): Mail {
    const messages = ids.map((id) => {
      const { account: _, ...shown } = this.state.messages[id - 1]!;
      return shown;
    });
    return mailOf(...messages);
  }

  #execute(node: string, number: number, body: CommandBody, request: number | null): ChatResult {
    const { conversations, connections } = this.state;
    const login = loginOf(this.state, connections.get(`${node}/${number}`));
    const firstId = conversations?.nextLine ?? 0;
    const result = this.#carryOut(node, number, body, request);
    voidLinksIfAddressChanged(this.state, login, body, result);
    if ('seenUpTo' in body && body.seenUpTo !== undefined) applySeen(conversations!, firstId, body.seenUpTo);
    return conversations?.hasVersion4 === true ? hidePrivateRoom(conversations, login, body, result) : result;
  }

  /** The real machine's refusal, such as for a ban or closed registration; null if it did not refuse. */
  get #refusal(): ChatResult | null {
    const result = this.#machineResult;
    return result.kind === 'refused' && result.why !== 'name-used-recently' ? result : null;
  }

  #carryOut(node: string, number: number, body: CommandBody, request: number | null): ChatResult {
    const { state } = this;
    const here = state.connections.get(`${node}/${number}`);
    const isGuest = state.conversations?.guests.has(loginOf(state, here) ?? 0) === true;
    if (isSpaceRefusal(this.#machineResult)) return this.#machineResult;
    if (isGuest && isOnlyForMembers(body)) return refused('not-for-guests', '');
    if (!isKnown(body)) return this.#machineResult;
    if (isNodeCommand(body)) throw new Error(`nobody on a connection can ${body.kind}`);

    switch (body.kind) {
      case 'create':
      case 'register':
        return this.#refusal ?? this.#create(connectionAt(state, node, number), body);
      case 'login': {
        const account = state.accountWithId(body.id);
        if (account === undefined) return { kind: 'not-recognized', id: body.id };
        const verdict = checkProof(account, body.proof);
        if (verdict === 'not-checked') return { kind: 'check-again' };
        if (verdict === 'refused') return { kind: 'not-recognized', id: body.id };
        return this.#refusal ?? passwordRefusal(state, account) ?? this.#logIn(node, number, account);
      }
      case 'choose-password':
      case 'enter': {
        const account = state.accountWithId(body.id);
        if (account === undefined || this.#machineResult.kind !== 'logged-in') return this.#machineResult;
        if (body.kind === 'choose-password') {
          if (checkProof(account, body.proof) !== 'proven') return { kind: 'check-again' };
          setPassword(account, body.passwordHash);
        }
        const mayBeMove = body.kind === 'enter' && versionOf(state) >= 12;
        return this.#logIn(node, number, account, mayBeMove ? 1 : 0);
      }
      case 'log-in-app':
      case 'vouch':
      case 'renew-password':
        return logInWithoutPassword(state, connectionAt(state, node, number), body, this.#machineResult);
      case 'sign-out':
        return signOut(state, here, body);
      case 'send':
        return state.conversations === null
          ? sendInVersion1(state, here, body.to, plainText(body.text), body.wallTimeMs)
          : sendMessage(state, state.conversations, node, loginOf(state, here), body);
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
      // Only a node's gateways log in with this command, and the simulated clients use none.
      case 'attach':
        throw new Error(`the model cannot execute ${body.kind}`);
      default: {
        const login = loginOf(state, here);
        const sender = login === null ? undefined : state.accounts.get(login);
        if (sender === undefined || state.conversations === null) return { kind: 'not-logged-in' };
        return this.#executeAsAccount(state.conversations, here, sender, body);
      }
    }
  }

  #executeAsAccount(
    conversations: ReferenceConversations,
    here: RefConnection | undefined,
    sender: RefAccount,
    body: AccountCommand,
  ): ChatResult {
    const { state } = this;
    const machineResult = this.#machineResult;
    switch (body.kind) {
      case 'change-password':
        return changePassword(state, here, sender, body, machineResult);
      case 'room':
      case 'welcome':
      case 'talk':
        return (
          storeFullRefusal(state, conversations) ??
          executeRanks(state, conversations, sender, body, machineResult)
        );
      case 'rank':
        return executeRanks(state, conversations, sender, body, machineResult);
      case 'administer': {
        const { action } = body;
        if (machineResult.kind !== 'done' && sender.isAdministrator) return machineResult;
        const app = (clientOf(state, here) ?? here)?.app ?? '';
        const refusal = administratorRefusal(state, conversations, sender, app, action);
        if (refusal !== null) return refusal;
        if (action.kind === 'password-link' || action.kind === 'invite-team') return machineResult;
        const operation = { kind: 'operate', operator: sender.name, command: action } as const;
        const success = { kind: 'ordered', subject: '', count: 0 } as const;
        const result = applyOperatorCommand(state, conversations, operation, success, 'administrator');
        return result === success ? machineResult : result;
      }
      case 'save':
      case 'schedule':
      case 'remind':
      case 'later-change':
      case 'later-drop':
        return state.timers!.execute(sender, body, machineResult);
      case 'app':
      case 'unapp':
        return changeApps(state, sender, body, machineResult);
      case 'hook':
      case 'unhook':
        return conversations.hooks.change(sender, body, machineResult);
      case 'reply':
      case 'comment':
      case 'notice':
      case 'file':
      case 'files':
      case 'pin':
      case 'unpin':
      case 'unread':
      case 'answer':
        return executeMessageCommand(state, conversations, sender, body, machineResult);
      default:
        return executeRoomCommand(state, conversations, sender, body);
    }
  }

  #create(at: RefConnection, body: Of<'create' | 'register'>): ChatResult {
    const { state } = this;
    const { name, passwordHash } = body;
    const refusal = state.creationRefusal(name) ?? state.reservedNames.accountRefusal(name);
    if (refusal !== null) return refusal;

    const account = state.addAccount(name, passwordHash);
    logIn(state, at, account.index);
    if (body.kind === 'register') admitIfGuest(state.conversations!, account, body.invitation);
    return { kind: 'created', name };
  }

  #logIn(node: string, number: number, { index, name }: RefAccount, extraClients = 0): ChatResult {
    logIn(this.state, connectionAt(this.state, node, number), index, '', extraClients);
    return { kind: 'logged-in', name };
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

    // A client's reply holds the messages until the client confirms it. Otherwise they go in flight.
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

    // No message may be undelivered, except those that this connection has already read.
    const isClient = clientOf(state, here) !== undefined;
    const read = here?.flight.filter(
      (it) => it.account === account.index && (it.by === 'collect' || !isClient),
    );
    if (account.mailbox.length > 0 || account.outstanding > (read?.length ?? 0))
      return { kind: 'mailbox-not-empty' };

    if (state.conversations !== null) leaveAllRooms(state.conversations, account);
    if (here !== undefined) arrive(state, here, (it) => it.account === account.index);
    endSession(state, account.index);
    for (const device of devicesOf(state, account.index)) device.account = null;
    state.removeAccount(account.index);
    if (state.conversations !== null) endPairs(state, state.conversations);
    return { kind: 'deleted' };
  }
}
