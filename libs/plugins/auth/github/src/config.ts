import { badRequest, singleton } from '@coffer/sdk';
import type { ReadableView, TokenParameters } from '@coffer/sdk';

/** The organization whose members may log in. */
export interface Config {
  readonly organization: string;
  /** An organization may get another name, and another one the former: this number stays. */
  readonly organizationId: number;
  /** Of the API, with a slash at its end; '' for that of github.com. */
  readonly baseUrl: string;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older: readonly string[];
}

export const configs = singleton<Config>('config');

/** @throws RequestError where nothing is configured */
export async function configOf(view: ReadableView): Promise<Config> {
  const found = await configs.get(view);
  if (!found) throw badRequest('configuration has not been set');
  return found;
}
