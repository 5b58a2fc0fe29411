import { isDeepStrictEqual } from 'node:util';
import type { AgentConfig } from './agent-config.ts';

/** Stanzas that are read at the start alone, and what they become. */
const FIXED: Readonly<Record<string, readonly (keyof AgentConfig)[]>> = {
  api_proxy: ['useToken', 'prependsNamespace'],
  auto_auth: ['method', 'sinks'],
  cache: ['caches', 'persist', 'skipsLeases', 'staticCache'],
  disable_keep_alives: ['withoutKeepAlive'],
  exec: ['exec'],
  listener: ['listeners'],
  pid_file: ['pidFile'],
  telemetry: ['telemetry'],
  template_config: ['templateSettings'],
  vault: ['server'],
  workload_api: ['workloadApi'],
};

/** The stanzas whose change takes no effect by a reload. */
export const changedFixedStanzas = (before: AgentConfig, now: AgentConfig): readonly string[] =>
  Object.entries(FIXED)
    .filter(([, members]) => members.some((member) => !isDeepStrictEqual(before[member], now[member])))
    .map(([stanza]) => stanza);
