/* Why an order has failed, in the terms of an operator: DNS, port 80, or the authority. */

import { z } from 'zod';
import type { OrderFailureCause } from '../../status/site-certificate-status.ts';

export interface OrderFailure {
  readonly cause: OrderFailureCause;
  /** One line, without a full stop. */
  readonly why: string;
  /** How long the authority has asked to wait. */
  readonly retryAfterMs?: number;
}

export class OrderError extends Error {
  override readonly name = 'OrderError';
  readonly code = 'ORDER_FAILED';
  /** `type` is that of the authority's `Problem`, if it has refused a request. */
  readonly details: Partial<Omit<OrderFailure, 'why'>> & { readonly type?: string };

  constructor(why: string, details: OrderError['details'] = {}) {
    super(why);
    this.details = details;
  }
}

const MAX_WHY_LENGTH = 400;
/** The full stops and spaces that end a text. The lookbehind keeps the search linear. */
const FINAL_STOPS = /(?<![. ])[. ]+$/;

export function failureFrom(error: unknown): OrderFailure {
  // The authority's text ends up in terminals. Put it on one line, without control characters.
  const text = error instanceof Error ? error.message : String(error);
  const why = text
    .replaceAll(/[\p{C}\s]+/gu, ' ')
    .slice(0, MAX_WHY_LENGTH)
    .replace(FINAL_STOPS, '');

  const { cause = 'authority', retryAfterMs = 0 } = error instanceof OrderError ? error.details : {};
  return { cause, why, retryAfterMs };
}

/** A problem document (RFC 8555 §6.7), with the last part of its type. Anything else has empty fields. */
export const Problem = z
  .object({
    type: z.string().transform((type) => type.replace('urn:ietf:params:acme:error:', '')),
    detail: z.string().catch(''),
  })
  .catch({ type: '', detail: '' });

/** Explains why the authority could not validate the name, from the `error` of its challenge. */
export function validationError(error: unknown): OrderError {
  const { type, detail } = Problem.parse(error);

  // Some authorities report a failed lookup as a failed connection.
  if (type === 'dns' || type === 'caa' || /could not resolve|no such host/i.test(detail))
    return new OrderError(`the name's DNS records are missing or forbid the order (${detail})`, {
      cause: 'dns',
    });

  if (['connection', 'unauthorized', 'incorrectResponse', 'tls'].includes(type))
    return new OrderError(`the authority got no valid answer on port 80 (${detail})`, { cause: 'port-80' });
  return new OrderError(`the authority did not validate the name (${detail || 'it gave no reason'})`);
}
