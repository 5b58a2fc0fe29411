import { isIP } from 'node:net';
import { badRequest, definePath, field, isOpenAddress, openedOf, parseCidr, refuseUnopened } from '@coffer/sdk';
import type { ReadableView, Response, StorageView } from '@coffer/sdk';
import { lookUpIssuer } from '../issuers/issuers.ts';
import type { Pki } from '../pki.ts';
import { clusterConfig } from '../issuers/urls.ts';
import {
  EAB_POLICIES,
  acmeConfig,
  acmeConfigOf,
  allowsAll,
  defaultRoleName,
  permittedPrivateRanges,
  resolverHost,
} from './acme-config.ts';
import type { AcmeConfig } from './acme-config.ts';
import { NO_CLUSTER_PATH, acmeRole } from './directory.ts';
import { nonceEpoch } from './nonces.ts';
import { AcmeProblem } from './problem.ts';

const RANGES = ['allowed_internal_addresses', 'challenge_permitted_ip_ranges', 'challenge_excluded_ip_ranges'] as const;

const isEabPolicy = (text: string): text is AcmeConfig['eab_policy'] =>
  (EAB_POLICIES as readonly string[]).includes(text);

/** @throws RequestError */
function checkResolver(text: string): void {
  if (text === '') return;
  const [, host = '', port] = /^\[?([^\]]*?)\]?:(\d{1,5})$/.exec(text) ?? [];
  const what = 'failed to parse DNS resolver address';
  if (port === undefined) throw badRequest(`${what}: address ${text}: missing port in address`);
  if (isIP(host) === 0) throw badRequest(`${what}: expected IPv4/IPv6 address, likely got hostname`);
}

/** @throws RequestError */
async function checkRole(view: ReadableView, name: string, what: string): Promise<void> {
  try {
    await acmeRole(view, name);
  } catch (error) {
    if (error instanceof AcmeProblem) throw badRequest(`${what} ${name} is not a valid ACME role: ${error.message}`);
    throw error;
  }
}

/** @throws RequestError */
async function checkNames(view: ReadableView, config: AcmeConfig): Promise<void> {
  const { default_directory_policy: policy, allowed_roles: roles, allowed_issuers: issuers } = config;
  const role = defaultRoleName(config);
  if (role === '') throw badRequest(`invalid default_directory_policy: no role specified by policy ${policy}`);
  if (role === undefined && policy !== 'forbid' && policy !== 'sign-verbatim')
    throw badRequest(`invalid default_directory_policy: string ${policy} not a valid Default Directory Policy`);
  if (role !== undefined) await checkRole(view, role, 'default directory policy role');
  for (const [name, list] of Object.entries({ allowed_roles: roles, allowed_issuers: issuers })) {
    if (list.length === 0) throw badRequest(`${name} must take a non-zero length value; specify '*' to allow anything`);
    if (!allowsAll(list) && list.includes('*')) throw badRequest(`${name}: cannot use '*' beside names`);
  }
  if (!allowsAll(roles)) {
    for (const each of roles) await checkRole(view, each, 'allowed_role');
    if (role !== undefined && !roles.includes(role))
      throw badRequest(`default directory policy ${policy} was not specified in allowed_roles: ${roles.join(', ')}`);
  }
  if (allowsAll(issuers)) return;
  for (const each of new Set(issuers))
    if (!(await lookUpIssuer(view, each)))
      throw badRequest(`failed validating allowed_issuers: unable to fetch issuer: ${each}`);
}

/** @throws RequestError */
async function checkConfig(pki: Pki, view: StorageView, config: AcmeConfig): Promise<void> {
  checkResolver(config.dns_resolver);
  await checkNames(view, config);
  if (config.max_ttl < 1) throw badRequest('max_ttl must be greater than zero');
  for (const name of RANGES) {
    const odd = config[name]?.find((text) => !parseCidr(text));
    if (odd !== undefined) throw badRequest(`${name}: expected addresses or blocks of them, got ${odd}`);
  }
  const resolver = resolverHost(config.dns_resolver);
  await refuseUnopened(pki.mount.system, 'allowed_internal_addresses', config.allowed_internal_addresses);
  if (!isOpenAddress(resolver, [])) await refuseUnopened(pki.mount.system, 'dns_resolver', [resolver]);
  if (!config.enabled) return;
  if (!(await clusterConfig.get(view))?.path) throw badRequest(NO_CLUSTER_PATH);
  if (pki.isPublicAcmeOff && config.eab_policy !== 'always-required')
    throw badRequest(
      "VAULT_DISABLE_PUBLIC_ACME env var is enabled, ACME EAB policy needs to be 'always-required' with ACME enabled",
    );
}

export const acmeConfigPath = definePath('config/acme', {
  fields: {
    enabled: field.bool('Whether the mount speaks ACME.'),
    allowed_issuers: field.commaStrings('Issuers that it may use; * for all.'),
    allowed_roles: field.commaStrings('Roles that it may use; * for all.'),
    allow_role_ext_key_usage: field.bool('Roles say what certificates are for; otherwise they are for servers.'),
    default_directory_policy: field.string(
      'What acme/directory stands for: sign-verbatim (any name that is proven), role:NAME, or forbid.',
    ),
    dns_resolver: field.string('Name server for challenges, as address:port; those of the system if empty.'),
    eab_policy: field.string('Who needs a key of new-eab: not-required, new-account-required, always-required.'),
    max_ttl: field.duration('How long certificates live at most.'),
    allowed_internal_addresses: field.commaStrings('Blocks of private addresses where challenges may be looked for.', {
      spelling: 'cidr',
      asWritten: true,
    }),
    challenge_permitted_ip_ranges: field.commaStrings(
      'CIDR blocks outside of which no challenge is validated; no limit if empty. A wholly private block is opened, too.',
      // It opens private addresses, too: a policy that denies the one field denies the other.
      { spelling: 'cidr', asWritten: true, newerName: 'allowed_internal_addresses' },
    ),
    challenge_excluded_ip_ranges: field.commaStrings(
      'CIDR blocks in which no challenge is validated, even if permitted.',
      {
        spelling: 'cidr',
        asWritten: true,
      },
    ),
  },
  help: { synopsis: 'Sets who gets certificates by ACME.' },
  read: {
    summary: 'The settings',
    handler: async (_: Pki, _fields, { view }): Promise<Response> => ({ data: { ...(await acmeConfigOf(view)) } }),
  },
  update: {
    summary: 'Change the settings',
    handler: async (pki: Pki, sent, { view }): Promise<Response> => {
      const { eab_policy: policy } = sent;
      if (policy !== undefined && !isEabPolicy(policy))
        throw badRequest(
          "invalid eab policy name provided, valid values are 'not-required', 'new-account-required', 'always-required'",
        );
      const given = Object.fromEntries(Object.entries(sent).filter(([, value]) => value !== undefined));
      const config: AcmeConfig = { ...(await acmeConfigOf(view)), ...given };
      await checkConfig(pki, view, config);
      acmeConfig.put(view, config);
      // A mount that began without ACME has no nonces yet.
      if (config.enabled && !(await nonceEpoch.get(view))) nonceEpoch.put(view, { id: pki.mount.random.uuid() });
      const opened = sent.challenge_permitted_ip_ranges
        ? await openedOf(pki.mount.system, permittedPrivateRanges(config))
        : [];
      const warning = `challenge_permitted_ip_ranges lets ACME clients have challenges validated at these private addresses: ${opened.join(', ')}`;
      return { data: { ...config }, ...(opened.length > 0 && { warnings: [warning] }) };
    },
  },
});
