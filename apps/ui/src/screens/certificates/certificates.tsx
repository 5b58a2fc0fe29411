import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { copiesOf } from '../../api/copies.ts';
import { useCertificates } from '../../certificates/use-certificates.ts';
import type { CertificateList } from '../../certificates/use-certificates.ts';
import { useRoles } from '../../credentials/use-roles.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { count, listed } from '../../words/time.ts';
import { RoleList } from '../credentials/role-list.tsx';
import { CertificateSearch } from './certificate-search.tsx';
import { RevokedIssuers } from './revoked-issuers.tsx';

function summaryOf({ certificates, sources, unlisted, isPartial }: CertificateList): string {
  const hidden = unlisted.length === 0 ? '' : `You may not list the certificates in ${listed(unlisted)}.`;
  if (sources.length === 0) return hidden || 'You have access to no PKI mount.';
  const found = `Found ${count(certificates.length, 'valid certificate')}.`;
  return [found, isPartial ? 'Not all were checked.' : '', hidden].join(' ');
}

/** The certificates of all mounts by expiry, and the roles that issue new ones. */
export function Certificates(): ReactElement {
  const list = useCertificates('Valid');
  const { sources, isPending, error } = list;
  const roles = useRoles({ type: 'pki' });
  const [isIssuing, setIssuing] = useState(false);
  const [source] = sources;
  const mayIssue = Boolean(roles.data?.roles.length);
  return (
    <>
      <PageHead
        title="Certificates"
        copies={source === undefined ? undefined : copiesOf({ path: source, does: 'list' })}
        action={
          mayIssue &&
          source !== undefined && (
            <button type="button" className="button" aria-expanded={isIssuing} onClick={() => setIssuing(!isIssuing)}>
              Issue a certificate
            </button>
          )
        }
      >
        {!isPending && !error && <p>{summaryOf(list)}</p>}
      </PageHead>
      <RevokedIssuers />
      {roles.error && <p className="warn">The roles could not be checked. {sentenceOf(roles.error)}</p>}
      {isPending && <Wait />}
      {roles.data && (
        // It stays mounted, as a private key is shown only once.
        <section className="issuing" hidden={!isIssuing && (isPending || source !== undefined)}>
          <h2>Issue a certificate</h2>
          {!mayIssue && <p className="read">Found no role that you may use. Ask an administrator for one.</p>}
          <RoleList {...roles.data} />
        </section>
      )}
      {!isPending && <CertificateSearch />}
    </>
  );
}
