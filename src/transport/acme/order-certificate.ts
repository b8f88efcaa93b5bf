/* Orders one certificate by ACME (RFC 8555), with the HTTP challenge, which `redirect-server.ts` answers. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Authorization, Client, Order } from 'acme-client';
import { newPrivateKey } from './account-key.ts';
import type { Authority } from './acme-library.ts';
import { OrderError, Problem, validationError } from './order-failure.ts';

const FIRST_POLL_MS = 250;
const LONGEST_POLL_MS = 4_000;
/** A longer name fits only among the certificate's alternative names. */
const MAX_COMMON_NAME_LENGTH = 64;

export interface AcmeOrder extends Authority {
  readonly name: string;
  readonly accountKey: string;
  /** Called once the authority has agreed to issue the certificate. */
  readonly onIssued: () => Promise<void>;
}

/**
 * Accepts the authority's terms, and resolves with the chain and its new key in one text, unchecked.
 * `failureFrom` explains a rejection.
 */
export async function orderCertificate(request: AcmeOrder): Promise<string> {
  const { name, directory, accountKey, signal } = request;
  const { withAuthority } = await import('./acme-library.ts');

  return withAuthority(request, async (acme) => {
    const client = new acme.Client({ directoryUrl: directory, accountKey });
    await signIn(client);

    const order = await client.createOrder({ identifiers: [{ type: 'dns', value: name }] });
    await proveControl(client, order, signal);
    await awaitOrder(client, order, 'ready', signal);

    const key = newPrivateKey();
    const subject = { altNames: [name], ...(name.length <= MAX_COMMON_NAME_LENGTH && { commonName: name }) };
    const [, signingRequest] = await acme.crypto.createCsr(subject, key);
    await client.finalizeOrder(order, signingRequest);
    await request.onIssued();

    const chain = await client.getCertificate(await awaitOrder(client, order, 'valid', signal));
    return `${key}${chain}`;
  });
}

/** Looks the account up first. Creating it again sends an empty update, which the server Pebble refuses. */
async function signIn(client: Client): Promise<void> {
  try {
    await client.createAccount({ onlyReturnExisting: true });
  } catch (error) {
    if (!(error instanceof OrderError) || error.details.type !== 'accountDoesNotExist') throw error;
    await client.createAccount({ termsOfServiceAgreed: true });
  }
}

async function proveControl(client: Client, order: Order, signal: AbortSignal): Promise<void> {
  const fetchAuthorization = async (): Promise<Authorization> => {
    // The order has one name, and so one authorization.
    const authorizations = order.authorizations.slice(0, 1);
    const [authorization] = await client.getAuthorizations({ ...order, authorizations });
    if (authorization === undefined)
      throw new OrderError('the authority sent an order without an authorization');
    return authorization;
  };
  const httpChallenge = ({ challenges }: Authorization) => challenges.find(({ type }) => type === 'http-01');

  // No challenge is needed if the authority has validated this name recently.
  const first = await fetchAuthorization();
  if (first.status === 'valid') return;

  const challenge = httpChallenge(first);
  if (challenge === undefined) throw new OrderError('the authority offers no HTTP challenge for this name');
  if (challenge.status === 'pending') await client.completeChallenge(challenge);

  const last = await poll(fetchAuthorization, ['pending', 'processing'], signal);
  if (last.status !== 'valid') throw validationError(httpChallenge(last)?.error);
}

async function awaitOrder(
  client: Client,
  order: Order,
  status: Order['status'],
  signal: AbortSignal,
): Promise<Order> {
  const unfinished = ['pending', 'ready', 'processing'].filter((it) => it !== status);
  const last = await poll(() => client.getOrder(order), unfinished, signal);
  if (last.status === status) return last;

  const { detail } = Problem.parse(last.error);
  throw new OrderError(`the authority refused the order (${detail || `it is ${last.status}`})`);
}

/** The library's own polling cannot be aborted, and drops the type of an error. */
async function poll<Item extends { readonly status: string }>(
  fetchItem: () => Promise<Item>,
  unfinished: readonly string[],
  signal: AbortSignal,
): Promise<Item> {
  for (let pauseMs = FIRST_POLL_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_POLL_MS)) {
    const item = await fetchItem();
    if (!unfinished.includes(item.status)) return item;

    await sleep(pauseMs, undefined, { signal }).catch(() => {
      throw new OrderError('the authority did not finish the order in time');
    });
  }
}
