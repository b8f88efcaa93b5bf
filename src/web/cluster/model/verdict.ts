/*
 * The headline of the cluster page, which sums up the cluster's health. It is computed from each node's
 * latest periodic report (`sample`), and from its "presence", which is whether the page finds it up, down or
 * silent.
 */

import { assessCopies, lackingText, type Copies } from '../../../status/file-copies.ts';
import {
  countSpareNodes,
  countSpareVotes,
  findLeader,
  followersOf,
  quorumOf,
  stalledMajorityText,
} from '../../../status/verdict.ts';
import { presenceOf, formatDuration, type ClusterView, type NodeView } from './cluster-view.ts';

/** A one-sentence summary of the cluster's health. */
export interface Verdict {
  /**
   * `led`: a leader has a majority. `opening`: the page is still connecting. `no-quorum`: fewer than a
   * majority are up. `unheard`: too few nodes respond, but the browser may be the problem.
   */
  readonly kind: 'opening' | 'starting' | 'led' | 'electing' | 'no-quorum' | 'unheard';
  readonly text: string;
  /** The leader, if it has a majority; else null. */
  readonly leader: string | null;
  readonly term: number;
  /** How many more nodes can fail without stopping the chat or losing a file. */
  readonly spare: number;
}

/**
 * Summarizes the cluster's health.
 * @param lastLeaderAtMs when there last was a leader; null if the page has seen none.
 */
export function summarizeHealth(view: ClusterView, lastLeaderAtMs: number | null, nowMs: number): Verdict {
  const voters = view.nodes.filter(({ member }) => member === 'voter');
  const votersUp = voters.filter((node) => presenceOf(view, node, nowMs) === 'up');
  const term = Math.max(0, ...votersUp.map(({ sample }) => sample?.term ?? 0));
  const leaderless = (kind: Verdict['kind'], text: string): Verdict => ({
    kind,
    text,
    leader: null,
    term,
    spare: 0,
  });

  if (voters.every((node) => presenceOf(view, node, nowMs) === 'opening'))
    return leaderless('opening', 'connecting to the nodes');

  // `spareVotes` is how many more voters follow the leader than a majority needs. It is negative without one.
  const samples = votersUp.flatMap(({ sample }) => sample ?? []);
  const leader = findLeader(samples);
  const spareVotes = countSpareVotes(followersOf(leader, samples).length, voters.length);
  if (leader !== null && spareVotes >= 0) return ledVerdict(leader, spareVotes, fileCopiesOf(view, nowMs));

  const stalled = stalledMajorityText(samples, voters.length);
  if (stalled !== null) return leaderless('no-quorum', stalled);

  // No leader has a majority. Either too few nodes are up, or they have yet to elect one.
  const outageMs = lastLeaderAtMs === null ? null : nowMs - lastLeaderAtMs;
  const quorum = quorumOf(voters.length);
  if (votersUp.length < quorum) {
    const uncertainty = uncertaintyReason(view, voters, { missing: quorum - votersUp.length, nowMs });
    if (uncertainty !== null) return leaderless('unheard', uncertainty);
    const durationText = outageMs === null ? '' : ` for ${formatDuration(outageMs)}`;
    return leaderless(
      'no-quorum',
      `no majority${durationText}: ${votersUp.length} of ${voters.length} nodes up, need ${quorum}`,
    );
  }

  if (votersUp.some(({ sample }) => sample?.role === 'starting'))
    return leaderless('starting', 'the cluster is starting');
  return leaderless('electing', outageMs === null ? 'electing' : `electing, ${formatDuration(outageMs)}`);
}

/** The verdict while a leader has a majority, with `spareVotes` more votes than it needs. */
function ledVerdict(
  { node, term }: { readonly node: string; readonly term: number },
  spareVotes: number,
  copies: Copies,
): Verdict {
  const spare = countSpareNodes(spareVotes, copies);
  const nodes = spare === 1 ? 'node' : 'nodes';
  const toleranceText = spare === 0 ? "can't lose another node" : `can lose ${spare} more ${nodes}`;

  // Uploaded files may have too few copies, and then allow fewer failures than the votes do.
  const reason = spare < spareVotes ? `: ${lackingText(copies)}` : '';
  const text = `leader ${node}, term ${term}, ${toleranceText}${reason}`;
  return { kind: 'led', text, leader: node, term, spare };
}

/**
 * Returns the verdict's text without its duration, such as ` for 2.4 s` or `, 40 ms`, so that screen readers
 * do not announce every tick.
 */
export const withoutDuration = ({ text }: Verdict): string =>
  text.replace(/(,| for) [\d.]+ (ms|s|min|h)(?=$|[:.])/, '');

/**
 * Checks the copies of uploaded files on the nodes that are up. Learners count, because they store files too.
 */
const fileCopiesOf = (view: ClusterView, nowMs: number): Copies =>
  assessCopies(
    view.nodes.flatMap((node) =>
      node.sample === null || node.sample.diskStalled === true || presenceOf(view, node, nowMs) !== 'up'
        ? []
        : [{ node: node.id, appliedIndex: node.sample.appliedIndex, files: node.sample.files }],
    ),
  );

/**
 * Returns why the page cannot determine whether there is a majority, or null if it can. `missing` is the
 * number of further nodes that a majority needs.
 */
function uncertaintyReason(
  view: ClusterView,
  voters: readonly NodeView[],
  { missing, nowMs }: { readonly missing: number; readonly nowMs: number },
): string | null {
  const votersWith = (presence: string): readonly NodeView[] =>
    voters.filter((node) => presenceOf(view, node, nowMs) === presence);

  // If the silent nodes would complete a majority, they may only be slow.
  const silent = votersWith('silent');
  if (silent.length >= missing) {
    const sinceMs = nowMs - Math.max(...silent.map(({ heardAtMs }) => heardAtMs ?? 0));
    const names = silent.length === voters.length ? 'any node' : silent.map(({ id }) => id).join(' and ');
    return `no response from ${names} for ${formatDuration(sinceMs)}. Is this machine busy?`;
  }

  // If `conclave up` reports stopped processes, the outage is real and not a problem of the browser.
  const isRealOutage = view.controls?.some(({ state }) => state !== 'running') === true;
  return votersWith('down').length === voters.length && !isRealOutage
    ? 'no node can be reached from this browser'
    : null;
}
