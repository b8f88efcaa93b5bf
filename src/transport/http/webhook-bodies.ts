/*
 * Reads the body of a request with a webhook's code. Text is held in memory, up to a limit. The files of a
 * form are streamed.
 */

import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { Busboy, type BusboyHeaders } from '@fastify/busboy';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { MAX_FILES } from '../../chat/commands/files.ts';
import type { Upload } from '../../uploads/upload.ts';
import { bodyOf, isForm, type FormFile } from './file-routes.ts';
import { HookError } from './webhook-errors.ts';
import { MAX_FIELDS, decodeBody, isFilePart, type Body, type Form } from './webhook-forms.ts';

/** The limit is high, because one body may carry the alerts of many machines. */
const MAX_BODY_BYTES = 256 * 1_024;
/** Larger bodies are queued, and only one of them is parsed per iteration of the event loop. */
const SMALL_BODY_BYTES = 2_000;

/** Where the files of one request go. */
export interface FileReceiver {
  /** The limit for one file. */
  readonly maxBytes: number;
  store(file: FormFile): Promise<Upload>;
}

const tooLarge = (): HookError =>
  new HookError('text-too-large', 'Nothing was posted: the body, without its files, is larger than 256 KiB.');

export const badForm = (): HookError =>
  new HookError(
    'invalid',
    `Nothing was posted: the form is malformed, or has more than ${MAX_FIELDS} fields. Send {"text": "…"}.`,
  );

/** A promise chain that gives each large body its own iteration of the event loop. */
let largeBodyQueue = Promise.resolve();

/** The unread part of the body. The request stays open afterwards, so that the sender gets the response. */
export const chunksOf = ({ raw }: FastifyRequest): AsyncIterable<Buffer> =>
  raw.iterator({ destroyOnReturn: false });

/** Reads the body until it ends or exceeds the limit for text. */
async function readBeginning(request: FastifyRequest): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunksOf(request)) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > MAX_BODY_BYTES) break;
  }
  if (bytes > SMALL_BODY_BYTES) await (largeBodyQueue = largeBodyQueue.then(() => setImmediate()));
  return Buffer.concat(chunks);
}

/** Reads a body that has no files. */
export async function readText(request: FastifyRequest): Promise<Buffer> {
  const bytes = await readBeginning(request);
  if (bytes.length > MAX_BODY_BYTES) throw tooLarge();
  return bytes;
}

/** Reads a body in any format, and stores the files of a multipart form. */
export async function readWithFiles(
  request: FastifyRequest,
  receiver: FileReceiver,
): Promise<{ readonly body: Body; readonly uploads: readonly Upload[] }> {
  const beginning = await readBeginning(request);
  const type = request.headers['content-type'] ?? '';
  const body = beginning.length > MAX_BODY_BYTES ? null : await decodeBody(beginning, type);
  const mayHaveFiles = body === null || (body.kind === 'refused' && body.why === 'file');
  if (mayHaveFiles && isForm(request)) return streamForm(request, beginning, receiver);
  if (body === null) throw tooLarge();
  return { body, uploads: [] };
}

/** Parses a multipart form, of which `beginning` has been read. Its files are stored one after another. */
async function streamForm(
  request: FastifyRequest,
  beginning: Buffer,
  receiver: FileReceiver,
): ReturnType<typeof readWithFiles> {
  const form: Form[number][] = [];
  const uploads: Upload[] = [];
  let textBytes = 0;
  // Bounds the bytes that are neither a field nor a file, too. Each file raises it.
  let bytesLeft = 2 * MAX_BODY_BYTES;
  let stored: Promise<unknown> = Promise.resolve();
  let fail: (error: unknown) => void;
  const failed = new Promise<never>((_, reject) => (fail = reject));
  failed.catch(() => undefined);
  const limits = { files: MAX_FILES, fields: MAX_FIELDS, parts: MAX_FILES + MAX_FIELDS, headerSize: 8_192 };
  let parser;
  try {
    parser = new Busboy({ headers: request.headers as BusboyHeaders, limits, isPartAFile: isFilePart });
  } catch {
    // The content type has no boundary.
    throw badForm();
  }
  parser
    .on('field', (name, value, _isNameCut, isValueCut) => {
      textBytes += Buffer.byteLength(name + value);
      if (isValueCut || textBytes > MAX_BODY_BYTES) fail(tooLarge());
      else form.push([name, value]);
    })
    .on('file', (_field, stream, name) => {
      bytesLeft += receiver.maxBytes;
      stream.on('error', () => fail(badForm()));
      const body = bodyOf(stream, Promise.resolve(), failed);
      stored = stored.then(async () => uploads.push(await receiver.store({ name, body })));
      stored.catch(fail);
    })
    .on('filesLimit', () =>
      fail(new HookError('invalid', `Nothing was posted: send ${MAX_FILES} files at most.`)),
    )
    .on('fieldsLimit', () => fail(badForm()))
    .on('partsLimit', () => fail(badForm()));
  async function* chunks(): AsyncGenerator<Buffer> {
    yield beginning;
    for await (const chunk of request.raw.readableEnded ? [] : chunksOf(request)) {
      bytesLeft -= chunk.length;
      if (bytesLeft < 0) break;
      yield chunk;
    }
    if (bytesLeft < 0) fail(tooLarge());
  }
  const source = Readable.from(chunks(), { objectMode: false });
  try {
    await Promise.race([failed, pipeline(source, parser).catch(() => fail(badForm()))]);
    await Promise.race([failed, stored]);
    return { body: { kind: 'form', form }, uploads };
  } finally {
    source.destroy();
  }
}

/** Validates the arguments of a request. The error names a field, and never shows a value. */
export function validated<Value>(schema: z.ZodType<Value>, input: unknown): Value {
  const parsed = schema.safeParse(input);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw new HookError('invalid', `Nothing was done. ${issue?.path.join('.') || 'Body'}: ${issue?.message}.`);
}
