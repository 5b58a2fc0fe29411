// Before @peculiar/x509, which needs the metadata API.
import 'reflect-metadata';
import { X509Certificate } from '@peculiar/x509';
import type { JsonObject } from '@coffer/sdk';
import type { DependentObject } from './dependent-object.ts';

type RoleCheck = (name: string, role: JsonObject) => DependentObject | undefined;

const checkSshRole: RoleCheck = (name, role) => {
  const anyUser = role.allow_user_certificates && role.allowed_users === '*' && !role.default_user;
  const anyHost = role.allow_host_certificates && role.allowed_domains === '*';
  if (role.allow_empty_principals || !(anyUser || anyHost)) return undefined;
  return {
    type: 'ssh role',
    name,
    rule: 'ssh-principals',
    change: 'Rejects requests without valid_principals',
    remedy: 'Send valid_principals, or write the role again with allow_empty_principals=true',
  };
};

const checkPkiRole: RoleCheck = (name, role) => {
  if (!role.allow_wildcard_certificates || !(role.allow_any_name || role.allow_subdomains || role.allow_glob_domains))
    return undefined;
  return {
    type: 'pki role',
    name,
    rule: 'pki-names',
    change: 'Also allows partial wildcards, such as web*.example.com',
    remedy: 'Patch the role with allow_wildcard_certificates=false, unless it must issue wildcards',
  };
};

/** By mount type. Each gets the response to a read of `roles/:name`. */
export const ROLE_CHECKS: ReadonlyMap<string, RoleCheck> = new Map([
  ['ssh', checkSshRole],
  ['pki', checkPkiRole],
]);

const NAME_CONSTRAINTS = '2.5.29.30';

/** For the response to a read of `issuer/:id`. @throws if a certificate cannot be parsed */
export const checkPkiIssuer: RoleCheck = (name, issuer) => {
  const chain = (issuer.ca_chain ?? []) as readonly string[];
  if (!issuer.key_id || issuer.disable_name_constraint_checks) return undefined;
  if (!chain.some((pem) => new X509Certificate(pem).getExtension(NAME_CONSTRAINTS))) return undefined;
  return {
    type: 'pki issuer',
    name,
    rule: 'pki-unusable-certificates',
    change: 'Rejects names outside the name constraints of its chain',
    remedy: 'If it must sign such names, patch it with disable_name_constraint_checks=true',
  };
};
