/*
 * Obtains recordings for `conclave replay`: from the running nodes, from a file that a node has saved, or
 * from an earlier replay page. A recording holds the recent inputs of one node's Raft core, from which its
 * steps can be reproduced.
 */

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { RECORDING_FORMAT, type Recording } from '../../raft/driver/flight-recorder.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { failureKind, requestHttp, failureReason } from '../api/query-node.ts';
import { CliError } from '../output.ts';
import { findNodes, missingReason, type FoundNode } from './find-nodes.ts';

const TIMEOUT_MS = 10_000;
const MAX_BYTES = 2 ** 28;

/** The recordings of a cluster's nodes. */
export interface Recordings {
  readonly recordings: readonly Recording[];
  /** For each node without a recording, a sentence with the reason. */
  readonly missing: readonly string[];
}

/**
 * A recording's outer structure. Each segment has the core's state at its start and end, and a `tape` of the
 * encoded inputs between them.
 */
const RecordingShape = z.object({
  format: z.literal(RECORDING_FORMAT),
  release: z.string(),
  server: z.string().regex(/^\P{C}+$/u),
  clockMs: z.number(),
  error: z.string().nullable(),
  isErrorOutsideCore: z.boolean().optional(),
  segments: z.array(
    z.object({
      number: z.number(),
      start: z.string(),
      end: z.string(),
      checksums: z.array(z.number()),
      tape: z.object({ numbers: z.array(z.number()), words: z.array(z.unknown()) }),
    }),
  ),
});

/** Returns the recording, or why it is invalid. */
function parseRecording(json: unknown): Recording | string {
  const recording = RecordingShape.safeParse(json);
  if (recording.success) return recording.data as unknown as Recording;
  const { format } = (json ?? {}) as { readonly format?: unknown };
  return typeof format === 'number' && format > RECORDING_FORMAT
    ? 'it was recorded by a later release; use the conclave command of that release'
    : 'it is not a valid recording';
}

/**
 * Fetches the recording of every node. A node that cannot provide one is listed in `missing`, and never fails
 * the command.
 */
export async function fetchRecordings(options: ClusterOptions): Promise<Recordings> {
  const credentials = operatorCredentials(options);
  const recordings: Recording[] = [];

  /** Fetches the recordings that are still missing, and returns the reasons for those that remain so. */
  const fetchFrom = async (nodes: readonly FoundNode[]): Promise<string[]> => {
    const wanted = nodes.filter(({ id }) => !recordings.some(({ server }) => nodeOf(server) === id));
    const results = await Promise.all(wanted.map((node) => fetchRecording(node, credentials)));
    recordings.push(...results.filter((result) => typeof result !== 'string'));
    return results.flatMap((result, index) =>
      typeof result === 'string' ? `No recording of ${wanted[index]?.id}: ${result}.` : [],
    );
  };

  const { nodes, hasMembers } = await findNodes(options, credentials);
  const missing = await fetchFrom(nodes);
  if (hasMembers || recordings.length === 0) return { recordings, missing };

  // A slow node has answered after all, so it may now list members that are not configured.
  const retry = await findNodes(options, credentials);
  if (retry.hasMembers) return { recordings, missing: await fetchFrom(retry.nodes) };
  return {
    recordings,
    missing: [...missing, 'No node listed the members in time, so others may be missing.'],
  };
}

/** Returns a node's recording, or the reason why there is none. */
async function fetchRecording(
  node: FoundNode,
  credentials: readonly Credentials[],
): Promise<Recording | string> {
  if ('why' in node) return node.why;
  try {
    const reply = await requestHttp(node.http, '/recording', {
      timeoutMs: TIMEOUT_MS,
      credentials,
      maxBytes: MAX_BYTES,
    });

    if (reply.status === 200) {
      const json = reply.exactJson();
      return json === null ? 'it is not a member' : parseRecording(json);
    }
    const { message } = (reply.json() ?? {}) as { readonly message?: unknown };
    return typeof message === 'string'
      ? message.replace(/\.$/, '')
      : `it answered with status ${reply.status}`;
  } catch (error) {
    return missingReason({ failure: failureKind(error), why: `it ${failureReason(error)}` });
  }
}

const EMBEDDED_RECORDINGS = /<script type="text\/plain" id="recordings">([\w+/=]*)<\/script>/;

/**
 * Returns the HTML element that embeds the recordings in a replay page, so that the page alone reproduces a
 * bug.
 */
export const recordingsElement = (recordings: readonly Recording[]): string =>
  `<script type="text/plain" id="recordings">${gzipSync(JSON.stringify(recordings)).toString('base64')}</script>`;

/** Extracts the recordings from a replay page or from a node's `recording-N.json`. */
export function parseRecordings(text: string, file: string): readonly Recording[] {
  const embedded = EMBEDDED_RECORDINGS.exec(text)?.[1];
  let candidates: readonly unknown[];
  try {
    const unpack = (base64: string): string =>
      gunzipSync(Buffer.from(base64, 'base64'), { maxOutputLength: MAX_BYTES }).toString();
    const json: unknown = JSON.parse(embedded === undefined ? text : unpack(embedded));
    // A page has a list of recordings, and a node's file a single one.
    candidates = Array.isArray(json) ? json : [json];
  } catch {
    // `parseRecording` reports this as an invalid recording.
    candidates = [null];
  }
  return candidates.map(parseRecording).map((recording) => {
    if (typeof recording === 'string') throw new CliError(`cannot replay ${file}: ${recording}.`);
    return recording;
  });
}
