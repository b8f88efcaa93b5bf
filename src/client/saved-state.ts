/*
 * The format of the client's saved state, with its validation, and the generator of the random client ID in
 * it.
 */

/**
 * The state that lets a restarted client resume without sending or showing anything twice. `clientId` is a
 * secret, and lines may hold passwords.
 */
export interface SavedState {
  readonly version: 1;
  readonly clientId: string;
  /** The number for the next command. The cluster uses these numbers to detect a resent command. */
  readonly nextNumber: number;
  /** Commands that have a number and no final reply yet, lowest first. The cluster may have run them. */
  readonly unanswered: readonly { readonly number: number; readonly line: string }[];
  /** Commands that were never sent. */
  readonly waiting: readonly string[];
  /** The IDs of messages that the user has seen, and that the cluster may still deliver again. */
  readonly shown: readonly number[];
  /** The last known ID of the account that the client is logged in as. */
  readonly login: string | null;
  /** Set if the client connected as a device, which receives all conversations of its account. */
  readonly device?: true;
}

const KEYS = ['version', 'clientId', 'nextNumber', 'unanswered', 'waiting', 'shown', 'login'];
const CLIENT_ID = /^[A-Za-z0-9_-]{22,64}$/;

/** Reads what `formatSavedState` wrote; undefined if it is anything else. */
export function parseSavedState(text: string): SavedState | undefined {
  let json: unknown;
  try {
    json = JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }

  return isSavedState(json) && hasAscendingNumbers(json) ? json : undefined;
}

function hasAscendingNumbers({ unanswered, nextNumber }: SavedState): boolean {
  let previous = 0;
  for (const { number } of unanswered) {
    if (number <= previous) return false;
    previous = number;
  }
  return nextNumber > previous;
}

export function formatSavedState(state: SavedState): string {
  return `${JSON.stringify(state)}\n`;
}

function isSavedState(value: unknown): value is SavedState {
  const isDevice = hasExactKeys([...KEYS, 'device'], value) && value['device'] === true;
  if (!isDevice && !hasExactKeys(KEYS, value)) return false;

  const { version, clientId, nextNumber, unanswered, waiting, shown, login } = value;
  return (
    version === 1 &&
    typeof clientId === 'string' &&
    CLIENT_ID.test(clientId) &&
    isPositiveInteger(nextNumber) &&
    isListOf(isUnanswered, unanswered) &&
    isListOf(isLine, waiting) &&
    isListOf(isPositiveInteger, shown) &&
    (login === null || typeof login === 'string')
  );
}

const isUnanswered = (value: unknown): boolean =>
  hasExactKeys(['number', 'line'], value) && isPositiveInteger(value['number']) && isLine(value['line']);

const isLine = (value: unknown): boolean => typeof value === 'string' && value !== '';

const isPositiveInteger = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) > 0;

const isListOf = (isItem: (value: unknown) => boolean, value: unknown): boolean =>
  Array.isArray(value) && value.every(isItem);

/** Whether a value is an object with exactly these keys. */
function hasExactKeys(keys: readonly string[], value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    typeof value === 'object' &&
    value !== null &&
    Object.keys(value).length === keys.length &&
    keys.every((key) => Object.hasOwn(value, key))
  );
}

const SECRET_BYTES = 24;

/** 32 random characters of `A-Z a-z 0-9 _ -`, for a client ID or the address of a webhook. */
export const newSecretCode = (): string =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(SECRET_BYTES))))
    .replaceAll('+', '-')
    .replaceAll('/', '_');
