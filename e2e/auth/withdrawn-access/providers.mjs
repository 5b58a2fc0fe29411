/** The servers and mocks that auth methods ask. They need a network namespace of their own: Okta's has port 443. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiServer } from '../../../libs/plugins/auth/kubernetes/dist/api-server.fixture.js';
import { certify } from '../../../libs/testing/dist/certificates/index.js';
import { OpenIdProvider, TestIssuer } from '../../../libs/testing/dist/issuer/index.js';
import { startClouds } from '../../vault/cloud-logins/clouds.mjs';
import { startServices } from '../../vault/import-auth/servers.mjs';
import { environment } from '../../vault/programs.mjs';

export const CALLBACK = 'http://127.0.0.1:8250/oidc/callback';
const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2';

/**
 * @param {string} folder gets the certificates
 * @param {AsyncDisposableStack} started gets what must be stopped, also if a later start fails
 * @param {object} [cloudMocks] as `startClouds` takes them
 * @returns the providers, and the `env` with which a server reaches them
 */
export async function startProviders(folder, started, cloudMocks) {
  const services = await startServices(folder);
  started.defer(services.stop);
  const clouds = await startClouds(cloudMocks);
  started.defer(clouds.stop);
  const issuer = await TestIssuer.open();
  started.defer(() => issuer.close());
  const openId = await OpenIdProvider.open({ redirectUris: [CALLBACK], people: { ann: {} } });
  started.defer(() => openId.close());
  const kubernetes = new ApiServer();
  const kubernetesUrl = await kubernetes.listen();
  started.defer(() => kubernetes.close());

  const caFile = join(folder, 'all-cas.pem');
  writeFileSync(caFile, `${services.ca.certPem}\n${readFileSync(clouds.env.SSL_CERT_FILE, 'utf8')}`);
  const trust = { SSL_CERT_FILE: caFile, NODE_EXTRA_CA_CERTS: caFile };
  return {
    ...services,
    azure: clouds.azure,
    google: clouds.google,
    googleAccount: await clouds.google.addAccount('app'),
    issuer,
    openId,
    kubernetes,
    kubernetesUrl,
    clientCertificate: await certify('CN=ann', { issuer: services.ca, usages: [CLIENT_AUTHENTICATION] }),
    env: environment({ ...clouds.env, ...trust, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' }),
  };
}
