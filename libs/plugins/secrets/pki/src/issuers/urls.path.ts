import { badRequest, definePath, field } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import {
  NO_URLS,
  checkLoggedUrls,
  checkUrls,
  clusterConfig,
  isUrl,
  unfilledTemplates,
  urlFault,
  urlsConfig,
} from './urls.ts';
import { clusterResponse, urlsResponse } from '../responses.ts';

/** Also of issuers, which may have their own. */
export const urlFields = {
  issuing_certificates: field.commaStrings("URLs of the issuer's certificate (AIA caIssuers).", { spelling: 'url' }),
  crl_distribution_points: field.commaStrings('URLs of the CRL distribution points.', { spelling: 'url' }),
  delta_crl_distribution_points: field.commaStrings('URLs of the delta CRL distribution points.', { spelling: 'url' }),
  ocsp_servers: field.commaStrings('URLs of the OCSP responders.', { spelling: 'url' }),
};

export const urlsPath = definePath('config/urls', {
  fields: {
    ...urlFields,
    enable_templating: field.bool('Expand {{cluster_path}}, {{cluster_aia_path}} and {{issuer_id}} in the URLs.'),
  },
  help: { synopsis: 'Configures the AIA, CRL and OCSP URLs in new certificates.' },
  read: {
    summary: 'The URLs',
    response: urlsResponse,
    handler: async (_: Pki, _fields, { view }) => ({
      data: { ...((await urlsConfig.get(view)) ?? NO_URLS) },
    }),
  },
  update: {
    summary: 'Update the URLs',
    response: urlsResponse,
    checkLogged: checkLoggedUrls,
    handler: async (_: Pki, sent, { view, warn }) => {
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
    path: field.string('External URL of this mount, such as https://vault.example.com/v1/pki.'),
    aia_path: field.string('URL of this mount for AIA and CRL downloads; may use plain HTTP or another host.'),
  },
  help: { synopsis: 'Configures the external URLs of this mount.' },
  read: {
    summary: 'The URLs',
    response: clusterResponse,
    handler: async (_: Pki, _fields, { view }) => ({
      data: { ...((await clusterConfig.get(view)) ?? { path: '', aia_path: '' }) },
    }),
  },
  update: {
    summary: 'Set the URLs',
    response: clusterResponse,
    handler: async (_: Pki, sent, { view }) => {
      const before = (await clusterConfig.get(view)) ?? { path: '', aia_path: '' };
      const after = { path: sent.path ?? before.path, aia_path: sent.aia_path ?? before.aia_path };
      for (const [name, text] of Object.entries(after))
        if (text !== '' && !isUrl(text))
          throw badRequest(`invalid, non-URL ${name} given to cluster: ${text}: ${urlFault(text)}`);
      clusterConfig.put(view, after);
      return { data: after };
    },
  },
});
