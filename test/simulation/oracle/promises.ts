import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { accountIndex } from '../../../src/chat/ids.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import { isOnline } from './reference-reading.ts';
import type { ReferenceState } from './reference-state.ts';

type Of<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
/** What must hold when a command has come to this. */
type Then = (result: ChatResult) => void;

const NOTHING: Then = () => undefined;

/**
 * What people are promised of imports and mail, in their own words. It is looked at in the machine that applies the log with no faults around it: most of this the
 * second chat leaves to that machine, which does not notice its own mistakes.
 */
export class Promises {
  /** How often a run came to it. */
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
  /** Who was mailed what they missed, and has not been there since: where in the log that was noted. */
  readonly #mailed = new Map<number, number>();
  /** Who wants no such mail any more, and where they said so. */
  readonly #ended = new Map<number, number>();
  #state: ReferenceState | null = null;

  constructor(machine: ChatMachine) {
    this.#machine = machine;
  }

  /** To be called before the machine applies a command of a node. `ordinal`: its place in the log. */
  before(body: CommandBody, ordinal: number): Then {
    switch (body.kind) {
      case 'bring-people':
        return (result) => {
          if (result.kind === 'ordered') this.counts.peopleBrought += result.count;
          this.#nobodyTwice(body);
        };
      case 'bring':
        return body.isLate === true ? this.#lateOnce(body) : NOTHING;
      case 'revoke-imported':
        return this.#onlyTakesAway(body);
      case 'unbring':
        return this.#keepsWhatPeopleWrote();
      case 'rest':
        return (result) => {
          if (result.kind === 'ordered') this.counts.loggedOutByRest += result.count;
        };
      case 'set-mail':
        return this.#ownAddress(body);
      case 'mailed':
        return this.#oneLetter(body, ordinal);
      case 'operate':
        return ({ kind }) => {
          if (body.order.kind !== 'address' || kind !== 'ordered') return;
          this.#hasNewAddress(this.#machine.people()?.byName(body.order.name)?.account ?? 0);
        };
      default:
        return NOTHING;
    }
  }

  /** After each command: whoever is there may be mailed again later. */
  look(state: ReferenceState): void {
    this.#state = state;
    for (const account of this.#mailed.keys()) if (isOnline(state, account)) this.#mailed.delete(account);
  }

  /** A node mails somebody what they have missed. `applied`: how much of the log it knows. */
  reminded(account: number, applied: number): void {
    this.counts.letters += 1;
    const isKnown = (at: number | undefined): boolean => at !== undefined && at <= applied;
    if (isKnown(this.#ended.get(account)))
      throw new BrokenInvariant('No More Mail', `account ${account} has ended it, and is mailed again`);
    if (isKnown(this.#mailed.get(account)))
      throw new BrokenInvariant('One Letter Until They Are There', `account ${account} gets another one`);
  }

  #nobodyTwice({ people }: Of<'bring-people'>): void {
    const names = Array.from(this.#machine.whole().people(), ({ displayName }) => displayName);
    const twice = people.find(
      ({ displayName }) => displayName !== '' && names.filter((it) => it === displayName).length > 1,
    );
    if (twice !== undefined)
      throw new BrokenInvariant('Nobody Is Brought Twice', `${twice.displayName} has two accounts`);
  }

  #lateOnce({ origin }: Of<'bring'>): Then {
    const whole = this.#machine.whole();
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

  #onlyTakesAway({ origin, members }: Of<'revoke-imported'>): Then {
    const accessNow = () =>
      this.#machine
        .whole()
        .facts()
        .rooms.find((it) => it.origin === origin && !it.isComing)?.access;
    const before = accessNow();
    return (result) => {
      if (before === undefined || result.kind !== 'ordered') return;
      this.counts.revoked += result.count;
      const after = accessNow();
      if (after?.members.includes(after.owner) !== true)
        throw new BrokenInvariant('What People Wrote Stays', `${origin} has lost its owner`);
      const invitedHere = new Set(before.entry === 'open' ? [] : before.invitedBy?.map(([it]) => it));
      const isListed = (it: number): boolean =>
        members.some(({ account }) => account === it) &&
        this.#machine.whole().nameOf(accountIndex(it)) !== undefined;
      const staying = before.members.filter((it) => !isListed(it) || invitedHere.has(it));
      const expected = new Set([...staying, ...(after.members.length === 1 ? [after.owner] : [])]);
      if (after.members.length !== expected.size || after.members.some((it) => !expected.has(it)))
        throw new BrokenInvariant(
          'A Newer Export Removes Who Lost Access',
          `${origin} has the members ${after.members.join()}, not ${[...expected].join()}`,
        );
    };
  }

  #keepsWhatPeopleWrote(): Then {
    const before = this.#written();
    return (result) => {
      if (result.kind === 'ordered') this.counts.importsEnded += result.count;
      const after = new Set(this.#written());
      const gone = before.find((text) => !after.has(text));
      if (gone !== undefined)
        throw new BrokenInvariant('What People Wrote Stays', `"${gone}" went with an import`);
    };
  }

  /** What people can read and have written here: their texts are numbered, and those of an import are not. */
  #written(): readonly string[] {
    const whole = this.#machine.whole();
    const isThere = ({ account }: { readonly account: number }): boolean =>
      whole.nameOf(accountIndex(account)) !== undefined;
    return [
      ...whole.rooms().filter(({ members }) => members > 0),
      ...whole.pairs().filter(({ first, second }) => isThere(first) || isThere(second)),
    ]
      .flatMap(({ index }) => Array.from(whole.textsIn(index), ({ text }) => text))
      .filter((text) => /^m\d+$/.test(text));
  }

  #ownAddress({ account, mail }: Of<'set-mail'>): Then {
    const owner = this.#machine.people()?.withMail(mail) ?? null;
    return ({ kind }) => {
      if (kind !== 'ordered') return;
      this.counts.addresses += 1;
      this.#hasNewAddress(account);
      if (owner !== null && owner.account !== account)
        throw new BrokenInvariant('An Address Is Of One', `${mail} of ${owner.name} passes to ${account}`);
      const now = this.#machine.people()?.withMail(mail)?.account;
      if (now !== account)
        throw new BrokenInvariant('A Confirmed Address Counts', `${mail} of ${account} is that of ${now}`);
    };
  }

  #hasNewAddress(account: number): void {
    this.#mailed.delete(account);
    this.#ended.delete(account);
  }

  #oneLetter({ account, upTo }: Of<'mailed'>, ordinal: number): Then {
    const hasMail = (this.#machine.people()?.at(account)?.mail ?? '') !== '';
    const isThere = this.#state !== null && isOnline(this.#state, account);
    return ({ kind }) => {
      if (upTo === 0 && hasMail && kind !== 'unreadable') this.#ended.set(account, ordinal);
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
