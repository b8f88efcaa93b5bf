import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in the bounds and meters of queues. */
export const queueBugs: readonly Mutant[] = [
  {
    name: 'queue-owner-keeps-turn',
    origin: plantedByUs,
    breaks: 'An owner with a backlog gets every turn.',
    file: 'src/base/rotation.ts',
    find: '    this.#byOwner.delete(owner);\n    if (groups.size > 0) this.#byOwner.set(owner, groups);',
    replace: '    if (groups.size === 0) this.#byOwner.delete(owner);',
    heldBy: 'test/base/fair-queue.ci.test.ts',
  },
  {
    name: 'queue-of-emails-has-one-owner',
    origin: plantedByUs,
    breaks: "One requester's emails displace and delay all others.",
    file: 'src/transport/mail/mail.ts',
    find: '{ owner: requester }',
    replace: "{ owner: '' }",
    heldBy: 'test/queues/bounds.ci.test.ts',
  },
  {
    name: 'queue-of-bodies-ignores-chunks',
    origin: plantedByUs,
    breaks: "The bytes of a webhook's body do not count.",
    file: 'src/transport/webhooks/waiting-bodies.ts',
    find: 'next.value.length + CHUNK_OVERHEAD_BYTES',
    replace: 'CHUNK_OVERHEAD_BYTES',
    heldBy: 'test/queues/bounds.ci.test.ts',
  },
  {
    name: 'queue-of-commands-keeps-withdrawn',
    origin: plantedByUs,
    breaks: 'Withdrawn commands stay in memory while an earlier one waits.',
    file: 'src/raft/driver/submitter.ts',
    find: '    if (this.#withdrawnBytes > this.#limits.waitingBytes) this.#compact();\n',
    replace: '',
    heldBy: 'test/queues/bounds.ci.test.ts',
  },
  {
    name: 'queue-of-peer-frames-unbounded',
    origin: plantedByUs,
    breaks: 'Frames for a node that does not read have no bound.',
    file: 'src/transport/peers/outgoing-connection.ts',
    find: 'queued > this.#options.maxQueueBytes',
    replace: 'queued - bufferedBytes > this.#options.maxQueueBytes',
    heldBy: 'test/queues/bounds.ci.test.ts',
  },
];
