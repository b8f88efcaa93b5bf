import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';

/** Commands that can change what is checked here. */
const CHECKED =
  /^(files?|post|answer|picture|activity-read|mute|follow|invitation|administer|register|delete|operate)$/;

/**
 * Checks the records of accounts that the reference model leaves to the machine: pictures, marks in
 * Activity, and users' invitations.
 */
export class AccountRecordChecks {
  /** How often each feature was used successfully. */
  readonly counts: Record<string, number> = {};
  readonly #machine: ChatMachine;
  readonly #readMarks = new Map<number, number>();

  constructor(machine: ChatMachine) {
    this.#machine = machine;
  }

  /** Call this after the machine has applied a command. */
  after(body: CommandBody, result: ChatResult): void {
    const isDone =
      ['done', 'sent', 'noted'].includes(result.kind) || (result.kind === 'ordered' && result.count > 0);
    const isRepeat = result.kind === 'done' && result.action === 'repeated';
    const feature = isRepeat ? 'post-repeat' : isDone ? featureOf(body) : null;

    if (feature !== null) this.counts[feature] = (this.counts[feature] ?? 0) + 1;
    if (CHECKED.test(body.kind)) this.#check();
  }

  #check(): void {
    const [people, files] = [this.#machine.people(), this.#machine.files()];

    const everybody = Array.from(this.#machine.exportViews().people(), ({ account }) => people.at(account)!);
    for (const { account, name, activityMarks } of everybody) {
      const [before, now] = [this.#readMarks.get(account) ?? 0, activityMarks?.readUpTo ?? 0];
      if (now < before)
        throw new BrokenInvariant('Activity Stays Read', `the mark of ${name} fell from ${before} to ${now}`);
      this.#readMarks.set(account, now);

      if (activityMarks?.followed?.some(({ message }) => activityMarks.muted.includes(message)) === true)
        throw new BrokenInvariant('Followed Or Muted', `${name} follows a muted thread`);
    }
    const stored = [...files.all()];
    if (new Set(stored.map(({ id }) => id)).size < stored.length)
      throw new BrokenInvariant('A File Has One Owner', 'a file belongs to two messages or pictures');
    const pictures = everybody.filter(({ picture }) => picture !== undefined).length;
    if (stored.filter(({ id }) => files.sentMs(id) === 0).length !== pictures)
      throw new BrokenInvariant('Nothing Outlives Its Account', 'a picture belongs to no account');
    const orphan = people.invitations.find(({ inviter }) => inviter !== 0 && people.at(inviter) === null);
    if (orphan !== undefined)
      throw new BrokenInvariant(
        'Nothing Outlives Its Account',
        `invitation ${orphan.number} is of a deleted account`,
      );

    const invited = people.invitations.flatMap(({ mail }) => mail?.toLowerCase() ?? []);
    if (new Set(invited).size < invited.length)
      throw new BrokenInvariant(
        'An Address Has One Invitation',
        `there are invitations for ${invited.join()}`,
      );
  }
}

/** The counted feature that a command uses, or null. */
function featureOf(body: CommandBody): string | null {
  if (body.kind === 'administer') return `admin-${body.action.kind}`;
  if (body.kind === 'edit-post') return body.kind;
  if (body.kind === 'post' && body.moreTexts !== undefined) return 'post-parts';
  if (body.kind === 'post' && body.parts !== undefined) return 'post-files';
  if (body.kind === 'post' && body.thread !== undefined) return 'post-thread';
  if (body.kind === 'operate')
    return /^(settings|remove-picture)$/.test(body.command.kind) ? body.command.kind : null;
  if (body.kind === 'profile') return /^(until|hours)$/.test(body.part) ? body.part : null;
  if (body.kind === 'room') return body.setting === 'display' ? 'display' : null;
  if (body.kind === 'found') return body.displayName === undefined ? null : 'found-as';
  return /^(comment|files|activity-read|mute|picture|invitation|depart|revoke-imported|add|follow)$/.test(
    body.kind,
  )
    ? body.kind
    : null;
}
