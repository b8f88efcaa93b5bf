import { shippedBy, type Mutant } from '../mutant.ts';

/** Planted bugs in the outcomes that the pipe protocol's server and the client library report. */
export const pipeAndClientBugs: readonly Mutant[] = [
  {
    name: 'given-up-called-not-done',
    origin: shippedBy('summitdb', '#5'),
    breaks:
      'The client reports an abandoned command as not executed, although it was sent and may have taken effect.',
    file: 'src/client/client-session.ts',
    find: "  return doubt === 'possible' || sendState.kind === 'sent'\n",
    replace: "  return doubt === 'possible' && sendState.kind === 'sent'\n",
    theme: 'restless people',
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
  {
    name: 'doubt-told-as-not-done',
    origin: shippedBy('hashicorp/raft', '#561; openraft #963'),
    breaks: 'A request that times out is reported as not executed, although it may still take effect.',
    file: 'src/transport/pipe/request-runner.ts',
    find: 'this.#inDoubt.begin(connection, pending);\n      this.#settle(connection, pending, inDoubtReply(why));',
    replace: 'this.#settle(connection, pending, nothingDone(why));',
    theme: 'full queues',
  },
];
