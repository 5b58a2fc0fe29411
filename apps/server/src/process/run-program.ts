import { LOG_LEVELS } from '@coffer/kernel';
import type { Log, LogLevel } from '@coffer/kernel';
import { COFFER_VERSION } from '@coffer/node/version';
import { LogLevels } from '../logging/log-levels.ts';
import { openLog } from '../logging/open-log.ts';
import { SettingError, describeSettings, readSettings } from './program-settings.ts';
import type { Environment, ProgramSettings } from './program-settings.ts';
import { ENDS, surviveSignals } from './signals.ts';
import { stayAlive } from './stay-alive.ts';

/** A program that stays, beside the server: it has flags, a log, and an end. */
export interface Program<Name extends string> {
  readonly name: string;
  /** What `-help` says it is for. */
  readonly purpose: string;
  readonly settings: ProgramSettings<Name>;
  /** @returns what ends it; what it throws is told to people, and ends the program */
  readonly start: (settings: Readonly<Record<Name, string>>, context: ProgramContext) => Promise<RunningProgram>;
}

export interface ProgramContext {
  readonly log: Log;
  readonly env: Environment;
}

export interface RunningProgram {
  readonly stop: () => Promise<void>;
  /** Settles where the program ends by itself: rejects with what it cannot go on after. */
  readonly ended?: Promise<void>;
}

const COMMON = {
  'log-level': { help: 'Log level: trace, debug, info, warn or error.', default: 'info' },
  'log-format': { help: 'Log format: standard or json.', default: 'standard' },
  version: { help: 'Prints the version.', isSwitch: true },
  help: { help: 'Prints this help.', isSwitch: true },
} satisfies ProgramSettings<string>;

/**
 * Runs until SIGTERM or SIGINT.
 *
 * @param say writes to standard output
 * @returns the exit code
 */
export async function runProgram<Name extends string>(
  program: Program<Name>,
  argv: readonly string[],
  env: Environment,
  say: (text: string) => void,
): Promise<number> {
  surviveSignals();
  const complain = (text: string): number => {
    process.stderr.write(`${program.name}: ${text}\n`);
    return 1;
  };
  let log: Log;
  let settings;
  try {
    settings = readSettings(argv, env, { ...COMMON, ...program.settings } as ProgramSettings<
      Name | keyof typeof COMMON
    >);
    if (settings.help === 'true') {
      say(`${program.purpose}\n\n${describeSettings({ ...program.settings, ...COMMON })}\n`);
      return 0;
    }
    if (settings.version === 'true') {
      say(`${COFFER_VERSION}\n`);
      return 0;
    }
    log = logOf(settings['log-level'], settings['log-format']);
  } catch (error) {
    if (error instanceof SettingError) return complain(`${error.message}. See -help.`);
    throw error;
  }
  try {
    const running = await program.start(settings, { log, env });
    await stayAlive(() => Promise.race([toldToEnd(log), ...(running.ended ? [running.ended] : [])]));
    await running.stop();
    return 0;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    log.error('exiting after an error', { error });
    return 1;
  }
}

function logOf(level: string, format: string): Log {
  const known = LOG_LEVELS.find((one): one is LogLevel => one === level.toLowerCase());
  if (!known) throw new SettingError(`-log-level: expected ${LOG_LEVELS.join(', ')}, got ${JSON.stringify(level)}`);
  if (format !== 'standard' && format !== 'json')
    throw new SettingError(`-log-format: expected standard or json, got ${JSON.stringify(format)}`);
  return openLog(new LogLevels(known), format);
}

/** A second signal ends the process at once. */
function toldToEnd(log: Log): Promise<void> {
  return new Promise((resolve) => {
    let isEnding = false;
    const end = (signal: NodeJS.Signals): void => {
      if (isEnding) process.exit(1);
      isEnding = true;
      log.info('shutdown requested', { signal });
      resolve();
    };
    for (const signal of ENDS) process.on(signal, end);
  });
}
