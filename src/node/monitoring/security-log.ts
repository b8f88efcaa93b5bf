/* The lines that a node logs about logins, changes of accounts, and refused connections. */

import type { Logger } from 'pino';
import { idOfName } from '../../chat/text/account-ids.ts';
import { quoteInput } from '../../chat/text/visible-text.ts';
import type { AccountEvent } from '../../chat/views/chat-views.ts';
import type { Reporter } from '../../transport/pipe/reports.ts';

const SENTENCES: Readonly<Record<AccountEvent['kind'], (name: string) => string>> = {
  login: (name) => `${name} logged in`,
  'signed-out': (name) => `a client of ${name} was signed out`,
  'signed-out-everywhere': (name) => `the devices of ${name} were signed out`,
  'app-password-revoked': (name) => `an app password of ${name} was revoked`,
  'password-changed': (name) => `the password of ${name} was changed`,
  'password-removed': (name) => `the password of ${name} was removed`,
  'factor-added': (name) => `a second factor was added to ${name}`,
  'factor-removed': (name) => `the second factor of ${name} was removed`,
  'wrong-code': (name) => `a login as ${name} failed at its second factor`,
  'email-changed': (name) => `the email address of ${name} was changed`,
  'email-removed': (name) => `the email address of ${name} was removed`,
  'account-deleted': (name) => `the account ${name} was deleted`,
  'webhook-created': (name) => `${name} created a webhook's URL for a room`,
  'invitation-created': (name) => `${name} created an invitation`,
};

/**
 * Logs each report in one line. Tools that ban addresses can use the fields
 * `event` and `address`. The field `unwritten` counts the reports that were suppressed before this one.
 */
export const reportTo =
  (logger: Logger): Reporter =>
  (report, suppressedCount) => {
    const extraFields = suppressedCount === 0 ? {} : { unwritten: suppressedCount };

    switch (report.kind) {
      case 'login-failed': {
        const { kind: event, address, failures } = report;
        const account = report.account === null ? null : quoteInput(report.account);
        logger.warn(
          { event, address, account, failures, ...extraFields },
          `a login as ${account ?? 'an unknown account'} from ${address} failed`,
        );
        return;
      }
      case 'connection-refused': {
        const { kind: event, address, why } = report;
        logger.warn({ event, address, ...extraFields }, `a connection from ${address} was refused: ${why}`);
        return;
      }
      default: {
        const { kind: event, address, name, via, operator, isIrc, details } = report;
        // `account` is the ID, as for a failed login, so that one search finds both.
        const fields = { event, address: address ?? undefined, account: idOfName(name), via, operator };
        // A wrong code came with a right password or link, which may thus have leaked.
        logger[event === 'wrong-code' ? 'warn' : 'info'](
          { ...fields, ...details, ...(isIrc && { irc: true }), ...extraFields },
          SENTENCES[event](name),
        );
      }
    }
  };
