/**
 * Separates the actions that the audit log stores under one name, for the chat page and the command line. An
 * import's subject is a count or a room.
 */
export function auditActionOf(stored: string, subject: string, isByAdministrator: boolean): string {
  if (stored === 'reset' && isByAdministrator) return 'password-link';

  const isAboutImport = ['add', 'delete', 'revoke'].includes(stored) && /[ #]/.test(subject);
  return isAboutImport ? `${stored}-imported` : stored;
}
