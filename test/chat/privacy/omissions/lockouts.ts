/* The ways in which an observer loses its access. */

import { VERSION_WITH } from '../../../../src/chat/version-table.ts';
import { ANONYMOUS, OBSERVER, OTHERS, OWNER, type Step } from '../run.ts';
import type { User } from './plan.ts';
import { HOLDER_BOT, HOLDER_WEBHOOK } from './probes.ts';
import type { Stage, Steps } from './stage.ts';

/** The app password with which some observers log in. */
export const APP = { name: 'phone', code: 'the-app-password-of-the-observer' };

interface Lockout {
  /** The observers whose access it ends. */
  readonly against: readonly (User['credential'] | 'code')[];
  /** The first version of the rules that has it. */
  readonly since: number;
  /** Set if the credential stays valid. The observer is then one who had only a client that was logged in. */
  readonly keepsCredential?: true;
  /** Set if the account's rightful user gets no emails either. */
  readonly stopsEmails?: true;
  readonly steps: (stage: Stage) => Iterable<Step>;
}

const ALL_USERS = ['no password', 'password', 'app password'] as const;
const WITH_PASSWORD = ['password', 'app password'] as const;
const name = OBSERVER;

/** The account's rightful user logs in on a device, and sends a line. */
function* asOwner(line: string): Steps {
  yield { kind: 'connect', by: OWNER, client: 'device' };
  yield { kind: 'line', by: OWNER, client: 'device', line };
  yield { kind: 'disconnect', by: OWNER };
}

/** The addresses of the rooms to which the holder's webhook posts. */
const servedRooms = (stage: Stage): readonly string[] =>
  stage.conversations.all
    .filter((it) => stage.isIn(HOLDER_BOT, it))
    .flatMap((it) => it.outline.names.slice(0, 1));

export const LOCKOUTS: Readonly<Record<string, Lockout>> = {
  'a ban by an operator': {
    against: ALL_USERS,
    since: VERSION_WITH.operatorCommands,
    stopsEmails: true,
    steps: (stage) => [stage.operate({ kind: 'ban', name, note: '' })],
  },
  'a deactivation by an administrator': {
    against: ALL_USERS,
    since: VERSION_WITH.administrators,
    stopsEmails: true,
    *steps(stage) {
      yield stage.operate({ kind: 'revoke-admin', name });
      yield stage.operate({ kind: 'grant-admin', name: OTHERS[0] });
      yield stage.command(OTHERS[0], { kind: 'administer', action: { kind: 'ban', name, note: '' } });
    },
  },
  'a ban that is lifted': {
    against: WITH_PASSWORD,
    since: VERSION_WITH.operatorCommands,
    keepsCredential: true,
    *steps(stage) {
      yield stage.operate({ kind: 'ban', name, note: '' });
      yield stage.operate({ kind: 'unban', name });
    },
  },
  'a logout by an operator': {
    against: WITH_PASSWORD,
    since: VERSION_WITH.operatorCommands,
    keepsCredential: true,
    steps: (stage) => [stage.operate({ kind: 'log-out', name })],
  },
  'a reset by an operator': {
    against: ALL_USERS,
    since: VERSION_WITH.operatorCommands,
    steps: (stage) => [stage.operate({ kind: 'reset', name, passwordHash: 'hash of once', forMs: 1e12 })],
  },
  'a conversion into a bot': {
    against: ALL_USERS,
    since: VERSION_WITH.botAccounts,
    stopsEmails: true,
    *steps(stage) {
      yield stage.operate({ kind: 'revoke-admin', name });
      yield stage.operate({ kind: 'add-bot', name, key: 'k9', converts: true });
    },
  },
  'a password change': {
    against: ALL_USERS,
    since: VERSION_WITH.passwordChanges,
    steps: () => asOwner('password|secret|another one'),
  },
  'a password link': {
    against: WITH_PASSWORD,
    since: VERSION_WITH.loginSettings,
    *steps(stage) {
      const { account, credentialVersion } = stage.twin.machine.credentialById(`${name}123`)!;
      const passwordHash = 'hash of another one';
      yield stage.command(ANONYMOUS, { kind: 'renew-password', account, credentialVersion, passwordHash });
    },
  },
  'a deletion, after which another user takes the name': {
    against: ALL_USERS,
    since: VERSION_WITH.operatorCommands,
    *steps(stage) {
      yield stage.operate({ kind: 'delete', name });
      yield stage.operate({ kind: 'registration', registration: 'open' });
      yield stage.command(ANONYMOUS, { kind: 'create', name, passwordHash: 'hash of another one' });
    },
  },
  'a revoked app password': {
    against: ['app password'],
    since: VERSION_WITH.loginSettings,
    steps: () => asOwner(`unapp|${APP.name}`),
  },
  'a replaced app password': {
    against: ['app password'],
    since: VERSION_WITH.loginSettings,
    steps: () => asOwner(`app|${APP.name}|another-code-for-the-same-app`),
  },

  'a ban of the bot': {
    against: ['code'],
    since: VERSION_WITH.webhooks,
    steps: (stage) => [stage.operate({ kind: 'ban', name: HOLDER_BOT, note: '' })],
  },
  'a new code': {
    against: ['code'],
    since: VERSION_WITH.webhooks,
    *steps(stage) {
      for (const room of servedRooms(stage))
        yield stage.operate({ kind: 'hook', room, name: HOLDER_WEBHOOK.name, key: 'k9' });
    },
  },
  'a deleted webhook, whose name another one takes': {
    against: ['code'],
    since: VERSION_WITH.webhooks,
    *steps(stage) {
      const rooms = servedRooms(stage);
      const webhook = { name: HOLDER_WEBHOOK.name, key: 'k9' };
      for (const room of rooms) yield stage.operate({ kind: 'unhook', room, name: webhook.name });
      for (const room of rooms) yield stage.operate({ kind: 'hook', room, ...webhook });
    },
  },
};
