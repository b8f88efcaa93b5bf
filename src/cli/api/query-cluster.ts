/*
 * Finds a cluster's nodes and fetches the status of each. It starts from seed nodes, which come from the
 * configuration, from an operator key file, or from `--ask ADDRESS`. Their responses list the other members.
 */

import { addressRule, formatAddress, parseAddress, type Address } from '../../config/address.ts';
import { loadLeniently } from '../../config/last-valid.ts';
import { configFilePath } from '../../config/load-config.ts';
import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import type { MemberStatus } from '../../status/node-status.ts';
import { CliError, printError } from '../output.ts';
import { queryAddress, queryNode, membersOf, type NoAnswer, type NodeAnswer } from './query-node.ts';
import { PLAIN, type Credentials } from '../../secrets/cluster-keys.ts';
import type { ConfigError } from '../../config/config-error.ts';
import { keyFromEnvironment, readerCredentials } from './credentials.ts';

/** How a command finds its cluster: by a configuration, or by the HTTP address of any one node. */
export interface ClusterOptions {
  readonly config?: string;
  /** The value of `--ask`, which is the HTTP address of any node. */
  readonly ask?: string;
  /** The data folder of the local nodes, if it differs from the configuration. */
  readonly data?: string;
  /** Called with an error in the configuration file. By default, a warning is printed. */
  readonly onFault?: (fault: ConfigError) => void;
}

/** The status of all nodes, both the configured ones and those that the cluster lists. */
export interface ClusterAnswers {
  readonly answers: readonly NodeAnswer[];
  /** The cluster's members; empty if no responding node lists any. */
  readonly members: readonly MemberStatus[];
  /** The credentials that were used, for further requests. */
  readonly credentials: readonly Credentials[];
}

/** No node responds at the address of `--ask`, or at those of an operator key. */
export class NoSeedError extends CliError {
  /** Whether a request timed out, so that a node may be running there. */
  readonly isTimedOut: boolean;

  constructor(message: string, answers: readonly NoAnswer[]) {
    super(message);
    this.isTimedOut = answers.some(({ failure }) => failure === 'timeout');
  }
}

/** A node and its HTTP address. */
export interface NodeAddress {
  readonly id: NodeId;
  readonly http: Address;
}

/**
 * Fetches the status of every node. It starts from the configuration, and discovers other members from the
 * responses. Configured nodes that are no longer members are left out, unless they still run.
 * @throws {CliError} if `ask` is not an address, or no node responds there.
 */
export async function queryCluster(
  options: ClusterOptions,
  credentials: readonly Credentials[] = readerCredentials(options),
): Promise<ClusterAnswers> {
  if (options.ask === undefined) return queryFromSeeds(await seedNodes(options, credentials), credentials);
  const seed = await resolveAskOption(options.ask, credentials);
  const { answers, members } = await queryFromSeeds([seed.target], seed.credentials);
  // Use the order of the members in the log, because the order of discovery is arbitrary.
  return {
    answers: answers.toSorted((a, b) => memberIndex(a, members) - memberIndex(b, members)),
    members,
    credentials: seed.credentials,
  };
}

/**
 * Fetches the status of these nodes, and of every member that their responses list. A node that does not
 * respond at its configured address is retried at the address that the cluster has for it. Never fails.
 */
export async function queryFromSeeds(
  seeds: readonly NodeAddress[],
  credentials: readonly Credentials[] = PLAIN,
): Promise<ClusterAnswers> {
  let answers: readonly NodeAnswer[] = await Promise.all(
    seeds.map(({ id, http }) => queryNode(id, http, credentials)),
  );
  const queried = new Set(seeds.map(({ id, http }) => `${id} ${formatAddress(http)}`));

  // An answer may list members that were unknown so far, so repeat until no new one turns up.
  for (;;) {
    const members = membersOf(answers);
    // Query each member that is not up and was not yet tried at this address. A member without an address is
    // reported once.
    const untried = members.filter(
      ({ id, http }) =>
        !isUp(id, answers) && !queried.has(`${id} ${http}`) && !(http === '' && hasAnswerFrom(id, answers)),
    );
    if (untried.length === 0)
      return { answers: answers.filter((answer) => shouldReport(answer, members)), members, credentials };

    for (const { id, http } of untried) queried.add(`${id} ${http}`);
    answers = mergeAnswers(
      answers,
      await Promise.all(untried.map((member) => queryMember(member, credentials))),
    );
  }
}

const printFault = ({ message }: ConfigError): void => printError(`warning: ${message}`);

const hasAnswerFrom = (id: string, answers: readonly NodeAnswer[]): boolean =>
  answers.some(({ node }) => node === id);

const isUp = (id: string, answers: readonly NodeAnswer[]): boolean =>
  answers.some(({ node, kind }) => node === id && kind === 'up');

/** Merges two lists of responses. A node's later response replaces its earlier one. */
function mergeAnswers(earlier: readonly NodeAnswer[], later: readonly NodeAnswer[]): readonly NodeAnswer[] {
  const answers = new Map([...earlier, ...later].map((answer) => [answer.node, answer]));
  return [...answers.values()];
}

async function queryMember(
  { id, http }: MemberStatus,
  credentials: readonly Credentials[],
): Promise<NodeAnswer> {
  const address = parseAddress(http);
  const node = nodeId(id);
  return address === undefined
    ? { kind: 'down', node, why: 'its address is not known' }
    : queryNode(node, address, credentials);
}

function memberIndex({ node }: NodeAnswer, members: readonly MemberStatus[]): number {
  return members.findIndex(({ id }) => id === node);
}

/** Whether to report a node. Nodes that are down and no longer members are left out. */
function shouldReport(answer: NodeAnswer, members: readonly MemberStatus[]): boolean {
  return answer.kind === 'up' || members.length === 0 || members.some(({ id }) => id === answer.node);
}

/**
 * Returns the nodes to start from. An operator key lists node addresses, so no configuration is needed with
 * one.
 */
async function seedNodes(
  { config, onFault = printFault }: ClusterOptions,
  credentials: readonly Credentials[],
): Promise<readonly NodeAddress[]> {
  // An explicit `--config` takes precedence over the key file.
  const keyFile = config === undefined ? keyFromEnvironment() : null;
  if (keyFile === null || keyFile.nodes.length === 0)
    return loadLeniently(configFilePath(config, process.cwd()), onFault).nodes;
  const { file: keyFilePath, nodes } = keyFile;

  const answers = await Promise.all(
    nodes.map(async (address) => ({ text: address, target: await identifyNode(address, credentials) })),
  );
  const targets = answers.flatMap(({ target }) => ('http' in target ? [target] : []));
  if (targets.length > 0) return targets;

  const why = answers
    .flatMap(({ text: address, target }) => ('why' in target ? [`${address}: ${target.why}`] : []))
    .join('; ');
  throw new NoSeedError(
    `none of the nodes listed in ${keyFilePath} responds (${why}). Specify another with --ask ADDRESS.`,
    answers.flatMap(({ target }) => ('why' in target ? [target] : [])),
  );
}

/**
 * Resolves `--ask`. A node that rejects the key may belong to another cluster, so it is queried without the
 * key, with a warning.
 */
async function resolveAskOption(
  text: string,
  credentials: readonly Credentials[],
): Promise<{ readonly target: NodeAddress; readonly credentials: readonly Credentials[] }> {
  const withKey = await identifyNode(text, credentials);
  if ('http' in withKey) return { target: withKey, credentials };

  // `isUnproved` means that authentication with the key failed.
  const target = withKey.isUnproved === true ? await identifyNode(text, PLAIN) : withKey;
  if (!('http' in target)) throw new NoSeedError(`--ask ${text}: ${withKey.why}.`, [withKey]);
  printError(`warning: the responses are not authenticated: ${withKey.why}`);
  return { target, credentials: PLAIN };
}

/** Identifies the node at this address, or returns why that failed. */
async function identifyNode(
  text: string,
  credentials: readonly Credentials[],
): Promise<NodeAddress | NoAnswer> {
  const http = parseAddress(text);
  if (http === undefined) return { why: addressRule(text, 'such as 127.0.0.1:8001') };
  const answer = await queryAddress(http, credentials);
  if (answer.kind === 'down') return answer;
  if (answer.status === null) return { why: 'the program that answers there is not a Conclave node' };
  return { id: nodeId(answer.status.node), http };
}
