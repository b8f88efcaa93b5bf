import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { isOnline } from './reference-reading.ts';
import type { ReferenceState } from './reference-state.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
/** A check to run once the command's result is known. */
type ResultCheck = (result: ChatResult) => void;

const NO_CHECK: ResultCheck = () => undefined;

/**
 * Checks the guarantees of imports and email on the fault-free state machine. The reference model takes most
 * of these results from that machine, so comparing the two would not find mistakes.
 */
export class ImportAndEmailChecks {
  /** How often each case occurred in the run. */
  readonly counts = {
    peopleBrought: 0,
    importsEnded: 0,
    revoked: 0,
    lateLines: 0,
    loggedOutByRest: 0,
    addresses: 0,
    letters: 0,
  };
  readonly #machine: ChatMachine;
  /**
   * Accounts that were emailed about missed messages and have not been online since, with the ordinal of that
   * record.
   */
  readonly #mailed = new Map<number, number>();
  /** Accounts that unsubscribed from these emails, with the ordinal of that command. */
  readonly #unsubscribed = new Map<number, number>();
  #state: ReferenceState | null = null;

  constructor(machine: ChatMachine) {
    this.#machine = machine;
  }

  /** Call this before the machine applies a node's command. `ordinal` is its position in the log. */
  before(body: CommandBody, ordinal: number): ResultCheck {
    switch (body.kind) {
      case 'bring-people':
        return (result) => {
          if (result.kind === 'ordered') this.counts.peopleBrought += result.count;
          this.#assertNoDuplicateAccounts(body);
        };
      case 'bring':
        return body.isLate === true ? this.#checkLateLinesOnce(body) : NO_CHECK;
      case 'revoke-imported':
        return this.#checkOnlyRemovesAccess(body);
      case 'unbring':
        return this.#checkKeepsLocalMessages();
      case 'rest':
        return (result) => {
          if (result.kind === 'ordered') this.counts.loggedOutByRest += result.count;
        };
      case 'set-mail':
        return this.#checkAddressIsUnique(body);
      case 'mailed':
        return this.#checkEmailRecord(body, ordinal);
      case 'operate':
        return ({ kind }) => {
          if (body.command.kind !== 'address' || kind !== 'ordered') return;
          this.#hasNewAddress(this.#machine.people().byName(body.command.name)?.account ?? 0);
        };
      default:
        return NO_CHECK;
    }
  }

  /** Call this after each command. An account that is online may be emailed again later. */
  afterCommand(state: ReferenceState): void {
    this.#state = state;
    for (const account of this.#mailed.keys()) if (isOnline(state, account)) this.#mailed.delete(account);
  }

  /** Checks an email about missed messages. `applied`: how much of the log the sending node has applied. */
  reminded(account: number, applied: number): void {
    this.counts.letters += 1;
    const isKnown = (at: number | undefined): boolean => at !== undefined && at <= applied;
    if (isKnown(this.#unsubscribed.get(account)))
      throw new BrokenInvariant('No More Mail', `account ${account} has ended it, and is mailed again`);
    if (isKnown(this.#mailed.get(account)))
      throw new BrokenInvariant('One Letter Until They Are There', `account ${account} gets another one`);
  }

  #assertNoDuplicateAccounts({ people }: Of<'bring-people'>): void {
    const names = Array.from(this.#machine.exportViews().people(), ({ displayName }) => displayName);
    const twice = people.find(
      ({ displayName }) => displayName !== '' && names.filter((it) => it === displayName).length > 1,
    );
    if (twice !== undefined)
      throw new BrokenInvariant('Nobody Is Brought Twice', `${twice.displayName} has two accounts`);
  }

  #checkLateLinesOnce({ origin }: Of<'bring'>): ResultCheck {
    const whole = this.#machine.exportViews();
    const late = (): readonly string[] =>
      [...whole.rooms(), ...whole.pairs()]
        .filter((it) => it.origin === origin)
        .flatMap(({ index }) => Array.from(whole.textsIn(index), ({ text }) => text))
        .filter((text) => text.startsWith('late '));
    const before = late().length;
    return () => {
      const after = late();
      this.counts.lateLines += Math.max(0, after.length - before);
      if (new Set(after).size < after.length)
        throw new BrokenInvariant('An Import Comes Once', `${origin} has the lines ${after.join(', ')}`);
    };
  }

  #checkOnlyRemovesAccess({ origin, members }: Of<'revoke-imported'>): ResultCheck {
    const accessNow = () =>
      this.#machine
        .exportViews()
        .facts()
        .rooms.find((it) => it.origin === origin && !it.isComing)?.access;
    const before = accessNow();
    return (result) => {
      if (before === undefined || result.kind !== 'ordered') return;
      this.counts.revoked += result.count;
      const after = accessNow();
      if (after?.members.includes(after.owner) !== true)
        throw new BrokenInvariant('What People Wrote Stays', `${origin} has lost its owner`);

      // Listed members go, unless they were invited to the private room in this chat. The last member stays.
      const invitedHere = new Set(before.entry === 'open' ? [] : before.invitedBy?.map(([it]) => it));
      const isListed = (it: number): boolean =>
        members.some(({ account }) => account === it) &&
        this.#machine.exportViews().accountName(accountIndex(it)) !== undefined;
      const staying = before.members.filter((it) => !isListed(it) || invitedHere.has(it));
      const expected = new Set([...staying, ...(after.members.length === 1 ? [after.owner] : [])]);
      if (after.members.length !== expected.size || after.members.some((it) => !expected.has(it)))
        throw new BrokenInvariant(
          'A Newer Export Removes Who Lost Access',
          `${origin} has the members ${after.members.join()}, not ${[...expected].join()}`,
        );
    };
  }

  #checkKeepsLocalMessages(): ResultCheck {
    const before = this.#written();
    return (result) => {
      if (result.kind === 'ordered') this.counts.importsEnded += result.count;
      const after = new Set(this.#written());
      const gone = before.find((text) => !after.has(text));
      if (gone !== undefined)
        throw new BrokenInvariant('What People Wrote Stays', `"${gone}" went with an import`);
    };
  }

  /** The readable texts written in this chat, as opposed to imported. They have the form `m123`. */
  #written(): readonly string[] {
    const whole = this.#machine.exportViews();
    const isThere = ({ account }: { readonly account: number }): boolean =>
      whole.accountName(accountIndex(account)) !== undefined;
    return [
      ...whole.rooms().filter(({ members }) => members > 0),
      ...whole.pairs().filter(({ first, second }) => isThere(first) || isThere(second)),
    ]
      .flatMap(({ index }) => Array.from(whole.textsIn(index), ({ text }) => text))
      .filter((text) => /^m\d+$/.test(text));
  }

  #checkAddressIsUnique({ account, mail }: Of<'set-mail'>): ResultCheck {
    const owner = this.#machine.people().withMail(mail) ?? null;
    return ({ kind }) => {
      if (kind !== 'ordered') return;
      this.counts.addresses += 1;
      this.#hasNewAddress(account);
      if (owner !== null && owner.account !== account)
        throw new BrokenInvariant('An Address Is Of One', `${mail} of ${owner.name} passes to ${account}`);
      const now = this.#machine.people().withMail(mail)?.account;
      if (now !== account)
        throw new BrokenInvariant('A Confirmed Address Counts', `${mail} of ${account} is that of ${now}`);
    };
  }

  #hasNewAddress(account: number): void {
    this.#mailed.delete(account);
    this.#unsubscribed.delete(account);
  }

  /** `mailed` records an email about missed messages. With `upTo: 0`, it unsubscribes the account instead. */
  #checkEmailRecord({ account, upTo }: Of<'mailed'>, ordinal: number): ResultCheck {
    const hasMail = (this.#machine.people().at(account)?.mail ?? '') !== '';
    const isThere = this.#state !== null && isOnline(this.#state, account);
    return ({ kind }) => {
      if (upTo === 0 && hasMail && kind !== 'unreadable') {
        if (this.#machine.people().at(account)?.isUnsubscribed !== true)
          throw new BrokenInvariant('Unsubscribing Takes Effect', `account ${account} is still subscribed`);
        this.#unsubscribed.set(account, ordinal);
      }
      if (upTo === 0 || kind !== 'ordered') return;
      if (isThere)
        throw new BrokenInvariant(
          'Who Was There Hears Of What They Miss Later',
          `account ${account} was online when it was noted that it was mailed`,
        );
      this.#mailed.set(account, ordinal);
    };
  }
}
