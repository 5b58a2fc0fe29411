import { withoutEndSlashes } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import { lookUpIssuer } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import type { Pki } from '../pki.ts';
import { ANY_ROLE, roles } from '../issuing/role.ts';
import type { Role } from '../issuing/role.ts';
import { clusterConfig } from '../issuers/urls.ts';
import { acmeConfigOf, allowsAll, defaultRoleName } from './acme-config.ts';
import type { AcmeConfig } from './acme-config.ts';
import { AcmeProblem } from './problem.ts';

/** Where clients begin: it stands for a role and an issuer, and has accounts of its own. */
export interface Directory {
  /** Below the mount: `acme/`, `roles/web/acme/`, … */
  readonly place: string;
  /** From outside, with a slash at its end. */
  readonly url: string;
  /** Of the path that was asked for. */
  readonly requestUrl: string;
  readonly config: AcmeConfig;
  readonly role: Role;
  readonly issuer: FoundIssuer;
}

export interface Named {
  readonly role?: string | undefined;
  readonly issuer_ref?: string | undefined;
}

/** Signs whatever names a client has proven to be its own. */
const VERBATIM: Role = {
  ...ANY_ROLE,
  allow_any_name: true,
  enforce_hostnames: false,
  cn_validations: ['disabled'],
  key_type: 'any',
  require_cn: false,
};

/** What certificates are for, unless the operator leaves that to the role. */
const SERVERS_ONLY = {
  ext_key_usage: [],
  ext_key_usage_oids: [],
  server_flag: true,
  client_flag: false,
  code_signing_flag: false,
  email_protection_flag: false,
};

/** @throws AcmeProblem; RequestError `not-found` where the mount does not speak ACME */
export async function directoryFor(pki: Pki, view: ReadableView, named: Named, path: string): Promise<Directory> {
  const config = await acmeConfigOf(view);
  if (!config.enabled || (pki.isPublicAcmeOff && config.eab_policy !== 'always-required')) throw DISABLED;
  const { path: mountUrl = '' } = (await clusterConfig.get(view)) ?? {};
  if (mountUrl === '') throw new AcmeProblem('serverInternal', NO_CLUSTER_PATH);
  const role = await roleOf(view, config, named.role);
  const issuer = await issuerOf(view, config, named.issuer_ref ?? role.issuer_ref);
  const base = withoutEndSlashes(mountUrl);
  const place = path.slice(0, path.lastIndexOf('acme/') + 'acme/'.length);
  const usages = config.allow_role_ext_key_usage ? {} : SERVERS_ONLY;
  return {
    place,
    url: `${base}/${place}`,
    requestUrl: `${base}/${path}`,
    config,
    role: { ...role, ...usages },
    issuer,
  };
}

/** As Vault answers, without a body. */
const DISABLED = new RequestError('not-found', '', {
  raw: { status: 404, contentType: 'application/json', body: '' },
});

export const NO_CLUSTER_PATH = "ACME feature requires local cluster 'path' field configuration to be set";

const internal = (text: string): AcmeProblem =>
  new AcmeProblem('serverInternal', `the server experienced an internal error: ${text}`);

async function roleOf(view: ReadableView, config: AcmeConfig, asked: string | undefined): Promise<Role> {
  const name = asked ?? defaultRoleName(config);
  if (name === undefined) {
    if (config.default_directory_policy === 'forbid') throw internal('default directory not allowed by ACME policy');
    // It signs any name, so a client could use it in place of the roles that the operator has named.
    if (!allowsAll(config.allowed_roles))
      throw internal(
        'default directory not allowed by ACME policy: sign-verbatim needs allowed_roles=*. Use roles/NAME/acme/directory, or set default_directory_policy=role:NAME',
      );
    return VERBATIM;
  }
  const role = await acmeRole(view, name);
  if (!allowsAll(config.allowed_roles) && !config.allowed_roles.includes(name))
    throw internal('specified role not allowed by ACME policy');
  return role;
}

/** @throws AcmeProblem for a role that ACME cannot use */
export async function acmeRole(view: ReadableView, name: string): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw new AcmeProblem('malformed', 'the request message was malformed: role does not exist');
  if (role.no_store) throw internal('role can not be used as NoStore is set to true');
  return role;
}

/**
 * Only new orders need an issuer that certifies. Clients of a revoked one must still learn that they are to renew.
 *
 * @throws AcmeProblem
 */
export function checkCertifies({ issuer: { issuer } }: Directory): void {
  if (!issuer.usages.includes('issuing-certificates') || issuer.keyId === '')
    throw internal('issuer missing proper issuance usage or key');
}

async function issuerOf(view: ReadableView, config: AcmeConfig, reference: string): Promise<FoundIssuer> {
  const found = await lookUpIssuer(view, reference);
  if (!found) throw new AcmeProblem('malformed', 'the request message was malformed: issuer does not exist');
  if (allowsAll(config.allowed_issuers)) return found;
  const isDefault = (await lookUpIssuer(view, 'default'))?.id === found.id;
  const names = [found.id, found.issuer.name, ...(isDefault ? ['default'] : [])];
  if (!config.allowed_issuers.some((name) => name !== '' && names.includes(name)))
    throw internal('specified issuer not allowed by ACME policy');
  return found;
}
