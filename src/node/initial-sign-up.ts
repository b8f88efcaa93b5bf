/*
 * Makes a new cluster require invitations, if its configuration says so. The rules begin with open sign-up,
 * so the leader changes that with ordinary operator commands. Until a node has applied them, it refuses
 * sign-ups by itself.
 *
 * The audit log shows which steps are done. It is part of every snapshot and backup, so any leader can
 * continue, and neither a restart nor a restore repeats a step.
 */

import { DAY_MS } from '../base/units.ts';
import type { ChatMachine } from '../chat/chat-machine.ts';
import type { OperatorCommand } from '../chat/operator/index.ts';
import { FIRST_INVITATION } from '../chat/state/first-invitation.ts';
import { REGISTRATIONS, type AuditEntry } from '../chat/state/people.ts';
import type { PeopleViews } from '../chat/views/people-views.ts';
import type { ClusterConfig } from '../config/cluster-config.ts';
import type { NodeCommands } from '../transport/pipe/submissions.ts';

/** The name of these commands' sender in the audit log. */
const OPERATOR = 'first start';
const RETRY_MS = 200;
const STILL_OPEN =
  'anyone can sign up, because signUp and CONCLAVE_SIGN_UP apply only to new clusters. ' +
  'To require invitations: npx --no conclave users registration invited ("open" hides this warning)';

export interface InitialSignUpParts {
  readonly config: Pick<ClusterConfig, 'signUp' | 'firstInvitationHash'>;
  readonly machine: Pick<ChatMachine, 'people'>;
  readonly operate: NodeCommands['operate'];
  readonly isLeader: () => boolean;
  /** Whether this node saw the cluster's bootstrap, and has not yet seen the end of its creation. */
  readonly isBeingCreated: () => boolean;
  /** Resolves with true once this node has applied all that is committed, or with false after a timeout. */
  readonly catchUp: () => Promise<boolean>;
}

export class InitialSignUp {
  readonly #parts: InitialSignUpParts;
  /** Infinity while a step is in progress. */
  #nextStepAtMs = 0;
  /** The number of audit entries when there was last nothing to do. */
  #checkedEntryCount: number | null = null;

  constructor(parts: InitialSignUpParts) {
    this.#parts = parts;
  }

  /** Whether invitations are required, although this node's state does not say so yet. */
  get isPending(): boolean {
    const { config, machine } = this.#parts;
    if (config.signUp !== 'invited') return false;

    const people = machine.people();
    if (people.registration !== 'open' || !wasNeverDone(people, isRegistrationStep)) return false;

    // The first user may have used the invitation between the two steps.
    return this.#isChatNew() || people.auditLog.some(isInvitationStep);
  }

  get isDone(): boolean {
    return !this.isPending && this.#invitationToCreate() === null;
  }

  /** Warns if the setting has no effect, because the chat is older, or was restored from an open one. */
  get warnings(): readonly string[] {
    const { config, machine } = this.#parts;
    const people = machine.people();
    if (config.signUp !== 'invited' || people.registration !== 'open' || this.isPending) return [];
    return people.auditLog.some(isRegistrationStep) ? [] : [STILL_OPEN];
  }

  /** Call this whenever the node is active. */
  poll(nowMs: number): void {
    const { config, machine, isLeader, catchUp, operate } = this.#parts;
    if (config.signUp !== 'invited' || nowMs < this.#nextStepAtMs || !isLeader()) return;

    const entryCount = machine.people().auditEntryCount;
    if (entryCount === this.#checkedEntryCount) return;
    if (this.#nextCommand() === null) {
      this.#checkedEntryCount = entryCount;
      return;
    }

    // A new leader may not have applied its predecessor's steps, so decide again once it has.
    this.#nextStepAtMs = Infinity;
    const onStepEnded = (hasSucceeded: boolean): void => {
      this.#nextStepAtMs = hasSucceeded ? nowMs : nowMs + RETRY_MS;
    };
    void catchUp().then((isCurrent) => {
      const command = isCurrent && isLeader() ? this.#nextCommand() : null;
      if (command === null) onStepEnded(false);
      else operate(OPERATOR, command, (_outcome, result) => onStepEnded(result?.kind === 'ordered'));
    });
  }

  #nextCommand(): OperatorCommand | null {
    // The invitation goes first, so that its link works once the cluster reports the new mode.
    const invitation = this.#invitationToCreate();
    if (invitation !== null) return invitation;
    if (this.isPending) return { kind: 'registration', registration: 'invited' };

    // A deposed leader passes its unconfirmed command on to its successor, so a step can arrive late.
    const people = this.#parts.machine.people();
    return revokeDuplicate(people) ?? restoreOperatorsChoice(people);
  }

  #invitationToCreate(): OperatorCommand | null {
    const { signUp, firstInvitationHash: key } = this.#parts.config;
    if (signUp !== 'invited' || key === undefined || !this.#isChatNew()) return null;
    if (!wasNeverDone(this.#parts.machine.people(), isInvitationStep)) return null;

    const { days, note } = FIRST_INVITATION;
    return { kind: 'invite', key, uses: 1, forMs: days * DAY_MS, note };
  }

  /** Accounts show that a chat is in use, unless an operator has added them during its creation. */
  #isChatNew(): boolean {
    const { machine, isBeingCreated } = this.#parts;
    return machine.people().lastAccountIndex === 0 || isBeingCreated();
  }
}

const isInvitationStep = ({ by, what }: AuditEntry): boolean => by === OPERATOR && what === 'invite';
/** An operator's own choice also settles this step. */
const isRegistrationStep = ({ what }: AuditEntry): boolean => what === 'registration';

/** An audit log that has dropped entries may have dropped the step too. */
const wasNeverDone = (
  { auditLog, auditEntryCount }: PeopleViews,
  isStep: (entry: AuditEntry) => boolean,
): boolean => auditLog.length === auditEntryCount && !auditLog.some(isStep);

function revokeDuplicate({ auditLog, invitations }: PeopleViews): OperatorCommand | null {
  const repeats = auditLog.filter(isInvitationStep).slice(1);
  const duplicate = invitations.find(({ number }) => repeats.some(({ subject }) => subject === `${number}`));
  return duplicate === undefined ? null : { kind: 'revoke', invitation: duplicate.number };
}

function restoreOperatorsChoice({ auditLog, registration }: PeopleViews): OperatorCommand | null {
  const entry = auditLog.findLast(({ by, what }) => what === 'registration' && by !== OPERATOR);
  const chosen = REGISTRATIONS.find((it) => it === entry?.subject) ?? registration;
  return chosen === registration ? null : { kind: 'registration', registration: chosen };
}
