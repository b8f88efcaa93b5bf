import type { CommandBody } from '../../chat/commands/index.ts';
import type { ClientRequest } from '../../chat/decide/command.ts';
import {
  GOODBYE,
  collectedLines,
  formatReply,
  inDoubtReply,
  notIrc,
  nothingDone,
  replyTo,
  textOf,
  busyReply,
  type Reply,
} from '../../chat/pipe/replies.ts';
import { commandNumber, type Request } from '../../chat/pipe/requests.ts';
import type { ChatResult, Message } from '../../chat/state/result.ts';
import { decodeDeviceText } from '../../chat/text/visible-text.ts';
import {
  Attachments,
  appKeyOf,
  clientKeyOf,
  fingerprintOf,
  hookKeyOf,
  invitationKeyOf,
  passKeyOf,
} from './client-identity.ts';
import { subscribe } from './push-subscription.ts';
import { wait, type Connection, type PendingRequest, type Role, type Steps } from './connection.ts';
import { readable, sendFile } from './files.ts';
import { mail, ssoLogin } from './passwords.ts';
import type { PipeService } from './pipe-service.ts';
import { asKnown, knows, validate, versionIn, withPlainText } from './request-rules.ts';
import {
  endsLogin,
  isDeduplicated,
  isAboutConversations,
  allowsPipelining,
  opensSession,
  waitsForEarlier,
} from './request-traits.ts';
import { comparesNames, guard } from './request-guard.ts';
import { hidePrivateRooms } from './private-rooms.ts';
import { ConfusableNames } from './confusable-names.ts';
import {
  BEHIND_ANOTHER,
  NODE_CUT_OFF,
  NOT_SEEN,
  PASSWORDS_BUSY,
  PASSWORD_SLOW,
  SENT_BEFORE,
  noAnswerIn,
  refusedBecause,
} from './failure-reasons.ts';

/** Results after which the cluster stores something about the connection. */
const BINDING_RESULTS: ReadonlySet<ChatResult['kind']> = new Set([
  'created',
  'logged-in',
  'hello',
  'expired',
  'collected',
]);

const SAY_HELLO_AGAIN = nothingDone('say hello again first, it was not answered with ok');

/** Executes requests: starts them in order, submits their commands, and settles them with the results. */
export class RequestRunner {
  readonly #service: PipeService;
  readonly #attachments: Attachments;
  readonly #lookAlikes: ConfusableNames;
  readonly #inDoubt = new InDoubt();
  /** Requests with new names that wait until the index of confusable names is complete. */
  #untilNamesKnown: PendingRequest[] = [];

  constructor(service: PipeService) {
    this.#service = service;
    this.#lookAlikes = new ConfusableNames(service.context.views);
    this.#attachments = new Attachments(service);
  }

  /** Starts all requests of the connection that may be started by now. */
  startNext(connection: Connection): void {
    const { queue } = connection;
    for (let item = queue.nextToStart; item !== undefined; item = queue.nextToStart) {
      if (connection.gate !== null && !allowsPipelining(connection.gate)) return;
      connection.gate = null;
      if (!item.isSettled) {
        if (waitsForEarlier(connection, item.request) && queue.front !== item) return;
        // Unconfirmed messages would be delivered twice if the login ended now.
        if (endsLogin(item.request) && connection.hasOpenMail) {
          this.#service.context.output.follow(connection.socket, 'at-once');
          return;
        }
      }
      queue.started();
      if (!item.isSettled) this.#start(connection, item);
      if (connection.phase.kind !== 'open' && connection.phase.kind !== 'finishing') return;
    }
  }

  #start(connection: Connection, item: PendingRequest): void {
    const { options, views } = this.#service.context;
    const { request } = item;
    const rules = versionIn(views);
    const reply = validate(connection, item, options, rules);
    if (!knows(rules, request) && item.progress.kind === 'waiting') {
      // This replica may be behind and miss an upgrade of the rules, so check again after a linearizable read.
      connection.gate = item;
      this.#service.reads.start(connection, item, () => this.#start(connection, item));
      return;
    }
    if (
      reply === null &&
      comparesNames(connection, request, options) &&
      this.#lookAlikes.learn() === 'more'
    ) {
      item.progress = { kind: 'preparing' };
      connection.gate = item;
      this.#untilNamesKnown.push(item);
      this.#service.writes.wake();
      return;
    }
    const refusal = reply ?? this.#guard(connection, item);
    if (refusal !== null) {
      item.answer(refusal);
      return;
    }
    connection.gate = item;
    switch (request.kind) {
      case 'create':
        this.#carryOut(item, this.#service.passwords.create(item, { ...request, code: null }));
        return;
      case 'register':
        this.#carryOut(item, this.#service.passwords.create(item, request));
        return;
      case 'login':
        this.#carryOut(item, this.#service.passwords.login(item, request.id, request.password));
        return;
      case 'attach':
        this.#carryOut(item, this.#attachments.attach(item, request));
        return;
      case 'change-password':
        this.#carryOut(item, this.#service.passwords.change(item, request.typed));
        return;
      case 'make-pass':
        this.submit(connection, item, { kind: 'make-pass', key: passKeyOf(request.code) });
        return;
      case 'app':
        this.submit(connection, item, { kind: 'app', name: request.name, key: appKeyOf(request.code) });
        return;
      case 'invitation':
        this.submit(connection, item, { kind: 'invitation', key: invitationKeyOf(request.code) });
        return;
      case 'hook': {
        const { kind, room, name, code } = request;
        this.submit(connection, item, { kind, room, name, key: hookKeyOf(code) });
        return;
      }
      case 'vouch':
        this.#carryOut(item, ssoLogin(this.#service, item, request));
        return;
      case 'mail':
        this.#carryOut(item, mail(this.#service, item, request));
        return;
      case 'push':
        this.#carryOut(item, subscribe(this.#service, item, request));
        return;
      case 'enter':
        this.submit(connection, item, { kind: 'enter', id: request.id, key: passKeyOf(request.code) });
        return;
      case 'list':
        this.#service.answers.list(connection, item, request.pattern);
        return;
      case 'send': {
        const { to } = request;
        const wallTimeMs = this.#service.context.clock.wallTimeMs();
        const text = connection.isDevice ? decodeDeviceText(request.text) : request.text;
        if (to.startsWith('#')) this.#readsRooms(connection);
        this.submit(connection, item, { kind: 'send', to, text, wallTimeMs });
        return;
      }
      case 'file':
      case 'answer':
      case 'files':
      case 'picture':
        if (request.kind !== 'file' || request.to.startsWith('#')) this.#readsRooms(connection);
        this.#carryOut(item, sendFile(this.#service, item, request));
        return;
      case 'question':
        this.#readsRooms(connection);
        this.#service.answers.answerQuestion(connection, item, request.question);
        return;
      case 'hello': {
        const client = clientKeyOf(request.clientId);
        const kind = request.as === 'device' ? 'hello-device' : 'hello';
        this.submit(connection, item, { kind, client, floor: request.floor });
        return;
      }
      case 'react':
      case 'unreact': {
        const { node, views } = this.#service.context;
        const account = views.connection(node, connection.number)?.account?.index ?? null;
        const emoji = views.conversations()?.storedEmoji(account, request.message, request.emoji);
        this.#readsRooms(connection);
        this.submit(connection, item, { ...request, emoji: emoji ?? request.emoji });
        return;
      }
      case 'bye':
      case 'irc':
        this.#bye(connection, item);
        return;
      case 'queue':
      case 'credit':
      case 'flags':
        item.answer(this.#service.pushes.configure(connection, request));
        return;
      case 'help':
      case 'invalid':
        return;
      default:
        if (isAboutConversations(request)) this.#readsRooms(connection);
        this.submit(connection, item, asKnown(rules, connection.isDevice ? withPlainText(request) : request));
    }
  }

  /** Runs a handler coroutine until its request is answered. */
  #carryOut(item: PendingRequest, steps: Steps): void {
    const goOn = (...outcome: [] | [never]): void => {
      if (item.isSettled) return;
      const { done, value } = steps.next(...outcome);
      if (done !== true) value(goOn);
      else if ('code' in value) item.answer(value);
      else this.#answerWith(item, value);
    };
    goOn();
  }

  /** Closes the connection. All earlier requests are already answered. */
  #bye(connection: Connection, { request, tag }: PendingRequest): void {
    const { context, pushes, signOff } = this.#service;
    pushes.look(connection);
    signOff.begin(
      connection,
      request.kind === 'irc' ? notIrc(context.options.ircAddress) : formatReply(tag, GOODBYE),
    );
  }

  /** Continues indexing names, and starts the requests that waited for that. Returns whether work remains. */
  work(): 'more' | 'idle' {
    if (this.#untilNamesKnown.length === 0) return 'idle';
    if (this.#lookAlikes.learn() === 'more') return 'more';
    const waiting = this.#untilNamesKnown;
    this.#untilNamesKnown = [];
    for (const item of waiting) {
      if (!item.isSettled) this.#start(item.connection, item);
      this.#service.flow.advance(item.connection);
    }
    return 'idle';
  }

  /** Applies `guard`, except to a retried command, which gets its original result whatever the current state is. */
  #guard(connection: Connection, item: PendingRequest): Reply | null {
    const refusal = guard(this.#service.context, this.#lookAlikes, connection, item.request);
    return refusal === null || this.recalled(connection, item) !== undefined ? null : refusal;
  }

  /** Starts pushing room lines to a plain connection at its first command about rooms. */
  #readsRooms(connection: Connection): void {
    const last = this.#service.context.views.conversations()?.last ?? null;
    if (connection.role.kind === 'plain') connection.readsRoomsFrom ??= last;
  }

  /** Drops the pending password job of a connection that has ended. */
  forget({ gate }: Connection): void {
    if (gate?.progress.kind === 'hashing') this.#service.passwords.drop(gate.progress.job);
  }

  /** Submits a command for the request, under the client's command number. */
  submit(connection: Connection, item: PendingRequest, body: CommandBody): void {
    const request = item.request.kind === 'hello' ? null : numberOf(connection, item);
    this.submitAs(connection, item, body, request);
  }

  /** Submits a command for the request, under the given command number or none. */
  submitAs(
    connection: Connection,
    item: PendingRequest,
    body: CommandBody,
    request: ClientRequest | null,
  ): void {
    if (endsLogin(item.request)) this.#service.deliveries.submitNow(connection);
    this.#service.nodeCommands.sayClock();
    const answer = this.#service.submissions.submit({ connection: connection.number, request, body }, item);
    if (answer.kind === 'refused') {
      // If most disks are full, every node is read-only, so trying another one would not help.
      const refused = answer.reason === 'no-room' ? busyReply : nothingDone;
      this.#settle(connection, item, refused(refusedBecause(answer)));
      return;
    }
    item.progress = { kind: 'submitted', id: answer.id };
    if (opensSession(item.request)) connection.openBindings += 1;
    if (body.kind === 'collect') {
      item.carries = [];
      connection.openCollects += 1;
    }
  }

  /** Submits a command for the request, and waits for its result. */
  *submitted(
    item: PendingRequest,
    body: CommandBody,
    request = numberOf(item.connection, item),
  ): Steps<ChatResult> {
    return yield* wait<ChatResult>((done) => {
      item.onResult = done;
      this.submitAs(item.connection, item, body, request);
    });
  }

  applied(connection: Connection, item: PendingRequest, result: ChatResult): void {
    this.#inDoubt.end(item);
    if (opensSession(item.request)) this.#bindingApplied(connection, result);
    if (item.isSettled) return;
    const { onResult } = item;
    item.onResult = null;
    if (onResult === null) this.#answerWith(item, result);
    else onResult(result);
  }

  #answerWith(item: PendingRequest, result: ChatResult): void {
    const { connection } = item;
    if (result.kind === 'not-recognized') this.#service.passwords.notRecognized(connection, result.id);
    if (result.kind === 'collected') {
      const { id, messages } = result;
      item.carries = messages.ids;
      const reply = textOf(item.tag, collectedLines(id, this.#readable(messages, connection)));
      item.progress = { kind: 'answered-at-length', reply };
    } else {
      const told = hidePrivateRooms(this.#service.context, connection, item.request, result);
      this.#settle(connection, item, replyTo(item.request, told));
    }
  }

  *#readable(messages: Iterable<Message>, { role }: Connection): Iterable<Message> {
    const reader = role.kind === 'plain' ? 'person' : 'program';
    for (const message of messages) yield readable(message, this.#service.context.files, reader);
  }

  /** Handles a command that was not executed and never will be. */
  voided(connection: Connection, item: PendingRequest): void {
    this.#inDoubt.end(item);
    if (opensSession(item.request)) connection.openBindings -= 1;
    this.#settle(connection, item, nothingDone(NODE_CUT_OFF));
  }

  /** Handles a command that was applied without this node seeing the result. The outcome is unknown unless the state has stored it. */
  lost(connection: Connection, item: PendingRequest): void {
    this.#inDoubt.end(item);
    const result = this.recalled(connection, item);
    if (result === undefined) this.#settle(connection, item, inDoubtReply(NOT_SEEN));
    else this.applied(connection, item, result);
  }

  /** Returns the stored result if the request is the retry of an executed command. */
  recalled(connection: Connection, item: PendingRequest): ChatResult | undefined {
    const { node, views } = this.#service.context;
    if (item.request.kind === 'hello') {
      const client = clientKeyOf(item.request.clientId);
      return views.clientAt(node, connection.number) === client ? { kind: 'hello' } : undefined;
    }
    const request = numberOf(connection, item);
    if (request === null || connection.role.kind !== 'client') return undefined;
    return views.storedResult(clientKeyOf(connection.role.clientId), request);
  }

  /**
   * Gives up on the request. Replies `nothing was done` if that is certain, and otherwise that the outcome is unknown. `because` is the reason, if it
   * is not the deadline.
   */
  expire(connection: Connection, item: PendingRequest, because: string | null = null): void {
    const { context } = this.#service;
    if (item.progress.kind === 'hashing') {
      const isRunning = this.#service.passwords.isRunning(item.progress.job);
      this.putOff(connection, item, isRunning ? PASSWORD_SLOW : PASSWORDS_BUSY);
      return;
    }
    const why = because ?? noAnswerIn(context.options.commandTimeoutMs, context.log);
    if (this.#withdraw(connection, item) === 'in-doubt') {
      this.#inDoubt.begin(connection, item);
      this.#settle(connection, item, inDoubtReply(why));
      return;
    }
    this.#settle(connection, item, nothingDone(why));
    if (connection.role.kind === 'client' && isDeduplicated(item.request)) this.#refuseRest(connection);
  }

  /** Refuses a request whose password cannot be checked now, and the requests sent after it. */
  putOff(connection: Connection, item: PendingRequest, why: string): void {
    this.#service.passwords.resetDeadline(connection, item);
    this.#withdraw(connection, item);
    this.#settle(connection, item, busyReply(why));
    this.#refuseRest(connection);
  }

  /**
   * Refuses the requests that follow a refused one. A client retries refused commands, and later ones must not overtake them. On a plain connection,
   * the commands between two logins are meant for the first login's account.
   */
  #refuseRest(connection: Connection): void {
    for (const item of connection.queue.unsettled()) {
      // A partly written reply means that the request was executed.
      if (item.progress.kind === 'streaming') continue;
      if (connection.role.kind !== 'client' && endsLogin(item.request)) return;
      if (isDeduplicated(item.request) && this.#withdraw(connection, item) === 'withdrawn')
        this.#settle(connection, item, nothingDone(BEHIND_ANOTHER));
    }
  }

  /** Refuses a request after the other nodes have ended this node's incarnation. Unless it is in doubt, its command was certainly not executed. */
  cutOff(connection: Connection, item: PendingRequest): void {
    if (item.progress.kind === 'streaming' || item.progress.kind === 'listing') return;
    if (this.#withdraw(connection, item) === 'withdrawn')
      this.#settle(connection, item, nothingDone(NODE_CUT_OFF));
  }

  #withdraw(connection: Connection, item: PendingRequest): 'withdrawn' | 'in-doubt' {
    if (item.progress.kind === 'hashing') this.#service.passwords.drop(item.progress.job);
    if (item.progress.kind !== 'submitted') return 'withdrawn';
    const answer = this.#service.submissions.withdraw(item.progress.id);
    if (answer === 'withdrawn' && opensSession(item.request)) connection.openBindings -= 1;
    return answer;
  }

  #bindingApplied(connection: Connection, result: ChatResult): void {
    connection.openBindings -= 1;
    if (BINDING_RESULTS.has(result.kind)) connection.isBound = true;
    if (result.kind === 'created' || result.kind === 'logged-in') connection.loggedOutBecause = null;
  }

  #settle(connection: Connection, item: PendingRequest, reply: Reply): void {
    if (item.isSettled) return;
    const isOpen =
      (reply.code === 'unavailable' || reply.code === 'busy') && this.#inDoubt.has(connection, item);
    item.answer(isOpen ? inDoubtReply(SENT_BEFORE) : reply);
    if (item.request.kind === 'hello') connection.role = roleAfterHello(connection.role, item.request, reply);
  }
}

/** Returns the connection's role after a hello. After a failed hello nothing is executed, because the following commands may be undetected retries. */
const roleAfterHello = (
  before: Role,
  { clientId, as }: Extract<Request, { readonly kind: 'hello' }>,
  reply: Reply,
): Role => {
  // Copy the ID, because a slice of the text would keep the whole input chunk in memory.
  if (reply.code === 'ok') return { kind: 'client', clientId: Buffer.from(clientId).toString(), as };
  if (reply.code === 'conflict' && before.kind !== 'plain') return before;
  if (reply.code === 'expired') return { kind: 'refused-client', reply };
  if (before.kind === 'client' && before.clientId === clientId) return before;
  return { kind: 'refused-client', reply: SAY_HELLO_AGAIN };
};

const numberOf = (connection: Connection, item: PendingRequest): ClientRequest | null => {
  if (connection.role.kind !== 'client' || item.tag === null) return null;
  const number = commandNumber(item.tag);
  return number === null
    ? null
    : { number, fingerprint: fingerprintOf(connection.role.clientId, item.command) };
};

/**
 * Numbered commands that may still be executed, although no client waits for them. If a client repeats such a number and it cannot be executed now, the
 * answer must not be that nothing was done.
 */
class InDoubt {
  readonly #open = new Map<string, PendingRequest>();
  readonly #keys = new WeakMap<PendingRequest, string>();

  begin(connection: Connection, item: PendingRequest): void {
    const key = keyOf(connection, item);
    if (key === null) return;
    this.#keys.set(item, key);
    this.#open.set(key, item);
  }

  /** Removes a command whose outcome is now known. */
  end(item: PendingRequest): void {
    const key = this.#keys.get(item);
    if (key !== undefined && this.#open.get(key) === item) this.#open.delete(key);
  }

  has(connection: Connection, item: PendingRequest): boolean {
    const key = this.#open.size === 0 ? null : keyOf(connection, item);
    return key !== null && this.#open.has(key);
  }
}

const keyOf = ({ role }: Connection, { tag }: PendingRequest): string | null =>
  role.kind === 'client' && tag !== null ? `${role.clientId} ${tag}` : null;
