import { parseDurationSeconds } from '@coffer/kernel';
import type { RotationRules } from '@coffer/log-rotation';
import { badRequest } from '@coffer/sdk';

/** Below this, a node under load would do nothing but rotate. */
const BYTES_MIN = 1024 * 1024;
const SECONDS_MIN = 60;

/** `rotate_bytes` and `rotate_duration`. @throws RequestError */
export function parseRotation(options: Readonly<Record<string, string>>): { readonly rotation?: RotationRules } {
  const { rotate_bytes: bytesText, rotate_duration: ageText } = options;
  if (bytesText === undefined && ageText === undefined) return {};
  const bytesMax = bytesText === undefined ? 0 : /^\d{1,15}$/.test(bytesText) ? Number(bytesText) : -1;
  if (bytesMax !== 0 && bytesMax < BYTES_MIN)
    throw badRequest(`rotate_bytes "${bytesText ?? ''}": expected at least ${String(BYTES_MIN)} bytes`);
  const seconds = ageText === undefined ? 0 : (parseDurationSeconds(ageText) ?? -1);
  if (seconds !== 0 && seconds < SECONDS_MIN)
    throw badRequest(`rotate_duration "${ageText ?? ''}": expected a duration of at least one minute, such as "24h"`);
  return { rotation: { bytesMax, ageMsMax: seconds * 1000 } };
}
