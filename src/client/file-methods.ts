/*
 * The client library's methods for files. A file is first uploaded to a node over HTTP, which returns an
 * upload ID. A protocol command then attaches that ID to a message. file-transfer.ts has the retries.
 */

import { createHmac } from 'node:crypto';
import { constants, createReadStream } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { arrayBuffer } from 'node:stream/consumers';
import { describeValue } from '../base/arguments.ts';
import { fileLinkPath } from '../chat/text/file-address.ts';
import { fileSignatureQuery, readFileKey, type Hmac } from '../chat/text/file-signature.ts';
import type { ClientReply } from './client-types.ts';
import { httpRequest, isBrokenConnection, transfer } from './file-transfer.ts';
import { requestLine, type RequestLine } from './request-lines.ts';
import {
  ClientError,
  assertConversation,
  assertMessageRef,
  badArgument,
  messageIdOf,
  readSent,
  type CommandSender,
  type CommandOptions,
} from './requests.ts';
import type { FileClient, FileContent } from './messages.ts';
import type { Chunks } from './stalled-transfers.ts';

const MAX_FILES = 10;
/** As long as a real ID, for checking the length of a command. */
const SAMPLE_UPLOAD_ID = '0'.repeat(32);
const CHUNK_BYTES = 64 * 1_024;
/**
 * An upload stops after this many broken connections. The file itself may be crashing the nodes, and must not
 * take down all of them.
 */
const MAX_BROKEN_CONNECTIONS = 2;

/**
 * A file to upload. `body` returns the bytes from the start on every call, because an upload may have to
 * restart.
 */
interface UploadSource {
  readonly name: string;
  readonly size: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: (signal: AbortSignal) => Chunks;
}

export function fileMethods(sender: CommandSender): FileClient {
  const { runCommand, assertCommand, escapeField } = sender;

  /** Resolves with the ID of the upload. */
  const upload = async (source: UploadSource, options: CommandOptions): Promise<string> => {
    let brokenConnections = 0;

    return transfer({ sender, bytes: source.size, options }, async (url, { signal, track }) => {
      url.searchParams.set('name', source.name);
      try {
        const response = await httpRequest(url, {
          signal,
          method: 'POST',
          headers: source.headers,
          body: track(source.body(signal)),
          duplex: 'half',
        });
        return ((await response.json()) as { readonly id: string }).id;
      } catch (cause) {
        if (!signal.aborted && isBrokenConnection(cause)) brokenConnections += 1;
        if (brokenConnections < MAX_BROKEN_CONNECTIONS) throw cause;
        throw new ClientError('NOT_DONE', brokenUploadText(source.name), { cause });
      }
    });
  };

  /**
   * Uploads files, and runs the command that `lineFor` builds from their IDs. The command and all files are
   * checked before the first upload.
   */
  const runWithUploads = async (
    files: readonly (string | FileContent)[],
    lineFor: (ids: string) => RequestLine,
    options: CommandOptions,
  ): Promise<ClientReply> => {
    assertCommand?.(lineFor(files.map(() => SAMPLE_UPLOAD_ID).join()), options);
    const sources: UploadSource[] = [];
    for (const file of files) sources.push(await sourceOf(file));

    // Only the last command is the answer to `options.answers`, so the uploads get just the signal.
    const ids: string[] = [];
    for (const source of sources) ids.push(await upload(source, { signal: options.signal }));
    return runCommand(lineFor(ids.join()), options);
  };

  return {
    async sendFile(to, file, { caption = '', replyTo, ...options } = {}) {
      assertConversation(to);
      if (replyTo !== undefined) assertMessageRef(replyTo);
      const escapedCaption = caption === '' ? '' : escapeField(caption);

      const lineFor = (id: string): RequestLine =>
        replyTo === undefined
          ? requestLine('file', to, id, escapedCaption)
          : requestLine('answer', messageIdOf(replyTo), id, escapedCaption);
      return readSent(await runWithUploads([file], lineFor, options));
    },
    async sendFiles(to, files, { caption = '', replyTo, inThread = false, ...options } = {}) {
      assertConversation(to);
      if (replyTo !== undefined) assertMessageRef(replyTo);
      if (!Array.isArray(files) || files.length === 0 || files.length > MAX_FILES)
        throw new ClientError('BAD_ARGUMENT', `files must be an array of 1 to ${MAX_FILES} files.`);
      const escapedCaption = caption === '' ? '' : escapeField(caption);

      // `comment` is the protocol's word for a reply that stays in its thread.
      const replyKind = inThread ? 'comment' : 'reply';
      const target = replyTo === undefined ? to : `${replyKind}=${messageIdOf(replyTo)}`;
      return readSent(
        await runWithUploads(files, (ids) => requestLine('files', target, ids, escapedCaption), options),
      );
    },
    async setPicture(file, options = {}) {
      await runWithUploads(file === null ? [] : [file], (id) => requestLine('picture', id), options);
    },
    async readFile(file, options = {}) {
      if (typeof file?.id !== 'string')
        throw badArgument(`file must be the file of a line, as in line.file, not ${describeValue(file)}.`);
      const path = fileLinkPath(file, file.message);

      // An upload URL for zero bytes is requested only to learn the HTTP address of the connected node.
      return transfer({ sender, bytes: 0, options }, async (uploadUrl, { signal, track }) => {
        const key = readFileKey((await runCommand(requestLine('file-key'), options)).lines);
        const url = new URL(path, uploadUrl);
        if (key !== null) url.search += `${url.search && '&'}${fileSignatureQuery(key, file.id, hmacOf)}`;

        const response = await httpRequest(url, { signal });
        return new Uint8Array(await arrayBuffer(track(response.body ?? [])));
      });
    },
  };
}

const hmacOf: Hmac = (key, text) => createHmac('sha256', key).update(text).digest('hex');

const brokenUploadText = (name: string): string =>
  `The connection broke ${MAX_BROKEN_CONNECTIONS} times during the upload of ${name}. Check the network and the nodes before you retry.`;

async function sourceOf(file: string | FileContent): Promise<UploadSource> {
  if (typeof file !== 'string') {
    if (typeof file?.bytes?.byteLength !== 'number')
      throw badArgument('a file must be a path, or { name, bytes } with the bytes in a Uint8Array.');
    const size = file.bytes.byteLength;
    return {
      name: file.name,
      size,
      headers: { 'content-length': String(size) },
      body: () => chunksOf(file.bytes),
    };
  }

  try {
    const stats = await stat(file);
    await access(file, constants.R_OK);
    if (stats.isFile())
      return { name: basename(file), size: stats.size, body: (signal) => readChunks(file, signal) };
  } catch (cause) {
    throw new ClientError('BAD_ARGUMENT', `${file} cannot be read: ${(cause as Error).message}`, { cause });
  }
  throw new ClientError('BAD_ARGUMENT', `${file} is not a file.`);
}

/** Splits bytes, so that their upload shows progress. Like `fetch`, it accepts any buffer or view. */
function* chunksOf(content: ArrayBufferView | ArrayBuffer): Iterable<Uint8Array> {
  const bytes = ArrayBuffer.isView(content)
    ? new Uint8Array(content.buffer, content.byteOffset, content.byteLength)
    : new Uint8Array(content);

  // Each chunk is a copy, because a stream may detach its buffer.
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.slice(at, at + CHUNK_BYTES);
}

/** Opens the file at the first read, and closes it at the latest when the signal aborts. */
async function* readChunks(path: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
  yield* createReadStream(path, { signal });
}
