import { PlanError, checkUpgrade, newestVersion, readPlan } from './plan.ts';
import type { VaultServiceSpec } from './vault-service.ts';

const OWN = { repository: 'registry/coffer', tag: '0.1.0' };
const plan = (spec: VaultServiceSpec) => readPlan(spec, OWN);

it('reads resources of the archived operator and of those below the name of the container', () => {
  const resources = { limits: { cpu: '500m' } };
  expect(plan({ pod: { resources } }).resources).toEqual(resources);
  expect(plan({ pod: { resources: { vault: resources } } }).resources).toEqual(resources);
});

it.each([
  [{ baseImage: 'vault', version: '1.15.0' }, 'registry/coffer:0.1.0'],
  [{}, 'registry/coffer:0.1.0'],
  [{ baseImage: 'quay.io/coreos/vault', version: '0.9.1-0' }, 'registry/coffer:0.1.0'],
  [{ baseImage: 'mine/coffer', version: '0.2.0' }, 'mine/coffer:0.2.0'],
])('runs Coffer where Vault is asked for: %j', (spec, image) => {
  expect(plan(spec).image).toBe(image);
});

it('keeps data in Raft, unless Consul is named', () => {
  expect(plan({}).storage).toEqual({ kind: 'raft', size: '10Gi', storageClassName: undefined });
  const consul = { address: 'consul:8500', path: 'vault/', scheme: 'http' };
  expect(plan({ backend: { consul } }).storage).toEqual({ kind: 'consul', ...consul });
});

it.each([
  [{ version: '2.0.0' }, 'VersionUnknown'],
  [{ version: 'newest' }, 'VersionUnknown'],
  [{ TLS: { static: {} } }, 'TLSIncomplete'],
  [{ backend: { consul: {} }, backup: { interval: '1h' } }, 'BackupUnavailable'],
])('refuses %j', (spec, reason) => {
  expect(() => plan(spec)).toThrow(expect.objectContaining({ reason }) as PlanError);
});

it('refuses an older program than the one that runs', () => {
  const after = (before: string, image: string) => () =>
    checkUpgrade(newestVersion(before, [image, 'mine/coffer:0.1.0']), 'mine/coffer:0.1.9');
  expect(after('', 'mine/coffer:0.2.0')).toThrow(PlanError);
  expect(after('0.10.0', 'mine/coffer:0.1.0')).toThrow(PlanError);
  for (const image of ['mine/coffer:0.1.0', 'mine/coffer:0.1.9', 'localhost:5000/coffer'])
    expect(after('', image)).not.toThrow();
});
