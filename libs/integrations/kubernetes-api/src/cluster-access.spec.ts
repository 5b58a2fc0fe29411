import { ApiException, KubeConfig } from '@kubernetes/client-node';
import { explainedFailure } from './cluster-access.ts';

const explained = (message: string): string =>
  explainedFailure(new ApiException(403, '', { message }, {}), new KubeConfig()).message;

it.each([
  [
    'create resource "serviceaccounts/token" in API group "" in the namespace "shop"',
    'kubectl create role coffer-create-serviceaccounts-token -n shop --verb=create --resource=serviceaccounts/token && ' +
      'kubectl create rolebinding coffer-create-serviceaccounts-token -n shop --role=coffer-create-serviceaccounts-token --serviceaccount=own:operator',
  ],
  [
    'list resource "syncedsecrets" in API group "secrets.coffer" at the cluster scope',
    'kubectl create clusterrole coffer-list-syncedsecrets --verb=list --resource=syncedsecrets.secrets.coffer && ' +
      'kubectl create clusterrolebinding coffer-list-syncedsecrets --clusterrole=coffer-list-syncedsecrets --serviceaccount=own:operator',
  ],
])('names the Role for an account that cannot %s', (refused, commands) => {
  expect(explained(`x is forbidden: User "system:serviceaccount:own:operator" cannot ${refused}`)).toContain(commands);
});

it('names no Role where none would help', () => {
  expect(explained('pods "a" is forbidden: exceeded quota')).toMatch(/exceeded quota$/);
});
