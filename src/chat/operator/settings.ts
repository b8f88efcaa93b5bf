import { changeNothing } from '../rules/command.ts';
import { list, optional, text } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import type { Change } from '../state/changes/change.ts';
import {
  MAX_SHARED,
  MAX_SHARED_CHARACTERS,
  MOVED_FROM,
  SHARED,
  sharedSettings,
} from '../state/settings-and-hooks.ts';
import { defineOperatorCommand } from './operator-command.ts';
import { operatorResult } from '../state/result.ts';
import { VERSION_WITH } from '../version-table.ts';
import { endLoginsWithoutFactor } from '../rules/end-logins.ts';
import type { ChatState } from '../state/chat-state.ts';
import { LIFETIME_START, LOGIN_DAYS, loginDaysIn, loginDaysOf } from '../state/login-lifetime.ts';
import { SECOND_FACTOR, factorPolicyIn, factorPolicyOf } from '../state/second-factors.ts';

/** The longest note for the audit log, in characters. */
const MAX_NOTE_LENGTH = 500;

/**
 * The change that stores a shared setting, or deletes it if `value` is null. The state keeps shared settings
 * among its other settings, under names with the prefix `SHARED`.
 */
export const sharedSettingChange = ({
  name,
  value,
}: {
  readonly name: string;
  readonly value: string | null;
}): Change =>
  value === null
    ? { kind: 'dropSetting', name: SHARED + name }
    : { kind: 'setSetting', setting: { name: SHARED + name, value } };

/**
 * Stores settings that all nodes share, and deletes those without a value. The rules read a few, such as
 * `teamName`. `transport/http/admin/settings-routes.ts` validates them.
 */
export const settings = defineOperatorCommand('settings', {
  sinceVersion: VERSION_WITH.sharedSettings,
  fields: { values: list(group('sharedSetting', { name: text, value: optional(text) })) },
  decide(state, { values }) {
    const updated = new Map(sharedSettings(state));
    const isInitialCopy = values.some(({ name }) => name === MOVED_FROM);
    // The initial values are copied from one node's configuration file, along with the marker `MOVED_FROM`. A
    // late or repeated copy must not overwrite what an operator has changed since.
    if (isInitialCopy && updated.has(MOVED_FROM)) return changeNothing(operatorResult('', 0));

    for (const { name, value } of values)
      if (value === null) updated.delete(name);
      else updated.set(name, value);

    const isTooLong = values.some(({ name, value }) => (name + (value ?? '')).length > MAX_SHARED_CHARACTERS);
    if (isTooLong || Math.max(values.length, updated.size) > MAX_SHARED)
      return changeNothing({ kind: 'unreadable' });

    const note = values.map(({ name, value }) => `${name}=${value ?? ''}`).join(' ');
    return {
      subject: 'cluster',
      count: values.length,
      note: Array.from(note).slice(0, MAX_NOTE_LENGTH).join(''),
      changes: [...values.map(sharedSettingChange), ...effectsOnLogins(state, updated)],
    };
  },

  // This command has its own route and command line, so the fields below are mostly placeholders.
  method: 'POST',
  path: '/settings',
  usage: '',
  help: '',
  toFields: () => ({ values: [] }),
  formatReply: () => '',
});

/** The changes to existing logins that these new shared settings cause. */
function effectsOnLogins(state: ChatState, updated: ReadonlyMap<string, string>): readonly Change[] {
  if (state.rules < VERSION_WITH.secondFactors) return [];
  const changes: Change[] = [];

  if (loginDaysOf(state) === 0 && loginDaysIn(updated.get(LOGIN_DAYS)) > 0)
    changes.push({ kind: 'setSetting', setting: { name: LIFETIME_START, value: `${state.atMs}` } });

  // This takes no batches, because a login that was left could create an app password in between.
  const policy = factorPolicyIn(updated.get(SECOND_FACTOR));
  if (policy === 'optional' || policy === factorPolicyOf(state)) return changes;
  for (const { index } of [...state.accounts.values()].sort((a, b) => a.index - b.index))
    changes.push(...endLoginsWithoutFactor(state, policy, state.people.personOf(index)));
  return changes;
}
