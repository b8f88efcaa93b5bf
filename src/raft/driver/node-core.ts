import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import type { Effect } from '../core/effect.ts';
import type { Input } from '../core/input.ts';
import type { Member, Membership, Standing } from '../core/membership.ts';
import type { RaftOptions } from '../core/options.ts';
import { Raft, type PeerProgress } from '../core/raft.ts';
import type { Entry, SealEntry } from '../core/entry.ts';
import { FlightRecorder } from './flight-recorder.ts';
import { DifferentHistoryError, DiskForgotError, differentHistory } from '../core/errors.ts';
import { logIndex, type Term } from '../core/ids.ts';
import type { LogView } from '../core/log-view.ts';
import type { Message } from '../core/messages.ts';
import type { ForgottenLog } from '../storage/folder-identity.ts';
import { majorityOf } from '../core/quorum.ts';
import type { ClusterMember } from './payloads.ts';

/** With which data folders the other nodes are here; undefined of one that is not. */
export interface PeerFolders {
  /** The folder of the process whose frames come in. */
  speaking(peer: NodeId): string | undefined;
  /** The folder of the process to which frames go. */
  listening(peer: NodeId): string | undefined;
}

interface NodeCoreOptions extends RaftOptions {
  readonly folderId: string;
  readonly folders: PeerFolders;
}

/**
 * The core of one node. To the core a server is a data folder, for a server is what its disk remembers: a node that comes back with another
 * folder is another server, which has promised nothing yet. The driver, the network and people know a node by its name. This class is the one place
 * that knows both: names go in and come out, and whatever is for a folder that is not here any more goes nowhere.
 */
export class NodeCore extends Raft {
  readonly #folders: PeerFolders;
  readonly #leaders: TermLeaders;
  readonly recorder: FlightRecorder;
  #members: readonly Member[] = [];
  #named: Membership = { members: [] };

  constructor({ folders, ...options }: NodeCoreOptions) {
    const leaders = new TermLeaders();
    const self = serverOf(options.id, options.folderId);
    const readMembership = (payload: Uint8Array): Membership => serversIn(options.readMembership(payload));
    const recorder = new FlightRecorder(self, readMembership);
    super({
      ...options,
      id: self,
      random: { below: (bound) => recorder.answer(options.random.below(bound)) },
      seal: leaders.sealing(self, options.seal),
      readMembership,
      measured: recorder.answer,
      hears: recorder.hears,
    });
    this.recorder = recorder;
    recorder.begin(this);
    this.#folders = folders;
    this.#leaders = leaders;
    leaders.observe(this.#office);
  }

  override step(input: Input): readonly Effect[] {
    const named = this.#withServers(input);
    if (named.kind === 'receive' && !this.#leaders.heeds(named.from, named.message, this.#office)) return [];
    const effects = super.step(named);
    this.recorder.stepEnds();
    this.#leaders.observe(this.#office);
    if (effects.length === 0) return effects;
    return effects
      .filter((effect) => !this.#isForNobody(effect))
      .flatMap((effect) => this.#withNames(effect));
  }

  override get id(): NodeId {
    return nodeOf(super.id);
  }

  override get votedFor(): NodeId | null {
    return nodeOrNull(super.votedFor);
  }

  override get leader(): NodeId | null {
    return nodeOrNull(super.leader);
  }

  override get transferTarget(): NodeId | null {
    return nodeOrNull(super.transferTarget);
  }

  override get membership(): Membership {
    const { members } = super.membership;
    if (members !== this.#members) {
      this.#members = members;
      this.#named = { members: members.map(withName) };
    }
    return this.#named;
  }

  /** A node that was given another folder, or was taken in again, may be here more than once for a moment: only the newest is told of. */
  override get peers(): readonly PeerProgress[] {
    const { guests } = this;
    const peers = super.peers.map(withName).filter(({ id }) => !guests.some((guest) => guest.id === id));
    return peers.filter(
      ({ id, leaving }, place) =>
        !leaving || !peers.some((peer, at) => peer.id === id && (!peer.leaving || at > place)),
    );
  }

  override get guests(): readonly PeerProgress[] {
    return super.guests.map(withName);
  }

  #withServers(input: Input): Input {
    switch (input.kind) {
      case 'receive':
      case 'arriving':
        return { ...input, from: this.#speaker(input.from) };
      case 'snapshot-received': {
        // Another process may speak under that name by now: what is told here was sent by the leader of that term.
        const leader = this.#leaders.of(input.term);
        const isItsOwn = leader !== null && nodeOf(leader) === input.from;
        return { ...input, from: isItsOwn ? leader : this.#speaker(input.from) };
      }
      case 'transfer':
        return input.to === null ? input : { ...input, to: this.#member(input.to) };
      case 'hurry':
        return input.to === null ? input : { ...input, to: this.#follower(input.to) };
      case 'snapshot-not-sent':
        return { ...input, to: this.#follower(input.to) };
      case 'guests':
        return { ...input, ids: input.ids.flatMap((id) => this.#listener(id) ?? []) };
      case 'leader-suspected':
        return {
          ...input,
          leader: this.leader === input.leader ? (super.leader ?? input.leader) : input.leader,
        };
      case 'tick':
      case 'propose':
      case 'persisted':
      case 'read':
      case 'change-members':
      case 'snapshot-taken':
        return input;
      default:
        return input satisfies never;
    }
  }

  /** A snapshot for a folder that is not here, while another one is: it is asked for again when that folder is heard. */
  #isForNobody(effect: Effect): boolean {
    if (effect.kind !== 'send-snapshot' || this.#isHere(effect.to)) return false;
    super.step({ kind: 'snapshot-not-sent', to: effect.to });
    this.recorder.stepEnds();
    return true;
  }

  /** As far as is known: a node that is not connected is reached with whatever folder it had. */
  #isHere(server: NodeId): boolean {
    const here = this.#listener(nodeOf(server));
    return here === null || here === server;
  }

  #withNames(effect: Effect): readonly Effect[] {
    switch (effect.kind) {
      case 'send':
        return this.#isHere(effect.to) ? [{ ...effect, to: nodeOf(effect.to) }] : [];
      case 'send-snapshot':
        return [{ ...effect, to: nodeOf(effect.to) }];
      case 'role-changed':
      case 'proposal-refused':
        return [{ ...effect, leader: nodeOrNull(effect.leader) }];
      case 'membership-changed':
        return [{ ...effect, membership: this.membership }];
      case 'persist':
      case 'commit':
      case 'read-ready':
      case 'read-failed':
      case 'change-refused':
      case 'install-snapshot':
        return [effect];
      default:
        return effect satisfies never;
    }
  }

  /** As the core itself has it: with servers, not names. */
  get #office(): Office {
    return { term: super.term, leader: super.leader, log: super.log };
  }

  /** The server to which the log is sent under this name. */
  #follower(node: NodeId): NodeId {
    const here = this.#listener(node);
    return here !== null && [...super.guests, ...super.peers].some(({ id }) => id === here)
      ? here
      : this.#member(node);
  }

  #listener(node: NodeId): NodeId | null {
    const folder = this.#folders.listening(node);
    return folder === undefined ? null : serverOf(node, folder);
  }

  #speaker(node: NodeId): NodeId {
    const folder = this.#folders.speaking(node);
    return folder === undefined ? this.#member(node) : serverOf(node, folder);
  }

  /** The server that the latest membership has under this name. */
  #member(node: NodeId): NodeId {
    return super.membership.members.find(({ id }) => nodeOf(id) === node)?.id ?? node;
  }
}

const serversIn = ({ members }: Membership): Membership => ({
  members: members.map(({ id, folderId, role }) => ({ id: serverOf(id, folderId), folderId, role })),
});

/** `n1@0c1f…`: what votes are given to, on disk too. Earlier releases wrote the name alone, which matches no server today. */
const serverOf = (node: NodeId, folderId: string): NodeId => nodeId(`${node}@${folderId}`);

/** Names that were asked for: there are few, and each message asks for some. */
const names = new Map<NodeId, NodeId>();
const MAX_NAMES = 1_000;

/** The name of the node that a server is, or was. */
export function nodeOf(server: NodeId): NodeId {
  const known = names.get(server);
  if (known !== undefined) return known;
  const end = server.lastIndexOf('@');
  const name = end === -1 ? server : nodeId(server.slice(0, end));
  if (names.size === MAX_NAMES) names.clear();
  names.set(server, name);
  return name;
}

const nodeOrNull = (server: NodeId | null): NodeId | null => (server === null ? null : nodeOf(server));

const withName = <T extends { readonly id: NodeId }>(one: T): T => ({ ...one, id: nodeOf(one.id) });

/** What a no-op says: who leads its term; and who led that of the entry before it, if its leader knows. */
interface Leaders {
  readonly leader: NodeId;
  readonly before: { readonly term: Term; readonly leader: NodeId } | null;
}

/** The core's view of itself, as far as it matters here. */
interface Office {
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly log: LogView;
}

/**
 * Who led which term. A term has one leader (§5.2), so an index and a term name one entry (§5.3): as long as no disk forgets a vote. One that does can help two
 * servers to lead the same term. Their logs then hold different entries that Raft takes for the same. So the no-op of each term names its leader, and a server
 * that has entries of another one stops: its log is not the cluster's.
 */
class TermLeaders {
  #log: LogView | null = null;
  /** The leader of this term that was heard last, or is named by the log that was found. */
  #known: { readonly term: Term; readonly leader: NodeId } | null = null;

  /** Has no-ops say who leads. */
  sealing(self: NodeId, seal: SealEntry): SealEntry {
    return (term, index, proposal) => {
      if (proposal.kind !== 'noop' || this.#log === null) return seal(term, index, proposal);
      return seal(term, index, { ...proposal, payload: wordOf(self, this.#log) });
    };
  }

  /** After each step, and at the start. */
  observe({ term, leader, log }: Office): void {
    this.#log = log;
    if (leader !== null) {
      if (this.#known?.leader !== leader || this.#known.term !== term) this.#known = { term, leader };
    } else if (this.#known === null) {
      const named = leaderNamedIn(log, term);
      if (named !== null) this.#known = { term, leader: named };
    }
  }

  /** Who leads this term or has led it; null if that is not known. */
  of(term: Term): NodeId | null {
    return this.#known?.term === term ? this.#known.leader : null;
  }

  /**
   * Whether the core is to hear this. While this server leads, or follows a leader, it heeds no other one of that term: check-quorum ends the leadership of the one
   * whom too few heed. Afterwards it shows whether the entries that this server has of that term are the cluster's. Throws `DifferentHistoryError`.
   */
  heeds(from: NodeId, message: Message, { term, leader, log }: Office): boolean {
    if (message.kind !== 'append-entries' && message.kind !== 'heartbeat' && message.kind !== 'timeout-now')
      return true;
    const known = message.term === term ? this.of(term) : null;
    if (known !== null && known !== from) {
      if (leader !== null) return false;
      if (log.lastTerm === term) ledTwice(term, known, from);
    }
    if (message.kind === 'append-entries' && message.term >= term) assertSameLeaders(log, message.entries);
    return true;
  }
}

function assertSameLeaders(log: LogView, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const said = leadersIn(entry);
    if (said === null) continue;
    assertSame(log, entry.term, said.leader);
    if (said.before !== null) assertSame(log, said.before.term, said.before.leader);
  }
}

function assertSame(log: LogView, term: Term, leader: NodeId): void {
  const known = leaderNamedIn(log, term);
  if (known !== null && known !== leader) ledTwice(term, known, leader);
}

function ledTwice(term: Term, known: NodeId, other: NodeId): never {
  differentHistory(
    `term ${term} was led by ${known}, whose entries this node has, and by ${other}, whose entries the others have: another node's disk has lost its vote`,
  );
}

function wordOf(self: NodeId, log: LogView): Uint8Array {
  const before = leaderNamedIn(log, log.lastTerm);
  return new TextEncoder().encode(JSON.stringify(before === null ? [self] : [self, log.lastTerm, before]));
}

/** Null if the no-op of this term is not in the log, or is one of an earlier release, which says nothing. */
function leaderNamedIn(log: LogView, term: Term): NodeId | null {
  let low: number = log.firstIndex;
  let high = log.lastIndex + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (log.entryAt(logIndex(middle)).term >= term) high = middle;
    else low = middle + 1;
  }
  if (low > log.lastIndex) return null;
  const first = log.entryAt(logIndex(low));
  return first.term === term ? (leadersIn(first)?.leader ?? null) : null;
}

function leadersIn({ kind, payload }: Entry): Leaders | null {
  if (kind !== 'noop' || payload.byteLength === 0) return null;
  try {
    const [leader, term, before] = JSON.parse(new TextDecoder().decode(payload)) as [NodeId, Term, NodeId?];
    return { leader, before: before === undefined ? null : { term, leader: before } };
  } catch {
    // Of a later release, which says it in another way.
    return null;
  }
}

const TAKES_PART = 'this node cannot vote until it has copied the missing data from the others';

/** Why a node that belonged to the cluster by its folder does not any more, for people. */
export const WHY_SUPERSEDED = `its data folder is outdated: the cluster knows a newer one; ${TAKES_PART}`;

/** Why a node does not vote that the cluster has let go, for people. */
export const WHY_REMOVED = 'it was removed from the cluster, and does not vote';

/** Why a node that is `recovering` is, for people. `found`: what was wrong with its folder at this start, if anything was. */
export function whyRecovering(
  {
    standing,
    isRemoved,
    neverVotes,
  }: { readonly standing: Standing; readonly isRemoved: boolean; readonly neverVotes: boolean },
  found: string | null,
  { joining }: { readonly joining: boolean },
): string | null {
  if (standing === 'voting' || neverVotes) return null;
  if (isRemoved) return WHY_REMOVED;
  const unsaid = joining
    ? 'it is new to this cluster, or has a new data folder'
    : 'its data folder is new, outdated or damaged';
  // What was found says it already.
  return found ?? `${unsaid}; ${TAKES_PART}`;
}

const WHY_DISKS_FORGET =
  'That happens with unsafe write caches, or when an old copy of a folder is restored.';
const START_AGAIN =
  'Start the node again: it will copy what is missing from the others before it votes. ' +
  `Also check the disk: it lost data that it had confirmed. ${WHY_DISKS_FORGET}`;
const START_EMPTY =
  'Start the node again: it will set its log aside, and copy everything from the others before it votes. ' +
  `Also check the disks of all nodes: one has lost data that it had confirmed. ${WHY_DISKS_FORGET}`;

/**
 * Others have proved that this node's disk forgot something. Unless that is noted the next start vouches for the disk again, and as soon as those who know
 * better are away, an acknowledged command is lost. Throws a `DiskForgotError` that says what to do; always.
 */
export function noteForgotten(
  error: DiskForgotError,
  note: ((what: string, log: ForgottenLog) => void) | undefined,
): never {
  const isUseless = error instanceof DifferentHistoryError;
  if (note === undefined) throw error;
  try {
    note(error.message, isUseless ? 'useless' : 'incomplete');
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new DiskForgotError(
      `${error.message}. The node must record this in its data folder before it votes, and could not (${why}). Fix that, and start the node ` +
        'again while the others run.',
      { cause },
    );
  }
  throw new DiskForgotError(`${error.message}. ${isUseless ? START_EMPTY : START_AGAIN}`, { cause: error });
}

/** Without a leader for so many election timeouts, that too few are left is no passing impression. */
const SURE_AFTER_TIMES = 3;

/** Notices that a cluster cannot elect a leader any more: a majority of its voters came back without their data. */
export class LostMajorityWatch {
  readonly #recoverWords: string;
  #times = 0;
  #why: string | null = null;

  /** `recoverWords`: tells an operator how to start again from the data of one node. */
  constructor(recoverWords = 'run conclave recover') {
    this.#recoverWords = recoverWords;
  }

  /** For people; null as long as enough are left. */
  get why(): string | null {
    return this.#why;
  }

  /**
   * Looks once in an election timeout. `folderOf`: with which folder a node is here, undefined of one that is not. Returns what is to be said: once for
   * each time that it comes to be so, else null.
   */
  look(
    leader: NodeId | null,
    members: readonly ClusterMember[],
    folderOf: (node: NodeId) => string | undefined,
  ): string | null {
    const why = leader === null ? whyNoMajority(members, folderOf, this.#recoverWords) : null;
    this.#times = why === null ? 0 : this.#times + 1;
    const before = this.#why;
    this.#why = this.#times >= SURE_AFTER_TIMES ? why : null;
    return this.#why === before ? null : this.#why;
  }
}

function whyNoMajority(
  members: readonly ClusterMember[],
  folderOf: (node: NodeId) => string | undefined,
  recoverWords: string,
): string | null {
  const voters = members.filter(({ role }) => role === 'voter');
  const lost = voters.filter(({ id, folderId }) => (folderOf(id) ?? folderId) !== folderId);
  const left = voters.filter((voter) => !lost.includes(voter));
  if (lost.length === 0 || left.length >= majorityOf(voters.length)) return null;
  const names = (list: readonly ClusterMember[]): string => list.map(({ id }) => id).join(' and ');
  const data =
    left.length === 0 ? 'no node here has' : `only ${names(left)} ${left.length === 1 ? 'has' : 'have'}`;
  return (
    `an operator: ${names(lost)} came back with other data folders, and ${data} the data of this cluster, which is not a majority of ${voters.length}. ` +
    `If a volume is not mounted, mount it and start its node again. If the data is lost, ${recoverWords}: it starts a new cluster from the data of one node`
  );
}
