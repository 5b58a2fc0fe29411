import { until } from '@coffer/testing';
import { close, made, node } from './tenants.fixture.ts';

afterAll(close);

/** Of the last count, local mounts and others together; 0 before the first one is over. */
function ofSecretMounts(name: string): number {
  const lines = node.introspection.metrics('prometheus').split('\n');
  const found = lines.filter(
    (text) => text.startsWith(`vault_core_mount_table_${name}{`) && text.includes('"logical"'),
  );
  return found.reduce((sum, text) => sum + Number(text.split(' ').at(-1)), 0);
}

it('the metrics of mounts are those of all namespaces in use', async () => {
  let mounts = 0;
  for (const namespace of ['', 'red', 'blue'])
    mounts += Object.keys(await made(namespace, 'sys/mounts', {}, 'read')).length;
  await until(() => ofSecretMounts('num_entries') !== 0);
  expect(ofSecretMounts('num_entries')).toBe(mounts);
  expect(ofSecretMounts('size')).toBeGreaterThan(100 * mounts);
});

it('the metrics of a tenant quota have its limit and usage', async () => {
  await until(() => ofSecretMounts('num_entries') !== 0);
  const metrics = node.introspection.metrics('prometheus');
  expect(metrics).toMatch(/^vault_quota_tenant_limit\{.*namespace="red\/".*resource="mounts".* 20000$/m);
  expect(metrics).toMatch(/^vault_quota_tenant_usage\{.*namespace="red\/".*resource="plugin_processes".* 0$/m);
});
