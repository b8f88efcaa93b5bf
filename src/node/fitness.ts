/*
 * Decides whether users are better off on another node. A proxy asks that in its health check, and so does
 * keepalived, which moves the site's floating IP address between the machines.
 *
 * A node that is ready can still lack a valid certificate, a disk that responds, or the space for uploads.
 * If every such node failed the check, one expired certificate would leave no node to serve. So a node
 * "steps back" (fails the check) only while a ready peer has a higher rank (`rankOf`).
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { NodeId } from '../base/ordered-log.ts';
import { LOG_RESERVE_BYTES } from '../uploads/file-folder.ts';

/** The route on the peer port at which a node reports its fitness. */
export const FITNESS_PATH = '/fitness';

/** keepalived asks every second, so a longer pause means that it does not run. */
const KEEPALIVED_SILENCE_MS = 3_000;
/** Anybody can cause a check, so all checks within this time share one round of requests. */
const ASK_EVERY_MS = 500;
/** A check must end within a second, even if a peer is silent. */
const WAIT_FOR_PEERS_MS = 400;
/** A slow peer's last report counts for this long, so that one late reply does not reverse the decision. */
const REPORT_VALID_MS = 3_000;

/** `isChecked` means that the node's keepalived runs. */
const Report = z.object({ rank: z.number(), isReady: z.boolean(), isChecked: z.boolean() });
type Report = z.output<typeof Report>;

export interface Condition {
  /** Whether the site's certificate is valid. A node without a site needs none. */
  readonly hasCertificate: boolean;
  /** A disk that hangs is slow first. keepalived needs seconds to act, so it must hear of that early. */
  readonly isDiskSlow: boolean;
  /** `Infinity` if unknown. */
  readonly freeBytes: number;
  readonly maxUploadBytes: number;
}

export interface FitnessParts {
  readonly condition: () => Condition;
  readonly isReady: () => boolean;
  readonly others: () => readonly NodeId[];
  /** Resolves with the peer's `report()`. */
  readonly ask: (peer: NodeId) => Promise<string>;
  /** A monotonic clock. */
  readonly nowMs: () => number;
}

/** A rank is the sum of these. A certificate beats all the rest (6 > 3 + 1 + 1), and speed beats space. */
const POINTS = { certificate: 6, fastDisk: 3, spaceForSmallUploads: 1, spaceForLargestUpload: 1 };
const TOP_RANK = Object.values(POINTS).reduce((sum, points) => sum + points);

function rankOf({ hasCertificate, isDiskSlow, freeBytes, maxUploadBytes }: Condition): number {
  return (
    POINTS.certificate * Number(hasCertificate) +
    POINTS.fastDisk * Number(!isDiskSlow) +
    POINTS.spaceForSmallUploads * Number(freeBytes > LOG_RESERVE_BYTES) +
    POINTS.spaceForLargestUpload * Number(freeBytes >= LOG_RESERVE_BYTES + maxUploadBytes)
  );
}

function lackOf({ hasCertificate, isDiskSlow }: Condition): string {
  if (!hasCertificate) return 'no valid certificate';
  return isDiskSlow ? 'a slow disk' : 'too little disk space for uploads';
}

export class Fitness {
  readonly #parts: FitnessParts;
  readonly #reports = new Map<NodeId, Report & { readonly atMs: number }>();
  /** The peers whose reply is outstanding, so that requests to a silent one do not pile up. */
  readonly #asking = new Set<NodeId>();
  /** The latest round of requests to the peers. */
  #round = { atMs: -Infinity, ended: Promise.resolve() };
  #checkedAtMs = -Infinity;

  constructor(parts: FitnessParts) {
    this.#parts = parts;
  }

  /** The time since keepalived last asked; `Infinity` if it never has. */
  get uncheckedForMs(): number {
    return this.#parts.nowMs() - this.#checkedAtMs;
  }

  /** Whether this machine's keepalived runs, and so could take the floating address. */
  get isChecked(): boolean {
    return this.uncheckedForMs < KEEPALIVED_SILENCE_MS;
  }

  /** The reply to a peer. */
  report(): string {
    const { condition, isReady } = this.#parts;
    const report: Report = { rank: rankOf(condition()), isReady: isReady(), isChecked: this.isChecked };
    return JSON.stringify(report);
  }

  /**
   * Why this node should get no users; null if no ready peer is better off.
   * @param asker for `keepalived`, a peer counts only if its own keepalived runs and can take the address.
   */
  async reasonToStepBack(asker: 'keepalived' | 'proxy'): Promise<string | null> {
    const { nowMs, others } = this.#parts;
    if (asker === 'keepalived') this.#checkedAtMs = nowMs();

    // A proxy acts on one failed check, and one slow write is no reason to move its users.
    const condition = { ...this.#parts.condition(), ...(asker === 'proxy' && { isDiskSlow: false }) };
    const rank = rankOf(condition);
    if (rank === TOP_RANK) return null;

    await this.#askPeers();
    const better = others().find((peer) => {
      const report = this.#reports.get(peer);
      if (report === undefined || nowMs() - report.atMs >= REPORT_VALID_MS) return false;
      return report.isReady && report.rank > rank && (asker === 'proxy' || report.isChecked);
    });
    if (better === undefined) return null;

    return `this node has ${lackOf(condition)}, and ${better} is better off`;
  }

  #askPeers(): Promise<void> {
    const atMs = this.#parts.nowMs();
    if (atMs - this.#round.atMs < ASK_EVERY_MS) return this.#round.ended;

    const toAsk = this.#parts.others().filter((peer) => !this.#asking.has(peer));
    const replies = Promise.all(toAsk.map((peer) => this.#askPeer(peer)));
    const timeout = sleep(WAIT_FOR_PEERS_MS, undefined, { ref: false });
    this.#round = { atMs, ended: Promise.race([replies, timeout]).then(() => undefined) };
    return this.#round.ended;
  }

  async #askPeer(peer: NodeId): Promise<void> {
    this.#asking.add(peer);
    try {
      const report = Report.parse(JSON.parse(await this.#parts.ask(peer)));
      this.#reports.set(peer, { ...report, atMs: this.#parts.nowMs() });
    } catch {
      // The peer is down, or runs a release without this route.
      this.#reports.delete(peer);
    } finally {
      this.#asking.delete(peer);
    }
  }
}
