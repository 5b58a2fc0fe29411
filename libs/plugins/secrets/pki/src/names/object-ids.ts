import { badRequest } from '@coffer/sdk';
import { der } from '@coffer/x509';

/** Whether a text has the form of an OID, but is written as another one, as 1.50.3 is. */
export const isChangedOid = (oid: string): boolean => !der.isObjectId(oid) && der.canonicalObjectId(oid) !== undefined;

function changeOf(field: string, oid: string): string {
  const reason = 'after 0 or 1, the second number ends at 39';
  const written = String(der.canonicalObjectId(oid));
  return `${field}: ${oid} is not a valid OID (${reason}), and would be written as ${written}`;
}

/** Prevents a signature on another OID than the one that was asked for. @throws RequestError `bad-request` */
export function rejectChangedOid(field: string, oid: string): void {
  if (isChangedOid(oid)) throw badRequest(`${changeOf(field, oid)}. Correct it`);
}

/** The same for a stored role, which may not have been checked when it was written. @throws RequestError */
export function rejectChangedRoleOid(field: string, oid: string): void {
  if (isChangedOid(oid)) throw badRequest(`the role's ${changeOf(field, oid)}. Patch the role with a valid OID`);
}
