import { EXPIRED_FLOOR, type Client } from '../../src/chat/state/records.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { connectionNumber, messageId, type AccountIndex, type ClientKey } from '../../src/chat/ids.ts';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import { create, login, logout, type Chat, type TestConnection } from './harness.ts';
import type { RawStep, Step, Submission } from './random-log.ts';
import { blocking } from './views/blocking-views.ts';

const NAMES = ['ann', 'Bob', 'cleo'];

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
type Numbered = Of<'create' | 'login' | 'send' | 'collect' | 'delete' | 'acknowledge'>;

/** A placeholder for any group conversation of the account. Its real name depends on earlier steps. */
export const ANY_GROUP_CONVERSATION = '#~';

/**
 * Adapts randomly drawn steps to the current state. Unadapted, most would be refused for trivial reasons,
 * such as a missing login.
 */
export class StepFitter {
  readonly #chat: Chat;
  readonly #requests: { readonly client: ClientKey; readonly number: number; readonly body: CommandBody }[] =
    [];

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Returns the step to run in the current state, or null to skip it. */
  fit(raw: RawStep): Step | null {
    if (raw.kind === 'again') return this.#repeatRequest(raw.pick);
    const step: Step = raw.kind === 'fitted' ? { ...this.#fitted(raw), kind: 'command' } : raw;
    if (step.kind === 'command' && step.number !== null) {
      const client = this.#clientAt(step.connection);
      if (client !== undefined)
        this.#requests.push({ client: client.key, number: step.number, body: step.body });
    }
    return step;
  }

  /** Repeats an earlier numbered request on its client's connection. Null if there is no such connection. */
  #repeatRequest(pick: number): Step | null {
    const before = this.#requests[pick % Math.max(1, this.#requests.length)];
    const at = this.#clients().find((it) => it.key === before?.client)?.connection;
    if (before === undefined || at === undefined || at === null) return null;
    return { kind: 'command', connection: at, number: before.number, body: before.body };
  }

  #fitted({ connection, number, body }: Submission): Submission {
    if (this.#chat.view(connection)?.client === 'replaced') return { connection, number: null, body: logout };
    switch (body.kind) {
      case 'hello':
      case 'hello-device': {
        const known = this.#clients().find((it) => it.key === body.client)?.floor ?? 1;
        // An evicted client does not know that it was evicted.
        const floor = known === EXPIRED_FLOOR ? 1 : known;
        // The drawn floor is relative: 1 leaves the client's floor unchanged.
        return { connection, number: null, body: { ...body, floor: floor + body.floor - 1 } };
      }
      case 'logout':
      case 'delivered':
        return { connection, number: null, body };
      case 'create':
      case 'login':
      case 'send':
      case 'collect':
      case 'delete':
      case 'acknowledge':
        return {
          connection,
          number: this.#number(connection, number ?? 1),
          body: this.#body(connection, body),
        };
      // Nodes submit these themselves, on connection number 0.
      case 'operate':
      case 'limit-files':
      case 'post':
      case 'edit-post':
      case 'end-push':
      case 'sign-push':
      case 'sign-uploads':
      case 'rest':
      case 'set-mail':
      case 'mailed':
      case 'invitation-email':
        return { connection: { ...connection, number: 0 }, number: null, body };
      case 'attach':
        return { connection, number: this.#number(connection, number ?? 1), body };
      case 'log-in-app':
      case 'vouch':
      case 'renew-password':
      case 'register':
      case 'make-pass':
      case 'enter':
        if (this.#isExpired(connection)) return { connection, number: null, body: logout };
        return { connection, number: this.#number(connection, number ?? 1), body };
      case 'change-password':
      case 'choose-password':
        if (this.#isExpired(connection)) return { connection, number: null, body: logout };
        return {
          connection,
          number: this.#number(connection, number ?? 1),
          body: this.#withProof(connection, body),
        };
      default:
        if (this.#isExpired(connection)) return { connection, number: null, body: logout };
        return {
          connection,
          number: this.#number(connection, number ?? 1),
          body: this.#conversationCommand(connection, this.#withTicket(connection, body)),
        };
    }
  }

  /** Usually the client's next request number, and sometimes another one at or above its floor. */
  #number(connection: TestConnection, drawn: number): number | null {
    const client = this.#clientAt(connection);
    if (client === undefined) return null;
    if (drawn > 5) return client.floor + (drawn % 5);
    let next = client.floor;
    while (client.results.has(next)) next += 1;
    return next;
  }

  /**
   * Adapts an account or mailbox command. A sender who is not logged in gets a login or a new account
   * instead.
   */
  #body(connection: TestConnection, body: Numbered): CommandBody {
    const view = this.#chat.view(connection);
    switch (body.kind) {
      case 'login':
        return this.#checkedLogin(body.id);
      case 'send':
        if (body.to.startsWith('#')) {
          const account = view?.account ?? null;
          return account === null
            ? this.#createOrLogIn(connection)
            : this.#inRoom(account.index, body.to, body);
        }
        if ((view?.account ?? null) !== null) return body;
        return this.#chat.machine.credentialById(`${body.to}123`) === undefined
          ? create(body.to)
          : this.#checkedLogin(`${body.to}123`);
      case 'acknowledge': {
        // A device acknowledges up to 6 IDs past its position. Another client picks a message that was pushed
        // to it.
        if ((view?.receivedUpTo ?? null) !== null)
          return { ...body, message: messageId((view?.receivedUpTo ?? 0) + (body.message % 7)) };
        const pushed = view?.inFlightAfter(0, 10).filter((it) => it.by === 'push') ?? [];
        return {
          ...body,
          message: pushed[body.message % Math.max(1, pushed.length)]?.message.id ?? body.message,
        };
      }
      case 'create':
      case 'collect':
      case 'delete':
        return body;
      default:
        return body satisfies never;
    }
  }

  #conversationCommand(connection: TestConnection, body: CommandBody): CommandBody {
    const account = this.#chat.view(connection)?.account ?? null;
    if (account === null) return this.#createOrLogIn(connection);
    if ('room' in body) return this.#inRoom(account.index, body.room, body);
    if (body.kind === 'notice' && body.to.startsWith('#')) return this.#inRoom(account.index, body.to, body);
    if (body.kind === 'file' && body.to.startsWith('#')) return this.#inRoom(account.index, body.to, body);
    if (!('message' in body)) return body;
    // Pick a recent message, because older ones have been trimmed.
    const last = this.#chat.machine.conversations().last;
    return { ...body, message: messageId(Math.max(1, last - (body.message % 12) + 1)) };
  }

  /** Gives a file the sender's upload ticket, as a node does once the rules check tickets. */
  #withTicket(connection: TestConnection, body: CommandBody): CommandBody {
    if (body.kind !== 'file' && body.kind !== 'answer') return body;
    const account = this.#chat.view(connection)?.account?.index;
    const { machine } = this.#chat;
    if (account === undefined || machine.rulesVersion < VERSION_WITH.spentUploads) return body;
    return { ticket: { account, clusterMs: machine.files().ticketClusterMs }, ...body };
  }

  /** Fills in the account's current credential, but keeps the drawn `passwordMatches`. */
  #withProof(connection: TestConnection, body: Of<'change-password' | 'choose-password'>): CommandBody {
    const name = this.#chat.view(connection)?.account?.name;
    if (body.kind === 'change-password' && name === undefined) return this.#createOrLogIn(connection);
    const id = body.kind === 'choose-password' ? body.id : `${name}123`;
    const checked = this.#checkedLogin(id);
    if (checked.kind !== 'login' || checked.proof.kind === 'none') return body;
    const passwordMatches = body.proof.kind === 'none' || body.proof.passwordMatches;
    return { ...body, proof: { ...checked.proof, passwordMatches } };
  }

  /** Replaces the command with one that creates or joins the room if the account is not in it yet. */
  #inRoom(account: AccountIndex, room: string, body: CommandBody): CommandBody {
    const known = blocking(this.#chat.machine.conversations()).rooms(account);
    if (room === ANY_GROUP_CONVERSATION) {
      const group = known.find((it) => it.talk !== null)?.name;
      if (group === undefined) return { kind: 'talk', names: NAMES.slice(0, 3) };
      return ('to' in body ? { ...body, to: group } : { ...body, room: group }) as CommandBody;
    }
    const role = known.find(({ name }) => name === room)?.role;
    if (role === undefined) return { kind: 'found', room, entry: 'open', shows: 'joining' };
    return role === 'none' || role === 'invited' ? { kind: 'join', room } : body;
  }

  /** Creates an account or logs in. Different connections usually get different accounts. */
  #createOrLogIn(connection: TestConnection): CommandBody {
    const names = this.#chat.names();
    const free = NAMES.find((name) => !names.includes(name));
    if (names.length < NAMES.length && free !== undefined) return create(free);
    return this.#checkedLogin(`${names[connection.number % names.length]}123`);
  }

  #checkedLogin(id: string): CommandBody {
    const credential = this.#chat.machine.credentialById(id);
    if (credential === undefined) return login(id);
    const { account, credentialVersion } = credential;
    return login(id, { kind: 'checked', account, credentialVersion, passwordMatches: true });
  }

  #isExpired({ node, number }: TestConnection): boolean {
    const nodeState = this.#chat.machine.freeze().nodes.find((it) => it.node === node);
    return nodeState?.connections.get(connectionNumber(number))?.clientStatus.kind === 'expired';
  }

  #clientAt(connection: TestConnection): Readonly<Client> | undefined {
    return this.#clients().find(
      (it) => it.connection?.node === connection.node && it.connection.number === connection.number,
    );
  }

  #clients(): Readonly<Client>[] {
    return [...this.#chat.machine.freeze().clients.values()];
  }
}
