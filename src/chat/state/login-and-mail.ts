import type { ChatState } from './chat-state.ts';
import type { Change } from './change.ts';
import type { Person } from './people.ts';
import type { WithSettings } from './settings-and-hooks.ts';

/* Where people log in with what they have elsewhere, and the mail server. Settings, as only operators change them. */

/** Each is a setting of this name: `on`, `off`, or off since a restore. Its details have names that begin with it. */
export type Service = 'login' | 'mail';

/** The provider that says who people are, such as that of a company. */
export interface Provider {
  /** An `https:` address without a slash at its end. */
  readonly issuer: string;
  /** The chat's name and password there. */
  readonly client: string;
  readonly secret: string;
  /** What people call it, such as `Example Ltd`. */
  readonly name: string;
  /** What it must say of a person, such as `groups=chat`. Empty: it lets everybody in. */
  readonly only: string;
  /** Whether mail addresses count that it does not call verified. */
  readonly mail: 'verified' | 'trusted';
  /** For how many days a login there is good. */
  readonly days: string;
}

export interface MailServer {
  /** `smtp://mail.example.com:587`, or `smtps:` */
  readonly server: string;
  /** The sender's address. */
  readonly from: string;
  /** Empty: it asks for none. */
  readonly user: string;
  readonly password: string;
}

interface Details {
  readonly login: Provider;
  readonly mail: MailServer;
}

const NAMES: { readonly [S in Service]: readonly (keyof Details[S])[] } = {
  login: ['issuer', 'client', 'secret', 'name', 'only', 'mail', 'days'],
  mail: ['server', 'from', 'user', 'password'],
};

/** The settings that an operator gave it last; null: none yet. */
function detailsOf<S extends Service>({ settings }: WithSettings, service: S): Details[S] | null {
  const values = NAMES[service].map((name) => [
    name,
    settings.get(`${service}.${String(name)}`)?.value ?? '',
  ]);
  return values[0]?.[1] === '' ? null : (Object.fromEntries(values) as Details[S]);
}

export const isOn = ({ settings }: WithSettings, service: Service): boolean =>
  settings.get(service)?.value === 'on';

/** Null: nobody logs in through one. */
export const providerOf = (state: WithSettings): Provider | null =>
  isOn(state, 'login') ? detailsOf(state, 'login') : null;

/** Null: no mail is sent. */
export const mailServerOf = (state: WithSettings): MailServer | null =>
  isOn(state, 'mail') ? detailsOf(state, 'mail') : null;

/** The changes that turn it on or off. `details`: null leaves them as they are. Gives null if it cannot be turned on, as nothing is known of it. */
export function turned<S extends Service>(
  state: WithSettings,
  service: S,
  to: 'on' | 'off',
  details: Details[S] | null,
): readonly Change[] | null {
  if (to === 'on' && details === null && detailsOf(state, service) === null) return null;
  const set = (name: string, value: string): Change => ({ kind: 'set-setting', setting: { name, value } });
  return [
    set(service, to),
    ...Object.entries(details ?? {}).map(([name, value]) => set(`${service}.${name}`, String(value))),
  ];
}

const DAY_MS = 86_400_000;

/** Until when a person's logins are good, as a cluster time; null: without end. They rest from then on, until the provider says again who it is. */
export function loginUntilMs(state: WithSettings, { company, companyMs }: Person): number | null {
  if (company === '' || !isOn(state, 'login')) return null;
  // Only what is needed of the provider: this is asked of everybody in turn.
  const days = state.settings.get('login.days')?.value;
  return days === undefined ? null : companyMs + Number(days) * DAY_MS;
}

export const isResting = (state: ChatState, person: Person): boolean =>
  (loginUntilMs(state, person) ?? Infinity) <= state.atMs;

/** An address as mail servers take it, without a name before it. What else the standard allows, nobody has. */
const ADDRESS = /^[\w.!#$%&'*+/=?^`{}~-]{1,64}@[A-Za-z0-9-]{1,63}(?:\.[A-Za-z0-9-]{1,63}){0,8}$/;

export const isMailAddress = (text: string): boolean => text.length <= 254 && ADDRESS.test(text);

/** Converts an international domain to Punycode, the form that is stored and that every mail server accepts. */
export function asciiAddress(text: string): string {
  const [, user, domain = ''] = /^([^@]{1,64})@([\p{L}\p{M}\p{N}.-]{1,253})$/u.exec(text) ?? [];
  const url = `http://${domain}`;
  return user === undefined || isMailAddress(text) || !URL.canParse(url)
    ? text
    : `${user}@${new URL(url).hostname}`;
}

/** The words with an `@` in a list that was typed or pasted, such as `"Lee, Ann" <ann@example.com>; bob@example.com`. */
export const addressCandidatesIn = (text: string): readonly string[] =>
  text
    .replaceAll(/"[^"]{0,200}" ?</g, ' ')
    .split(/[\s,;:<>"()[\]]+/)
    .filter((it) => it.includes('@'))
    .map((it) => asciiAddress(it.replace(/^'(.*)'$|^(.*)\.$/, '$1$2')));

/** The valid addresses among them, each once. */
export const addressesIn = (text: string): readonly string[] => [
  ...new Map(
    addressCandidatesIn(text)
      .filter(isMailAddress)
      .map((it) => [it.toLowerCase(), it]),
  ).values(),
];
