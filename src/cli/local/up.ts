/*
 * `conclave up` runs a whole cluster in one terminal. Its parts, in order:
 * - `TerminalCluster` starts and stops the nodes, and reports their exits.
 * - `renderBanner` formats the summary that is printed once the cluster is ready.
 * - `NodeOutput` merges the nodes' logs.
 * - `ClusterPage` serves a web page that shows the nodes, with buttons to kill, pause or disconnect them.
 */

import { randomBytes } from 'node:crypto';
import { conclaveCommand, shellCommand, type CommandOptions } from '../../base/shell-command.ts';
import {
  CliError,
  EXIT,
  rewriteCommands,
  coloursFor,
  configOption,
  inFolder,
  moveAwayCommand,
  type Colours,
  type Style,
  shellPath,
  shortPath,
} from '../output.ts';
import { onStopSignals, makeTerminalNonBlocking } from '../process-end.ts';
import { formatLogLine, isLogin, isRoutine, writeIfRoom } from '../node/node-log.ts';
import { refuseChangedId } from '../node/other-chats.ts';
import { configToRun, howToStop, preflight, stillRunning, type StartOptions } from '../node/preflight.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { NODE_PLACEHOLDER, leaveUpNote, upVariables } from '../../config/started-by-up.ts';
import { quorumOf } from '../../status/verdict.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import {
  LocalCluster,
  unlistedAdvice,
  type NodeExit,
  type NodeProcess,
  type UnlistedNode,
} from './local-cluster.ts';
import { dialAddress, formatAddress, type Address } from '../../config/address.ts';
import type { NodeAddresses } from '../node/node.ts';
import { createSiteLoader } from '../../transport/http/web-routes.ts';
import { queryNode } from '../api/query-node.ts';
import type { ButtonsServer } from './buttons-server.ts';
import { NodeControls, LinkTokens } from './node-controls.ts';

/**
 * `conclave up`: runs all nodes as child processes and prints their logs, until it is asked to stop.
 * @returns the exit code: 0 after a stop, 1 if no node is left.
 * @throws {CliError} if so many nodes cannot start that no majority is left.
 */
export async function upCommand(options: StartOptions): Promise<number> {
  makeTerminalNonBlocking();
  const config = configToRun(options, process.cwd());
  refuseChangedId(config);
  await preflight(config, config.nodes);

  // In a terminal, the routine lines of a start would push the summary off the screen, and so would logins.
  const isBrief = process.stdout.isTTY && config.log.level === 'info';
  const startupLog = isBrief ? 'warnings' : 'all';

  // `notices` are remarks about the data folder. The nodes log them as routine lines, and only if the
  // configuration file sets that folder.
  const logLacksNotices = config.dataDirSource !== 'file' || startupLog === 'warnings';
  if (logLacksNotices) for (const notice of config.notices ?? []) process.stdout.write(`${notice}\n`);

  const launched = launchCluster({
    config,
    folder: process.cwd(),
    paint: coloursFor(process.stdout),
    write: (text) => writeIfRoom(process.stdout, rewriteCommands(text)),
    startupLog,
    hidesLogins: isBrief,
  });

  onStopSignals({ stop: () => launched.stop(), stopNow: () => launched.kill() });
  const outcome = await launched.outcome;
  switch (outcome.kind) {
    case 'stopped':
      return EXIT.ok;
    case 'none-left':
      return EXIT.failed;
    case 'cannot-start':
      throw new CliError(outcome.sentence);
    default:
      return outcome satisfies never;
  }
}

const STILL_WAITING_AFTER_MS = 10_000;
const NUMBER_WORDS = ['one', 'two', 'three', 'four', 'five', 'six', 'seven'];

interface LaunchOptions {
  readonly config: ClusterConfig;
  /** The folder in which the user would run further commands. */
  readonly folder: string;
  readonly paint: Colours;
  readonly write: (text: string) => void;
  /**
   * Log lines are buffered during startup. This selects which of them are printed after the summary. Default:
   * all.
   */
  readonly startupLog?: 'all' | 'warnings';
  /** Whether the lines of successful logins are left out. */
  readonly hidesLogins?: boolean;
  /** A script to run instead of Conclave, for tests. */
  readonly program?: string;
}

export type Outcome =
  | { readonly kind: 'stopped' }
  /** All nodes have ended without being asked to. */
  | { readonly kind: 'none-left' }
  /** A node could not start, which left no majority, so the others were stopped. */
  | { readonly kind: 'cannot-start'; readonly sentence: string };

export interface LaunchedCluster {
  /** Settles when every node has ended. */
  readonly outcome: Promise<Outcome>;
  stop(): void;
  kill(): void;
}

/** Starts all nodes, and prints their logs and exits. Nodes are not restarted automatically. */
export function launchCluster(options: LaunchOptions): LaunchedCluster {
  const cluster = new TerminalCluster(options);
  cluster.begin();
  return cluster;
}

/** Runs the nodes as child processes, and reports on them in the terminal. */
class TerminalCluster implements LaunchedCluster {
  readonly #ended = Promise.withResolvers<Outcome>();
  readonly outcome: Promise<Outcome> = this.#ended.promise;
  readonly #options: LaunchOptions;
  readonly #output: NodeOutput;
  readonly #cluster: LocalCluster;
  readonly #clusterPage: ClusterPage;
  /** The command that the chat page shows for a dead node. */
  readonly #restartCommand: string;
  #removeNote: () => void = () => undefined;
  /** Aborts the wait for the cluster to be ready. */
  readonly #abortWait = new AbortController();
  /** Set as soon as the shutdown begins. `outcome` resolves with it once all nodes have ended. */
  #finalOutcome: Outcome | null = null;

  constructor(options: LaunchOptions) {
    this.#options = options;
    const nodes = options.config.nodes.map((node) => node.id);
    this.#output = new NodeOutput(nodes, options.paint, options.write);
    this.#restartCommand = rewriteCommands(
      restartCommandLine(options.config, NODE_PLACEHOLDER, options.folder),
    );

    this.#cluster = new LocalCluster({
      config: options.config,
      onLine: (node, line) => {
        if (options.hidesLogins !== true || !isLogin(line)) this.#output.nodeLine(node, line);
      },
      onExit: (process, exit) => this.#onExit(process, exit),
      variables: upVariables(this.#restartCommand),
      ...(options.program === undefined ? {} : { program: options.program }),
    });

    this.#clusterPage = new ClusterPage({
      config: options.config,
      cluster: this.#cluster,
      onAction: (node, text) => this.#output.printNotice(node, text),
      onNewLink: (link) =>
        this.#output.printBlock(`That link to the cluster page works only once. The next one is ${link}`),
    });
  }

  begin(): void {
    const count = this.#options.config.nodes.length;
    this.#options.write(`Starting ${NUMBER_WORDS[count - 1] ?? count} ${count === 1 ? 'node' : 'nodes'}…\n`);
    this.#cluster.startAll();
    void this.#printWhenReady();
  }

  stop(): void {
    this.#end({ kind: 'stopped' });
  }

  kill(): void {
    this.#cluster.kill();
  }

  #end(outcome: Outcome): void {
    if (this.#finalOutcome !== null) return;
    this.#finalOutcome = outcome;
    this.#output.flush();
    this.#abortWait.abort();
    void this.#stopAll(outcome).then(() => this.#ended.resolve(outcome));
  }

  async #stopAll({ kind }: Outcome): Promise<void> {
    this.#clusterPage.controls.clearFaults();
    await this.#cluster.stop();
    await this.#clusterPage.close();
    this.#removeNote();

    if (kind !== 'stopped') return;
    const { config, folder } = this.#options;
    // A node that was restarted in another terminal is not a child, and keeps running.
    const running = await stillRunning(config.nodes);
    this.#output.printBlock(
      running.length > 0
        ? howToStop(running)
        : `All nodes have stopped. Data is kept in ${shellPath(config.dataDir, folder)}.`,
    );
  }

  async #printWhenReady(): Promise<void> {
    const timer = setTimeout(() => void this.#printNotReady(), STILL_WAITING_AFTER_MS);
    try {
      const verdict = await this.#cluster.untilReady(this.#abortWait.signal);
      this.#removeNote = leaveUpNote(this.#options.config.dataDir, this.#restartCommand);
      const [nonMembers, page] = await Promise.all([this.#cluster.unlistedNodes(), this.#clusterPage.open()]);
      this.#output.printBlock(this.#banner(verdict.line, nonMembers, page));
      this.#output.flush(this.#options.startupLog);
    } catch {
      // The cluster stopped before it was ready, which has already been reported.
    } finally {
      clearTimeout(timer);
    }
  }

  async #printNotReady(): Promise<void> {
    this.#output.stopBufferingWarnings();
    const verdict = await this.#cluster.verdict();
    this.#output.printBlock(this.#options.paint('yellow', `Not ready yet: ${verdict.line}.`));
  }

  #banner(healthSummary: string, nonMembers: readonly UnlistedNode[], clusterPage: string): string {
    const { config, folder, paint } = this.#options;
    const nodes = this.#cluster.processes.flatMap((process) => {
      const addresses = this.#cluster.addresses(process.node);
      const isMember = !nonMembers.some(({ id }) => id === process.node);
      if (addresses === undefined || process.hasExited || !isMember) return [];
      return [{ id: process.node, pid: process.pid, addresses }];
    });
    return renderBanner({ config, nodes, nonMembers, verdict: healthSummary, folder, clusterPage }, paint);
  }

  #onExit(exited: NodeProcess, { code, signal }: NodeExit): void {
    this.#clusterPage.controls.notifyChange();
    // A node that was killed from the cluster page can be restarted there, so keep running even if it was the
    // last one.
    if (this.#finalOutcome !== null || this.#clusterPage.controls.hasKilled(exited)) return;

    const { failure } = exited;
    // This exit code means that the operator has to change something first, so a restart would not help.
    if (code === EXIT.unusable && failure !== null) return this.#cannotStart(exited, failure.sentence);

    const how = signal === null ? `exited with code ${code ?? 'unknown'}` : `was killed by ${signal}`;
    const why = failure === null ? '' : `: ${failure.sentence}`;
    this.#output.printNotice(exited.node, `process ${exited.pid} ${how}${why}`);
    void this.#printRestartAdvice(exited.node).then(() => {
      if (this.#cluster.processes.every((process) => process.hasExited)) this.#end({ kind: 'none-left' });
    });
  }

  /**
   * Prints how to restart a node that has exited, or that it need not be restarted because it is not a
   * member.
   */
  async #printRestartAdvice(node: NodeId): Promise<void> {
    const nonMembers = await this.#cluster.unlistedNodes();
    if (this.#finalOutcome !== null) return;
    const { config, folder, paint } = this.#options;
    this.#output.printNotice(
      node,
      nonMembers.some(({ id }) => id === node)
        ? 'not a member of the cluster, so there is no need to restart it'
        : `to restart it: ${paint('cyan', restartCommandLine(config, node, folder))}`,
    );
  }

  /**
   * Reports a node that cannot start. The others are stopped only if they lack a majority, so one damaged
   * folder does not keep the cluster down.
   */
  #cannotStart(exited: NodeProcess, sentence: string): void {
    const { nodes } = this.#options.config;
    const runningCount = this.#cluster.processes.filter((process) => !process.hasExited).length;
    if (runningCount < quorumOf(nodes.length)) return this.#end({ kind: 'cannot-start', sentence });
    this.#output.printNotice(exited.node, `cannot start; the others continue: ${sentence}`);
  }
}

interface BannerNode {
  readonly id: string;
  readonly pid: number;
  readonly addresses: NodeAddresses;
}

interface BannerInput {
  readonly config: ClusterConfig;
  /** In the order of the configuration. */
  readonly nodes: readonly BannerNode[];
  /** The nodes that were started, but are not members. */
  readonly nonMembers: readonly UnlistedNode[];
  /** The summary of the cluster's health, such as `leader n2, term 7, can lose 1 more node`. */
  readonly verdict: string;
  /** The one-time link to the cluster page. */
  readonly clusterPage: string;
  /** The folder in which the commands would be typed. */
  readonly folder: string;
}

/** The width of the labels in the startup summary, including the gap after them. */
const LABEL_WIDTH = 15;

/**
 * Renders the startup summary: the leader, how to chat, how to kill a node, and where data is stored. Pure.
 */
export function renderBanner(input: BannerInput, paint: Colours): string {
  const { config, folder, nodes, nonMembers } = input;
  const options = configOption(config, folder);
  const firstNode = nodes[0]?.addresses;
  const lines = [paint('bold', `Conclave is up: ${input.verdict}.`), ''];
  const addRow = (label: string, value: string): void =>
    void lines.push(`  ${label.padEnd(LABEL_WIDTH)}${paint('cyan', value)}`);

  // The pages to open.
  if (firstNode !== undefined) addRow('chat', `http://${browserAddress(firstNode.http)}/`);
  addRow('cluster page', input.clusterPage);
  lines.push('');

  // The commands to run in another terminal.
  addRow('terminal chat', inFolder(folder, conclaveCommand('chat', [], options)));
  if (firstNode !== undefined) addRow('netcat', netcatLine(firstNode.client));
  if (firstNode?.irc !== undefined) addRow('IRC', ircLine(firstNode.irc));
  addRow('status', inFolder(folder, conclaveCommand('status', [], options)));
  const grant = conclaveCommand('users grant-admin', ['NAME'], { ...options, ...dataOption(config, folder) });
  addRow('administrator', inFolder(folder, grant));
  lines.push('');

  // A line for each node, in aligned columns.
  const idWidth = Math.max(...[...nodes, ...nonMembers].map((node) => node.id.length));
  const clientWidth = Math.max(...nodes.map(({ addresses }) => formatAddress(addresses.client).length));
  for (const { id, pid, addresses } of nodes) {
    const client = formatAddress(addresses.client).padEnd(clientWidth);
    const kill = paint('cyan', shellCommand('kill -9', [pid]));
    lines.push(
      `  ${id.padEnd(idWidth)}  clients ${client}  http ${formatAddress(addresses.http)}  kill it: ${kill}`,
    );
  }
  for (const nonMember of nonMembers)
    lines.push(`  ${nonMember.id.padEnd(idWidth)}  ${unlistedAdvice(nonMember, config, folder)}`);

  const dataPath = shellPath(config.dataDir, folder);
  lines.push(
    '',
    `  Data is stored in ${dataPath}. To start clean, stop the nodes and run ${paint('cyan', moveAwayCommand(config.dataDir, folder))}.`,
    '  Ctrl-C stops all nodes.',
  );
  return lines.join('\n');
}

/** Returns the command that restarts a dead node in another terminal. */
export function restartCommandLine(config: ClusterConfig, node: string, folder: string): string {
  const options = { ...configOption(config, folder), ...dataOption(config, folder) };
  return inFolder(folder, conclaveCommand('node', [node], options));
}

const dataOption = ({ dataDirSource, dataDir }: ClusterConfig, folder: string): CommandOptions =>
  dataDirSource === 'option' ? { data: shortPath(dataDir, folder) } : {};

function netcatLine(client: Address): string {
  const { host, port } = withLocalhost(client);
  return shellCommand('nc', [host, port]);
}

function ircLine(irc: Address): string {
  const { host, port } = withLocalhost(irc);
  return `irssi -c ${host} -p ${port}`;
}

const browserAddress = (http: Address): string => formatAddress(withLocalhost(http));

function withLocalhost(address: Address): Address {
  const { host, port } = dialAddress(address);
  return { host: host === '127.0.0.1' ? 'localhost' : host, port };
}

const COLOURS: readonly Style[] = ['cyan', 'magenta', 'yellow', 'blue', 'green', 'red', 'gray'];

const MAX_BUFFERED_LINES = 1_000;

/**
 * Merges the nodes' logs, and prefixes each line with its node's name. Lines are buffered until startup has
 * succeeded or failed.
 */
class NodeOutput {
  readonly #nodes: readonly NodeId[];
  readonly #paint: Colours;
  readonly #write: (text: string) => void;
  readonly #width: number;
  /** The buffered lines; null once buffering has ended. */
  #buffered: (readonly [node: NodeId, line: string])[] | null = [];
  #printsWarningsAtOnce = false;

  /** @param write is called with whole lines, including their newlines. */
  constructor(nodes: readonly NodeId[], paint: Colours, write: (text: string) => void) {
    this.#nodes = nodes;
    this.#paint = paint;
    this.#write = write;
    this.#width = Math.max(...nodes.map((node) => node.length));
  }

  /** Prints or buffers a line of a node's output, which need not be JSON. */
  nodeLine(node: NodeId, line: string): void {
    if (this.#buffered === null || (this.#printsWarningsAtOnce && !isRoutine(line))) {
      this.#write(`${this.#prefix(node)} ${formatLogLine(line, this.#paint)}\n`);
      return;
    }

    this.#buffered.push([node, line]);
    if (this.#buffered.length >= MAX_BUFFERED_LINES) this.flush();
  }

  /**
   * Prints the buffered warnings, and from now on buffers only routine lines. Called when startup is slow.
   */
  stopBufferingWarnings(): void {
    this.#printsWarningsAtOnce = true;
    for (const [node, line] of this.#buffered?.splice(0) ?? []) this.nodeLine(node, line);
  }

  /** Prints the buffered lines, and stops buffering. */
  flush(which: LaunchOptions['startupLog'] = 'all'): void {
    const buffered = this.#buffered ?? [];
    this.#buffered = null;
    for (const [node, line] of buffered) if (which === 'all' || !isRoutine(line)) this.nodeLine(node, line);
  }

  /** Prints a message from `up` about a node. */
  printNotice(node: NodeId, sentence: string): void {
    this.flush();
    this.#write(`${this.#prefix(node)} ${this.#paint('bold', sentence)}\n`);
  }

  /** Prints a text between blank lines. */
  printBlock(text: string): void {
    this.#write(`\n${text}\n\n`);
  }

  #prefix(node: NodeId): string {
    const colour = COLOURS[this.#nodes.indexOf(node) % COLOURS.length] ?? 'gray';
    return this.#paint(colour, `${node.padEnd(this.#width)} |`);
  }
}

const SECRET_BYTES = 16;

interface ClusterPageOptions {
  readonly config: ClusterConfig;
  readonly cluster: LocalCluster;
  /** Reports an action on a node, as the end of a sentence that begins with its name. */
  readonly onAction: (node: NodeId, text: string) => void;
  /** Called with a new link after the previous one-time link was used. */
  readonly onNewLink: (link: string) => void;
}

/** Serves the cluster page of `conclave up`, the only page from which a browser can kill a node. */
class ClusterPage {
  readonly controls: NodeControls;
  readonly #options: ClusterPageOptions;
  readonly #tokens = new LinkTokens(() => randomBytes(SECRET_BYTES).toString('base64url'));
  #server: Promise<ButtonsServer> | null = null;

  constructor(options: ClusterPageOptions) {
    this.#options = options;
    const { config, cluster, onAction } = options;
    this.controls = new NodeControls({
      nodes: config.nodes,
      cluster,
      isUp: async (node) => (await queryNode(node.id, this.#httpAddress(node))).kind === 'up',
      report: onAction,
    });
  }

  /** Starts serving the page. Resolves with a one-time link. */
  async open(): Promise<string> {
    this.#server ??= this.#start();
    return this.#link(await this.#server);
  }

  async close(): Promise<void> {
    await (await this.#server)?.close();
  }

  async #start(): Promise<ButtonsServer> {
    const { startButtonsServer } = await import('./buttons-server.ts');
    const server: ButtonsServer = await startButtonsServer({
      controls: this.controls,
      tokens: this.#tokens,
      streams: () =>
        this.#options.config.nodes.map((node) => ({
          id: node.id,
          http: formatAddress(this.#httpAddress(node)),
        })),
      replay: async () => {
        const { file, dataDir } = this.#options.config;
        return (await import('../replay/replay.ts')).replayPage({ config: file, data: dataDir });
      },
      findSite: createSiteLoader(),
      onLinkUsed: () => this.#options.onNewLink(this.#link(server)),
    });
    return server;
  }

  /**
   * Returns a new link. The token is in the URL fragment, which browsers do not send, so it appears in no
   * log.
   */
  #link({ port }: ButtonsServer): string {
    return `http://localhost:${port}/cluster#${this.#tokens.newToken()}`;
  }

  #httpAddress({ id, http }: NodeConfig) {
    return this.#options.cluster.addresses(id)?.http ?? http;
  }
}
