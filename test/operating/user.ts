/*
 * The chat's only user, who posts, deletes and reads over the real ports. The replies go into the ledger.
 *
 * `upload|BYTES` returns an upload ticket, and `file|ROOM|ID|` posts the uploaded file.
 */

import { randomBytes } from 'node:crypto';
import { request, type IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { newFileSigner } from '../support/file-signer.ts';
import { ConnectionEndedError, LineClient } from '../support/line-client.ts';
import { check, eventually, majorityOf, picked } from './claims.ts';
import { spaceAt } from './host/disks.ts';
import { POST_NAME, type Ledger, type Post, type UploadedFile } from './ledger.ts';
import type { SiteNode } from './site-node.ts';
import type { Traffic } from './plan.ts';
import type { Site } from './site.ts';

const ROOM = '#hall';
const LINES_PER_PAGE = 100;
/** Higher than any message's ID. */
const END_OF_HISTORY = 10 ** 14;
/** While a node waits for a commit, it writes another entry only for this many commands. */
const FULL_BATCH = 128;

/** A post as the history shows it. */
export interface HistoryLine {
  readonly id: number;
  readonly name: string;
}

export class User {
  readonly #site: Site;
  readonly #ledger: Ledger;

  constructor(site: Site, ledger: Ledger) {
    this.#site = site;
    this.#ledger = ledger;
  }

  async signUp(): Promise<void> {
    const client = await this.#connect(this.#site.members[0]!);
    for (const line of ['1|ann', '0|ann123', `create|${ROOM}`]) await client.ask(line);
    client.destroy();
  }

  /** Does this through some node. Resolves with whether it was acknowledged, which troubles may prevent. */
  async act(traffic: Traffic): Promise<boolean> {
    const node = this.#usableNode(traffic);
    if (node === undefined) return false;

    try {
      return await this.#loggedIn(node, (client) => {
        if (traffic.kind === 'file') return this.#postFile(client, node, traffic.bytes);
        if (traffic.kind === 'deletion') return this.#delete(client, traffic.post);

        const name = this.#ledger.nextName('message');
        return send(client, `3|${ROOM}|${name}`, this.#ledger.add(name, null));
      });
    } catch (error) {
      if (error instanceof ConnectionEndedError) return false;
      throw error;
    }
  }

  /** Repeats an action until it is acknowledged. */
  async insist(traffic: Traffic): Promise<void> {
    await eventually(`the cluster accepts a ${traffic.kind}`, () => this.act(traffic));
  }

  /** Posts a file, and deletes the oldest one, so that the chat changes without growing. */
  async replaceFile(): Promise<void> {
    if (!(await this.act({ kind: 'file', bytes: 1_000 }))) return;

    const oldest = this.#ledger.promises.acknowledged.findIndex(({ file }) => file?.isLost === false);
    await this.act({ kind: 'deletion', post: oldest });
  }

  /** Logs in to the leader, lets `cutOff` take its majority, and adds entries that it cannot commit. */
  async writeInVain(leader: SiteNode, entries: number, cutOff: () => void): Promise<void> {
    await this.#loggedIn(leader, async (client) => {
      cutOff();
      const { name } = this.#ledger.add(this.#ledger.nextName('message'), null);
      client.send(`3|${ROOM}|${name}`);

      // The further messages go to a room that does not exist, so that the chat stays small.
      for (let entry = 0; entry < entries; entry += 1) {
        client.write('3|#none|x\n'.repeat(FULL_BATCH));
        await sleep(2);
      }
    });
  }

  /** Returns a voter that can do this, if a majority can. Otherwise the user would only wait in vain. */
  #usableNode({ kind }: Traffic): SiteNode | undefined {
    const site = this.#site;
    const voters = site.leader?.members.filter(({ role }) => role === 'voter') ?? [];

    const usable = site.nodes.filter((node) => {
      const isVoter = voters.some(({ id }) => id === site.statusOf(node)?.node);
      return (
        isVoter &&
        !site.minority.includes(node) &&
        (kind !== 'file' || spaceAt(node.machine.root) === 'ample')
      );
    });
    return usable.length >= majorityOf(voters.length) ? usable[0] : undefined;
  }

  async #postFile(client: LineClient, node: SiteNode, bytes: number): Promise<boolean> {
    const ticket = /ticket=([\w.-]+)/.exec(await client.ask(`upload|${bytes}`))?.[1];
    if (ticket === undefined) return false;

    const name = this.#ledger.nextName('file');
    const content = randomBytes(bytes);
    const reply = await this.#http(node, `/files?name=${name}&ticket=${ticket}`, content);
    if (reply === null) return false;

    const { id } = JSON.parse(reply.toString()) as { id: string };
    return send(client, `file|${ROOM}|${id}|`, this.#ledger.add(name, { id, name, content, isLost: false }));
  }

  async #delete(client: LineClient, number: number): Promise<boolean> {
    const post = picked(this.#ledger.promises.acknowledged, number);
    const line = (await readHistory(client)).find(({ name }) => name === post?.name);
    if (post === undefined || line === undefined) return post === undefined;

    post.state = 'doubtful';
    const isDeleted = (await client.ask(`delete|${line.id}`)).startsWith('[you deleted');
    if (isDeleted) post.state = 'deleted';
    return isDeleted;
  }

  /** Reads all posts from this node. */
  async history(node: SiteNode): Promise<readonly HistoryLine[]> {
    const lines = await this.#loggedIn(node, readHistory);
    check(lines !== false, `${node.id} does not let the user log in`);
    return lines;
  }

  /** Downloads a file from this node. Resolves with null if that fails. */
  async download(node: SiteNode, { id, name }: UploadedFile): Promise<Buffer | null> {
    const sign = await newFileSigner(await this.#connect(node), 'ann123');
    return this.#http(node, sign(`/files/${id}/${name}`));
  }

  #connect({ machine: { host }, ports }: SiteNode): Promise<LineClient> {
    return LineClient.connect({ host, port: ports.client });
  }

  /** Resolves with the result of `work`, or with false if the login fails. */
  async #loggedIn<Result>(
    node: SiteNode,
    work: (client: LineClient) => Promise<Result>,
  ): Promise<Result | false> {
    const client = await this.#connect(node);
    try {
      return (await client.ask('0|ann123')).includes('is now logged in') && (await work(client));
    } finally {
      client.destroy();
    }
  }

  /** Sends a GET, or a POST if there is a body. Resolves with the response's body; null on failure. */
  async #http({ machine: { host }, ports }: SiteNode, path: string, body?: Buffer): Promise<Buffer | null> {
    const options = { host, port: ports.http, path, method: body ? 'POST' : 'GET', agent: false };
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        request(options, resolve).on('error', reject).end(body),
      );
      const content = Buffer.concat(await response.toArray());
      return response.statusCode === 200 ? content : null;
    } catch {
      return null;
    }
  }
}

async function send(client: LineClient, line: string, post: Post): Promise<boolean> {
  if ((await client.ask(line)) !== `[sent to ${ROOM}]`) return false;

  post.state = 'acknowledged';
  post.acknowledgedAtMs = Date.now();
  return true;
}

/** Reads the room's history page by page, and returns the posts in it, oldest first. */
async function readHistory(client: LineClient, before = END_OF_HISTORY): Promise<readonly HistoryLine[]> {
  const reply = await client.askAll(`history|${ROOM}|before|${before}|${LINES_PER_PAGE}`);

  // A line looks like `[17 2026-01-31 12:00 ann: post-3.txt]`.
  const lines = reply.flatMap((text) => {
    const id = /^\[(\d+) \d{4}-/.exec(text)?.[1];
    return id === undefined ? [] : [{ id: Number(id), name: POST_NAME.exec(text)?.[0] ?? '' }];
  });

  const older = lines.length < LINES_PER_PAGE ? [] : await readHistory(client, lines[0]!.id);
  return [...older, ...lines.filter(({ name }) => name !== '')];
}
