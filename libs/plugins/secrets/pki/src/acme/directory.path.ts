import { usualHeaders } from './exchange.ts';
import { openPaths } from './acme-paths.ts';

const directoryPaths = openPaths('directory', {
  fields: {},
  synopsis: 'Returns the ACME directory (RFC 8555).',
  summary: 'The directory',
  handler: (_, { url, config }) => {
    const body = {
      newNonce: `${url}new-nonce`,
      newAccount: `${url}new-account`,
      newOrder: `${url}new-order`,
      revokeCert: `${url}revoke-cert`,
      keyChange: `${url}key-change`,
      renewalInfo: `${url}renewal-info`,
      meta: { externalAccountRequired: config.eab_policy !== 'not-required' },
    };
    return Promise.resolve({ raw: { status: 200, contentType: 'application/json', body: JSON.stringify(body) } });
  },
});

const noncePaths = openPaths('new-nonce', {
  fields: {},
  synopsis: 'Returns an anti-replay nonce for one signed request.',
  summary: 'A nonce, as a header',
  alsoHead: true,
  handler: async (pki, directory, _fields, context) => {
    const headers = await usualHeaders(pki, context, directory);
    const status = context.request.operation === 'head' ? 200 : 204;
    return { raw: { status, contentType: 'application/json', body: '', headers } };
  },
});

export const directoryPathsOfAcme = [...directoryPaths, ...noncePaths];
