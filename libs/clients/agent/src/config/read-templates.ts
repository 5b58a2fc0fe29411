import { constants } from 'node:os';
import { optional } from '@coffer/config';
import type { Block, BlockReader } from '@coffer/config';
import { parseDurationSeconds } from '@coffer/kernel';
import type {
  EnvTemplateConfig,
  ExecConfig,
  TemplateConfig,
  TemplateSettings,
  TemplateSource,
} from './agent-config.ts';
import { exactSeconds, fileMode, withFraction } from './members.ts';
import type { FileReader } from './members.ts';

const COMMAND_SECONDS = 30;

/** `template`. @throws ConfigError */
export const readTemplate = (file: FileReader, block: Block): TemplateConfig =>
  file.in(block, (reader) => {
    const destination = reader.text('destination');
    if (!destination) throw reader.error(block.at, 'template: destination is missing: the file to render');
    const exec = file.only(reader, 'exec');
    const inner =
      exec && file.in(exec, (body) => ({ command: commandOf(body), seconds: exactSeconds(body, 'timeout') }));
    const outer = { command: commandOf(reader), seconds: exactSeconds(reader, 'command_timeout') };
    if (inner?.command.length && outer.command.length > 0)
      file.warn(reader, 'command', 'has no effect when exec is set');
    return {
      ...readSource(reader, block, 'template'),
      destination,
      ...optional('mode', fileMode(file, reader, 'perms') || undefined),
      ...optional('user', reader.text('user') ?? reader.text('uid')),
      ...optional('group', reader.text('group') ?? reader.text('gid')),
      makesFolders: reader.bool('create_dest_dirs') ?? true,
      keepsBackup: reader.bool('backup') ?? false,
      command: inner?.command.length ? inner.command : outer.command,
      commandTimeoutSeconds: inner?.seconds ?? outer.seconds ?? COMMAND_SECONDS,
      ...waitOf(file, reader),
    };
  });

/** `wait { min = "2s" max = "6s" }`, or `wait = "2s:6s"`. Without a longest wait, it is four times the other. */
function waitOf(file: FileReader, reader: BlockReader): Pick<TemplateConfig, 'waitSeconds' | 'waitSecondsMax'> {
  const block = reader.isText('wait') ? undefined : file.only(reader, 'wait');
  const [waitSeconds = 0, longest] = block
    ? file.in(block, (inner) => [exactSeconds(inner, 'min'), exactSeconds(inner, 'max')])
    : waitsIn(reader);
  return { waitSeconds, waitSecondsMax: longest || 4 * waitSeconds };
}

function waitsIn(reader: BlockReader): readonly (number | undefined)[] {
  const texts = reader.text('wait')?.split(':') ?? [];
  const waits = texts.map((text) => parseDurationSeconds(text.trim()));
  if (waits.length > 2 || waits.some((seconds) => seconds === undefined || seconds < 0))
    throw reader.error(reader.position('wait'), 'wait: expected one duration or two, such as "2s:6s"');
  return texts.map((text, at) => withFraction(text.trim(), waits[at] ?? 0));
}

/** `env_template "NAME"`. @throws ConfigError */
export const readEnvTemplate = (file: FileReader, block: Block): EnvTemplateConfig =>
  file.in(block, (reader) => {
    const name = block.type || reader.text('name');
    if (!name || /[=\0]/.test(name))
      throw reader.error(block.at, 'env_template: expected a name: env_template "NAME" { … }');
    return { ...readSource(reader, block, `env_template "${name}"`), name };
  });

function readSource(reader: BlockReader, block: Block, what: string): TemplateSource {
  const source = reader.text('source') || undefined;
  const contents = reader.text('contents');
  if ((source === undefined) === (contents === undefined))
    throw reader.error(block.at, `${what}: expected exactly one of source and contents`);
  return {
    ...optional('source', source),
    ...optional('contents', contents),
    ...optional('left', reader.text('left_delimiter')),
    ...optional('right', reader.text('right_delimiter')),
    ...optional('sandboxPath', reader.text('sandbox_path')),
    ...(reader.bool('error_fatal') === false ? { toleratesErrors: true } : {}),
    ...optional('failsOnMissingKey', reader.bool('error_on_missing_key')),
    denied: [...(reader.texts('function_denylist') ?? []), ...(reader.texts('function_blacklist') ?? [])],
  };
}

/** A text is for a shell, a list for none. */
function commandOf(reader: BlockReader): readonly string[] {
  if (!reader.has('command')) return [];
  let text: string | undefined;
  try {
    text = reader.text('command');
  } catch {
    return reader.texts('command') ?? [];
  }
  return text ? [text] : [];
}

/** `exec`. @throws ConfigError */
export const readExec = (file: FileReader, block: Block): ExecConfig =>
  file.in(block, (reader) => {
    const command = commandOf(reader);
    if (command.length === 0) throw reader.error(block.at, 'exec: command is missing');
    const signal = reader.text('restart_stop_signal') ?? 'SIGTERM';
    if (!Object.hasOwn(constants.signals, signal))
      throw reader.error(
        reader.position('restart_stop_signal'),
        `restart_stop_signal: "${signal}" is not a valid signal`,
      );
    return {
      command,
      restartsOnChange:
        (reader.word('restart_on_secret_changes', ['always', 'never'] as const) ?? 'always') === 'always',
      stopSignal: signal as NodeJS.Signals,
      ...optional('stdoutFile', reader.text('child_process_stdout') || undefined),
      ...optional('stderrFile', reader.text('child_process_stderr') || undefined),
    };
  });

/** Where no file says anything else. */
export const USUAL_SETTINGS: TemplateSettings = {
  exitsOnRetryFailure: false,
  retriesMax: 12,
  staticIntervalSeconds: 300,
  renewalThreshold: 0.9,
};

/** `template_config`. @throws ConfigError */
export const readTemplateSettings = (file: FileReader, block: Block): Partial<TemplateSettings> =>
  file.in(block, (reader) => {
    const name = 'lease_renewal_threshold';
    const connections = reader.int('max_connections_per_host', { min: -1, max: Number.MAX_SAFE_INTEGER }) ?? 0;
    const threshold = reader.text(name);
    if (threshold !== undefined && !(Number(threshold) > 0 && Number(threshold) <= 1))
      throw reader.error(reader.position(name), `${name}: expected a number from 0 to 1`);
    return {
      ...optional('exitsOnRetryFailure', reader.bool('exit_on_retry_failure')),
      ...optional('staticIntervalSeconds', exactSeconds(reader, 'static_secret_render_interval') || undefined),
      ...optional('connectionsMax', connections > 0 ? connections : undefined),
      ...optional('renewalThreshold', threshold === undefined ? undefined : Number(threshold)),
    };
  });
