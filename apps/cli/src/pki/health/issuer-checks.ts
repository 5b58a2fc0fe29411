import type { Certificate } from '@coffer/x509';
import { hasSigned, isRoot } from '../issuer.ts';
import type { Finding } from './finding.ts';
import type { HealthCheck } from './health-check.ts';

const rootsIn = (issuers: ReadonlyMap<string, Certificate>): readonly (readonly [string, Certificate])[] =>
  [...issuers].filter(([, certificate]) => isRoot(certificate));

/** Roots whose key lies in the server's storage. */
export const hardwareBackedRoot: HealthCheck = {
  name: 'hardware_backed_root',
  settings: { enabled: false },
  async run(mount) {
    const findings: Finding[] = [];
    for (const [id] of rootsIn(await mount.issuers())) {
      const { key_id: keyId } = await mount.read(`issuer/${id}`);
      if (typeof keyId !== 'string' || keyId === '') continue;
      const { managed_key_id: managed } = await mount.read(`key/${keyId}`);
      const endpoint = mount.endpoint(`issuer/${id}`);
      findings.push(
        managed
          ? { status: 'ok', endpoint, message: `The key of the root is the managed key ${String(managed)}.` }
          : { status: 'informational', endpoint, message: 'The key of the root is kept in software.' },
      );
    }
    return findings;
  },
};

/** Roots that sign more than authorities. */
export const rootIssuedLeaves: HealthCheck = {
  name: 'root_issued_leaves',
  settings: { certs_to_fetch: 100 },
  async run(mount, settings) {
    const roots = rootsIn(await mount.issuers());
    const findings = new Map<string, Finding>();
    let left = settings.count('certs_to_fetch', 100_000);
    for (const serial of await mount.names('certs')) {
      if (left === 0 || findings.size === roots.length) break;
      const leaf = await mount.certificate(`cert/${serial}`);
      if (!leaf || leaf.isCa) continue;
      left--;
      const [id] = roots.find(([, root]) => leaf.issuerName === root.subjectName && hasSigned(root, leaf)) ?? [];
      if (id === undefined) continue;
      const message = `The root CA signed the leaf certificate ${serial}. Issue leaf certificates from an intermediate CA, so that the root can be replaced.`;
      findings.set(id, { status: 'warning', endpoint: mount.endpoint(`issuer/${id}`), message });
    }
    if (findings.size > 0 || roots.length === 0) return [...findings.values()];
    return [{ status: 'ok', endpoint: mount.endpoint('certs'), message: 'Root CAs have signed only CA certificates.' }];
  },
};
