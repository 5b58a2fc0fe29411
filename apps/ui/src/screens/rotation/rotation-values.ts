/* The values of the rotation form, and the request that saves them. They have the names of the API's fields. */
import type { Requests } from '../../api/requests.ts';
import { fieldError } from '../../parts/field-error.ts';
import { itemsOf, linesOf } from '../admin/form-values.ts';
import type { Rotation } from './rotation-api.ts';
import { durationText } from './rotation-text.ts';

export const NEW_ROTATION = {
  keys: '',
  url: '',
  period: '',
  overlap: '',
  allowed_internal_addresses: '',
  secret: '',
  ca_pem: '',
  current_id: '',
  moved_from: '',
  /** The form has no field for it. It keeps a save from resuming a rotation that somebody has unset meanwhile. */
  isUnset: false,
};

export type RotationValues = Readonly<typeof NEW_ROTATION>;

type Settings = Omit<Requests['POST sys/secrets/rotations/{path}'], 'path' | 'take_over'>;

/** The signing secret and the current ID stay empty, which keeps them. */
export const valuesOf = (rotation: Rotation): RotationValues => ({
  ...NEW_ROTATION,
  keys: rotation.keys.join('\n'),
  url: rotation.url,
  period: durationText(rotation.period),
  overlap: durationText(rotation.overlap),
  allowed_internal_addresses: rotation.allowed_internal_addresses.join(', '),
  ca_pem: rotation.ca_pem,
  isUnset: rotation.unset,
});

/** The fields that are not empty. */
export const filledIn = (values: RotationValues): Partial<RotationValues> =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== ''));

/** @throws ApiError 400 for an empty text, which the server would not take as a change */
function durationOf(name: string, text: string): string {
  if (text.trim() === '') throw fieldError(name, 'expected a duration, such as 24h');
  return text.trim();
}

/** The request for these fields. The server keeps all others. @throws ApiError 400, naming the field */
export function settingsOf(fields: Partial<RotationValues>): Settings {
  const { keys, url, period, overlap, allowed_internal_addresses: addresses, secret, ca_pem, current_id } = fields;
  return {
    ...(keys !== undefined && { keys: linesOf(keys) }),
    ...(url !== undefined && { url: url.trim() }),
    ...(period !== undefined && { period: durationOf('period', period) }),
    ...(overlap !== undefined && { overlap: durationOf('overlap', overlap) }),
    ...(addresses !== undefined && { allowed_internal_addresses: itemsOf(addresses) }),
    ...(secret !== undefined && { secret: secret.trim() }),
    ...(ca_pem !== undefined && { ca_pem }),
    ...(current_id !== undefined && { current_id: current_id.trim() }),
    ...(fields.moved_from !== undefined && { moved_from: fields.moved_from.trim() }),
  };
}
