/**
 * Names the action of an audit entry, for the chat page and the command line. The log stores some different
 * actions under one name, so they are told apart by the entry's other fields.
 */
export function auditActionOf(stored: string, subject: string, isByAdministrator: boolean): string {
  // An administrator cannot reset a password. They can only send the user a link by email.
  if (stored === 'reset' && isByAdministrator) return 'password-link';

  // These three usually name an account or an invitation's number, neither of which has a space or a `#`. An
  // import's subject is a count, such as `3 people`, or a room.
  const isAboutImport = ['add', 'delete', 'revoke'].includes(stored) && /[ #]/.test(subject);
  return isAboutImport ? `${stored}-imported` : stored;
}
