/*
 * The configuration of single sign-on (the service `login`) and of the mail server (`mail`), and the expiry
 * of single sign-ons. The configuration is stored as settings, because only operators change it.
 */

import { DAY_MS } from '../../base/units.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import type { Change } from './changes/change.ts';
import type { Person } from './people.ts';
import { NO_PASSWORD, type WithSettings } from './settings-and-hooks.ts';

/**
 * Each service has a setting of this name, whose value is `on`, `off`, or `RESTORED` (turned off by restoring
 * a backup). Its details are settings with the name as a prefix, such as `mail.server`.
 */
export type Service = 'login' | 'mail';

/** The OpenID Connect provider for single sign-on. */
export interface Provider {
  /** An `https:` address without a slash at its end. */
  readonly issuer: string;
  /** The chat's client ID and client secret at the provider. */
  readonly client: string;
  readonly secret: string;
  /** The name shown to users, such as `Example Ltd`. */
  readonly name: string;
  /**
   * The claim that a user must have, such as `groups=chat`. It is empty after a setup of release 1.2 or older
   * without `--only`. Users then need no claim, but get no new account (`refuseUnchosenUser`).
   */
  readonly only: string;
  /** Whether only addresses that the provider has verified are accepted, or all. */
  readonly mail: 'verified' | 'trusted';
  /** For how many days a single sign-on is valid. */
  readonly days: string;
  /** Whether nodes check the signature of ID tokens. Undefined if nobody has decided, which counts as off. */
  readonly signature?: 'on' | 'off';
  /** The claim that must report a second factor, with its accepted values, such as `amr=mfa,hwk`. */
  readonly factor?: string;
}

/** The value of `--only` that admits every user of the provider. */
export const EVERYONE = 'everyone';

/**
 * The claim that stands for a value of `--only`. Every valid ID token names the client in `aud`. So a node of
 * release 1.2, which does not know the word `everyone`, admits the same users.
 */
export const claimFor = (only: string, client: string): string =>
  only === EVERYONE ? `aud=${client}` : only;

/** The value of `--only` that the operator has chosen; empty if there is none. */
export const chosenOnly = ({ only, client }: Provider): string =>
  only === claimFor(EVERYONE, client) ? EVERYONE : only;

export interface MailServer {
  /** `smtp://mail.example.com:587`, or `smtps:` */
  readonly server: string;
  /** The sender's address. */
  readonly from: string;
  /** Empty: the server needs no authentication. */
  readonly user: string;
  readonly password: string;
}

interface ServiceConfigs {
  readonly login: Provider;
  readonly mail: MailServer;
}

const CONFIG_FIELDS: { readonly [S in Service]: readonly (keyof ServiceConfigs[S])[] } = {
  login: ['issuer', 'client', 'secret', 'name', 'only', 'mail', 'days'],
  mail: ['server', 'from', 'user', 'password'],
};

/** The service's most recent configuration; null: never configured. */
export function configOf<S extends Service>(
  { settings }: WithSettings,
  service: S,
): ServiceConfigs[S] | null {
  const values = CONFIG_FIELDS[service].map((name) => [
    name,
    settings.get(`${service}.${String(name)}`)?.value ?? '',
  ]);
  // The first field (the issuer or the server) is empty only if the service was never configured.
  return values[0]?.[1] === '' ? null : (Object.fromEntries(values) as ServiceConfigs[S]);
}

export const isOn = ({ settings }: WithSettings, service: Service): boolean =>
  settings.get(service)?.value === 'on';

/** The settings behind `signature` and `factor`. They are not in `CONFIG_FIELDS`, which a setup replaces. */
export const SSO_SIGNATURE = 'login.signature';
export const SSO_FACTOR = 'login.factor';

/** The provider's configuration; null if single sign-on is off. */
export function providerOf(state: WithSettings): Provider | null {
  const config = isOn(state, 'login') ? configOf(state, 'login') : null;
  if (config === null) return null;

  const signature = state.settings.get(SSO_SIGNATURE)?.value as Provider['signature'];
  const factor = state.settings.get(SSO_FACTOR)?.value;
  return { ...config, ...(signature && { signature }), ...(factor && { factor }) };
}

/** The name of the setting that `sso require` sets to `off`, `on` or `all`. */
export const SSO_REQUIRED = 'login.required';

/**
 * Whether accounts with a single sign-on identity must log in that way. It is false while single sign-on is
 * off, because those accounts could then not log in at all.
 */
export const isSsoRequired = (state: WithSettings): boolean =>
  (state.settings.get(SSO_REQUIRED)?.value ?? 'off') !== 'off' && isOn(state, 'login');

/** Whether that also holds for the accounts without such an identity. */
export const isSsoRequiredOfAll = (state: WithSettings): boolean =>
  state.settings.get(SSO_REQUIRED)?.value === 'all' && isOn(state, 'login');

/** The mail server's configuration; null if email is off. */
export const mailServerOf = (state: WithSettings): MailServer | null =>
  isOn(state, 'mail') ? configOf(state, 'mail') : null;

/**
 * The changes that turn a service on or off. Null `details` keep the stored ones. Returns null for turning on
 * a service that was never configured.
 */
export function switchService<S extends Service>(
  state: WithSettings,
  service: S,
  to: 'on' | 'off',
  details: ServiceConfigs[S] | null,
): readonly Change[] | null {
  if (to === 'on' && details === null && configOf(state, service) === null) return null;
  const set = (name: string, value: string): Change => ({ kind: 'setSetting', setting: { name, value } });
  return [
    set(service, to),
    ...Object.entries(details ?? {}).map(([name, value]) => set(`${service}.${name}`, String(value))),
  ];
}

/**
 * The cluster time at which a user's logins expire; null: never. They are then suspended until the next
 * single sign-on.
 */
export function loginUntilMs(state: WithSettings, { ssoIdentity, ssoLoginMs }: Person): number | null {
  if (ssoIdentity === '' || !isOn(state, 'login')) return null;
  // Reads only this one setting, because the function is called for every user in turn.
  const days = state.settings.get('login.days')?.value;
  return days === undefined ? null : ssoLoginMs + Number(days) * DAY_MS;
}

export const isSsoExpired = (state: ChatState, person: Person): boolean =>
  (loginUntilMs(state, person) ?? Infinity) <= state.atMs;

/** Whether no password, emailed link or single sign-on can open the account, as is usual for a bot. */
export const hasOnlyAppPasswords = (state: ChatState, { account, mail, ssoIdentity }: Person): boolean =>
  state.accounts.get(account)?.passwordHash === NO_PASSWORD && mail === '' && ssoIdentity === '';

/** Like `hasOnlyAppPasswords`, for rules. Only an operator may open such an account to a person. */
export const isAppOnlyBot = (state: ChatState, person: Person): boolean =>
  state.rules >= VERSION_WITH.botAccounts && hasOnlyAppPasswords(state, person);
