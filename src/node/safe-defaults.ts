/*
 * Replaces a chat's unsafe defaults (open sign-up, limits that delete history) before this node serves it.
 * `default-changes.ts` builds the commands, and names the "markers": shared settings that record the job as
 * done. The leader usually submits them. One of release 1.2.0 does not, so the other nodes soon step in.
 *
 * If two nodes submitted them, the slower one could undo what an operator has chosen in between. So:
 * 1. Each node that finds changes due writes a "claim" to the audit log, with its incarnation (run number).
 * 2. The earliest claim wins. A claim is void once its node has a new incarnation, as after a restart,
 *    because the log then ignores the commands of the old one.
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
/** No step is due while commands are in flight. Their outcome sets the next time. */
const AFTER_OUTCOME = Infinity;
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

    // Other nodes may be waiting behind this node's claim, so it must end that even if no change is due.
    const changes = dueChanges(machine, config);
    if (changes === null && ownClaim === undefined) return this.#finish();
    if (incarnation === null) return;

    if (ownClaim === undefined) {
      this.#dueSinceMs ??= nowMs;
      if (!isLeader() && nowMs - this.#dueSinceMs < LEADER_FIRST_MS) return;

      // A claim deletes a setting that does not exist, which leaves only an audit entry. `clock` dates it.
      const claim = settingsCommand([{ name: `claim.${self}.${incarnation}`, value: null }]);
      return this.#submit([{ kind: 'clock', wallTimeMs: wallTimeMs() }, claim], nowMs);
    }
    if (ownClaim !== claims[0]) return;

    // Store only the markers that fit. Otherwise the command would be refused, and the claims never end.
    const freeSlots = MAX_SHARED - machine.people().sharedSettings.size;
    const value = `${machine.time.clusterMs}`;
    const markers = (changes?.markers ?? []).slice(0, freeSlots).map((name) => ({ name, value }));

    // The node serves even if the rules refuse a change, such as open sign-up in a chat with guests.
    this.#submit([...(changes?.commands ?? []), settingsCommand(markers)], nowMs, () => this.#finish());
  }

  /** Commands are applied in the order of their submission, so the last one's outcome covers all. */
  #submit(commands: readonly CommandBody[], nowMs: number, onApplied?: () => void): void {
    this.#nextStepAtMs = AFTER_OUTCOME;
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

const settingsCommand = (values: readonly { name: string; value: string | null }[]): CommandBody =>
  operate(SAFE_DEFAULTS, { kind: 'settings', values });

/** The claims that have not ended, earliest first. */
function openClaims(machine: ChatMachine): readonly Claim[] {
  let claims: Claim[] = [];
  for (const { note } of machine.people().auditLog.filter(isBookkeeping)) {
    const [, node, incarnation] = CLAIM.exec(note) ?? [];
    // The only other kind of entry is a winner's last command (step 3), which ends all earlier claims.
    if (node === undefined) claims = [];
    else claims.push({ node: node as NodeId, incarnation: Number(incarnation) });
  }
  return claims.filter(({ node, incarnation }) => machine.incarnationOf(node) === incarnation);
}
