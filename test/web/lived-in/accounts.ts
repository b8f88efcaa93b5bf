/* Sends lines of the protocol as any account of a chat. */

import type { LineClient } from '../../support/line-client.ts';
import type { RealCluster } from '../../support/real-cluster.ts';

/**
 * Keeps one plain connection for each account, which is online from its first command until `disconnect`. A
 * refusal throws. Await each call before the next, so that the chat has the same order in every run.
 */
export class Accounts {
  readonly #cluster: RealCluster;
  readonly #passwords = new Map<string, string>();
  readonly #connections = new Map<string, LineClient>();

  constructor(cluster: RealCluster) {
    this.#cluster = cluster;
  }

  async create(account: string, password = ''): Promise<void> {
    this.#passwords.set(account, password);
    await this.#connect(account, `1|${account}|${password}`);
  }

  /** Creates an account with an invitation's code. */
  async register(account: string, password: string, code: string): Promise<void> {
    this.#passwords.set(account, password);
    await this.#connect(account, `register|${code}|${account}|${password}`);
  }

  /** Sends one command. Resolves with the lines of its reply, followed by its closing text. */
  async ask(account: string, command: string): Promise<readonly string[]> {
    const [reply = []] = await this.askAll(account, [command]);
    return reply;
  }

  /** Sends the commands in one write, which is much faster than one by one. Resolves with their replies. */
  async askAll(account: string, commands: readonly string[]): Promise<readonly (readonly string[])[]> {
    const login = `0|${account}123|${this.#passwords.get(account) ?? ''}`;
    const client = this.#connections.get(account) ?? (await this.#connect(account, login));
    return exchange(client, account, commands);
  }

  /** Posts to a room or a user. Resolves with the message's ID. */
  async post(account: string, conversation: string, text: string): Promise<number> {
    return Number(fieldOf(await this.ask(account, `3|${conversation}|${text}`), 'id'));
  }

  /** Replies in a message's thread only. Resolves with the reply's ID. */
  async comment(account: string, message: number, text: string): Promise<number> {
    return Number(fieldOf(await this.ask(account, `comment|${message}|${text}`), 'id'));
  }

  /** Opens a group conversation. Resolves with its name. */
  async openGroup(account: string, others: readonly string[]): Promise<string> {
    return fieldOf(await this.ask(account, `talk|${others.join(',')}`), 'room');
  }

  /** Resolves once the cluster knows that the connection has ended. */
  async disconnect(account: string): Promise<void> {
    const client = this.#connections.get(account);
    this.#connections.delete(account);
    client?.send('bye');
    await client?.untilEnd();
  }

  async #connect(account: string, login: string): Promise<LineClient> {
    const client = await this.#cluster.connect('n1');
    await exchange(client, account, [login]);
    this.#connections.set(account, client);
    return client;
  }
}

async function exchange(
  client: LineClient,
  account: string,
  commands: readonly string[],
): Promise<string[][]> {
  client.write(commands.map((command) => `#x|${command}\n`).join(''));

  const replies: string[][] = [];
  for (const command of commands) replies.push(await readReply(client, `${account}'s "${command}"`));
  return replies;
}

async function readReply(client: LineClient, what: string): Promise<string[]> {
  const lines: string[] = [];
  for (;;) {
    // Lines without the tag are the messages of others.
    const [, code, text = ''] = /^#x\|([^|]+)\|(.*)$/s.exec(await client.nextLine()) ?? [];
    if (code === undefined) continue;

    lines.push(text);
    if (code === 'ok') return lines;
    if (code !== '+') throw new Error(`${what} was refused as ${code}: ${text}`);
  }
}

/** Reads a field from a reply such as `id=17;state=said`. */
function fieldOf([line = '']: readonly string[], name: string): string {
  const field = line.split(';').find((candidate) => candidate.startsWith(`${name}=`));
  if (field === undefined) throw new Error(`The reply has no ${name}: ${line}`);
  return field.slice(name.length + 1);
}
