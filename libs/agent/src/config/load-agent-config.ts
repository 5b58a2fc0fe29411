import { ConfigError, filesOf, optional, parseFile, readAddress, readTls } from '@coffer/config';
import type { Block, BlockReader } from '@coffer/config';
import type { AgentConfig, AgentListenerConfig, PersistConfig, TemplateSettings } from './agent-config.ts';
import { ACCOUNT_TOKEN_FILE } from '../files/account-token.ts';
import { FileReader, fileMode } from './members.ts';
import { readAutoAuth } from './read-auto-auth.ts';
import { readWorkloadApi } from './read-workload-api.ts';
import { USUAL_SETTINGS, readEnvTemplate, readExec, readTemplate, readTemplateSettings } from './read-templates.ts';

/** Which of the two programs reads a file. A proxy has no templates. */
export type AgentKind = 'agent' | 'proxy';

/** Known, and doing nothing: told at the start. */
const NOT_IN_EFFECT = {
  disable_idle_connections: 'any',
  disable_keep_alives: 'any',
} as const;

const LOG_LEVELS = ['trace', 'debug', 'info', 'notice', 'warn', 'warning', 'error', 'err', 'off'] as const;

/**
 * Loads files, and of folders all their `.hcl` and `.json` files. Lists of them are added up, of single settings the
 * last one counts.
 *
 * @throws ConfigError with file, line, column and what was expected
 */
export function loadAgentConfig(paths: readonly string[], kind: AgentKind): AgentConfig {
  const files = paths.flatMap(filesOf).map(parseFile);
  const [first] = files;
  if (!first) throw new ConfigError(paths[0] ?? 'configuration', undefined, 'expected at least one configuration file');
  const parts = files.map(({ name, body }) => readFile(new FileReader(name, body), kind));
  const config = parts.reduce((before, later) => ({
    ...before,
    ...later,
    server: { ...before.server, ...later.server },
    templateSettings: { ...before.templateSettings, ...later.templateSettings },
    exitAfterAuth: before.exitAfterAuth || later.exitAfterAuth,
    caches: before.caches || later.caches,
    useToken: later.useToken === 'no' ? before.useToken : later.useToken,
    sinks: [...before.sinks, ...later.sinks],
    listeners: [...before.listeners, ...later.listeners],
    templates: [...before.templates, ...later.templates],
    envTemplates: [...before.envTemplates, ...later.envTemplates],
    notes: [...before.notes, ...later.notes],
  }));
  const whole = { ...config, templateSettings: { ...USUAL_SETTINGS, ...config.templateSettings } };
  checkTogether(whole, first.name);
  return whole;
}

/** One file of several. */
type Part = Omit<AgentConfig, 'templateSettings'> & { readonly templateSettings: Partial<TemplateSettings> };

function readFile(file: FileReader, kind: AgentKind): Part {
  const { top } = file;
  const server = file.only(top, 'vault');
  const autoAuth = file.only(top, 'auto_auth');
  const cache = file.only(top, 'cache');
  const proxy = file.only(top, 'api_proxy');
  const exec = kind === 'agent' ? file.only(top, 'exec') : undefined;
  const { values, retriesMax } = server ? file.in(server, (reader) => readServer(file, reader)) : { values: {} };
  const cached = cache && file.in(cache, (reader) => ({ token: tokenUse(reader), persist: readPersist(file, reader) }));
  const proxyToken = proxy && file.in(proxy, readProxy);
  const settings = kind === 'agent' ? file.only(top, 'template_config') : undefined;
  const workloads = kind === 'agent' ? file.only(top, 'workload_api') : undefined;
  const blocks = (name: string): readonly Block[] => (kind === 'agent' ? top.blocks(name) : []);
  const config = {
    ...optional('pidFile', top.text('pid_file') || undefined),
    exitAfterAuth: top.bool('exit_after_auth') ?? false,
    ...optional('logLevel', top.word('log_level', LOG_LEVELS)),
    ...optional('logFormat', top.word('log_format', ['standard', 'json'] as const)),
    ...optional('logFile', top.text('log_file') || undefined),
    ...optional('logRotateBytes', top.int('log_rotate_bytes', { min: 0, max: Number.MAX_SAFE_INTEGER })),
    ...optional('logRotateSeconds', top.duration('log_rotate_duration')),
    ...optional('logRotateMaxFiles', top.int('log_rotate_max_files', { min: -1, max: Number.MAX_SAFE_INTEGER })),
    server: values,
    ...(autoAuth ? readAutoAuth(file, autoAuth) : { sinks: [] }),
    caches: cache !== undefined,
    ...optional('persist', cached?.persist),
    useToken: proxyToken ?? cached?.token ?? 'no',
    listeners: file.typed(top, 'listener').map((block) => readListener(file, block)),
    ...optional('workloadApi', workloads && readWorkloadApi(file, workloads)),
    templates: blocks('template').map((block) => readTemplate(file, block)),
    envTemplates: blocks('env_template').map((block) => readEnvTemplate(file, block)),
    ...optional('exec', exec && readExec(file, exec)),
    ...optional('telemetry', file.telemetry()),
    templateSettings: {
      ...(settings && readTemplateSettings(file, settings)),
      ...optional('retriesMax', retriesMax),
    },
  };
  return { ...config, notes: [...file.notes, ...top.notInEffect(NOT_IN_EFFECT), ...top.rest()] };
}

/** Settings of `vault { … }`, and their names in the environment. */
const SERVER_MEMBERS: Readonly<Record<string, string>> = {
  address: 'VAULT_ADDR',
  ca_cert: 'VAULT_CACERT',
  ca_path: 'VAULT_CAPATH',
  client_cert: 'VAULT_CLIENT_CERT',
  client_key: 'VAULT_CLIENT_KEY',
  tls_server_name: 'VAULT_TLS_SERVER_NAME',
  namespace: 'VAULT_NAMESPACE',
};

function readServer(
  file: FileReader,
  reader: BlockReader,
): { readonly values: Readonly<Record<string, string>>; readonly retriesMax?: number } {
  const values = Object.entries(SERVER_MEMBERS).flatMap(([name, variable]) => {
    const text = reader.text(name);
    return text ? [[variable, text] as const] : [];
  });
  const skips = reader.bool('tls_skip_verify');
  const retry = file.only(reader, 'retry');
  const retriesMax = retry && file.in(retry, (inner) => inner.int('num_retries', { min: -1, max: 1_000_000 }));
  return {
    values: { ...Object.fromEntries(values), ...(skips ? { VAULT_SKIP_VERIFY: 'true' } : {}) },
    // 0 stands for the usual number, -1 for none.
    ...optional('retriesMax', retriesMax === 0 ? undefined : retriesMax && Math.max(retriesMax, 0)),
  };
}

function tokenUse(reader: BlockReader): AgentConfig['useToken'] | undefined {
  if (!reader.has('use_auto_auth_token')) return undefined;
  if (reader.text('use_auto_auth_token')?.toLowerCase() === 'force') return 'force';
  return reader.bool('use_auto_auth_token') ? 'yes' : 'no';
}

function readPersist(file: FileReader, reader: BlockReader): PersistConfig | undefined {
  const [block] = file.typed(reader, 'persist');
  if (!block) return undefined;
  if (block.type !== 'kubernetes') throw reader.error(block.at, `persist "${block.type}": expected "kubernetes"`);
  return file.in(block, (inner) => {
    inner.text('type');
    const path = inner.text('path');
    if (!path) throw inner.error(block.at, 'persist: path is missing: the folder that the cache is kept in');
    return {
      path,
      keepsAfterImport: inner.bool('keep_after_import') ?? false,
      exitsOnError: inner.bool('exit_on_err') ?? false,
      accountTokenFile: inner.text('service_account_token_file') || ACCOUNT_TOKEN_FILE,
    };
  });
}

function readProxy(reader: BlockReader): AgentConfig['useToken'] | undefined {
  // Answers of standbys are never older than what was written before, so that there is nothing to be done.
  reader.text('enforce_consistency');
  reader.text('when_inconsistent');
  return tokenUse(reader);
}

const readListener = (file: FileReader, block: Block): AgentListenerConfig =>
  file.in(block, (reader) => {
    const isUnix = block.type === 'unix';
    if (!isUnix && block.type !== 'tcp')
      throw reader.error(block.at, `listener "${block.type}": expected "tcp" or "unix"`);
    reader.text('type');
    const address = isUnix ? reader.text('address') : (readAddress(reader, 'address') ?? '127.0.0.1:8200');
    if (!address) throw reader.error(block.at, 'listener "unix": address is missing: the path of the socket');
    const isPlain = reader.bool('tls_disable') ?? isUnix;
    const api = [file.only(reader, 'agent_api'), file.only(reader, 'proxy_api')].filter((one) => one !== undefined);
    const quits = api.map((one) => file.in(one, (inner) => inner.bool('enable_quit') ?? false));
    return {
      address,
      isUnix,
      ...optional('socketMode', fileMode(reader, 'socket_mode')),
      ...optional('socketUser', reader.text('socket_user')),
      ...optional('socketGroup', reader.text('socket_group')),
      ...(isPlain ? {} : { tls: readTls(reader) }),
      asksForHeader: reader.bool('require_request_header') ?? false,
      mayQuit: quits.includes(true),
      servesMetricsOnly: reader.word('role', ['default', 'metrics_only'] as const) === 'metrics_only',
    };
  });

/** What only the whole can contradict. */
function checkTogether(config: AgentConfig, file: string): void {
  const refuse = (text: string): ConfigError => new ConfigError(file, undefined, text);
  const { method, listeners, templates, envTemplates, exec, caches, useToken, workloadApi } = config;
  if (!method && workloadApi) throw refuse('workload_api: expected an auto_auth block, too: it says how to log in');
  if (method?.wrapTtl && workloadApi) throw refuse('auto_auth: a wrapped token cannot be used for workload_api');
  if (!method && useToken !== 'no') throw refuse('use_auto_auth_token: expected an auto_auth block, too');
  if (!method && templates.length + envTemplates.length > 0)
    throw refuse('template: expected an auto_auth block, too: it says how to log in');
  const users = [...config.sinks, ...listeners, ...templates, ...envTemplates, ...(workloadApi ? [workloadApi] : [])];
  if (method && users.length === 0)
    throw refuse('auto_auth: expected a sink, a listener or a template, too: nothing would use the token');
  if (method?.wrapTtl && useToken !== 'no') throw refuse('auto_auth: a wrapped token cannot be used for requests');
  if (method?.wrapTtl && templates.length + envTemplates.length > 0)
    throw refuse('auto_auth: a wrapped token cannot be used for templates');
  if (caches && listeners.length === 0) throw refuse('cache: expected a listener block, too');
  if (!exec && envTemplates.length > 0) throw refuse('env_template: expected an exec block, too: the program to start');
  if (exec && envTemplates.length === 0) throw refuse('exec: expected an env_template block, too');
  if (exec && templates.length > 0) throw refuse('exec: expected no template block beside it, only env_template');
  if (!method && listeners.length === 0) throw refuse('expected an auto_auth or a listener block');
}
