import { KvEngine } from '@coffer/engine-kv';
import type { EngineType } from '@coffer/sdk';
import { probedNode } from './probes/probed-node.fixture.ts';

const node = await probedNode({
  info: { kind: 'secret', names: ['kv'] },
  type: new KvEngine() as unknown as EngineType,
});
afterAll(() => node.close());
await node.ask('POST', 'sys/mounts/kv', { type: 'kv' });
for (const name of ['a', 'b']) await node.ask('POST', `kv/from/${name}`, { value: 'hush' });
await node.ask('PUT', 'sys/audit/memory', { type: 'memory' });

interface Entry {
  readonly type: string;
  readonly request: {
    readonly id: string;
    readonly operation: string;
    readonly path: string;
    readonly mount_type: string;
  };
}

describe('the audit log of a move', () => {
  const move = (more: object = {}) => node.ask('POST', 'sys/secrets/move', { from: 'kv/from/', to: 'kv/to/', ...more });

  it('is written before anything is moved', async () => {
    node.audit.refuses = (line) => line.includes('kv/to/b');
    expect((await move()).status).toBe(500);
    node.audit.refuses = () => false;
    expect((await node.ask('GET', 'kv/to/a')).status).toBe(404);
  });

  it('has both entries for each path, under the id of the request', async () => {
    node.audit.lines.length = 0;
    await move({ dry_run: true });
    const { body } = await move();
    const entries = node.audit.lines.map((line) => JSON.parse(line) as Entry);
    const ofSecrets = entries.filter(({ request }) => request.mount_type === 'kv');
    const accesses = ['a', 'b'].flatMap((name) => [
      `read kv/from/${name}`,
      `delete kv/from/${name}`,
      `create kv/to/${name}`,
    ]);
    expect(ofSecrets.map(({ type, request }) => `${type} ${request.operation} ${request.path}`)).toEqual(
      ['request', 'response'].flatMap((type) => accesses.map((access) => `${type} ${access}`)),
    );
    expect(new Set(ofSecrets.map(({ request }) => request.id))).toEqual(new Set([body.request_id]));
    expect(node.audit.lines.join()).not.toContain('hush');
  });
});
