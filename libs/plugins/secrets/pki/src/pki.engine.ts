import { KeyedLock } from '@coffer/sdk';
import type { EngineType, MountContext } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { acmePaths, acmeTasks, beginAcme, isPublicAcmeOff } from './acme/acme.ts';
import { AcmeLimits } from './acme/limits.ts';
import { Nonces } from './acme/nonces.ts';
import { calendarConfigPath, calendarPath } from './inventory/calendar.path.ts';
import { publishingCounts } from './inventory/certificate-counts.ts';
import { certPaths } from './inventory/certs.path.ts';
import { roles } from './issuing/role.ts';
import { records } from './record-kinds.ts';
import { ChainMonitor } from './revocation/chain-monitor.ts';
import { crlConfigPath, crlPaths } from './revocation/crl.path.ts';
import { renewingLists, signingLongLists } from './revocation/crl.ts';
import { estConfigPath } from './est/config.path.ts';
import { estPaths } from './est/est.path.ts';
import { expiringPath } from './inventory/expiring.path.ts';
import { importPath, tidiedCertificatePath } from './issuers/import.path.ts';
import { expiringIssuers, revokedIssuers } from './issuers/used-issuers.ts';
import { importIssuerPaths } from './issuers/import-issuer.path.ts';
import { intermediatePaths } from './issuers/intermediates.path.ts';
import { certificateSecret, issuePaths } from './issuing/issue.path.ts';
import { issuerPaths } from './issuers/issuers.path.ts';
import { keyPaths } from './issuers/keys.path.ts';
import { metadataPaths } from './inventory/metadata.path.ts';
import { OcspBudget } from './revocation/ocsp-budget.ts';
import { ocspPaths } from './revocation/ocsp.path.ts';
import { beginOrdering, orderingByEnd } from './inventory/order-by-end.ts';
import type { Pki } from './pki.ts';
import { revokePath, revokeWithKeyPath } from './revocation/revoke.path.ts';
import { repairCrls } from './revocation/repair-crls.ts';
import { revokeIssuerPath } from './revocation/revoke-issuer.path.ts';
import { rolePath, rolesPath } from './issuing/roles.path.ts';
import { rootPaths } from './issuers/roots.path.ts';
import { scepConfigPath } from './scep/config.path.ts';
import { expiringRequests } from './scep/requests.ts';
import { scepPaths } from './scep/scep.path.ts';
import { selfIssuedPaths } from './issuers/self-issued.path.ts';
import { signedListPaths } from './revocation/signed-lists.path.ts';
import { tidyPaths } from './tidy/tidy.path.ts';
import { backOffTidy, tidying } from './tidy/tidy.ts';
import { clusterPath, urlsPath } from './issuers/urls.path.ts';

/** An authority that certifies servers, clients and other authorities. */
@SecretsEngine()
export class PkiEngine implements EngineType<Pki> {
  readonly help = {
    synopsis: 'Issues and revokes X.509 certificates as a certificate authority (CA).',
    description:
      'root/generate/internal creates a root CA, roles/<name> constrains certificates, and issue/<name> issues one ' +
      'with its key. revoke revokes a certificate; crl and ocsp publish revocations.',
  };
  readonly roles = [
    {
      records: roles,
      folder: 'roles/',
      usedBy: /(issue|sign|sign-verbatim)\/:role$|\/finalize$|simple(re)?enroll$|(^|:role\/)scep(\/|$)/,
    },
  ];
  readonly records = records;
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
    tidiedCertificatePath,
    ...importIssuerPaths,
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
    scepConfigPath,
    ...scepPaths,
  ];
  readonly secretTypes = [certificateSecret];
  readonly conditions = [revokedIssuers, expiringIssuers];
  readonly taskTypes = [
    renewingLists,
    signingLongLists,
    tidying,
    publishingCounts,
    orderingByEnd,
    expiringRequests,
    ...acmeTasks,
  ];
  protected readonly environment: Readonly<Record<string, string | undefined>> = process.env;
  readonly #chains = new ChainMonitor();

  create(mount: MountContext): Pki {
    const pki: Pki = {
      mount,
      chains: this.#chains,
      isPublicAcmeOff: isPublicAcmeOff(this.environment),
      nonces: new Nonces(mount),
      acmeLimits: new AcmeLimits(mount.clock),
      ocspBudget: new OcspBudget(mount.clock),
      crlSigning: new KeyedLock(),
      loadedMs: mount.clock.nowMs(),
      startup: { tidyFromMs: 0 },
    };
    pki.chains.add(pki);
    return pki;
  }

  readonly migrations = { 'merge-split-crls': { run: repairCrls } };

  async start(pki: Pki): Promise<void> {
    await backOffTidy(pki);
    await beginOrdering(pki);
    await beginAcme(pki);
    // Stored data may have a revocation that is not applied yet, as after the crash of a leader.
    pki.chains.updateSoon(pki);
  }

  invalidate(pki: Pki, key: string): void {
    pki.chains.invalidate(pki, key);
  }

  invalidateAll(pki: Pki): void {
    pki.chains.updateSoon(pki);
  }
}
