/*
 * Submits the changes of `default-changes.ts`. Until they are applied, the node serves nothing, because any
 * command could sign up a stranger or delete old messages. The leader usually makes them. A leader of release
 * 1.2.0 does not, so the other nodes step in after a moment.
 *
 * Only one node may have changes in flight, because a late command could undo what an operator has chosen
 * since. So the nodes take three steps:
 * 1. Each writes a "claim" to the audit log.
 * 2. The earliest claim wins, among those whose incarnation (run of the node) is still current. The log
 *    ignores the commands of any other incarnation.
 * 3. The winner submits the changes. Its last command stores the markers, and ends all claims.
 */

import type { ChatMachine } from '../chat/chat-machine.ts';
import type { CommandBody } from '../chat/commands/index.ts';
import type { NodeId } from '../chat/ids.ts';
import { MAX_SHARED } from '../chat/state/settings-and-hooks.ts';
import { FLOOR } from '../chat/version-table.ts';
import { SAFE_DEFAULTS, isBookkeeping } from '../chat/views/audit-entries.ts';
import type { ClusterConfig } from '../config/cluster-config.ts';
import type { NodeCommands } from '../transport/pipe/submissions.ts';
import { dueChanges, operate } from './default-changes.ts';

/** How long the other nodes leave the changes to the leader. */
const LEADER_FIRST_MS = 1_000;
const RETRY_MS = 200;
/** The note of a claim's audit entry, such as `claim.n2.7=` for incarnation 7 of node n2. */
const CLAIM = /^claim\.(.+)\.(\d+)=$/;

interface SafeDefaultsParts {
  readonly self: NodeId;
  /** The node's configuration, in which `signUp` may come from `CONCLAVE_SIGN_UP`. */
  readonly config: ClusterConfig;
  readonly machine: ChatMachine;
  /** This node's incarnation; null until it has caught up. */
  readonly incarnation: () => number | null;
  readonly isLeader: () => boolean;
  readonly wallTimeMs: () => number;
  readonly submit: NodeCommands['submitAtStart'];
  /** Called once, when the node may serve. */
  readonly onDone: () => void;
}

interface Claim {
  readonly node: NodeId;
  readonly incarnation: number;
}

export class SafeDefaults {
  readonly #parts: SafeDefaultsParts;
  #isPending = true;
  /** Infinity while commands are in flight. */
  #nextStepAtMs = 0;
  /** When this node had caught up, and first found changes due. */
  #dueSinceMs: number | null = null;

  constructor(parts: SafeDefaultsParts) {
    this.#parts = parts;
  }

  get isPending(): boolean {
    return this.#isPending;
  }

  /** Call this whenever the node is active. */
  poll(nowMs: number): void {
    const { self, config, machine, isLeader, wallTimeMs } = this.#parts;
    if (!this.#isPending || nowMs < this.#nextStepAtMs) return;
    // The leader has yet to raise the rules to the oldest version that this release serves.
    if (machine.rulesVersion < FLOOR) return;

    const incarnation = this.#parts.incarnation();
    const claims = openClaims(machine);
    const ownClaim = claims.find((it) => it.node === self && it.incarnation === incarnation);

    // A node whose claim is open must end it, even if nothing is left to do.
    const changes = dueChanges(machine, config);
    if (changes === null && ownClaim === undefined) return this.#finish();
    if (incarnation === null) return;

    if (ownClaim === undefined) {
      this.#dueSinceMs ??= nowMs;
      if (!isLeader() && nowMs - this.#dueSinceMs < LEADER_FIRST_MS) return;

      // A claim deletes a setting that does not exist, which leaves only an audit entry. `clock` dates it.
      const claim = store([{ name: `claim.${self}.${incarnation}`, value: null }]);
      return this.#submit([{ kind: 'clock', wallTimeMs: wallTimeMs() }, claim], nowMs);
    }
    if (ownClaim !== claims[0]) return;

    // Omit markers beyond the limit of shared settings. A refused command would never end the claims.
    const freeSlots = MAX_SHARED - machine.people().sharedSettings.size;
    const value = `${machine.time.clusterMs}`;
    const markers = store((changes?.markers ?? []).slice(0, freeSlots).map((name) => ({ name, value })));

    // The node serves even if the rules refuse a change, such as open sign-up in a chat with guests.
    this.#submit([...(changes?.commands ?? []), markers], nowMs, () => this.#finish());
  }

  /** Commands are applied in the order of their submission, so the last one's outcome covers all. */
  #submit(commands: readonly CommandBody[], nowMs: number, onApplied?: () => void): void {
    this.#nextStepAtMs = Infinity;
    this.#parts.submit(commands, (outcome) => {
      this.#nextStepAtMs = outcome === 'done' ? nowMs : nowMs + RETRY_MS;
      if (outcome === 'done') onApplied?.();
    });
  }

  #finish(): void {
    this.#isPending = false;
    this.#parts.onDone();
  }
}

const store = (values: readonly { name: string; value: string | null }[]): CommandBody =>
  operate(SAFE_DEFAULTS, { kind: 'settings', values });

/** The claims that have not ended, earliest first. */
function openClaims(machine: ChatMachine): readonly Claim[] {
  let claims: Claim[] = [];
  for (const { note } of machine.people().auditLog.filter(isBookkeeping)) {
    const [, node, incarnation] = CLAIM.exec(note) ?? [];
    // An entry that is no claim has stored the markers, which ends all earlier claims.
    if (node === undefined) claims = [];
    else claims.push({ node: node as NodeId, incarnation: Number(incarnation) });
  }
  return claims.filter(({ node, incarnation }) => machine.incarnationOf(node) === incarnation);
}
