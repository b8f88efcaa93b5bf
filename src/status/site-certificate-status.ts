/* The field `siteCertificate` of `/status`, which describes the certificate that the cluster holds. */

/** What an operator must look at after an order has failed. */
export type OrderFailureCause = 'dns' | 'port-80' | 'authority';

export interface SiteCertificateStatus {
  /** `none` until an operator has chosen one. */
  readonly source: 'none' | 'acme' | 'given';
  /** The URL of the ACME directory. Only operators receive it. */
  readonly directory?: string;
  /** The SHA-256 fingerprint of the certificate that this node serves, as `AB:CD:…`; null if it has none. */
  readonly fingerprint: string | null;
  /** Whether that certificate is for the site's name, and within its dates. */
  readonly isValid: boolean;
  /** Null while no certificate needs to be ordered. `at` and `retryAt` are ISO 8601. */
  readonly order:
    | null
    | { readonly state: 'running' }
    | {
        readonly state: 'failed';
        readonly cause: OrderFailureCause;
        readonly why: string;
        readonly at: string;
        readonly retryAt: string;
      };
}
