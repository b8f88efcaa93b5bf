/*
 * Checks that leaders append only what will take effect: each node's next commands, and changes of its
 * current incarnation. Replicas skip any other entry, so a leader with a wrong idea of its log would
 * otherwise go unnoticed, until some command is never applied.
 *
 * A node's *session* is its incarnation and the number of its last command. One instance serves a whole run.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import type { CommandBatch } from '../../../../src/raft/driver/command-batch.ts';
import { ENDED, decodeIncarnation } from '../../../../src/raft/driver/incarnation-payload.ts';
import type { SubmitterLimits } from '../../../../src/raft/driver/submitter.ts';
import type { History } from '../../invariants/history.ts';
import { BrokenInvariant } from '../../invariants/invariant.ts';
import { ALL_FORMATS } from '../../world/releases.ts';

const ONLY_NEXT = 'A Leader Appends Only The Next Commands';
/** In a batch, each command follows its length. */
const LENGTH_BYTES = 4;

interface Session {
  readonly incarnation: number;
  readonly isLive: boolean;
  readonly lastSeq: number;
}

type Sessions = ReadonlyMap<NodeId, Session>;

const NO_SESSION: Session = { incarnation: 0, isLive: false, lastSeq: 0 };
const NO_SESSIONS: Sessions = new Map();

export class LogSessions {
  readonly #history: History;
  readonly #limits: SubmitterLimits;
  /** The sessions after each entry that any leader has appended, by its index and term. */
  readonly #after = new Map<string, Sessions>();

  constructor(history: History, limits: SubmitterLimits) {
    this.#history = history;
    this.#limits = limits;
  }

  /** The sessions after the last committed entry. */
  get committed(): Sessions {
    const last = this.#history.committed.at(-1)?.entry;
    return this.#after.get(`${last?.index} ${last?.term}`) ?? NO_SESSIONS;
  }

  /** A leader has appended this entry after one of `previousTerm`. */
  onAppended(leader: NodeId, entry: Entry, previousTerm: number | undefined): void {
    // Only the first entry has no record, because no leader appends it.
    const before = this.#after.get(`${entry.index - 1} ${previousTerm}`) ?? NO_SESSIONS;
    this.#after.set(`${entry.index} ${entry.term}`, this.#advance(before, entry, leader));
  }

  #advance(sessions: Sessions, { kind, index, payload }: Entry, leader: NodeId): Sessions {
    const fail = (node: NodeId, what: string): never => {
      const session = JSON.stringify(sessions.get(node));
      throw new BrokenInvariant(
        ONLY_NEXT,
        `${leader} appends ${what} at ${index}, where ${node} has ${session}`,
      );
    };

    if (kind === 'incarnation') {
      const { node, replaces, nonce } = decodeIncarnation(payload);
      const { incarnation } = sessions.get(node) ?? NO_SESSION;
      if (replaces !== incarnation) fail(node, `the end of incarnation ${replaces}`);
      return new Map(sessions).set(node, {
        incarnation: incarnation + 1,
        isLive: nonce !== ENDED,
        lastSeq: 0,
      });
    }
    if (kind !== 'commands') return sessions;

    const batch = ALL_FORMATS.decode(payload);
    const { node, incarnation, firstSeq, count } = batch;
    const session = sessions.get(node) ?? NO_SESSION;
    const isNext = session.isLive && incarnation === session.incarnation && firstSeq === session.lastSeq + 1;
    if (!isNext || count === 0)
      fail(node, `${count} commands from ${firstSeq} of incarnation ${incarnation}`);

    this.#assertWithinLimits(batch);
    return new Map(sessions).set(node, { ...session, lastSeq: session.lastSeq + count });
  }

  #assertWithinLimits({ node, incarnation, firstSeq, count, payload, bodyOffset }: CommandBatch): void {
    const { batchCommands, batchBytes, windowCommands } = this.#limits;
    const bytes = payload.length - bodyOffset - count * LENGTH_BYTES;

    // The node has applied at most its committed commands, so its window holds at least the later ones.
    const committed = this.committed.get(node);
    const unapplied = committed?.incarnation === incarnation ? firstSeq + count - 1 - committed.lastSeq : 0;

    if (count > batchCommands || (count > 1 && bytes > batchBytes) || unapplied > windowCommands)
      throw new BrokenInvariant(
        'Batches And Windows Are Bounded',
        `${node} has sent ${count} commands of ${bytes} bytes at once, and has ${unapplied} in flight`,
      );
  }
}
