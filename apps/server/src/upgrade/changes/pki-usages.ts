import { pathsOf } from '../stored-namespaces.ts';
import { objectsAt, textsOf } from './change.ts';
import type { Find } from './change.ts';

/** Finds the PKI roles whose key usages, or extended key usages, are all unknown names. */
export const rolesWithUnknownUsages: Find = async function* (namespace, { reader }) {
  for (const mount of pathsOf(namespace.engines, 'pki')) {
    const { unknownUsageField } = await import('@coffer/engine-pki');
    for await (const [path, role] of objectsAt(reader, `${mount}roles/`)) {
      const field = unknownUsageField({
        key_usage: textsOf(role.key_usage),
        ext_key_usage: textsOf(role.ext_key_usage),
        ext_key_usage_oids: textsOf(role.ext_key_usage_oids),
        server_flag: role.server_flag === true,
        client_flag: role.client_flag === true,
        code_signing_flag: role.code_signing_flag === true,
        email_protection_flag: role.email_protection_flag === true,
      });
      if (field) yield { path, detail: field };
    }
  }
};
