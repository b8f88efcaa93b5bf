import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Address } from '../../src/config/address.ts';
import { LineConnection } from '../../src/cli/local/chat-load.ts';

/** The default limit for a file's size. */
const FILE_BYTES = 25 * 2 ** 20;
const CHUNK = Buffer.alloc(64 * 2 ** 10, 'film');
/** The account that receives the files. It is always offline. */
const RECIPIENT = 'shelf';

/** A user who uploads one large file after another, and can pause in the middle of one. */
export class Uploader {
  readonly #chat: LineConnection;
  #state: 'sends' | 'rests' | 'gone' = 'rests';
  #wake = (): void => undefined;
  #uploadedBytes = 0;
  /** Rejects if an upload fails, and never resolves. */
  readonly failed: Promise<never>;

  private constructor(chat: LineConnection) {
    this.#chat = chat;
    this.failed = this.#sendAll().then(() => new Promise<never>(() => undefined));
    this.failed.catch(() => undefined);
  }

  static async connect(client: Address): Promise<Uploader> {
    const recipient = await LineConnection.open(client);
    await recipient.createAccount(RECIPIENT);
    recipient.close();
    const chat = await LineConnection.open(client);
    await chat.createAccount('uploader');
    return new Uploader(chat);
  }

  get uploadedBytes(): number {
    return this.#uploadedBytes;
  }

  begin(): void {
    this.#state = 'sends';
    this.#wake();
  }

  pause(): void {
    this.#state = 'rests';
  }

  close(): void {
    this.#state = 'gone';
    this.#wake();
    this.#chat.close();
  }

  async #sendAll(): Promise<void> {
    while (this.#state !== 'gone') {
      const reply = await this.#chat.request(`upload|${FILE_BYTES}`);
      const address = /"(http[^"]+)"/.exec(reply)?.[1];
      if (address === undefined) throw new Error(`nothing can be uploaded: ${reply}`);
      const id = await this.#upload(address);
      if (id !== null) await this.#chat.request(`file|${RECIPIENT}|${id}|`);
    }
  }

  /** @returns the file's ID, or null if the uploader was closed meanwhile. */
  async #upload(address: string): Promise<string | null> {
    const headers = { 'content-length': FILE_BYTES };
    const upload = request(address, { method: 'POST', headers, agent: false });
    const answered = once(upload, 'response') as Promise<[IncomingMessage]>;
    answered.catch(() => undefined);
    for (let sent = 0; sent < FILE_BYTES; sent += CHUNK.byteLength) {
      while (this.#state === 'rests') await new Promise<void>((resolve) => (this.#wake = resolve));
      if (this.#state === 'gone') {
        upload.destroy();
        return null;
      }
      if (!upload.write(CHUNK)) await once(upload, 'drain');
      this.#uploadedBytes += CHUNK.byteLength;
    }
    upload.end();
    const [answer] = await answered;
    const { id, message } = (await json(answer)) as { readonly id?: string; readonly message?: string };
    if (id === undefined) throw new Error(message);
    return id;
  }
}
