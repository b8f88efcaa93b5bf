/*
 * `PromisedAdmin` turns a node's callbacks for membership changes and other administrative requests into
 * promises. They fail with `AdminError`. Each method only builds its request, and `#request` does the rest.
 */

import { describeValue, whenAborted, type OptionNames } from '../../base/arguments.ts';
import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import type { AdminAnswer, AdminDone, AdminRequest, NewMember } from '../driver/membership-policy.ts';
import { MAX_NAME_CHARACTERS, classifyNodeName } from '../driver/node-name.ts';
import { HAS_STOPPED, optionsProblem, signalIn, withFailure, type WaitOptions } from './promises.ts';
import { assertKnownOptions, type ReplicaNetwork } from './replica-options.ts';

/**
 * - `NOT_LEADER`: only the leader can do this. Retry on the replica that `leader` names.
 * - `REFUSED`: the request was refused or interrupted, and the message gives the reason.
 * - `STOPPED`: the replica has stopped.
 *
 * `AdminError.inDoubt` shows whether the request may take effect nevertheless.
 */
export type AdminErrorCode = 'NOT_LEADER' | 'REFUSED' | 'STOPPED';

/** An administrative request failed. */
export class AdminError extends Error {
  override readonly name = 'AdminError';
  /** Stable from release to release. */
  readonly code: AdminErrorCode;
  /** The current leader, if the code is `NOT_LEADER` and a leader is known. */
  readonly leader: string | null;
  /**
   * True if the outcome is unknown, because the leader changed, the replica stopped or the signal was aborted
   * while the request was pending. If false, the request had no effect and never will.
   */
  readonly inDoubt: boolean;

  constructor(
    code: AdminErrorCode,
    message: string,
    leader: string | null = null,
    options: { readonly inDoubt?: boolean; readonly cause?: unknown } = {},
  ) {
    super(message, options);
    this.inDoubt = options.inDoubt === true;
    this.code = code;
    this.leader = leader;
  }
}

export interface MemberOptions extends WaitOptions {
  /**
   * With `false`, the node copies everything and serves commands and reads, but never votes or leads. Add it
   * again to make it a voter.
   */
  readonly voter?: boolean;
}

const MEMBER_OPTIONS: OptionNames<MemberOptions> = { voter: true, signal: true };

/**
 * The administrative operations of a replica. All except `takeSnapshot` must be called on the leader. All
 * reject with `AdminError`. To wait for what a request starts, use the replica's `waitFor`.
 */
export interface ReplicaAdmin {
  /**
   * Adds a node to the cluster. Resolves when it is a learner. It becomes a voter once it has caught up.
   * Start it afterwards, with the option `joining`.
   * @param id its name, 1 to 255 Latin-1 characters.
   * @param address its peer address, `host:port`. Required over TCP, unless every node's `tcpNetwork` has it.
   */
  addMember(id: string, address?: string, options?: MemberOptions): Promise<void>;
  /** Adds the node `id` like `addMember`, and removes `old` once the new node is a voter. */
  replaceMember(old: string, id: string, address?: string, options?: WaitOptions): Promise<void>;
  /** Removes a node permanently. Stop it afterwards. */
  removeMember(id: string, options?: WaitOptions): Promise<void>;
  /**
   * Starts a leadership transfer to `to`, by default to the most up-to-date voter. Resolves when the transfer
   * has started, even if the target is down. The leader abandons it after an election timeout.
   */
  transferLeadership(to?: string, options?: WaitOptions): Promise<void>;
  /** Stores a snapshot of this replica's state now; resolves when it is on the disk. */
  takeSnapshot(options?: WaitOptions): Promise<void>;
}

type NetworkRules = Pick<ReplicaNetwork, 'takesAddress' | 'nameProblem'>;

/** A promise-based wrapper around a node's administrative requests. */
export class PromisedAdmin implements ReplicaAdmin {
  readonly #administer: (request: AdminRequest, done: AdminDone) => void;
  readonly #network: NetworkRules;
  /** The function that settles each pending request. Null stands for success. */
  readonly #pending = new Set<(error: AdminError | null) => void>();
  #ended = false;
  /** The error that has stopped the replica, if any. */
  #failure: Error | null = null;

  constructor(administer: (request: AdminRequest, done: AdminDone) => void, network: NetworkRules = {}) {
    this.#administer = administer;
    this.#network = network;
  }

  addMember(id: string, address = '', options?: MemberOptions): Promise<void> {
    const { voter = true } = options ?? {};
    return this.#request(options, () => {
      assertKnownOptions('addMember', options, MEMBER_OPTIONS);
      if (typeof voter !== 'boolean')
        throw new AdminError('REFUSED', `voter must be true or false, not ${describeValue(voter)}.`);

      const request = { kind: 'add-member', member: this.#newMember(id, address) } as const;
      return voter ? request : { ...request, voter };
    });
  }

  replaceMember(old: string, id: string, address = '', options?: WaitOptions): Promise<void> {
    return this.#request(options, () => ({
      kind: 'replace-member',
      old: checkedNodeId(old),
      member: this.#newMember(id, address),
    }));
  }

  removeMember(id: string, options?: WaitOptions): Promise<void> {
    return this.#request(options, () => ({ kind: 'remove-member', id: checkedNodeId(id) }));
  }

  transferLeadership(to?: string, options?: WaitOptions): Promise<void> {
    return this.#request(options, () => ({
      kind: 'transfer',
      to: to === undefined ? null : checkedNodeId(to),
    }));
  }

  takeSnapshot(options?: WaitOptions): Promise<void> {
    return this.#request(options, () => ({ kind: 'take-snapshot' }));
  }

  /** Call this when the replica has stopped. Rejects all pending and future requests. */
  end(failure: Error | null = null): void {
    this.#failure = failure;
    this.#ended = true;
    for (const settle of this.#pending) settle(stoppedError(failure, { inDoubt: true }));
  }

  /** Checks a new node's name and address, also against the network's own rules. Throws `AdminError`. */
  #newMember(id: string, peer: string): NewMember {
    const name = checkedNodeId(id);
    const problem = this.#network.nameProblem?.(name) ?? null;
    if (problem !== null) throw new AdminError('REFUSED', problem);

    // An empty address is valid, and leaves it to the network to find the node.
    const isValidAddress =
      typeof peer === 'string' && (peer === '' || this.#network.takesAddress?.(name, peer) !== false);
    if (!isValidAddress)
      throw new AdminError('REFUSED', `An address must be host:port, not ${describeValue(peer)}.`);

    return { id: name, peer, client: '', http: '', folderId: null };
  }

  /**
   * Passes a request to the node, and settles with its answer. `buildRequest` runs inside the promise, so an
   * invalid argument rejects instead of throwing.
   */
  #request(options: WaitOptions | undefined, buildRequest: () => AdminRequest): Promise<void> {
    const signal = signalIn(options);
    return new Promise((resolve, reject) => {
      // Check the call. The node has seen nothing yet, so none of these failures is in doubt. Unlike
      // `propose`, the administrative methods treat null options as omitted.
      if (this.#ended) throw stoppedError(this.#failure, { inDoubt: false });
      const problem = optionsProblem(options ?? undefined);
      if (problem !== null) throw new AdminError('REFUSED', problem);
      if (signal?.aborted === true) throw abortedError(signal.reason, { inDoubt: false });
      const request = buildRequest();

      // The first of three events settles the promise: the signal's abort, `end`, or the node's answer.
      const stopListening = whenAborted(signal, () =>
        settle(abortedError(signal?.reason, { inDoubt: true })),
      );
      const settle = (error: AdminError | null): void => {
        this.#pending.delete(settle);
        stopListening();
        if (error === null) resolve();
        else reject(error);
      };
      this.#pending.add(settle);
      this.#administer(request, (answer) => settle(toAdminError(answer)));
    });
  }
}

const outcomeOf = (inDoubt: boolean): string =>
  inDoubt ? 'The outcome of pending requests is unknown.' : 'Nothing was done.';

function stoppedError(failure: Error | null, { inDoubt }: Pick<AdminError, 'inDoubt'>): AdminError {
  const [message, options] = withFailure(`${HAS_STOPPED} ${outcomeOf(inDoubt)}`, failure);
  return new AdminError('STOPPED', message, null, { ...options, inDoubt });
}

const abortedError = (cause: unknown, { inDoubt }: Pick<AdminError, 'inDoubt'>): AdminError =>
  new AdminError('REFUSED', `The signal was aborted. ${outcomeOf(inDoubt)}`, null, { inDoubt, cause });

/** Converts the node's answer to an error, or to null for success. */
function toAdminError(answer: AdminAnswer): AdminError | null {
  switch (answer.kind) {
    case 'done':
      return null;
    case 'refused':
      // The third argument is the leader, which only `NOT_LEADER` names. The answer serves as the error's
      // options, because it has `inDoubt`.
      return new AdminError('REFUSED', `Refused: ${answer.why}.`, null, answer);
    case 'not-leader': {
      const { leader } = answer;
      const advice = leader === null ? 'no leader is known; try again' : `the leader is ${leader}`;
      return new AdminError('NOT_LEADER', `Only the leader can do this: ${advice}.`, leader);
    }
    default:
      return answer satisfies never;
  }
}

function checkedNodeId(id: unknown): NodeId {
  if (typeof id !== 'string' || classifyNodeName(id) === 'invalid')
    throw new AdminError(
      'REFUSED',
      `The name of a node must have 1 to ${MAX_NAME_CHARACTERS} characters, not ${describeValue(id)}.`,
    );
  return nodeId(id);
}
