import type { Finding, Status } from './finding.ts';
import type { HealthCheck } from './health-check.ts';
import type { Data, MountReader } from './mount-reader.ts';
import { textsIn } from '../../texts-in.ts';

interface Complaint {
  readonly status: Status;
  readonly message: string;
}

/** One finding for each role that `judge` complains of, or one for all. */
async function eachRole(
  mount: MountReader,
  good: string,
  judge: (role: Data, name: string) => Complaint | undefined,
): Promise<readonly Finding[]> {
  const names = await mount.names('roles');
  const findings: Finding[] = [];
  for (const name of names) {
    const complaint = judge(await mount.read(`roles/${name}`), name);
    if (complaint) findings.push({ ...complaint, endpoint: mount.endpoint(`roles/${name}`) });
  }
  if (findings.length > 0 || names.length === 0) return findings;
  return [{ status: 'ok', endpoint: mount.endpoint('roles'), message: good }];
}

export const roleAllowsLocalhost: HealthCheck = {
  name: 'role_allows_localhost',
  settings: {},
  run: (mount) =>
    eachRole(mount, 'No role for other names allows localhost as well.', (role) => {
      const domains = textsIn(role['allowed_domains']);
      if (role['allow_localhost'] !== true || domains.length === 0) return undefined;
      const message = `The role is for ${domains.join(', ')}, and allows localhost as well: set allow_localhost=false.`;
      return { status: 'warning', message };
    }),
};

export const roleAllowsGlobWildcards: HealthCheck = {
  name: 'role_allows_glob_wildcards',
  settings: {},
  run: (mount) =>
    eachRole(mount, 'No role combines wildcard certificates with glob domains.', (role) => {
      const globs = textsIn(role['allowed_domains']).filter((domain) => domain.includes('*'));
      const isOpen = role['allow_wildcard_certificates'] === true && role['allow_glob_domains'] === true;
      if (!isOpen || globs.length === 0) return undefined;
      const message = `The role allows wildcard certificates and the glob domains ${globs.join(', ')}, which permits arbitrary wildcards: use separate roles.`;
      return { status: 'warning', message };
    }),
};

export const roleNoStoreFalse: HealthCheck = {
  name: 'role_no_store_false',
  settings: { allowed_roles: [] },
  async run(mount, settings) {
    const allowed = settings.texts('allowed_roles');
    const status = (await mount.read('config/crl'))['auto_rebuild'] === true ? 'informational' : 'warning';
    const message = 'The role stores every certificate, which can grow large: use short TTLs, or set no_store=true.';
    return eachRole(mount, 'Roles store no certificates, or are allowed to store them.', (role, name) =>
      role['no_store'] === true || allowed.includes(name) ? undefined : { status, message },
    );
  },
};
