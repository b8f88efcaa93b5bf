import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileFolder } from '../../src/uploads/file-folder.ts';
import type {
  FilePeers,
  ReferencedFile,
  ReferencedFiles,
  Upload,
  Uploader,
} from '../../src/uploads/upload.ts';
import { inspectBytes } from '../../src/uploads/file-look.ts';
import { FileStore } from '../../src/uploads/file-store.ts';
import { nodeId, type NodeId } from '../../src/base/ordered-log.ts';
import { TestFileClock } from './test-file-clock.ts';

const MAX_BYTES = 25 * 2 ** 20;

interface Node {
  readonly id: NodeId;
  readonly folder: string;
  store: FileStore;
  isReached: boolean;
  /** The number of requests that other nodes have made to this one. */
  asked: number;
  /** The changes of references that the store has not read yet. `everything` makes it read them all. */
  news: 'everything' | { added: string[]; removed: string[] };
}

/** The file stores of several nodes, with real folders, one fake log and no sockets. */
export class FileStoreCluster {
  /** The clocks of all nodes. */
  readonly clock = new TestFileClock();
  readonly warnings: string[] = [];
  /** The replicated state's answer about an upload ticket. */
  isSpent: ReferencedFiles['isSpent'] = () => false;
  /** The replicated state's answer about an account, on each node. */
  uploader: (account: number, node: string) => Uploader = () => ({
    isDeleted: false,
    creator: null,
    webhook: null,
  });
  /** The cluster time of the replicated state. */
  clusterMs = 0;
  readonly #folder = mkdtempSync(join(tmpdir(), 'conclave-stores-'));
  readonly #folders = new Map<string, FileFolder>();
  readonly #nodes: readonly Node[];
  readonly #referenced = new Map<string, ReferencedFile>();
  readonly #sentMs = new Map<string, number>();

  private constructor(count: number) {
    this.#nodes = Array.from({ length: count }, (_, index) => {
      const id = nodeId(`n${index + 1}`);
      const folder = join(this.#folder, id);
      return { id, folder, store: this.#make(id, folder), isReached: true, asked: 0, news: 'everything' };
    });
  }

  static async open(count: number): Promise<FileStoreCluster> {
    const stores = new FileStoreCluster(count);
    for (const { store } of stores.#nodes) await store.begin();
    return stores;
  }

  at(id: string): FileStore {
    return this.#node(id).store;
  }

  pathAt(id: string, file = ''): string {
    return join(this.#node(id).folder, file);
  }

  folderAt(id: string): FileFolder {
    return this.#folders.get(id)!;
  }

  /** Connects the node to the others, or cuts it off. */
  setReachable(id: string, isReached: boolean): void {
    this.#node(id).isReached = isReached;
  }

  /** The number of requests that other nodes have made to this one. */
  requestsTo(id: string): number {
    return this.#node(id).asked;
  }

  async restart(id: string): Promise<void> {
    const node = this.#node(id);
    await node.store.close();
    node.store = this.#make(node.id, node.folder);
    node.news = 'everything';
    await node.store.begin();
  }

  /** Uploads a file to a node, as a client would. */
  upload(
    at: string,
    id: string,
    body: AsyncIterable<Uint8Array>,
    account = 1,
    issuedAtMs = this.clock.dateMs(),
    clusterMs?: number,
  ): Promise<Upload> {
    return this.at(at).receive({
      id,
      account,
      issuedAtMs,
      clusterMs,
      name: 'a.bin',
      body,
      expectedBytes: 0,
      maxBytes: MAX_BYTES,
    });
  }

  /** Records in the log that a message references the file. */
  addReference(file: ReferencedFile, sentMs = 0): void {
    this.#referenced.set(file.id, file);
    this.#sentMs.set(file.id, sentMs);
    for (const { news } of this.#nodes) if (news !== 'everything') news.added.push(file.id);
  }

  /**
   * Records in the log that the file's message was deleted.
   * @param missedBy nodes that skip this entry, as after a restart.
   */
  removeReference(id: string, ...missedBy: readonly string[]): void {
    this.#referenced.delete(id);
    for (const { id: node, news } of this.#nodes) {
      if (news === 'everything') continue;
      news.added = news.added.filter((it) => it !== id);
      if (!missedBy.includes(node)) news.removed.push(id);
    }
  }

  /** The node installs a snapshot, and so gets no list of changes. */
  installSnapshot(id: string): void {
    this.#node(id).news = 'everything';
  }

  async close(): Promise<void> {
    for (const { store } of this.#nodes) await store.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #node(id: string): Node {
    const node = this.#nodes.find((it) => it.id === id);
    if (node === undefined) throw new Error(`there is no ${id}`);
    return node;
  }

  #make(self: NodeId, folder: string): FileStore {
    this.#folders.set(self, new FileFolder(folder, 0));
    return new FileStore({
      self,
      clock: this.clock,
      folder: this.folderAt(self),
      peers: this.#peersOf(self),
      referencedFiles: () => ({
        find: (id) => this.#referenced.get(id) ?? null,
        all: () => this.#referenced.values(),
        sentMs: (id) => this.#sentMs.get(id) ?? 0,
        isSpent: (...ticket) => this.isSpent(...ticket),
        ticketClusterMs: this.clusterMs,
        uploader: (account) => this.uploader(account, self),
        takeChanges: () => {
          const node = this.#node(self);
          const { news } = node;
          node.news = { added: [], removed: [] };
          return news === 'everything' ? { kind: 'everything' } : { kind: 'some', ...news };
        },
      }),
      members: () => this.#nodes.map(({ id }) => ({ id, role: 'voter' })),
      isCurrent: () => true,
      inspect: async (path) => inspectBytes(readFileSync(path)),
      warn: (message) => this.warnings.push(message),
    });
  }

  #peersOf(self: NodeId): FilePeers {
    const reach = (id: NodeId): FileStore => {
      const node = this.#node(id);
      const { store, isReached } = node;
      node.asked += 1;
      if (!isReached || !this.#node(self).isReached) throw new Error(`${id} cannot be reached`);
      return store;
    };
    return {
      send: async (to, id, source) => {
        let known: Upload | null = null;
        const pass = async function* (): AsyncGenerator<Uint8Array, void> {
          for (let next = await source.next(); ; next = await source.next()) {
            if (next.done === true) return void (known = next.value);
            yield next.value;
          }
        };
        await reach(to).receiveCopy(id, pass(), () => known);
      },
      holdsUnsent: async (at, id, checksum) => reach(at).holdsUnsent(id, checksum),
      fetch: async (from, id) => {
        return reach(from).open(id);
      },
    };
  }
}
