import 'reflect-metadata';
import { NestFactory } from '@nestjs/core';
import type { Located, SizeLimits } from '@coffer/core-api';
import { Pipeline, RequestsInFlight } from '@coffer/core-pipeline';
import type { Rendered } from '@coffer/core-pipeline';
import { Secret, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { CofferNode } from '@coffer/node';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { Operation, Request } from '@coffer/sdk';
import { PluginRegistry, PluginRegistryModule } from '@coffer/sdk-nest';
import { managedKeyProviders } from '@coffer/seals';
import { alwaysActive } from '@coffer/storage';
import type { InmemBackend } from '@coffer/storage';
import { PLUGINS } from './plugins.ts';

export type Data = Readonly<Record<string, unknown>>;

/** An unsealed node with all plugins, which is asked as its gateway asks it. */
export interface WholeNode {
  readonly node: CofferNode;
  readonly rootToken: string;
  readonly pipeline: Pipeline;
  /** @param token '' for none */
  readonly handle: (located: Located, token: string, operation: Operation, data: Data) => Promise<Rendered>;
  /** For `afterAll`. */
  readonly close: () => Promise<void>;
}

/** @param cacheBytesMax 1: nothing is cached, so that each key that is looked at is read from the store */
export async function wholeNode(
  backend: InmemBackend,
  cacheBytesMax: number,
  clock: Clock = systemClock,
  compatibility?: '0.3',
  sizeLimits?: Partial<SizeLimits>,
  kmsLibraries?: Readonly<Record<string, string>>,
): Promise<WholeNode> {
  const application = await NestFactory.createApplicationContext(PluginRegistryModule.forRoot(PLUGINS), {
    logger: false,
  });
  const inFlight = new RequestsInFlight();
  const node = new CofferNode({
    backend,
    ha: alwaysActive({ nodeId: 'n1', apiAddress: 'http://127.0.0.1:1', clusterAddress: '' }, 0),
    plugins: application.get(PluginRegistry),
    clock,
    random: systemRandom,
    log: silentLog,
    clusterName: undefined,
    systemTtl: { defaultSeconds: 3600, maxSeconds: 3600 },
    cacheBytesMax,
    rawStorageEndpoint: true,
    compatibility,
    sizeLimits,
    managedKeyProviders: managedKeyProviders(kmsLibraries),
    auditLogFolders: [],
    sanitizedConfig: {},
    logLevels: { all: () => new Map(), set: () => false, reset: () => false },
    inFlight,
    meter: new Metrics(clock),
  });
  const pipeline = new Pipeline({
    node,
    inFlight,
    forwarder: { forward: () => Promise.reject(new Error('there is no other node')) },
    clock,
    log: silentLog,
  });
  const { rootToken } = await node.initializeForDevelopment('root');
  return {
    node,
    rootToken,
    pipeline,
    handle: (located, token, operation, data) => {
      const request: Request = {
        id: systemRandom.uuid(),
        operation,
        headers: {},
        ...located,
        data: Object.assign(Object.create(null) as Record<string, unknown>, data),
        token: token === '' ? undefined : new Secret(token),
        connection: { remoteAddress: '127.0.0.1', remotePort: 1 },
        deadlineMs: clock.monotonicMs() + 60_000,
        signal: NEVER_ABORTED,
        noForwarding: false,
        allowStale: false,
      };
      return pipeline.handle(request);
    },
    close: async () => {
      await node.close();
      await application.close();
    },
  };
}
