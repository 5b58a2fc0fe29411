import { createPublicKey } from 'node:crypto';
import { CloudClient, objectOf, textOf } from '@coffer/cloud-client';
import type { CloudAccess, JsonObject } from '@coffer/cloud-client';
import { azureAccess } from '@coffer/cloud-client/azure-access';
import { AZURE_CLOUD_NAMES, findAzureCloud } from '@coffer/cloud-client/azure-clouds';
import { ecdsaToDer } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { invalidField } from '@coffer/sdk';
import type { ConfiguredKey, ManagedKeySettings, NodeIdentity, ProviderPublicKey, SigningService } from '@coffer/sdk';
import { awaitNewKey } from '../propagation.ts';
import { withRemedies } from '../remedies.ts';
import type { Remedies } from '../remedies.ts';
import { algorithmOf, endpointOf, identifier, requireNodeIdentity, required } from '../signing-settings.ts';
import { API_VERSION } from './azure-key.ts';

const SERVICE = 'Azure Key Vault';
const NAME = /^[0-9a-zA-Z-]+$/;
const SIGNING_REMEDIES: Remedies = new Map([
  [
    'Forbidden',
    'assign the role Key Vault Crypto User, or enable the pinned version and extend its expiry: a rotation in Azure ' +
      'does not replace it',
  ],
]);

/** A key of Azure Key Vault or of a managed HSM. @throws RequestError */
export function azureSigner(settings: ManagedKeySettings, nodeIdentity: NodeIdentity): ConfiguredKey {
  const keyType = required(settings, 'key_type').toUpperCase();
  if (!/^(?:RSA|EC)(?:-HSM)?$/.test(keyType)) throw invalidField('key_type', 'expected RSA, RSA-HSM, EC or EC-HSM');
  const cloud = findAzureCloud(settings.environment ?? '');
  if (!cloud) throw invalidField('environment', `expected one of ${AZURE_CLOUD_NAMES}`);
  const domain = settings.resource ? identifier(settings, 'resource', /^[\w-]+(\.[\w-]+)+$/) : cloud.keyVaultDomain;
  const origin = endpointOf(settings, `https://${identifier(settings, 'vault_name', NAME)}.${domain}`);
  const url = `${origin}/keys/${identifier(settings, 'key_name', NAME)}`;
  const isOfAzure = domain.replace(/^managedhsm\./, 'vault.') === cloud.keyVaultDomain && !settings.endpoint;
  if (!settings.client_secret) requireNodeIdentity(nodeIdentity, 'client_secret', !isOfAzure);
  const access = accessOf(settings, cloud.authority, `https://${domain}`);
  return {
    algorithm: algorithmOf(keyType.startsWith('RSA') ? 'rsa' : 'ec', settings),
    scheme: {},
    open: ({ clock }) => serviceOf(new CloudClient(access, clock), url, keyType, clock),
  };
}

function accessOf(settings: ManagedKeySettings, cloudAuthority: string, resource: string): CloudAccess {
  const authority = process.env.AZURE_AUTHORITY_HOST || cloudAuthority;
  const { tenant_id: tenantId, client_id: clientId, client_secret: clientSecret } = settings;
  if (clientSecret || tenantId) identifier(settings, 'tenant_id');
  return azureAccess(SERVICE, { authority, resource, tenantId, clientId, clientSecret }, process.env);
}

function publicKeyIn(bundle: JsonObject): ProviderPublicKey {
  const key = objectOf(bundle.key);
  const version = /\/([0-9a-zA-Z]+)$/.exec(textOf(key.kid))?.[1];
  if (version === undefined) throw new Error(`the response of ${SERVICE} has no key version`);
  const parsed = createPublicKey({ format: 'jwk', key: { ...key, kty: textOf(key.kty).replace('-HSM', '') } });
  return { publicKey: parsed.export({ format: 'der', type: 'spki' }).toString('base64'), version };
}

function serviceOf(client: CloudClient, keyUrl: string, keyType: string, clock: Clock): SigningService {
  const isRsa = keyType.startsWith('RSA');
  const urlOf = (path: string): string => `${keyUrl}${path}?api-version=${API_VERSION}`;
  const find: SigningService['find'] = async (version, signal) => {
    const bundle = await client.call({ url: urlOf(version ? `/${version}` : ''), signal });
    return bundle && publicKeyIn(bundle);
  };
  return {
    find,
    async generate(bits, signal) {
      const size = isRsa ? { key_size: bits } : { crv: `P-${String(bits)}` };
      const body = { kty: keyType, key_ops: ['sign', 'verify'], ...size };
      const created = await client.call({ url: urlOf('/create'), body, idempotent: false, signal });
      const { version } = publicKeyIn(created ?? {});
      return awaitNewKey(clock, signal, () => find(version, signal));
    },
    async sign(digest, { hash, padding }, { version = '' }, signal) {
      const family = isRsa ? { pss: 'PS', pkcs1v15: 'RS' }[padding] : 'ES';
      const body = { alg: family + hash.slice(3), value: Buffer.from(digest).toString('base64url') };
      const { value } = await withRemedies(SIGNING_REMEDIES, client.ask(urlOf(`/${version}/sign`), body, signal));
      if (typeof value !== 'string') throw new Error(`the response of ${SERVICE} has no signature`);
      const signature = Buffer.from(value, 'base64url');
      return isRsa ? signature : ecdsaToDer(signature);
    },
    close: () => client.close(),
  };
}
