import { AesGcmBarrier, isWrappedEnvelope } from '@coffer/barrier';
import { RequestsInFlight } from '@coffer/core-pipeline';
import { decodeToken } from '@coffer/core-system';
import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import { DEFAULT_METRICS, Metrics } from '@coffer/metrics';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { InmemBackend, alwaysActive } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import type { ConfiguredSeal } from '../seals/configured-seal.ts';
import { NodeSeal } from '../seals/node-seal.ts';
import { MemoryService, sealOf } from '../seals/seals.fixture.ts';
import { RecoveryNode } from './recovery-node.ts';
import { RecoveryPipeline } from './recovery-pipeline.ts';

const ATTEMPT = 'sys/generate-recovery-token/attempt';
const SECRET = 'logical/wrapped/secret';

interface Answer {
  readonly status: number;
  readonly body: { nonce: string; otp: string; encoded_token: string; errors: string[]; data: { value: string } };
}

function partsOn(
  backend: InmemBackend,
  seals: readonly ConfiguredSeal[],
): ConstructorParameters<typeof RecoveryNode>[0] {
  const clock = new ManualClock();
  const ha = alwaysActive({ nodeId: 'one', apiAddress: '', clusterAddress: '' }, 0);
  return {
    backend,
    ha,
    seals,
    clock,
    random: systemRandom,
    log: silentLog,
    meter: new Metrics(clock, DEFAULT_METRICS),
  };
}

/** A cluster with one secret, in a mount that asks for the seal's wrapping. @returns three shares, of which two do */
async function found(backend: InmemBackend, seals: readonly ConfiguredSeal[]): Promise<string[]> {
  const parts = partsOn(backend, seals);
  const barrier = new AesGcmBarrier({ ...parts, cacheBytesMax: 1 });
  const { manager } = new NodeSeal(parts, barrier, backend, { leads: () => true, unsealWith: () => Promise.resolve() });
  const founding = await manager.found({ secretShares: 3, secretThreshold: 2 });
  await founding.begin();
  await founding.commit();
  barrier.wrapBelow('logical/wrapped/');
  await barrier.write({ epoch: 1, ops: [{ kind: 'put', key: SECRET, value: Buffer.from('old') }] });
  return [...founding.result.keys];
}

class Recovering {
  token: string | undefined;
  readonly #pipeline: RecoveryPipeline;

  constructor(backend: InmemBackend, seals: readonly ConfiguredSeal[] = []) {
    const parts = partsOn(backend, seals);
    this.#pipeline = new RecoveryPipeline(new RecoveryNode(parts), { ...parts, inFlight: new RequestsInFlight() });
  }

  async ask(operation: Operation, path: string, data: Record<string, unknown> = {}): Promise<Answer> {
    const { status, body } = await this.#pipeline.handle({
      ...{ id: 'id', operation, namespace: ROOT_NAMESPACE, path, data, headers: {} },
      ...(this.token === undefined ? {} : { token: new Secret(this.token) }),
      connection: { remoteAddress: '127.0.0.1', remotePort: 1 },
      ...{ deadlineMs: Number.POSITIVE_INFINITY, signal: NEVER_ABORTED, noForwarding: false, allowStale: false },
    });
    return { status, body: JSON.parse((body as string | undefined) ?? '{}') as Answer['body'] };
  }

  /** One attempt. @returns the answer to the last share */
  async give(shares: readonly string[]): Promise<Answer> {
    let answer = await this.ask('update', ATTEMPT);
    const { nonce, otp } = answer.body;
    for (const key of shares) answer = await this.ask('update', 'sys/generate-recovery-token/update', { key, nonce });
    if (answer.body.encoded_token) this.token = decodeToken(answer.body.encoded_token, otp);
    else await this.ask('delete', ATTEMPT, { nonce });
    return answer;
  }
}

describe.each([
  ['key shares', (): ConfiguredSeal[] => []],
  ['a key service', (): ConfiguredSeal[] => [sealOf('awskms', new MemoryService())]],
])('a node in recovery mode, with %s', (_name, makeSeals) => {
  it('opens the store to enough of its own shares, and to no others', async () => {
    const [backend, seals] = [new InmemBackend(), makeSeals()];
    const shares = await found(backend, seals);
    const node = new Recovering(backend, seals);
    expect((await node.give(await found(new InmemBackend(), makeSeals()).then((all) => all.slice(1)))).status).toBe(
      400,
    );
    await node.give(shares.slice(0, 1));
    expect(node.token).toBeUndefined();
    expect((await node.ask('read', `sys/raw/${SECRET}`)).status).toBe(403);
    await node.give(shares.slice(1));
    expect(node.token).toMatch(/^hvr\.\w{24}$/);
    expect((await node.ask('read', `sys/raw/${SECRET}`)).body.data.value).toBe('old');
    expect((await node.ask('read', 'sys/raw/core/keyring')).status).toBe(400);
    expect((await node.ask('update', ATTEMPT)).body.errors[0]).toMatch(/already unsealed/);
    for (node.token of [undefined, '', `hvr.${'a'.repeat(24)}`])
      for (const operation of ['read', 'list', 'update', 'delete'] as const)
        expect((await node.ask(operation, `sys/raw/${SECRET}`, { value: 'new' })).status).toBe(403);
  });
});

describe('a node in recovery mode', () => {
  it('has the seal wrap what it writes into a mount whose values are wrapped', async () => {
    const [backend, seals] = [new InmemBackend(), [sealOf('awskms', new MemoryService())]];
    const shares = await found(backend, seals);
    const isWrapped = async (key: string): Promise<boolean> => {
      const node = new Recovering(backend, seals);
      await node.give(shares.slice(1));
      expect((await node.ask('update', `sys/raw/${key}`, { value: 'new' })).status).toBe(204);
      return isWrappedEnvelope(backend.get(key) ?? new Uint8Array());
    };
    expect(await isWrapped(SECRET)).toBe(true);
    expect(await isWrapped('logical/wrapped/another')).toBe(true);
    expect(await isWrapped('logical/plain/secret')).toBe(false);
  });

  it('asks the key service nothing for shares that somebody made up', async () => {
    const service = new MemoryService();
    const [backend, seals] = [new InmemBackend(), [sealOf('awskms', service)]];
    await found(backend, seals);
    const { asked } = service;
    const answer = await new Recovering(backend, seals).give(['01'.repeat(33), '02'.repeat(33)]);
    expect([answer.status, service.asked]).toEqual([400, asked]);
  });

  it('says that a value does not decrypt, and deletes it', async () => {
    const backend = new InmemBackend();
    const node = new Recovering(backend);
    await node.give((await found(backend, [])).slice(1));
    await backend.write({ epoch: 1, ops: [{ kind: 'put', key: SECRET, value: Buffer.from('rubbish') }] });
    expect((await node.ask('read', `sys/raw/${SECRET}`)).body.errors[0]).toMatch(/failed to decrypt/);
    expect((await node.ask('delete', `sys/raw/${SECRET}`)).status).toBe(204);
    expect(backend.get(SECRET)).toBeUndefined();
  });

  it('begins no attempt on a storage without a cluster', async () => {
    const node = new Recovering(new InmemBackend());
    expect((await node.ask('update', ATTEMPT)).body.errors).toEqual(['Vault is not initialized']);
  });
});
