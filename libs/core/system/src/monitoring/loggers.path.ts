import { defineCorePath } from '@coffer/core-define-part';
import type { LogLevel } from '@coffer/kernel';
import { badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';

/** The levels of this node's logs, by the names of their loggers. */
export interface LogLevelControl {
  all(): ReadonlyMap<string, LogLevel>;
  /** @param logger undefined for all. @returns false for an unknown one */
  set(logger: string | undefined, level: LogLevel): boolean;
  /** Back to what is configured. @returns as `set` */
  reset(logger: string | undefined): boolean;
}

/** Names that clients use, and ours. */
const LEVELS: ReadonlyMap<string, LogLevel> = new Map([
  ['trace', 'trace'],
  ['debug', 'debug'],
  ['info', 'info'],
  ['notice', 'info'],
  ['warn', 'warn'],
  ['warning', 'warn'],
  ['err', 'error'],
  ['error', 'error'],
]);

/** @throws RequestError */
function levelOf(text: string | undefined): LogLevel {
  if (text === undefined || text === '') throw badRequest('level is required');
  const level = LEVELS.get(text.toLowerCase());
  if (level === undefined) throw badRequest(`invalid level provided: unknown log level: ${text}`);
  return level;
}

/** `sys/loggers`: the levels of this node's logs, until it is restarted or its configuration reloaded. */
export function loggerPaths(levels: LogLevelControl): readonly PathDeclaration<unknown>[] {
  const unknown = (name: string): Error => badRequest(`logger "${name}" not found`);
  const level = field.string('"trace", "debug", "info", "warn" or "error".');
  return [
    defineCorePath('loggers', {
      fields: { level },
      help: { synopsis: 'The log levels of this node.' },
      onSecondary: 'serve',
      read: {
        summary: 'Read the levels of all loggers',
        runs: 'local',
        handler: (): Response => ({ data: Object.fromEntries(levels.all()) }),
      },
      update: {
        summary: 'Set the level of all loggers',
        runs: 'local',
        response: returns.empty,
        handler: (_: unknown, fields): undefined => {
          levels.set(undefined, levelOf(fields.level));
          return undefined;
        },
      },
      delete: {
        summary: 'Reset all loggers to the configured level',
        runs: 'local',
        response: returns.empty,
        handler: (): undefined => {
          levels.reset(undefined);
          return undefined;
        },
      },
    }),
    defineCorePath('loggers/:name', {
      fields: { name: field.name('The name of the logger.'), level },
      help: { synopsis: 'The level of one logger of this node.' },
      onSecondary: 'serve',
      read: {
        summary: 'Read the level of a logger',
        runs: 'local',
        handler: (_: unknown, { name }): Response => {
          const found = levels.all().get(name);
          return { data: found === undefined ? {} : Object.fromEntries([[name, found]]) };
        },
      },
      update: {
        summary: 'Set the level',
        runs: 'local',
        response: returns.empty,
        handler: (_: unknown, fields): undefined => {
          if (!levels.set(fields.name, levelOf(fields.level))) throw unknown(fields.name);
          return undefined;
        },
      },
      delete: {
        summary: 'Reset the logger to the configured level',
        runs: 'local',
        response: returns.empty,
        handler: (_: unknown, { name }): undefined => {
          if (!levels.reset(name)) throw unknown(name);
          return undefined;
        },
      },
    }),
  ];
}
