import { shippedBy, type Mutant } from '../mutant.ts';

const heldBy = 'test/floods/floods.deep.test.ts';
const inRelease070 = shippedBy('Conclave', '0.7.0');

/** Planted bugs by which a flood exhausts a node, or harms other users. The generated floods find them. */
export const floodBugs: readonly Mutant[] = [
  {
    name: 'flood-waiting-bodies-uncounted',
    origin: inRelease070,
    breaks:
      'Bodies wait to be parsed without a bound, so a visitor fills the memory through the API of Slack.',
    file: 'src/transport/webhooks/waiting-bodies.ts',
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
    breaks: "All notifications share the slots of a service, so one account's mentions delay everybody's.",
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
    name: 'flood-push-one-share',
    origin: inRelease070,
    breaks: "All notifications have one share and one line, so one account's displace everybody's.",
    file: 'src/transport/push/pending.ts',
    find: '  owner: String(sender),\n  group: String(conversation),',
    replace: '  owner: String(0 * sender),\n  group: String(0 * conversation),',
    heldBy,
  },
  {
    name: 'flood-upload-counts-nowhere',
    origin: inRelease070,
    breaks: 'An upload leaves the limit for HTTP connections, and no other limit counts its socket.',
    file: 'src/transport/http/connection-slots.ts',
    find: '      if (owner !== undefined) this.#uploading.set(socket, owner);\n',
    replace: '',
    heldBy,
  },
  {
    name: 'flood-frames-parsed-at-once',
    origin: inRelease070,
    breaks: 'All frames of a read are parsed at once, so a flood of empty ones stalls the node.',
    file: 'src/transport/http/web-sockets.ts',
    find: '      pacer.serve(socket, tcp);\n',
    replace: '',
    heldBy,
  },
  {
    name: 'flood-help-replies-gather',
    origin: inRelease070,
    breaks: 'The replies to `help` gather behind a slow request, and are then written at once.',
    file: 'src/transport/pipe/request-flow.ts',
    find: "      queue.back?.request.kind !== 'help' &&\n",
    replace: '',
    heldBy,
  },
  {
    name: 'flood-ban-list-drained',
    origin: inRelease070,
    breaks: "IRC's ban list searches a room's invitations without yielding.",
    file: 'src/transport/irc/commands/rooms.ts',
    find: `function* listBans(session: IrcSession, room: RoomSummary): IrcJob {
  // Outsiders are the invited and banned users. Only room operators see the bans, so nobody else causes a
  // search. A string means that the list was refused.
  const outsiders = isOperator(room) ? yield* session.views.outsiders(session.account, room.name)`,
    replace: `import { withoutYielding } from '../../../base/work.ts';
function* listBans(session: IrcSession, room: RoomSummary): IrcJob {
  const outsiders = isOperator(room) ? withoutYielding(session.views.outsiders(session.account, room.name))`,
    heldBy: 'test/chat/fairness/draining-views.test.ts',
  },
  {
    name: 'flood-webhooks-share-nothing',
    origin: inRelease070,
    breaks: "Each webhook has limits of its own, so one member's webhooks can post at any rate.",
    file: 'src/transport/webhooks/creator-limits.ts',
    find: '    this.#usage.set(creator, usage);\n',
    replace: '',
    heldBy: 'test/transport/webhooks/creator-limits.ci.test.ts',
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
];
