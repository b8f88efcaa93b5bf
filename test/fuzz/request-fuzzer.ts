/*
 * Fuzzes one protocol of a real node. Every kind of sender sends each example with boundary values in one or
 * two fields. Each example must also be accepted at least once, which shows that it passes all checks.
 *
 * A stored value may do its harm only later. So the fuzzer reads back what was accepted, restores snapshots
 * along the way, and restarts the node at the end.
 */

import { seededRandom, type Random } from '../../src/raft/core/random.ts';
import type { Reply, Transport } from './connections.ts';
import { FuzzedNode } from './fuzzed-node.ts';
import {
  UNSAFE_INTEGER,
  fieldsIn,
  mutateJson,
  mutateText,
  pick,
  shown,
  withField,
  type Field,
} from './mutations.ts';
import { readEverything, readScene } from './read-back.ts';
import { IS_THOROUGH, type Tally } from './rounds.ts';
import { Scene, holdsNumber, namesHost, type Preparation } from './scene.ts';

/** A valid request. */
export interface Example<Fields, Sender> {
  /** The command or route. */
  readonly name: string;
  /** What the fuzzer may change. Fields below the key `json` take any type, and all others are texts. */
  readonly fields: Fields;
  /** Who may send it. */
  readonly sender: Sender;
  readonly before?: readonly Preparation[];
  /** Whether it admits a guest, which the node refuses while sign-up is open. */
  readonly admitsGuest?: boolean;
  /** Whether it changes nothing, so that its scene can be used again. */
  readonly isQuery: boolean;
  /** Set if this node accepts no such request. A reply must match it instead. */
  readonly refusal?: RegExp;
}

export interface Protocol<Fields, Sender> {
  readonly senders: readonly Sender[];
  readonly transports: readonly Transport[];
  /** Returns at least one example for everything that the product declares. */
  examples(node: FuzzedNode): readonly Example<Fields, Sender>[];
  /** Sends a request, and throws unless the reply follows the protocol. */
  send(scene: Scene, sender: Sender, name: string, fields: Fields): Promise<Reply>;
}

interface Change {
  readonly path: Field['path'];
  readonly apply: (old: unknown) => unknown;
}

/** One request to send. */
interface Attempt<Sender> {
  readonly sender: Sender;
  readonly changes: readonly Change[];
}

/** A snapshot is restored after one in this many examples, because later ones may delete what was stored. */
const EXAMPLES_PER_SNAPSHOT = IS_THOROUGH ? 10 : 100;

/** Runs one round on a new node. */
export function fuzzRequests<Fields, Sender>(
  protocol: Protocol<Fields, Sender>,
  random: Random,
  tally: Tally,
): Promise<void> {
  return FuzzedNode.with(async (node) => {
    const checkState = async (): Promise<void> => {
      await readEverything(node);
      await node.checkSnapshot();
    };

    for (const example of protocol.examples(node)) {
      const transport = pick(random, protocol.transports);
      const attempts = planAttempts(protocol.senders, example, random);
      await sendAttempts(() => new Scene(node, transport), protocol, example, attempts, tally);
      if (random.below(EXAMPLES_PER_SNAPSHOT) === 0) await node.watch(checkState());
    }

    await node.watch(checkState());
    await node.watch(node.restart());
    await node.watch(readEverything(node));
  });
}

function planAttempts<Fields, Sender>(
  senders: readonly Sender[],
  example: Example<Fields, Sender>,
  random: Random,
): readonly Attempt<Sender>[] {
  const isJson = ({ path }: Field): boolean => path[0] === 'json';
  const fields = fieldsIn(example.fields).filter(
    (field) => (isJson(field) || typeof field.value === 'string') && !namesHost(field.value),
  );

  // Each change has its own generator, so that the node's random IDs do not shift the later choices.
  const randomChange = (field: Field): Change => {
    const own = seededRandom(random.below(2 ** 31));
    return {
      path: field.path,
      apply: (old) => (isJson(field) ? mutateJson(own, old) : mutateText(own, String(old))),
    };
  };
  const oneOrTwoChanges = (): readonly Change[] =>
    Array.from({ length: 1 + random.below(2) }, () => randomChange(pick(random, fields)));

  const singleChanges = [
    ...fields.filter(({ value }) => holdsNumber(value)).flatMap(numberChanges),
    ...(IS_THOROUGH ? [...fields, ...fields, ...fields].map(randomChange) : []),
  ];

  // The example's own sender comes last, and ends with the unchanged request.
  const { sender } = example;
  return [
    ...senders
      .filter((other) => other !== sender)
      .map((other) => ({ sender: other, changes: oneOrTwoChanges() })),
    ...singleChanges.map((change) => ({ sender, changes: [change] })),
    { sender, changes: oneOrTwoChanges() },
    { sender, changes: [] },
  ];
}

/** With every seed, each number becomes an unsafe integer, a fraction, and the largest safe integer. */
function numberChanges({ path }: Field): readonly Change[] {
  // `$&` stands for the old number, which is the last one in a text.
  return [UNSAFE_INTEGER, '$&.5', `${Number.MAX_SAFE_INTEGER}`].map((replacement) => ({
    path,
    apply(old) {
      const text = String(old).replace(/\d+(?=\D*$)/, replacement);
      return typeof old === 'number' && path[0] === 'json' ? Number(text) : text;
    },
  }));
}

async function sendAttempts<Fields, Sender>(
  newScene: () => Scene,
  protocol: Protocol<Fields, Sender>,
  example: Example<Fields, Sender>,
  attempts: readonly Attempt<Sender>[],
  tally: Tally,
): Promise<void> {
  let scene = newScene();
  let fields = example.fields;
  let isReached = false;

  function renewScene(): void {
    scene.close();
    scene = newScene();
  }

  async function send({ sender, changes }: Attempt<Sender>): Promise<Reply> {
    await scene.prepare(example.before ?? []);
    fields = await scene.expand(example.fields);
    for (const { path, apply } of changes) fields = withField(fields, path, apply);

    const request = (): Promise<Reply> => protocol.send(scene, sender, example.name, fields);
    const reply = await (example.admitsGuest === true ? scene.node.withoutOpenSignUp(request) : request());
    tally[reply.isAccepted ? 'accepted' : 'refused'] += 1;
    if (sender === example.sender) isReached ||= example.refusal?.test(reply.text) ?? reply.isAccepted;
    if (!reply.isAccepted || example.isQuery || changes.length === 0) return reply;

    // The request may have used up the scene, for example by deleting its message. But a new one costs many
    // requests, so in a quick round the example's own sender continues in the old one.
    await readScene(scene);
    if (IS_THOROUGH || sender !== example.sender) renewScene();
    return reply;
  }

  const sendWatched = (attempt: Attempt<Sender>): Promise<Reply> =>
    scene.node.watch(send(attempt)).catch((cause: unknown) => {
      const from = `${String(attempt.sender)}, ${scene.transport}`;
      throw new Error(`${example.name} (${from}) failed with ${shown(fields)}`, { cause });
    });

  try {
    for (const attempt of attempts) await sendWatched(attempt);
    if (isReached) return;

    // Even a refused request can use up a scene. For example, a wrong login code revokes the right one.
    renewScene();
    const { text } = await sendWatched({ sender: example.sender, changes: [] });
    if (!isReached) throw new Error(`Give ${example.name} a valid example. ${shown(fields)} got: ${text}`);
  } finally {
    scene.close();
  }
}
