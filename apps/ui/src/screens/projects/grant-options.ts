/* Turns the project form's lists of `ENVIRONMENT=VALUE` into what has to be added and removed. */
import { parseDurationSeconds } from '@coffer/kernel/duration';
import type { PathGrant, ProjectOptions } from '@coffer/projects';
import { ApiError } from '../../api/api-error.ts';
import { itemsOf } from '../admin/form-values.ts';

/** The pairs of `text` that `other` lacks. @throws ApiError */
function pairsOnlyIn(label: string, text: string, other = ''): readonly (readonly [string, string])[] {
  const items = itemsOf(text).filter((item) => !itemsOf(other).includes(item));
  return items.map((item) => {
    const [, environment, value] = /^([^=]+)=(.+)$/.exec(item) ?? [];
    if (environment === undefined || value === undefined)
      throw new ApiError(400, `${label}: expected ENVIRONMENT=VALUE, but got ${JSON.stringify(item)}`);
    return [environment, value];
  });
}

/** @throws ApiError */
export function sharedOptions(
  before: string,
  after: string,
): Required<Pick<ProjectOptions, 'shared' | 'removeShared'>> {
  const grants = (text: string, other: string): readonly PathGrant[] =>
    pairsOnlyIn('Shared paths', text, other).map(([environment, path]) => ({ environment, path }));
  return { shared: grants(after, before), removeShared: grants(before, after) };
}

/** @throws ApiError */
export function onCallOptions(
  before: string,
  after: string,
): Required<Pick<ProjectOptions, 'onCall' | 'removeOnCall'>> {
  const label = 'Temporary access';
  const onCall = pairsOnlyIn(label, after, before).map(([environment, duration]) => {
    const seconds = parseDurationSeconds(duration);
    if (seconds === undefined)
      throw new ApiError(400, `${label}: ${JSON.stringify(duration)} is not a duration, such as 1h`);
    return { environment, seconds };
  });
  const changed = pairsOnlyIn(label, before, after).map(([environment]) => environment);
  return { onCall, removeOnCall: changed.filter((name) => !onCall.some(({ environment }) => environment === name)) };
}
