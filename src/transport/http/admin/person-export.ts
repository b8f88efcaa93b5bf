/*
 * Formats a user's data for operators, as an account summary (`toApiUser`) and as the pages of a full export
 * (`exportPage`). Starting an export is recorded in the audit log, and `ExportPages` recognizes the requests
 * that merely continue one.
 */

import type { Pausing } from '../../../base/cold-store.ts';
import { BoundedCache } from '../../../base/caches.ts';
import { countEntries } from '../../../base/work.ts';
import { NO_MESSAGE } from '../../../chat/ids.ts';
import { idOfName } from '../../../chat/text/account-ids.ts';
import type { ListedSignIn } from '../../../chat/state/sign-in-list.ts';
import type { AccessViews } from '../../../chat/views/access-views.ts';
import type { OwnFile } from '../../../chat/views/contributions.ts';
import type { Line } from '../../../chat/views/conversation-types.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import { sortInSteps } from '../../../chat/views/in-steps.ts';
import type { PersonSummary, WebhookSummary } from '../../../chat/views/people-views.ts';
import { streamJsonList } from './json-stream.ts';

/**
 * The number of exports tracked. If more run at once, one may be recorded in the audit log more than once.
 */
const MAX_TRACKED = 100;
const ENTRY_BYTES = 400;

/**
 * Tracks how far each operator has read an export. Only the next page of the same export can be read without
 * a new audit entry.
 */
export class ExportPages {
  readonly #nextPageStart = new BoundedCache<string, number>(
    'exports',
    MAX_TRACKED * ENTRY_BYTES,
    () => ENTRY_BYTES,
  );

  /** Whether this page follows the one that this operator read last. */
  isNextPage(operator: string, name: string, after: number): boolean {
    return after > NO_MESSAGE && this.#nextPageStart.get(keyOf(operator, name)) === after;
  }

  /** Records that a page was sent. @param next where the next page begins; null after the last page. */
  recordPage(operator: string, name: string, next: number | null): void {
    const key = keyOf(operator, name);
    if (next === null) this.#nextPageStart.delete(key);
    else this.#nextPageStart.set(key, next);
  }
}

const keyOf = (operator: string, name: string): string => `${operator} ${name}`;

/**
 * A page ends with the batch that reaches one of these limits. The first two bound its size to a few
 * megabytes, and the third bounds the time until it is sent.
 */
const PAGE_LIMITS = { records: 10_000, characters: 1_000_000, ids: 25_000 };
/**
 * A page consists of batches, each of which is built in one turn. A batch lists its messages, then its
 * reactions, then its files, so this number also decides the order of an export's records.
 */
const RECEIVED_PER_BATCH = 200;
/** The rooms that are read before yielding to the event loop. */
const ROOMS_PER_TURN = 200;

export interface FileRecord extends OwnFile {
  readonly kind: 'file';
}

export interface ExportPage {
  readonly records: readonly object[];
  /** Where the next page begins; null on the last page. */
  readonly next: number | null;
  /** Missing if the account is gone. */
  readonly isComplete?: true;
}

/**
 * Builds one page of a user's export. The first page has the account, its blocks, rooms, browsers and
 * webhooks. Then follow the messages that a new device of the account could be sent, and all its own
 * messages, reactions and files. Each bare `yield` lets the event loop run.
 * @param after the `next` of the previous page; 0 for the first page.
 */
export function* exportPage(
  person: PersonSummary,
  conversations: ConversationViews,
  webhooks: readonly WebhookSummary[],
  after: number,
): Pausing<ExportPage> {
  const { account } = person;
  const records =
    after > NO_MESSAGE
      ? []
      : [...(yield* accountRecords(person, conversations)), ...browserAndWebhookRecords(person, webhooks)];
  yield;

  const { last } = conversations;
  const received = yield* conversations.linesAfter(account, after, {
    of: 'all',
    max: PAGE_LIMITS.records,
    characters: PAGE_LIMITS.characters,
    scanBudget: PAGE_LIMITS.ids,
  });

  let [upTo, receivedCount, characters] = [after, 0, 0];
  const hasSpace = (): boolean =>
    records.length < PAGE_LIMITS.records &&
    characters < PAGE_LIMITS.characters &&
    upTo - after < PAGE_LIMITS.ids;

  do {
    // A batch ends with its last received line, or earlier if the account's own part is full first.
    const candidates = received.lines.slice(receivedCount, receivedCount + RECEIVED_PER_BATCH);
    const fullAt = candidates[RECEIVED_PER_BATCH - 1]?.id;
    const own = yield* conversations.contributions(account, upTo, fullAt ?? received.upTo);
    yield;

    // The next page begins with a batch that this one would cut short, so that pages do not affect the order.
    const isCutShort = fullAt === undefined && own.upTo === received.upTo && own.upTo < last;
    if (isCutShort && upTo > after) break;

    const receivedLines = candidates.filter(({ id }) => id <= own.upTo);
    const lines = mergedLines(receivedLines, own.lines);
    records.push(
      ...lines.map(messageRecord),
      ...own.reactions.map((reaction) => ({ kind: 'reaction', ...reaction })),
      ...own.files.map((file): FileRecord => ({ kind: 'file', ...file })),
    );

    upTo = own.upTo;
    receivedCount += receivedLines.length;
    for (const { text } of lines) characters += text.length;
  } while (upTo < received.upTo && hasSpace());

  return { records, next: upTo < last ? upTo : null, isComplete: true };
}

/** Sorts a batch's lines by ID. An own message that the account can still read is in both lists. */
function mergedLines(received: readonly Line[], own: readonly Line[]): readonly Line[] {
  countEntries(received.length + own.length);
  const sorted = [...received, ...own].sort((a, b) => a.id - b.id);
  return sorted.filter(({ id }, at) => id !== sorted[at - 1]?.id);
}

/** The fields are listed, because a spread is much slower. Undefined ones are left out of the JSON. */
const messageRecord = (line: Line): object => ({
  kind: 'message',
  id: line.id,
  conversation: line.conversation,
  from: line.from,
  about: line.about,
  text: line.text,
  flags: line.flags,
  isAuthorGone: line.isAuthorGone,
  isEdited: line.isEdited,
  type: line.kind,
  at: new Date(line.wallTimeMs).toISOString(),
});

/**
 * Streams a page as JSON, because it has thousands of records. The first chunk lacks its closing brace, so
 * that `records` can follow.
 */
export async function* streamPage({ records, ...rest }: ExportPage): AsyncGenerator<string> {
  yield JSON.stringify(rest).slice(0, -1);
  yield* streamJsonList('records', records);
  yield '}';
}

/** Returns the records of the user's push subscriptions and webhooks. */
const browserAndWebhookRecords = (
  { browsers, newWebhooks }: PersonSummary,
  webhooks: readonly WebhookSummary[],
): readonly object[] => [
  ...browsers.map(({ address, renewedMs }) => ({
    kind: 'browser',
    address,
    renewed: new Date(renewedMs).toISOString(),
  })),
  ...webhooks.map(({ room, name, createdMs }) => ({
    kind: 'webhook',
    room,
    name,
    created: new Date(createdMs).toISOString(),
  })),
  ...(newWebhooks === undefined ? [] : [{ kind: 'new-webhooks', count: newWebhooks }]),
];

function* accountRecords(
  person: PersonSummary,
  conversations: ConversationViews,
): Pausing<readonly object[]> {
  const rooms: object[] = [];
  const names = yield* sortInSteps(conversations.roomNamesOf(person.account), (a, b) => (a < b ? -1 : 1));
  for (const [index, name] of names.entries()) {
    if (index % ROOMS_PER_TURN === 0) yield;
    const room = conversations.room(person.account, name);
    if (room?.role === 'owner' || room?.role === 'member') rooms.push({ kind: 'room', ...room });
  }
  for (const name of yield* conversations.leftRooms(person.account)) rooms.push({ kind: 'left-room', name });
  const userGroups = (yield* conversations.userGroups(person.account)).filter((it) => it.since !== undefined);
  yield;

  return [
    { kind: 'account', ...toApiUser(person), ...ownSettings(person) },
    ...conversations.signIns(person.account).map((it) => ({ kind: 'sign-in', ...toApiSignIn(it) })),
    { kind: 'blocked', names: yield* conversations.blocked(person.account) },
    ...userGroups.map(({ name, since }) => ({ kind: 'user-group', name, since })),
    ...rooms,
    ...conversations.sections(person.account).map((it) => ({ kind: 'section', ...it })),
    ...conversations.later(person.account).map(({ kind: type, ...it }) => ({ kind: 'later', type, ...it })),
  ];
}

/**
 * Returns the user's own settings. Only an export has them, because some are private. `activity` is the state
 * of the user's list of mentions and replies.
 */
function ownSettings({
  displayName,
  status,
  statusUntilMs,
  away,
  quietUntilMs,
  quietHours,
  activityMarks,
}: PersonSummary): object {
  const { readUpTo = NO_MESSAGE, opened = [], muted = [], threads, floor } = activityMarks ?? {};
  // What the account does not have is undefined, and so is left out of the JSON.
  const followed = activityMarks?.followed?.map(({ message }) => message);
  const times = { statusUntil: isoTimeOrNull(statusUntilMs), quietUntil: isoTimeOrNull(quietUntilMs) };
  const activity = { readUpTo, opened, muted, followed, threads, floor };
  return { displayName, status, away, quietHours, ...times, activity };
}

/** The state uses the time 0 for "never" or "not set". */
const isoTimeOrNull = (ms: number): string | null => (ms === 0 ? null : new Date(ms).toISOString());

/**
 * Converts a user to the format of the admin API. `companyLogin` is the last login by single sign-on, and
 * `kept` counts the undelivered messages in the user's mailbox.
 */
export const toApiUser = (person: PersonSummary) => ({
  name: person.name,
  id: idOfName(person.name),
  created: isoTimeOrNull(person.createdMs),
  lastLogin: isoTimeOrNull(person.loginMs),
  online: person.isOnline,
  logins: person.logins,
  // Only the kind of password, never the password or its hash. `to-choose` is a one-time password.
  password: person.isAppOnly ? 'app-only' : person.password,
  secondFactor: person.hasFactor,
  banned: person.ban,
  mail: person.mail === '' ? null : person.mail,
  companyLogin: isoTimeOrNull(person.ssoLoginWallMs),
  kept: person.kept,
  unreadByOthers: person.unreadByOthers,
  unreadBytes: person.unreadBytes,
  ...(person.isAdministrator && { role: 'administrator' }),
  ...(person.isGuest && { role: 'guest' }),
  ...(person.inviter !== undefined && { invitedBy: person.inviter }),
  ...(person.picture !== undefined && { picture: person.picture }),
});

/** Adds what `users show` has beyond `users list`. Wrong codes mean that somebody knows the password. */
export const toDetailedUser = (person: PersonSummary, access: AccessViews) => ({
  ...toApiUser(person),
  ...(person.hasFactor && { wrongCodes: access.wrongCodesOf(person.account) }),
  signIns: access.signInsOf(person.account).map(toApiSignIn),
});

const toApiSignIn = ({ by, atMs, label, logins, hasPush }: ListedSignIn) => ({
  by,
  at: isoTimeOrNull(atMs),
  label,
  logins,
  push: hasPush,
});
