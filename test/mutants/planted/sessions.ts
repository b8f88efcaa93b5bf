import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in the sessions that make each node's commands take effect exactly once (dissertation §6.3).
 * An incarnation is one run of a node's process.
 */
export const sessionBugs: readonly Mutant[] = [
  {
    name: 'waiter-of-another-incarnation',
    origin: shippedBy('hashicorp/raft', '#561'),
    breaks:
      "Results are matched without checking the incarnation, so clients get results of an earlier process's commands.",
    file: 'src/raft/driver/sessions.ts',
    find: 'if (node !== this.#id || incarnation !== this.#ownIncarnation.current) return;',
    replace: 'if (node !== this.#id || incarnation < 0) return;',
  },
  {
    name: 'numbered-command-withdrawn',
    origin: shippedBy('hashicorp/raft', '#561; summitdb #5'),
    breaks:
      'A command that was already submitted is reported as withdrawn, although it can still take effect.',
    file: 'src/raft/driver/submitter.ts',
    find: "queued.status === 'withdrawn') return 'in-doubt';",
    replace: "queued.status === 'withdrawn') return 'withdrawn';",
  },
  {
    name: 'timeout-resends-the-window',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: 'A timeout resends all commands instead of a probe, so duplicates pile up on a slow link.',
    file: 'src/raft/driver/sessions.ts',
    find: 'this.#resendTicks) this.#startProbe();',
    replace: 'this.#resendTicks) this.resendAll();',
    heldBy: 'test/raft/driver/resends.ci.test.ts',
  },
  {
    name: 'unencodable-name-requests-an-incarnation',
    origin: shippedBy('Conclave', '0.6.0'),
    breaks: 'A node requests an incarnation although the log cannot encode its name, and crashes.',
    file: 'src/raft/driver/sessions.ts',
    find: ' || !this.#hasValidName',
    replace: '',
    heldBy: 'test/raft/testing/node-names.ci.test.ts',
  },
  {
    name: 'probe-sent-only-once',
    origin: plantedByUs,
    breaks: 'A lost probe is not repeated, so the commands of a follower wait forever.',
    file: 'src/raft/driver/sessions.ts',
    find: 'if (this.#ticksWithoutProgress >= timeouts',
    replace: "if (this.#probe === 'none' && this.#ticksWithoutProgress >= timeouts",
    heldBy: 'test/raft/driver/disturbed-exchanges.ci.test.ts',
  },
];
