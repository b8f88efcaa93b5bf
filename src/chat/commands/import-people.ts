import { defineInternalCommand } from '../rules/command.ts';
import { displayNameFor } from '../rules/logins.ts';
import { accountOrNone, list, text, whole } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import { accountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { Person, idOfName, isTaken, nameKey } from '../state/people.ts';
import { MAX_DATE_MS } from '../text/search-terms.ts';
import { operatorResult } from '../state/result.ts';
import { auditChange } from '../rules/audit.ts';

const importedUser = group('importedUser', {
  /** The source chat, and the user's ID there. */
  origin: text,
  /** The user's existing account, or 0 to create one. */
  account: accountOrNone,
  name: text,
  displayName: text,
  /** The email address, or empty if unknown. */
  mail: text,
  /** The hash of a one-time password, which the user replaces at the first login. */
  passwordHash: text,
  /** How long the one-time password is valid. */
  forMs: whole,
});

/**
 * Imports users from another chat. Skips users who were imported before, and users whose name has been taken
 * meanwhile. Writes one audit entry for the batch. The result counts the imported users. The stored kind is
 * `bring-people`.
 */
export const importPeople = defineInternalCommand('bring-people', {
  code: 82,
  /** `operator` names the operator, and `from` the export, for the audit log. */
  fields: { operator: text, from: text, people: list(importedUser) },
  sender: 'node',
  sinceVersion: 5,
  decide(state, _node, { operator, from: exportName, people: users }) {
    const { accounts, people, limits } = state;
    const importedOrigins = new Set(Array.from(people.persons.values(), ({ origin }) => origin));
    const newNameKeys = new Set<string>();
    const changes: Change[] = [];
    let count = 0;
    let created = 0;
    for (const { origin, account, name, displayName, mail, passwordHash, forMs: validForMs } of users) {
      if (importedOrigins.has(origin)) continue;
      importedOrigins.add(origin);
      const mailFields = mail === '' ? {} : { mail, isMailFromOperator: true };
      const existing = accounts.get(accountIndex(account));
      if (existing !== undefined) {
        const person = people.personOf(existing.index);
        const newMailFields = person.mail === '' ? mailFields : {};
        changes.push({ kind: 'setPerson', person: { ...person, ...newMailFields, origin } });
        count += 1;
        continue;
      }
      // A name must not equal another account's name or ID, including those created by this batch.
      const nameKeys = [nameKey(name), nameKey(idOfName(name))];
      const canCreate = account === 0 && !isTaken(state, name) && !nameKeys.some((it) => newNameKeys.has(it));
      if (!canCreate || accounts.size + created >= limits.accounts) continue;
      for (const it of nameKeys) newNameKeys.add(it);
      const index = accountIndex(state.nextAccount + created);
      const person = {
        ...Person.create({ account: index }),
        ...mailFields,
        createdMs: wallTimeNow(state),
        oneTimePasswordUntilMs: Math.min(state.atMs + validForMs, MAX_DATE_MS),
        displayName: displayNameFor(state, displayName),
        origin,
      };
      changes.push({ kind: 'createAccount', name, passwordHash }, { kind: 'setPerson', person });
      created += 1;
      count += 1;
    }
    const subject = `${count} ${count === 1 ? 'person' : 'people'}`;
    const audit = auditChange(state, { by: operator, what: 'add', subject, note: `from ${exportName}` });
    return {
      result: operatorResult(subject, count),
      changes: count === 0 ? [] : [...changes, audit],
    };
  },
});
