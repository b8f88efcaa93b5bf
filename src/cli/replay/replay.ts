/*
 * `conclave replay` shows a cluster's last election. Each node keeps a recording of the recent inputs of its
 * Raft core. This fetches the recordings, runs the core on them again, checks each step against Raft's rules,
 * and renders an HTML page.
 */

import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { noNodeReason } from '../api/admin-request.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { requestHttp, failureReason } from '../api/query-node.ts';
import { CliError, EXIT, printError, printLines } from '../output.ts';
import { checkSteps } from './check-steps.ts';
import { renderPage } from './page.ts';
import { fetchRecordings, parseRecordings, type Recordings } from './recordings.ts';
import { replayRecording } from './replay-recording.ts';
import { buildDiagram } from './diagram.ts';

const TIMEOUT_MS = 5_000;

export interface ReplayOptions extends ClusterOptions {
  /** Files to replay instead of the running cluster. */
  readonly from?: readonly string[];
  /** Print links for a browser instead of writing a page. */
  readonly link?: boolean;
}

export interface Replay {
  readonly page: string;
  readonly title: string;
  /** Warnings about nodes without a recording, and about recordings that the core did not reproduce. */
  readonly warnings: readonly string[];
  /** Steps that break a rule of Raft. */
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
  const { page, title, warnings, violations } = replay(
    fromFiles === undefined ? await fetchRecordings(options) : { recordings: fromFiles, missing: [] },
  );
  if (file === '-') await new Promise((resolve) => process.stdout.write(page, resolve));
  else withFileErrors('write', file, () => writeFileSync(file, page));
  for (const line of [...warnings, ...violations]) printError(printable(line));
  if (file !== '-') printLines(printable(`${title} Open ${file} in a browser.`));
  return violations.length === 0 ? EXIT.ok : EXIT.failed;
}

/**
 * Prints a link to the replay page of each node. All nodes get the same token, so that a link also works
 * through a proxy that picks any node.
 */
async function printLinks(options: ClusterOptions): Promise<number> {
  const credentials = operatorCredentials(options);
  const { answers, members } = await queryCluster(options, credentials);
  if (members.length === 0) throw new CliError(`${noNodeReason(answers)}.`);
  const body = { token: randomBytes(16).toString('hex') };
  const register = async (http: string): Promise<{ readonly link: string } | { readonly why: string }> => {
    try {
      const reply = await requestHttp(http, '/replay/links', {
        method: 'POST',
        body,
        timeoutMs: TIMEOUT_MS,
        credentials,
      });
      if (reply.status === 404) return { why: 'its release does not serve the replay' };
      const { message } = reply.json() as { readonly message: string };
      return reply.status === 200 ? { link: message } : { why: message.replace(/\.$/, '') };
    } catch (error) {
      return { why: `${http} ${failureReason(error)}` };
    }
  };
  const results = await Promise.all(members.map(async ({ id, http }) => ({ id, ...(await register(http)) })));
  for (const result of results)
    if ('link' in result) printLines(printable(`${result.id}  ${result.link}`));
    else printError(printable(`No link for ${result.id}: ${result.why}.`));
  return results.some((result) => 'link' in result) ? EXIT.ok : EXIT.failed;
}

/** Builds the replay page for the running cluster. */
export const replayPage = async (options: ClusterOptions): Promise<string> =>
  replay(await fetchRecordings(options)).page;

/**
 * Replays the recordings, and builds the page. Throws `CliError` if they hold neither an election nor a
 * failure.
 */
export function replay({ recordings, missing }: Recordings): Replay {
  const replays = recordings.map(replayRecording);
  const checkResult = checkSteps(replays);
  const warnings = [
    ...missing,
    ...replays.flatMap(({ node, disagreements }) =>
      disagreements.length === 0
        ? []
        : `Left out ${disagreements.length} segments of ${node} (${disagreements[0]}). If ${node} runs another release, use its conclave command; otherwise report a bug.`,
    ),
  ];
  const violations = checkResult.illegal.map(
    ({ node, why }) => `${node} broke a rule of Raft: ${why}. Please report a bug.`,
  );
  const diagram = buildDiagram(replays, checkResult);
  if (diagram === null)
    throw new CliError(printable(['no election is recorded.', ...warnings, ...violations].join(' ')));
  const steps = replays
    .flatMap(({ stretches }) => stretches)
    .reduce((sum, { steps }) => sum + steps.length, 0);
  // A segment is a part of a recording that ends in a checkpoint. A disagreement is one that was not
  // reproduced.
  const segments = replays.reduce((sum, { segments }) => sum + segments, 0);
  const reproduced = segments - replays.flatMap(({ disagreements }) => disagreements).length;
  const notes = [
    `The Raft core ran again on ${steps} recorded inputs of ${replays.map(({ node }) => node).join(', ')}. It reached the recorded state at ${reproduced} of ${segments} checkpoints.`,
    `${checkResult.legal.size} of ${steps} steps passed the rules of the Raft paper for elections, replication, reads, snapshots and membership.`,
    ...diagram.notes,
    ...warnings,
  ];
  return {
    page: renderPage(diagram, { notes, violations }, recordings),
    title: diagram.title,
    warnings,
    violations,
  };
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
