import { singleton } from '@coffer/sdk';

/** How the API server of the cluster is asked. */
export interface Config {
  /** As it was written: a URL, or `host:port`. */
  readonly host: string;
  /** PEM; '' for the pod's own authority, or for those of the system where `disableLocalCaJwt` is set. */
  readonly caCert: string;
  /** '' for the pod's own token, or for the client's where there is none. */
  readonly tokenReviewerJwt: string;
  /** Public keys in PEM that sign the tokens; without any the API server alone judges the signature. */
  readonly pemKeys: readonly string[];
  readonly issuer: string;
  readonly disableIssValidation: boolean;
  readonly disableLocalCaJwt: boolean;
  readonly useAnnotationsAsAliasMetadata: boolean;
  /** True if missing. Only `false` is stored: a node of data format 7 gives `true` a stricter meaning. */
  readonly denyUncheckedRenewals?: boolean;
}

/** The API server that is shown the tokens of clients. */
export const serverOf = ({ host, caCert }: Config): readonly string[] => [host, caCert];

export const config = singleton<Config>('config');
