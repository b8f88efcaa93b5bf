/** One URL for each kind of secret that must stay out of a proxy's logs. Its value is `secret`. */
export const SECRET_PATHS = [
  `/files/${'0'.repeat(32)}/a.txt?signature=secret`,
  '/files?ticket=secret',
  '/hooks/secret',
  '//hooks/secret',
  '/api/auth.test?token=secret',
  '/mail/confirm?ticket=secret',
  '/mail/end?ticket=secret',
  '/login/done?code=secret',
];
