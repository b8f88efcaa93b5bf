import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { addressRule, formatAddress, parseAddress, type Address } from '../config/address.ts';
import { loadToAsk } from '../config/last-valid.ts';
import { configFilePath } from '../config/load-config.ts';
import { nodeId, type NodeId } from '../base/ordered-log.ts';
import type { MemberStatus } from '../transport/http/node-status.ts';
import { CliError, EXIT, complain, say } from './output.ts';
import {
  RequestError,
  askAddress,
  askHttp,
  askNode,
  membersOf,
  reasonOf,
  type HttpReply,
  type NoAnswer,
  type NodeAnswer,
} from './ask-node.ts';
import {
  FOLDER_HOST,
  PLAIN,
  folderKeyFile,
  holderKey,
  readFolderKey,
  waysBy,
  type SharedKey,
  type Way,
} from '../keys/cluster-keys.ts';
import type { AdminReply } from '../transport/http/admin-answers.ts';
import { ConfigError } from '../config/config-error.ts';
import { looseRights, readSecretFile } from '../keys/secret-file.ts';
import { configToRun, type StartOptions } from './preflight.ts';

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

/** Something that only a node can do, as HTTP puts it. */
export interface AdminRequest {
  readonly method: 'POST' | 'DELETE';
  /** `/members` */
  readonly path: string;
  readonly body?: Readonly<Record<string, unknown>>;
}

/** The leader may change while it is looked for; a circle ends here. */
const MAX_HOPS = 4;
/** Longer than a node takes to say that it does not know. */
const TIMEOUT_MS = 10_000;

/** Where to begin: the leader if it is known, else any node that answers. `host:port`, or null if none does. */
export function whomToAsk(answers: readonly NodeAnswer[], members: readonly MemberStatus[]): string | null {
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const node = up.find(({ role }) => role === 'leader') ?? up[0];
  return members.find(({ id }) => id === node?.node)?.http ?? null;
}

/** Longer than an election, if enough nodes are there for one. */
const ELECTION_WITHIN_MS = 3_000;
const RETRY_AFTER_MS = 100;

/**
 * Brings a wish to the node at this address, and from there to the leader. Waits for the end of an election.
 * @param ways how to connect: see `operatorWays`.
 * @throws {CliError} if a node cannot be reached; whether anything was done is said in its sentence.
 */
export async function administer(
  http: string,
  request: AdminRequest,
  ways: readonly Way[] = PLAIN,
): Promise<AdminReply> {
  const begunAtMs = performance.now();
  for (;;) {
    const isLast = performance.now() - begunAtMs > ELECTION_WITHIN_MS;
    const reply = await askLeader(http, request, ways, isLast);
    if (reply.code !== 'no-leader' || isLast) return reply;
    await sleep(RETRY_AFTER_MS);
  }
}

async function askLeader(
  http: string,
  request: AdminRequest,
  ways: readonly Way[],
  isLast: boolean,
): Promise<AdminReply> {
  let reply = await send(http, request, ways);
  for (let hop = 1; reply.code === 'not-leader' && hop < MAX_HOPS; hop += 1) {
    try {
      reply = await send(reply.http, request, ways);
    } catch (error) {
      if (isLast || !(error instanceof CliError && isUnsent(error.cause))) throw error;
      // The leader has just died, and the others do not know yet.
      return { code: 'no-leader', message: error.message };
    }
  }
  return reply;
}

/** Only a request that never left is certainly not carried out. */
const isUnsent = (error: unknown): boolean => error instanceof RequestError && !error.wasSent;

async function send(
  at: string,
  { method, path, body = {} }: AdminRequest,
  ways: readonly Way[],
): Promise<AdminReply> {
  let reply: HttpReply;
  try {
    reply = await askHttp(at, path, { method, body, timeoutMs: TIMEOUT_MS, ways });
  } catch (error) {
    const done = isUnsent(error) ? 'nothing was done' : 'it may still take effect';
    throw new CliError(`${at} ${reasonOf(error)}; ${done}.`, { cause: error });
  }
  try {
    // An export has what people wrote, to the letter; what is printed is the message.
    const { code, message } = reply.json() as AdminReply;
    if (typeof code === 'string' && typeof message === 'string')
      return { ...(reply.exactJson() as AdminReply), message };
  } catch {
    // Said below: it is no answer of ours.
  }
  throw new CliError(
    `unexpected response from ${at} (status ${reply.status}). Check that it is a Conclave node of this version.`,
  );
}

/**
 * Finds the cluster, asks it for something, and prints what came of it.
 * @param advice what to type after a refusal, a line each.
 * @returns the exit code: 0 if it was done, else 1.
 */
export async function runRequest(
  options: ClusterOptions,
  request: AdminRequest,
  advice: (answers: readonly NodeAnswer[]) => readonly string[] = () => [],
): Promise<number> {
  const ways = operatorWays(options);
  const { answers, members } = await askCluster(options, ways);
  const http = whomToAsk(answers, members);
  if (http === null) throw new CliError(`nothing was done: ${whyNone(answers)}.`);
  const { code, message } = await administer(http, request, ways);
  if (code === 'done') {
    say(message);
    return EXIT.ok;
  }
  complain(`conclave: ${message}`, ...advice(answers));
  return EXIT.failed;
}

/** Why there is no node to ask, as a part of a sentence. */
export function whyNone(answers: readonly NodeAnswer[]): string {
  const why = answers.flatMap((answer) => (answer.kind === 'down' ? [`${answer.node}: ${answer.why}`] : []));
  return why.length === answers.length
    ? `no node responds (${why.join('; ')})`
    : 'the running nodes do not belong to a cluster yet';
}

/** What `conclave keys add` writes for an operator. */
const KeyFile = z.object({
  about: z.string().optional(),
  identity: z.string().min(1).max(120),
  key: z.string().regex(/^[A-Za-z0-9_-]{43}$/),
  /** HTTP addresses of the nodes, so that nothing else is needed to find them. */
  nodes: z.array(z.string()).max(20).default([]),
});

interface NamedKey extends z.output<typeof KeyFile> {
  /** As it was named. */
  readonly file: string;
}

/** The operator's key of this user; null if `CONCLAVE_KEY` names none. */
function namedKey(): NamedKey | null {
  const file = process.env['CONCLAVE_KEY'] ?? '';
  if (file === '') return null;
  let written: unknown;
  try {
    written = JSON.parse(readFileSync(file, 'utf8'));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === undefined ? 'is not valid JSON' : `cannot be read (${code})`;
    throw new CliError(
      `CONCLAVE_KEY: ${file} ${why}. Set it to a file created by "npx --no conclave keys add".`,
    );
  }
  const checked = KeyFile.safeParse(written);
  if (!checked.success)
    throw new CliError(
      `CONCLAVE_KEY: ${file} is not an operator key. Set it to a file created by "npx --no conclave keys add".`,
    );
  warnOfRights(file);
  return { ...checked.data, file };
}

/**
 * How to connect to a node that is to change the cluster: with the key that `CONCLAVE_KEY` names, or else by the cluster's own secret, if the configuration
 * knows where that is. While the cluster has none, by what its nodes keep in their data folders on this machine.
 * @throws {CliError} or {ConfigError} if a file that is named cannot be used.
 */
export function operatorWays(options: StartOptions): readonly Way[] {
  const named = namedKey();
  return named === null ? waysBySecret(secretFileOf(options.config), options) : waysByKey(named, 'refused');
}

/**
 * How to connect to a node only to ask for its status: as operators do, so that its answers can be trusted. A user who cannot read the cluster's secret gets an
 * answer too, with a warning.
 * @param ask the address at which the cluster is found, if not by the configuration.
 * @throws {CliError} if `CONCLAVE_KEY` names a file that cannot be used.
 */
export function readerWays({ ask, ...options }: StartOptions & { readonly ask?: string }): readonly Way[] {
  const { config } = options;
  const named = namedKey();
  try {
    // A configuration that is named beside a key may be that of another cluster, without a secret.
    if (named !== null)
      return waysByKey(named, config !== undefined && secretFileOf(config) === null ? 'taken' : 'refused');
    return waysBySecret(secretFileOf(config), options);
  } catch (error) {
    // Without `ask` the configuration is needed to find the nodes.
    const isNeeded =
      ask === undefined && (error as ConfigError).file === configFilePath(config, process.cwd());
    if (!(error instanceof ConfigError) || isNeeded) throw error;
    complain(`warning: the responses are not authenticated, because no key is available: ${error.message}`);
    return PLAIN;
  }
}

const waysByKey = ({ identity, key }: NamedKey, plain: 'taken' | 'refused'): readonly Way[] =>
  waysBy([{ identity, key: Buffer.from(key, 'base64url') }], plain);

function secretFileOf(config: string | undefined): string | null {
  const file = configFilePath(config, process.cwd());
  return existsSync(file) ? (loadToAsk(file, () => undefined).secretFile ?? null) : null;
}

function waysBySecret(secretFile: string | null, options: StartOptions): readonly Way[] {
  if (secretFile === null) return waysBy(folderKeys(options), 'taken');
  const { secrets, plainPeers } = readSecretFile(secretFile);
  warnOfRights(secretFile);
  const keys = secrets.map((secret) => holderKey(secret, userName(), hostname()));
  // A node that has not taken up the secret yet is asked as before.
  return waysBy(plainPeers === 'taken' ? [...keys, ...folderKeys(options)] : keys, plainPeers);
}

/** Of what the nodes of this machine keep in their data folders while the cluster has no secret: of those whose folders this user may read. */
function folderKeys(options: StartOptions): readonly SharedKey[] {
  try {
    const { dataDir } = configToRun(options, process.cwd());
    return readdirSync(dataDir).flatMap((node) => {
      const secret = readFolderKey(folderKeyFile(join(dataDir, node)));
      return secret === null ? [] : [holderKey(secret, node, FOLDER_HOST)];
    });
  } catch {
    // There is no such folder here, or it is not for this user: then nothing can be proved.
    return [];
  }
}

function warnOfRights(file: string): void {
  const sentence = looseRights(file);
  if (sentence !== null) complain(`warning: ${sentence}`);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A user whom the system does not know, as containers have them.
    return String(process.getuid?.() ?? 'user');
  }
}
