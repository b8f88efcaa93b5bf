import { createHmac, randomBytes } from 'node:crypto';
import { fileSignatureQuery, readFileKey, type FileKey } from '../../src/chat/text/file-signature.ts';
import type { LineClient } from './line-client.ts';
import { until } from './until.ts';

/** Adds the signature of a login to the URL or path of a file. */
export type FileSigner = (url: string) => string;

const hmac = (secret: string, text: string): string =>
  createHmac('sha256', secret).update(text).digest('hex');

export const signerWith =
  (key: FileKey): FileSigner =>
  (url) => {
    const [, id = ''] = /\/files\/(\w+)\//.exec(url) ?? [];
    return `${url}${url.includes('?') ? '&' : '?'}${fileSignatureQuery(key, id, hmac)}`;
  };

/**
 * Logs in as a new device on this connection, and closes it. That login stays, and ends no other.
 * @param login the fields of the command `0`, such as `ann123|password`.
 */
export async function newFileSigner(connection: LineClient, login: string): Promise<FileSigner> {
  connection.send(`#h|hello|${randomBytes(16).toString('hex')}|1|device`);
  connection.send(`#1|0|${login}`);

  // A new cluster has no key for a moment.
  let number = 1;
  const key = await until('the node has issued a file key', async () => {
    const tag = `#${(number += 1)}|`;
    connection.send(`${tag}file-key`);

    let line = '';
    while (!line.startsWith(tag)) line = await connection.nextLine();
    return line.startsWith(`${tag}+|`) && readFileKey([line.slice(tag.length + 2)]);
  });

  connection.destroy();
  return signerWith(key);
}
