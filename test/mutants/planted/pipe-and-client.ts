import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in a node's server for the pipe protocol, the line protocol that clients use. */
export const pipeBugs: readonly Mutant[] = [
  {
    name: 'doubt-told-as-not-done',
    origin: shippedBy('hashicorp/raft', '#561; openraft #963'),
    breaks: 'A request that times out is reported as not executed, although it may still take effect.',
    file: 'src/transport/pipe/request-runner.ts',
    find: 'this.#inDoubt.begin(connection, pending);\n      this.#settle(connection, pending, inDoubtReply(why));',
    replace: 'this.#settle(connection, pending, nothingDone(why));',
  },
  {
    name: 'pushes-held-back-for-ever',
    origin: plantedByUs,
    breaks:
      'Pushes paused by backpressure are not resumed when the connection drains, so the messages never arrive.',
    file: 'src/transport/pipe/pushes.ts',
    find: '    if (this.#paused.has(connection)) this.markStale(connection);',
    replace: '    if (this.#paused.has(connection)) this.#paused.delete(connection);',
  },
  {
    name: 'own-silence-ends-a-line',
    origin: plantedByUs,
    breaks:
      'A busy node treats its own delay as a pause by the client, so it runs a partly read line as a command.',
    file: 'src/transport/pipe/request-flow.ts',
    find: 'this.#readUpToMs = this.#lastTickMs;',
    replace: 'this.#readUpToMs = nowMs;',
    heldBy: 'test/transport/pipe/unframed-commands.test.ts',
  },
];

/** Planted bugs in the client library. */
export const clientBugs: readonly Mutant[] = [
  {
    name: 'query-overtakes-refused-write',
    origin: plantedByUs,
    breaks: 'A query runs before the retry of an earlier write, so its answer lacks that write.',
    file: 'src/client/query-pipelining.ts',
    find: 'numbered.map(({ line }) => line)',
    replace: 'numbered.filter((it) => it.refusedTries === 0).map(({ line }) => line)',
    heldBy: 'test/client/query-pipelining.test.ts',
  },
  {
    name: 'login-overtakes-query',
    origin: plantedByUs,
    breaks: 'A login goes ahead of an earlier query, which then runs for the wrong account.',
    file: 'src/client/query-pipelining.ts',
    find: 'isOldest || !changesLogin(write.line) ? write : undefined',
    replace: 'write',
    heldBy: 'test/client/exactly-once.ci.test.ts',
  },
  {
    name: 'message-shown-again',
    origin: plantedByUs,
    breaks:
      'The client checks the wrong set for duplicates, so it shows a message twice if it is pushed again after a reconnect.',
    file: 'src/client/shown-messages.ts',
    find: 'const wasShown = this.#shown.has(id);',
    replace: 'const wasShown = this.#acknowledgeable.has(id);',
  },
  {
    name: 'shown-not-saved',
    origin: plantedByUs,
    breaks: 'The client does not save the IDs of shown messages, so it shows them again after a restart.',
    file: 'src/client/client-machine.ts',
    find: 'shown: [...shown.remembered],',
    replace: 'shown: [...shown.remembered].slice(0, 0),',
  },
  {
    name: 'numbers-begin-again',
    origin: plantedByUs,
    breaks: 'A restarted client reuses its last request number for a different command.',
    file: 'src/client/outbox.ts',
    find: '    this.#nextNumber = saved.nextNumber;\n',
    replace: '    this.#nextNumber = Math.max(1, saved.nextNumber - 1);\n',
  },
  {
    name: 'floor-past-the-unanswered',
    origin: plantedByUs,
    breaks:
      "The client's floor skips unanswered requests, so the cluster discards replies that the client has not received.",
    file: 'src/client/outbox.ts',
    find: '    for (const number of this.#numbered.keys()) return number;\n',
    replace: '',
  },
  {
    name: 'later-overtakes-refused',
    origin: plantedByUs,
    breaks:
      'The client sends later commands while an earlier one waits for its retry, so they run out of order.',
    file: 'src/client/outbox.ts',
    find: "return command.sendState.atMs <= nowMs ? { kind: 'command', command } : { kind: 'blocked' };",
    replace: "if (command.sendState.atMs <= nowMs) return { kind: 'command', command };\n          break;",
  },
  {
    name: 'given-up-called-not-done',
    origin: shippedBy('summitdb', '#5'),
    breaks:
      'The client reports an abandoned command as not executed, although it was sent and may have taken effect.',
    file: 'src/client/client-session.ts',
    find: "  return doubt === 'possible' || sendState.kind === 'sent'\n",
    replace: "  return doubt === 'possible' && sendState.kind === 'sent'\n",
  },
  {
    name: 'resent-under-a-new-number',
    origin: shippedBy('openraft', '#2096'),
    breaks: 'After a reconnect the client resends a command with a new request number, so it can run twice.',
    file: 'src/client/outbox.ts',
    find: "      command.sendState = { kind: 'to-send' };\n      command.doubt = 'possible';\n",
    replace:
      "      if (command.purpose.kind === 'user') {\n        this.#numbered.delete(command.number);\n        this.#waiting.unshift(command.purpose.command);\n        continue;\n      }\n      command.sendState = { kind: 'to-send' };\n      command.doubt = 'possible';\n",
  },
];
