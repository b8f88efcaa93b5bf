import { knownFrom, plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/**
 * Planted bugs in the chat's state machine, which must be deterministic, run each command once, and lose no
 * message.
 */
export const chatBugs: readonly Mutant[] = [
  {
    name: 'apply-reads-the-clock',
    origin: shippedBy('nomad', '#13725'),
    breaks: 'A message gets its timestamp from the local clock when it is applied, so replicas diverge.',
    file: 'src/chat/commands/messages/send.ts',
    find: 'wallTimeMs, text, pushTo',
    replace: 'wallTimeMs: Date.now(), text, pushTo',
  },
  {
    name: 'apply-takes-chances',
    origin: shippedBy('rabbitmq/ra', '#163 (floating point)'),
    breaks: 'Applying a command depends on a random number, so replicas diverge.',
    file: 'src/chat/state/changes/mailbox.ts',
    find: '  if (pushTo !== null) {',
    replace: '  if (pushTo !== null && Math.random() < 0.9) {',
  },
  {
    name: 'result-of-another-number',
    origin: knownFrom('dissertation §6.3, pipelined clients'),
    breaks: 'A new request gets the stored result of the previous request number, and is not executed.',
    file: 'src/chat/versions.ts',
    find: 'const stored = client.results.get(number);',
    replace: 'const stored = client.results.get(number) ?? client.results.get(number - 1);',
  },
  {
    name: 'result-not-remembered',
    origin: knownFrom('dissertation §6.3'),
    breaks: 'The stored result of a numbered command is ignored, so a resent command is executed twice.',
    file: 'src/chat/versions.ts',
    find: '  if (stored !== undefined) {',
    replace: '  if (stored !== undefined && stored.fingerprint !== fingerprint) {',
  },
  {
    name: 'floor-forgets-too-much',
    origin: plantedByUs,
    breaks:
      'The server discards stored results that the client has not received yet, so a retry cannot get its result.',
    file: 'src/chat/state/changes/accounts.ts',
    find: '    if (number >= floor) continue;\n',
    replace: '    if (number > floor + 1) continue;\n',
  },
  {
    name: 'mail-dies-with-connection',
    origin: plantedByUs,
    breaks: 'Messages in flight do not return to the mailbox when their connection closes, so they are lost.',
    file: 'src/chat/state/changes/accounts.ts',
    find: '  returnAll(state, at);\n  removeConnection(state, at);',
    replace: '  removeConnection(state, at);',
  },
  {
    name: 'mail-put-back-out-of-order',
    origin: plantedByUs,
    breaks: 'Messages that return to a mailbox are not sorted, so they are delivered out of order.',
    file: 'src/chat/state/containers/message-lists.ts',
    find: '...sorted].sort((a, b) => a - b)) this.add(id);',
    replace: '...sorted]) this.add(id);',
  },
  {
    name: 'acknowledges-all-in-flight',
    origin: plantedByUs,
    breaks: 'An acknowledgement also covers messages pushed after the one it names, so those can be lost.',
    file: 'src/chat/commands/delivery/acknowledge.ts',
    find: "upTo: ordinal, by: 'push' }],",
    replace: "upTo: ordinal * 1e6, by: 'push' }],",
  },
  {
    name: 'password-of-an-earlier-account',
    origin: plantedByUs,
    breaks:
      'A password check against a deleted account stays valid, so it logs in to a new account with the same name.',
    file: 'src/chat/rules/logins.ts',
    find: "  if (!isCurrent) return 'not-checked';\n",
    replace: "  if (!isCurrent && proof.account < 0) return 'not-checked';\n",
  },
  {
    name: 'two-logins-of-one-account',
    origin: plantedByUs,
    breaks: "A new login does not end the account's previous session, so the account has two.",
    file: 'src/chat/rules/logins.ts',
    find: 'if ((state.accounts.get(account)?.session ?? null) !== null) {',
    replace: 'if ((state.accounts.get(account)?.session ?? null) !== null && state.nextAccount < 0) {',
  },
  {
    name: 'state-hash-not-maintained',
    origin: plantedByUs,
    breaks: 'Discarded results stay in the incremental state hash, so the hash no longer matches the state.',
    file: 'src/chat/state/changes/accounts.ts',
    find: '    client.results.delete(number);\n    state.hash.remove(resultFact(key, number, storedResult));\n',
    replace:
      "    client.results.delete(number);\n    if (storedResult.fingerprint === '') state.hash.remove(resultFact(key, number, storedResult));\n",
  },
  {
    name: 'acknowledged-when-logged-out',
    origin: plantedByUs,
    breaks:
      'An acknowledgement from a logged-out client succeeds, although its messages have returned to the mailbox.',
    file: 'src/chat/commands/delivery/acknowledge.ts',
    find: "  if (source.login === null) return changeNothing({ kind: 'not-logged-in' });\n\n  for",
    replace: '  for',
  },
];
