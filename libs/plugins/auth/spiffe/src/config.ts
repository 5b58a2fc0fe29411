import { badRequest, singleton } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';

export const PROFILES = ['static', 'https_web_bundle'] as const;

/** The trust domain whose workloads may log in. */
export interface Config {
  /** Another one with each write: the keys are read anew. */
  readonly revision: string;
  readonly trustDomain: string;
  readonly profile: (typeof PROFILES)[number];
  /** For `static`: the bundle, as JSON. */
  readonly bundle: string;
  /** For `https_web_bundle`: where the bundle is. */
  readonly endpointUrl: string;
  /** Authorities that the server there may have, in PEM; those of the system if empty. */
  readonly caPem: string;
  /** What tokens must be for. None: no token is taken. */
  readonly audiences: readonly string[];
}

export const configs = singleton<Config>('config');

/** @throws RequestError where nothing is configured */
export async function configOf(view: ReadableView): Promise<Config> {
  const found = await configs.get(view);
  if (!found) throw badRequest('could not load configuration: write trust_domain to config first');
  return found;
}

/** A bundle in PEM has X.509 authorities only, and no keys for JWT-SVIDs. */
export const hasPemBundle = ({ profile, bundle }: Config): boolean =>
  profile === 'static' && bundle.trimStart().startsWith('-----BEGIN CERTIFICATE-----');

/** The places that the mount fetches its keys from. */
export const keyUrlsOf = ({ profile, endpointUrl }: Config): readonly string[] =>
  profile === 'static' ? [] : [endpointUrl];
