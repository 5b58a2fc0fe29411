/** Creates a plan's caller on the server: policies, logins, groups, a merge and a lineage of tokens. */
import { Client, remove, update } from './client.mjs';
import { via } from './model/decide.mjs';
import { metadataFor } from './variations.mjs';

/**
 * @typedef {import('./model/decide.mjs').Caller & {namespace: string, tokenPolicies: string[], entity: string,
 *   token?: string, session?: object, accessor: string, isBatch: boolean, isOrphan: boolean}} LiveCaller
 */

export const SESSION_CHILD = 'marker-child';

const credentialOf = (auth) => ({
  token: auth.client_token,
  accessor: auth.accessor,
  isBatch: auth.token_type === 'batch',
  isOrphan: auth.orphan,
});

async function logIn(site, { home, login }, mount) {
  const request = update(`${home}auth/${mount}/login`, { role_id: login === 'batch' ? 'batch' : 'service' });
  if (login !== 'session') return new Client(site.leader).must(request);
  const { body, headers } = await new Client(site.leader, { session: { 'x-coffer-session': 'begin' } }).send(request);
  const [cookie] = headers['set-cookie'][0].split(';');
  const session = { 'x-coffer-session': 'idle', 'x-coffer-half': headers['x-coffer-half'], cookie };
  return { auth: body.auth, session };
}

async function joinGroups({ root }, { home, policies, hasNestedGroups }, entity) {
  const members = { member_entity_ids: [entity], member_group_ids: [] };
  const { data } = await root.write(`${home}identity/group`, { name: 'team', policies: ['team'], ...members });
  const nested = { member_entity_ids: [], member_group_ids: [data.id] };
  for (const { namespace } of policies.filter((policy) => policy.namespace !== home))
    await root.write(`${namespace}identity/group/name/members`, {
      policies: ['team'],
      ...(hasNestedGroups ? nested : members),
    });
}

/** A created token asks for `base` alone, or in another namespace for its `team`. */
async function createToken(site, { home, target, policies, createsWithSudo }, creator, kind) {
  const [namespace, name] = kind === 'namespace' ? [target, 'team'] : [home, 'base'];
  const path = { orphan: 'create-orphan', role: 'create/job' }[kind] ?? 'create';
  const data = { policies: [name], no_default_policy: true, ...(kind === 'batch' && { type: 'batch' }) };
  const { auth } = await new Client(site.leader, creator).write(`${namespace}auth/token/${path}`, data);
  const entity = auth.entity_id && creator.entity;
  const isHeld = (policy) =>
    (policy.namespace === namespace && policy.name === name) ||
    (policy.name === 'team' && entity && namespace === home);
  const granting = via(creator, { operation: 'update', path: `${namespace}auth/token/${path}` }).policies;
  return {
    ...credentialOf(auth),
    namespace,
    entity,
    creator,
    isDelegated: createsWithSudo || kind === 'role' || kind === 'namespace',
    restricting: [...new Set(granting.map((policy) => policy.namespace))]
      .filter((one) => namespace.startsWith(one))
      .sort()
      .slice(0, -1),
    tokenPolicies: [name],
    policies: policies.filter(isHeld),
  };
}

/**
 * Runs `work`, and removes the caller again.
 *
 * @param {import('./site.mjs').Site} site
 * @param {object} plan
 * @param {(scenario: import('./plan.mjs').Scenario) => Promise<void>} work
 */
export async function withCaller(site, plan, work) {
  const { root } = site;
  const { home, policies } = plan;
  await Promise.all(policies.map((policy) => site.writePolicy(policy)));
  const { auth, session } = await logIn(site, plan, 'first');
  const survivor = plan.isMerged ? (await logIn(site, { home, login: 'batch' }, 'second')).auth : auth;
  const entity = survivor.entity_id;
  let caller = { ...credentialOf(auth), session, namespace: home, entity, tokenPolicies: ['base', 'guard'], policies };
  try {
    for (const id of new Set([auth.entity_id, entity]))
      await root.write(`${home}identity/entity/id/${id}`, { metadata: metadataFor(policies) });
    // With a child, the token outlives its session. Without the metadata, a templated deny could cover this request.
    if (session)
      await new Client(site.leader, { session }).write(`${home}auth/token/create`, { display_name: SESSION_CHILD });
    await joinGroups(site, plan, auth.entity_id);
    for (const kind of plan.creations) caller = await createToken(site, plan, caller, kind);
    if (plan.isMerged)
      await root.write(`${home}identity/entity/merge`, { to_entity_id: entity, from_entity_ids: [auth.entity_id] });
    const client = new Client(plan.node === 'leader' ? site.leader : site.standby, caller);
    await work({ ...plan, site, root, caller, client });
  } finally {
    // A token that the scenario has revoked gives an error here.
    for (let each = caller; each; each = each.creator)
      if (each.accessor) await root.send(update('auth/token/revoke-accessor', { accessor: each.accessor }));
    // The slice of routes may have created one, which later previews would find.
    for (const namespace of new Set([home, plan.target]))
      await root.must(update(`${namespace}sys/leases/revoke-prefix/auth/token/create-orphan`, { sync: true }));
    await root.must(remove(`${home}identity/group/name/team`));
    await root.must(remove(`${home}identity/entity/id/${entity}`));
  }
}
