/*
 * Obtains recordings for `conclave replay`: from the running nodes, from a file that a node has saved, or
 * from an earlier replay page. A recording holds the recent inputs of one node's Raft core, from which its
 * steps can be reproduced.
 */

import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { RECORDING_FORMAT, type Recording } from '../../raft/driver/flight-recorder.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { operatorCredentials } from '../api/credentials.ts';
import { requestHttp, failureReason, type NodeAnswer } from '../api/query-node.ts';
import { CliError } from '../output.ts';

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
  server: z.string().regex(/^\P{C}+$/u),
  clockMs: z.number(),
  error: z.string().nullable(),
  segments: z.array(
    z.object({
      number: z.number(),
      start: z.string(),
      end: z.string(),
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
  const { answers, members } = await queryCluster(options, credentials);
  const fetchFrom = async ({ node, kind }: NodeAnswer): Promise<Recording | string> => {
    const address = members.find(({ id }) => id === node)?.http;
    if (address === undefined) return kind === 'down' ? 'it is down' : 'it is not a member';
    try {
      // Try even if the status request timed out, because after a failover the node may only be busy.
      const reply = await requestHttp(address, '/recording', {
        timeoutMs: TIMEOUT_MS,
        credentials,
        maxBytes: MAX_BYTES,
      });
      if (reply.status === 404) return 'its release does not record';
      if (reply.status === 200) return parseRecording(reply.exactJson());
      const { message } = (reply.json() ?? {}) as { readonly message?: unknown };
      return typeof message === 'string'
        ? message.replace(/\.$/, '')
        : `it answered with status ${reply.status}`;
    } catch (error) {
      return kind === 'down' ? 'it is down' : failureReason(error);
    }
  };
  // Each result is a recording, or a string with the reason why there is none.
  const results = await Promise.all(answers.map(fetchFrom));
  return {
    recordings: results.filter((result) => typeof result !== 'string'),
    missing: results.flatMap((result, index) =>
      typeof result === 'string' ? `No recording of ${answers[index]?.node}: ${result}.` : [],
    ),
  };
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
    candidates = [JSON.parse(embedded === undefined ? text : unpack(embedded)) as unknown].flat();
  } catch {
    // `parseRecording` reports this as an invalid recording.
    candidates = [null];
  }
  return candidates.map(parseRecording).map((recording) => {
    if (typeof recording === 'string') throw new CliError(`cannot replay ${file}: ${recording}.`);
    return recording;
  });
}
