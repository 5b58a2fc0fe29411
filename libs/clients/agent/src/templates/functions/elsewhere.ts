import { TemplateError } from '@coffer/go-template';
import type { Functions } from './define.ts';

/** Functions of other programs with this language, by what they ask. */
const ELSEWHERE: Readonly<Record<string, readonly string[]>> = {
  Consul: ['byPort', 'exportedServices', 'importedServices', 'partitions'],
  Nomad: ['nomadService', 'nomadServices'],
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
          throw new TemplateError(`this function for ${program} is not supported`);
        },
      },
    ]),
  ),
);
