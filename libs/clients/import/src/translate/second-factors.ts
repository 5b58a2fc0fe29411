import { readMessage } from '../source/message.ts';
import { uuidOf } from '../uuid-of.ts';
import type { CoreTranslator } from './core.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { identityIds } from './identity-buckets.ts';
import type { SourceEntity } from './identity-messages.ts';
import { enforcementMessage, methodMessage } from './mfa-messages.ts';
import type { MfaMethod, PingSettings, TotpSettings } from './mfa-messages.ts';
import { ALGORITHMS } from './totp.ts';

const settingsOf = (totp: TotpSettings): Readonly<Record<string, unknown>> => ({
  issuer: totp.issuer,
  period: totp.period,
  algorithm: ALGORITHMS[totp.algorithm],
  digits: totp.digits,
  skew: totp.skew,
  key_size: totp.keySize,
});

/** PingID's properties file, which Vault stores as separate fields. */
function pingFileOf(ping: PingSettings): string {
  const entries = {
    use_base64_key: ping.base64Key,
    use_signature: ping.useSignature,
    token: ping.token,
    idp_url: ping.idpUrl,
    org_alias: ping.orgAlias,
    admin_url: ping.adminUrl,
    authenticator_url: ping.authenticatorUrl,
  };
  const lines = Object.entries(entries).map(([name, value]) => `${name}=${String(value)}\n`);
  return Buffer.from(lines.join('')).toString('base64');
}

/** The request that writes a method. Undefined for a type that this release does not know. */
function requestOf(method: MfaMethod): Readonly<Record<string, unknown>> | undefined {
  const { totp, okta, duo, ping } = method;
  if (totp) return { ...settingsOf(totp), qr_size: totp.qrSize, max_validation_attempts: totp.attemptsMax };
  const format = { username_format: method.usernameFormat };
  if (okta)
    return {
      ...format,
      org_name: okta.orgName,
      api_token: okta.apiToken,
      production: okta.production,
      base_url: okta.baseUrl,
      primary_email: okta.primaryEmail,
    };
  if (duo)
    return {
      ...format,
      integration_key: duo.integrationKey,
      secret_key: duo.secretKey,
      api_hostname: duo.apiHostname,
      push_info: duo.pushInfo,
      use_passcode: duo.usePasscode,
    };
  return ping && { ...format, settings_file_base64: pingFileOf(ping) };
}

/** Before the entities, whose keys name them. */
export const factorMethods: CoreTranslator = {
  name: 'MFA methods',
  formerName: 'methods of second factors',
  prefix: 'sys/login-mfa/method/',
  rootOnly: true,
  async *translate(entries) {
    for (const key of entries.keys()) {
      const method = readMessage(methodMessage, (await entries.bytes(key)) ?? new Uint8Array());
      const { type } = method;
      const settings = requestOf(method);
      // An enforcement that names it is then rejected, and holds back the logins that it guards.
      if (!settings) {
        yield { left: `MFA methods of type ${type}`, why: 'Coffer does not support them', remedy: 'use another type' };
        continue;
      }
      const path = `identity/mfa/import/${type}/${key}`;
      const body = { ...settings, method_name: method.name };
      yield {
        what: type === 'totp' ? 'TOTP methods' : `MFA methods of type ${type}`,
        path,
        body,
        // Deleting it would delete its keys, and an enforcement may name it.
        replace: [{ path, body: { ...body, replace: true } }],
        seen: { path: `identity/mfa/method/${type}/${key}` },
      };
    }
  },
};

/** After the entities, groups and mounts that they name. */
export const factorRules: CoreTranslator = {
  name: 'MFA login enforcements',
  formerName: 'logins that need a second factor',
  access: 'restricts',
  prefix: 'sys/login-mfa/enforcement/',
  rootOnly: true,
  async *translate(entries, accessors, all) {
    let existing: ReadonlySet<string> | undefined;
    for (const key of entries.keys()) {
      const rule = readMessage(enforcementMessage, (await entries.bytes(key)) ?? new Uint8Array());
      const { groupIds: groups, entityIds: entities } = rule;
      if (groups.length + entities.length > 0) existing ??= await identityIds(all);
      // The source keeps naming what was deleted, and Coffer would reject that.
      const subjects = {
        auth_method_accessors: rule.accessors
          .filter((accessor) => accessors.hasMount(accessor))
          .map((accessor) => accessors.idOf(accessor)),
        auth_method_types: rule.authTypes,
        identity_group_ids: groups.filter((id) => existing?.has(id)),
        identity_entity_ids: entities.filter((id) => existing?.has(id)),
      };
      // The enforcement may have been changed since the cut-over, so an auth method that follows gets its own.
      const late = [...accessors.lateMounts].filter(([accessor]) => rule.accessors.includes(accessor));
      for (const [accessor, followsWith] of late) {
        const path = `identity/mfa/login-enforcement/${rule.name}-${accessor}`;
        const body = { mfa_method_ids: rule.methodIds, auth_method_accessors: [accessor] };
        yield { what: 'MFA login enforcements', restricts: true, path, body, followsWith, dependsOn: [followsWith] };
      }
      if (Object.values(subjects).every((list) => list.length === 0)) {
        if (late.length > 0) continue;
        yield {
          left: `MFA login enforcement ${rule.name}`,
          why: 'none of its auth methods, groups and entities is imported',
          remedy: 'create it again for what replaces them',
        };
        continue;
      }
      yield {
        what: 'MFA login enforcements',
        restricts: true,
        path: `identity/mfa/login-enforcement/${rule.name}`,
        body: {
          mfa_method_ids: rule.methodIds,
          ...subjects,
          ...(rule.id !== '' && { import_id: rule.id }),
        },
        replace: 'overwrite',
        dependsOn: accessors.mountIds(rule.accessors),
      };
    }
  },
};

/** The keys of a user. @param stepId that of the entity @param all the root namespace's entries */
export async function* factorKeys(entity: SourceEntity, stepId: string, all: Entries): AsyncGenerator<Found> {
  const entityId = entity.id;
  for (const { methodId, secret } of entity.mfaSecrets) {
    const totp = secret?.totp;
    const stored = await all.json<{ readonly key: string }>(`sys/mfa/totpkeys/${methodId}/${entityId}`);
    if (!totp) continue;
    if (!stored || !all.has(factorMethods.prefix + methodId)) {
      yield {
        left: 'TOTP keys of users',
        why: "they are not stored for a login MFA method of the root namespace: theirs is a step-up method, a child namespace's, or deleted",
        remedy: 'enroll these users again',
      };
      continue;
    }
    const owner = { method_id: methodId, entity_id: uuidOf(entityId) };
    const [path, body] = ['identity/mfa/import/totp-key', { ...settingsOf(totp), ...owner, key: stored.key }];
    yield {
      what: 'TOTP keys of users',
      id: `${stepId} TOTP key ${methodId}`,
      path,
      body,
      replace: [{ path, body: { ...body, replace: true } }],
      remove: [{ path, body: { ...owner, remove: true } }],
      dependsOn: [stepId, `identity/mfa/method/totp/${methodId}`],
      // A key that is there stays.
      seen: 'twice',
    };
  }
}
