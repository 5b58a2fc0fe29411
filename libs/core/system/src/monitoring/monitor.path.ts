import { defineCorePath } from '@coffer/core-define-part';
import type { LogLevel } from '@coffer/kernel';
import { badRequest, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';

/** The log of this node, as it is written. */
export interface LogStreams {
  /** @returns lines until the reader ends it @throws RequestError `quota-exceeded` where too many are open */
  open(level: LogLevel, format: 'standard' | 'json'): AsyncIterable<Uint8Array>;
}

const LEVELS: readonly LogLevel[] = ['trace', 'debug', 'info', 'warn', 'error'];

/** `sys/monitor`. */
export function monitorPaths(streams: LogStreams): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('monitor', {
      fields: {
        log_level: field.string('Minimum log level: "trace", "debug", "info", "warn" or "error".', {
          default: 'info',
        }),
        log_format: field.string('"standard" or "json".', { default: 'standard' }),
      },
      help: { synopsis: "Streams this node's log until the client disconnects." },
      neverWrapped: true,
      onSecondary: 'serve',
      read: {
        summary: 'Stream the log',
        runs: 'local',
        handler: (_: unknown, { log_level: asked, log_format: format }): Response => {
          const level = LEVELS.find((known) => known === asked.toLowerCase());
          if (!level) throw badRequest(`unknown log level "${asked}": expected one of ${LEVELS.join(', ')}`);
          if (format !== 'standard' && format !== 'json')
            throw badRequest(`unknown log format "${format}": expected "standard" or "json"`);
          return {
            raw: {
              status: 200,
              contentType: 'text/plain; charset=utf-8',
              body: streams.open(level, format),
              endless: true,
            },
          };
        },
      },
    }),
  ];
}
