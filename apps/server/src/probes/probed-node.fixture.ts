import { appendFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import type { IncomingHttpHeaders } from 'node:http';
import type { ListenerOpening } from '@coffer/config';
import type { PluginSource } from '@coffer/core-api';
import { Pipeline } from '@coffer/core-pipeline';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { AuditDeviceType, EngineType, LoginAuth, PluginInfo } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import type { AppliedBatch } from '@coffer/storage';
import { freePort } from '@coffer/testing';
import { InProcessServer } from '../in-process-server.fixture.ts';
import type { ListenerSettings } from '../settings/settings.ts';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** Of JSON; otherwise empty. */
  readonly body: Readonly<Record<string, unknown>>;
  readonly data: Readonly<Record<string, unknown>> | undefined;
}

export interface Asked {
  /** The root token if left out; '' for none. */
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly raw?: Uint8Array;
}

/** A type that the node can mount, under each of the names. */
export interface Plugin {
  readonly info: PluginInfo;
  readonly type: EngineType;
}

/** A store that can be put back to another state under a node that runs. */
class ReplaceableStore extends InmemBackend {
  readonly #listeners = new Set<(batch: AppliedBatch) => void>();

  override subscribe(listener: (batch: AppliedBatch) => void): () => void {
    this.#listeners.add(listener);
    const end = super.subscribe(listener);
    return () => {
      this.#listeners.delete(listener);
      end();
    };
  }

  replaced(): void {
    for (const listener of this.#listeners) listener({ index: this.appliedIndex(), keys: [], everything: true });
  }
}

/** A login as any, for types that log in. */
export const PROBED_LOGIN: LoginAuth = {
  displayName: 'ann',
  policies: ['default'],
  metadata: {},
  renewable: true,
  parameters: {
    boundCidrs: [],
    explicitMaxTtlSeconds: 0,
    maxTtlSeconds: 0,
    noDefaultPolicy: false,
    numUses: 0,
    periodSeconds: 0,
    policies: [],
    strictlyBindIp: false,
    ttlSeconds: 60,
    type: 'default',
  },
};

export type ProbedNode = Awaited<ReturnType<typeof probedNode>>;

/**
 * An unsealed node in this process, asked over HTTP: all that a request passes in earnest, and no engines but those of
 * the test.
 */
export async function probedNode(...types: readonly Plugin[]) {
  const audit = { lines: [] as string[], files: [] as string[], refuses: (line: string): boolean => line === '' };
  const rounds = new Set<() => void>();
  const time = { errorMs: 0 };
  const clock: Clock = {
    ...systemClock,
    nowMs: () => systemClock.nowMs() + time.errorMs,
    every: (periodMs, run) => {
      if (periodMs !== 60_000) return systemClock.every(periodMs, run);
      rounds.add(run);
      return () => void rounds.delete(run);
    },
  };
  const find = (kind: string, name: string): Plugin | undefined =>
    types.find(({ info }) => info.kind === kind && info.names.includes(name));
  const plugins: PluginSource = {
    info: (kind, name) => find(kind, name)?.info,
    engine: (kind, name) => find(kind, name)?.type,
    syncDestination: () => undefined,
    auditDevice: (name) => (name === 'memory' ? memoryDevice(audit) : undefined),
    list: (kind) => types.map(({ info }) => info).filter((info) => info.kind === kind),
  };
  const store = new ReplaceableStore();
  const [port, openPort] = [await freePort(), await freePort()];
  const listenerAt = (port: number, opens: readonly ListenerOpening[]): ListenerSettings => ({
    listener: { host: '127.0.0.1', port, headerTimeoutMs: 300_000, writeTimeoutMs: 0, idleTimeoutMs: 300_000 },
    handler: { bodyBytesMax: 10_000, bodyTimeoutMs: 0, requestDurationMsMax: 30_000, opens },
  });
  const server = await InProcessServer.start(
    {
      storage: { kind: 'inmem', backend: store },
      listeners: [listenerAt(port, []), listenerAt(openPort, ['unauthenticated-rekey'])],
      defaultLeaseTtlSeconds: 3600,
      maxLeaseTtlSeconds: 3600,
    },
    { clock, plugins },
  );
  const { node } = server;
  const pipeline = server.application.get(Pipeline);
  const { rootToken, keysBase64 } = await node.initializeForDevelopment('root');
  const askAt =
    (port: number) =>
    (method: string, path: string, data?: object, asked: Asked = {}): Promise<Answer> =>
      ask(port, method, path, data, { token: rootToken, ...asked });
  const asRoot = askAt(port);
  return {
    node,
    pipeline,
    audit,
    time,
    unsealKey: keysBase64[0] ?? '',
    ask: asRoot,
    /** Through a listener that opens paths for `unauthenticated-rekey`. */
    askOpen: askAt(openPort),
    /** What happens once a minute. */
    minute: () => rounds.forEach((run) => run()),
    /** Another state takes the place of the one that there was. */
    replaceState: () => store.replaced(),
    /** @returns a token with one policy of these rules */
    async tokenWith(rules: string, more: object = {}): Promise<string> {
      const name = `p-${systemRandom.base62(8).toLowerCase()}`;
      await asRoot('PUT', `sys/policies/acl/${name}`, { policy: rules });
      const { body } = await asRoot('POST', 'auth/token/create', { policies: [name], ...more });
      return (body.auth as { readonly client_token: string }).client_token;
    },
    close: () => server.kill(),
  };
}

function memoryDevice(audit: {
  readonly lines: string[];
  readonly files: readonly string[];
  refuses: (line: string) => boolean;
}): AuditDeviceType {
  return {
    options: [],
    open: () =>
      Promise.resolve({
        write: (line) => {
          if (audit.refuses(line)) return Promise.reject(new Error('the device is full'));
          audit.lines.push(line);
          for (const file of audit.files) appendFileSync(file, `${line.trimEnd()}\n`);
          return Promise.resolve();
        },
        files: () => Promise.resolve(audit.files),
        reopen: () => Promise.resolve(),
        close: () => Promise.resolve(),
      }),
  };
}

function ask(port: number, method: string, path: string, data: object | undefined, asked: Asked): Promise<Answer> {
  const { token, raw } = asked;
  const headers = { ...(token ? { 'x-vault-token': token } : {}), ...asked.headers };
  return new Promise((resolve, reject) => {
    const sent = httpRequest({ port, host: '127.0.0.1', method, path: `/v1/${path}`, headers, agent: false }, (got) => {
      let text = '';
      got.on('data', (piece: Buffer) => (text += piece.toString()));
      got.on('end', () => {
        const isJson = got.headers['content-type'] === 'application/json' && text !== '';
        const body = (isJson ? JSON.parse(text) : {}) as Answer['body'];
        const inner = body.data as Answer['data'];
        resolve({ status: got.statusCode ?? 0, headers: got.headers, text, body, data: inner ?? undefined });
      });
    });
    sent.on('error', reject);
    sent.end(raw ?? (data && JSON.stringify(data)));
  });
}
