import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import { FLOOR } from '../../src/chat/version-table.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { PasswordHasher } from '../../src/transport/pipe/passwords/password-hasher.ts';
import type { PasswordAnswer } from '../../src/transport/pipe/pipe-context.ts';
import { piecesOf, restore } from '../chat/snapshot/snapshot-helpers.ts';
import { PipeHarness, type HarnessNode, type SimulatedConnection } from '../transport/pipe/pipe-harness.ts';
import { Dialogue, type Lines } from './dialogue.ts';

/** Higher than any incarnation (one run of a node) in the stored data. */
const INCARNATION = 1_000_000;

/**
 * Serves a restored chat state in memory, so that tests can connect to it. It is as if all its nodes had
 * restarted, and their leader had raised the rules to the floor.
 */
export class OpenedChat {
  readonly #harness = new PipeHarness();
  readonly #node: HarnessNode;

  constructor(machine: ChatMachine, nodes: readonly string[]) {
    const { cluster, n1 } = this.#harness;
    restore(cluster.machine, piecesOf(machine));
    cluster.incarnation = INCARNATION;
    for (const node of nodes)
      cluster.machine.incarnationChanged({
        index: 0,
        node: nodeId(node),
        incarnation: INCARNATION,
        clusterTimeMs: 0,
      });
    cluster.machine.behaviourChanged(FLOOR);

    this.#node = this.#harness.restart(n1);
    this.#node.passwords = 'by-hand';
    this.#node.log.begin();
  }

  connect(): Dialogue {
    return new Dialogue(new HarnessLines(this.#harness, this.#node));
  }
}

/** A connection without a socket. Passwords go through the real hasher. */
class HarnessLines implements Lines {
  readonly #harness: PipeHarness;
  readonly #node: HarnessNode;
  readonly #person: SimulatedConnection;
  readonly #lines: string[] = [];

  constructor(harness: PipeHarness, node: HarnessNode) {
    this.#harness = harness;
    this.#node = node;
    this.#person = node.connect();
  }

  send(line: string): void {
    this.#person.sendRaw(`${line}\n`);
  }

  async nextLine(): Promise<string> {
    while (this.#lines.length === 0) {
      this.#harness.settle();
      const checked = await this.#checkPasswords();
      this.#lines.push(...this.#person.read());
      if (!checked && this.#lines.length === 0) throw new Error('no more lines come');
    }
    return this.#lines.shift() ?? '';
  }

  /** Runs the pending password jobs. Returns whether there were any. */
  async #checkPasswords(): Promise<boolean> {
    const jobs = this.#node.output.passwords.splice(0);
    const hasher = new PasswordHasher();
    for (const { job, password, against } of jobs) {
      const answer = await new Promise<PasswordAnswer>((resolve) =>
        against === null ? hasher.hash(password, resolve) : hasher.check(password, against, resolve),
      );
      this.#node.service.passwordAnswered(job, answer);
    }
    return jobs.length > 0;
  }
}
