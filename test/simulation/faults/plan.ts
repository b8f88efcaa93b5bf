import type { Misread } from '../../support/memory-file.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { Load } from '../clients/direct-load.ts';
import type { Access, StalledFile } from '../world/file-stalls.ts';
import type { WorldSettings } from '../world/settings.ts';

/** Network and clock conditions of a run. Probabilities range from 0 to 1. */
export interface Weather {
  readonly loss: number;
  readonly duplicate: number;
  /** A copy that arrives seconds later, perhaps after both nodes have restarted. */
  readonly lateDuplicate: number;
  /**
   * The share of frames from earlier connections, or earlier processes, that are replayed on the next
   * connection.
   */
  readonly ghosts: number;
  /** Messages that are delayed so long that others overtake them. */
  readonly straggler: number;
  readonly stragglerMs: number;
  readonly latencyMs: number;
  /** The speed of each node's clock; 1 is exact. */
  readonly clockRates: readonly number[];
  /** How often a client's connection breaks right after a command or a reply. */
  readonly clientReset: number;
  /** How often a node that reads its clock finds its turn's time used up, as on an overloaded CPU. */
  readonly slowTurns: number;
}

/** The event, at or after `atMs`, at which a node crashes. */
export type Moment =
  | 'at-once'
  | 'write-issued'
  | 'write-done'
  | 'sync-issued'
  | 'sync-done'
  | 'frame-sent'
  | 'vote-sent'
  | 'commit-advanced'
  | 'became-leader'
  | 'snapshot-taken'
  | 'snapshot-sent'
  | 'snapshot-arrives'
  /** The leader has learned that a follower received part of a snapshot. */
  | 'snapshot-half-way'
  | 'snapshot-received'
  | 'snapshot-installed'
  | 'became-candidate';

/**
 * What a crash loses. `process` keeps all that was handed to the operating system, and `power` only what was
 * synced. Of the rest, `keep` percent of the sectors survive.
 */
export type Loss =
  | { readonly of: 'process'; readonly keep: number }
  | { readonly of: 'power'; readonly keep: number }
  /**
   * The disk confirmed the current batch but lost part of it, before it was acknowledged. The log may be
   * found suspect, and the node then does not vote until it is readmitted. Counts against the budget.
   */
  | { readonly of: 'power-and-batch'; readonly keep: number };

export type Damage =
  | 'flip'
  /** A bit in the last batch, so that only the segment mark distinguishes it from a torn write. */
  | 'flip-end'
  /** A bit in each snapshot. */
  | 'flip-snapshot'
  /** A bit in a segment's header or marks. */
  | 'flip-mark'
  /** A bit in the folder's identity file. */
  | 'flip-identity'
  /** A segment is gone. */
  | 'cut'
  /** The end of the log is gone, up to a third of it. */
  | 'cut-short'
  /** The end of the last segment is gone, along with both marks that would reveal that. */
  | 'unmarked'
  /** The folder is empty. */
  | 'wipe'
  /** The folder is empty, and on another machine (`replaced-machine.ts`). */
  | 'replaced'
  /** The folder is replaced by that of a node with the same ID in another cluster. */
  | 'foreign'
  /** The folder, or only its log, is replaced by that of another node of this cluster. */
  | 'misplaced';

/**
 * `again`: adds a removed node with its old folder. `remove-once`: the removal is not retried if the leader
 * loses it. `promote`: makes a non-voter a voter. `replace-twice`: the first successor is unreachable, and is
 * replaced in turn.
 */
export type MembersChange =
  | 'add'
  | 'remove'
  | 'remove-once'
  | 'remove-leader'
  | 'replace'
  | 'replace-leader'
  | 'replace-twice'
  | 'again'
  | 'add-non-voter'
  | 'promote'
  | 'remove-non-voter';

/**
 * How many disks may be destroyed at a time. A disk counts until its node has recovered.
 * `within`: a minority. Nothing acknowledged may be lost.
 * `over`: all but one. No answer may be wrong, a blocked node must report why, and nothing may be deleted.
 */
export type Budget = 'within' | 'over';

interface Timed {
  /** Selects the fault's random stream, which stays the same when other faults are removed. */
  readonly id: number;
  readonly atMs: number;
}

export type Fault = Timed &
  (
    | {
        readonly kind: 'crash';
        readonly node: NodeId;
        readonly moment: Moment;
        readonly loss: Loss;
        readonly downMs: number;
      }
    /** Hits the current leader. The others continue without it, and it returns with a diverged log. */
    | {
        readonly kind: 'leader';
        /**
         * `overtaken`: it is isolated. Once its successor has committed an entry, the others take snapshots
         * and drop their logs. It then returns with a diverged log that reaches beyond those snapshots.
         * `in-turn`: it is isolated until its successor has reached one follower. Then the successor is
         * isolated, and so on.
         * `comeback`: while its log reads stall, it is isolated, replaced, and made the leader again.
         * `returns`: its uncommitted entries are truncated, and it leads again before anything is committed.
         * `failed-transfer`: it refuses proposals while it hands over to a node that cannot hear it.
         * `half-heard`: briefly only one follower receives its messages, and then its process dies.
         * `succession`: it is isolated. Its successor dies right after the election, and it returns (Figure
         * 8).
         */
        readonly suffers:
          | 'isolation'
          | 'deafness'
          | 'pause'
          | 'crash'
          | 'hung-disk'
          | 'succession'
          | 'overtaken'
          | 'in-turn'
          | 'comeback'
          | 'returns'
          | 'failed-transfer'
          | 'half-heard'
          | 'transfer';
        readonly forMs: number;
      }
    /** Several nodes die in the same instant, as in a power cut of the whole rack. */
    | {
        readonly kind: 'crash-all';
        readonly nodes: readonly NodeId[];
        readonly loss: Loss;
        readonly downMs: number;
      }
    | { readonly kind: 'pause'; readonly node: NodeId; readonly forMs: number }
    /** The node runs but gets no ticks. Afterwards it gets `bunch` ticks at once. */
    | { readonly kind: 'stall-ticks'; readonly node: NodeId; readonly forMs: number; readonly bunch: number }
    | {
        readonly kind: 'cut';
        readonly from: readonly NodeId[];
        readonly to: readonly NodeId[];
        /** The directions that are cut: only from `from` to `to`, or both. */
        readonly directions: 'one' | 'both';
        readonly forMs: number;
      }
    /** The connection between two nodes is alternately cut and restored, for `everyMs` each. */
    | {
        readonly kind: 'flap';
        readonly a: NodeId;
        readonly b: NodeId;
        readonly everyMs: number;
        readonly forMs: number;
      }
    /**
     * A long frame blocks this node's connections, or the leader's. Heartbeats overtake it, and arrive again
     * behind it. `stalls`: no bytes arrive any more, so the copies soon stop counting, and the connections
     * are reset in the end.
     */
    | {
        readonly kind: 'backlog';
        readonly node: NodeId | 'leader';
        readonly stalls: boolean;
        readonly forMs: number;
      }
    /** The operator removes all members but one, and then adds them again. */
    | { readonly kind: 'shrink'; readonly luck: number }
    | { readonly kind: 'reset-link'; readonly a: NodeId; readonly b: NodeId }
    | { readonly kind: 'slow-disk'; readonly node: NodeId; readonly factor: number; readonly forMs: number }
    /**
     * The node gets one turn every `everyMs` and applies one entry in it, so it falls behind the commit
     * index.
     */
    | {
        readonly kind: 'short-turns';
        readonly node: NodeId;
        readonly everyMs: number;
        readonly forMs: number;
      }
    /** Calls on one file complete only when the stall ends. Those on the node's other files overtake them. */
    | {
        readonly kind: 'stall-file';
        readonly node: NodeId | 'leader';
        readonly file: StalledFile;
        readonly access: readonly Access[];
        readonly forMs: number;
      }
    | { readonly kind: 'hang-disk'; readonly node: NodeId; readonly forMs: number }
    | {
        readonly kind: 'fail-disk';
        readonly node: NodeId;
        readonly operation: 'write' | 'sync';
        readonly downMs: number;
      }
    /** `copies`: a copy-on-write file system, which needs free space even to overwrite. */
    | { readonly kind: 'full-disk'; readonly node: NodeId; readonly forMs: number; readonly copies?: true }
    /** Durable data is destroyed while the node is down. Counts against the budget. */
    | {
        readonly kind: 'damage';
        readonly node: NodeId;
        readonly how: Damage;
        readonly downMs: number;
      }
    /** The same for a non-voter, if there is one. `luck` chooses it. */
    | {
        readonly kind: 'damage-non-voter';
        readonly luck: number;
        readonly how: Damage;
        readonly downMs: number;
      }
    /** Commands go straight to a node's ordered log. */
    | ({ readonly kind: 'load' } & Load)
    /**
     * The power fails during startup, in the `call`-th disk call that changes something. If startup makes
     * fewer calls, it fails during the first write afterwards. Counts as a `power-and-batch` crash.
     */
    | {
        readonly kind: 'cut-start';
        readonly node: NodeId;
        readonly call: number;
        readonly keep: number;
        readonly downMs: number;
      }
    /**
     * The last written log segment, or the whole folder except its identity file, is rolled back by `byMs`,
     * marks included. Happens only if the other nodes have all the lost entries (`disk-rollback.ts`).
     */
    | {
        readonly kind: 'goes-back';
        readonly node: NodeId;
        readonly what: 'segment' | 'folder';
        readonly byMs: number;
        readonly downMs: number;
      }
    /** A disk returns a wrong bit of the log until the operator repairs it. Only in a single-node cluster. */
    | { readonly kind: 'misread'; readonly node: NodeId; readonly downMs: number }
    /**
     * Reads of log entries fail for a while with too many open files, or hang. Writes go on. `restarts`: the
     * node starts again first, so that uncommitted entries may be only on its disk.
     */
    | {
        readonly kind: 'stall-reads';
        readonly node: NodeId | 'leader';
        readonly how: 'fail' | 'hang';
        readonly restarts: boolean;
        readonly forMs: number;
      }
    /** One committed and applied entry of the leader's log cannot be read until its process ends. */
    | { readonly kind: 'unreadable-entry'; readonly luck: number }
    /** The node's next read of its history file fails, or returns wrong bytes. */
    | { readonly kind: 'history-misread'; readonly node: NodeId; readonly how: Misread }
    /** The node ends its log segment, and a moment later takes a snapshot and drops the ended segments. */
    | { readonly kind: 'purge-log'; readonly node: NodeId; readonly afterMs: number }
    /** The history file cannot grow for a while. */
    | { readonly kind: 'history-full'; readonly node: NodeId; readonly forMs: number }
    /** The disks of several nodes are full at the same time. */
    | { readonly kind: 'full-disks'; readonly nodes: readonly NodeId[]; readonly forMs: number }
    /** The operator changes the membership, and retries for a while. */
    | { readonly kind: 'members'; readonly change: MembersChange; readonly luck: number }
    /**
     * All spare nodes are added at once.
     * `together`: once their folders are registered, their disks hang until the same moment.
     * `unheard`: the leader dies after appending a promotion that the promoted node never received.
     */
    | { readonly kind: 'newcomers'; readonly forMs: number; readonly fate: 'together' | 'unheard' }
    | { readonly kind: 'take-snapshot'; readonly node: NodeId }
    /**
     * The node restarts with the next release, or with the current one if the version has not been raised.
     */
    | {
        readonly kind: 'release';
        readonly node: NodeId;
        readonly to: 'next' | 'this';
        readonly downMs: number;
      }
    /**
     * A rolling upgrade: the nodes restart with the next release one by one, and the operator raises the
     * version.
     */
    | { readonly kind: 'roll'; readonly everyMs: number }
    /** A leadership transfer. Without `to`, the most up-to-date follower takes over. */
    | { readonly kind: 'transfer'; readonly node: NodeId; readonly to?: NodeId }
    /** The node shuts down gracefully, and restarts after `downMs`. */
    | { readonly kind: 'leave'; readonly node: NodeId; readonly downMs: number }
    | {
        readonly kind: 'client-cut';
        readonly client: number;
        readonly node: NodeId;
        readonly forMs: number;
      }
    | { readonly kind: 'client-reset'; readonly client: number }
    /** A slow client that reads nothing for `forMs`, and then resumes or disconnects. */
    | {
        readonly kind: 'client-stall';
        readonly client: number;
        readonly forMs: number;
        readonly ending: 'reads-on' | 'is-gone';
      }
    | { readonly kind: 'client-restart'; readonly client: number; readonly downMs: number }
  );

/** Everything that a run depends on. The same plan gives the same run, to the last byte. */
export interface Plan {
  readonly seed: number;
  /** Extra command-line options that are needed to generate this plan from its seed. */
  readonly drawnWith: readonly string[];
  readonly nodes: number;
  /** Machines that may join. */
  readonly spares: number;
  /**
   * The number of device clients, which use rooms. Such a run also has an `AccountOperator`, and its shared
   * accounts use all kinds of logins.
   */
  readonly devices?: number;
  /** Whether an operator invites a guest, who has one further device. Sign-up then needs an invitation. */
  readonly hasGuest?: true;
  /**
   * When the cluster is upgraded to the next release, apart from any fault `roll`. `at-birth`: its nodes
   * start with that release.
   */
  readonly upgrade?: 'at-birth' | { readonly afterMs: number };
  /** Whether history is small, and devices often send and pin messages with several files. */
  readonly retention?: true;
  /**
   * Whether the operator sets `whenFull=refuse`, and now and then switches back for a moment. Such a run also
   * has a `CleanupOperator`.
   */
  readonly refuses?: true;
  /** Whether devices set, change and cancel timers. Days then pass quickly. */
  readonly timers?: true;
  /** Whether an operator imports another chat and undoes that, and users get emails about missed messages. */
  readonly outside?: true;
  /** Whether shared accounts join rooms. Once deleted, they leave one room per command. */
  readonly departures?: true;
  /**
   * A dense workload for the `wild` clients and the operator, which is chosen from the reference model's
   * state. Each client then prefers one shared account.
   */
  readonly guided?: 'administrators' | 'webhooks';
  /**
   * Whether the operator knows of destroyed disks before the leader does, and so keeps the nodes that are
   * needed.
   */
  readonly operatorKnowsDisks?: true;
  /** Whether the operator names the data folder of a node that is to be added. */
  readonly namesFolders?: true;
  /**
   * Whether the nodes start on the next release, but only a leader that is about to be interrupted is asked
   * to raise the version.
   */
  readonly raisesLate?: true;
  /** Whether each node draws its random numbers from its own part of their range (`draw-range.ts`). */
  readonly spreadsDraws?: true;
  /**
   * How long faults and clients run, in simulated time. Then all faults end, and the cluster must recover.
   */
  readonly forMs: number;
  /** Ends the fault phase early, after this many events; null: never. */
  readonly steps: number | null;
  readonly budget: Budget;
  /** `stormy`: faults begin while the cluster is still bootstrapping. */
  readonly birth: 'calm' | 'stormy';
  /** `hello` clients with their own accounts, whose messages are all tracked. */
  readonly certainClients: number;
  /** `hello` clients that log in to any shared account, read its mailbox and delete it. */
  readonly wildClients: number;
  /** Terminal users on plain connections. */
  readonly people: number;
  /** Mean time between the commands of one client. */
  readonly thinkMs: number;
  readonly weather: Weather;
  readonly settings: WorldSettings;
  readonly faults: readonly Fault[];
}
