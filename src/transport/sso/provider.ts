/*
 * The OpenID Connect client for single sign-on (authorization code flow with PKCE), built on `openid-client`.
 * `begin` and `finish` are the two halves of a sign-in, and `check` tests the configuration. Below the class
 * are the conversion of errors and the HTTPS transport.
 * `Provider` holds the operator's settings. Its `only` (the option `--only`, such as `groups=chat`) admits
 * only users with that claim. `DIFFERENCES` lists the variants in which providers differ.
 */

import type * as Oidc from 'openid-client';
import { HOUR_MS } from '../../base/units.ts';
import type { Provider } from '../../chat/state/login-and-mail.ts';
import { OutgoingHttps, loadHttpsLibrary } from '../outgoing/outgoing-https.ts';
import { readLimited } from '../outgoing/read-limited.ts';
import {
  addressWarning,
  describeClaim,
  factorFault,
  factorParameters,
  isAdmitted,
  mergeClaims,
  ssoUserFrom,
  requiredClaim,
  userInfoNeed,
  userLabel,
  type Claims,
  type SsoUser,
} from './claims.ts';
import { DIFFERENCES } from './provider-differences.ts';

export type { SsoUser };

/** `unreachable`: the provider does not respond. `refused`: it responds, but the sign-in cannot succeed. */
export class ProviderError extends Error {
  override readonly name = 'ProviderError';
  readonly code: 'unreachable' | 'refused';

  constructor(code: 'unreachable' | 'refused', message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The provider was to ask who is there, but has reused a session from before the sign-in. */
export class OldSessionError extends ProviderError {
  constructor() {
    super('refused', 'the provider did not ask who is signing in');
  }
}

/** The ID token does not report the second factor that the operator requires. */
export class MissingFactorError extends ProviderError {}

/** Loads the libraries on demand, because most nodes never need them. No request's timeout runs meanwhile. */
const loadOidc = (): Promise<typeof Oidc> => loadHttpsLibrary().then(() => import('openid-client'));

const TIMEOUT_S = 5;
/**
 * The tolerated skew of the provider's clock. Entra reportedly answers `max_age=0` with tokens that expire at
 * once, which pass only because of this.
 */
const CLOCK_TOLERANCE_S = 60;
/** A token's times are whole seconds, so their difference can be too large by this much. */
const ROUNDING_S = 1;
/** GitLab renews `auth_time` at most once in this time, however often the user types the password. */
const AUTH_TIME_LAG_MS = HOUR_MS;
/** How long the discovery document is cached. */
const DISCOVERY_TTL_MS = HOUR_MS;
/** How much longer a stale discovery document is used after a failed refresh. */
const RETRY_AFTER_MS = 60_000;
const BASIC_SCOPES = 'openid email profile';
const GET = { method: 'GET', body: undefined, redirect: 'manual' } as const;
const IGNORED_PROMPT_WARNING =
  'the provider sent an auth_time over an hour old despite prompt=login, which does not count as a recent sign-in. Configure it to ask for the password at that prompt. Until then, the user must sign out there first';
const SIGNATURE_ADVICE = 'An operator can turn the signature check off: npx --no conclave sso signature off';

/** The values that are needed to verify the provider's response to an authorization request. */
export interface AuthorizationRequest {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/**
 * Makes the provider show its sign-in page, even if the browser has a session there (OpenID Connect Core
 * §3.1.2.1).
 */
export type Prompt = 'select_account' | 'login';

/** `all` adds the scope of the claim that `--only` requires. */
export type Scopes = 'all' | 'basic';

/** A method by which the chat sends its client secret to the provider. */
type ClientAuth = (typeof DIFFERENCES.clientAuth.variants)[number];

/** The clock on which the nodes agree. This node's own may be wrong. */
export interface ProviderClock {
  /** Milliseconds since 1970. */
  nowMs(): number;
  /** How far it is ahead of `Date`, which the library reads itself. */
  readonly skewMs: number;
}

/**
 * Whether the provider authenticated the user before this sign-in began. Both times are from its own clock,
 * so its skew does not matter. A provider that sends no `auth_time` is trusted to have obeyed a prompt.
 */
function isSessionReused(claims: Claims, prompt: Prompt | null, elapsedMs: number): boolean {
  const { iat: issuedS, auth_time: authenticatedS } = claims;
  if (typeof issuedS !== 'number' || typeof authenticatedS !== 'number') return prompt === null;

  // Only `login` demands the password. After any other prompt, an older time means a mere click.
  const maxAgeMs = prompt === 'login' ? AUTH_TIME_LAG_MS : elapsedMs;
  return issuedS - authenticatedS > maxAgeMs / 1_000 + ROUNDING_S;
}

/** The OpenID Connect client for the single sign-on provider. */
export class ProviderClient {
  readonly #https: OutgoingHttps;
  readonly #nowMs: () => number;
  readonly #clock: ProviderClock;
  #discovered: {
    /** The issuer that the cached discovery document belongs to. */
    readonly issuer: string;
    readonly sinceMs: number;
    readonly server: Oidc.ServerMetadata;
  } | null = null;
  /** The client authentication method that the provider accepted last. */
  #clientAuth: ClientAuth | null = null;

  /** @param ca the certificate authority to trust, in tests. */
  constructor(clock: ProviderClock, ca?: string, nowMs: () => number = () => performance.now()) {
    this.#https = new OutgoingHttps({ connectTimeoutMs: TIMEOUT_S * 1_000, ca });
    this.#nowMs = nowMs;
    this.#clock = clock;
  }

  /** Builds the authorization URL for the browser, and returns it with the values that `finish` needs. */
  async begin(
    provider: Provider,
    redirectUri: string,
    prompt: Prompt | null = null,
    scopes: Scopes = 'all',
  ): Promise<{ readonly url: string; readonly authorization: AuthorizationRequest }> {
    const [oidc, config] = await Promise.all([loadOidc(), this.#configOf(provider)]);
    const authorization = {
      state: oidc.randomState(),
      nonce: oidc.randomNonce(),
      verifier: oidc.randomPKCECodeVerifier(),
    };

    const url = oidc.buildAuthorizationUrl(config, {
      redirect_uri: redirectUri,
      scope: scopes === 'all' ? scopesFor(provider, config.serverMetadata()) : BASIC_SCOPES,
      code_challenge: await oidc.calculatePKCECodeChallenge(authorization.verifier),
      code_challenge_method: 'S256',
      state: authorization.state,
      nonce: authorization.nonce,
      ...factorParameters(provider),
      ...(prompt !== null && { prompt }),
      // Most providers that ignore `select_account` ask for the password because of `max_age`.
      ...(prompt === 'select_account' && { max_age: '0' }),
    });
    return { url: url.href, authorization };
  }

  /**
   * Exchanges the code in the callback URL `callbackUrl` for the user. Throws a `ProviderError`.
   * @param warn receives warnings about a successful sign-in.
   * @param prompt the one that `begin` sent.
   * @param elapsedMs the time since `begin`. A session at the provider that is older has been reused.
   */
  async finish(
    provider: Provider,
    callbackUrl: URL,
    authorization: AuthorizationRequest,
    warn: (text: string) => void = () => undefined,
    prompt: Prompt | null = null,
    elapsedMs: () => number = () => 0,
  ): Promise<SsoUser> {
    const { idToken, claims } = await this.#claimsFor(provider, callbackUrl, authorization).catch(
      (error: unknown) => {
        throw asProviderError(error);
      },
    );

    // This precedes the admission, because the session of a refused user must not block the next one. The
    // prompt `login` is the last attempt, and passes, or a provider that ignores prompts would admit nobody.
    const isReused = isSessionReused(claims, prompt, elapsedMs());
    if (isReused && prompt === 'select_account') throw new OldSessionError();

    if (!isAdmitted(provider.only, claims))
      throw new ProviderError(
        'refused',
        `this chat only admits users with ${provider.only}, and for ${userLabel(claims)} the provider sent ${describeClaim(requiredClaim(provider), claims)}`,
      );

    // UserInfo does not count here, because it describes the user and not this sign-in.
    const fault = factorFault(provider, idToken);
    if (fault !== null) throw new MissingFactorError('refused', `for ${userLabel(claims)}, ${fault}`);

    const warning = addressWarning(provider, claims);
    if (warning !== null) warn(warning);
    if (isReused && prompt === 'login') warn(IGNORED_PROMPT_WARNING);
    return { ...ssoUserFrom(provider, claims), ...(isReused && { isSessionReused: true }) };
  }

  /** Returns the ID token. If it lacks some claims, `claims` also has those of the UserInfo endpoint. */
  async #claimsFor(
    provider: Provider,
    callbackUrl: URL,
    authorization: AuthorizationRequest,
  ): Promise<{ readonly idToken: Claims; readonly claims: Claims }> {
    const tokens = await this.#redeem(provider, callbackUrl, authorization);
    const idToken = tokens.claims();
    if (idToken === undefined) throw new ProviderError('refused', 'the provider sent no ID token');

    const [oidc, config] = await Promise.all([loadOidc(), this.#configOf(provider)]);
    const need = userInfoNeed(idToken, provider);
    if (need === 'none' || config.serverMetadata().userinfo_endpoint === undefined)
      return { idToken, claims: idToken };

    try {
      const userInfo = await oidc.fetchUserInfo(config, tokens.access_token, idToken.sub);
      return { idToken, claims: mergeClaims(idToken, userInfo, provider) };
    } catch (error) {
      if (need === 'optional') return { idToken, claims: idToken };
      throw error;
    }
  }

  /**
   * Calls the token endpoint. Discovery does not say which method a client was registered with, so this tries
   * each until one is accepted.
   */
  async #redeem(
    provider: Provider,
    callbackUrl: URL,
    { state, nonce, verifier }: AuthorizationRequest,
  ): ReturnType<typeof Oidc.authorizationCodeGrant> {
    const [oidc, server] = await Promise.all([loadOidc(), this.#metadataOf(provider)]);
    const { token_endpoint_auth_methods_supported: offered = ['client_secret_basic'] } = server;

    // The method that worked last goes first, then those that the provider offers, then the rest.
    const priority = (method: ClientAuth): number => {
      if (method === this.#clientAuth) return 0;
      return offered.includes(method) ? 1 : 2;
    };
    const methods = DIFFERENCES.clientAuth.variants.toSorted((a, b) => priority(a) - priority(b));

    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    let rejection: unknown;
    // Without a secret, all methods send the same request, so one attempt is enough.
    for (const method of provider.secret === '' ? methods.slice(0, 1) : methods) {
      try {
        const config = await this.#configOf(provider, method);
        // A new `config` has no cached keys. Each sign-in fetches them, so a rotation takes effect at once.
        if (usesPublicKeys(provider, server)) oidc.enableNonRepudiationChecks(config);

        const tokens = await oidc.authorizationCodeGrant(config, callbackUrl, checks);
        this.#clientAuth = method;
        return tokens;
      } catch (error) {
        if (!isClientRejected(error)) throw error;
        rejection ??= error;
      }
    }

    // Every method was rejected. Report the first, which was the likeliest.
    throw rejection;
  }

  /**
   * Tests the configuration by running every step of a sign-in that needs no user. Throws a `ProviderError`.
   */
  async check(provider: Provider, redirectUri: string): Promise<void> {
    // The discovery document, fetched anew.
    this.#discovered = null;
    const server = await this.#metadataOf(provider);
    if (server.issuer.includes('{tenantid}'))
      throw new ProviderError('refused', 'the issuer URL needs the ID of your tenant');
    if (server.response_types_supported?.includes('code') === false)
      throw new ProviderError('refused', 'the provider does not offer the authorization code flow');

    const authorization = await this.#checkAuthorization(provider, redirectUri, 'all');

    // The provider authenticates the client before it rejects this made-up code.
    const query = new URLSearchParams({ code: 'none', state: authorization.state, iss: server.issuer });
    const error = await this.#redeem(provider, new URL(`${redirectUri}?${query}`), authorization).catch(
      (thrown: unknown) => thrown,
    );

    // The call is bound to fail. It shows a problem only if it fails for another reason than the code.
    if (isClientRejected(error))
      throw new ProviderError('refused', 'the provider rejected the client secret');
    const failure = asProviderError(error);
    if (failure.code === 'unreachable') throw failure;
    const status = statusOf(error);
    if (status === 404 || status >= 500)
      throw new ProviderError('unreachable', `its token endpoint responded with status ${status}`);

    if (usesPublicKeys(provider, server)) await this.#checkKeys(provider, server);
  }

  /** Tests that the provider publishes keys. Only a sign-in can show whether they fit its tokens. */
  async #checkKeys({ issuer }: Provider, { jwks_uri: url = '' }: Oidc.ServerMetadata): Promise<void> {
    if (!url.startsWith('https://') || !URL.canParse(url))
      throw new ProviderError('refused', `the provider has no jwks_uri with HTTPS. ${SIGNATURE_ADVICE}`);

    const fetchKeys = failingWithoutKeys(providerFetch(this.#https, issuer), url);
    const response = await fetchKeys(url, { ...GET, headers: { accept: 'application/json' } });
    const { keys } = Object(await response.json().catch(() => null)) as { readonly keys?: unknown };
    if (!Array.isArray(keys) || keys.length === 0)
      throw new ProviderError('refused', `${url} has no keys. ${SIGNATURE_ADVICE}`);
  }

  /**
   * Opens the provider's sign-in page as a browser does, to test the client ID, redirect URI, scopes and
   * clock.
   */
  async #checkAuthorization(
    provider: Provider,
    redirectUri: string,
    scopes: Scopes,
  ): Promise<AuthorizationRequest> {
    const { url, authorization } = await this.begin(provider, redirectUri, null, scopes);
    const fetchHeaders = providerFetch(this.#https, provider.issuer, 'headers');
    const { status, headers } = await fetchHeaders(url, { ...GET, headers: { accept: 'text/html' } });

    if (status >= 500)
      throw new ProviderError('unreachable', `its sign-in page responded with status ${status}`);
    // Some providers report a wrong client ID or redirect URI only in the text of a page.
    if (status >= 400)
      throw new ProviderError(
        'refused',
        `the provider rejected the client ID or the redirect URI ${redirectUri}`,
      );

    // Other errors come in the query of a redirect. A sign-in falls back to the basic scopes, and so does
    // this.
    const redirectParams = new URLSearchParams(/\?([^#]*)/.exec(headers.get('location') ?? '')?.[1]);
    const error = redirectParams.get('error');
    if (error === 'invalid_scope' && scopes === 'all')
      return this.#checkAuthorization(provider, redirectUri, 'basic');
    if (error !== null)
      throw new ProviderError(
        'refused',
        `the provider reported: ${redirectParams.get('error_description') ?? error}`,
      );

    // The response may have taken up to the timeout, so its `Date` gets that much more tolerance.
    const skewS = Math.round(Math.abs(Date.parse(headers.get('date') ?? '') - this.#clock.nowMs()) / 1_000);
    if (skewS > CLOCK_TOLERANCE_S + TIMEOUT_S)
      throw new ProviderError('refused', `the provider's clock differs from the cluster's by ${skewS} s`);
    return authorization;
  }

  /** The library's configuration for this provider. Without `method`, it sends no client secret. */
  async #configOf(provider: Provider, method?: ClientAuth): Promise<Oidc.Configuration> {
    const [oidc, server] = await Promise.all([loadOidc(), this.#metadataOf(provider)]);
    const { client } = provider;
    const clocks = {
      [oidc.clockTolerance]: CLOCK_TOLERANCE_S,
      [oidc.clockSkew]: Math.round(this.#clock.skewMs / 1_000),
    };

    // The library accepts each algorithm that the provider lists, and some list `none`.
    const metadata =
      provider.signature === 'on'
        ? { ...server, id_token_signing_alg_values_supported: checkedAlgorithms(server) }
        : server;

    const config = new oidc.Configuration(metadata, client, clocks, clientAuthFor(oidc, method, provider));
    config.timeout = TIMEOUT_S;
    config[oidc.customFetch] = failingWithoutKeys(
      providerFetch(this.#https, provider.issuer),
      server.jwks_uri,
    );
    return config;
  }

  /**
   * Returns the provider's cached discovery document. A stale one is used while the provider does not
   * respond.
   */
  async #metadataOf({ issuer, client }: Provider): Promise<Oidc.ServerMetadata> {
    const cached = this.#discovered?.issuer === issuer ? this.#discovered : null;
    if (cached !== null && this.#nowMs() - cached.sinceMs < DISCOVERY_TTL_MS) return cached.server;

    try {
      const server = await this.#discover(issuer, client);
      this.#discovered = { issuer, sinceMs: this.#nowMs(), server };
      return server;
    } catch (error) {
      if (cached !== null) {
        // Backdate the entry, so that it expires again in `RETRY_AFTER_MS`.
        this.#discovered = { ...cached, sinceMs: this.#nowMs() - DISCOVERY_TTL_MS + RETRY_AFTER_MS };
        return cached.server;
      }
      throw asProviderError(error);
    }
  }

  async #discover(issuer: string, client: string): Promise<Oidc.ServerMetadata> {
    const oidc = await loadOidc();
    const options = { timeout: TIMEOUT_S, [oidc.customFetch]: providerFetch(this.#https, issuer) };
    try {
      return (await oidc.discovery(new URL(issuer), client, undefined, undefined, options)).serverMetadata();
    } catch (error) {
      // The library rejects a document whose issuer differs from the URL, but attaches it to the error. It is
      // accepted if the difference is only a final slash.
      const { attribute, body } = Object((error as Error).cause) as Mismatch;
      if (attribute === 'issuer' && body !== undefined) {
        if (DIFFERENCES.issuerSuffix.variants.some((suffix) => body.issuer === issuer + suffix)) return body;
        throw new ProviderError('refused', `the provider's issuer is ${body.issuer}, not ${issuer}`);
      }

      const status = statusOf(error);
      if (status === 0) throw error;
      const why = `${issuer} has no OpenID Connect discovery document (status ${status})`;
      throw new ProviderError(status >= 500 ? 'unreachable' : 'refused', why, { cause: error });
    }
  }
}

const isHmac = (algorithm: string): boolean => algorithm.startsWith('HS');

/**
 * The algorithms that the signature check accepts. An HMAC, such as HS256, proves no more than TLS does,
 * because its key travels in the request for the token. It counts only if the provider offers nothing else.
 * Otherwise a forged token could avoid the check by naming it.
 */
function checkedAlgorithms(server: Oidc.ServerMetadata): string[] {
  const listed: unknown = server.id_token_signing_alg_values_supported;
  const signing = Array.isArray(listed) ? listed.map(String).filter((it) => it !== 'none') : ['RS256'];
  return signing.every(isHmac) ? signing : signing.filter((it) => !isHmac(it));
}

/** Whether ID tokens are verified with the provider's published keys. */
const usesPublicKeys = ({ signature }: Provider, server: Oidc.ServerMetadata): boolean =>
  signature === 'on' && !checkedAlgorithms(server).some(isHmac);

/** Names the key set in its HTTP errors. Its 401 would otherwise look like a rejected client secret. */
const failingWithoutKeys =
  (send: Oidc.CustomFetch, keysUrl: string | undefined): Oidc.CustomFetch =>
  async (url, options) => {
    const response = await send(url, options);
    if (url !== keysUrl || response.status === 200) return response;
    throw new ProviderError('unreachable', `its key set ${url} responded with status ${response.status}`);
  };

function clientAuthFor(
  oidc: typeof Oidc,
  method: ClientAuth | undefined,
  { client, secret }: Provider,
): Oidc.ClientAuth {
  if (secret === '' || method === undefined) return oidc.None();
  if (method === 'client_secret_post') return oidc.ClientSecretPost(secret);
  if (method === 'client_secret_basic') return oidc.ClientSecretBasic(secret);

  // The remaining method is Basic authentication without the form encoding that the library applies.
  const credentials = Buffer.from(`${client}:${secret}`).toString('base64');
  return (_server, _client, _body, headers) => headers.set('authorization', `Basic ${credentials}`);
}

/**
 * The cause of the library's error for a discovery document (`body`) with an unexpected value in `attribute`.
 */
interface Mismatch {
  readonly attribute?: string;
  readonly body?: Oidc.ServerMetadata;
}

/**
 * Returns the scopes to request. An extra scope is added only if the provider lists it, because some
 * providers reject others.
 */
function scopesFor(provider: Provider, { scopes_supported: offered = [] }: Oidc.ServerMetadata): string {
  const needed = DIFFERENCES.claimScope.variants.filter(
    ({ claim, scope }) => claim === requiredClaim(provider) && offered.includes(scope),
  );
  return [BASIC_SCOPES, ...needed.map(({ scope }) => scope)].join(' ');
}

/** An error of the library, with the provider's OAuth error if it sent one. */
interface OAuthError extends Error {
  readonly error?: string;
  readonly error_description?: string;
  readonly status?: number;
}

/** The HTTP status that caused the error; 0 if none did. */
function statusOf(error: unknown): number {
  const { status = 0, cause } = error as OAuthError;
  return cause instanceof Response ? cause.status : status;
}

function isClientRejected(error: unknown): boolean {
  const { error: code = '' } = error as OAuthError;
  const status = statusOf(error);
  return status === 401 || (status !== 0 && ['invalid_client', 'unauthorized_client'].includes(code));
}

/**
 * Converts an error of the library. Uses the innermost cause's message, because that names the claim or
 * parameter.
 */
function asProviderError(error: unknown): ProviderError {
  let detail = '';
  let cause = error;
  for (; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof ProviderError) return cause;
    detail = cause.message;
  }

  // The library's message does not name the algorithm that it has refused.
  const { header, expected } = Object(cause) as { header?: { alg?: unknown }; expected?: unknown };
  if (typeof header?.alg === 'string' && expected !== undefined)
    detail = `the ID token's algorithm is ${header.alg}, but must be one of ${JSON.stringify(expected)}`;

  const { error: code, error_description: reported = code } = error as OAuthError;
  const status = statusOf(error);
  const why = status === 0 ? detail : `the provider responded with status ${status} (${detail})`;
  return new ProviderError('refused', reported === undefined ? why : `the provider reported: ${reported}`, {
    cause: error,
  });
}

/**
 * Creates the fetch function for a provider. It uses only HTTPS, follows no redirects, and limits the size of
 * responses. With `reads` set to `headers`, it discards the body.
 */
const providerFetch =
  (https: OutgoingHttps, issuer: string, reads: 'headers' | 'body' = 'body'): Oidc.CustomFetch =>
  async (address, { method, headers, body, signal = AbortSignal.timeout(TIMEOUT_S * 1_000) }) => {
    const url = new URL(address);
    const failure = (why: string, cause?: unknown): ProviderError =>
      new ProviderError('unreachable', `${url.host} ${why}`, { cause });

    // The operator has named only the issuer. Any other host comes from the discovery document.
    const reach = url.origin === new URL(issuer).origin ? 'any' : 'private-if-direct';
    const form = body === undefined || body === null ? undefined : String(body as URLSearchParams);
    const response = await https.request(url, { reach, method, headers, body: form, signal });
    if (response.kind !== 'answered') throw failure(`cannot be reached: ${response.cause}`);

    if (reads === 'headers') response.body.destroy();
    const content = reads === 'headers' ? Buffer.alloc(0) : await readLimited(response.body);
    if (typeof content === 'string') throw failure(content);

    const { status } = response;
    try {
      return new Response(status === 204 ? null : content, { status, headers: response.headers });
    } catch (error) {
      // The status is invalid, or allows no body.
      throw failure(`responded with status ${status}`, error);
    }
  };
