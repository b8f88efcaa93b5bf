import type { Upload } from '../../../src/uploads/upload.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import type { FileService } from '../../../src/transport/pipe/files.ts';
import { copyOf } from '../../chat/snapshot/snapshot-helpers.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness, type SimulatedConnection } from './pipe-harness.ts';

/** A simulated chat. ann, ben and cleo are in #hall, which ann owns. Each has a plain connection. */
export class Team {
  readonly chat: PipeHarness;
  readonly ann: SimulatedConnection;
  readonly ben: SimulatedConnection;
  readonly cleo: SimulatedConnection;
  readonly #uploads = new Map<string, Upload>();
  /** Pending callbacks of the fake file service. */
  readonly #pendingCallbacks: (() => void)[] = [];
  #devices = 0;

  constructor(version = NEWEST, limits: Partial<ChatLimits> = {}) {
    const files: FileService = {
      site: null,
      makeKey: () => 'key',
      issueUploadTicket: (_account, _bytes, done) => done({ ticket: 'ticket' }),
      ensureReplicated: (id, account, done) => {
        const upload = this.#uploads.get(id);
        this.#pendingCallbacks.push(() => done(upload?.account === account ? upload : null));
      },
    };
    this.chat = new PipeHarness({}, limits, NEXT_RULES.slice(0, version), undefined, [], { files });
    [this.ann, this.ben, this.cleo] = [
      this.chat.createUser('ann'),
      this.chat.createUser('ben'),
      this.chat.createUser('cleo'),
    ];
    this.ann.send('create|#hall');
    for (const it of [this.ben, this.cleo]) it.send('join|#hall');
    for (const it of [this.ann, this.ben, this.cleo]) it.read();
  }

  get machine() {
    return this.chat.cluster.machine;
  }

  get lastMessageId(): number {
    return this.machine.conversations().last;
  }

  account(name: string) {
    return this.machine.credentialById(`${name}123`)!.account;
  }

  /**
   * Logs in a new device, a client that is pushed all of its account's conversations. Returns it with the
   * lines received at login. `beforeHello` is sent first.
   */
  device(
    name: string,
    ...beforeHello: readonly string[]
  ): { readonly device: SimulatedConnection; readonly atLogin: readonly string[] } {
    const device = this.chat.n2.connect();
    this.#devices += 1;
    device.send(...beforeHello, `hello|${`${this.#devices}`.padStart(22, 'd')}|1|device`);
    return { device, atLogin: device.send(`#1|0|${name}123`) };
  }

  /**
   * Sends a tagged request, and returns its reply lines without the tag. The last one starts with the result
   * code.
   */
  request(person: SimulatedConnection, line: string, tag = 't'): readonly string[] {
    const lines = [...person.send(`#${tag}|${line}`)];
    for (
      let callback = this.#pendingCallbacks.shift();
      callback !== undefined;
      callback = this.#pendingCallbacks.shift()
    ) {
      callback();
      lines.push(...person.send());
    }
    return lines
      .filter((it) => it.startsWith(`#${tag}|`))
      .map((it) => it.slice(tag.length + 2).replace(/^\+\|/, ''));
  }

  /** Sends a tagged request, and returns the last line of its reply, as `code|text`. */
  outcome(person: SimulatedConnection, line: string, tag = 't'): string {
    return this.request(person, line, tag).at(-1) ?? '';
  }

  /** Returns a conversation's line in the user's list of conversations, the reply to `chats`. */
  summary(person: SimulatedConnection, conversation = '#hall'): string {
    return this.request(person, 'chats').find((it) => it.startsWith(`${conversation}|`)) ?? '';
  }

  /** Returns the ID of a new upload. */
  upload(owner: string, overrides: Partial<Upload> = {}): string {
    const id = `${this.#uploads.size + 1}`.padStart(32, '0');
    const image = { type: 'image/png', width: 64, height: 64 };
    this.#uploads.set(id, {
      id,
      name: `${this.#uploads.size + 1}.png`,
      bytes: 100,
      checksum: '',
      account: this.account(owner),
      clusterMs: this.machine.files().ticketClusterMs,
      ...image,
      ...overrides,
    });
    return id;
  }

  /** Returns a state machine restored from a snapshot of the current state. */
  restored() {
    return copyOf(this.machine, NEXT_RULES);
  }
}
