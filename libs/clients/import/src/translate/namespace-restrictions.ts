import { policyReferences } from '../go-values.ts';
import type { CoreTranslator } from './core.ts';
import type { Step } from './found.ts';
import { SourceGroups } from './namespace-groups.ts';
import type { Lineage } from './namespace-groups.ts';

const unsupported = (what: string, path: string): Step => ({
  what,
  path,
  body: {},
  restricts: true,
  unsupported: 'not imported in child namespaces: recreate them, then record this component as imported',
});

/** Holds back a child namespace's logins if it loses a login enforcement, or a member of a group that denies. */
export const namespaceRestrictions = (lineage: Lineage): CoreTranslator => ({
  name: 'identity restrictions',
  access: 'restricts',
  prefix: 'sys/login-mfa/enforcement/',
  async *translate(enforcements, _, all) {
    // Not `takeUnread`: it finds them only the first time.
    if ((await Promise.all(enforcements.keys().map((key) => enforcements.bytes(key)))).length > 0)
      yield unsupported('MFA login enforcements', 'identity/mfa/login-enforcement');
    const denying = new Set<string>();
    for await (const [name, { Raw: text }] of all.each<{ readonly Raw: string }>('sys/policy/'))
      if (/deny|denied_parameters|allowed_parameters|required_parameters|wrapping_ttl/i.test(text)) denying.add(name);
    const denies = (policies: readonly string[]): boolean =>
      policyReferences(policies).some((name) => denying.has(name.toLowerCase()));
    const source = await SourceGroups.read(lineage);
    for (const group of source.own.groups)
      if (denies(group.policies) && source.losesMembers(group))
        yield unsupported('restricted groups', `identity/group/name/${group.name}`);
  },
});
