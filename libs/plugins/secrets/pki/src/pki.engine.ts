import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { acmePaths, acmeTasks, beginAcme, isPublicAcmeOff } from './acme/acme.ts';
import { AcmeLimits } from './acme/limits.ts';
import { Nonces } from './acme/nonces.ts';
import { calendarConfigPath, calendarPath } from './calendar.path.ts';
import { publishingCounts } from './certificate-counts.ts';
import { certPaths } from './certs.path.ts';
import { crlConfigPath, crlPaths } from './crl.path.ts';
import { renewingLists, signingLongLists } from './crl.ts';
import { estConfigPath } from './est/config.path.ts';
import { estPaths } from './est/est.path.ts';
import { expiringPath } from './expiring.path.ts';
import { importPath } from './import.path.ts';
import { intermediatePaths } from './intermediates.path.ts';
import { certificateSecret, issuePaths } from './issue.path.ts';
import { issuerPaths } from './issuers.path.ts';
import { keyPaths } from './keys.path.ts';
import { metadataPaths } from './metadata.path.ts';
import { ocspPaths } from './ocsp.path.ts';
import { beginOrdering, orderingByEnd } from './order-by-end.ts';
import type { Pki } from './pki.ts';
import { revokePath, revokeWithKeyPath } from './revoke.path.ts';
import { revokeIssuerPath } from './revoke-issuer.path.ts';
import { rolePath, rolesPath } from './roles.path.ts';
import { rootPaths } from './roots.path.ts';
import { selfIssuedPaths } from './self-issued.path.ts';
import { signedListPaths } from './signed-lists.path.ts';
import { tidyPaths } from './tidy.path.ts';
import { backOffTidy, tidying } from './tidy.ts';
import { clusterPath, urlsPath } from './urls.path.ts';

/** An authority that certifies servers, clients and other authorities. */
@SecretsEngine()
export class PkiEngine implements EngineType<Pki> {
  readonly help = {
    synopsis: 'Makes certificates, and tells which of them are no longer good.',
    description:
      'root/generate/internal makes an authority, roles/<name> says what it certifies, and issue/<name> makes a key ' +
      'with its certificate. revoke takes one back; crl and ocsp tell others.',
  };
  readonly paths = [
    ...rootPaths,
    ...selfIssuedPaths,
    ...intermediatePaths,
    ...issuerPaths,
    revokeIssuerPath,
    ...keyPaths,
    rolesPath,
    rolePath,
    ...issuePaths,
    revokePath,
    revokeWithKeyPath,
    ...certPaths,
    ...metadataPaths,
    expiringPath,
    calendarConfigPath,
    calendarPath,
    importPath,
    crlConfigPath,
    ...crlPaths,
    ...signedListPaths,
    ...ocspPaths,
    urlsPath,
    clusterPath,
    ...tidyPaths,
    ...acmePaths,
    estConfigPath,
    ...estPaths,
  ];
  readonly secretTypes = [certificateSecret];
  readonly taskTypes = [renewingLists, signingLongLists, tidying, publishingCounts, orderingByEnd, ...acmeTasks];
  protected readonly environment: Readonly<Record<string, string | undefined>> = process.env;

  create(mount: MountContext): Pki {
    return {
      mount,
      isPublicAcmeOff: isPublicAcmeOff(this.environment),
      nonces: new Nonces(mount),
      acmeLimits: new AcmeLimits(mount.clock),
      loadedMs: mount.clock.nowMs(),
      startup: { tidyFromMs: 0 },
    };
  }

  async start(pki: Pki): Promise<void> {
    await backOffTidy(pki);
    await beginOrdering(pki);
    await beginAcme(pki);
  }
}
