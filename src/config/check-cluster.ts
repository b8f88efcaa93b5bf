/*
 * Explains what is wrong with a configuration file, in two parts. `findContradiction` checks the constraints
 * between keys, which the schema cannot express. `explainIssues` turns the schema's own errors into one
 * sentence, and suggests the right spelling for an unknown key.
 */

import { z } from 'zod';
import { formatAddress, isWildcardHost, parseAddress, type Address } from './address.ts';
import { ClusterFileSchema, type ClusterFile } from './cluster-schema.ts';
import { NOT_UTF_8, formatKeyPath, valueAt, type KeyPath } from './config-error.ts';
import { isGarbled } from '../base/text-encoding.ts';
import { quoteInput } from '../chat/text/visible-text.ts';
import { isLoopbackHost } from './ip-address.ts';

/**
 * A violated constraint. `path` is the key to blame, and `what` the error message that follows the key's
 * name.
 */
interface Contradiction {
  readonly path: KeyPath;
  readonly what: string;
}

/** The keys of a node that hold an address to listen on. */
export const ENDPOINTS = [
  'peer',
  'client',
  'http',
  'clientTls',
  'https',
  'irc',
  'ircTls',
  'redirect',
] as const;

/** Finds the first contradiction between the keys of a file that matches the schema. */
export function findContradiction(file: ClusterFile): Contradiction | undefined {
  return (
    checkIds(file) ??
    checkPeerAddresses(file) ??
    checkPorts(file) ??
    checkIrc(file) ??
    checkSite(file) ??
    checkCertificate(file) ??
    checkTimings(file) ??
    checkLimits(file)
  );
}

function checkIds(file: ClusterFile): Contradiction | undefined {
  const seen = new Map<string, number>();
  for (const [index, node] of file.nodes.entries()) {
    const firstIndex = seen.get(node.id);
    if (firstIndex !== undefined) {
      return {
        path: ['nodes', index, 'id'],
        what: `"${node.id}" is already the id of nodes[${firstIndex}]. Every node needs its own.`,
      };
    }
    seen.set(node.id, index);
  }
  return undefined;
}

function checkPeerAddresses(file: ClusterFile): Contradiction | undefined {
  for (const [index, node] of file.nodes.entries()) {
    const address = parseAddress(node.peer);
    if (address?.port === 0) {
      return {
        path: ['nodes', index, 'peer'],
        what: 'must have a fixed port, not 0, so that the other nodes can connect.',
      };
    }
    if (address !== undefined && isWildcardHost(address.host) && file.nodes.length > 1) {
      return {
        path: ['nodes', index, 'peer'],
        what: `must be a host that the other nodes can reach, not ${address.host}.`,
      };
    }
  }
  return undefined;
}

/** Finds two listeners with the same address. The host of a node's `peer` address identifies its machine. */
function checkPorts(file: ClusterFile): Contradiction | undefined {
  const listeners: { readonly path: KeyPath; readonly address: Address; readonly machine: string }[] = [];
  for (const [index, node] of file.nodes.entries()) {
    const machine = parseAddress(node.peer)?.host ?? '';
    for (const endpoint of ENDPOINTS) {
      const address = parseAddress(node[endpoint] ?? '');
      if (address === undefined || address.port === 0) continue;

      const path = ['nodes', index, endpoint];
      const clash = listeners.find(
        (other) =>
          other.address.port === address.port &&
          hostsOverlap(other.address.host, address.host) &&
          // Loopback addresses conflict only on the same machine.
          (!isLoopbackHost(address.host) || hostsOverlap(other.machine, machine)),
      );

      if (clash !== undefined) {
        return {
          path,
          what: `${formatAddress(address)} is already used by ${formatKeyPath(clash.path)}. Choose another port.`,
        };
      }

      listeners.push({ path, address, machine });
    }
  }
  return undefined;
}

/** Whether listeners on these hosts would conflict on the same port. */
function hostsOverlap(one: string, other: string): boolean {
  const canonical = (host: string): string =>
    host.toLowerCase() === 'localhost' ? '127.0.0.1' : host.toLowerCase();
  return isWildcardHost(one) || isWildcardHost(other) || canonical(one) === canonical(other);
}

/**
 * Restricts plain IRC to loopback, because IRC clients send passwords automatically, without warning their
 * user.
 */
function checkIrc({ nodes }: ClusterFile): Contradiction | undefined {
  const index = nodes.findIndex(
    ({ irc }) => irc !== undefined && !isLoopbackHost(parseAddress(irc)?.host ?? ''),
  );
  return index === -1
    ? undefined
    : {
        path: ['nodes', index, 'irc'],
        what: 'must be a loopback address, such as 127.0.0.1:6667, because it has no TLS. For remote clients, set ircTls.',
      };
}

function checkSite({ nodes, site, tls, secretFile }: ClusterFile): Contradiction | undefined {
  if (site === undefined) {
    const index = nodes.findIndex(({ redirect }) => redirect !== undefined);
    return index === -1 ? undefined : { path: ['nodes', index, 'redirect'], what: 'needs the key site.' };
  }

  // Nodes send each other the certificate's key, which only a secret protects.
  if (secretFile === null)
    return { path: ['site'], what: 'needs a secret. Create one: npx --no conclave secret new' };

  if ((tls.certFile ?? tls.keyFile) !== null)
    return {
      path: ['tls'],
      what: 'cannot be used with site, whose certificate the cluster holds. Remove it.',
    };
  return undefined;
}

/** A node that listens for TLS needs a certificate and its key, unless the cluster holds them. */
function checkCertificate({ nodes, tls, site }: ClusterFile): Contradiction | undefined {
  const missing = (['certFile', 'keyFile'] as const).find((key) => tls[key] === null);
  if (missing === undefined || site !== undefined) return undefined;

  const hasOneFile = tls.certFile !== null || tls.keyFile !== null;
  const usesTls = nodes.some(({ clientTls, https, ircTls }) => (clientTls ?? https ?? ircTls) !== undefined);
  if (!hasOneFile && !usesTls) return undefined;

  const reason = hasOneFile
    ? 'certFile and keyFile must be set together'
    : 'clientTls, https and ircTls need a certificate';
  return { path: ['tls', missing], what: `is missing, and ${reason}. Set it to the path of a PEM file.` };
}

function checkTimings(file: ClusterFile): Contradiction | undefined {
  const { tickMs, heartbeatMs, electionTimeoutMs, nodeSilenceMs } = file.timings;
  if (heartbeatMs < tickMs) {
    return {
      path: ['timings', 'heartbeatMs'],
      what: `must be at least one tick (timings.tickMs, ${tickMs}), not ${heartbeatMs}.`,
    };
  }

  if (electionTimeoutMs < 3 * heartbeatMs) {
    return {
      path: ['timings', 'electionTimeoutMs'],
      what: `must be at least three heartbeats (3 * timings.heartbeatMs, ${3 * heartbeatMs}), not ${electionTimeoutMs}.`,
    };
  }

  if (nodeSilenceMs < 2 * electionTimeoutMs) {
    return {
      path: ['timings', 'nodeSilenceMs'],
      what: `must be at least two election timeouts (2 * timings.electionTimeoutMs, ${2 * electionTimeoutMs}), not ${nodeSilenceMs}.`,
    };
  }
  return undefined;
}

/** The space reserved for headers in a frame, which is one message between nodes. */
const FRAME_OVERHEAD_BYTES = 64 * 1_024;

/**
 * The size of the longest frame that a node sends to a peer. It holds a batch of log entries (`appendBytes`),
 * or one entry with the longest command line (`lineBytes`).
 */
export const longestFrame = ({ appendBytes, lineBytes }: Readonly<ClusterFile['limits']>): number =>
  Math.max(appendBytes, lineBytes) + FRAME_OVERHEAD_BYTES;

/** Checks that peers accept every frame that a node may send. Otherwise a frame would be resent forever. */
function checkLimits(file: ClusterFile): Contradiction | undefined {
  const { peerFrameBytes, appendBytes, lineBytes } = file.limits;
  const longest = longestFrame(file.limits);
  if (peerFrameBytes >= longest) return undefined;
  return {
    path: ['limits', 'peerFrameBytes'],
    what: `must be at least ${longest}, not ${peerFrameBytes}. That is the larger of limits.appendBytes (${appendBytes}) and limits.lineBytes (${lineBytes}), plus ${FRAME_OVERHEAD_BYTES} bytes of overhead.`,
  };
}

/** An error message in two parts: the key (null for the whole file), and the text that follows it. */
export interface Explanation {
  readonly key: string | null;
  readonly what: string;
}

/**
 * Turns zod's issues into one sentence. A misspelled key has priority, because it often explains a missing
 * one.
 */
export function explainIssues(issues: readonly z.core.$ZodIssue[], root: unknown): Explanation {
  const issue = issues.find((candidate) => candidate.code === 'unrecognized_keys') ?? issues[0];
  if (issue === undefined) return { key: null, what: 'is not a valid configuration.' };
  if (issue.code === 'unrecognized_keys') return explainUnknownKey(issue.path, issue.keys[0] ?? '');

  const value = valueAt(root, issue.path);
  const key = formatKeyPath(issue.path);
  if (value !== undefined && isGarbled(shorten(value))) return { key, what: NOT_UTF_8 };

  const rule =
    issue.code === 'invalid_type' && issue.expected === 'object' && key === null
      ? 'must be an object in braces'
      : issue.message;
  return { key, what: value === undefined ? `is missing; it ${rule}.` : `${rule}, not ${shorten(value)}.` };
}

function explainUnknownKey(path: KeyPath, key: string): Explanation {
  if (isGarbled(key)) return { key: formatKeyPath(path), what: `has a key that ${NOT_UTF_8}` };

  const known = keysAt(path);
  const similarKey = nearestKey(key, known);
  const pathInOtherGroup = allKeyPaths().find((candidate) => candidate.at(-1) === key);
  const suggestion = similarKey ?? pathInOtherGroup?.join('.');
  const hint =
    suggestion === undefined ? `valid keys here: ${known.join(', ')}.` : `did you mean "${suggestion}"?`;
  return { key: formatKeyPath([...path, quoteInput(key)]), what: `is not a known key; ${hint}` };
}

/** The keys that the schema knows at a path. */
function keysAt(path: KeyPath): readonly string[] {
  let schema: z.core.$ZodType | undefined = ClusterFileSchema;
  for (const step of path) {
    const inner = unwrap(schema);
    if (inner instanceof z.ZodArray) schema = inner.element;
    else if (inner instanceof z.ZodObject)
      schema = (inner.shape as Record<PropertyKey, z.core.$ZodType>)[step];
  }
  const found = unwrap(schema);
  return found instanceof z.ZodObject ? Object.keys(found.shape) : [];
}

/** Returns the path of every key in a group of settings, such as `['timings', 'tickMs']`. */
function allKeyPaths(): readonly (readonly string[])[] {
  return Object.keys(ClusterFileSchema.shape).flatMap((group) => keysAt([group]).map((key) => [group, key]));
}

/** Removes the default and optional wrappers from a schema. */
function unwrap(schema: z.core.$ZodType | undefined): z.core.$ZodType | undefined {
  if (schema instanceof z.ZodPrefault || schema instanceof z.ZodDefault || schema instanceof z.ZodOptional) {
    return unwrap(schema.unwrap());
  }
  return schema;
}

function shorten(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length <= 60 ? text : `${text.slice(0, 57)}...`;
}

/** The key that was probably meant, ignoring case; undefined if none is close. */
export function nearestKey(typed: string, known: readonly string[]): string | undefined {
  let nearest: string | undefined;
  // A key is close within two edits, or one for every three typed letters if that is more. Start one above
  // that bound, because a candidate must have fewer edits to win.
  let fewestEdits = Math.max(2, Math.floor(typed.length / 3)) + 1;

  for (const candidate of known) {
    const edits = editDistance(typed.toLowerCase(), candidate.toLowerCase());
    // A key is not close if all of its letters would have to change, however short it is.
    if (edits < fewestEdits && edits < candidate.length) {
      nearest = candidate;
      fewestEdits = edits;
    }
  }
  return nearest;
}

/** The Levenshtein distance between two words. */
function editDistance(from: string, to: string): number {
  // `previous[column]` is the distance from the letters of `from` before this row to the first `column`
  // letters of `to`. Each row extends it by one letter, with a replacement, a deletion or an insertion.
  let previous = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let row = 1; row <= from.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= to.length; column += 1) {
      const substitution = (previous[column - 1] ?? 0) + (from[row - 1] === to[column - 1] ? 0 : 1);
      current.push(Math.min(substitution, (previous[column] ?? 0) + 1, (current[column - 1] ?? 0) + 1));
    }
    previous = current;
  }
  return previous[to.length] ?? 0;
}
