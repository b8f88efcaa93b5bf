/** One way in which OpenID Connect providers differ. */
interface Difference<Variant> {
  /** The variants that Conclave accepts, in the order in which it tries them. */
  readonly variants: readonly Variant[];
  /** The documents that describe them. `owner/name: path` is a file on GitHub. */
  readonly sources: readonly string[];
}

const row = <const Variant>(variants: readonly Variant[], ...sources: string[]): Difference<Variant> => ({
  variants,
  sources,
});

const AUTHENTIK_SCOPES = 'goauthentik/authentik: blueprints/system/providers-oauth2.yaml';

/**
 * What differs between providers. Every row applies to every provider, so nothing depends on recognizing a
 * vendor.
 */
export const DIFFERENCES = {
  /**
   * The suffix that the provider's issuer may have beyond the configured URL. Authentik's issuer ends in a
   * slash.
   */
  issuerSuffix: row(['', '/'], 'goauthentik/authentik: authentik/providers/oauth2/urls.py'),

  /**
   * How the client sends its secret. Authelia offers both methods, but accepts only the one that the client
   * was registered with. Glewlwyd does not decode the form encoding that RFC 6749 §2.3.1 requires in the
   * header.
   */
  clientAuth: row(
    ['client_secret_post', 'client_secret_basic', 'unencoded_basic'],
    'observed with Glewlwyd 2.7.5',
    'authelia/authelia: docs/content/configuration/identity-providers/openid-connect/clients.md',
  ),

  /**
   * The scope that releases a claim. Authelia and Okta send `groups` only on request, and Authentik `roles`.
   */
  claimScope: row(
    [
      { claim: 'groups', scope: 'groups' },
      { claim: 'roles', scope: 'entitlements' },
      { claim: 'entitlements', scope: 'entitlements' },
    ],
    'https://www.authelia.com/integration/openid-connect/openid-connect-1.0-claims/',
    'https://github.com/gibson9583/oie-oidc-auth/wiki/Provider-Okta',
    AUTHENTIK_SCOPES,
  ),

  /** What precedes the name of a top-level group. Keycloak sends paths, such as `/chat`. */
  groupPrefix: row(
    ['', '/'],
    'keycloak/keycloak: services/src/main/java/org/keycloak/protocol/oidc/mappers/GroupMembershipMapper.java',
  ),

  /** The claims that replace `groups` for a user with too many. Entra's limit is 200. */
  groupOverage: row(
    ['_claim_names', 'hasgroups'],
    'MicrosoftDocs/entra-docs: docs/identity-platform/id-token-claims-reference.md',
  ),

  /**
   * The claim that marks an address as verified. Entra has only the optional `xms_edov`, and Authentik always
   * sends false.
   */
  verifiedClaim: row(
    ['email_verified', 'xms_edov'],
    'MicrosoftDocs/entra-docs: docs/identity-platform/optional-claims-reference.md',
    AUTHENTIK_SCOPES,
  ),

  /** The values of that claim that mean yes. Cognito sends a string. */
  verifiedValue: row([true, 'true'], 'https://github.com/zitadel/oidc/issues/137'),

  /** Further values that mean yes, but only in one claim. Entra sends either `true` or `"1"`. */
  verifiedValueOfClaim: row(
    [{ claim: 'xms_edov', value: '1' }],
    'supabase/auth: internal/api/provider/oidc.go',
  ),

  /** The claim with the username. GitLab uses `nickname`. */
  username: row(
    ['preferred_username', 'nickname'],
    'gitlabhq/gitlabhq: doc/integration/openid_connect_provider.md',
  ),

  /** The claims that form the full name. A provider may send only the parts. */
  fullName: row(
    [['name'], ['given_name', 'family_name']],
    'awsdocs/amazon-cognito-developer-guide: doc_source/userinfo-endpoint.md',
  ),
} as const;
