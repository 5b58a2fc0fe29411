import { isUrl, needsVerifiedTls } from '@coffer/kernel';
import { badRequest, defineIntent, definePath, field, invalidField, returns } from '@coffer/sdk';
import type { FieldValues, JsonObject, LoggedRequest } from '@coffer/sdk';
import { NOT_CONFIGURED, access, baseUrlOf } from './access.ts';
import type { Access } from './access.ts';
import { ConsulApi } from './consul-api.ts';
import type { Consul } from './consul.ts';

/** Consul gives out its first token once: a handler that runs again gets the same one. Nothing can take it back. */
export const bootstrapping = defineIntent('bootstrap', { onlyCreates: true, undo: () => undefined });

const fields = {
  address: field.string('Host and port of Consul, such as 127.0.0.1:8500.', { default: '', spelling: 'url' }),
  scheme: field.string('URL scheme: http or https. Required for another host, unless address has one.', {
    default: 'http',
    allowedValues: ['http', 'https'],
  }),
  token: field.string('Consul token with ACL write permission. If omitted, Coffer bootstraps the ACL system.', {
    secret: true,
  }),
  ca_cert: field.string('CA certificate in PEM format to verify Consul.', { default: '' }),
  client_cert: field.string('Certificate to show to Consul in PEM format.', { default: '' }),
  client_key: field.string('Private key of the client certificate in PEM format.', { default: '', secret: true }),
};

const settingsResponse = returns.settings(fields, ['ca_cert', 'client_cert']);

export const accessPath = definePath('config/access', {
  fields,
  help: { synopsis: 'Configures the connection to Consul.' },
  read: {
    summary: 'The address and scheme',
    response: settingsResponse,
    handler: async (_: Consul, _fields, { view }) => {
      const found = await access.get(view);
      if (!found) throw badRequest(NOT_CONFIGURED);
      return { data: { address: found.address, scheme: found.scheme } };
    },
  },
  update: {
    summary: 'Replace the configuration',
    response: returns.empty,
    checkLogged: checkLoggedAccess,
    handler: async (consul: Consul, sent, context): Promise<undefined> => {
      const { view, outside, warn, request } = context;
      const { address, scheme, token = '', ca_cert: caCert, client_cert: clientCert, client_key: clientKey } = sent;
      if (scheme !== '' && scheme !== 'http' && scheme !== 'https')
        throw invalidField('scheme', `expected http or https, got "${scheme}"`);
      const url = baseUrlOf({ address, scheme });
      if (!/^https?:\/\/[^/?#@\s]+$/.test(url) || !isUrl(url))
        throw invalidField('address', 'expected host and port of Consul, such as 127.0.0.1:8500');
      const before = await access.get(view);
      if (!statesScheme(request.data, address)) rejectUnstatedPlaintext(url, before);
      if ((clientCert === '') !== (clientKey === ''))
        warn('client_cert and client_key have no effect without each other');
      const config: Access = { address, scheme, token, caCert, clientCert, clientKey };
      const first = token || (await outside(bootstrapping, (_begin, signal) => firstToken(config, signal)));
      await consul.servers.record(context, before, config);
      access.put(view, { ...config, token: first, isBootstrapped: token === '' });
    },
  },
});

function statesScheme(data: JsonObject, address: string): boolean {
  return Boolean(data['scheme']) || address.includes('://');
}

/** Whether a logged write leaves the scheme of another host open. See `OperationDeclaration.checkLogged`. */
async function checkLoggedAccess(
  sent: FieldValues<typeof fields>,
  { data, hidden, view }: LoggedRequest,
): Promise<string | undefined> {
  if (statesScheme(data, sent.address)) return undefined;
  if (hidden.has('address'))
    return 'another host needs a scheme, in that field or in its address: the log hides address';
  const url = baseUrlOf({ address: sent.address, scheme: 'http' });
  if (isUrl(url)) rejectUnstatedPlaintext(url, view && (await access.get(view)));
  return undefined;
}

/** A stored configuration may be written again as it is. @throws RequestError */
function rejectUnstatedPlaintext(url: string, before: Access | undefined): void {
  const isStored = before !== undefined && baseUrlOf(before) === url;
  if (isStored || !needsVerifiedTls(new URL(url).hostname)) return;
  throw badRequest('the token would go to another host in plaintext: set scheme=https, or scheme=http to accept that');
}

async function firstToken(config: Access, signal: AbortSignal): Promise<string> {
  const api = new ConsulApi(config);
  try {
    return await api.ask('Token not provided and failed to bootstrap ACLs', 'PUT', 'bootstrap', { signal });
  } finally {
    api.close();
  }
}
