import { plantedByUs, type Mutant } from '../mutant.ts';

/** Planted bugs in the commands that nodes submit for imports, email and expired single sign-on logins. */
export const integrationBugs: readonly Mutant[] = [
  {
    name: 'people-brought-twice',
    origin: plantedByUs,
    breaks:
      'An import does not skip users that it has already imported, so a retry after a lost response duplicates them.',
    file: 'src/chat/commands/imports/import-people.ts',
    find: '      if (importedOrigins.has(origin)) continue;\n',
    replace: '',
  },
  {
    name: 'late-lines-come-twice',
    origin: plantedByUs,
    breaks:
      'A batch of late lines is not checked against earlier ones, so a retry after a lost response duplicates them.',
    file: 'src/chat/commands/imports/import-batch.ts',
    find: 'if (lastOriginalMs !== after || lines.length === 0) return',
    replace: 'if (lines.length === 0) return',
    heldBy: 'test/import-export/newer-export.ci.test.ts',
  },
  {
    name: 'revocation-keeps-the-owner',
    origin: plantedByUs,
    breaks: 'The owner of an imported room stays in it, although a newer export no longer lists them.',
    file: 'src/chat/commands/imports/revoke-imported.ts',
    find: '  if (stays(room.owner)) return room.owner;\n',
    replace: '  if (room.owner > 0) return room.owner;\n',
  },
  {
    name: 'unfinished-import-stays',
    origin: plantedByUs,
    breaks: 'Undoing a partial import does not delete a room without members, so the empty room stays.',
    file: 'src/chat/state/changes/imported.ts',
    find: 'endConversation(state, index);',
    replace: '',
  },
  {
    name: 'webhook-outlives-its-import',
    origin: plantedByUs,
    breaks: 'Undoing an import deletes a room but not the bots of its webhooks, which stay in the user list.',
    file: 'src/chat/commands/imports/undo-import.ts',
    find: '      changes.push(...hooksOfRoom(state, index).map(removalOf));\n',
    replace: '',
  },
  {
    name: 'rests-up-to-the-first-absent',
    origin: plantedByUs,
    breaks:
      'Expiring single sign-on logins stops at the first user with nothing to log out, so later users stay logged in.',
    file: 'src/chat/commands/logins/sso-login.ts',
    find: '      if (logouts.length === 0) continue;\n',
    replace: '      if (logouts.length === 0) break;\n',
  },
  {
    name: 'address-taken-from-its-owner',
    origin: plantedByUs,
    breaks:
      'Two accounts can confirm the same email address, so password reset links can be for the wrong account.',
    file: 'src/chat/commands/notifications/mail.ts',
    find: "    if (otherOwners.length > 0) return refuse('mail-taken', mail);\n",
    replace: '',
  },
  {
    name: 'reminded-once-and-never-again',
    origin: plantedByUs,
    breaks:
      'A reminder email is recorded although the user has come online, so they get none for messages missed later.',
    file: 'src/chat/commands/notifications/mail.ts',
    find: 'isOnline || ',
    replace: '',
  },
  {
    name: 'no-more-mail-ignored',
    origin: plantedByUs,
    breaks:
      'Unsubscribing is ignored if the user is online or was just reminded, so reminder emails keep coming.',
    file: 'src/chat/commands/notifications/mail.ts',
    find: 'if (!isUnsubscribing && (isOnline || isAlreadyRecorded))',
    replace: 'if (isOnline || isAlreadyRecorded)',
  },
];
