import { plainText } from '../../../src/chat/bytes/byte-writer.ts';
import { conversationReply } from '../../../src/chat/protocol/replies.ts';
import { refused } from '../../../src/chat/state/result.ts';
import { invitationKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { Executed, NamesFrom, ReferenceLog } from './reference-log.ts';
import { referenceReply } from './reference-reply.ts';

type Command = Extract<Executed, { kind: 'command' }>;

/** One command as its client sees it. */
export interface Invocation {
  readonly who: string;
  readonly line: string;
  /**
   * The highest ordinal acknowledged to any client when it was sent. The command must come later in the log.
   */
  readonly floor: number;
}

/** The final reply that a client received. */
export interface Answer {
  /** `unsaid` on a connection without tags. */
  readonly code: string;
  /** All lines of the reply, in the format of part 1 of the protocol. */
  readonly lines: readonly string[];
}

/** Reply codes that guarantee that the command never appears in the log. */
const NOT_DONE: ReadonlySet<string> = new Set(['unavailable', 'busy']);
const IN_DOUBT: ReadonlySet<string> = new Set(['unknown', 'expired', 'replaced', 'kept']);
const LOGIN_NEEDED = 'Please create or login your account first';

/**
 * Checks the clients' requests and replies for linearizability, with the log as the witness. Each reply
 * equals the model's at its log position, positions respect real time, and a read shows the state at some
 * moment between its request and its reply.
 */
export class ClientOracle {
  readonly #reference: ReferenceLog;
  readonly #maxPatternLength: number;
  #known = 0;
  readonly #denied: { readonly who: string; readonly text: string; readonly kind: 'send' | 'create' }[] = [];
  readonly #acknowledged = new Map<string, string>();
  /** The display names that clients have requested for rooms. */
  readonly #roomNames = new Set<string>();
  readonly counts = { replies: 0, reads: 0, inDoubt: 0, notDone: 0, shown: 0 };

  constructor(reference: ReferenceLog, maxPatternLength: number) {
    this.#maxPatternLength = maxPatternLength;
    this.#reference = reference;
  }

  onRequest(who: string, line: string): Invocation {
    this.#roomNames.add(newRoomNameIn(line));
    return { who, line, floor: this.#known };
  }

  /** The highest ordinal that has been acknowledged to any client. */
  get known(): number {
    return this.#known;
  }

  /** Checks a reply. `executed` is the matching command in the log, if it could be identified. */
  onReply(invocation: Invocation, { code, lines }: Answer, executed: Command | undefined): void {
    const { line } = invocation;
    if (NOT_DONE.has(code)) return this.#notDone(invocation, executed);
    if (IN_DOUBT.has(code)) {
      this.counts.inDoubt += 1;
      return;
    }

    // Some replies have no command in the log, such as the list of accounts (`2`).
    if (line === '2' || line.startsWith('2|')) return this.#read(invocation, lines);
    if (line === 'bye' || code === 'invalid') return;
    // A node needs the account to look up an upload, so it refuses by itself if the client is logged out.
    if (line.startsWith('picture|') && code === 'denied') return;
    const sendsFiles = /^(?:files?|answer)\|/.test(line);
    if (sendsFiles && executed === undefined && lines.join().includes('login your account')) return;
    // A node refuses by itself to send a file that is in use.
    if (line.startsWith('files|') && executed === undefined && lines.join().includes('was sent already'))
      return;
    if (executed === undefined && lines.join().includes('there is already a room') && this.#hasTwin(line))
      return;

    // Any other reply needs a command in the log, after all that was acknowledged before it was sent.
    this.counts.replies += 1;
    if (executed === undefined && this.#wasRefusedLocally(invocation, lines.join('\n'))) return;
    if (executed === undefined)
      return this.#fail(
        invocation,
        `was told "${lines.join(' / ')}" (${code}), but the log holds no such command`,
      );
    if (executed.ordinal <= invocation.floor)
      this.#fail(
        invocation,
        `was executed as number ${executed.ordinal}, though ${invocation.floor} were known to be done when it was asked for`,
      );
    this.#known = Math.max(this.#known, executed.ordinal);

    // The reply must equal the model's. If the model has no wording for it, only success or failure is
    // compared.
    if (executed.command === null) return;
    const expected = referenceReply(executed.command, executed.result);
    if (expected === null) {
      if (code !== 'unsaid' && (code === 'ok') !== (executed.result.kind === 'done'))
        this.#fail(invocation, `was told "${lines.join(' / ')}", and came to ${executed.result.kind}`);
      return;
    }
    if ((code !== 'unsaid' && expected.code !== code) || expected.lines.join('\n') !== lines.join('\n'))
      this.#fail(
        invocation,
        `was told "${lines.join(' / ')}" (${code}), and at entry ${executed.index} the model says "${expected.lines.join(' / ')}" (${expected.code})`,
      );
    if (executed.result.kind === 'sent' && 'text' in executed.command.body)
      this.#acknowledged.set(plainText(executed.command.body.text), invocation.who);
  }

  /** Whether the line names a room like another, in a different case. A node refuses that by itself. */
  #hasTwin(line: string): boolean {
    const name = newRoomNameIn(line);
    return [...this.#roomNames].some((it) => it !== name && it.toLowerCase() === name.toLowerCase());
  }

  /** Checks a list of accounts. It must have been right at some moment between request and reply. */
  #read(invocation: Invocation, lines: readonly string[]): void {
    this.counts.reads += 1;
    const pattern = invocation.line === '2' ? '' : invocation.line.slice(2);
    const { names } = this.#reference;
    const reply = lines.join('\n');
    if (pattern.length > this.#maxPatternLength) {
      if (!reply.includes('the pattern is longer than')) this.#fail(invocation, `was told "${reply}"`);
      return;
    }

    for (let index = names.length - 1; index >= 0; index -= 1) {
      const version = names[index]!;
      if (listReply(version.names, pattern) === reply) return;
      // While the chat has guests, the list needs a login.
      if (version.hasGuests && reply === LOGIN_NEEDED) return;
      // Older versions had been replaced before the request was sent.
      if (version.ordinal <= invocation.floor) break;
    }
    this.#fail(
      invocation,
      `was told "${reply}": the names were never that between the question and the answer`,
    );
  }

  /**
   * A node refuses some requests locally. The reason must have held at some moment between request and reply.
   */
  #wasRefusedLocally({ line, floor }: Invocation, reply: string): boolean {
    const { names, chat } = this.#reference;
    const atMs = chat?.state.conversations?.atMs ?? 0;
    for (let index = names.length - 1; index >= 0; index -= 1) {
      const version = names[index]!;
      const refusal = refusalByNode(version, line, atMs);
      if (refusal !== null && conversationReply(refusal).text === reply) return true;
      if (version.ordinal <= floor) break;
    }
    return false;
  }

  /** Checks a "not done" reply. Any matching command in the log contradicts it, even one without effect. */
  #notDone({ who, line }: Invocation, executed: Command | undefined): void {
    this.counts.notDone += 1;
    if (executed !== undefined)
      throw new BrokenInvariant(
        'Unavailable Means Not Done',
        `${who} was told that "${line}" was not done, but it was, in entry ${executed.index}`,
      );
    const send = /^3\|[^|]*\|(.*)$/.exec(line)?.[1];
    if (send !== undefined) this.#denied.push({ who, text: send, kind: 'send' });
  }

  /** Final check: refused messages were never sent, acknowledged ones were, and none was sent twice. */
  settle(): void {
    for (const { who, text } of this.#denied) {
      if (this.#reference.sends.has(text))
        throw new BrokenInvariant(
          'Unavailable Means Not Done',
          `${who} was told that "${text}" was not sent, but it was`,
        );
    }
    for (const [text, who] of this.#acknowledged) {
      if (!this.#reference.sends.has(text))
        throw new BrokenInvariant(
          'Acknowledged Is Never Lost',
          `${who} was told that "${text}" was sent, but it was not`,
        );
    }
    for (const [text, times] of this.#reference.sends) {
      if (times > 1) throw new BrokenInvariant('Exactly Once', `"${text}" was sent ${times} times`);
    }
  }

  #fail({ who, line }: Invocation, what: string): void {
    throw new BrokenInvariant('Linearizability', `${who}: "${line}" ${what}`);
  }
}

/**
 * The refusal that a node returns locally in this state, or null if it submits the command. `atMs` is the
 * current cluster time.
 */
function refusalByNode(
  { registration, invitations, bans }: NamesFrom,
  line: string,
  atMs: number,
): ReturnType<typeof refused> | null {
  const [word, subject = ''] = line.split('|');
  // The operation `4` reads a mailbox, `5` deletes an account, and `1` creates one.
  if (word === '4' || word === '5') {
    const ban = bans.get(subject.toLowerCase());
    return ban === undefined ? null : refused('banned', ban);
  }
  if (word !== 'register' && word !== '1') return null;
  if (registration === 'closed') return refused('registration-closed', '');
  if (word === '1') return registration === 'invited' ? refused('invitation-needed', '') : null;
  const key = invitationKeyOf(subject);
  return invitations.some((it) => it.key === key && it.untilMs >= atMs) ? null : refused('no-invitation', '');
}

/** The name in `create|#name` or `room|#room|display|name`; empty for other lines. */
const newRoomNameIn = (line: string): string =>
  /^(?:create\|#|room\|[^|]*\|display\|)([^|]*)/.exec(line)?.[1] ?? '';

function listReply(names: readonly string[], pattern: string): string {
  if (pattern === '') return `Showing all accounts: ${names.join(',')}`;
  const whole = new RegExp(`^(?:${pattern})$`);
  const matched = names.filter((name) => whole.test(name));
  return matched.length === 0
    ? `Account matched to: ${pattern} doesn't exist`
    : `Account matched: ${matched.join(',')}`;
}
