/*
 * Reads the body of a request with a webhook's code. Text is held in memory, up to a limit. The files of a
 * form are streamed.
 */

import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { MAX_FILES } from '../../chat/commands/files.ts';
import type { Upload } from '../../uploads/upload.ts';
import { bodyOf, isForm, type FormFile } from './file-routes.ts';
import { createFormParser, declaredBoundary, parseForm } from './form-parser.ts';
import { waitingBodyOf } from './waiting-bodies.ts';
import { HookError } from './webhook-errors.ts';
import { MAX_FIELDS, decodeBody, isFilePart, type Body, type Form } from './webhook-forms.ts';

/** The limit is high, because one body may carry the alerts of many machines. */
const MAX_BODY_BYTES = 256 * 1_024;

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

/** The unread part of the body. The request stays open afterwards, so that the sender gets the response. */
export const chunksOf = ({ raw }: FastifyRequest): AsyncIterable<Buffer> =>
  raw.iterator({ destroyOnReturn: false });

/** Reads the body until it ends or exceeds the limit for text. */
const readBeginning = (request: FastifyRequest): Promise<Buffer> =>
  waitingBodyOf(request).read(chunksOf(request), MAX_BODY_BYTES);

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

  // A body that is too large for text, or in which a file was found, is parsed again as a stream.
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
  const limits = { files: MAX_FILES, fields: MAX_FIELDS, parts: MAX_FILES + MAX_FIELDS };
  const parser = createFormParser(declaredBoundary(request.headers['content-type']), limits, isFilePart);
  if (parser === null) throw badForm();

  const form: Form[number][] = [];
  const uploads: Upload[] = [];
  let textBytes = 0;
  // Bounds the bytes that are neither a field nor a file, too. Each file raises it.
  let bytesLeft = 2 * MAX_BODY_BYTES;
  let stored: Promise<unknown> = Promise.resolve();
  let fail: (error: unknown) => void;
  const failed = new Promise<never>((_, reject) => (fail = reject));
  failed.catch(() => undefined);

  const waiting = waitingBodyOf(request);
  waiting.beginStreaming();
  waiting.evicted.catch((error: unknown) => fail(error));
  // The text that may follow the beginning.
  if (!request.raw.readableEnded) waiting.add(MAX_BODY_BYTES);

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
    .on('fieldsLimit', () => fail(badForm()));

  async function* chunks(): AsyncGenerator<Buffer> {
    yield beginning;
    for await (const chunk of request.raw.readableEnded ? [] : chunksOf(request)) {
      bytesLeft -= chunk.length;
      if (bytesLeft < 0) break;
      yield chunk;
    }
    if (bytesLeft < 0) fail(tooLarge());
  }

  await Promise.race([failed, parseForm(parser, chunks(), failed).catch(() => fail(badForm()))]);
  await Promise.race([failed, stored]);
  return { body: { kind: 'form', form }, uploads };
}

/** Validates the arguments of a request. The error names a field, and never shows a value. */
export function validated<Value>(schema: z.ZodType<Value>, input: unknown): Value {
  const parsed = schema.safeParse(input);
  if (parsed.success) return parsed.data;

  const [issue] = parsed.error.issues;
  throw new HookError('invalid', `Nothing was done. ${issue?.path.join('.') || 'Body'}: ${issue?.message}.`);
}
