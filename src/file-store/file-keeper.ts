import type { NodeId } from '../base/ordered-log.ts';

/** What is to be done with the bytes of a file. The shell answers each `copy` and `fetch` once. */
export type FileTask =
  /** Bring it to another node, unless that one has it: from the disk, or as it arrives. Answered by `copied` or `notCopied`. */
  | { readonly kind: 'copy'; readonly id: string; readonly to: NodeId }
  /** Get it from another node. Answered by `fetched` or `notFetched`. */
  | { readonly kind: 'fetch'; readonly id: string; readonly from: NodeId }
  | { readonly kind: 'remove'; readonly id: string }
  /** A majority has it on disk, or it could not be brought there in time. Told once for each `spread`. */
  | { readonly kind: 'settled'; readonly id: string; readonly outcome: 'safe' | 'failed' };

export interface FileMember {
  readonly id: NodeId;
  readonly role: 'voter' | 'learner';
}

interface Spread {
  readonly stored: Set<NodeId>;
  readonly copying: Set<NodeId>;
  /** Those that could not be reached, or did not take it. */
  readonly failed: Map<NodeId, Miss>;
  /** Null while it arrives: whoever sends it may take their time. */
  dueAtMs: number | null;
}

interface Miss {
  /** How often it went wrong. */
  tries: number;
  notBeforeMs: number;
}

/** A missing file. The other nodes are asked for it in rounds. */
interface MissingFile extends Miss {
  /** How many of them have said in this round that they have not got it. */
  absent: number;
}

/** What a node lacks, as far as it knows. */
export interface Lack {
  /** Files that messages have, and this node has not. */
  readonly missing: number;
  /** Of these: they were sent more than a minute ago, and another node may have them. */
  readonly overdue: number;
  /** Of these: each of the other nodes has said that it has not got them, either. */
  readonly lost: number;
  /** Files that were sent within the last minute, missing or not. */
  readonly recent: number;
}

/** How long the other nodes may take once this one has the whole file. */
const SPREAD_WITHIN_MS = 30_000;
const COPY_AGAIN_MS = 250;
const FETCHES_AT_ONCE = 2;
/** A full disk may lack thousands of files: without a rest, each would be tried in turn, without end. */
const NO_ROOM_REST_MS = 2_000;
/** A file that was sent so recently may still be on its way to the last nodes. */
export const RECENT_MS = 60_000;
const LONGEST_WAIT_MS = 60_000;
/** What no message names is kept for so long: somebody may be about to send it. */
export const UNNAMED_FOR_MS = 24 * 3_600_000;
/** An upload can be sent for so long: afterwards a node may have removed it. */
export const SENT_WITHIN_MS = UNNAMED_FOR_MS / 2;

/**
 * Decides for one node what becomes of the bytes of files: who gets a copy, what is fetched, what is removed. The log says which files there are. A machine without I/O: what
 * happens comes in, what to do goes out.
 */
export class FileKeeper {
  readonly #self: NodeId;
  readonly #act: (task: FileTask) => void;
  #members: readonly FileMember[] = [];
  /** On this disk, whole, and since when. */
  readonly #held = new Map<string, number>();
  /** Files that messages have, as far as this node has applied the log. */
  #named = new Set<string>();
  /** On their way to this disk from somebody who brings them, and from how many. */
  readonly #arriving = new Map<string, number>();
  readonly #spreads = new Map<string, Spread>();
  readonly #missing = new Map<string, MissingFile>();
  /** Missing files that no other node had in the last round. */
  readonly #lost = new Set<string>();
  /** Files that were sent a short time ago, and until when they count as such. */
  readonly #recent = new Map<string, number>();
  readonly #fetching = new Set<string>();
  /** Somebody waits for them. */
  readonly #urgent = new Set<string>();
  /** Nothing is fetched before. */
  #restsUntilMs = 0;

  constructor(self: NodeId, act: (task: FileTask) => void) {
    this.#self = self;
    this.#act = act;
  }

  /** What this node has not got. */
  lack(nowMs: number): Lack {
    for (const [id, untilMs] of this.#recent) if (nowMs >= untilMs) this.#recent.delete(id);
    const missing = this.#missing.size;
    // A single node has nobody to ask.
    const lost = this.#others.length === 0 ? missing : this.#lost.size;
    let arriving = 0;
    for (const id of this.#recent.keys()) if (this.#missing.has(id) && !this.#lost.has(id)) arriving += 1;
    return { missing, lost, overdue: Math.max(0, missing - lost - arriving), recent: this.#recent.size };
  }

  has(id: string): boolean {
    return this.#held.has(id);
  }

  isNamed(id: string): boolean {
    return this.#named.has(id);
  }

  /** Who belongs to the cluster now. */
  setMembers(members: readonly FileMember[]): void {
    const isNew =
      members.length !== this.#members.length || members.some(({ id }, at) => id !== this.#members[at]?.id);
    this.#members = members;
    if (isNew) this.#lost.clear();
    for (const id of this.#spreads.keys()) this.#judge(id);
  }

  // ---- the disk ----

  /** All that are on this disk. */
  get held(): IterableIterator<string> {
    return this.#held.keys();
  }

  /** Somebody brings the file: a client, or another node. Ends with `endArrival`. */
  beginArrival(id: string): void {
    this.#arriving.set(id, (this.#arriving.get(id) ?? 0) + 1);
  }

  /** Nothing more comes from one of those who brought it, whether it was whole or not. */
  endArrival(id: string): void {
    const others = (this.#arriving.get(id) ?? 0) - 1;
    if (others > 0) this.#arriving.set(id, others);
    else this.#arriving.delete(id);
  }

  /** The client that uploads it here has come to an end too early, or its bytes could not be stored. */
  uploadFailed(id: string): void {
    if (this.#spreads.has(id)) this.#settle(id, 'failed');
  }

  /** It is on this disk, whole and durable. */
  addHeld(id: string, sinceMs: number, nowMs: number): void {
    this.#held.set(id, sinceMs);
    this.#forgetMissing(id);
    const spread = this.#spreads.get(id);
    if (spread === undefined) return;
    spread.dueAtMs ??= nowMs + SPREAD_WITHIN_MS;
    spread.stored.add(this.#self);
    this.#judge(id);
  }

  /** It is not on this disk any more. */
  removeHeld(id: string): void {
    this.#held.delete(id);
    if (this.#named.has(id)) this.#miss(id);
  }

  // ---- the log ----

  /** Messages have these files, and no others. */
  setNamed(ids: Iterable<string>): void {
    this.#named = new Set(ids);
    for (const id of this.#missing.keys()) if (!this.#named.has(id)) this.#forgetMissing(id);
    for (const id of this.#named) this.#miss(id);
  }

  /** A message brought it. @param recentUntilMs if it was sent a short time ago. */
  addNamed(id: string, recentUntilMs: number | null = null): void {
    this.#named.add(id);
    if (recentUntilMs !== null) this.#recent.set(id, recentUntilMs);
    this.#miss(id);
  }

  /** Its message is gone, or it had to make room. */
  removeNamed(id: string): void {
    this.#named.delete(id);
    this.#recent.delete(id);
    this.#forgetMissing(id);
    if (this.#held.delete(id)) this.#act({ kind: 'remove', id });
  }

  // ---- copies ----

  /** Has a majority get the file: one that arrives here, or that is on this disk. */
  spread(id: string, nowMs: number): void {
    if (this.#spreads.has(id)) return;
    const isHere = this.#held.has(id);
    this.#spreads.set(id, {
      stored: new Set(isHere ? [this.#self] : []),
      copying: new Set(),
      failed: new Map(),
      dueAtMs: isHere ? nowMs + SPREAD_WITHIN_MS : null,
    });
    this.#judge(id);
    this.#copy(id, nowMs);
  }

  copied(id: string, to: NodeId): void {
    const spread = this.#spreads.get(id);
    spread?.copying.delete(to);
    spread?.stored.add(to);
    this.#judge(id);
  }

  notCopied(id: string, to: NodeId, nowMs: number): void {
    const spread = this.#spreads.get(id);
    if (spread === undefined) return;
    spread.copying.delete(to);
    const tries = (spread.failed.get(to)?.tries ?? 0) + 1;
    spread.failed.set(to, { tries, notBeforeMs: nowMs + COPY_AGAIN_MS * 2 ** Math.min(tries, 4) });
  }

  // ---- what is missing ----

  /** Somebody wants to see it: it comes before all others. */
  want(id: string, nowMs: number): void {
    const miss = this.#missing.get(id);
    if (miss === undefined) return;
    this.#urgent.add(id);
    miss.notBeforeMs = nowMs;
    this.#fetch(nowMs);
  }

  /** It is on this disk: `addHeld` was called before. */
  fetched(id: string, nowMs: number): void {
    this.#fetching.delete(id);
    // Its message was deleted on the way.
    if (!this.#named.has(id) && this.#held.delete(id)) this.#act({ kind: 'remove', id });
    this.#fetch(nowMs);
  }

  /** @param why `absent`: that node has answered that it has not got the file. `no-room`: this one cannot store any. */
  notFetched(id: string, why: 'absent' | 'failed' | 'no-room', nowMs: number): void {
    this.#fetching.delete(id);
    if (why === 'no-room') {
      this.#restsUntilMs = nowMs + NO_ROOM_REST_MS;
      return;
    }
    const miss = this.#missing.get(id);
    if (miss === undefined) return;
    miss.tries += 1;
    if (why === 'absent') miss.absent += 1;
    const others = Math.max(1, this.#others.length);
    // All others are asked in a row; then there is a pause, longer each time.
    const rounds = Math.floor(miss.tries / others);
    if (miss.tries % others === 0) {
      if (miss.absent >= others) this.#lost.add(id);
      else this.#lost.delete(id);
      miss.absent = 0;
      miss.notBeforeMs = nowMs + Math.min(LONGEST_WAIT_MS, 250 * 2 ** Math.min(rounds, 10));
      this.#urgent.delete(id);
      // Those that can be fetched now come first, so that none of these is looked at in vain.
      this.#missing.delete(id);
      this.#missing.set(id, miss);
    }
    this.#fetch(nowMs);
  }

  /** @param isCurrent whether this node has applied all that was in the log when its process began: before, it cannot know what is named. */
  tick(nowMs: number, isCurrent: boolean): void {
    for (const [id, spread] of this.#spreads) {
      if (spread.dueAtMs !== null && nowMs >= spread.dueAtMs) this.#settle(id, 'failed');
      else this.#copy(id, nowMs);
    }
    if (isCurrent) this.#fetch(nowMs);
  }

  /** Removes what no message has named for a day. To be called now and then. */
  sweep(nowMs: number): void {
    for (const [id, sinceMs] of this.#held) {
      if (this.#named.has(id) || this.#spreads.has(id) || nowMs - sinceMs < UNNAMED_FOR_MS) continue;
      this.#held.delete(id);
      this.#act({ kind: 'remove', id });
    }
  }

  get #others(): readonly FileMember[] {
    return this.#members.filter(({ id }) => id !== this.#self);
  }

  #miss(id: string): void {
    if (!this.#held.has(id) && !this.#missing.has(id))
      this.#missing.set(id, { tries: 0, notBeforeMs: 0, absent: 0 });
  }

  #forgetMissing(id: string): void {
    this.#missing.delete(id);
    this.#lost.delete(id);
    this.#urgent.delete(id);
  }

  #copy(id: string, nowMs: number): void {
    const spread = this.#spreads.get(id);
    if (spread === undefined) return;
    for (const { id: to, role } of this.#others) {
      // Learners fetch it once a message has it.
      if (role !== 'voter' || spread.stored.has(to) || spread.copying.has(to)) continue;
      if (nowMs < (spread.failed.get(to)?.notBeforeMs ?? 0)) continue;
      spread.copying.add(to);
      this.#act({ kind: 'copy', id, to });
    }
  }

  #judge(id: string): void {
    const spread = this.#spreads.get(id);
    if (spread === undefined) return;
    const voters = this.#members.filter(({ role }) => role === 'voter');
    const stored = voters.filter((voter) => spread.stored.has(voter.id)).length;
    if (stored * 2 > voters.length) this.#settle(id, 'safe');
  }

  #settle(id: string, outcome: 'safe' | 'failed'): void {
    this.#spreads.delete(id);
    this.#act({ kind: 'settled', id, outcome });
  }

  #fetch(nowMs: number): void {
    const others = this.#others;
    if (others.length === 0 || nowMs < this.#restsUntilMs) return;
    for (const ids of [this.#urgent, this.#missing.keys()]) {
      for (const id of ids) {
        if (this.#fetching.size >= FETCHES_AT_ONCE) return;
        const miss = this.#missing.get(id);
        if (miss === undefined || this.#fetching.has(id) || this.#arriving.has(id)) continue;
        if (nowMs < miss.notBeforeMs) continue;
        const from = others[miss.tries % others.length];
        if (from === undefined) continue;
        this.#fetching.add(id);
        this.#act({ kind: 'fetch', id, from: from.id });
      }
    }
  }
}
