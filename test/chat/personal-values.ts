/*
 * Traces personal values through a chat, to show that it forgets them. Each value gets a marker.
 *
 * A value has a "home", such as a field of an existing account, or the text of a stored message. A command
 * must empty the homes that it ends. Once a value has no home, its marker must be in neither the snapshot nor
 * the administrators' lists. To trace a new value, add it to `isPersonal`, `homesIn` and `endedBy`.
 *
 * Markers are written in random case, and found in any. An email address also returns in other fields: an
 * account's, an invitation's recipients, and its note. So it can have several homes.
 */

import { withoutYielding } from '../../src/base/work.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import type { AccountIndex } from '../../src/chat/ids.ts';
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import { snapshotPieces } from '../../src/chat/snapshot/encode-snapshot.ts';
import { ChatState } from '../../src/chat/state/chat-state.ts';
import { accountWithId, findAccount } from '../../src/chat/state/people.ts';
import { ADMINISTRATION_LISTS, administrationList } from '../../src/chat/views/administration.ts';
import { expectEqual } from '../support/expect-equal.ts';
import { kindOf } from './all-commands.ts';
import type { Chat } from './harness.ts';
import { isSuccess } from './inspected-chat.ts';
import type { Dice } from './privacy/dice.ts';
import { applyStep, type Step } from './random-log.ts';
import { drainSnapshot } from './snapshot/snapshot-helpers.ts';

const markersIn = (text: string): readonly string[] => text.toLowerCase().match(/marker\d+x/g) ?? [];

/** Whether a field holds email addresses, separated by commas. */
const hasAddresses = (part: Readonly<Record<string, unknown>>, field: string, value: string): boolean =>
  (field === 'mail' || (part['kind'] === 'invite' && field === 'to')) && value.includes('@');

/** Whether a field of a command, or of one of its parts, holds another personal value. */
function isPersonal(part: Readonly<Record<string, unknown>>, field: string, value: string): boolean {
  switch (field) {
    case 'text':
    case 'checksum':
    case 'passwordHash':
    case 'auth':
    case 'userGroup':
    case 'secret':
    case 'password':
      return true;
    case 'words':
      return value !== '';
    case 'displayName':
      return part['kind'] !== 'found';
    case 'name':
      // Only a file has a checksum. An account's name stays in its messages.
      return 'checksum' in part;
    case 'key':
      return part['kind'] === 'app' || part['kind'] === 'add-bot' || part['kind'] === 'make-pass';
    case 'note':
      return part['kind'] === 'ban';
    default:
      return false;
  }
}

interface Home {
  readonly marker: string;
  readonly what: string;
  /** The account that the value belongs to; 0: none. */
  readonly account: number;
  /** Tells it from other values of its kind, such as the ID of a message. */
  readonly id: string | number;
}

const labelOf = ({ marker, what, account, id }: Home): string => `${marker} in ${what} ${id} of ${account}`;

function homesIn(state: ChatState): readonly Home[] {
  const homes: Home[] = [];
  const add = (what: string, value: string | null | undefined, account: number, id: Home['id'] = '') => {
    for (const marker of markersIn(value ?? '')) homes.push({ marker, what, account, id });
  };

  for (const { index, passwordHash } of state.accounts.values()) {
    const person = state.people.personOf(index);
    add('password', passwordHash, index);
    add('name', person.displayName, index);
    add('status', person.status, index);
    add('away', person.away, index);
    add('hours', person.quietHours, index);
    add('address', person.mail, index);
    add('ban reason', person.ban, index);
    add('login code', person.loginCode?.key, index);

    const picture = state.pictures.get(index)?.file;
    add('picture', picture?.checksum, index, picture?.id);
    for (const { key, name } of state.appsOf.of(index)) add('app password', key, index, name.toLowerCase());
    for (const { text, number } of state.laterOf.of(index)) add('later', text, index, number);
    for (const { text, number } of state.alarmNoticesOf.of(index)) add('alarm notice', text, index, number);
    for (const { name } of state.userGroupsByAccount.of(index)) add('user group', name, index);
    for (const { auth, address } of state.subscriptionsOf.of(index))
      add('subscription', auth, index, address);
  }

  for (const { index } of state.conversations.table.values())
    for (const id of state.conversations.lines.of(index).after(0, Infinity)) {
      const { text, sender } = state.messages.line(id)!;
      add('text', text, sender, id);
      add('file', JSON.stringify(state.messageMetadata.get(id)?.file), sender, id);
    }

  // Exempt: an expired invitation, or a used-up one with `recipients`, stays until the next `trim`.
  for (const { mail, recipients, note, uses, inviter, number } of state.people.invitations.values())
    if (uses > 0 || mail === undefined) add('invitee', [mail, recipients, note].join(), inviter, number);
  for (const { what, note, number, isUserGroup } of state.people.auditLog.values())
    if (what === 'invite' || isUserGroup === true) add('audit note', note, 0, number);
  for (const name of ['login.secret', 'mail.password']) add(name, state.settings.get(name)?.value, 0);

  return homes;
}

type Selection = (home: Home) => boolean;

const NOTHING: Selection = () => false;
const OF_LOGINS = ['login code', 'app password', 'subscription'];
const isInMessage: Selection = ({ what }) => what === 'text' || what === 'file';
const ofAccount =
  (account: number | undefined, ...kinds: readonly string[]): Selection =>
  (it) =>
    it.account === account && kinds.includes(it.what);

/** Recipients keep the messages of a deleted account. The audit log forgets its address. */
function ofDeleted(account: AccountIndex | undefined, { people }: ChatState): Selection {
  const [address] = account === undefined ? [] : markersIn(people.personOf(account).mail);
  return (it) =>
    it.what === 'audit note' ? it.marker === address : it.account === account && !isInMessage(it);
}

function staleInvitees({ people, atMs }: ChatState): Selection {
  const stale = people.invitations.ascending().filter(({ uses, untilMs }) => uses === 0 || untilMs < atMs);
  return (it) => it.what === 'invitee' && stale.some(({ number }) => number === it.id);
}

/** The values that a command ends if it succeeds. `state` is the one before it. */
function endedBy(body: CommandBody, caller: number | undefined, state: ChatState): Selection {
  switch (body.kind) {
    case 'profile':
      return ofAccount(caller, body.part);
    case 'picture':
      return (it) => ofAccount(caller, 'picture')(it) && it.id !== body.file?.id;
    case 'mail':
      return ofAccount(caller, 'address');
    case 'set-mail':
      return ofAccount(body.account, 'address');
    case 'make-pass':
      return ofAccount(caller, 'login code');
    case 'change-password':
      return ofAccount(caller, 'password', ...OF_LOGINS);
    case 'sign-out':
      return ofAccount(caller, ...(body.whom === 'others' ? OF_LOGINS : []));
    case 'renew-password':
      return ofAccount(body.account, 'password', ...OF_LOGINS);
    case 'app':
    case 'unapp':
      return (it) => it.account === caller && it.id === body.name.toLowerCase();
    case 'later-change':
    case 'later-drop':
      return (it) => ofAccount(caller, 'later')(it) && it.id === body.number;
    case 'unpush':
      return (it) => it.account === caller && it.id === body.address;
    case 'push':
    case 'end-push':
      return (it) => it.id === body.address;
    case 'edit':
    case 'edit-post':
      return (it) => it.what === 'text' && it.id === body.message;
    case 'erase':
      return (it) => isInMessage(it) && it.id === body.message;
    case 'unsay':
      if (state.accounts.get(body.account) === undefined) return NOTHING;
      return (it) =>
        isInMessage(it) && it.account === body.account && body.messages.some((id) => id === it.id);
    case 'delete-before': {
      const old = body.messages.filter((id) => (state.messages.get(id)?.wallTimeMs ?? 0) < body.beforeMs);
      return (it) => isInMessage(it) && old.some((id) => id === it.id);
    }
    case 'trim':
      return staleInvitees(state);
    case 'delete':
      return ofDeleted(accountWithId(state, body.id)?.index, state);
    case 'operate':
      return endedByOperator(body.command, state);
    case 'administer':
      return endedByOperator(body.action as OperatorCommand, state);
    default:
      return NOTHING;
  }
}

function endedByOperator(command: OperatorCommand, state: ChatState): Selection {
  const account = 'name' in command ? findAccount(state, command.name)?.index : undefined;

  switch (command.kind) {
    case 'delete':
      return ofDeleted(account, state);
    case 'log-out':
      return ofAccount(account, ...OF_LOGINS);
    case 'add-bot':
      return ofAccount(account, 'password', 'address', 'invitee', ...OF_LOGINS);
    case 'reset':
      return ofAccount(
        account,
        'password',
        ...OF_LOGINS,
        ...(command.revokesAll ? ['address', 'invitee'] : []),
      );
    case 'ban':
      return ofAccount(account, 'invitee', 'user group', ...OF_LOGINS);
    case 'purge':
      return command.sinceMs === 0 ? ofAccount(account, 'user group') : NOTHING;
    case 'unban':
      return ofAccount(account, 'ban reason');
    case 'address':
      return ofAccount(account, 'address');
    case 'remove-picture':
      return ofAccount(account, 'picture');
    case 'revoke':
      return (it) => it.what === 'invitee' && it.id === command.invitation;
    default:
      return NOTHING;
  }
}

const NO_CLIENTS = new ChatState().freeze().clients;

function snapshotText(state: ChatState): string {
  // Exempt: a client's record keeps the replies to its requests until the client has confirmed them.
  const pieces = drainSnapshot(snapshotPieces({ ...state.freeze(), clients: NO_CLIENTS }));
  let text = Buffer.concat(pieces).toString('latin1');

  // Exempt: while an account exists, the audit log keeps its bans' reasons, and addresses from operators.
  for (const { what, subject, note } of state.people.auditLog.values())
    if ((what === 'ban' || what === 'address') && findAccount(state, subject) !== undefined)
      text = text.replace(note, '');
  return text;
}

/** The lines of the administrators' lists; none if the chat has no administrator. */
function administratorsLines(state: ChatState): readonly string[] {
  const [administrator] = state.people.administrators.of(0);
  if (administrator === undefined) return [];

  const lines = ADMINISTRATION_LISTS.flatMap((list) =>
    withoutYielding(administrationList(state, administrator.account, { list, room: '' })),
  );
  // Exempt: the audit log shows the reasons for bans.
  return lines.filter((line) => !line.includes(';action=ban;'));
}

/** Applies steps with marked values, and searches for the values that must be gone. */
export class PersonalValues {
  readonly #chat: Chat;
  readonly #state: ChatState;
  readonly #dice: Dice;
  readonly #reached: Set<string>;
  /** The field and the command of each marker, for the message of a failure. */
  readonly #origins = new Map<string, string>();
  readonly #addresses: string[] = [];
  #homes: readonly Home[] = [];

  /** `reached` gets a situation such as `status by profile` for each value that a command has ended. */
  constructor(chat: Chat, state: ChatState, dice: Dice, reached: Set<string>) {
    this.#chat = chat;
    this.#state = state;
    this.#dice = dice;
    this.#reached = reached;
  }

  apply(step: Step): void {
    if (step.kind !== 'command') return void applyStep(this.#chat, step);

    // Without a number, no command is a retry, which would report a success and do nothing.
    const body = this.#marked(step.body);
    const isEnded = endedBy(body, this.#chat.view(step.connection)?.account?.index, this.#state);
    const result = this.#chat.do(step.connection, body);

    const before = this.#homes;
    this.#homes = homesIn(this.#state);
    const kept = new Set(this.#homes.map(labelOf));

    // Exempt: a command may store the same address again.
    const sent = markersIn(JSON.stringify(body));
    const ended = before.filter((it) => isSuccess(result) && isEnded(it) && !sent.includes(it.marker));
    expectEqual(
      ended.map(labelOf).filter((it) => kept.has(it)),
      [],
      `kept after ${JSON.stringify(body)}`,
    );

    // Search at once, because a later command may remove what this one has left behind.
    const gone = before.filter((it) => !kept.has(labelOf(it)));
    if (gone.length > 0)
      this.#expectOnly(new Set(this.#homes.map(({ marker }) => marker)), JSON.stringify(body));
    for (const { what } of gone) this.#reached.add(`${what} by ${kindOf(body)}`);
  }

  #marked(body: CommandBody): CommandBody {
    const mark = (part: Record<string, unknown>): void => {
      for (const [field, value] of Object.entries(part)) {
        if (typeof value === 'object' && value !== null) mark(value as Record<string, unknown>);
        if (typeof value !== 'string') continue;

        const origin = `the ${field} of ${kindOf(body)}`;
        if (hasAddresses(part, field, value))
          part[field] = value.replaceAll(/[^,]+/g, () => this.#address(origin));
        else if (isPersonal(part, field, value))
          part[field] = this.#inRandomCase(this.#marker(origin)) + value;
      }

      // An operator's note is often the address of the person who is invited.
      if (part['kind'] === 'invite' && 'note' in part && this.#dice.oneIn(2))
        part['note'] = this.#address('the note of an invitation');
    };

    const copy = structuredClone(body);
    mark(copy);
    return copy;
  }

  #marker(origin: string): string {
    const marker = `marker${this.#origins.size}x`;
    this.#origins.set(marker, `${marker}, first ${origin}`);
    return marker;
  }

  /** Returns a new address, or half the time that of an account or a recent one. */
  #address(origin: string): string {
    const ofAccounts = this.#homes.filter(({ what }) => what === 'address').map(({ marker }) => marker);
    const known = this.#dice.among([...ofAccounts, ...this.#addresses.slice(-2)]);
    const marker = known !== undefined && this.#dice.oneIn(2) ? known : this.#marker(origin);

    this.#addresses.push(marker);
    return this.#inRandomCase(`${marker}@example.com`);
  }

  #inRandomCase(text: string): string {
    return this.#dice.pick(text, text.toUpperCase(), text.replace('m', 'M'));
  }

  #expectOnly(allowed: ReadonlySet<string>, command: string): void {
    const stored = markersIn(snapshotText(this.#state));
    const listed = markersIn(administratorsLines(this.#state).join('\n'));
    if (stored.length > 0) this.#reached.add('a marker in the snapshot');
    if (listed.length > 0) this.#reached.add("a marker in the administrators' lists");

    const leftOver = (markers: readonly string[]) =>
      markers.filter((it) => !allowed.has(it)).map((it) => this.#origins.get(it));
    expectEqual(leftOver(stored), [], `stored after ${command}`);
    expectEqual(leftOver(listed), [], `shown to administrators after ${command}`);
  }
}
