import { ENTERPRISE_VERSION, REPORTED_VERSION } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';

const STATUS_PATH = /^sys\/(?:health|seal-status|unseal)\/?$/;

/** What clients see in place of each version that a cluster can report. */
export interface ReportedVersions {
  readonly community: string;
  readonly enterprise: string;
}

/** Only clients see the configured version. What nodes exchange and store stays the real one. */
export function withReportedVersion(path: string, rendered: Rendered, versions: ReportedVersions): Rendered {
  const { body } = rendered;
  if (typeof body !== 'string' || !STATUS_PATH.test(path)) return rendered;
  const field = (version: string): string => `"version":"${version}"`;
  const isEnterprise = body.includes(field(ENTERPRISE_VERSION));
  const own = isEnterprise ? ENTERPRISE_VERSION : REPORTED_VERSION;
  const configured = isEnterprise ? versions.enterprise : versions.community;
  return { ...rendered, body: body.replace(field(own), field(configured)) };
}
