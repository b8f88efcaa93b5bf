import { loginEffect } from '../../src/client/outbox.ts';

/**
 * How the cluster handles a numbered command. `mute` sends no reply. The two `unknown` cases send the same
 * reply, and differ in whether the command took effect.
 */
export type CommandOutcome =
  'carry-out' | 'unavailable' | 'busy' | 'unknown, not done' | 'unknown, done' | 'mute';

interface FakeClient {
  floor: number;
  readonly results: Map<number, { readonly command: string; readonly reply: string }>;
  login: string | null;
  connection: FakeConnection | null;
}

interface FakeAccount {
  mailbox: FakeMessage[];
  /** The ID of the client that is logged in to this account. */
  session: string | null;
}

interface FakeMessage {
  readonly id: number;
  readonly text: string;
}

/** The node's side of a connection. */
export class FakeConnection {
  readonly node: string;
  /** Written by the node, not yet delivered to the client. */
  output = '';
  /** Received from the client, but not yet a whole line. */
  input = '';
  clientId: string | null = null;
  /** The messages that were pushed, but not yet acknowledged. */
  inFlight: { readonly account: string; readonly message: FakeMessage }[] = [];
  open = true;

  constructor(node: string) {
    this.node = node;
  }
}

/**
 * A small model of the guarantees in docs/reference/protocol.md. It remembers replies from each client's
 * floor (its lowest unanswered number) upwards, keeps logins across connections, and keeps pushes in flight
 * until they are acknowledged. All nodes share one state.
 */
export class FakeCluster {
  readonly clients = new Map<string, FakeClient>();
  readonly accounts = new Map<string, FakeAccount>();
  /** Every send that took effect: `account: text`, in order. */
  readonly sends: string[] = [];
  /** The texts of all messages passed to `give`, in order. */
  readonly given: string[] = [];
  /** The outcomes of the next numbered commands, in order. Once it is empty, commands succeed. */
  readonly nextOutcomes: CommandOutcome[] = [];
  #nextMessageId = 1;

  connect(node: string): FakeConnection {
    const connection = new FakeConnection(node);
    connection.output += 'To get started on this chat room, please create or login your account first\n';
    return connection;
  }

  /** Handles text from the client, which may end in the middle of a line. */
  receive(connection: FakeConnection, text: string): void {
    connection.input += text;
    for (let end = connection.input.indexOf('\n'); end !== -1; end = connection.input.indexOf('\n')) {
      const line = connection.input.slice(0, end);
      connection.input = connection.input.slice(end + 1);
      this.#line(connection, line);
    }
  }

  /** Handles the end of a connection on the node's side. */
  ended(connection: FakeConnection): void {
    connection.open = false;
    this.#returnInFlight(connection);
    const client = this.#clientOf(connection);
    if (client?.connection === connection) client.connection = null;
  }

  /** Sends a message from another user to this account. */
  give(account: string, text: string): void {
    const owner = this.#account(account);
    this.given.push(text);
    owner.mailbox.push({ id: this.#nextMessageId++, text });
    this.#flush(account);
  }

  /** Expires a client's identity. */
  forget(clientId: string): void {
    const client = this.clients.get(clientId);
    if (client === undefined) return;
    this.#endSession(client);
    this.clients.delete(clientId);
  }

  /** Ends a client's login, as an operator does. Only a connected client gets a notice. */
  logOut(clientId: string): void {
    const client = this.clients.get(clientId);
    if (client === undefined || client.login === null) return;
    this.#endSession(client);
    if (client.connection !== null) client.connection.output += '!logged-out|operator\n';
  }

  #line(connection: FakeConnection, line: string): void {
    const hello = /^hello\|([\w-]{22,64})\|(\d+)(?:\|device)?$/.exec(line);
    if (hello !== null) return this.#hello(connection, hello[1] ?? '', Number(hello[2]));
    if (/^(?:agent|credit|expect|replaces)\|/.test(line)) return;

    const [, digits, command = ''] = /^#(\d+)\|(.*)$/.exec(line) ?? [];
    if (digits === undefined)
      throw new Error(`A client sent a line that is neither hello nor numbered: ${line}`);
    const reply = this.#numbered(connection, Number(digits), command);
    if (reply !== null) connection.output += reply.map((part) => `#${digits}|${part}\n`).join('');
  }

  #hello(connection: FakeConnection, clientId: string, floor: number): void {
    let client = this.clients.get(clientId);
    if (client === undefined) {
      if (floor > 1) {
        connection.output += '!hello|expired|This client is not known any more\n';
        return;
      }
      client = { floor: 1, results: new Map(), login: null, connection: null };
      this.clients.set(clientId, client);
    }

    client.floor = Math.max(client.floor, floor);
    for (const number of client.results.keys()) if (number < client.floor) client.results.delete(number);

    // The client moves to this connection. What was in flight on its last one is pushed again.
    const older = client.connection;
    connection.clientId = clientId;
    client.connection = connection;
    connection.output += '!hello|ok|Hello\n';
    if (older !== null && older !== connection) {
      this.#returnInFlight(older);
      older.output += '!replaced|\n';
    }
    if (client.login !== null) this.#flush(client.login);
  }

  #numbered(connection: FakeConnection, number: number, command: string): readonly string[] | null {
    const client = this.#clientOf(connection);
    if (client === undefined) return ['expired|This client is not known any more'];
    if (client.connection !== connection) return ['replaced|This client has moved'];
    const isQuery = command.startsWith('history|');
    if (number < client.floor && !isQuery) return [`below-floor|below ${client.floor}`];

    // A repeated command gets its stored reply, and does not run again.
    const before = client.results.get(number);
    if (before !== undefined) {
      return before.command === command ? before.reply.split('\n') : ['conflict|used for another command'];
    }

    const outcome = this.nextOutcomes.shift() ?? 'carry-out';
    if (outcome === 'mute') return null;
    if (outcome === 'unavailable' || outcome === 'busy') return [`${outcome}|nothing was done`];
    if (outcome === 'unknown, not done') return ['unknown|may still be carried out'];

    const reply = this.#carryOut(connection, client, command);
    if (!isQuery) client.results.set(number, { command, reply });
    return outcome === 'unknown, done' ? ['unknown|may still be carried out'] : reply.split('\n');
  }

  /**
   * Runs a command, and returns its reply. 0 logs in, 1 creates an account, 2 lists accounts, 3 sends a
   * message, and 6 acknowledges the messages up to an ID.
   */
  #carryOut(connection: FakeConnection, client: FakeClient, command: string): string {
    const [verb = '', first = '', ...rest] = command.split('|');
    switch (verb) {
      case '0':
      case '1':
      case 'register': {
        const effect = loginEffect(command);
        if (effect.kind === 'login') this.#login(client, effect.id);
        return 'ok|logged in';
      }
      case '2':
        return 'ok|Showing all accounts: mason';
      // A query, whose reply is not stored. It shows for whom it ran, and after how many messages.
      case 'history':
        return `ok|${client.login} ${this.sends.length}`;
      case 'blocked':
        return client.login === null ? 'denied|Please create or login your account first' : 'ok|end';
      case '3':
        if (client.login === null) return 'denied|Please create or login your account first';
        this.sends.push(`${client.login}: ${rest.join('|')}`);
        return `+|id=1;at=2026-01-01T00:00:00.000Z;state=kept\nok|message has been delivered`;
      case '6':
        if (client.login === null) return 'denied|not logged in';
        this.#acknowledge(connection, Number(first));
        return 'ok|Acknowledged';
      case 'bye':
        return 'ok|Goodbye';
      default:
        return 'invalid|Please give a valid input';
    }
  }

  #login(client: FakeClient, id: string): void {
    this.#endSession(client);
    const account = this.#account(id);
    const clientId = [...this.clients].find(([, one]) => one === client)?.[0] ?? null;
    client.login = id;
    account.session = clientId;
    this.#flush(id);
  }

  #endSession(client: FakeClient): void {
    if (client.login === null) return;
    this.#account(client.login).session = null;
    client.login = null;
    if (client.connection !== null) this.#returnInFlight(client.connection);
  }

  #acknowledge(connection: FakeConnection, id: number): void {
    connection.inFlight = connection.inFlight.filter(({ message }) => message.id > id);
  }

  /** Pushes the account's mailbox to its connection, if it has one. */
  #flush(id: string): void {
    const account = this.#account(id);
    const connection =
      account.session === null ? null : (this.clients.get(account.session)?.connection ?? null);
    if (connection === null || !connection.open) return;
    for (const message of account.mailbox) {
      connection.inFlight.push({ account: id, message });
      connection.output += `@${message.id}|mason|2026-01-01T00:00:00.000Z|${message.text}\n`;
    }
    account.mailbox = [];
  }

  /** Puts the connection's unacknowledged messages back into their mailboxes. */
  #returnInFlight(connection: FakeConnection): void {
    const returned = connection.inFlight;
    connection.inFlight = [];
    for (const { account, message } of returned) this.#account(account).mailbox.push(message);
    for (const { account } of returned) this.#account(account).mailbox.sort((a, b) => a.id - b.id);
  }

  #account(id: string): FakeAccount {
    const account = this.accounts.get(id) ?? { mailbox: [], session: null };
    this.accounts.set(id, account);
    return account;
  }

  #clientOf(connection: FakeConnection): FakeClient | undefined {
    return connection.clientId === null ? undefined : this.clients.get(connection.clientId);
  }
}
