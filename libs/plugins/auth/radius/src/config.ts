import { singleton } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

/** How a mount asks its server, and what its tokens are like. */
export interface Config {
  readonly host: string;
  readonly port: number;
  readonly secret: string;
  readonly unregisteredUserPolicies: readonly string[];
  readonly dialTimeoutSeconds: number;
  readonly readTimeoutSeconds: number;
  readonly nasPort: number;
  readonly nasIdentifier: string;
  readonly parameters: TokenParameters;
}

/** The server that is told passwords. */
export const serverOf = ({ host, port }: Config): readonly string[] => [host, String(port)];

export const configs = singleton<Config>('config');
