/* Reads the arguments of Slack's methods, and reads and writes Slack's forms of IDs. */

import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import { isObject, type Fields } from '../../../chat/text/webhook-fields.ts';
import { isForm } from '../../http/file-routes.ts';
import {
  checkFormSize,
  checkJsonSize,
  readFormFields,
  readLargeBody,
  readSmallBody,
} from '../webhook-bodies.ts';
import { HookError } from '../webhook-errors.ts';
import { decode, formFields } from '../webhook-forms.ts';
import { LIST_FIELDS, withApiKeys } from '../webhook-keys.ts';
import type { Thread } from '../webhook-poster.ts';
import { bearerToken } from '../webhook-senders.ts';
import { parseRepairingEscapes } from '../repair-json-escapes.ts';

/** The token in the header or the query, which is checked before the body is read. Empty if there is none. */
export function tokenInHead(request: FastifyRequest): string {
  const { token } = Object(request.query) as Fields;
  return bearerToken(request) || (typeof token === 'string' ? token : '');
}

/** Reads the arguments in the query and the body, with their names in lower case. */
export async function readArguments(request: FastifyRequest): Promise<Fields> {
  const { fields, json = '' } = await argumentsInBody(request);
  return withLongTsAsText(withApiKeys({ ...Object(request.query), ...fields }), json);
}

/** Reads a body that is JSON or a form. `json` is the text of the former. */
async function argumentsInBody(request: FastifyRequest): Promise<{ fields: Fields; json?: string }> {
  if (isForm(request)) return { fields: Object.fromEntries(await readFormFields(request)) };

  const type = request.headers['content-type'] ?? '';

  // Only a request whose token has been checked already may use the memory for a large body.
  const bytes = tokenInHead(request) === '' ? await readSmallBody(request) : await readLargeBody(request);

  const text = decode(bytes, type).trimStart();
  if (!text.startsWith('{')) {
    const form = formFields(text, type);
    checkFormSize(form, LIST_FIELDS);
    return { fields: Object.fromEntries(form) };
  }

  checkJsonSize(text);
  const json = parseRepairingEscapes(text);
  if (!isObject(json)) throw new HookError('invalid', 'Nothing was done: the body is not valid JSON.');
  return { fields: json, json: text };
}

export const TEXT = z
  .union([z.string(), z.number()], { error: 'must be a string' })
  .nullish()
  .transform((value) => String(value ?? ''));

/** In a form, a list is a JSON text. */
function fromJson(value: unknown): unknown {
  if (typeof value !== 'string') return value;
  if (value === '') return null;
  return parseRepairingEscapes(value) ?? value;
}

export const LIST = z
  .preprocess(fromJson, z.custom<unknown[]>(Array.isArray, 'must be a list').nullish())
  .optional();

/** Whether a flag is on, in any of the ways in which clients write that. */
export const isOn = (flag: unknown): boolean => [true, 1, 'true', 'True', '1'].includes(flag as string);

/** An ID in Slack's form: a letter for the kind (team, user, bot or channel), and a number. */
export const slackId = (prefix: string, index: number): string =>
  `${prefix}${String(index).padStart(10, '0')}`;

/** The `ts` of a post is its time in seconds, a period, and its ID, as in `1700000000.000042`. */
const TS = /^(\d{1,12})\.(\d{6,16})$/;

export const tsOf = ({ id, wallTimeMs }: { readonly id: number; readonly wallTimeMs: number }): string =>
  `${Math.floor(wallTimeMs / 1_000)}.${String(id).padStart(6, '0')}`;

/** Matches a `ts` or `thread_ts` that is a JSON number whose ID has more than six digits. */
const LONG_TS_NUMBER = /["']((?:thread_)?ts)["']\s{0,64}:\s{0,64}(\d{1,12}\.[1-9]\d{6,15})(?![\de])/gi;
/** The maximum number of `LONG_TS_NUMBER` matches that are read from one body, which bounds the work. */
const MAX_LONG_TS_NUMBERS = 256;

/**
 * Replaces a numeric `ts` or `thread_ts` by its spelling in the JSON text, if its ID is long. A script writes
 * such a number with `"ts": $TS`, and parsing it leaves only six exact digits behind the period.
 */
export function withLongTsAsText(fields: Fields, json: string): Fields {
  let result = fields;
  for (const name of ['ts', 'thread_ts']) {
    if (typeof fields[name] !== 'number') continue;

    // An attachment can have a `ts` too. If that parses to the same number, the post's own is unknown.
    const [spelling, ...others] = new Set(
      longTsNumbersIn(json)
        .filter(([, key = '', text]) => key.toLowerCase() === name && Number(text) === fields[name])
        .map(([, , text]) => text),
    );
    if (spelling !== undefined && others.length === 0) result = { ...result, [name]: spelling };
  }
  return result;
}

function longTsNumbersIn(json: string): readonly RegExpExecArray[] {
  const found: RegExpExecArray[] = [];
  for (const match of json.matchAll(LONG_TS_NUMBER)) if (found.push(match) === MAX_LONG_TS_NUMBERS) break;
  return found;
}

/** Reads a `ts`. Returns undefined if it is missing or malformed. */
export function postOfTs(ts: unknown): { readonly id: number; readonly seconds: number } | undefined {
  // As a JSON number, a `ts` has lost its trailing zeros.
  const text = typeof ts === 'number' ? ts.toFixed(6) : ts;
  const match = typeof text === 'string' ? TS.exec(text) : null;
  return match === null ? undefined : { id: Number(match[2]), seconds: Number(match[1]) };
}

/** Reads the message to reply to from `thread_ts`. Returns undefined if that is missing or malformed. */
export function threadOfTs({ thread_ts: ts, reply_broadcast: broadcast }: Fields): Thread | undefined {
  const parent = postOfTs(ts);
  return parent && { ...parent, isBroadcast: isOn(broadcast) };
}
