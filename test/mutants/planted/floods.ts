import { plantedByUs, shippedBy, type Mutant } from '../mutant.ts';

const heldBy = 'test/floods/floods.test.ts';
const inRelease070 = shippedBy('Conclave', '0.7.0');

/** Planted bugs by which a flood exhausts a node, or harms other users. The generated floods find them. */
export const floodBugs: readonly Mutant[] = [
  {
    name: 'flood-waiting-bodies-uncounted',
    origin: inRelease070,
    breaks:
      'Bodies wait to be parsed without a bound, so a visitor fills the memory through the API of Slack.',
    file: 'src/transport/http/waiting-bodies.ts',
    find: '        this.add(next.value.length + CHUNK_OVERHEAD_BYTES);\n',
    replace: '',
    heldBy,
  },
  {
    name: 'flood-push-deliveries-unbounded',
    origin: inRelease070,
    breaks:
      "Each browser's notification leaves the bound once it is due, so mentions of a room fill the heap.",
    file: 'src/transport/push-notices.ts',
    find: 'queueSourceOf(item.source), bytesOf(item));',
    replace: "queueSourceOf(item.source), item.kind === 'delivery' ? 0 : bytesOf(item));",
    heldBy,
  },
  {
    name: 'flood-push-shared-by-all',
    origin: inRelease070,
    breaks: "All notifications wait in one line, so one account's mentions delay and displace everybody's.",
    file: 'src/transport/push/jobs.ts',
    find: "this.#runningWith('sender', source.sender) < MAX_RUNNING_PER_SENDER &&",
    replace: 'this.#running.length < MAX_RUNNING_PER_SENDER &&',
    heldBy,
  },
  {
    name: 'flood-upload-between-two-limits',
    origin: inRelease070,
    breaks: 'A form whose file never begins has no timeout, and no longer counts as an HTTP connection.',
    file: 'src/transport/http/file-routes.ts',
    find: '    const file = await readFile();\n',
    replace:
      '    server.emit(TRANSFER_STARTED, socket);\n    pauseBodyTimeout(request.raw);\n    const file = await readFile();\n',
    heldBy,
  },
  {
    name: 'flood-form-parsed-in-one-piece',
    origin: inRelease070,
    breaks: 'The parser gets a whole form at once, so a form of empty parts stalls the node.',
    file: 'src/transport/http/form-parser.ts',
    find: 'const end = delimiter === -1 ? chunk.length : delimiter;',
    replace: 'const end = Math.max(chunk.length, delimiter);',
    heldBy,
  },
  {
    name: 'flood-ban-list-drained',
    origin: inRelease070,
    breaks: "IRC's ban list searches a room's invitations without yielding.",
    file: 'src/transport/irc/commands/rooms.ts',
    find: 'yield* session.views.outsidersInSteps(session.account, room.name)',
    replace: 'session.views.outsiders(session.account, room.name)',
    heldBy: 'test/chat/fairness/draining-views.test.ts',
  },
  {
    name: 'flood-webhooks-share-nothing',
    origin: inRelease070,
    breaks:
      "Each webhook has limits of its own, so one member's webhooks displace everybody's history and files.",
    file: 'src/transport/http/creator-limits.ts',
    find: '    this.#usage.set(creator, usage);\n',
    replace: '',
    heldBy,
  },
  {
    name: 'flood-odd-number-throws',
    origin: inRelease070,
    breaks: 'An object in place of a number in a block of Slack gets status 500.',
    file: 'src/chat/text/webhook-fields.ts',
    find: '(isObject(value) ? NaN : Number(value))',
    replace: 'Number(value)',
    heldBy,
  },
  {
    name: 'flood-pipe-reads-on',
    origin: plantedByUs,
    breaks: 'A connection of the pipe protocol is read while its lines wait, so its input has no bound.',
    file: 'src/transport/pipe/request-flow.ts',
    find: "connection.framer.hasBacklog ? 'paused' : 'on';",
    replace: "connection.framer.hasBacklog ? 'on' : 'on';",
    heldBy,
  },
  {
    name: 'flood-irc-reads-on',
    origin: plantedByUs,
    breaks: 'An IRC connection is read while its lines wait for the rate limit.',
    file: 'src/transport/irc/session.ts',
    find: 'this.#reader.heldBytes > MAX_INPUT_BYTES',
    replace: 'this.#reader.heldBytes > MAX_INPUT_BYTES ** 2',
    heldBy,
  },
  {
    name: 'flood-body-never-times-out',
    origin: plantedByUs,
    breaks: 'A body that arrives one byte at a time keeps its connection for good.',
    file: 'src/transport/http/http-limits.ts',
    find: 'if (!timeout.isPaused) raw.destroy();',
    replace: 'if (timeout.isPaused) raw.resume();',
    heldBy,
  },
  {
    name: 'flood-evicts-the-oldest-owner',
    origin: plantedByUs,
    breaks:
      "At the limit for connections, the oldest owner loses one, so a flood closes a bystander's request.",
    file: 'src/transport/http/http-limits.ts',
    find: 'if (holders.size > largest.size) {',
    replace: 'if (largest.size === 0) {',
    heldBy,
  },
  {
    name: 'flood-event-readers-stay',
    origin: plantedByUs,
    breaks: 'A reader of `/events` stays subscribed after its connection has closed.',
    file: 'src/transport/http/event-routes.ts',
    find: '    readers.subscribed.delete(reader);\n    unsubscribe();\n',
    replace: '    readers.subscribed.delete(reader);\n',
    heldBy,
  },
  {
    name: 'flood-emails-all-at-once',
    origin: plantedByUs,
    breaks: 'Every waiting email opens a connection to the mail server.',
    file: 'src/transport/mail/mail.ts',
    find: '    if (this.#inFlight >= MAX_CONCURRENT) return;\n',
    replace: '',
    heldBy,
  },
];
