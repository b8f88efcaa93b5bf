import { bodyOf, type CommittedCommand, type IncarnationChange } from '../../../src/base/ordered-log.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { RULES, type Rules } from '../../../src/chat/versions.ts';
import { toHex, type LogEntry } from '../recorded-logs.ts';

/**
 * A state machine that writes down its input as a log. Its state only helps to choose commands that have an
 * effect. The recorded hashes come from the release.
 */
export class LogWriter extends ChatMachine {
  readonly entries: LogEntry[] = [];
  /** Makes the generators of commands use the fields of the next version, which the rules must ignore. */
  claimsNextVersion = false;
  readonly #revealed: { state?: ChatState };
  #lastMs = 0;

  constructor() {
    // A machine keeps its state private, but passes it to the rules.
    const revealed: { state?: ChatState } = {};
    const revealing =
      (rules: Rules): Rules =>
      (...input) => {
        [revealed.state] = input;
        return rules(...input);
      };

    super({ rules: RULES.map(revealing) });
    this.#revealed = revealed;
  }

  /** Known from the first command on. Only read it. */
  get state(): ChatState {
    return this.#revealed.state!;
  }

  override get rulesVersion(): number {
    return super.rulesVersion + (this.claimsNextVersion ? 1 : 0);
  }

  override genesis(body: Uint8Array): void {
    this.entries.push({ kind: 'genesis', bytes: toHex(body) });
    super.genesis(body);
  }

  override behaviourChanged(version: number): void {
    this.entries.push({ kind: 'version', version });
    super.behaviourChanged(version);
  }

  override incarnationChanged(change: IncarnationChange): void {
    this.entries.push({
      kind: 'incarnation',
      node: change.node,
      afterMs: this.#advanceTo(change.clusterTimeMs),
    });
    super.incarnationChanged(change);
  }

  override apply(command: CommittedCommand): ChatResult {
    const afterMs = this.#advanceTo(command.clusterTimeMs);
    this.entries.push({ kind: 'command', node: command.node, afterMs, bytes: toHex(bodyOf(command)) });
    return super.apply(command);
  }

  #advanceTo(clusterTimeMs: number): number {
    const afterMs = clusterTimeMs - this.#lastMs;
    this.#lastMs = clusterTimeMs;
    return afterMs;
  }
}
