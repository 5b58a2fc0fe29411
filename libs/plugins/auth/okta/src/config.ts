import { badRequest, singleton } from '@coffer/sdk';
import type { ReadableView, TokenParameters } from '@coffer/sdk';

/** The organization whose people may log in. */
export interface Config {
  readonly organization: string;
  /** Secret. By it the groups of people are read; '' where they have only those that they get here. */
  readonly apiToken: string;
  /** The domain of Okta: `okta.com`, `okta-emea.com`, `oktapreview.com`; '' to go by `isProduction`. */
  readonly domain: string;
  /** False stands for `oktapreview.com`. Kept only without a `domain`. */
  readonly isProduction?: boolean;
  readonly skipsSecondFactor: boolean;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older: readonly string[];
}

/** The server that is told passwords: organization and domain. */
export const serverOf = ({ organization, domain, isProduction = true }: Config): readonly string[] => [
  organization,
  domain || (isProduction ? 'okta.com' : 'oktapreview.com'),
];

export const configs = singleton<Config>('config');

/** @throws RequestError where nothing is configured */
export async function configOf(view: ReadableView): Promise<Config> {
  const found = await configs.get(view);
  if (!found) throw badRequest('Okta auth method not configured');
  return found;
}
