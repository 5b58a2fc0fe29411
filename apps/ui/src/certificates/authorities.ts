import { queryOptions } from '@tanstack/react-query';
import { askData, askList } from '../api/ask.ts';
import type { CertificateFacts } from './certificate.ts';

/** An issuer of a PKI mount. */
export interface Authority extends CertificateFacts {
  readonly mount: string;
  readonly id: string;
  /** As people call it here; it may be empty. */
  readonly ownName: string;
  readonly isDefault: boolean;
  /** Without its key, the mount signs no CRL for it. */
  readonly hasKey: boolean;
  readonly serial: string;
  readonly certificate: string;
}

async function readAuthorities(pki: string, signal: AbortSignal): Promise<readonly Authority[]> {
  const { keys = [], key_info: info = {} } = await askList('LIST {pki}/issuers', { pki }, { signal });
  return Promise.all(
    keys.map(async (id) => {
      const asked = { pki, issuer_ref: id };
      const { certificate } = await askData('GET {pki}/issuer/{issuer_ref}/json', asked, { signal });
      const { issuer_name: ownName = '', is_default: isDefault = false, serial_number: serial = '' } = info[id] ?? {};
      // The overview loads the parser only if there is an issuer.
      const { factsOf } = await import('./certificate.ts');
      return {
        ...factsOf(certificate),
        mount: pki,
        id,
        ownName,
        isDefault,
        hasKey: Boolean(info[id]?.key_id),
        serial,
        certificate,
      };
    }),
  );
}

export const authoritiesQuery = (mount: string) =>
  queryOptions({ queryKey: ['authorities', mount], queryFn: ({ signal }) => readAuthorities(mount, signal) });
