import type { Acl, Principal } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { EntityView } from '@coffer/sdk';
import { mayShow } from '../review/client.ts';
import { Inventory } from '../review/inventory.ts';
import { simulate } from '../review/simulation.ts';
import type { SimulationDeps } from '../review/simulation.ts';
import type { Change } from './compare.ts';
import type { Proposal } from './policy-trial.ts';

/** A user or role without a service token, and what changes for its next login. */
export interface IdleLogin {
  readonly name: string;
  readonly changes: readonly Change[];
}

export interface IdleSearch extends Proposal {
  readonly author: Principal;
  readonly unknown: Set<string>;
  /** @returns undefined once the preview has reached its limits */
  readonly compare: (now: Acl, then: Acl, entity: EntityView | undefined) => Promise<readonly Change[] | undefined>;
}

/** The users and roles of the policy's namespace that no token stands for in a preview. */
export function idleLogins(deps: SimulationDeps, search: IdleSearch): Promise<readonly IdleLogin[]> {
  const { namespace, name, text, address, author, unknown, compare } = search;
  return simulate(deps, '', async (simulation) => {
    const { policies, identity } = simulation;
    const inventory = new Inventory(simulation, namespace);
    if (!(await inventory.addLogins())) unknown.add('An auth method does not list its users and roles.');
    if (inventory.clients.length > 0) await inventory.addTokens();
    const after = await policies.ifChanged(namespace, name, text);
    const found: IdleLogin[] = [];
    for (const { token, tokens, objects, name: shown } of inventory.clients) {
      await loopShare();
      if (tokens.length > 0 || !(await policies.namesOf(token)).includes(name)) continue;
      const entity = await identity.entityOf(token, namespace);
      const changes = await compare(await policies.aclFor(token, address), await after(token, address), entity);
      if (!changes) {
        unknown.add('There are more users and roles than were checked.');
        break;
      }
      const isShown = objects.every((path) => mayShow({ principal: author }, namespace, path));
      if (changes.length > 0) found.push({ name: isShown ? shown : '(hidden)', changes });
    }
    return found;
  });
}
