import type { PushedMessage } from '../../src/client/server-line.ts';
import type { TestSender } from './senders.ts';

type Received = Pick<PushedMessage, 'from' | 'text'>;

/** The delivery errors between the senders and one recipient. A test expects every list to be empty. */
export interface DeliveryProblems {
  /** Acknowledged, and never received. */
  readonly lost: readonly string[];
  /** Received more than once. */
  readonly duplicated: readonly string[];
  /** Received, though it was refused or never sent. */
  readonly invented: readonly string[];
  /** Received after a later one of the same sender. */
  readonly outOfOrder: readonly string[];
  /** Unexpected replies to the senders. */
  readonly surprises: readonly string[];
}

export const NO_PROBLEMS: DeliveryProblems = {
  lost: [],
  duplicated: [],
  invented: [],
  outOfOrder: [],
  surprises: [],
};

/** Compares the outcomes that the senders saw with the messages that the recipient received. */
export function checkDelivery(
  senders: readonly TestSender[],
  recipient: string,
  received: readonly Received[],
): DeliveryProblems {
  const textsOf = (pick: 'acknowledged' | 'inDoubt'): readonly string[] =>
    senders.flatMap(({ outcomes }) =>
      outcomes[pick].filter(({ to }) => to === recipient).map(({ text }) => text),
    );
  const acknowledged = textsOf('acknowledged');
  const possible = new Set([...acknowledged, ...textsOf('inDoubt')]);
  const texts = received.map(({ text }) => text);
  const known = new Set(texts);
  return {
    lost: acknowledged.filter((text) => !known.has(text)),
    duplicated: repeated(texts),
    invented: texts.filter((text) => !possible.has(text)),
    outOfOrder: outOfOrder(received),
    surprises: senders.flatMap(({ outcomes }) => outcomes.surprises),
  };
}

/** Returns the texts that arrived late. Every text ends with its sender's sequence number. */
function outOfOrder(received: readonly Received[]): readonly string[] {
  const highest = new Map<string, number>();
  return received
    .filter(({ from, text }) => {
      const count = Number(text.split(' ').at(-1));
      const before = highest.get(from) ?? 0;
      highest.set(from, Math.max(before, count));
      return count < before;
    })
    .map(({ text }) => text);
}

function repeated(texts: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  return texts.filter((text) => seen.has(text) || !seen.add(text));
}
