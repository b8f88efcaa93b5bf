import { BrokenInvariant, type Invariant } from './invariant.ts';

/**
 * A node sends a message only after the term, vote and entries that it reports are durable (dissertation
 * §3.8).
 */
export const durableBeforeSend: Invariant = {
  name: 'Nothing Said Before Durable',
  sent(_history, record, to, message) {
    const { durableState, durable } = record;
    const durableTerm = durableState?.term ?? 0;
    if (message.term > durableTerm) {
      throw new BrokenInvariant(
        this.name,
        `${record.id} sends ${message.kind} of term ${message.term} to ${to}, but its disk knows of term ${durableTerm}`,
      );
    }
    if (message.kind === 'append-entries-accepted' && message.matchIndex > durable.length) {
      throw new BrokenInvariant(
        this.name,
        `${record.id} accepts entries up to ${message.matchIndex}, but its disk has ${durable.length}`,
      );
    }
    if ('standing' in message && message.standing === 'voting' && durableState?.standing !== 'voting') {
      throw new BrokenInvariant(
        this.name,
        `${record.id} says in ${message.kind} that it vouches for its disk, which knows of no such thing`,
      );
    }
    const votedFor =
      message.kind === 'request-vote'
        ? record.id
        : message.kind === 'request-vote-response' && message.granted
          ? to
          : null;
    if (votedFor !== null && message.term === durableTerm && durableState?.votedFor !== votedFor) {
      throw new BrokenInvariant(
        this.name,
        `${record.id} says that its vote of term ${message.term} is ${votedFor}'s, but its disk knows of ${durableState?.votedFor}`,
      );
    }
  },
};
