import type { ApiResponse, ClientSettings } from '@coffer/api-client';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { LoginMethod, LoginSession } from '@coffer/login-method';
import type { AgentMetrics } from './telemetry/agent-metrics.ts';

/** A method as `coffer login` has it, whose answer is that of the server. */
export type AgentLogin = Pick<LoginMethod, 'defaultPath'> & {
  login(session: LoginSession<ApiResponse>): Promise<ApiResponse | undefined>;
};

/** What the agent needs of the program around it. */
export interface AgentWorld {
  /** How the server is reached; without a token. */
  readonly settings: ClientSettings;
  /** Loads the code of a method when it is needed. */
  readonly loginMethod: (type: string) => Promise<AgentLogin | undefined>;
  readonly log: Log;
  /** Writes to the standard output. */
  readonly print: (bytes: Buffer) => void;
  readonly metrics: AgentMetrics;
  readonly clock: Clock;
  readonly random: Random;
  readonly env: Readonly<Record<string, string | undefined>>;
}
