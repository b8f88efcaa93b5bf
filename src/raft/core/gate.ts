import type { Durability } from './durability.ts';
import type { NodeId, WriteSeq } from './ids.ts';
import type { Message } from './messages.ts';

/**
 * Above this many withheld messages, read requests and responses are dropped, as a network might drop them.
 * The reader retries.
 */
const MAX_WITHHELD_WITH_READS = 10_000;

/**
 * A message that waits until the disk confirms the write with the sequence number `ticket`. These field names
 * are saved for replaying a run, and must not change.
 */
interface Withheld {
  readonly ticket: WriteSeq;
  readonly to: NodeId;
  readonly message: Message;
}

/**
 * Withholds outgoing messages until the write that they depend on is durable (dissertation §3.8). This is
 * inside the Raft core, so that the code that does the I/O cannot send a message too early. All withheld
 * messages belong to the current term, and a new term discards them.
 *
 * An "acceptance" is a follower's successful response to AppendEntries.
 */
export class Gate {
  #withheld: Withheld[] = [];

  withhold(seq: WriteSeq, to: NodeId, message: Message): void {
    // Each read message has its own ID, so none is a duplicate of another.
    if (isReadMessage(message)) {
      if (this.#withheld.length < MAX_WITHHELD_WITH_READS) this.#withheld.push({ ticket: seq, to, message });
      return;
    }

    const duplicateIndex = this.#withheld.findIndex(
      (held) => held.ticket === seq && held.to === to && held.message.kind === message.kind,
    );
    if (duplicateIndex === -1) {
      this.#withheld.push({ ticket: seq, to, message });
      return;
    }

    // Keep only one of two duplicates (same kind, peer and write), so that a stalled disk does not accumulate
    // a response for every heartbeat.
    const kept = supersedingMessage(this.#withheld[duplicateIndex]?.message, message);
    this.#withheld[duplicateIndex] = { ticket: seq, to, message: kept };
  }

  /**
   * Returns the withheld messages. None of them contains log entries: only a leader sends those, and its
   * messages never wait, because its term is already durable.
   */
  toJSON(): readonly Withheld[] {
    return this.#withheld;
  }

  /** Restores the messages that `toJSON` returned. */
  recall(withheld: readonly Withheld[]): void {
    this.#withheld = [...withheld];
  }

  clear(): void {
    this.#withheld = [];
  }

  /**
   * Removes and returns the messages whose write is confirmed. Of several acceptances it returns only the
   * highest, which implies the others.
   */
  release(durability: Durability): readonly Withheld[] {
    if (this.#withheld.length === 0) return this.#withheld;
    const released = this.#withheld.filter((held) => durability.isConfirmed(held.ticket));
    if (released.length === 0) return released;
    this.#withheld = this.#withheld.filter((held) => !durability.isConfirmed(held.ticket));

    const highest = released.reduce<Withheld | null>(highestAcceptance, null);
    return released.filter((held) => held.message.kind !== 'append-entries-accepted' || held === highest);
  }
}

/**
 * Returns the sequence number ("ticket") of the write that must be confirmed before this message is sent.
 * Every message waits until its term is durable (`termTicket`). A granted vote or a candidate's RequestVote
 * also waits for the vote (`voteTicket`), and an acceptance waits for the accepted entries (`ticketFor`).
 */
export function requiredWriteSeq(message: Message, durability: Durability): WriteSeq {
  switch (message.kind) {
    case 'request-vote':
      return durability.voteTicket;
    case 'request-vote-response':
      return message.granted ? durability.voteTicket : durability.termTicket;
    case 'append-entries-accepted': {
      const entriesSeq = durability.ticketFor(message.matchIndex);
      return entriesSeq > durability.termTicket ? entriesSeq : durability.termTicket;
    }
    case 'pre-vote':
    case 'pre-vote-response':
    case 'append-entries':
    case 'append-entries-rejected':
    case 'heartbeat':
    case 'heartbeat-response':
    case 'read-index-request':
    case 'read-index-response':
    case 'timeout-now':
      return durability.termTicket;
    default:
      return message satisfies never;
  }
}

/**
 * Read requests and responses have IDs, so each one matters. For other kinds, the newest message is enough.
 */
const isReadMessage = ({ kind }: Message): boolean =>
  kind === 'read-index-request' || kind === 'read-index-response';

/** Returns which of two duplicates to keep: the newer one, unless the older acceptance has a higher index. */
function supersedingMessage(held: Message | undefined, message: Message): Message {
  if (held?.kind !== 'append-entries-accepted' || message.kind !== 'append-entries-accepted') return message;
  return held.matchIndex > message.matchIndex ? held : message;
}

/** Returns the acceptance with the higher `matchIndex`, or the later one if they are equal. */
function highestAcceptance(best: Withheld | null, held: Withheld): Withheld | null {
  if (held.message.kind !== 'append-entries-accepted') return best;
  if (best === null) return held;
  return supersedingMessage(best.message, held.message) === held.message ? held : best;
}
