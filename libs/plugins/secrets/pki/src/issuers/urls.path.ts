import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { NO_URLS, checkUrls, clusterConfig, isUrl, unfilledTemplates, urlsConfig } from './urls.ts';

/** Also of issuers, which may have their own. */
export const urlFields = {
  issuing_certificates: field.commaStrings('Addresses of the certificate of the issuer.'),
  crl_distribution_points: field.commaStrings('Addresses of its list of revoked certificates.'),
  delta_crl_distribution_points: field.commaStrings('Addresses of the list of what was revoked since.'),
  ocsp_servers: field.commaStrings('Addresses that tell the status of one certificate.'),
};

export const urlsPath = definePath('config/urls', {
  fields: {
    ...urlFields,
    enable_templating: field.bool('{{cluster_path}}, {{cluster_aia_path}} and {{issuer_id}} stand for their values.'),
  },
  help: { synopsis: 'Addresses that new certificates name.' },
  read: {
    summary: 'The addresses',
    handler: async (_: Pki, _fields, { view }): Promise<Response> => ({
      data: { ...((await urlsConfig.get(view)) ?? NO_URLS) },
    }),
  },
  update: {
    summary: 'Change the addresses',
    handler: async (_: Pki, sent, { view, warn }): Promise<Response> => {
      const before = (await urlsConfig.get(view)) ?? NO_URLS;
      const given = Object.fromEntries(Object.entries(sent).filter(([, value]) => value !== undefined));
      const urls = { ...before, ...given };
      checkUrls(urls);
      urlsConfig.put(view, urls);
      (await unfilledTemplates(view, urls)).forEach(warn);
      return { data: urls };
    },
  },
});

export const clusterPath = definePath('config/cluster', {
  fields: {
    path: field.string('Address of this mount on the cluster, such as https://vault.example.com/v1/pki.'),
    aia_path: field.string('Address of the same for those who only read, without TLS or on another host.'),
  },
  help: { synopsis: 'Says where this mount is found from outside.' },
  read: {
    summary: 'Both addresses',
    handler: async (_: Pki, _fields, { view }): Promise<Response> => ({
      data: { ...((await clusterConfig.get(view)) ?? { path: '', aia_path: '' }) },
    }),
  },
  update: {
    summary: 'Set the addresses',
    handler: async (_: Pki, sent, { view }): Promise<Response> => {
      const before = (await clusterConfig.get(view)) ?? { path: '', aia_path: '' };
      const after = { path: sent.path ?? before.path, aia_path: sent.aia_path ?? before.aia_path };
      for (const [name, text] of Object.entries(after))
        if (text !== '' && !isUrl(text)) throw badRequest(`invalid, non-URL ${name} given to cluster: ${text}`);
      clusterConfig.put(view, after);
      return { data: after };
    },
  },
});
