import type { Capability } from '@coffer/core-api';
import type { ParsedPolicy } from '@coffer/core-policies';
import type { CompatibilityRule } from '@coffer/sdk';
import type { DependentObject } from './dependent-object.ts';
import { filledFrom, grantedWithoutSudo, listDifferences } from './legacy-differences.ts';
import type { ListDifference } from './legacy-differences.ts';

/** Paths that need `sudo` only with the setting. */
interface SudoArea {
  readonly rule: CompatibilityRule;
  readonly prefix: string;
  /** Paths below the prefix. Those that a policy itself names there are checked too, unless `except` matches. */
  readonly samples: readonly string[];
  readonly except?: RegExp;
  readonly capabilities: readonly Capability[];
}

/** The mounts of a namespace that policies can reach. */
export interface ReachableMounts {
  /** Relative to the namespace of the policies. */
  readonly namespace: string;
  readonly auth: readonly string[];
  readonly pki: readonly string[];
}

const ANY: readonly Capability[] = ['read', 'update', 'delete'];
const REKEY = {
  rule: 'sudo-paths',
  samples: ['init', 'update', 'verify'],
  except: /backup$/,
  capabilities: ANY,
} as const;

const ROOT_AREAS: readonly SudoArea[] = [
  { ...REKEY, prefix: 'sys/rekey/' },
  { ...REKEY, prefix: 'sys/rekey-recovery-key/' },
  { rule: 'sudo-paths', prefix: 'sys/generate-root/', samples: ['attempt', 'update'], capabilities: ANY },
  { rule: 'sudo-paths', prefix: 'sys/pprof/', samples: ['heap', 'profile'], capabilities: ['read'] },
  {
    rule: 'new-paths',
    prefix: 'sys/replication/',
    samples: ['dr/primary/enable', 'dr/secondary/promote', 'dr/config', 'recover'],
    except: /(status|secondary-token|secondary\/enable|resume)$/,
    capabilities: ['update'],
  },
  { rule: 'new-paths', prefix: 'sys/plugins/pins/', samples: ['secret/NAME'], capabilities: ['update', 'delete'] },
];

function areasOf({ namespace, auth, pki }: ReachableMounts): readonly SudoArea[] {
  const methods = { rule: 'sudo-paths', prefix: `${namespace}sys/mounts/auth/` } as const;
  return [
    { ...methods, samples: auth.map((path) => `${path}tune`), except: /(?<!\/tune)$/, capabilities: ['update'] },
    { ...methods, samples: auth.map((path) => path.slice(0, -1)), except: /\/tune$/, capabilities: ['read'] },
    ...pki.map((path): SudoArea => ({
      rule: 'new-paths',
      prefix: `${namespace}${path}acme/mgmt/`,
      samples: ['account/keyid/', 'account/keyid/ID'],
      capabilities: ['read', 'update', 'list'],
    })),
  ];
}

function sudoFindings(policy: ParsedPolicy, areas: readonly SudoArea[]): readonly DependentObject[] {
  const named = policy.rules.map(({ path }) => path);
  return [...Map.groupBy(areas, ({ rule }) => rule)].flatMap(([rule, own]): DependentObject[] => {
    const paths = own.flatMap(({ prefix, samples, except, capabilities }) =>
      [
        ...samples.map((path) => prefix + path),
        ...named
          .map((path) => filledFrom(path, prefix))
          .filter((path) => path.startsWith(prefix) && !except?.test(path)),
      ].map((path) => [path, capabilities] as const),
    );
    const granted = grantedWithoutSudo(policy, new Map(paths));
    const examples = new Set(own.flatMap(({ prefix }) => granted.find((path) => path.startsWith(prefix)) ?? []));
    if (examples.size === 0) return [];
    const patterns = new Set(
      own.filter(({ prefix }) => granted.some((path) => path.startsWith(prefix))).map(({ prefix }) => `${prefix}*`),
    );
    return [
      {
        type: 'policy',
        name: policy.name,
        rule,
        change: `Allows ${[...examples].join(', ')} without sudo`,
        remedy: `Remove or deny the access to ${[...patterns].join(', ')}; add sudo if it is intended`,
      },
    ];
  });
}

const listFinding = ({ policies, folder, legacy, current }: ListDifference): DependentObject => ({
  type: policies.length > 1 ? 'policy pair' : 'policy',
  name: policies.join(' + '),
  rule: 'list-rules',
  change: `At ${folder}, "${current.rule}" (${current.grants}) applies instead of "${legacy.rule}" (${legacy.grants})`,
  remedy:
    folder.includes('+') || legacy.rule === folder
      ? 'Make both rules grant the same for list and scan'
      : `Add a rule for exactly "${folder}" that grants ${legacy.grants}`,
});

/** The policies of one namespace that grant more or less without the setting. */
export function dependentPolicies(
  policies: readonly ParsedPolicy[],
  mounts: readonly ReachableMounts[],
  isRoot: boolean,
): readonly DependentObject[] {
  const areas = [...(isRoot ? ROOT_AREAS : []), ...mounts.flatMap(areasOf)];
  // The default policy has patterns for these paths, which cannot be listed.
  const lists = listDifferences(policies).filter(
    ({ folder }) => !/^(sys\/tools\/|identity\/oidc\/provider\/[^/]+\/authorize)/.test(folder),
  );
  return [...policies.flatMap((policy) => sudoFindings(policy, areas)), ...lists.map(listFinding)];
}
