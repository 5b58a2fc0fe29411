import type { SealConfig } from '@coffer/barrier';
import type { ConfiguredSeal } from './configured-seal.ts';
import { checkAttempt, misfitText, sealPlan } from './seal-plan.ts';
import { MemoryService, sealOf } from './seals.fixture.ts';

const service = new MemoryService();
const [kms, transit] = [sealOf('awskms', service), sealOf('transit', service)];
const left = (seal: ConfiguredSeal): ConfiguredSeal => ({ ...seal, disabled: true });
const shamir: SealConfig = { type: 'shamir', shares: 3, threshold: 2 };
const guardedBy = (...seals: readonly ConfiguredSeal[]): SealConfig => ({
  ...shamir,
  type: 'x',
  wrapped: seals.map(({ name, type }) => ({ name, type, keyId: '1', ciphertext: new Uint8Array(1) })),
});

it.each([
  ['no cluster, no seal', undefined, [], 'shares'],
  ['no cluster', undefined, [kms], 'shares'],
  ['key shares', shamir, [], 'shares'],
  ['key shares of a cluster that left a seal', shamir, [left(kms)], 'shares'],
  ['a seal that is added to key shares', shamir, [kms], 'migration'],
  ['the seal of the cluster', guardedBy(kms), [kms], 'by-itself'],
  ['a seal that is left for key shares', guardedBy(kms), [left(kms)], 'migration'],
  ['a seal that is left for another', guardedBy(kms), [left(kms), transit], 'migration'],
  ['a seal that was left for another', guardedBy(transit), [left(kms), transit], 'by-itself'],
  ['one of two seals', guardedBy(kms, transit), [transit], 'by-itself'],
  ['a seal that is gone from the configuration', guardedBy(kms), [], 'misfit'],
  ['a seal that was replaced', guardedBy(kms), [transit], 'misfit'],
  ['another one of the type', guardedBy(kms), [{ ...kms, name: 'other' }], 'misfit'],
] as const)('a node with %s', (_, config, seals, plan) => {
  expect(sealPlan(config, seals)).toBe(plan);
});

it('shares are taken for the plan alone', () => {
  expect(() => checkAttempt('migration', false, shamir)).toThrow('migrate option not provided');
  expect(() => checkAttempt('misfit', false, guardedBy(kms))).toThrow(`seal "awskms", which this node's configuration`);
  checkAttempt('migration', true, shamir);
  checkAttempt('shares', false, shamir);
  expect(misfitText(guardedBy({ ...kms, name: 'eu' }, transit))).toContain(
    'seal "awskms" with the name "eu" and seal "transit"',
  );
});
