import { badRequest, field } from '@coffer/sdk';

/** Of the paths that create an object, or update the one that has the name. */
export const createOnlyField = field.bool('Fail instead of updating an object that already exists.');

/** @param what such as `an entity with this name` @throws RequestError `bad-request` */
export function refuseExisting(createOnly: boolean | undefined, existing: object | undefined, what: string): void {
  if (createOnly && existing) throw badRequest(`${what} already exists`);
}
