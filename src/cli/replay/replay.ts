/*
 * `conclave replay` shows a cluster's last election. Each node keeps a recording of the recent inputs of its
 * Raft core. This fetches the recordings, runs the core on them again, compares its effects with the nodes',
 * checks each step against Raft's rules, and renders an HTML page.
 */

import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { CORE_RELEASE } from '../../raft/driver/flight-recorder.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { requestHttp, failureReason } from '../api/query-node.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import { checkSteps } from './check-steps.ts';
import { describeDivergence } from './explain.ts';
import { findNodes } from './find-nodes.ts';
import { renderPage } from './page.ts';
import { fetchRecordings, parseRecordings, type Recordings } from './recordings.ts';
import { replayRecording, type Divergence, type ReplayedRecording } from './replay-recording.ts';
import { buildDiagram } from './diagram.ts';

const TIMEOUT_MS = 10_000;

/** The worst first. A mismatch outranks a broken rule, because a faulty node can make others break one. */
const EXIT_CODES = { mismatch: EXIT.mismatch, illegal: EXIT.failed, unverified: EXIT.ok, verified: EXIT.ok };

export interface ReplayOptions extends ClusterOptions {
  /** Files to replay instead of the running cluster. */
  readonly from?: readonly string[];
  /** Print links for a browser instead of writing a page. */
  readonly link?: boolean;
}

export interface Replay {
  readonly page: string;
  readonly title: string;
  /** The worst result of any node, in the order of `EXIT_CODES`. */
  readonly verdict: keyof typeof EXIT_CODES;
  /** Warnings about nodes without a recording, and about unverified recordings. */
  readonly warnings: readonly string[];
  /** Nodes that differ from the core of their release, and steps that break a rule of Raft. */
  readonly violations: readonly string[];
}

/**
 * `conclave replay`: reruns the recorded inputs of each node's Raft core, and writes a page that shows the
 * last election step by step.
 */
export async function replayCommand(file: string, options: ReplayOptions): Promise<number> {
  if (options.link === true && options.from !== undefined)
    throw new CliError('--link is for the running cluster, and cannot be combined with --from.');
  if (options.link === true) return printLinks(options);

  const fromFiles = options.from?.flatMap((path) =>
    parseRecordings(
      withFileErrors('read', path, () => readFileSync(path, 'utf8')),
      path,
    ),
  );
  const { page, title, verdict, warnings, violations } = replay(
    fromFiles === undefined ? await fetchRecordings(options) : { recordings: fromFiles, missing: [] },
  );

  const toStandardOutput = file === '-';
  if (toStandardOutput) await new Promise((resolve) => process.stdout.write(page, resolve));
  else withFileErrors('write', file, () => writeFileSync(file, page));
  for (const line of [...warnings, ...violations]) printError(printable(line));
  const remark = verdict === 'unverified' ? ' The replay is unverified.' : '';
  if (!toStandardOutput) printLines(printable(`${title}${remark} Open ${file} in a browser.`));
  return EXIT_CODES[verdict];
}

/**
 * Prints a link to the replay page of each node. All nodes get the same token, so that a link also works
 * through a proxy that picks any node.
 */
async function printLinks(options: ClusterOptions): Promise<number> {
  const credentials = operatorCredentials(options);
  const { nodes, whyNoMembers } = await findNodes(options, credentials);
  const targets = nodes.flatMap((node) => ('http' in node ? [node] : []));
  if (targets.length === 0) throw new CliError(`${whyNoMembers}.`);

  const body = { token: randomBytes(16).toString('hex') };
  const register = async (http: string): Promise<{ readonly link: string } | { readonly why: string }> => {
    try {
      const reply = await requestHttp(http, '/replay/links', {
        method: 'POST',
        body,
        timeoutMs: TIMEOUT_MS,
        credentials,
      });
      const { message } = reply.json() as { readonly message: string };
      return reply.status === 200 ? { link: message } : { why: message.replace(/\.$/, '') };
    } catch (error) {
      return { why: `${http} ${failureReason(error)}` };
    }
  };

  const results = await Promise.all(targets.map(async ({ id, http }) => ({ id, ...(await register(http)) })));
  for (const result of results)
    if ('link' in result) printLines(printable(`${result.id}  ${result.link}`));
    else printError(printable(`No link for ${result.id}: ${result.why}.`));
  return results.some((result) => 'link' in result) ? EXIT.ok : EXIT.failed;
}

/** Builds the replay page for the running cluster. */
export const replayPage = async (options: ClusterOptions): Promise<string> =>
  replay(await fetchRecordings(options)).page;

/**
 * Replays the recordings, and builds the page. Throws `CliError` if they hold neither an election nor
 * anything else to report.
 */
export function replay({ recordings, missing }: Recordings): Replay {
  const replays = recordings.map(replayRecording);
  const checkResult = checkSteps(replays);

  const mismatches = replays.flatMap(mismatchTexts);
  const unverified = unverifiedTexts(replays);
  const illegal = checkResult.illegal.map(
    ({ node, why }) => `${node} broke a rule of Raft: ${why}. Please report a bug.`,
  );
  const findings = { mismatch: mismatches, illegal, unverified };
  const verdict =
    (['mismatch', 'illegal', 'unverified'] as const).find((name) => findings[name].length > 0) ?? 'verified';

  const drawn = buildDiagram(replays, checkResult);
  if (drawn === null && verdict === 'verified') {
    const problem = recordings.length === 0 ? 'there is no recording to replay.' : 'no election is recorded.';
    throw new CliError(printable([problem, ...missing].join(' ')));
  }
  const diagram = drawn ?? { title: 'No election can be shown.', lanes: [], rows: [], arrows: [], notes: [] };

  const steps = replays.reduce((sum, replayed) => sum + stepCount(replayed), 0);
  const passed = `${checkResult.legal.size} of ${steps} steps passed the rules of the Raft paper for elections, replication, reads, snapshots and membership.`;
  const notes = [
    ...replays.filter((replayed) => replayed.verdict !== 'unverified').map(matchText),
    ...(replays.every((replayed) => replayed.verdict === 'verified') ? [passed] : []),
    ...diagram.notes,
    ...missing,
  ];

  const violations = [...mismatches, ...illegal];
  const page = renderPage(diagram, { notes, violations, unverified }, recordings);
  return { page, title: diagram.title, verdict, warnings: [...missing, ...unverified], violations };
}

const stepCount = ({ stretches }: ReplayedRecording): number =>
  stretches.reduce((sum, { steps }) => sum + steps.length, 0);

/** The footnote on how many of a node's steps the core has reproduced. Not for an unverified recording. */
function matchText(replayed: ReplayedRecording): string {
  const { node, release, verdict, failure } = replayed;
  const isVerified = verdict === 'verified';
  const steps = `${isVerified ? 'all' : 'the first'} ${stepCount(replayed)} recorded steps`;

  // The node stopped with an error, but the core repeated all its steps and threw in none of them.
  const failedOutsideCore = isVerified && failure !== null && failure.step === null;
  const outside = failedOutsideCore ? ' Its error came from outside the core.' : '';
  return `${node} (release ${release}) had the same effects as the replayed Raft core in ${steps}.${outside}`;
}

function divergenceText(node: string, divergence: Divergence): string {
  const { what, why } = describeDivergence(node, divergence);
  const time = (new Date(divergence.atMs).toJSON() as string | null) ?? 'an unknown time';
  return `At ${time}, ${what}. ${why}`;
}

/** Returns the violation of a node that differs from the core of its release; empty for any other node. */
function mismatchTexts({
  node,
  release,
  verdict,
  divergences: [first],
}: ReplayedRecording): readonly string[] {
  if (verdict !== 'mismatch' || first === undefined) return [];
  return [
    `${node} does not match the Raft core of its own release, ${release}. ${divergenceText(node, first)} Its later steps are not shown. Please report a bug, and attach the page.`,
  ];
}

/** Returns one warning for all nodes that are unverified for the same reason. */
function unverifiedTexts(replays: readonly ReplayedRecording[]): readonly string[] {
  const nodesByReason = new Map<string, readonly string[]>();
  for (const { node, release, verdict } of replays) {
    if (verdict !== 'unverified') continue;
    const reason = `release ${release} differs from this command's core (${CORE_RELEASE}). Steps that this core does not reproduce are left out. Use Conclave ${release} for the replay.`;
    nodesByReason.set(reason, [...(nodesByReason.get(reason) ?? []), node]);
  }
  return [...nodesByReason].map(
    ([reason, nodes]) =>
      `${joinWithAnd(nodes)} ${nodes.length === 1 ? 'is' : 'are'} unverified, because ${reason}`,
  );
}

/** Replaces control characters, because a recording from a bug report may hold any text. */
const printable = (text: string): string => text.replaceAll(/\p{C}/gu, '?');

/** Runs a file operation, and turns its failure into a `CliError`. */
function withFileErrors<T>(verb: string, path: string, operation: () => T): T {
  try {
    return operation();
  } catch (cause) {
    throw new CliError(`cannot ${verb} ${path} (${(cause as NodeJS.ErrnoException).code}).`);
  }
}
