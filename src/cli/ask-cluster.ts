import { addressRule, formatAddress, parseAddress, type Address } from '../config/address.ts';
import { loadToAsk } from '../config/last-valid.ts';
import { configFilePath } from '../config/load-config.ts';
import { nodeId, type NodeId } from '../base/ordered-log.ts';
import type { MemberStatus } from '../transport/http/node-status.ts';
import { CliError, complain } from './output.ts';
import { askAddress, askNode, membersOf, type NoAnswer, type NodeAnswer } from './ask-node.ts';
import { PLAIN, type Way } from '../keys/cluster-keys.ts';
import type { ConfigError } from '../config/config-error.ts';
import { namedKey, readerWays } from './credentials.ts';

/** How a command finds its cluster: by a configuration, or by the HTTP address of any one node. */
export interface ClusterOptions {
  readonly config?: string;
  readonly ask?: string;
  /** Where the nodes of this machine store data, if the configuration does not say it. */
  readonly data?: string;
  /** Takes an error in the configuration file, instead of a warning being printed. */
  readonly onFault?: (fault: ConfigError) => void;
}

/** What all nodes said: those of the configuration, and those that the cluster itself names. */
export interface ClusterAnswers {
  readonly answers: readonly NodeAnswer[];
  /** Who belongs to the cluster; empty if no node that answered knows. */
  readonly members: readonly MemberStatus[];
  /** How they were asked: for whatever else is to be read from them. */
  readonly ways: readonly Way[];
}

/** Where a node is asked. */
export interface Place {
  readonly id: NodeId;
  readonly http: Address;
}

/**
 * Asks every node. The configuration is only where the asking begins: who else belongs to the cluster is learned from it. Nodes of the
 * configuration that do not belong to it any more are left out, unless they still run.
 * @throws {CliError} if `ask` is not an address, or no node answers there.
 */
export async function askCluster(
  options: ClusterOptions,
  ways: readonly Way[] = readerWays(options),
): Promise<ClusterAnswers> {
  if (options.ask === undefined) return askFrom(await known(options, ways), ways);
  const found = await placeAt(options.ask, ways);
  const { answers, members } = await askFrom([found.place], found.ways);
  // The order of the log: that of the asking says nothing.
  return {
    answers: answers.toSorted((a, b) => placeOf(a, members) - placeOf(b, members)),
    members,
    ways: found.ways,
  };
}

/**
 * The same, beginning with these nodes. Nodes that an answer names are asked too. A node that does not answer at its configured address is asked at the address
 * that the cluster knows. Never fails.
 */
export async function askFrom(
  begin: readonly Place[],
  ways: readonly Way[] = PLAIN,
): Promise<ClusterAnswers> {
  let answers: readonly NodeAnswer[] = await Promise.all(
    begin.map(({ id, http }) => askNode(id, http, ways)),
  );
  const asked = new Set(begin.map(({ id, http }) => `${id} ${formatAddress(http)}`));
  for (;;) {
    const members = membersOf(answers);
    const more = members.filter(
      ({ id, http }) =>
        !isUp(id, answers) && !asked.has(`${id} ${http}`) && !(http === '' && isAmong(id, answers)),
    );
    if (more.length === 0)
      return { answers: answers.filter((answer) => belongs(answer, members)), members, ways };
    for (const { id, http } of more) asked.add(`${id} ${http}`);
    answers = withAnswers(answers, await Promise.all(more.map((member) => askMember(member, ways))));
  }
}

const warnOf = ({ message }: ConfigError): void => complain(`warning: ${message}`);

const isAmong = (id: string, answers: readonly NodeAnswer[]): boolean =>
  answers.some(({ node }) => node === id);

const isUp = (id: string, answers: readonly NodeAnswer[]): boolean =>
  answers.some(({ node, kind }) => node === id && kind === 'up');

/** A later answer of a node takes the place of its earlier one. */
function withAnswers(earlier: readonly NodeAnswer[], later: readonly NodeAnswer[]): readonly NodeAnswer[] {
  const answers = new Map([...earlier, ...later].map((answer) => [answer.node, answer]));
  return [...answers.values()];
}

async function askMember({ id, http }: MemberStatus, ways: readonly Way[]): Promise<NodeAnswer> {
  const address = parseAddress(http);
  const node = nodeId(id);
  return address === undefined
    ? { kind: 'down', node, why: 'its address is not known' }
    : askNode(node, address, ways);
}

function placeOf({ node }: NodeAnswer, members: readonly MemberStatus[]): number {
  return members.findIndex(({ id }) => id === node);
}

function belongs(answer: NodeAnswer, members: readonly MemberStatus[]): boolean {
  return answer.kind === 'up' || members.length === 0 || members.some(({ id }) => id === answer.node);
}

/** An operator with a key needs no configuration: the key says where the nodes are. */
async function known(
  { config, onFault = warnOf }: ClusterOptions,
  ways: readonly Way[],
): Promise<readonly Place[]> {
  const { file = '', nodes = [] } = config === undefined ? (namedKey() ?? {}) : {};
  if (nodes.length === 0) return loadToAsk(configFilePath(config, process.cwd()), onFault).nodes;
  const answers = await Promise.all(
    nodes.map(async (text) => ({ text, place: await placeOrWhy(text, ways) })),
  );
  const places = answers.flatMap(({ place }) => ('http' in place ? [place] : []));
  if (places.length > 0) return places;
  const why = answers
    .flatMap(({ text, place }) => ('why' in place ? [`${text}: ${place.why}`] : []))
    .join('; ');
  throw new CliError(
    `none of the nodes listed in ${file} responds (${why}). Specify another with --ask ADDRESS.`,
  );
}

/** A cluster that does not take the key may be another one than the configuration's. It is asked without the key, and the operator is warned. */
async function placeAt(
  text: string,
  ways: readonly Way[],
): Promise<{ readonly place: Place; readonly ways: readonly Way[] }> {
  const found = await placeOrWhy(text, ways);
  if ('http' in found) return { place: found, ways };
  const place = found.isUnproved === true ? await placeOrWhy(text, PLAIN) : found;
  if (!('http' in place)) throw new CliError(`--ask ${text}: ${found.why}.`);
  complain(`warning: the responses are not authenticated: ${found.why}`);
  return { place, ways: PLAIN };
}

/** The node at this address, or why there is none. */
async function placeOrWhy(text: string, ways: readonly Way[]): Promise<Place | NoAnswer> {
  const http = parseAddress(text);
  if (http === undefined) return { why: addressRule(text, 'such as 127.0.0.1:8001') };
  const answer = await askAddress(http, ways);
  if (answer.kind === 'down') return answer;
  if (answer.status === null) return { why: 'the program that answers there is not a Conclave node' };
  return { id: nodeId(answer.status.node), http };
}
