import { TemplateError } from '@coffer/go-template';
import type { Functions } from './define.ts';

/** Functions of other programs with this language, by what they ask. */
const ELSEWHERE: Readonly<Record<string, readonly string[]>> = {
  Consul: [
    'byKey',
    'byMeta',
    'byPort',
    'byTag',
    'caLeaf',
    'caRoots',
    'connect',
    'datacenters',
    'explode',
    'exportedServices',
    'importedServices',
    'key',
    'keyExists',
    'keyOrDefault',
    'ls',
    'node',
    'nodes',
    'partitions',
    'peerings',
    'safeLs',
    'safeTree',
    'service',
    'services',
    'tree',
  ],
  Nomad: ['nomadService', 'nomadServices', 'nomadVar', 'nomadVarExists', 'nomadVarList', 'nomadVarListSafe'],
};

/** These fail, and say why, where a function that is not known would only be unknown. */
export const ELSEWHERE_FUNCTIONS: Functions = Object.fromEntries(
  Object.entries(ELSEWHERE).flatMap(([program, names]) =>
    names.map((name) => [
      name,
      {
        parameters: [],
        rest: 'any' as const,
        run: () => {
          throw new TemplateError(`this function asks ${program}, and an agent asks no server but its own`);
        },
      },
    ]),
  ),
);
