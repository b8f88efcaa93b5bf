import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { SMTPServer, type SMTPServerSession } from 'smtp-server';

const file = (name: string): string =>
  readFileSync(fileURLToPath(new URL(`certificates/${name}`, import.meta.url)), 'utf8');

export interface Received {
  readonly from: string;
  readonly to: readonly string[];
  /** The authenticated SMTP user, or null without a login. */
  readonly user: string | null;
  readonly isSecure: boolean;
  /** The client's name in EHLO. */
  readonly greeting: string;
  /** The headers, by lowercase name. */
  readonly headers: ReadonlyMap<string, string>;
  readonly text: string;
}

/** An SMTP server on loopback that records every email. */
export class TestMailServer {
  readonly ca = file('authority.pem');
  readonly mails: Received[] = [];
  /** If set, the server rejects every email with this error text. */
  refuses: string | null = null;
  /** If false, the server records an email but never confirms it. */
  confirms = true;
  readonly #server: SMTPServer;

  private constructor(password: string | null) {
    this.#server = new SMTPServer({
      cert: file('first.pem'),
      key: file('first.key.pem'),
      // A reverse lookup may take longer than a test.
      disableReverseLookup: true,
      authOptional: password === null,
      onAuth: ({ username, password: given }, _session, done) =>
        given === password ? done(null, { user: username }) : done(new Error('wrong password')),
      onData: (stream, session, done) => void this.#receive(stream, session, done).catch(done),
    });
    this.#server.on('error', () => undefined);
  }

  static async open(password: string | null = null): Promise<TestMailServer> {
    const it = new TestMailServer(password);
    it.#server.listen(0, '127.0.0.1');
    await once(it.#server.server, 'listening');
    return it;
  }

  get port(): number {
    return (this.#server.server.address() as AddressInfo).port;
  }

  /** The URL that an operator would configure. */
  get address(): string {
    return `smtp://localhost:${this.port}`;
  }

  close(): void {
    this.#server.close();
  }

  async #receive(
    stream: AsyncIterable<Buffer>,
    { envelope, user, secure, hostNameAppearsAs }: SMTPServerSession,
    done: (error?: Error) => void,
  ): Promise<void> {
    const pieces: Buffer[] = [];
    for await (const piece of stream) pieces.push(piece);
    if (this.refuses !== null) return done(Object.assign(new Error(this.refuses), { responseCode: 550 }));
    const [head = '', ...body] = Buffer.concat(pieces).toString().split('\r\n\r\n');
    const headers = head
      .replaceAll(/\r\n[ \t]+/g, ' ')
      .split('\r\n')
      .map((line): [string, string] => [
        line.slice(0, line.indexOf(':')).toLowerCase(),
        line.slice(line.indexOf(':') + 1).trim(),
      ]);
    this.mails.push({
      from: envelope.mailFrom === false ? '' : envelope.mailFrom.address,
      to: envelope.rcptTo.map(({ address }) => address),
      user: typeof user === 'string' ? user : null,
      isSecure: secure,
      greeting: hostNameAppearsAs,
      headers: new Map(headers),
      text: decodeBody(body.join('\r\n\r\n'), new Map(headers).get('content-transfer-encoding') ?? ''),
    });
    if (this.confirms) done();
  }
}

function decodeBody(body: string, encoding: string): string {
  if (encoding === 'base64') return Buffer.from(body, 'base64').toString();
  const joined = encoding === 'quoted-printable' ? body.replaceAll('=\r\n', '') : body;
  const text =
    encoding === 'quoted-printable'
      ? joined.replaceAll(/(?:=[0-9A-F]{2})+/g, (codes) =>
          Buffer.from(codes.replaceAll('=', ''), 'hex').toString(),
        )
      : joined;
  return text.replaceAll('\r\n', '\n').trimEnd();
}
