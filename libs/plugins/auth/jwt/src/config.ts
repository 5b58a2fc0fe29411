import { fingerprintOf, publicKeyOf } from '@coffer/jwt-keys';
import type { SigningAlgorithm } from '@coffer/jwt-keys';
import { singleton } from '@coffer/sdk';
import type { LoginGrant } from '@coffer/sdk';

/** Where a set of keys is, and which authorities its server may have. */
export interface KeySetPlace {
  readonly url: string;
  /** PEM; those of the system if empty. */
  readonly caPem: string;
}

/** The issuer whose tokens a mount takes. Exactly one of `discoveryUrl`, `keySets` and `publicKeys` is not empty. */
export interface Config {
  /** Another one with each write: what was made of the former configuration is made anew. */
  readonly revision: string;
  readonly discoveryUrl: string;
  readonly discoveryCaPem: string;
  /** With id and secret people log in with a browser, too. */
  readonly clientId: string;
  readonly clientSecret: string;
  readonly responseMode: string;
  readonly responseTypes: readonly string[];
  readonly keySets: readonly KeySetPlace[];
  /** Whether the key sets were written as `jwks_pairs`. */
  readonly inPairs: boolean;
  /** PEM. */
  readonly publicKeys: readonly string[];
  /** Empty: all that are safe. */
  readonly algorithms: readonly SigningAlgorithm[];
  /** Empty: any. */
  readonly boundIssuer: string;
  readonly defaultRole: string;
  readonly provider: Readonly<Record<string, unknown>>;
  /** Names that the certificates of all these servers may have, in place of those in the URLs. */
  readonly serverNames: readonly string[];
  readonly namespaceInState: boolean;
  /** Only read back; missing in older records. */
  readonly ignoredExtensions?: readonly string[];
  /** A `jwks_ca_pem` that came without `jwks_url`. Only read back; missing in older records. */
  readonly unusedCaPem?: string;
}

/** The issuer whose tokens a mount takes, as far as the configuration names it; '' where its keys alone say it. */
export const issuerNamed = ({ discoveryUrl, boundIssuer }: Config): string => discoveryUrl || boundIssuer;

export const configs = singleton<Config>('config');

/** Whether people may log in with a browser. */
export const hasClient = ({ clientId, clientSecret }: Config): boolean => clientId !== '' && clientSecret !== '';

/** The places that the mount fetches its keys from. */
export const keyUrlsOf = ({ discoveryUrl, keySets }: Config): readonly string[] =>
  discoveryUrl === '' ? keySets.map(({ url }) => url) : [discoveryUrl];

/** See `trustGrants`. */
export function trustOf(config: Config): LoginGrant['bindings'] {
  const fingerprints = config.publicKeys.map((pem) => fingerprintOf(publicKeyOf(pem).key));
  return {
    keys: [...fingerprints, ...keyUrlsOf(config)],
    algorithms: config.algorithms,
    issuer: config.boundIssuer === '' ? [] : [config.boundIssuer],
    client: config.clientId === '' ? [] : [config.clientId],
  };
}
