/*
 * The logic behind the buttons of the cluster page, a web page of `conclave up` on which a user can try out
 * failures. `NodeControls` carries out their actions, and `LinkTokens` decides who may press them.
 */

import { timingSafeEqual } from 'node:crypto';
import { shellCommand } from '../../base/shell-command.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import type { ControlAction, ControlledNode, ProcessState } from '../../status/cluster-events.ts';
import type { LocalCluster, NodeProcess } from './local-cluster.ts';

interface NodeControlsOptions {
  readonly nodes: readonly NodeConfig[];
  readonly cluster: Pick<LocalCluster, 'process' | 'start'>;
  /** Whether any process responds as this node, however it was started. */
  readonly isUp: (node: NodeConfig) => Promise<boolean>;
  /** Reports each action. `what` is worded to follow the node's name in a sentence. */
  readonly report: (node: NodeId, what: string) => void;
}

export type ControlAnswer =
  | { readonly kind: 'done' }
  /** Nothing was done; `why` is a sentence. */
  | { readonly kind: 'refused'; readonly why: string };

const DONE: ControlAnswer = { kind: 'done' };
const refused = (why: string): ControlAnswer => ({ kind: 'refused', why });

/**
 * Implements the cluster page's buttons, which kill, pause, disconnect and restore nodes. It controls only
 * the nodes that `conclave up` started.
 */
export class NodeControls {
  readonly #options: NodeControlsOptions;
  /** The processes that are paused, or cut off by a simulated network failure. */
  readonly #faults = new Map<NodeProcess, 'paused' | 'cut-off'>();
  readonly #killed = new WeakSet<NodeProcess>();
  readonly #listeners = new Set<() => void>();
  /** The nodes that are being restarted, so that two clicks start only one process. */
  readonly #starting = new Set<NodeId>();

  constructor(options: NodeControlsOptions) {
    this.#options = options;
  }

  get nodes(): readonly ControlledNode[] {
    return this.#options.nodes.flatMap(({ id }) => {
      const process = this.#options.cluster.process(id);
      return process === undefined ? [] : [{ id, pid: process.pid, state: this.#stateOf(process) }];
    });
  }

  /** Whether the process was killed through these controls. */
  hasKilled(process: NodeProcess): boolean {
    return this.#killed.has(process);
  }

  /** Registers a callback for changes of the nodes' state. Returns a function that unregisters it. */
  onChange(callback: () => void): () => void {
    this.#listeners.add(callback);
    return () => this.#listeners.delete(callback);
  }

  /** Resumes and reconnects all nodes, so that they can shut down cleanly. */
  clearFaults(): void {
    for (const [process, fault] of this.#faults)
      if (fault === 'paused') process.signal('SIGCONT');
      else process.send({ kind: 'network', state: 'on' });
    this.#faults.clear();
  }

  /** Notifies the listeners. The owner must also call it when a process starts or exits. */
  notifyChange(): void {
    for (const listener of this.#listeners) listener();
  }

  async act(id: string, action: ControlAction): Promise<ControlAnswer> {
    const node = this.#options.nodes.find((candidate) => candidate.id === id);
    const process = node === undefined ? undefined : this.#options.cluster.process(node.id);
    if (node === undefined || process === undefined)
      return refused(`"conclave up" has not started a node named ${id}.`);
    const answer = await this.#actOn(node, process, action);
    if (answer.kind === 'done') this.notifyChange();
    return answer;
  }

  async #actOn(node: NodeConfig, process: NodeProcess, action: ControlAction): Promise<ControlAnswer> {
    const state = this.#stateOf(process);
    if (action === 'bring-back') return this.#restore(node, process, state);
    if (state === 'ended') return refused(`${node.id} is not running. Bring it back first.`);

    switch (action) {
      case 'kill':
        this.#killed.add(process);
        this.#options.report(
          node.id,
          `killed from the cluster page: ${shellCommand('kill -9', [process.pid])}`,
        );
        process.signal('SIGKILL');
        return DONE;
      case 'pause':
        if (state !== 'running') return refused(`${node.id} is already ${state}.`);
        this.#faults.set(process, 'paused');
        this.#options.report(
          node.id,
          `paused from the cluster page: ${shellCommand('kill -STOP', [process.pid])}`,
        );
        process.signal('SIGSTOP');
        return DONE;
      case 'cut-off':
        if (state !== 'running') return refused(`${node.id} is already ${state}.`);
        this.#faults.set(process, 'cut-off');
        this.#options.report(node.id, 'cut off from the network by the cluster page');
        process.send({ kind: 'network', state: 'off' });
        return DONE;
      default:
        return action satisfies never;
    }
  }

  /** Undoes a kill, a pause or a disconnection. */
  async #restore(node: NodeConfig, process: NodeProcess, state: ProcessState): Promise<ControlAnswer> {
    switch (state) {
      case 'running':
        return refused(`${node.id} is already running.`);
      case 'paused':
        this.#faults.delete(process);
        this.#options.report(node.id, `resumed: ${shellCommand('kill -CONT', [process.pid])}`);
        process.signal('SIGCONT');
        return DONE;
      case 'cut-off':
        this.#faults.delete(process);
        this.#options.report(node.id, 'reconnected to the network');
        process.send({ kind: 'network', state: 'on' });
        return DONE;
      case 'ended':
        return this.#restart(node);
      default:
        return state satisfies never;
    }
  }

  async #restart(node: NodeConfig): Promise<ControlAnswer> {
    if (this.#starting.has(node.id)) return refused(`${node.id} is already restarting.`);
    this.#starting.add(node.id);
    try {
      if (await this.#options.isUp(node))
        return refused(`${node.id} is already running in another terminal.`);
      const { pid } = this.#options.cluster.start(node);
      this.#options.report(node.id, `restarted from the cluster page as process ${pid}`);
      return DONE;
    } finally {
      this.#starting.delete(node.id);
    }
  }

  #stateOf(process: NodeProcess): ProcessState {
    return process.hasExited ? 'ended' : (this.#faults.get(process) ?? 'running');
  }
}

/** The limit for unused link tokens, and also for sessions. The oldest are evicted. */
const MAX_SECRETS = 16;

/**
 * Authorizes the cluster page's buttons. Each link has a one-time token, which the page exchanges for a
 * session.
 * @param makeSecret returns a new random secret.
 */
export class LinkTokens {
  readonly #makeSecret: () => string;
  #tokens: readonly string[] = [];
  #sessions: readonly string[] = [];

  constructor(makeSecret: () => string) {
    this.#makeSecret = makeSecret;
  }

  newToken(): string {
    const token = this.#makeSecret();
    this.#tokens = [...this.#tokens, token].slice(-MAX_SECRETS);
    return token;
  }

  /** @returns a session, or null if the token was already used or never issued. */
  redeem(token: string): string | null {
    if (!includesSecret(this.#tokens, token)) return null;
    this.#tokens = this.#tokens.filter((other) => other !== token);
    const session = this.#makeSecret();
    this.#sessions = [...this.#sessions, session].slice(-MAX_SECRETS);
    return session;
  }

  isSession(session: string): boolean {
    return includesSecret(this.#sessions, session);
  }
}

/** Looks for a secret with constant-time comparisons. */
function includesSecret(secrets: readonly string[], candidate: string): boolean {
  const bytes = Buffer.from(candidate);
  return secrets
    .map((secret) => Buffer.from(secret))
    .map((secret) => secret.length === bytes.length && timingSafeEqual(secret, bytes))
    .includes(true);
}
