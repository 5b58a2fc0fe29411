export { Agent } from './agent.ts';
export type { AgentConfig, AgentKind } from './config/agent-config.ts';
export { loadAgentConfig } from './config/load-agent-config.ts';
export { AgentMetrics } from './telemetry/agent-metrics.ts';
export type { AgentLogin, AgentWorld } from './world.ts';
