import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in the sessions that make each node's commands take effect exactly once (dissertation §6.3).
 * An incarnation is one run of a node's process.
 */
export const sessionBugs: readonly Mutant[] = [
  {
    name: 'known-command-taken-again',
    origin: knownFrom('dissertation §6.3'),
    breaks: 'Duplicate batches are not detected, so a resent command takes effect twice.',
    file: 'src/raft/driver/sessions.ts',
    find: "    return batch.firstSeq + batch.count > expected ? { kind: 'overlaps', from: expected } : { kind: 'known' };",
    replace: "    return { kind: 'next' };",
  },
  {
    name: 'overlap-not-trimmed',
    origin: plantedByUs,
    breaks: 'A batch that starts with duplicates is accepted whole, so those commands take effect twice.',
    file: 'src/raft/driver/sessions.ts',
    find: "{ kind: 'overlaps', from: expected }",
    replace: "{ kind: 'overlaps', from: batch.firstSeq }",
  },
  {
    name: 'gap-not-noticed',
    origin: plantedByUs,
    breaks:
      'A batch is accepted despite a gap in the sequence numbers, so the missing commands are never executed.',
    file: 'src/raft/driver/sessions.ts',
    find: "    if (batch.firstSeq > expected) return { kind: 'gap', expected };\n",
    replace: "    if (batch.firstSeq > expected) return { kind: 'next' };\n",
  },
  {
    name: 'earlier-incarnation-taken',
    origin: plantedByUs,
    breaks:
      "A batch's incarnation is not checked, so commands of a dead process take effect as those of its successor.",
    file: 'src/raft/driver/sessions.ts',
    find: 'if (session.incarnation !== batch.incarnation || session.nonce === ENDED)',
    replace: 'if (session.nonce === ENDED)',
  },
  {
    name: 'incarnation-not-compared',
    origin: plantedByUs,
    breaks:
      'A request for a new incarnation is not checked against the current one, so a delayed request ends a newer one.',
    file: 'src/raft/driver/sessions.ts',
    find: '    if (session.incarnation !== payload.replaces) return false;\n',
    replace: '',
  },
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
    name: 'doubt-not-acted-on',
    origin: plantedByUs,
    breaks: 'Commands that were lost on the way to the leader are never resent.',
    file: 'src/raft/driver/submitter.ts',
    find: '    this.#sentSeq = Math.max(this.#appliedSeq, Math.min(this.#sentSeq, expected - 1));\n',
    replace: '',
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
    name: 'late-refusal-answers-a-probe',
    origin: plantedByUs,
    breaks:
      'The timeout ignores resent bytes still in transit, so a follower on a slow link resends everything repeatedly.',
    file: 'src/raft/driver/sessions.ts',
    find: 'this.#lastResentGap > appliedSeq ? this.#resentBytes : 0;',
    replace: '0;',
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
    name: 'intake-forgets-unapplied',
    origin: plantedByUs,
    breaks:
      'A new leader ignores unapplied entries when it checks for duplicates, so it appends commands twice.',
    file: 'src/raft/driver/leader-intake.ts',
    find: 'for (let index = this.#scannedIndex + 1; index <= end; index += 1) {',
    replace: 'for (let index = end + 1; index <= end; index += 1) {',
  },
  {
    name: 'leader-waits-for-its-backlog',
    origin: plantedByUs,
    breaks:
      'A leader reads sessions from the applied state, so it accepts no commands until it has applied its backlog on disk.',
    file: 'src/raft/driver/leader-duties.ts',
    find: '    this.#logEndScan ??= new LogEndSessions(backlog.sessions);\n    const sessions = this.#logEndScan.scan(core.log, backlog.sessions, program.batches);\n',
    replace:
      '    const { applier } = this.#parts;\n    this.#logEndScan ??= new LogEndSessions(applier);\n    const sessions = this.#logEndScan.scan(core.log, applier, program.batches);\n',
    heldBy: 'test/raft/driver/backlog.ci.test.ts',
  },
  {
    name: 'held-up-and-leading-on',
    origin: plantedByUs,
    breaks:
      'A leader that must apply a long log before accepting commands does not hand over, so the whole cluster waits.',
    file: 'src/raft/driver/leader-duties.ts',
    find: 'this.#isLoading || (intake === null && this.#logEndScan?.isBlocked === true);',
    replace: 'this.#isLoading;',
    heldBy: 'test/raft/driver/backlog.ci.test.ts',
  },
  {
    name: 'sessions-of-what-has-left-memory',
    origin: plantedByUs,
    breaks:
      "A new leader's session scan skips commands evicted from memory, so it would accept them a second time.",
    file: 'src/raft/driver/leader-intake.ts',
    find: '        this.#isBlocked = true;\n        return null;\n',
    replace: '        continue;\n',
    heldBy: 'test/raft/driver/log-end-sessions.test.ts',
  },
  {
    name: 'silence-not-counted',
    origin: plantedByUs,
    breaks:
      'The cluster clock is not updated on ticks, so messages are dated in the past after an idle time and a new election.',
    file: 'src/raft/driver/leader-duties.ts',
    find: '    this.#clock.observe(this.#parts.core.log.lastClusterTimeMs, this.#parts.nowMs());\n',
    replace: '',
    heldBy: 'test/raft/driver/cluster-clock.test.ts',
  },
  {
    name: 'sessions-of-uncommitted-entries',
    origin: plantedByUs,
    breaks:
      'The sessions of a backlog count entries that are truncated later, so a leader drops new commands as duplicates.',
    file: 'src/raft/driver/backlog.ts',
    find: 'scan(log, applier, program.batches, commitIndex);',
    replace: 'scan(log, applier, program.batches);',
  },
];
