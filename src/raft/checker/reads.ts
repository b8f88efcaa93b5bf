/*
 * The rules for linearizable reads in the trace checker, which verifies recorded runs of Raft. A trace has
 * one line for each event. `reject` throws for a line that breaks a rule, and "it" in its messages means the
 * node. `nid` is a node's name, and a heartbeat's `readSeq` is its round number.
 */

import type { TermLog } from './term-log.ts';
import { reject, type TraceLine } from './trace-file.ts';

/** The part of a node's state that the read checks need. */
interface NodeState {
  readonly nid: string;
  readonly role: string;
  readonly term: number;
  readonly commit: number;
  readonly log: TermLog;
  readonly voters: readonly string[];
}

/** A read that a leader has received, with the leader's commit index and last read round at that moment. */
interface ReadRequest {
  readonly commit: number;
  readonly round: number;
}

/**
 * Stands for a read that arrived before the trace began. Its values are so low that every read index and
 * every round passes the checks.
 */
const EARLIER_REQUEST: ReadRequest = { commit: 0, round: -1 };

/**
 * Models the reads of one node in one term (ReadIndex, dissertation §6.4). A leader may serve a read once a
 * majority has confirmed a *round* of heartbeats that began after the read arrived. Reads from before the
 * trace began are not checked.
 */
export class ReadModel {
  /** The received reads, keyed by `node/id`. A repeated request counts from its first arrival. */
  readonly #requests = new Map<string, ReadRequest>();
  /** The newest round that each node has confirmed. */
  readonly #confirmedRounds = new Map<string, number>();
  #newestRound = 0;

  /** `waiting`: the keys of reads that arrived before the trace began. */
  constructor(waiting: readonly string[] = []) {
    for (const key of waiting) this.#requests.set(key, EARLIER_REQUEST);
  }

  /** Records the read request or heartbeat response that caused a step. */
  recordInput(node: NodeState, { name, msg, readId }: TraceLine): void {
    if (node.role !== 'leader') return;
    if (name === 'ReadRequest') this.#recordRequest(`${node.nid}/${readId}`, node);

    // Messages count only in the leader's own term.
    if (msg?.term !== node.term) return;
    if (name === 'ReceiveReadIndexRequest') this.#recordRequest(`${msg.from}/${msg.readId}`, node);
    if (name === 'ReceiveHeartbeatResponse') {
      const confirmedSoFar = this.#confirmedRounds.get(msg.from) ?? 0;
      this.#confirmedRounds.set(msg.from, Math.max(confirmedSoFar, msg.readSeq ?? 0));
    }
  }

  /**
   * Checks one event (`line`) of a step, whose input is `cause`. `isLeader` is true if the node is the leader
   * at some moment of this step.
   */
  checkEvent(node: NodeState, line: TraceLine, cause: TraceLine, isLeader: boolean): void {
    const { name, msg } = line;
    if (name === 'SendHeartbeatRequest') this.#newestRound = Math.max(this.#newestRound, msg?.readSeq ?? 0);

    // A leader serves a follower's read by sending it a read index.
    if (name === 'SendReadIndexResponse' && msg?.reject === false) {
      if (!isLeader) reject(line, 'it gives a read index and does not lead');
      this.#checkServed(node, line, `${msg.to}/${msg.readId}`, msg.index ?? 0);
    }

    // A node serves its own read. A follower may only pass on the index that it has just received.
    if (name !== 'ReadReady') return;
    if (isLeader) {
      this.#checkServed(node, line, `${node.nid}/${line.readId}`, line.index ?? 0);
      return;
    }
    const hasIndexFromLeader = cause.name === 'ReceiveReadIndexResponse' && cause.msg?.index === line.index;
    if (!hasIndexFromLeader) reject(line, 'it serves a read without a read index from its leader');
  }

  #recordRequest(key: string, { commit }: NodeState): void {
    if (!this.#requests.has(key)) this.#requests.set(key, { commit, round: this.#newestRound });
  }

  /**
   * Checks that a leader serves a read at a safe index, and only after a majority has confirmed a later
   * round.
   */
  #checkServed({ nid, voters, log, term }: NodeState, line: TraceLine, key: string, index: number): void {
    // A leader knows the commit index only from an entry of its own term (§8). The term of a compacted entry
    // is unknown, and passes.
    const termAtIndex = log.termAt(index);
    if (termAtIndex !== undefined && termAtIndex !== term)
      reject(line, `its read index ${index} is an entry of an earlier term`);

    const request = this.#requests.get(key);
    if (request === undefined) return;
    if (index < request.commit)
      reject(line, `its read index is ${index}, and ${request.commit} was committed before the read`);

    const hasConfirmed = (id: string): boolean =>
      id === nid || (this.#confirmedRounds.get(id) ?? 0) > request.round;
    const confirmations = voters.filter(hasConfirmed).length;
    if (2 * confirmations <= voters.length)
      reject(
        line,
        `it serves a read after ${confirmations} of ${voters.length} voters confirmed its leadership`,
      );
  }
}
