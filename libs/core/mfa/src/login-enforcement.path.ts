import { coreContext } from '@coffer/core-api';
import { IDS_MAX, badRequest, definePath, field, listResponse } from '@coffer/sdk';
import type { FieldValues, NamespaceRef, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import type { MfaService } from './mfa-service.ts';
import { readConfig, writeConfig } from './records.ts';
import type { LoginRule, MfaConfig } from './records.ts';

const ruleFields = {
  name: field.name('Name of the rule.', { word: true }),
  mfa_method_ids: field.commaStrings('Ids of methods; one of them is enough.', { required: true }),
  auth_method_accessors: field.commaStrings('The rule holds for logins at these auth mounts.'),
  auth_method_types: field.commaStrings('The rule holds for logins at auth mounts of these types.'),
  identity_group_ids: field.commaStrings('The rule holds for members of these groups.'),
  identity_entity_ids: field.commaStrings('The rule holds for these entities.', { itemsMax: IDS_MAX }),
};
type Sent = FieldValues<typeof ruleFields>;

function describe(rule: LoginRule, { id, path }: NamespaceRef): Record<string, unknown> {
  return {
    auth_method_accessors: rule.accessors,
    auth_method_types: rule.mountTypes,
    id: rule.id,
    identity_entity_ids: rule.entityIds,
    identity_group_ids: rule.groupIds,
    mfa_method_ids: rule.methodIds,
    name: rule.name,
    namespace_id: id,
    namespace_path: path,
  };
}

/** Lists that were not sent stay. @throws RequestError `bad-request` */
function changed(before: LoginRule, sent: Sent): LoginRule {
  const rule = {
    ...before,
    methodIds: sent.mfa_method_ids ?? [],
    accessors: sent.auth_method_accessors ?? before.accessors,
    mountTypes: sent.auth_method_types ?? before.mountTypes,
    groupIds: sent.identity_group_ids ?? before.groupIds,
    entityIds: sent.identity_entity_ids ?? before.entityIds,
  };
  if (rule.methodIds.length === 0) throw badRequest('missing method ids');
  if ([rule.accessors, rule.mountTypes, rule.groupIds, rule.entityIds].every((ids) => ids.length === 0))
    throw badRequest(
      'One of auth_method_accessors, auth_method_types, identity_group_ids, identity_entity_ids must be specified',
    );
  return rule;
}

async function save(service: MfaService, sent: Sent, context: RequestContext): Promise<undefined> {
  const { transaction } = coreContext(context);
  const { namespace } = context.request;
  const config = await readConfig(transaction, namespace);
  const known = config.rules.find(({ name }) => name === sent.name);
  const empty = { accessors: [], mountTypes: [], groupIds: [], entityIds: [], methodIds: [] };
  const before = known ?? { id: service.newId(namespace), name: sent.name, ...empty };
  const rule = changed(before, sent);
  refuseUnknownMethods(rule, config);
  await service.refuseUnknownSubjects(transaction, namespace, addedTo(before, rule));
  const rules = known ? config.rules.map((other) => (other === known ? rule : other)) : [...config.rules, rule];
  writeConfig(transaction, namespace, { ...config, rules });
}

/** What a rule names anew. What it named before may be gone by now, and must not stand in the way of a change. */
function addedTo(before: LoginRule, rule: LoginRule): LoginRule {
  const added = (list: 'accessors' | 'mountTypes' | 'groupIds' | 'entityIds'): readonly string[] => {
    const known = new Set(before[list]);
    return rule[list].filter((id) => !known.has(id));
  };
  return {
    ...rule,
    accessors: added('accessors'),
    mountTypes: added('mountTypes'),
    groupIds: added('groupIds'),
    entityIds: added('entityIds'),
  };
}

function refuseUnknownMethods({ methodIds }: LoginRule, { methods }: MfaConfig): void {
  if (!methodIds.every((id) => methods.some((method) => method.id === id)))
    throw badRequest("one of the provided method ids doesn't exist");
}

/** `identity/mfa/login-enforcement`. */
export const loginEnforcementPaths: readonly PathDeclaration<MfaService>[] = [
  definePath('mfa/login-enforcement', {
    fields: {},
    help: { synopsis: 'Lists the rules that say which logins need a second factor.' },
    list: {
      summary: 'Names of rules',
      handler: async (_: MfaService, _fields, context): Promise<Response | undefined> => {
        const { namespace } = context.request;
        const { rules } = await readConfig(coreContext(context).transaction, namespace);
        const info = rules.map((rule) => [rule.name, describe(rule, namespace)] as const);
        return listResponse(rules.map(({ name }) => name).sort(), Object.fromEntries(info));
      },
    },
  }),
  definePath('mfa/login-enforcement/:name', {
    fields: ruleFields,
    help: {
      synopsis: 'Shows, makes, changes or removes a rule that says which logins need a second factor.',
      description: 'A login that several rules hold for must satisfy each of them.',
    },
    read: {
      summary: 'A rule',
      handler: async (_: MfaService, { name }, context): Promise<Response | undefined> => {
        const { namespace } = context.request;
        const { rules } = await readConfig(coreContext(context).transaction, namespace);
        const rule = rules.find((known) => known.name === name);
        return rule && { data: describe(rule, namespace) };
      },
    },
    update: { summary: 'Make or change a rule', handler: save },
    delete: {
      summary: 'Remove a rule',
      handler: async (_: MfaService, { name }, context): Promise<undefined> => {
        const { transaction } = coreContext(context);
        const { namespace } = context.request;
        const config = await readConfig(transaction, namespace);
        const rules = config.rules.filter((rule) => rule.name !== name);
        if (rules.length < config.rules.length) writeConfig(transaction, namespace, { ...config, rules });
      },
    },
  }),
];
