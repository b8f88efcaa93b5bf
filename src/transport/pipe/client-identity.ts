import { createHash, createHmac } from 'node:crypto';
import type { CommandBody } from '../../chat/commands/index.ts';
import type { LoginProof } from '../../chat/rules/logins.ts';
import { clientKey, type AccountIndex, type ClientKey, type MessageId } from '../../chat/ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import { replyTo, type ShortResult } from '../../chat/protocol/replies.ts';
import type { ParsedLine, Request } from '../../chat/protocol/requests.ts';
import type { Connection, PendingRequest, Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

const HEX_DIGITS = 32;

/** Returns the hash that the cluster stores instead of the secret client ID. */
export const clientKeyOf = (clientId: string): ClientKey =>
  clientKey(createHash('sha256').update(clientId).digest('hex').slice(0, HEX_DIGITS));

/** Returns the stored hash of an invitation code. Case and surrounding spaces are ignored, because people type or paste it. */
export const invitationKeyOf = (code: string): string =>
  createHash('sha256').update(`invitation ${code.trim().toLowerCase()}`).digest('hex').slice(0, HEX_DIGITS);

/** Returns the stored hash of a login code. */
export const loginCodeKeyOf = (code: string): string =>
  createHash('sha256').update(`pass ${code}`).digest('hex').slice(0, HEX_DIGITS);

/** Returns the stored hash of an app password. It has no spaces, so any around it come from pasting. */
export const appKeyOf = (code: string): string =>
  createHash('sha256').update(`app ${code.trim()}`).digest('hex').slice(0, HEX_DIGITS);

/** Returns the stored hash of a webhook's code. */
export const hookKeyOf = (code: string): string =>
  createHash('sha256').update(`hook ${code}`).digest('hex').slice(0, HEX_DIGITS);

/** Identifies a command, to check that a reused number belongs to the same one. It is a hash because the command may contain a password. */
export const fingerprintOf = (clientId: string, command: string): string =>
  createHmac('sha256', clientId).update(command).digest('hex').slice(0, HEX_DIGITS);

/** How many client IDs are derived per nick. Nicks are often reused, and each IRC guest needs an ID that the chat has not seen. */
const IDS_FOR_A_GUEST = 64;

/** Yields the possible client IDs of IRC guests with this nick. They are derived from a cluster secret, so only nodes can compute them. */
export function* guestIdsOf(chat: ChatViews, nick: string): Generator<string> {
  const secret = chat.files()?.uploadKey ?? null;
  if (secret === null) return;
  for (let id = 0; id < IDS_FOR_A_GUEST; id += 1)
    yield createHmac('sha256', secret).update(`irc guest ${id} ${nick.toLowerCase()}`).digest('base64url');
}

/** Returns the client key that an account used as an IRC guest, even if it has a password by now. Null if there is none. */
export function guestOf(chat: ChatViews, nick: string, account: AccountIndex): ClientKey | null {
  for (const id of guestIdsOf(chat, nick)) {
    const key = clientKeyOf(id);
    if (chat.isOwnClient(key, account)) return key;
  }
  return null;
}

/** Device slots for simultaneous clients of one account that give no device name. */
const UNNAMED_SLOTS = ['/1', '/2', '/3', '/4'] as const;
/** How many client IDs are tried for one device. A device that the cluster has forgotten needs a new ID. */
const MAX_GENERATIONS = 16;

/** A fixed fingerprint for `attach`, so that the password is not fingerprinted. */
const FINGERPRINT = createHash('sha256').update('attach').digest('hex').slice(0, 32);

type Attach = Extract<Request, { readonly kind: 'attach' }>;

/** A device whose client ID this node derives, because its client cannot store one. */
interface Device {
  /** It has a form that no client can send, so the device cannot be taken over without the password. */
  readonly clientId: string;
  readonly key: ClientKey;
  /** The device's next unused command number. */
  readonly next: number;
  /** The user has seen everything up to this message, on this device or another. */
  readonly after: number;
}

/** A login by app password. `key` is the password's stored hash. */
interface AppProof {
  readonly kind: 'app';
  readonly key: string;
}

/**
 * Handles `attach|id|device|password`, for clients that cannot keep a client ID, such as IRC clients. The device is taken from its older connection
 * only after the password is verified.
 */
export class Attachments {
  readonly #service: PipeService;
  /** Slots reserved for requests that are not answered yet. */
  readonly #reserved = new Map<PendingRequest, ClientKey>();
  /** The slots in order of preference. Each node prefers different ones, because two nodes may assign a slot to the same user at the same time. */
  readonly #unnamedSlots: readonly string[];

  constructor(service: PipeService) {
    this.#service = service;
    const { nodes = [], node } = service.context;
    const isOwn = (index: number): boolean => nodes[index % nodes.length]?.id === node;
    this.#unnamedSlots = [
      ...UNNAMED_SLOTS.filter((_, index) => isOwn(index)),
      ...UNNAMED_SLOTS.filter((_, index) => !isOwn(index)),
    ];
  }

  *attach(pending: PendingRequest, request: Attach): Steps {
    const { context, passwords, reads, runner } = this.#service;
    const { views } = context;
    const { connection } = pending;
    const { id, password } = request;
    yield* reads.untilReadable(pending);
    passwords.reportUnknownId(connection, id);
    const key = passwords.appKeyFor(id, password);
    const proof =
      key === null ? yield* passwords.prove(pending, id, password) : ({ kind: 'app', key } as const);
    const account = views.credentialById(id)?.account;
    if (account === undefined || (proof.kind === 'checked' && !proof.passwordMatches))
      return replyTo(request, { kind: 'not-recognized', id });
    const device =
      request.device === '' ? this.#freeSlot(account, id) : this.#deviceOf(account, request.device);
    this.#reserved.set(pending, device.key);
    // `floor` is the lowest command number whose reply the client has not received.
    const hello = { kind: 'hello-device', client: device.key, floor: device.next } as const;
    const greeted = yield* runner.submitAndWait(pending, hello, null);
    if (greeted.kind !== 'hello') return replyTo(request, greeted as ShortResult);
    connection.role = { kind: 'client', clientId: device.clientId, as: 'device' };
    const login = this.#loginWith(id, proof, device.after as MessageId | 0);
    const number = { number: device.next, fingerprint: FINGERPRINT };
    const result = yield* runner.submitAndWait(pending, login, number);
    const reply = replyTo(request, result as ShortResult);
    if (result.kind !== 'logged-in') return reply;
    // A new device begins with new messages. The client fetches older ones itself.
    const from = views.client(device.key)?.receivedUpTo ?? 0;
    const after = device.after === 0 ? from : device.after;
    return { ...reply, before: [`next=${device.next + 1};name=${result.name};after=${after};from=${from}`] };
  }

  #loginWith(id: string, proof: LoginProof | AppProof, after: MessageId | 0): CommandBody {
    if (proof.kind === 'app') return { kind: 'log-in-app', id, key: proof.key, after };
    // Before version 4 of the rules a new device begins with new messages.
    return this.#service.context.views.rulesVersion < 4
      ? { kind: 'login', id, proof }
      : { kind: 'attach', id, proof, after };
  }

  /** Picks the device for a client that gave no device name. It is a slot that is not connected, or else the least recently used one. */
  #freeSlot(account: AccountIndex, id: string): Device {
    const all = this.#unnamedSlots.map((name) => this.#deviceOf(account, name));
    const { views } = this.#service.context;
    for (const pending of this.#reserved.keys()) if (pending.isSettled) this.#reserved.delete(pending);
    // A user's clients may connect at the same moment, as after a node failure. They need different slots, or one would disconnect the other.
    const reservedKeys = new Set(this.#reserved.values());
    const unreserved = all.filter(({ key }) => !reservedKeys.has(key));
    const free = unreserved.find(({ key }) => views.client(key)?.isConnected !== true);
    const [oldest] = unreserved.toSorted(
      (one, other) => (views.client(one.key)?.lastUse ?? 0) - (views.client(other.key)?.lastUse ?? 0),
    );
    const device = free ?? oldest ?? this.#deviceOf(account, UNNAMED_SLOTS[0]);
    const marks = all.map(({ after }) => after);
    // An account that began as a guest inherits the guest's read position.
    const guest = marks.some((it) => it > 0) ? null : guestOf(views, id.slice(0, -'123'.length), account);
    const read = guest === null ? 0 : (views.client(guest)?.receivedUpTo ?? 0);
    return { ...device, after: Math.max(read, ...marks) };
  }

  #deviceOf(account: AccountIndex, name: string): Device {
    const { views } = this.#service.context;
    for (let generation = 0; ; generation += 1) {
      const clientId = `irc:${account}:${name}${generation === 0 ? '' : `:${generation}`}`;
      const key = clientKeyOf(clientId);
      const client = views.client(key);
      if (client?.isForgotten === true && generation < MAX_GENERATIONS) continue;
      return { clientId, key, next: client?.next ?? 1, after: client?.receivedUpTo ?? 0 };
    }
  }
}

const TAGGED = /^#([A-Za-z0-9_-]{1,64})\|(.*)$/s;

/** Parses commands that only services of the node itself may send; null for everything else. */
export function parseInternalLine(text: string, { role }: Connection): ParsedLine | null {
  const [, tag = null, command = text] = TAGGED.exec(text) ?? [];
  const [word, ...fields] = command.split('|');
  if (word === 'attach') {
    const [id = '', device = '', ...password] = fields;
    const given = password.join('|');
    // `command` omits the password. The reply supplies the next command number.
    return {
      tag,
      command: word,
      request: { kind: 'attach', id, device, password: given === '' ? null : given },
    };
  }
  if (word === 'settle' && role.kind === 'client')
    return {
      tag,
      command,
      request: { kind: 'hello', clientId: role.clientId, floor: Number(fields[0]), as: 'device' },
    };
  return null;
}
