import { systemClock } from '@coffer/kernel';
import { readRevocationList } from '@coffer/x509';
import { isRoot } from '../issuer.ts';
import type { Finding } from './finding.ts';
import type { HealthCheck } from './health-check.ts';
import type { MountReader } from './mount-reader.ts';

const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** Authorities whose time is nearly over. */
export const caValidityPeriod: HealthCheck = {
  name: 'ca_validity_period',
  settings: {
    root_expiry_critical: '180d',
    root_expiry_warning: '365d',
    root_expiry_informational: '730d',
    intermediate_expiry_critical: '30d',
    intermediate_expiry_warning: '60d',
    intermediate_expiry_informational: '180d',
  },
  async run(mount, settings) {
    const leftMs = (notAfterMs: number): number => notAfterMs - systemClock.nowMs();
    return [...(await mount.issuers())].map(([id, certificate]): Finding => {
      const endpoint = mount.endpoint(`issuer/${id}`);
      const kind = isRoot(certificate) ? 'root' : 'intermediate';
      const end = dayOf(certificate.notAfterMs);
      for (const status of ['critical', 'warning', 'informational'] as const)
        if (leftMs(certificate.notAfterMs) < settings.milliseconds(`${kind}_expiry_${status}`))
          return {
            status,
            endpoint,
            message: `The issuer expires on ${end}: start rotating to an issuer with a new key.`,
          };
      return { status: 'ok', endpoint, message: `The issuer is valid until ${end}.` };
    });
  },
};

/** Revocation lists that should have been made anew. */
export const crlValidityPeriod: HealthCheck = {
  name: 'crl_validity_period',
  settings: { crl_expiry_pct_critical: '95', delta_crl_expiry_pct_critical: '95' },
  async run(mount, settings) {
    const isDisabled = (await mount.read('config/crl'))['disable'] === true;
    const findings: Finding[] = [];
    for (const id of await mount.names('issuers'))
      for (const [path, setting] of [
        [`issuer/${id}/crl`, 'crl_expiry_pct_critical'],
        [`issuer/${id}/crl/delta`, 'delta_crl_expiry_pct_critical'],
      ] as const)
        findings.push(...(await judgeList(mount, path, settings.count(setting, 99), isDisabled)));
    return findings;
  },
};

/** @param percent how much of its time a list may use up */
async function judgeList(
  mount: MountReader,
  path: string,
  percent: number,
  isDisabled: boolean,
): Promise<readonly Finding[]> {
  const { crl } = await mount.read(path);
  if (typeof crl !== 'string' || crl === '') return [];
  const { thisUpdateMs, nextUpdateMs = Infinity } = readRevocationList(Buffer.from(crl));
  const endpoint = mount.endpoint(path);
  const limitMs = thisUpdateMs + ((nextUpdateMs - thisUpdateMs) * percent) / 100;
  if (systemClock.nowMs() < limitMs) return [{ status: 'ok', endpoint, message: 'The CRL is up to date.' }];
  const message = `Over ${String(percent)} % of the CRL's validity period has passed. It expires on ${dayOf(nextUpdateMs)}: rotate it.`;
  return [{ status: isDisabled ? 'informational' : 'critical', endpoint, message }];
}
