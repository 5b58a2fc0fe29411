import { clusterName } from './cluster-name.ts';

it('shows only a name that the cluster was given', () => {
  const names = [undefined, '', 'vault-cluster-b1483d18', 'vault-cluster-eu'];
  expect(names.map(clusterName)).toEqual(['Coffer', 'Coffer', 'Coffer', 'vault-cluster-eu']);
});
