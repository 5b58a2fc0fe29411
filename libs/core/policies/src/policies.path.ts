import { defineCorePath } from '@coffer/core-define-part';
import { withEndSlash } from '@coffer/kernel';
import { badRequest, field, foldName, listResponse, policyText, returns, samePaths } from '@coffer/sdk';
import type {
  FieldValues,
  NamespaceRef,
  OtherPaths,
  PathDeclaration,
  RequestContext,
  Response,
  ResponseWith,
} from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { CoreRemoval, StoredPolicy } from '@coffer/core-api';
import { IMMUTABLE } from './built-in-policies.ts';
import { dependsOnPolicy, reviewPolicy } from './held-policy.ts';
import { PolicyHistory } from './history/policy-history.ts';
import type { PolicyService, PolicyWrite } from './policy-service.ts';
import { policyResponse } from './responses.ts';
import type { Finding } from './protection/lint-rules.ts';

/** Kept as it was sent, apart from base64. */
const text = { spelling: 'policy-text', asWritten: true } as const;

const policyFields = {
  name: field.name('Name of the policy.', { spelling: 'folded', asWritten: true }),
  policy: field.string('The policy in HCL or JSON, optionally base64-encoded.', text),
  rules: field.string('Deprecated alias of policy.', { deprecated: true, newerName: 'policy', ...text }),
  cas: field.int('Check-and-set: the expected current version. -1 or 0 requires that the policy does not exist.'),
  cas_required: field.bool('Whether later writes must set cas.'),
  allow_slashes_in_identity_templates: field.bool('Allow slashes in the values of template parameters.'),
  allow_wildcards_in_identity_templates: field.bool('Allow wildcards in the values of template parameters.'),
  ttl: field.duration('Time until the policy expires. 0: never.', { newerName: 'expiration', opaque: true }),
  expiration: field.time('Time at which the policy expires. Empty: never.', { clearable: true }),
  detailed: field.bool('Not needed: a read always returns the version and the settings.', {
    inQuery: true,
    usedBy: ['read'],
  }),
};

function describe<N extends 'policy' | 'rules'>(policy: StoredPolicy, textName: N) {
  return {
    allow_slashes_in_identity_templates: policy.allowSlashes ?? false,
    allow_wildcards_in_identity_templates: policy.allowWildcards ?? false,
    cas_required: policy.casRequired,
    ...(policy.expiresMs === 0 ? {} : { expiration: new Date(policy.expiresMs).toISOString() }),
    ...(policy.modifiedMs === 0 ? {} : { modified: new Date(policy.modifiedMs).toISOString() }),
    name: policy.name,
    ...({ [textName]: policy.text } as Record<N, string>),
    version: policy.version,
  };
}

const ROOT: StoredPolicy = {
  name: 'root',
  namespaceId: 'root',
  text: '',
  version: 0,
  casRequired: false,
  expiresMs: 0,
  modifiedMs: 0,
};

const read = async <N extends 'policy' | 'rules'>(
  policies: PolicyService,
  context: RequestContext,
  name: string,
  textName: N,
) => {
  const { namespace } = context.request;
  const policy = foldName(name) === 'root' && namespace.id === 'root' ? ROOT : await policies.get(namespace, name);
  return policy && { data: describe(policy, textName) };
};

/** @returns the warnings that Vault returns with status 200 */
const write = async (
  policies: PolicyService,
  context: RequestContext,
  name: string,
  sent: { readonly text: string | undefined } & Omit<PolicyWrite, 'text'>,
): Promise<readonly string[]> => {
  const lower = foldName(name);
  if (IMMUTABLE.has(lower)) throw badRequest(`cannot update "${lower}" policy`);
  if (!sent.text) throw badRequest("'policy' parameter not supplied or empty");
  const core = coreContext(context);
  const wanted = { ...sent, text: policyText(sent.text), warn: context.warn, author: core.principal };
  await new PolicyHistory(core, lower).record(() =>
    policies.write(core.transaction, core.request.namespace, lower, wanted),
  );
  return lower === name ? [] : [`Policy name was converted to "${lower}"`];
};

/** Characters of findings that a header holds. */
const FINDINGS_LENGTH_MAX = 4000;

/** What is hardly meant, in a header: clients count on an answer without a body. */
function findingsHeader(found: readonly Finding[]): ResponseWith | undefined {
  if (found.length === 0) return undefined;
  let fitting = '';
  for (const { line, text: told } of found) {
    const next = encodeURIComponent(`line ${String(line)}: ${told}`.toWellFormed());
    if (fitting.length + next.length >= FINDINGS_LENGTH_MAX) break;
    fitting += fitting === '' ? next : `,${next}`;
  }
  return { headers: { 'x-coffer-findings': fitting } };
}

const below = async (
  policies: PolicyService,
  { request }: RequestContext,
  name: string,
): Promise<readonly string[]> => {
  const prefix = foldName(withEndSlash(name));
  return (await policies.list(request.namespace)).filter((key) => key.startsWith(prefix));
};

/** A detailed list obeys the restrictions on reading each policy. */
async function detailed(
  policies: PolicyService,
  context: RequestContext,
  folder: string,
): Promise<Response | undefined> {
  const { caller, request } = context;
  const keys = await (folder === '' ? policies.list(request.namespace) : below(policies, context, folder));
  if (keys.length === 0) return undefined;
  const info = keys.map(async (name) => {
    const isHidden = caller?.isRestricted?.(`policies/acl/${name}`, 'read');
    return [name, isHidden ? {} : ((await read(policies, context, name, 'policy'))?.data ?? {})] as const;
  });
  return { data: { keys, key_info: Object.fromEntries(await Promise.all(info)) } };
}

const remove = async (policies: PolicyService, context: RequestContext, name: string): Promise<undefined> => {
  const core = coreContext(context);
  await new PolicyHistory(core, foldName(name)).record(() => {
    policies.delete(core.transaction, core.request.namespace, name);
    return undefined;
  });
};

const removal = (namespace: NamespaceRef, name: string): CoreRemoval => ({
  targets: [{ kind: 'policy', namespace, name: foldName(name) }],
});

type SentSettings = Omit<FieldValues<typeof policyFields>, 'name' | 'policy' | 'rules' | 'detailed'>;

/** Returns 0 for never, and undefined if the request sets no expiration. */
function expiresMsOf({ expiration, ttl }: SentSettings, nowMs: number): number | undefined {
  if (expiration) return expiration;
  if (ttl) return nowMs + ttl * 1000;
  return expiration === undefined && ttl === undefined ? undefined : 0;
}

/** Vault's clients cannot send these, so a write keeps those that it omits. */
const settingsOf = (fields: SentSettings, nowMs: number): Omit<PolicyWrite, 'text'> => ({
  cas: fields.cas,
  casRequired: fields.cas_required,
  allowSlashes: fields.allow_slashes_in_identity_templates,
  allowWildcards: fields.allow_wildcards_in_identity_templates,
  expiresMs: expiresMsOf(fields, nowMs),
});

const policyByEitherPath = samePaths('policies/acl/:name', 'policy/:name');
const listByEitherPath: OtherPaths = () => ['policies/acl/', 'policy/'].map((path) => ({ path, operation: 'list' }));
const ordinaryList: OtherPaths = ({ captures: { name } }) => [
  { path: `policies/acl/${name === undefined ? '' : withEndSlash(name)}`, obeys: 'restrictions' },
];

/** `sys/policies/acl`, and the older `sys/policy`. */
export const policyPaths: readonly PathDeclaration<PolicyService>[] = [
  defineCorePath('policies/acl', {
    fields: {},
    help: { synopsis: 'Lists the ACL policies.' },
    otherPaths: listByEitherPath,
    rootNamespaceOnly: false,
    list: {
      summary: 'List policies',
      response: returns.keys,
      handler: async (policies: PolicyService, _fields, { request }) => ({
        data: { keys: await policies.list(request.namespace) },
      }),
    },
  }),
  defineCorePath('policies/detailed/acl', {
    fields: {},
    help: { synopsis: 'Lists the ACL policies with their rules.' },
    otherPaths: ordinaryList,
    rootNamespaceOnly: false,
    list: {
      summary: 'List policies with their rules',
      handler: (policies: PolicyService, _fields, context) => detailed(policies, context, ''),
    },
  }),
  defineCorePath('policies/detailed/acl/:name+', {
    fields: { name: policyFields.name },
    help: { synopsis: 'Lists the ACL policies under a name prefix, with their rules.' },
    otherPaths: ordinaryList,
    rootNamespaceOnly: false,
    list: {
      summary: 'List policies with their rules',
      handler: (policies: PolicyService, { name }, context) => detailed(policies, context, withEndSlash(name)),
    },
  }),
  defineCorePath('policies/acl/:name+', {
    fields: { ...policyFields, rules: { ...policyFields.rules, usedBy: [] } },
    help: { synopsis: 'Reads, writes and deletes an ACL policy.' },
    otherPaths: policyByEitherPath,
    auditPublicFields: ['name', 'policy'],
    dependsOn: dependsOnPolicy,
    review: (policies: PolicyService, { name, policy }, context) => reviewPolicy(policies, context, name, policy),
    rootNamespaceOnly: false,
    harmless: 'reads',
    read: {
      summary: 'Read a policy',
      response: policyResponse,
      handler: (policies: PolicyService, { name }, context) => read(policies, context, name, 'policy'),
    },
    list: {
      summary: 'List policies under a name prefix',
      response: returns.keys,
      handler: async (policies: PolicyService, { name }, context) => listResponse(await below(policies, context, name)),
    },
    update: {
      summary: 'Write a policy; omitted settings are kept',
      response: returns.empty,
      handler: async (policies: PolicyService, fields, context) => {
        let findings: readonly Finding[] = [];
        const warnings = await write(policies, context, fields.name, {
          text: fields.policy,
          ...settingsOf(fields, context.nowMs),
          onFindings: (found) => (findings = found),
        });
        return { ...findingsHeader(findings), warnings };
      },
    },
    patch: {
      summary: 'Patch a policy',
      response: returns.empty,
      handler: async (policies: PolicyService, fields, context) => {
        const before = await policies.get(context.request.namespace, fields.name);
        if (!before) throw badRequest('policy not found');
        // The version is asked for from the next write on.
        const startsCas = fields.cas_required === true && !before.casRequired;
        const warnings = await write(policies, context, fields.name, {
          ...settingsOf(fields, context.nowMs),
          text: fields.policy ?? before.text,
          cas: fields.cas ?? (startsCas ? before.version : undefined),
        });
        return { status: 200, warnings };
      },
    },
    delete: {
      summary: 'Delete a policy',
      removes: (_: PolicyService, { name }, { namespace }) => removal(namespace, name),
      response: returns.empty,
      handler: (policies: PolicyService, { name }, context) => remove(policies, context, name),
    },
  }),
  defineCorePath('policy', {
    fields: {},
    help: { synopsis: 'Lists the ACL policies (legacy path).' },
    otherPaths: listByEitherPath,
    rootNamespaceOnly: false,
    harmless: 'reads',
    read: {
      summary: 'List policies',
      handler: async (policies: PolicyService, _fields, { request }) => older(await policies.list(request.namespace)),
    },
    list: {
      summary: 'List policies',
      handler: async (policies: PolicyService, _fields, { request }) => older(await policies.list(request.namespace)),
    },
  }),
  defineCorePath('policy/:name+', {
    fields: policyFields,
    help: { synopsis: 'Reads, writes and deletes an ACL policy (legacy path).' },
    otherPaths: policyByEitherPath,
    auditPublicFields: ['name', 'policy', 'rules'],
    dependsOn: dependsOnPolicy,
    review: (policies: PolicyService, { name, policy, rules }, context) =>
      reviewPolicy(policies, context, name, policy ?? rules),
    rootNamespaceOnly: false,
    harmless: 'reads',
    read: {
      summary: 'Read a policy',
      handler: async (policies: PolicyService, { name }, context): Promise<Response | undefined> => {
        const found = await read(policies, context, name, 'rules');
        return found && { ...found, alsoAtTopLevel: true };
      },
    },
    update: {
      summary: 'Write a policy; omitted settings are kept',
      response: returns.empty,
      handler: async (policies: PolicyService, fields, context) => {
        const warnings = await write(policies, context, fields.name, {
          text: fields.policy ?? fields.rules,
          ...settingsOf(fields, context.nowMs),
        });
        if (fields.policy !== undefined) return { warnings };
        return { warnings: ["'rules' is deprecated, please use 'policy' instead", ...warnings] };
      },
    },
    delete: {
      summary: 'Delete a policy',
      removes: (_: PolicyService, { name }, { namespace }) => removal(namespace, name),
      response: returns.empty,
      handler: (policies: PolicyService, { name }, context) => remove(policies, context, name),
    },
  }),
];

const older = (names: readonly string[]): Response => ({
  alsoAtTopLevel: true,
  data: { keys: names, policies: names },
});
