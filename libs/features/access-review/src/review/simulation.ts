import type { Authorizer, SimulatedIdentity } from '@coffer/core-api';
import { PolicyAuthorizer, isRoleAlias } from '@coffer/core-authorizer';
import type { PartDeps } from '@coffer/core-define-part';
import { PolicyService } from '@coffer/core-policies/analysis';
import { ROLE_ID } from '../trial/policy-edit.ts';

export type SimulationDeps = PartDeps<'identity' | 'namespaces' | 'router' | 'tokens', 'clients'>;

/** The node's own authorizer and policy service once more, for tokens that do not exist yet. */
export interface Simulation {
  readonly deps: SimulationDeps;
  readonly identity: SimulatedIdentity;
  readonly policies: PolicyService;
  readonly authorizer: Pick<Authorizer, 'requireOpen' | 'resolve' | 'storedPathsOf'>;
}

/** A report compiles the rules of every client. In the node's cache, they would evict those that requests need. */
const COMPILED_BYTES_MAX = 2 ** 22;

/** @param askedPath templates get a placeholder for each role ID that the caller has not sent in this path */
export async function simulate<T>(
  deps: SimulationDeps,
  askedPath: string,
  work: (simulation: Simulation) => Promise<T>,
): Promise<T> {
  const { barrier: backend, transactor, clock, router } = deps;
  const plain = deps.identity.simulated();
  const entityOf: SimulatedIdentity['entityOf'] = async (token, namespace) => {
    const view = await plain.entityOf(token, namespace);
    if (!view?.aliases.length) return view;
    const stored = (await deps.identity.entity(view.id))?.aliases ?? [];
    const secret = [...stored, ...view.aliases].filter((one) => isRoleAlias(one) && !askedPath.includes(one.name));
    const hidden = new Set(secret.map(({ id }) => id));
    const name = secret.some((one) => view.name.includes(one.name)) ? ROLE_ID : view.name;
    return {
      ...view,
      name,
      aliases: view.aliases.map((one) => (hidden.has(one.id) ? { ...one, name: ROLE_ID } : one)),
    };
  };
  const identity = { ...plain, entityOf };
  const shared = { transactor, tokens: () => deps.tokens, namespaces: () => deps.namespaces };
  const policies = new PolicyService({ ...shared, backend, identity, clock, router }, COMPILED_BYTES_MAX);
  const parts = { policies: () => policies, router: () => router, identity: () => identity };
  try {
    return await work({ deps, identity, policies, authorizer: new PolicyAuthorizer({ ...shared, ...parts }) });
  } finally {
    policies.close();
  }
}
