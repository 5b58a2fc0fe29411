import type { Log } from '@coffer/kernel';
import { systemRuntime } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { LineLog } from './line-log.ts';
import type { LogFormat } from './line-log.ts';
import { LineOutput } from './line-output.ts';
import type { LogFile } from './log-file.ts';
import type { LogLevels } from './log-levels.ts';
import type { LogMonitors } from './log-monitors.ts';

/**
 * The log goes to standard error, so that what is printed for people can be read by itself. Made when this file is
 * loaded: from then on, a standard error that nobody reads ends no process.
 */
const standard = new LineOutput(process.stderr);

/** Others who get the lines of a log. */
export interface LogReaders {
  readonly file?: LogFile;
  readonly monitors?: LogMonitors;
}

/** The log of a process. */
export function openLog(
  levels: LogLevels,
  format: LogFormat,
  { file, ...readers }: LogReaders = {},
  { clock, logOutput = standard }: ServerRuntime = systemRuntime,
): Log {
  const sink = (line: string): void => {
    logOutput.write(line);
    file?.write(line);
  };
  const log = new LineLog('', { levels, clock, format, sink, ...readers });
  if (file) {
    file.onFailure = (error) => log.error('cannot write to the log file; lines are being dropped', { error });
    file.onLost = (lines) => log.warn('log lines were dropped because the log file could not be written', { lines });
    file.onRotationFailure = (error) =>
      log.warn('failed to rotate the log file; continuing with the current file', { error });
  }
  logOutput.onLost = (lines) => log.warn('log lines were dropped because they could not be written', { lines });
  return log;
}
