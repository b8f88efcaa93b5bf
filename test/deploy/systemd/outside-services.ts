/* What a cluster needs from outside: DNS, a certificate authority, and a mail server. */

import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { DAY_MS } from '../../../src/base/units.ts';
import { issueCertificate } from '../../support/issue-certificate.ts';
import { Pebble } from '../../support/pebble.ts';
import { Child, type Lab, type Machine } from './machines.ts';

export const CHAT_NAME = 'chat.example.com';
export const FLOATING_ADDRESS = '192.0.2.10';
/** The machine that runs the services. It is no member of any cluster. */
const HOST = '192.0.2.14';
const PORTS = { acme: 14_000, management: 15_000, dns: 8_053, dnsManagement: 8_055 };
export const ACME_DIRECTORY = `https://${HOST}:${PORTS.acme}/dir`;

/** The authority of the chat's certificate, on every machine. */
export const CHAT_AUTHORITY = '/srv/shared/chat-authority.pem';

const MAIL_SERVER = fileURLToPath(new URL('mail-server.mjs', import.meta.url));

/** Gives the chat's name this address on these machines. */
export async function pointNameAt(address: string, machines: readonly Machine[]): Promise<void> {
  const hosts = `127.0.0.1 localhost\n${address} ${CHAT_NAME}\n${HOST} mail.example.com`;
  await Promise.all(machines.map((machine) => machine.run(`echo '${hosts}' > /etc/hosts`)));
}

export class OutsideServices {
  readonly pebble: Pebble;
  /** It prints the recipient and the text of each email. */
  readonly mailServer: Child;

  private constructor(pebble: Pebble, mailServer: Child) {
    this.pebble = pebble;
    this.mailServer = mailServer;
  }

  /** @param address where the chat's name leads. */
  static async start(lab: Lab, shared: string, address: string): Promise<OutsideServices> {
    const prefix = ['ip', 'netns', 'exec', lab.machines.find((it) => it.address === HOST)!.name];
    const acme = selfSigned(shared, 'acme', HOST);
    const mail = selfSigned(shared, 'mail', 'mail.example.com');
    // The nodes' user reads the mail server's certificate.
    chmodSync(shared, 0o755);

    const https = { host: HOST, ...acme };
    const pebble = await Pebble.prepare({
      challengePort: 80,
      resolvesTo: address,
      prefix,
      ports: PORTS,
      https,
    });
    await pebble.start();
    writeFileSync(join(shared, 'chat-authority.pem'), await pebble.root());

    const mailCommand = [...prefix.slice(1), process.execPath, MAIL_SERVER, mail.certFile, mail.keyFile];
    const mailServer = new Child('ip', mailCommand, process.env);
    await mailServer.untilPrinted('listening');

    // Each authority is trusted in the way that its guide describes.
    const trust = `echo '${readFileSync(acme.certFile, 'utf8')}' >> /etc/ssl/certs/ca-certificates.crt
      systemctl set-environment NODE_EXTRA_CA_CERTS=/srv/shared/mail.pem`;
    await Promise.all(lab.machines.map((machine) => machine.run(trust)));
    await pointNameAt(address, lab.machines);
    return new OutsideServices(pebble, mailServer);
  }

  async remove(): Promise<void> {
    await Promise.all([this.pebble.remove(), this.mailServer.finish()]);
  }
}

function selfSigned(folder: string, file: string, name: string) {
  const { cert, key } = issueCertificate({
    name,
    startsAtMs: Date.now() - DAY_MS,
    endsAtMs: Date.now() + DAY_MS,
  });
  const files = { certFile: join(folder, `${file}.pem`), keyFile: join(folder, `${file}.key`) };
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  return files;
}

/** A command that runs one of this folder's clients with the package's own Node.js and library. */
export function client(script: string, argument: string, ...nodes: readonly string[]): string {
  const program = '/srv/shared/unpacked/usr/lib/conclave';
  const command = `${program}/node /srv/shared/${script} ${program}/dist/client/index.js`;
  return `NODE_EXTRA_CA_CERTS=${CHAT_AUTHORITY} ${command} ${argument} ${nodes.join(' ')}`;
}

/** The address that bots use. */
export const OVER_TLS = `tls://${CHAT_NAME}:6696`;

/** A command that sends one line to the chat over TLS. */
export const chatLine = (line: string): string =>
  `echo '${line}' | NODE_EXTRA_CA_CERTS=${CHAT_AUTHORITY} conclave chat`;
