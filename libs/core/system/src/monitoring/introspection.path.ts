import { cpus, freemem, hostname, loadavg, machine, platform, release, totalmem, uptime } from 'node:os';
import { statfs } from 'node:fs/promises';
import type { FailingTask } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import { RequestError, badRequest, field, returns } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, Response, ResponseWith } from '@coffer/sdk';
import { failingTasksResponse, metricsResponse } from '../responses.ts';

/** What a node tells operators about itself. */
export interface Introspection {
  /** What is configured, without secrets. */
  sanitizedConfig(): Readonly<Record<string, unknown>>;
  /** As `sys/in-flight-req` shows them, by their ids. */
  requestsInFlight(): Readonly<Record<string, unknown>>;
  metrics(format: 'prometheus' | 'json' | 'history'): string;
  failingTasks(namespace: NamespaceRef): readonly FailingTask[];
}

/** What `sys/internal/counters` counts of a namespace. */
export interface Counters {
  /** Service tokens that live now. */
  tokens(namespace: NamespaceRef): Promise<number>;
  entities(namespace: NamespaceRef): Promise<number>;
}

/** `sys/host-info`: the machine that this node runs on. */
export async function hostInfo(nowMs: number): Promise<Record<string, unknown>> {
  const total = totalmem();
  const free = freemem();
  const disk = await statfs('/');
  const size = disk.blocks * disk.bsize;
  const available = disk.bavail * disk.bsize;
  const used = size - disk.bfree * disk.bsize;
  return {
    timestamp: new Date(nowMs).toISOString(),
    host: {
      hostname: hostname(),
      os: platform(),
      kernelArch: machine(),
      platform: platform(),
      kernelVersion: release(),
      uptime: Math.floor(uptime()),
      bootTime: Math.floor(nowMs / 1000 - uptime()),
      loadAverage: loadavg(),
    },
    cpu: cpus().map(({ model, speed }, cpu) => ({ cpu, modelName: model, mhz: speed, cores: 1 })),
    cpu_times: cpus().map(({ times }, cpu) => ({
      cpu: `cpu${String(cpu)}`,
      user: times.user / 1000,
      system: times.sys / 1000,
      idle: times.idle / 1000,
      nice: times.nice / 1000,
      irq: times.irq / 1000,
    })),
    memory: {
      total,
      available: free,
      used: total - free,
      usedPercent: (100 * (total - free)) / total,
      free,
    },
    disk: [
      {
        path: '/',
        total: size,
        free: available,
        used,
        usedPercent: size === 0 ? 0 : (100 * used) / size,
      },
    ],
  };
}

const hostInfoPath = defineCorePath('host-info', {
  fields: {},
  help: { synopsis: "Returns information about this node's host." },
  onSecondary: 'serve',
  read: {
    summary: 'Read host information',
    runs: 'local',
    handler: async (_: unknown, _fields, { nowMs }): Promise<Response> => ({ data: await hostInfo(nowMs) }),
  },
});

/**
 * What operators look at: `sys/host-info`, `sys/in-flight-req`, `sys/config/state/sanitized`, `sys/metrics`,
 * `sys/config/reload`, `sys/tasks/failing`.
 */
export function introspectionPaths(node: Introspection): readonly PathDeclaration<unknown>[] {
  return [
    hostInfoPath,
    defineCorePath('in-flight-req', {
      fields: {},
      help: { synopsis: 'Lists the requests in flight on this node.' },
      openedToAllBy: 'unauthenticated-in-flight-requests',
      neverWrapped: true,
      onSecondary: 'serve',
      read: {
        summary: 'List in-flight requests',
        runs: 'local',
        handler: (): Response => ({ bare: true, data: node.requestsInFlight() }),
      },
    }),
    defineCorePath('config/state/sanitized', {
      fields: {},
      help: { synopsis: "Returns this node's configuration, without sensitive values." },
      read: {
        summary: 'Read the sanitized configuration',
        runs: 'local',
        handler: (): Response => ({ data: node.sanitizedConfig() }),
      },
    }),
    defineCorePath('config/reload/:subsystem', {
      fields: { subsystem: field.name('Subsystem to reload: "license".') },
      help: {
        synopsis: 'Accepted for compatibility: Coffer has no license to reload.',
        description: 'To reload TLS certificates and the log level, and to reopen audit files, send SIGHUP.',
      },
      sudo: true,
      update: {
        summary: 'Reload',
        runs: 'local',
        response: returns.empty,
        handler: (_: unknown, { subsystem }): undefined => {
          if (subsystem !== 'license') throw new RequestError('unsupported-path');
        },
      },
    }),
    defineCorePath('metrics', {
      fields: {
        format: field.string(
          'Output format: "prometheus", or "history" for the last hour by the minute. Default: JSON.',
          { default: '' },
        ),
      },
      help: { synopsis: "Returns this node's telemetry metrics." },
      openedToAllBy: 'unauthenticated-metrics',
      neverWrapped: true,
      serveDespiteAuditFailure: true,
      onSecondary: 'serve',
      harmless: 'reads',
      read: {
        summary: 'Read metrics',
        runs: 'local',
        response: metricsResponse,
        handler: (_: unknown, { format }) => metrics(node, format),
      },
    }),
    failingTasksPath(node),
  ];
}

const FAILING_TASKS_MAX = 100;

const failingTasksPath = (node: Introspection): PathDeclaration<unknown> =>
  defineCorePath('tasks/failing', {
    fields: {},
    help: {
      synopsis: "Lists the rotations and other background tasks of this namespace's mounts whose last attempt failed.",
      description:
        `Returns their total and the first ${String(FAILING_TASKS_MAX)}. The active node logs the causes. ` +
        'Rotations that are postponed for a DR secondary are included.',
    },
    rootNamespaceOnly: false,
    read: {
      summary: 'List failing background tasks',
      runs: 'active',
      response: failingTasksResponse,
      handler: (_: unknown, _fields, { request }) => {
        const tasks = node.failingTasks(request.namespace);
        return { data: { total: tasks.length, tasks: tasks.slice(0, FAILING_TASKS_MAX) } };
      },
    },
  });

function metrics(node: Introspection, format: string): ResponseWith {
  if (format !== '' && format !== 'prometheus' && format !== 'history') {
    throw badRequest(`metric response format ${JSON.stringify(format)} unknown`);
  }
  const isText = format === 'prometheus';
  return {
    raw: {
      status: 200,
      contentType: isText ? 'text/plain; version=0.0.4; charset=utf-8' : 'application/json',
      body: node.metrics(format === '' ? 'json' : format),
    },
  };
}

/** `sys/internal/counters/…`. */
export function counterPaths(counters: () => Counters): readonly PathDeclaration<unknown>[] {
  const removed = (): never => {
    throw new RequestError('unsupported-path', 'The functionality has been removed on this path');
  };
  return [
    defineCorePath('internal/counters/requests', {
      fields: {},
      help: { synopsis: 'Removed, as in Vault. Formerly returned monthly request counts.' },
      hidden: true,
      rootNamespaceOnly: false,
      read: { summary: 'Gone', handler: removed },
    }),
    defineCorePath('internal/counters/tokens', {
      fields: {},
      help: { synopsis: 'The number of service tokens.' },
      rootNamespaceOnly: false,
      read: {
        summary: 'Count service tokens',
        handler: async (_: unknown, _fields, { request }): Promise<Response> => ({
          data: { counters: { service_tokens: { total: await counters().tokens(request.namespace) } } },
        }),
      },
    }),
    defineCorePath('internal/counters/entities', {
      fields: {},
      help: { synopsis: 'The number of entities.' },
      rootNamespaceOnly: false,
      read: {
        summary: 'Count entities',
        handler: async (_: unknown, _fields, { request }): Promise<Response> => ({
          data: { counters: { entities: { total: await counters().entities(request.namespace) } } },
        }),
      },
    }),
  ];
}
