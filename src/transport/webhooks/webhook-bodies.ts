/*
 * Reads the body of a request with a webhook's code. Text is held in memory, up to a limit. The files of a
 * form are streamed.
 */

import type { Readable } from 'node:stream';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { MIB } from '../../base/units.ts';
import { MAX_FILES } from '../../chat/commands/files/files.ts';
import type { Upload } from '../../uploads/upload.ts';
import { bodyOf, isForm, type FormFile } from '../http/file-routes.ts';
import { createFormParser, declaredBoundary, parseForm } from '../http/form-parser.ts';
import { uploadName } from '../http/upload-names.ts';
import { formSize, jsonSize } from './content-size.ts';
import { LOOKS_LIKE_JSON } from './repair-json-escapes.ts';
import { waitingBodyOf } from './waiting-bodies.ts';
import { HookError } from './webhook-errors.ts';
import {
  MAX_FIELDS,
  decode,
  decodeBody,
  formFields,
  isFilePart,
  multipartForm,
  type Body,
  type Form,
} from './webhook-forms.ts';

/** The limit is high, because one body may carry the alerts of many machines. */
const MAX_BODY_BYTES = 256 * 1_024;
/**
 * Once its code has been checked, a request may send this much JSON or URL-encoded form. Its content must
 * still be within `MAX_BODY_BYTES` (`content-size.ts`).
 */
const MAX_ENCODED_BYTES = 2 * MIB;

/** Where the files of one request go. */
export interface FileReceiver {
  /** The limit for one file. */
  readonly maxBytes: number;
  store(file: FormFile): Promise<Upload>;
}

const tooLarge = (): HookError =>
  new HookError('text-too-large', 'Nothing was posted: the body, without its files, is larger than 256 KiB.');

function checkSize(bytes: number): void {
  if (bytes > MAX_BODY_BYTES) throw tooLarge();
}

export function checkJsonSize(json: string): void {
  if (json.length > MAX_BODY_BYTES) checkSize(jsonSize(json, MAX_BODY_BYTES));
}

/** @param jsonFields the fields that will be parsed as JSON. */
export function checkFormSize(form: Form, jsonFields: readonly string[]): void {
  if (form.length > MAX_FIELDS) throw badForm();

  const length = form.reduce((sum, [name, value]) => sum + name.length + value.length, 0);
  if (length > MAX_BODY_BYTES) checkSize(formSize(form, MAX_BODY_BYTES, jsonFields));
}

export const badForm = (): HookError =>
  new HookError(
    'invalid',
    `Nothing was posted: the form is malformed, or has more than ${MAX_FIELDS} fields. Send {"text": "…"}.`,
  );

/** The unread part of the body. The request stays open afterwards, so that the sender gets the response. */
export const chunksOf = ({ raw }: FastifyRequest): AsyncIterable<Buffer> =>
  raw.iterator({ destroyOnReturn: false });

/**
 * Reads the body until it ends or exceeds the limit for text. The request's `WaitingBody` counts these bytes
 * against the memory for webhooks, and resolves when it is their turn to be parsed.
 */
const readBeginning = (request: FastifyRequest): Promise<Buffer> =>
  waitingBodyOf(request).read(chunksOf(request), MAX_BODY_BYTES);

/** Reads a body without files, from a sender who is not known yet. */
export async function readSmallBody(request: FastifyRequest): Promise<Buffer> {
  const bytes = await readBeginning(request);
  checkSize(bytes.length);
  return bytes;
}

/** Reads a body without files, from a known sender. Follow it with `checkJsonSize` or `checkFormSize`. */
export async function readLargeBody(request: FastifyRequest): Promise<Buffer> {
  const bytes = await waitingBodyOf(request).read(chunksOf(request), MAX_ENCODED_BYTES);
  if (bytes.length > MAX_ENCODED_BYTES) throw tooLarge();
  return bytes;
}

/** Reads a multipart form for one of Slack's methods, none of which takes a file. */
export async function readFormFields(request: FastifyRequest): Promise<Form> {
  const bytes = await readBeginning(request);
  const body = await multipartForm(bytes, declaredBoundary(request.headers['content-type']));

  // This comes before the check of the size, because the file is usually what makes the body too large.
  if (body.kind === 'refused' && body.why === 'file')
    throw new HookError(
      'invalid',
      `Nothing was done: this method takes no file, but the form has ${uploadName(body.fileName ?? '')}. Call files.getUploadURLExternal with only "filename" and "length", and send the file to its upload_url.`,
    );
  checkSize(bytes.length);
  if (body.kind !== 'form') throw badForm();
  return body.form;
}

/** Reads a body in any format, and stores the files of a multipart form. */
export async function readWithFiles(
  request: FastifyRequest,
  receiver: FileReceiver,
): Promise<{ readonly body: Body; readonly uploads: readonly Upload[] }> {
  const type = request.headers['content-type'] ?? '';
  if (!isForm(request)) {
    const bytes = await readLargeBody(request);
    const body = bytes.length > MAX_BODY_BYTES ? decodeLargeBody(bytes, type) : await decodeBody(bytes, type);
    return { body, uploads: [] };
  }

  const beginning = await readBeginning(request);
  const body = beginning.length > MAX_BODY_BYTES ? null : await decodeBody(beginning, type);

  // A body that is too large for text, or in which a file was found, is parsed again as a stream.
  const mayHaveFiles = body === null || (body.kind === 'refused' && body.why === 'file');
  return mayHaveFiles ? streamForm(request, beginning, receiver) : { body, uploads: [] };
}

/** Accepts only JSON and Slack's forms, because guessing the format of so much text would take too long. */
function decodeLargeBody(bytes: Buffer, contentType: string): Body {
  const text = decode(bytes, contentType);
  if (LOOKS_LIKE_JSON.test(text) && /[}\]]\s*$/.test(text)) {
    checkJsonSize(text);
    return { kind: 'text', text };
  }

  if (!/^(?:payload|text)=/.test(text)) throw tooLarge();
  const form = formFields(text, contentType);
  checkFormSize(form, ['payload']);
  return { kind: 'form', form };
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

  const form = new StreamedForm(receiver);
  const { failed, fail } = form;

  // The unread rest may have text fields, which are kept in memory. So the request reserves the most that
  // they can take. If the memory runs out and the request is evicted, the form fails.
  const waiting = waitingBodyOf(request);
  waiting.beginStreaming();
  waiting.evicted.catch(fail);
  if (!request.raw.readableEnded) waiting.add(MAX_BODY_BYTES);

  parser
    .on('field', (name, value, _isNameCut, isValueCut) => form.addField(name, value, isValueCut))
    .on('file', (_field, stream, name) => form.addFile(name, stream))
    .on('filesLimit', () =>
      fail(new HookError('invalid', `Nothing was posted: send ${MAX_FILES} files at most.`)),
    )
    .on('fieldsLimit', () => fail(badForm()));

  // The last file is still being stored when the parsing ends.
  const parsed = parseForm(parser, form.chunks(request, beginning), failed).catch(() => fail(badForm()));
  await Promise.race([failed, parsed]);
  await Promise.race([failed, form.stored]);
  return { body: { kind: 'form', form: form.fields }, uploads: form.uploads };
}

/** Collects the fields of a form while it is parsed, and stores its files. */
class StreamedForm {
  readonly fields: Form[number][] = [];
  readonly uploads: Upload[] = [];
  /** Resolves when the files that have begun so far are stored. */
  stored: Promise<unknown> = Promise.resolve();
  /** Rejects with the first error that `fail` gets, and never resolves. */
  readonly failed: Promise<never>;
  readonly fail: (error: unknown) => void;

  readonly #receiver: FileReceiver;
  #textBytes = 0;
  /**
   * How many more bytes of the body may be read. It starts at twice the limit for text, which leaves space
   * for the form's delimiters and headers. Each file that begins adds the limit for one file.
   */
  #bytesLeft = 2 * MAX_BODY_BYTES;

  constructor(receiver: FileReceiver) {
    this.#receiver = receiver;

    const { promise, reject } = Promise.withResolvers<never>();
    this.failed = promise;
    this.failed.catch(() => undefined);
    this.fail = reject;
  }

  addField(name: string, value: string, isValueCut: boolean): void {
    this.#textBytes += Buffer.byteLength(name + value);
    if (isValueCut || this.#textBytes > MAX_BODY_BYTES) this.fail(tooLarge());
    else this.fields.push([name, value]);
  }

  /** Stores a file, after those before it. */
  addFile(name: string, stream: Readable): void {
    this.#bytesLeft += this.#receiver.maxBytes;
    stream.on('error', () => this.fail(badForm()));

    // `bodyOf` can hold back the end of a file until the form is parsed. Here it must not, hence the resolved
    // promise, because the next file is read only after this one is stored.
    const body = bodyOf(stream, Promise.resolve(), this.failed);
    this.stored = this.stored.then(async () => this.uploads.push(await this.#receiver.store({ name, body })));
    this.stored.catch(this.fail);
  }

  /** Yields `beginning`, and then the rest of the request's body for as long as it is within the limit. */
  async *chunks(request: FastifyRequest, beginning: Buffer): AsyncGenerator<Buffer> {
    yield beginning;

    for await (const chunk of request.raw.readableEnded ? [] : chunksOf(request)) {
      this.#bytesLeft -= chunk.length;
      if (this.#bytesLeft < 0) break;
      yield chunk;
    }
    if (this.#bytesLeft < 0) this.fail(tooLarge());
  }
}

/** Validates the arguments of a request. The error names a field, and never shows a value. */
export function validated<Value>(schema: z.ZodType<Value>, input: unknown): Value {
  const parsed = schema.safeParse(input);
  if (parsed.success) return parsed.data;

  const [issue] = parsed.error.issues;
  throw new HookError('invalid', `Nothing was done. ${issue?.path.join('.') || 'Body'}: ${issue?.message}.`);
}
