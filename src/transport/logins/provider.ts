import { createHash } from 'node:crypto';
import { isMailAddress, type Provider } from '../../chat/state/login-and-mail.ts';
import { accountName, normalText, profileFault } from '../../chat/text/visible-text.ts';
import { looksOfficial } from '../../chat/pipe/names-and-passwords.ts';
import { request } from 'node:https';
import type * as Oidc from 'openid-client';

/** `unreachable`: the provider does not answer. `refused`: it does, but says nothing that lets anybody in. */
export class ProviderError extends Error {
  override readonly name = 'ProviderError';
  readonly code: 'unreachable' | 'refused';

  constructor(code: 'unreachable' | 'refused', message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** Most nodes never need it. */
const library = (): Promise<typeof Oidc> => import('openid-client');

const TIMEOUT_S = 5;
/** How far its clock may be off. */
const TOLERANCE_S = 60;
/** What is known of a provider is asked for again after this time. */
const KNOWN_FOR_MS = 3_600_000;
/** And after this time, if it did not answer then. */
const RETRY_AFTER_MS = 60_000;
const MAX_NAMES = 64;

/** What a node must remember while somebody is at the provider. */
export interface Errand {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** What the provider says of a person who has logged in there. */
export interface SeenPerson {
  /** What is stored of who it is there. */
  readonly company: string;
  /** Empty if there is none that counts. */
  readonly mail: string;
  /** For a new account. */
  readonly name: string;
  readonly displayName: string;
}

/** The company's provider of logins, which speaks OpenID Connect. */
export class ProviderClient {
  readonly #ca: string | undefined;
  readonly #nowMs: () => number;
  readonly #wallTimeMs: () => number;
  #known: { readonly by: string; readonly sinceMs: number; readonly server: Oidc.ServerMetadata } | null =
    null;

  /**
   * @param ca the authority of its certificate, in tests.
   * @param wallTimeMs milliseconds since 1970, on which the nodes agree: the clock of this one may be wrong.
   */
  constructor(
    ca?: string,
    nowMs: () => number = () => performance.now(),
    wallTimeMs: () => number = () => Date.now(),
  ) {
    this.#ca = ca;
    this.#nowMs = nowMs;
    this.#wallTimeMs = wallTimeMs;
  }

  /** Where to send the browser. @param back the address to which it returns. */
  async begin(
    provider: Provider,
    back: string,
    prompt: Prompt | null = null,
  ): Promise<{ readonly url: string; readonly errand: Errand }> {
    const [oidc, config] = await Promise.all([library(), this.#configOf(provider)]);
    const errand = {
      state: oidc.randomState(),
      nonce: oidc.randomNonce(),
      verifier: oidc.randomPKCECodeVerifier(),
    };
    const url = oidc.buildAuthorizationUrl(config, {
      redirect_uri: back,
      scope: 'openid email profile',
      code_challenge: await oidc.calculatePKCECodeChallenge(errand.verifier),
      code_challenge_method: 'S256',
      state: errand.state,
      nonce: errand.nonce,
      // Providers that ignore `select_account` ask for the password because of `max_age`.
      ...(prompt === null ? {} : { prompt, max_age: '0' }),
    });
    return { url: url.href, errand };
  }

  /** Asks who it is that came back to this address. Throws a `ProviderError`. */
  async finish(provider: Provider, came: URL, { state, nonce, verifier }: Errand): Promise<SeenPerson> {
    const [oidc, config] = await Promise.all([library(), this.#configOf(provider)]);
    try {
      const tokens = await oidc.authorizationCodeGrant(config, came, {
        expectedState: state,
        expectedNonce: nonce,
        pkceCodeVerifier: verifier,
        idTokenExpected: true,
      });
      const known = tokens.claims();
      if (known === undefined) throw new ProviderError('refused', 'the provider sent no ID token');
      const claims = isEnough(known, provider)
        ? known
        : { ...(await moreOf(config, tokens.access_token, known.sub)), ...known };
      return seen(provider, known, claims);
    } catch (error) {
      throw asProviderError(error);
    }
  }

  /** Resolves if it can be reached, is a provider, and sends people back to this address. Throws a `ProviderError`. */
  async check(provider: Provider, back: string): Promise<void> {
    this.#known = null;
    const { url } = await this.begin(provider, back);
    const { status } = await callProvider(this.#ca)(url, {
      method: 'GET',
      headers: { accept: 'text/html' },
      body: undefined,
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_S * 1_000),
    });
    // Others say so on a page that only people can read.
    if (status >= 400)
      throw new ProviderError('refused', `the provider rejected the client ID or the redirect URI ${back}`);
    await this.#checkSecret(provider, back);
  }

  /** Asks with a code that nobody has: the provider looks at the chat's password first. */
  async #checkSecret(provider: Provider, back: string): Promise<void> {
    const [oidc, config] = await Promise.all([library(), this.#configOf(provider)]);
    const { issuer } = config.serverMetadata();
    const came = new URL(`${back}?${new URLSearchParams({ code: 'none', state: 'none', iss: issuer })}`);
    const checks = { expectedState: 'none', pkceCodeVerifier: oidc.randomPKCECodeVerifier() };
    const error: unknown = await oidc.authorizationCodeGrant(config, came, checks).catch((why) => why);
    const { error: code = '', status = 0 } = Object(error) as { error?: string; status?: number };
    if (['invalid_client', 'unauthorized_client'].includes(code) || status === 401)
      throw new ProviderError('refused', 'the provider rejected the client secret');
  }

  async #configOf(provider: Provider): Promise<Oidc.Configuration> {
    const [oidc, server] = await Promise.all([library(), this.#serverOf(provider)]);
    const { client, secret } = provider;
    const clocks = {
      [oidc.clockTolerance]: TOLERANCE_S,
      [oidc.clockSkew]: Math.round((this.#wallTimeMs() - Date.now()) / 1_000),
    };
    const way = secret === '' ? oidc.None() : inTheWayOf(oidc, secret);
    const config = new oidc.Configuration(server, client, clocks, way);
    config.timeout = TIMEOUT_S;
    config[oidc.customFetch] = callProvider(this.#ca);
    return config;
  }

  /** What it last said of itself counts while it does not answer. */
  async #serverOf({ issuer, client }: Provider): Promise<Oidc.ServerMetadata> {
    const before = this.#known?.by === issuer ? this.#known : null;
    if (before !== null && this.#nowMs() - before.sinceMs < KNOWN_FOR_MS) return before.server;
    try {
      const oidc = await library();
      const options = { timeout: TIMEOUT_S, [oidc.customFetch]: callProvider(this.#ca) };
      const found = await oidc.discovery(new URL(issuer), client, undefined, undefined, options);
      const server = found.serverMetadata();
      this.#known = { by: issuer, sinceMs: this.#nowMs(), server };
      return server;
    } catch (error) {
      if (before !== null) {
        this.#known = { ...before, sinceMs: this.#nowMs() - KNOWN_FOR_MS + RETRY_AFTER_MS };
        return before.server;
      }
      throw asProviderError(error);
    }
  }
}

/** How the provider is to ask who signs in, although the browser has a session there (OpenID Connect Core §3.1.2.1). */
export type Prompt = 'select_account' | 'login';

/** Providers want the password in one of two places. */
const inTheWayOf =
  (oidc: typeof Oidc, secret: string): Oidc.ClientAuth =>
  (server, ...others) => {
    const { token_endpoint_auth_methods_supported: ways = ['client_secret_basic'] } = server;
    const put = ways.includes('client_secret_post') ? oidc.ClientSecretPost : oidc.ClientSecretBasic;
    return put(secret)(server, ...others);
  };

type Claims = Readonly<Record<string, unknown>>;

const textIn = (claims: Claims, name: string): string => {
  const value = claims[name];
  return typeof value === 'string' ? value.slice(0, 1_000) : '';
};

const WANTED = ['email', 'name', 'preferred_username'];

/** Some providers put only a number into the token, and tell the rest when they are asked. */
const isEnough = (claims: Claims, { only }: Provider): boolean =>
  [...WANTED, ...(only === '' ? [] : [only.split('=', 1)[0] ?? ''])].every((name) => name in claims);

const moreOf = async (config: Oidc.Configuration, token: string, subject: string): Promise<Claims> =>
  config.serverMetadata().userinfo_endpoint === undefined
    ? {}
    : (await library()).fetchUserInfo(config, token, subject);

function seen(provider: Provider, { iss, sub }: Oidc.IDToken, claims: Claims): SeenPerson {
  if (!isLetIn(provider.only, claims))
    throw new ProviderError('refused', `this chat only admits users with ${provider.only}`);
  const [email, login, name] = [
    textIn(claims, 'email'),
    textIn(claims, 'preferred_username'),
    textIn(claims, 'name'),
  ];
  const counts = claims['email_verified'] === true || provider.mail === 'trusted';
  const displayName = Array.from(normalText(name.replaceAll('|', ' ')))
    .slice(0, MAX_NAMES)
    .join('');
  return {
    company: createHash('sha256').update(`${iss} ${sub}`).digest('hex').slice(0, 32),
    mail: counts && isMailAddress(email) ? email : '',
    name: nameFor([login, email, name]),
    displayName: profileFault('name', displayName) === null ? displayName : '',
  };
}

/** `only`: such as `groups=chat`. What the provider says may be one text or several. */
function isLetIn(only: string, claims: Claims): boolean {
  if (only === '') return true;
  const [name = '', ...rest] = only.split('=');
  const said = claims[name];
  return (Array.isArray(said) ? said : [said]).some((it) => String(it) === rest.join('='));
}

const NOBODY = 'member';

/** The first that can be a name, and does not sound like that of an operator. */
function nameFor(wanted: readonly string[]): string {
  const names = wanted.map((it) => accountName([it.split('@', 1)[0] ?? '', NOBODY], () => false));
  return names.find((it) => it !== NOBODY && !looksOfficial(it)) ?? NOBODY;
}

/** What a provider answers that refuses. */
interface Said {
  readonly error?: string;
  readonly error_description?: string;
}

/** What a library throws says little to those who read it, and its cause more. */
function asProviderError(error: unknown): ProviderError {
  for (let at = error; at instanceof Error; at = at.cause) if (at instanceof ProviderError) return at;
  const { message, error: code, error_description: said = code } = error as Error & Said;
  return new ProviderError('refused', said === undefined ? message : `the provider reported: ${said}`, {
    cause: error,
  });
}

/** What a provider says of itself, or of a person, is a few kilobytes. */
const MAX_BYTES = 64 * 1_024;

/** Calls a provider: only by HTTPS, without following it elsewhere, and without reading more than it can have to say. */
const callProvider =
  (ca: string | undefined): Oidc.CustomFetch =>
  (url, { method, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      const fail = (why: string, cause?: Error): void =>
        reject(new ProviderError('unreachable', `${new URL(url).host} ${why}`, { cause }));
      const call = request(
        url,
        { method, headers, ...(signal !== undefined && { signal }), ...(ca !== undefined && { ca }) },
        (answer) => {
          const pieces: Buffer[] = [];
          let bytes = 0;
          answer.on('data', (piece: Buffer) => {
            bytes += piece.length;
            pieces.push(piece);
            if (bytes <= MAX_BYTES) return;
            fail('sent a response that is too large');
            answer.destroy();
          });
          answer.on('error', (error) => fail(`cannot be read: ${error.message}`, error));
          answer.on('end', () => {
            const { statusCode: status = 0, headers: said } = answer;
            const told = Object.entries(said).map(([name, value]): [string, string] => [name, String(value)]);
            try {
              resolve(new Response(status === 204 ? null : Buffer.concat(pieces), { status, headers: told }));
            } catch (error) {
              // As of a status that no answer has which says something.
              fail(`responded with status ${status}`, error as Error);
            }
          });
        },
      );
      call.on('error', (error) => fail(`cannot be reached: ${error.message}`, error));
      call.end(body === undefined || body === null ? undefined : String(body as URLSearchParams));
    });
