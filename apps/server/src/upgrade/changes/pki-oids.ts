import { pathsOf } from '../stored-namespaces.ts';
import { objectsAt, textsOf } from './change.ts';
import type { Change, Find } from './change.ts';

/** Finds the PKI roles with an invalid OID, and names each with its field. */
const rolesWithInvalidOids: Find = async function* (namespace, { reader }) {
  for (const mount of pathsOf(namespace.engines, 'pki')) {
    const { invalidOidsOf } = await import('@coffer/engine-pki');
    for await (const [path, role] of objectsAt(reader, `${mount}roles/`)) {
      const invalid = invalidOidsOf({
        policy_identifiers: textsOf(role.policy_identifiers),
        ext_key_usage_oids: textsOf(role.ext_key_usage_oids),
        allowed_other_sans: textsOf(role.allowed_other_sans),
      });
      if (invalid.length > 0) yield { path, detail: invalid.map(({ field, oid }) => `${field}: ${oid}`).join(', ') };
    }
  }
};

export const INVALID_OIDS: Change = {
  code: 'pki-invalid-oid',
  needsAction: true,
  change: 'The role issues no certificate that needs this OID, which is invalid and would be signed as another one',
  remedy: 'Correct the OID: after 0 or 1, the second number ends at 39. Then replace the certificates of the role',
  find: rolesWithInvalidOids,
};
