import { isUrl } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Cluster } from './cluster.ts';
import { CERTIFICATE, config } from './config.ts';
import type { Config } from './config.ts';

const NOTHING: Config = { host: '', caCert: '', token: '', disableLocalCaJwt: false };

export const configPath = definePath('config', {
  fields: {
    kubernetes_host: field.string('URL of the API server. Left out: that of the cluster that this server runs in.', {
      display: { name: 'Kubernetes API URL' },
    }),
    kubernetes_ca_cert: field.string(
      'Certificates of the authorities that the API server may have, in PEM. Left out: those of the pod; with disable_local_ca_jwt, those of the system.',
      { display: { name: 'Kubernetes CA Certificate' } },
    ),
    service_account_jwt: field.string(
      'Token of the service account that makes tokens, accounts and roles. Left out: that of the pod.',
      { secret: true, display: { name: 'Kubernetes API JWT' } },
    ),
    disable_local_ca_jwt: field.bool("Whether to leave the pod's own token and authority alone.", {
      display: { name: 'Disable use of local CA and service account JWT' },
    }),
  },
  help: { synopsis: 'Says where the cluster is, and as whom to ask it.' },
  read: {
    summary: 'The configuration, without the token',
    handler: async (_: Cluster, _fields, { view }): Promise<Response | undefined> => {
      const found = await config.get(view);
      return (
        found && {
          data: {
            kubernetes_host: found.host,
            kubernetes_ca_cert: found.caCert,
            disable_local_ca_jwt: found.disableLocalCaJwt,
          },
        }
      );
    },
  },
  update: {
    summary: 'Change the configuration',
    handler: async (_: Cluster, sent, { view, warn }): Promise<undefined> => {
      const before = (await config.get(view)) ?? NOTHING;
      const after: Config = {
        host: sent.kubernetes_host ?? before.host,
        caCert: sent.kubernetes_ca_cert ?? before.caCert,
        token: sent.service_account_jwt ?? before.token,
        disableLocalCaJwt: sent.disable_local_ca_jwt ?? before.disableLocalCaJwt,
      };
      checkHost(after.host);
      if (after.caCert !== '' && !after.caCert.includes(CERTIFICATE))
        warn(`kubernetes_ca_cert holds no certificate, so no API server is trusted: expected PEM with ${CERTIFICATE}`);
      // The token is hidden from those who write here: they could have it sent to a server of their own.
      const leadsElsewhere = after.host !== before.host || after.caCert !== before.caCert;
      if (before.token !== '' && sent.service_account_jwt === undefined && leadsElsewhere)
        throw badRequest(
          'service_account_jwt: expected again where kubernetes_host or kubernetes_ca_cert changes: the stored one is not sent elsewhere',
        );
      config.put(view, after);
    },
  },
  delete: {
    summary: 'Remove the configuration; what was made with it can be removed once there is another one',
    handler: (_: Cluster, _fields, { view }): undefined => {
      config.delete(view);
    },
  },
});

/** @throws RequestError */
function checkHost(host: string): void {
  if (host !== '' && !isUrl(/^https?:\/\//i.test(host) ? host : `https://${host}`))
    throw badRequest(`kubernetes_host: ${JSON.stringify(host)} is neither a URL nor host:port`);
}
