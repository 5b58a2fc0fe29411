import { Agent, AgentMetrics, loadAgentConfig } from '@coffer/agent';
import type { AgentConfig, AgentKind, AgentWorld } from '@coffer/agent';
import { ConfigError, optional } from '@coffer/config';
import type { ConfigNote } from '@coffer/config';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { keepPidFile, stayAlive, surviveSignals } from '@coffer/server/daemon';
import type { CommandContext } from '../command.ts';
import { CommandError } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { clientSettings } from '../http-flags.ts';
import { loginMethod } from '../login-methods.ts';
import { AgentLog } from './agent-log.ts';

/**
 * `coffer agent` and `coffer proxy`: runs until it is told to end, or has done what it should.
 *
 * @returns the exit code: 0 after SIGINT and SIGTERM, that of the program of `exec`, else 1
 */
export async function runAgent(kind: AgentKind, context: CommandContext): Promise<number> {
  surviveSignals();
  const { print } = context;
  const load = (): AgentConfig => readConfig(kind, context);
  const config = load();
  const agentLog = await told(kind, () => new AgentLog(context, config));
  const { log } = agentLog;
  const metrics = new AgentMetrics(kind, config.telemetry, systemClock);
  const agent = await told(kind, () => new Agent(config, worldOf(context, config, { log, metrics })));
  if (config.pidFile !== undefined) keepPidFile(config.pidFile);
  // Scripts wait for this line.
  const vaultName = kind === 'agent' ? 'Vault Agent' : 'Vault Proxy';
  const name = context.program === 'vault' ? vaultName : `Coffer ${kind}`;
  const started = `==> ${name} started! Log data will stream in below:\n`;
  const runtime = `Node.js: ${process.versions.node}\nOpenSSL: ${process.versions.openssl}\n`;
  tellNotes(config.notes, log);
  for (const warning of config.warnings) log.warn(warning);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const)
    process.on(signal, () => {
      log.info('shutdown requested', { signal });
      agent.interrupt();
    });
  process.on('SIGHUP', () => reload(agent, load, agentLog));
  await sendMetrics(kind, config, { log, metrics });
  let code = 1;
  try {
    code = await stayAlive(() => told(kind, () => agent.run(() => print.line(`${started}\n${runtime}`))));
    await agentLog.reopen();
    return code;
  } finally {
    // Connections to the server, and listeners of an agent that could not start, would hold the process up.
    systemClock.after(0, () => process.exit(code));
  }
}

/** Does what may fail for reasons that the operator can mend. @throws CommandError */
async function told<T>(kind: AgentKind, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw isMistake(error) ? new CommandError(`Error starting the ${kind}: ${error.message}`, 1) : error;
  }
}

/** @throws UsageError, CommandError for mistakes in the files */
function readConfig(kind: AgentKind, { flags, env }: CommandContext): AgentConfig {
  const paths = flags.texts('config');
  if (paths.length === 0) throw new UsageError('Must specify exactly at least one config path using -config');
  try {
    const config = loadAgentConfig(paths, kind, env);
    return {
      ...config,
      exitAfterAuth: flags.boolOr('exit-after-auth') ?? config.exitAfterAuth,
      ...optional('logRotateBytes', flags.int('log-rotate-bytes')),
      ...optional(
        'logRotateSeconds',
        flags.has('log-rotate-duration') ? flags.seconds('log-rotate-duration') : undefined,
      ),
      ...optional('logRotateMaxFiles', flags.int('log-rotate-max-files')),
    };
  } catch (error) {
    throw error instanceof ConfigError
      ? new CommandError(`Error loading the configuration: ${error.message}`, 1)
      : error;
  }
}

type Watchers = Pick<AgentWorld, 'log' | 'metrics'>;

async function sendMetrics(kind: AgentKind, { telemetry }: AgentConfig, { log, metrics }: Watchers): Promise<void> {
  if (
    !telemetry ||
    !(telemetry.statsdAddress ?? telemetry.statsiteAddress ?? telemetry.dogstatsdAddress ?? telemetry.otlpEndpoint)
  )
    return;
  // Few agents have a collector, and the others need not hold its client.
  const { sendFigures } = await import('@coffer/server/send-figures');
  await sendFigures(telemetry, `coffer-${kind}`, () => metrics.figures(), log.named('telemetry'));
}

/** Flags come before the environment, and that before the files. */
function worldOf(context: CommandContext, config: AgentConfig, watchers: Watchers): AgentWorld {
  const given = Object.entries(context.env).filter(([name, value]) => value && !name.endsWith('_AGENT_ADDR'));
  const env = { ...config.server, ...Object.fromEntries(given) };
  return {
    settings: { ...clientSettings(context.flags, env, undefined), wrapTtl: undefined },
    loginMethod: (type) => loginMethod(type, context),
    ...watchers,
    print: (bytes) => void process.stdout.write(bytes),
    clock: systemClock,
    random: systemRandom,
    env: context.env,
  };
}

function tellNotes(notes: readonly ConfigNote[], log: Log): void {
  for (const { key, file, position, kind, reason } of notes)
    log.warn(
      `the configuration has a key that ${kind === 'unknown' ? 'is unknown' : 'is not supported and has no effect'}`,
      {
        member: key,
        ...optional('reason', reason),
        at: `${file}:${String(position.line)}:${String(position.column)}`,
      },
    );
}

/** The configuration in use stays where the new configuration has a mistake. */
function reload(agent: Agent, load: () => AgentConfig, agentLog: AgentLog): void {
  const { log } = agentLog;
  void agentLog.reopen();
  try {
    const config = load();
    agentLog.configure(config);
    agent.reload(config);
    log.info('reloaded');
  } catch (error) {
    if (!isMistake(error)) throw error;
    log.error('reload failed; keeping the current configuration', { error });
  }
}

/** Mistakes of files, and none of the program. */
const isMistake = (error: unknown): error is Error =>
  error instanceof Error &&
  (error instanceof CommandError ||
    ['TemplateError', 'CacheFileError', 'SinkError', 'ConfigError'].includes(error.name) ||
    'syscall' in error);
