/*
 * The IRCv3 extensions that keep state for each client: multiline input, capabilities, and labeled responses.
 */

import { isSameName } from './irc-context.ts';
import { wrapWords, type IrcLine, type ServerLine } from './irc-line.ts';
import type { IrcSession } from './session.ts';

/**
 * The size limit of a multiline message. It fits into one pipe protocol line even if every character is
 * escaped.
 */
const MAX_BYTES = 4_000;
const MAX_LINES = 100;
export const MULTILINE = 'draft/multiline';
/** The tag of a line in a multiline batch that continues the previous one without a line break. */
export const CONCATENATED = 'draft/multiline-concat';

/** A multiline message that is being received. `reference` is the name that the client gave its batch. */
interface OpenBatch {
  readonly reference: string;
  readonly target: string;
  /** The tags that apply to the whole message. */
  readonly tags: ReadonlyMap<string, string>;
  command: string | null;
  text: string;
  lines: number;
  /** `refused`: the client has been sent an error, and the rest of the batch is discarded. */
  state: 'open' | 'refused';
}

/**
 * Combines the lines of an IRCv3 `draft/multiline` batch into one message. Clients use such a batch for a
 * long text, or one with line breaks.
 */
export class MultilineInput {
  readonly #session: IrcSession;
  #batch: OpenBatch | null = null;

  constructor(session: IrcSession) {
    this.#session = session;
  }

  /**
   * Returns a line outside any batch unchanged. For a batch, returns null until it ends, and then the
   * combined message.
   */
  take(line: IrcLine): IrcLine | null {
    if (!this.#session.capabilities.has(MULTILINE)) return line;
    const reference = line.tags.get('batch');
    if (line.command === 'BATCH') return this.#beginOrEnd(line);
    if (reference === undefined) return line;
    if (this.#batch?.reference === reference) this.#add(this.#batch, line);
    else this.#refuse('MULTILINE_INVALID', [], 'There is no such batch');
    return null;
  }

  /**
   * Handles `BATCH +name type target`, which begins a batch, and `BATCH -name`, which ends it and returns its
   * message.
   */
  #beginOrEnd({ params: [word = '', type, target], tags }: IrcLine): IrcLine | null {
    const batch = this.#batch;
    const reference = word.slice(1);
    if (word.startsWith('-') && batch?.reference === reference) return this.#end(batch);

    const isOpening = word.startsWith('+') && reference !== '' && type === MULTILINE && target !== undefined;
    if (isOpening && batch === null)
      this.#batch = { reference, target, tags, command: null, text: '', lines: 0, state: 'open' };
    else
      this.#refuse('MULTILINE_INVALID', [], `Use BATCH +NAME ${MULTILINE} TARGET, one at a time`, { tags });
    return null;
  }

  /** Closes the batch, and returns its message. Null if it was refused or is empty. */
  #end(batch: OpenBatch): IrcLine | null {
    this.#batch = null;
    if (batch.state === 'refused') return null;

    const hasText = /[^\n]/.test(batch.text);
    if (batch.command === null || !hasText) {
      this.#refuse('MULTILINE_INVALID', [], 'There is no text in the batch', batch);
      return null;
    }
    return { tags: batch.tags, command: batch.command, params: [batch.target, batch.text] };
  }

  #add(batch: OpenBatch, { command, params: [target = '', text = ''], tags }: IrcLine): void {
    if (batch.state === 'refused') return;

    const isFirst = batch.lines === 0;
    const isMessage = command === 'PRIVMSG' || command === 'NOTICE';
    batch.command ??= command;
    batch.lines += 1;
    batch.text += isFirst || tags.has(CONCATENATED) ? text : `\n${text}`;

    if (!isMessage || command !== batch.command)
      this.#refuse('MULTILINE_INVALID', [], 'A batch must contain only PRIVMSG or only NOTICE', batch);
    else if (!isSameName(target, batch.target))
      this.#refuse(
        'MULTILINE_INVALID_TARGET',
        [batch.target, target],
        'All lines must have the same target',
        batch,
      );
    else if (batch.lines > MAX_LINES)
      this.#refuse('MULTILINE_MAX_LINES', [`${MAX_LINES}`], 'The message has too many lines', batch);
    else if (Buffer.byteLength(batch.text) > MAX_BYTES)
      this.#refuse('MULTILINE_MAX_BYTES', [`${MAX_BYTES}`], 'The message is too long', batch);
  }

  /**
   * Sends an error, and marks the batch as refused. If the batch's tags have a label (see `Responses`), the
   * error carries it. Where there is no batch to refuse, `batch` has only tags, or is left out.
   */
  #refuse(
    code: string,
    context: readonly string[],
    reason: string,
    batch: Pick<OpenBatch, 'tags'> & { state?: OpenBatch['state'] } = { tags: new Map() },
  ): void {
    batch.state = 'refused';
    const { responses } = this.#session;
    responses.begin(this.#session.labelOf(batch.tags));
    this.#session.fail('BATCH', code, ...context, reason);
    responses.end();
  }
}

/** The capabilities that a client may enable with `CAP REQ`, with their values for `CAP LS 302`. */
export const CAPABILITIES = {
  'account-notify': '',
  'account-tag': '',
  'away-notify': '',
  batch: '',
  'cap-notify': '',
  'draft/account-registration': 'before-connect',
  'draft/channel-rename': '',
  'draft/chathistory': '',
  'draft/event-playback': '',
  'draft/message-redaction': '',
  'draft/multiline': `max-bytes=${MAX_BYTES},max-lines=${MAX_LINES}`,
  'draft/no-implicit-names': '',
  'draft/read-marker': '',
  'echo-message': '',
  'extended-join': '',
  'extended-monitor': '',
  'invite-notify': '',
  'labeled-response': '',
  'message-tags': '',
  'multi-prefix': '',
  'no-implicit-names': '',
  sasl: 'PLAIN',
  'server-time': '',
  setname: '',
  'standard-replies': '',
  'userhost-in-names': '',
} as const satisfies Readonly<Record<string, string>>;

export type Capability = keyof typeof CAPABILITIES;

const isCapability = (name: string): name is Capability => Object.hasOwn(CAPABILITIES, name);

/** The most bytes of capability names in one line of `CAP LS`. */
const LIST_BYTES = 400;

/** The enabled capabilities of one client. */
export class Capabilities {
  readonly #enabled = new Set<Capability>();
  /**
   * The version of capability negotiation. Version 302 adds values and multi-line lists, and always enables
   * `cap-notify`.
   */
  #version = 301;

  has(name: Capability): boolean {
    return this.#enabled.has(name);
  }

  /**
   * Returns the lines of `CAP LS` for this negotiation version. Also remembers the highest version that the
   * client has requested.
   */
  offeredIn(version: number): readonly string[] {
    this.#version = Math.max(this.#version, version);
    if (this.#version >= 302) this.#enabled.add('cap-notify');
    const all = Object.entries(CAPABILITIES);
    if (version >= 302)
      return linesOf(all.map(([name, value]) => (value === '' ? name : `${name}=${value}`)));
    // Older clients read only a single line, and support no draft capabilities.
    const withoutDrafts = all.map(([name]) => name).filter((name) => !name.startsWith('draft/'));
    return [withoutDrafts.join(' ')];
  }

  list(): readonly string[] {
    return this.#version >= 302 ? linesOf([...this.#enabled]) : [[...this.#enabled].join(' ')];
  }

  /**
   * Handles `CAP REQ`, such as `batch -echo-message`, where a minus disables. Applies all changes, or none if
   * any is invalid.
   */
  request(changes: readonly string[]): 'accepted' | 'refused' {
    const names = changes.map((change) => change.replace(/^-/, ''));
    if (!names.every(isCapability)) return 'refused';
    if (this.#version >= 302 && changes.includes('-cap-notify')) return 'refused';
    for (const [index, name] of names.entries()) {
      if (changes[index]?.startsWith('-') === true) this.#enabled.delete(name);
      else this.#enabled.add(name);
    }
    return 'accepted';
  }
}

/** Splits capability names into lines. An empty list yields one empty line. */
const linesOf = (names: readonly string[]): readonly string[] =>
  names.length === 0 ? [''] : wrapWords(names, ' ', LIST_BYTES);

/**
 * Implements IRCv3 `labeled-response`, with which a client matches replies to its commands. Call `begin`,
 * then `add` for each line of the reply, then `end`. The label goes on a single-line reply, on a batch around
 * several lines, or on an `ACK` if there is no reply. Buffers as few lines as possible, because a reply may
 * be long.
 */
export class Responses {
  readonly #write: (line: ServerLine) => void;
  /** Null if the client gave no label, or the label has been sent. */
  #label: string | null = null;
  /** Buffered lines that may turn out to be the whole reply, either one line or one batch. */
  #buffered: ServerLine[] = [];
  /** The reference of the open `labeled-response` batch; null if there is none. */
  #openBatch: string | null = null;
  #batchCount = 0;

  constructor(write: (line: ServerLine) => void) {
    this.#write = write;
  }

  begin(label: string | null): void {
    this.#label = label;
  }

  add(line: ServerLine): void {
    if (this.#openBatch !== null) this.#write(inBatch(this.#openBatch, line));
    else if (this.#label === null) this.#write(line);
    else {
      this.#buffered.push(line);
      if (this.#buffered.length > 1 && !isOneBatch(this.#buffered)) this.#wrapInBatch(this.#label);
    }
  }

  /** Sends the opening line of a batch that forms the whole reply. That line gets the label. */
  beginBatch(line: ServerLine): void {
    const label = this.#label;
    this.#label = null;
    this.#write(label === null ? line : labelled(line, label));
  }

  /** Returns a batch reference that is unique on this connection. */
  newBatch(): string {
    this.#batchCount += 1;
    return `b${this.#batchCount}`;
  }

  /** Completes the reply by closing its batch, flushing the buffered lines, or sending an `ACK`. */
  end(): void {
    const label = this.#label;
    const [first, ...others] = this.#buffered;
    this.#label = null;
    this.#buffered = [];

    if (this.#openBatch !== null) this.#write({ command: 'BATCH', params: [`-${this.#openBatch}`] });
    else if (first !== undefined && label !== null) {
      this.#write(labelled(first, label));
      for (const line of others) this.#write(line);
    } else if (label !== null) this.#write({ tags: { label }, command: 'ACK', params: [] });
    this.#openBatch = null;
  }

  #wrapInBatch(label: string): void {
    const batch = this.newBatch();
    this.#write({ tags: { label }, command: 'BATCH', params: [`+${batch}`, 'labeled-response'] });
    for (const line of this.#buffered) this.#write(inBatch(batch, line));
    this.#buffered = [];
    this.#label = null;
    this.#openBatch = batch;
  }
}

/** Tags a line as part of a batch, unless it belongs to a nested one. */
const inBatch = (batch: string, line: ServerLine): ServerLine =>
  line.tags?.['batch'] === undefined ? { ...line, tags: { ...line.tags, batch } } : line;

const labelled = (line: ServerLine, label: string): ServerLine => ({
  ...line,
  tags: { label, ...line.tags },
});

/**
 * Whether the lines so far all belong to one batch, such as a multiline message. It is called after each new
 * line. So they do if the first is `BATCH +name`, unless the line before the new one was `BATCH -name`.
 */
const isOneBatch = (lines: readonly ServerLine[]): boolean => {
  const [first] = lines;
  const previous = lines.at(-2);
  const hasEnded = previous?.command === 'BATCH' && previous.params[0] === `-${first?.params[0]?.slice(1)}`;
  return first?.command === 'BATCH' && !hasEnded;
};
