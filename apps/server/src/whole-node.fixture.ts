import type { ServerConfig } from '@coffer/config';
import type { Located, SizeLimits } from '@coffer/core-api';
import { Pipeline } from '@coffer/core-pipeline';
import type { Rendered } from '@coffer/core-pipeline';
import { Secret, systemClock, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { CofferNode } from '@coffer/node';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { Operation, Request } from '@coffer/sdk';
import type { InmemBackend } from '@coffer/storage';
import { InProcessServer } from './in-process-server.fixture.ts';

export type Data = Readonly<Record<string, unknown>>;

/** An unsealed node with all plugins, which is asked as its gateway asks it. */
export interface WholeNode {
  readonly node: CofferNode;
  readonly rootToken: string;
  /** In Base64. */
  readonly unsealKey: string;
  readonly pipeline: Pipeline;
  /** @param token '' for none */
  readonly handle: (located: Located, token: string, operation: Operation, data: Data) => Promise<Rendered>;
  readonly unseal: () => Promise<unknown>;
  /** For `afterAll`. */
  readonly close: () => Promise<void>;
}

/** @param cacheBytesMax 1: nothing is cached, so that each key that is looked at is read from the store */
export async function wholeNode(
  backend: InmemBackend,
  cacheBytesMax: number,
  clock: Clock = systemClock,
  sizeLimits?: Partial<SizeLimits>,
  kmsLibraries?: ServerConfig['kmsLibraries'],
): Promise<WholeNode> {
  const ttls = { defaultLeaseTtlSeconds: 3600, maxLeaseTtlSeconds: 3600 };
  const server = await InProcessServer.start(
    { storage: { kind: 'inmem', backend }, ...ttls, cacheBytesMax, sizeLimits, kmsLibraries },
    { clock },
  );
  const { node } = server;
  const pipeline = server.application.get(Pipeline);
  const { rootToken, keysBase64 } = await node.initializeForDevelopment('root');
  const [unsealKey = ''] = keysBase64;
  return {
    node,
    rootToken,
    unsealKey,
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
    unseal: () => node.unseal(new Secret(Buffer.from(unsealKey, 'base64')), 'spec', false),
    close: () => server.close(),
  };
}
