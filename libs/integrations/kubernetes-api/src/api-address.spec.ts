import { isInCluster } from './api-address.ts';
import { OutboundKubeConfig } from './outbound-kube-config.ts';

it.each([
  ['https://10.0.0.1:443', true],
  ['kubernetes.default.svc:443', true],
  ['https://kubernetes.default.svc.cluster.local', true],
  ['https://kubernetes.default.svc.example.com', false],
  ['https://api.other.example', false],
])('%s is inside the cluster of a pod: %s', (host, expected) => {
  expect(isInCluster(host, { KUBERNETES_SERVICE_HOST: '10.0.0.1' })).toBe(expected);
  expect(isInCluster(host, {})).toBe(false);
});

it('gives the official client the proxy for other clusters only, and trusts an intermediate CA', () => {
  Object.assign(process.env, { HTTPS_PROXY: 'u:p@proxy:3128', NO_PROXY: 'none', KUBERNETES_SERVICE_HOST: '10.0.0.1' });
  const optionsFor = (server: string) =>
    new OutboundKubeConfig().createDispatcherOptions({ name: 'c', server, skipTLSVerify: false }, { ca: 'pem' });
  const trust = { ca: 'pem', allowPartialTrustChain: true };
  expect(optionsFor('https://api.other.example')).toMatchObject({ uri: 'http://u:p@proxy:3128', requestTls: trust });
  expect(optionsFor('https://10.0.0.1')).toMatchObject({ type: 'agent', connect: trust });
});

it("lets the official client trust an issuing CA of the system's store", () => {
  const cluster = { name: 'c', server: 'https://127.0.0.1', skipTLSVerify: false };
  const connect = { allowPartialTrustChain: true, rejectUnauthorized: true };
  expect(new OutboundKubeConfig().createDispatcherOptions(cluster, {})).toMatchObject({ connect });
});
