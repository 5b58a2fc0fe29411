import { TENANT_RESOURCES } from '@coffer/core-api';
import { coreContext, detailedList, detailedListFields } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { isNowhere } from '@coffer/core-router';
import type { QuotaNamespace, TenantQuota } from '@coffer/core-api';
import { loopShare, withEndSlash, withoutEndSlashes } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest, field, invalidField, returns } from '@coffer/sdk';
import type { FieldValues, Infer, PathDeclaration } from '@coffer/sdk';
import { UNLIMITED, readDefaults, writeDefaults } from './limits.ts';
import type { TenantQuotaService } from './tenant-quota-service.ts';
import { limitsShape, tenantShape, usageResponse } from '../responses.ts';

const NO_LIMITS = Object.fromEntries(TENANT_RESOURCES.map((resource) => [resource, UNLIMITED])) as TenantQuota;

/** How long a detailed list waits for counts, in all. */
const LIST_WAIT_MS = 2000;

const limitFields = {
  max_storage_bytes: field.int('Maximum bytes of keys and values. -1 means no limit.'),
  max_mounts: field.int('Maximum number of secrets engines and auth methods. -1 means no limit.'),
  max_namespaces: field.int('Maximum number of descendant namespaces. -1 means no limit.'),
  max_tokens: field.int('Maximum number of service and wrapping tokens. -1 means no limit.'),
  max_plugin_processes: field.int('Maximum number of external plugin processes. -1 means no limit.'),
};

/** Omitted fields keep their values. @throws RequestError `bad-request` */
function updated(before: TenantQuota, fields: FieldValues<typeof limitFields>): TenantQuota {
  const quota = { ...before };
  for (const resource of TENANT_RESOURCES) {
    const limit = fields[`max_${resource}`] ?? before[resource];
    if (!Number.isSafeInteger(limit) || limit < UNLIMITED)
      throw invalidField(`max_${resource}`, 'expected 0 or more, or -1 for no limit');
    quota[resource] = limit;
  }
  return quota;
}

const describeLimits = (quota: TenantQuota) =>
  Object.fromEntries(TENANT_RESOURCES.map((resource) => [`max_${resource}`, quota[resource]])) as Record<
    `max_${keyof TenantQuota}`,
    number
  >;

const describe = (quotas: TenantQuotaService, namespace: QuotaNamespace): Infer<typeof tenantShape> => ({
  path: namespace.path,
  ...describeLimits(namespace.quota ?? NO_LIMITS),
  usage: quotas.usage(namespace),
});

async function find(quotas: TenantQuotaService, path: string): Promise<QuotaNamespace | undefined> {
  const { namespace } = await quotas.deps.namespaces().resolve(path, '');
  if (isNowhere(namespace)) return undefined;
  return (await quotas.lineage(namespace)).find((each) => each.path === withEndSlash(path));
}

const listPath: PathDeclaration<TenantQuotaService> = defineCorePath('quotas/tenant', {
  fields: detailedListFields,
  help: { synopsis: 'Lists the namespaces that have a tenant quota of their own.' },
  sudo: true,
  list: {
    summary: 'List tenant quotas',
    runs: 'active',
    response: returns.keyInfo(tenantShape),
    handler: async (quotas: TenantQuotaService, fields, context) => {
      const entries: (QuotaNamespace & { readonly name: string })[] = [];
      for await (const namespace of quotas.deps.namespaces().below(ROOT_NAMESPACE)) {
        await loopShare();
        if (namespace.quota) entries.push({ ...namespace, name: withoutEndSlashes(namespace.path) });
      }
      const { clock } = quotas.deps;
      const untilMs = clock.monotonicMs() + LIST_WAIT_MS;
      const details = async (namespace: QuotaNamespace) => {
        await quotas.count(namespace, Math.max(0, untilMs - clock.monotonicMs()));
        return describe(quotas, namespace);
      };
      return detailedList({ folder: 'sys/quotas/tenant/', sudo: true, entries, describe: details }, fields, context);
    },
  },
});

const quotaPath: PathDeclaration<TenantQuotaService> = defineCorePath('quotas/tenant/:path+', {
  fields: { path: field.name('Full path of the namespace.', { spelling: 'folder' }), ...limitFields },
  help: {
    synopsis: 'Reads, writes or deletes the tenant quota of a namespace.',
    description: 'The namespace shares the limits with its descendants. Omitted fields keep their values.',
  },
  sudo: true,
  onFullDisk: 'reserve',
  target: async (quotas: TenantQuotaService, { path }) => (await find(quotas, path))?.quota,
  harmless: 'reads',
  read: {
    summary: 'Read a tenant quota and its usage',
    runs: 'active',
    response: returns.data(tenantShape),
    comparedBy: async (quotas: TenantQuotaService, { path }, context) => {
      const namespace = await find(quotas, path);
      if (!namespace) return undefined;
      const quota = await quotas.deps.namespaces().readQuota(coreContext(context).transaction, namespace);
      return quota && { data: { path: namespace.path, ...describeLimits(quota) } };
    },
    handler: async (quotas: TenantQuotaService, { path }) => {
      const namespace = await find(quotas, path);
      if (!namespace?.quota) return undefined;
      await quotas.count(namespace);
      return { data: describe(quotas, namespace) };
    },
  },
  update: {
    summary: 'Write a tenant quota',
    response: returns.empty,
    handler: async (quotas: TenantQuotaService, fields, context): Promise<undefined> => {
      const namespace = await find(quotas, fields.path);
      if (!namespace) throw invalidField('path', `expected a namespace other than the root, got "${fields.path}"`);
      const { current } = quotas.deps.externalPlugins().processCount(namespace);
      const { max_plugin_processes: processes = UNLIMITED } = fields;
      // After the next restart, some mounts could neither be read nor revoke their leases.
      if (processes >= 0 && processes < current)
        throw invalidField(
          'max_plugin_processes',
          `expected at least the ${String(current)} running: disable plugin mounts first`,
        );
      const { transaction, auditIn } = coreContext(context);
      await auditIn?.(namespace.path, true);
      await quotas.deps
        .namespaces()
        .changeQuota(transaction, namespace, (before) => updated(before ?? NO_LIMITS, fields));
    },
  },
  delete: {
    summary: 'Delete a tenant quota',
    response: returns.empty,
    handler: async (quotas: TenantQuotaService, { path }, context): Promise<undefined> => {
      const namespace = await find(quotas, path);
      if (!namespace) return;
      await coreContext(context).auditIn?.(namespace.path);
      await quotas.deps.namespaces().changeQuota(coreContext(context).transaction, namespace, () => undefined);
    },
  },
});

const defaultsPath: PathDeclaration<TenantQuotaService> = defineCorePath('quotas/tenant-defaults', {
  fields: limitFields,
  help: {
    synopsis: 'Configures the tenant quota of new namespaces.',
    description: 'Existing namespaces, and new ones that inherit a quota, are not affected.',
  },
  sudo: true,
  onFullDisk: 'reserve',
  harmless: 'reads',
  read: {
    summary: 'Read the default tenant quota',
    response: returns.data(limitsShape),
    handler: async (_: TenantQuotaService, _fields, context) => ({
      data: describeLimits(await readDefaults(coreContext(context).transaction)),
    }),
  },
  update: {
    summary: 'Update the default tenant quota',
    response: returns.empty,
    handler: async (_: TenantQuotaService, fields, context): Promise<undefined> => {
      const { transaction } = coreContext(context);
      writeDefaults(transaction, updated(await readDefaults(transaction), fields));
    },
  },
});

const usagePath: PathDeclaration<TenantQuotaService> = defineCorePath('quotas/usage', {
  fields: {},
  help: {
    synopsis: 'Returns the usage of this namespace and its descendants, and the tenant quotas that apply.',
    description: 'A value is null while it is being counted.',
  },
  rootNamespaceOnly: false,
  harmless: 'reads',
  read: {
    summary: 'Read the usage and limits of the namespace',
    runs: 'active',
    response: usageResponse,
    handler: async (quotas: TenantQuotaService, _fields, context) => {
      const { namespace } = context.request;
      if (namespace.id === ROOT_NAMESPACE.id)
        throw badRequest('the root namespace has no tenant quota: send the request to another namespace');
      await quotas.count(namespace);
      const applying = (await quotas.lineage(namespace)).filter(({ quota }) => quota);
      // An ancestor's usage would show the activity of sibling namespaces.
      const limits = applying.map(({ path, quota }) => ({ path, ...describeLimits(quota ?? NO_LIMITS) }));
      return { data: { path: namespace.path, usage: quotas.usage(namespace), quotas: limits } };
    },
  },
});

/** `sys/quotas/tenant`, `sys/quotas/tenant-defaults` and `sys/quotas/usage`. */
export const tenantQuotaPaths: readonly PathDeclaration<TenantQuotaService>[] = [
  listPath,
  quotaPath,
  defaultsPath,
  usagePath,
];
