import { nodeId, type NodeId } from '../../../src/base/ordered-log.ts';
import {
  FileKeeper,
  RECENT_MS,
  KEEP_UNREFERENCED_MS,
  type FileTask,
} from '../../../src/uploads/file-keeper.ts';
import { assessCopies, type Copies } from '../../../src/status/file-copies.ts';
import { Dice, type Stream } from '../world/dice.ts';
import { TicketChecks } from './ticket-checks.ts';

/** A log entry: a message with this file was sent or deleted. */
type Entry = { readonly kind: 'sent' | 'deleted'; readonly id: string; readonly atMs: number };

interface Node {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
  /** The files that it has ever stored, also on a disk that is lost. */
  readonly everStored: Set<string>;
  keeper: FileKeeper;
  /** Incremented at each start and crash, so that callbacks of an earlier process are ignored. */
  life: number;
  isUp: boolean;
  isFull: boolean;
  /** Complete files by ID, with the time when each was stored. */
  readonly disk: Map<string, number>;
  applied: number;
  /** The length of the log when its process started. */
  heardFrom: number;
}

interface Upload {
  readonly id: string;
  readonly at: Node;
  readonly life: number;
  state: 'arriving' | 'settled';
}

const VOTERS = 3;
const STEP_MS = 100;

/**
 * Simulates file replication among real `FileKeeper`s, with fake disks, links, log and users. Nodes
 * crash, lose their disks and fill up, uploads are aborted, and messages are deleted while their files are
 * being copied. `TicketChecks` applies the chat's rules to the same files. Throws if a guarantee is broken.
 */
export class FileWorld {
  /** How many uploads through a learner have reached a majority. */
  learnerUploadCount = 0;
  readonly #random: Stream;
  readonly #tickets: TicketChecks;
  readonly #nodes: Node[];
  readonly #log: Entry[] = [];
  readonly #uploads: Upload[] = [];
  readonly #later: { readonly atMs: number; readonly run: () => void }[] = [];
  /** Files that were uploaded to a majority and may be attached to a message. */
  readonly #safe = new Set<string>();
  #nowMs = 1_000_000;
  #uploadCount = 0;
  #weather: 'rough' | 'calm' = 'rough';

  constructor(seed: number, learnerCount = 0) {
    this.#random = new Dice(seed).of('files');
    this.#tickets = new TicketChecks(new Dice(seed).of('tickets'));
    this.#nodes = Array.from({ length: VOTERS + learnerCount }, (_, index) => {
      const id = nodeId(`n${index + 1}`);
      const node: Node = {
        id,
        role: index < VOTERS ? 'voter' : 'learner',
        everStored: new Set(),
        keeper: new FileKeeper(id, () => undefined),
        life: 0,
        isUp: false,
        isFull: false,
        disk: new Map(),
        applied: 0,
        heardFrom: 0,
      };
      return node;
    });
    for (const node of this.#nodes) this.#start(node);
  }

  /**
   * Injects faults for `steps` steps. Then all nodes must get all files, and delete unused ones within a day.
   */
  run(steps: number): void {
    for (let step = 0; step < steps; step++) {
      this.#randomEvent();
      this.#advance(STEP_MS);
    }

    // End the faults, and give the nodes five minutes to copy what they lack.
    this.#weather = 'calm';
    for (const node of this.#nodes) {
      node.isFull = false;
      if (!node.isUp) this.#start(node);
    }
    for (let step = 0; step < 3_000; step++) this.#advance(STEP_MS);
    this.#checkAllHaveAll();

    this.#advance(KEEP_UNREFERENCED_MS);
    for (const { keeper } of this.#nodes) keeper.sweep(this.#nowMs);
    this.#checkNothingIsLeft();
    this.#tickets.finish();
  }

  get #voters(): readonly Node[] {
    return this.#nodes.filter(({ role }) => role === 'voter');
  }

  get #referencedFiles(): ReadonlySet<string> {
    return filesReferencedBy(this.#log);
  }

  /** Draws one of 24 equally likely cases. An event with more cases is likelier, and 11 cases do nothing. */
  #randomEvent(): void {
    const node = this.#pick(this.#nodes);
    switch (this.#random.below(24)) {
      case 0:
        if (node.isUp && this.#voters.filter(({ isUp }) => isUp).length > VOTERS / 2 + 1) this.#kill(node);
        return;
      case 1:
        return this.#loseDisk(node);
      case 2:
        // A full disk gets space again, and at most one disk is full at a time.
        node.isFull = !node.isFull && this.#nodes.every(({ isFull }) => !isFull);
        return;
      case 3:
      case 4:
      case 5:
        if (node.isUp) this.#upload(node);
        return;
      case 6:
      case 7:
      case 8:
        return this.#send();
      case 9: {
        const id = this.#pick([...this.#referencedFiles]);
        if (id === undefined) return;
        this.#tickets.delete(id);
        this.#log.push({ kind: 'deleted', id, atMs: this.#nowMs });
        return;
      }
      case 10:
      case 11:
      case 12:
        if (!node.isUp) this.#start(node);
        return;
      default:
    }
  }

  #advance(ms: number): void {
    this.#nowMs += ms;
    const due = this.#later.filter(({ atMs }) => atMs <= this.#nowMs);
    for (const event of due) {
      this.#later.splice(this.#later.indexOf(event), 1);
      event.run();
    }
    for (const node of this.#nodes) {
      if (!node.isUp) continue;
      while (node.applied < this.#log.length && (this.#weather === 'calm' || this.#random.below(3) > 0))
        this.#apply(node);
      node.keeper.tick(this.#nowMs, true);
    }
  }

  #apply(node: Node): void {
    const entry = this.#log[node.applied];
    node.applied += 1;
    if (entry?.kind === 'sent')
      node.keeper.addReferenced(entry.id, node.applied > node.heardFrom ? entry.atMs + RECENT_MS : null);
    else if (entry !== undefined) node.keeper.discard(entry.id);
  }

  // ---- users ----

  #upload(at: Node): void {
    this.#uploadCount += 1;
    const upload: Upload = { id: `f${this.#uploadCount}`, at, life: at.life, state: 'arriving' };
    this.#uploads.push(upload);
    this.#tickets.issue(upload.id);
    at.keeper.beginArrival(upload.id);
    at.keeper.replicate(upload.id, this.#nowMs);
    this.#soon(at, () => {
      at.keeper.endArrival(upload.id);
      if (at.isFull || this.#random.below(5) === 0) at.keeper.uploadFailed(upload.id);
      else this.#store(at, upload.id);
    });
  }

  /** Sends a message with a safely uploaded file. */
  #send(): void {
    const id = this.#pick([...this.#safe]);
    if (id === undefined) return;
    this.#safe.delete(id);
    if (!this.#isOnMajority(id)) throw new Error(`${id} was called safe, and no majority has it`);
    this.#tickets.send(id);
    this.#log.push({ kind: 'sent', id, atMs: this.#nowMs });
  }

  // ---- nodes ----

  #start(node: Node): void {
    node.life += 1;
    node.isUp = true;
    const { life } = node;
    node.keeper = new FileKeeper(node.id, (task) => {
      if (node.life === life) this.#runTask(node, task);
    });
    node.keeper.setMembers(this.#nodes.map(({ id, role }) => ({ id, role })));
    for (const [id, sinceMs] of node.disk) node.keeper.addHeld(id, sinceMs, this.#nowMs);

    // The process resumes from a random earlier point of the log, as it would from a snapshot.
    node.applied = this.#random.below(node.applied + 1);
    node.heardFrom = this.#log.length;
    node.keeper.setReferenced(filesReferencedBy(this.#log.slice(0, node.applied)));
  }

  #kill(node: Node): void {
    node.isUp = false;
    node.life += 1;
    for (const upload of this.#uploads) if (upload.at === node) upload.state = 'settled';
  }

  /**
   * Replaces the node's disk, but only if `conclave status` would report that the cluster can lose another
   * node.
   */
  #loseDisk(node: Node): void {
    const up = this.#voters.filter(({ isUp }) => isUp);
    // How many more nodes could fail while a majority can still write.
    const spareVotes = up.filter(({ isFull }) => !isFull).length - Math.ceil((VOTERS + 1) / 2);
    const { spare } = this.#assessCopies();
    if (!node.isUp || Math.min(spareVotes, spare ?? spareVotes) < 1) return;
    this.#kill(node);
    node.disk.clear();
    node.applied = 0;
    for (const id of this.#referencedFiles)
      if (!this.#nodes.some(({ disk }) => disk.has(id)))
        throw new Error(`${id} was on ${node.id} alone, which was said to be one that can be lost`);
    // Sending these files would now be refused, because they are no longer on a majority.
    for (const id of this.#safe) if (!this.#isOnMajority(id)) this.#safe.delete(id);
  }

  #assessCopies(): Copies {
    return assessCopies(
      this.#nodes
        .filter(({ isUp }) => isUp)
        .map(({ id, keeper, applied, heardFrom }) => {
          const count = filesReferencedBy(this.#log.slice(0, applied)).size;
          return {
            node: id,
            appliedIndex: applied,
            files: {
              count,
              bytes: 0,
              ...keeper.countMissing(this.#nowMs),
              isCatchingUp: applied < heardFrom,
            },
          };
        }),
    );
  }

  #isOnMajority(id: string): boolean {
    return this.#voters.filter(({ disk }) => disk.has(id)).length * 2 > VOTERS;
  }

  #runTask(node: Node, task: FileTask): void {
    const { id } = task;
    switch (task.kind) {
      case 'copy': {
        const to = this.#node(task.to);
        const upload = this.#uploads.find((it) => it.id === id && it.state === 'arriving');
        return this.#soon(node, () => {
          const isThere = upload === undefined || node.disk.has(id);
          if (isThere && this.#reaches(to) && node.disk.has(id)) {
            this.#store(to, id);
            node.keeper.onCopied(id, to.id);
          } else node.keeper.onCopyFailed(id, to.id, this.#nowMs);
        });
      }
      case 'fetch': {
        const from = this.#node(task.from);
        return this.#soon(node, () => {
          const isReached = this.#reaches(from);
          if (isReached && from.disk.has(id) && !node.isFull) {
            this.#store(node, id);
            node.keeper.onFetched(id, this.#nowMs);
            return;
          }
          node.keeper.onFetchFailed(id, isReached && !from.disk.has(id) ? 'absent' : 'failed', this.#nowMs);
        });
      }
      case 'remove':
        if (this.#referencedFiles.has(id)) throw new Error(`${node.id} removes ${id}, which a message has`);
        node.disk.delete(id);
        return;
      case 'settled':
        for (const upload of this.#uploads) {
          if (upload.id !== id || upload.state === 'settled' || upload.life !== node.life) continue;
          upload.state = 'settled';
          if (task.outcome === 'safe') this.#onSafe(node, id);
        }
        return;
      default:
        task satisfies never;
    }
  }

  #onSafe(node: Node, id: string): void {
    if (this.#voters.filter(({ everStored }) => everStored.has(id)).length * 2 <= VOTERS)
      throw new Error(`${id} was called safe, and no majority of the voters has stored it`);
    if (node.role === 'learner') this.learnerUploadCount += 1;

    // A learner needs two copies, and the first may be lost before the second is made. Sending the file would
    // then be refused.
    if (node.role === 'voter' || this.#isOnMajority(id)) this.#safe.add(id);
  }

  #store(node: Node, id: string): void {
    node.everStored.add(id);
    node.disk.set(id, this.#nowMs);
    node.keeper.addHeld(id, this.#nowMs, this.#nowMs);
  }

  #reaches({ isUp, isFull }: Node): boolean {
    return isUp && !isFull && (this.#weather === 'calm' || this.#random.below(4) > 0);
  }

  /** Runs `run` after a random delay, unless the node crashes first. */
  #soon(node: Node, run: () => void): void {
    const { life } = node;
    this.#later.push({
      atMs: this.#nowMs + this.#random.below(2_000),
      run: () => {
        if (node.life === life) run();
      },
    });
  }

  #node(id: NodeId): Node {
    return this.#nodes.find((node) => node.id === id) ?? this.#pick(this.#nodes);
  }

  #pick<Thing>(things: readonly Thing[]): Thing {
    return things[this.#random.below(things.length)] as Thing;
  }

  // ---- checks ----

  #checkAllHaveAll(): void {
    for (const { id, disk, keeper } of this.#nodes) {
      const lacks = [...this.#referencedFiles].filter((file) => !disk.has(file));
      if (lacks.length > 0) throw new Error(`${id} never got ${lacks.join(', ')}`);
      const { missing, lost } = keeper.countMissing(this.#nowMs);
      if (missing + lost > 0) throw new Error(`${id} says that ${missing} files are missing`);
    }
  }

  #checkNothingIsLeft(): void {
    for (const { id, disk } of this.#nodes) {
      const left = [...disk.keys()].filter((file) => !this.#referencedFiles.has(file));
      if (left.length > 0) throw new Error(`${id} keeps ${left.join(', ')}, which no message has`);
    }
  }
}

function filesReferencedBy(log: readonly Entry[]): ReadonlySet<string> {
  const named = new Set<string>();
  for (const { kind, id } of log) {
    if (kind === 'sent') named.add(id);
    else named.delete(id);
  }
  return named;
}
