/* The push services that nodes may call. */

const GOOGLE = [/^fcm\.googleapis\.com$/, /^jmt\d{1,3}\.google\.com$/];
const APPLE = /^([a-z0-9-]+\.)*push\.apple\.com$/;

/** The push services of Chrome, Firefox, Safari and Edge. */
const SERVICES = [
  ...GOOGLE,
  /^([a-z0-9-]+\.)*push\.services\.mozilla\.com$/,
  APPLE,
  /^([a-z0-9-]+\.)*notify\.windows\.com$/,
];

/** The address of a browser at its push service. */
export interface PushTarget {
  readonly url: URL;
  /** `any` allows private addresses. It applies only to services that an operator added. */
  readonly reach: 'public' | 'any';
}

/**
 * Checks a client's push address against the allowed services; null if nodes may not call it.
 * @param extraServices the services that an operator has added, as `host:port`.
 */
export function pushTarget(address: string, extraServices: readonly string[]): PushTarget | null {
  const url = URL.canParse(address) ? new URL(address) : null;
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '') return null;

  const port = url.port === '' ? '443' : url.port;
  if (extraServices.includes(`${url.hostname}:${port}`)) return { url, reach: 'any' };

  const isKnownService = port === '443' && SERVICES.some((service) => service.test(url.hostname));
  return isKnownService ? { url, reach: 'public' } : null;
}

export const mayPushTo = (address: string, extraServices: readonly string[]): boolean =>
  pushTarget(address, extraServices) !== null;

export const isGoogle = (url: URL): boolean => GOOGLE.some((host) => host.test(url.hostname));

export const isApple = (url: URL): boolean => APPLE.test(url.hostname);

/**
 * Identifies the service behind a push address. All hosts of a browser maker count as one, because a client
 * can invent any number of them.
 */
export function serviceOf(address: string): string {
  if (!URL.canParse(address)) return '';
  const { hostname, origin } = new URL(address);
  return SERVICES.find((service) => service.test(hostname))?.source ?? origin;
}
