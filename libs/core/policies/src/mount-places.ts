import type { LiveMount } from '@coffer/core-api';
import { onceForEach } from '@coffer/kernel';
import type { EngineType } from '@coffer/sdk';

const placesOfType = onceForEach(({ paths }: EngineType): readonly string[] => [
  ...new Set(paths.flatMap(({ hidden, pattern }) => (hidden ? [] : [pattern.split('/')[0] ?? '']))),
]);

/** How the paths of a mount begin, behind its own; `:name` stands for anything. Hidden ones are left out. */
export const placesIn = ({ type }: LiveMount): readonly string[] => placesOfType(type);

/** Whether anything can be at such a path of a mount. */
export const hasPlace = (places: readonly string[], first: string): boolean =>
  places.some((place) => place === first || place.startsWith(':'));
