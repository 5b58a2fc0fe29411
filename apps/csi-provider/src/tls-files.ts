import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientSettings } from '@coffer/api-client';
import { AccessFailure } from '@coffer/workload-access';

/** All authorities of a system take a tenth of it. */
const BYTES_MAX = 2 * 1024 * 1024;

/**
 * A class may name any path of the provider's container, `/dev/zero` say, and all pods of the machine wait while that
 * is read. Files of `/proc` say that they are empty, and some have no end.
 *
 * @throws AccessFailure that names the parameter; system errors for what is not there
 */
export function checkTlsFiles({ caCertFile, caPath, clientCertFile, clientKeyFile }: ClientSettings): void {
  if (caCertFile) check('vaultCACertPath', [caCertFile]);
  else if (caPath) {
    const paths = readdirSync(caPath).map((name) => join(caPath, name));
    check(
      'vaultCADirectory',
      paths.filter((path) => !statSync(path).isDirectory()),
    );
  }
  if (clientCertFile) check('vaultTLSClientCertPath', [clientCertFile]);
  if (clientKeyFile) check('vaultTLSClientKeyPath', [clientKeyFile]);
}

function check(parameter: string, paths: readonly string[]): void {
  let bytes = 0;
  for (const path of paths) {
    const found = statSync(path);
    bytes += found.size;
    if (!found.isFile() || found.size === 0 || bytes > BYTES_MAX)
      throw new AccessFailure(
        'mistake',
        `${parameter}: expected PEM in plain files, of at most ${String(BYTES_MAX)} bytes, got ${path}`,
      );
  }
}
