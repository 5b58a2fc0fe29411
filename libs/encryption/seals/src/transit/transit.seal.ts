import { readFailureOf, readPemFile } from '@coffer/kernel';
import type { SealOptions, SealType } from '@coffer/sdk';
import { indirectText } from '../indirect-text.ts';
import { isPlainAddress } from '@coffer/cloud-client/plain-address';
import type { TransitAccess } from './transit-key.ts';

/** A key of the transit engine of another Coffer, or of any Vault. */
export const transit: SealType = {
  type: 'transit',
  givesRandom: true,
  read(options) {
    const access = readAccess(options);
    return async () => {
      const { TransitKey } = await import('./transit-key.ts');
      return new TransitKey(access);
    };
  },
};

function readAccess(options: SealOptions): TransitAccess {
  const address = options.text('address') ?? options.environment('VAULT_ADDR');
  const token = indirectText(options, 'token') ?? options.environment('VAULT_TOKEN');
  const keyName = options.overridable('key_name', 'TRANSIT_WRAPPER_KEY_NAME', 'VAULT_TRANSIT_SEAL_KEY_NAME');
  const mountPath = options.overridable('mount_path', 'TRANSIT_WRAPPER_MOUNT_PATH', 'VAULT_TRANSIT_SEAL_MOUNT_PATH');
  if (address === undefined || !/^https?:\/\/[^/\s]+/.test(address))
    throw options.refuse(
      'address',
      'address: expected the URL of the transit server, such as "https://vault.example:8200"',
    );
  if (token === undefined)
    throw options.refuse('token', 'token: expected a token that may use the transit key, or VAULT_TOKEN');
  if (keyName === undefined) throw options.refuse('key_name', 'key_name: expected the name of a transit key');
  if (mountPath === undefined)
    throw options.refuse('mount_path', 'mount_path: expected the mount path of the transit engine, such as "transit/"');
  if (isPlainAddress(address))
    options.caution('the connection to the transit server has no TLS: the seal key and the token can be intercepted');
  return {
    address: address.replace(/\/+$/, ''),
    token,
    keyName,
    mountPath: mountPath.replace(/^\/+|\/+$/g, ''),
    namespace: options.overridable('namespace', 'VAULT_NAMESPACE') ?? '',
    renews: !options.bool('disable_renewal', 'TRANSIT_WRAPPER_DISABLE_RENEWAL', 'VAULT_TRANSIT_SEAL_DISABLE_RENEWAL'),
    tls: readTls(options),
  };
}

function readTls(options: SealOptions): TransitAccess['tls'] {
  const file = (name: string, variable: string): string | undefined => {
    const path = options.text(name) ?? options.environment(variable);
    if (path === undefined) return undefined;
    try {
      return readPemFile(path);
    } catch (error) {
      throw options.refuse(name, `${name}: the file ${path} cannot be read: ${readFailureOf(error)}`);
    }
  };
  const caPem = file('tls_ca_cert', 'VAULT_CACERT');
  const certPem = file('tls_client_cert', 'VAULT_CLIENT_CERT');
  const keyPem = file('tls_client_key', 'VAULT_CLIENT_KEY');
  if ((certPem === undefined) !== (keyPem === undefined))
    throw options.refuse('tls_client_cert', 'tls_client_cert: expected tls_client_cert and tls_client_key together');
  const trustsAnybody = options.bool('tls_skip_verify', 'VAULT_SKIP_VERIFY');
  if (trustsAnybody)
    options.caution('tls_skip_verify is set: an attacker can impersonate the transit server and obtain the seal key');
  const serverName = options.text('tls_server_name') ?? options.environment('VAULT_TLS_SERVER_NAME');
  return {
    ...(caPem === undefined ? {} : { caPem }),
    ...(certPem === undefined || keyPem === undefined ? {} : { clientCertificate: { certPem, keyPem } }),
    ...(serverName === undefined ? {} : { serverName }),
    trustsAnybody,
  };
}
