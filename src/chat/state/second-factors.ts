/* An account's second factor, and the shared setting `secondFactor`, which says who must have one. */

import type { AccountIndex } from '../ids.ts';
import { account, text, whole, type ValueOf } from '../schema/field.ts';
import { initially, record } from '../schema/record.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import type { Person } from './people.ts';
import { SHARED } from './settings-and-hooks.ts';

/** Only the rules read this record. No view may return it, because its seed yields all codes. */
export type SecondFactor = ValueOf<typeof SecondFactor>;
export const SecondFactor = record(
  'secondFactor',
  { item: 42, fact: 50, bytes: 200 },
  {
    account,
    /** The secret that the authenticator app has too, in base32. */
    seed: text,
    /** The time step of the last accepted code. Only the codes of later steps are valid. */
    lastStep: whole,
    /** The number of wrong codes since then. */
    failures: initially(0, whole),
    /** No code is checked before this cluster time. */
    blockedUntilMs: initially(0, whole),
  },
);

export const SECOND_FACTOR = 'secondFactor';
export const FACTOR_POLICIES = ['optional', 'administrators', 'all'] as const;
export type FactorPolicy = (typeof FACTOR_POLICIES)[number];

/** Parses the stored setting. */
export const factorPolicyIn = (json: string | undefined): FactorPolicy =>
  FACTOR_POLICIES.find((it) => json === `"${it}"`) ?? 'optional';

export const factorPolicyOf = ({ settings, rules }: ChatState): FactorPolicy =>
  rules < VERSION_WITH.secondFactors
    ? 'optional'
    : factorPolicyIn(settings.get(SHARED + SECOND_FACTOR)?.value);

export const requiresFactor = (policy: FactorPolicy, { isAdministrator }: Person): boolean =>
  policy === 'all' || (policy === 'administrators' && isAdministrator);

export const isFactorRequired = (state: ChatState, index: AccountIndex): boolean =>
  requiresFactor(factorPolicyOf(state), state.people.personOf(index));

export function setSecondFactor(state: ChatState, { factor }: { factor: SecondFactor }): void {
  if (!state.secondFactors.has(factor.account)) state.pendingChanges.listChanged(factor.account);
  state.secondFactors.set(factor);

  const person = state.people.personOf(factor.account);
  if (person.hasLostFactor) state.people.persons.set({ ...person, hasLostFactor: false });
}

export function dropSecondFactor(state: ChatState, { account: index }: { account: AccountIndex }): void {
  state.secondFactors.delete(index);
  state.pendingChanges.listChanged(index);
}
