import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueries } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { authoritiesQuery } from '../../certificates/authorities.ts';
import { shortSerial } from '../../certificates/names.ts';
import { isEnding } from '../../certificates/use-certificates.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { LongTable } from '../../parts/long-table.tsx';
import { lasts, moment } from '../../words/time.ts';
import { CertificateDetails } from './certificate-details.tsx';
import { RevokeCertificate } from './revoke-certificate.tsx';
import './certificates.css';

function ExpiryCell({ of }: { readonly of: Certificate }): ReactElement {
  const now = nowMs();
  if (of.revokedMs !== undefined) return <td className="n warn">revoked</td>;
  if (of.toMs <= now) return <td className="n warn">expired</td>;
  return <td className={isEnding(of, now) ? 'n warn' : 'n'}>{lasts((of.toMs - now) / 1000)}</td>;
}

const HEAD = (
  <>
    <th>Name</th>
    <th className="wide">Serial number</th>
    <th className="wide">Issuer</th>
    <th className="wide">Mount</th>
    <th className="wide">Valid until</th>
    <th className="n">Expires in</th>
    <th>
      <span className="hide">Action</span>
    </th>
  </>
);

/** Certificates, each with its details and the way to revoke it. */
export function CertificateTable({ certificates }: { readonly certificates: readonly Certificate[] }): ReactElement {
  const byKey = new Map(certificates.map((one) => [one.mount + one.serial, one]));
  const byName = Map.groupBy(certificates, ({ name }) => name);
  const mounts = [...new Set(certificates.map(({ mount }) => mount))].sort();
  const { may } = useCapabilities(mounts.map((mount) => `${mount}revoke`));
  const issuers = useQueries({ queries: mounts.map(authoritiesQuery) });
  const authorities = new Set(issuers.flatMap(({ data = [] }) => data.map(({ mount, serial }) => mount + serial)));
  const [open, setOpen] = useState<string>();
  const [revoking, setRevoking] = useState<Certificate>();
  const row = (key: string): ReactElement | null => {
    const one = byKey.get(key);
    if (!one) return null;
    // The server puts no authority on its own CRL.
    const isRevocable =
      one.revokedMs === undefined && !authorities.has(key) && !issuers.some(({ isPending }) => isPending);
    return (
      <>
        <tr>
          <th scope="row">
            <button
              type="button"
              className="link"
              aria-expanded={open === key}
              onClick={() => setOpen(open === key ? undefined : key)}
            >
              {one.name}
            </button>{' '}
            {one.isCa && <small>CA</small>}
            {(byName.get(one.name)?.length ?? 0) > 1 && <code className="serial">{shortSerial(one.serial)}</code>}
          </th>
          <td className="wide">
            <code>{shortSerial(one.serial)}</code>
          </td>
          <td className="wide">{one.issuer}</td>
          <td className="wide">{one.mount}</td>
          <td className="wide">{moment(one.toMs)}</td>
          <ExpiryCell of={one} />
          <td className="n">
            {isRevocable && may(`${one.mount}revoke`, 'update') && (
              <button
                type="button"
                className="link danger"
                aria-label={`Revoke ${one.name}, ${one.serial}`}
                onClick={() => setRevoking(one)}
              >
                Revoke
              </button>
            )}
          </td>
        </tr>
        {open === key && (
          <tr className="below">
            <td colSpan={7}>
              <CertificateDetails {...one} />
            </td>
          </tr>
        )}
      </>
    );
  };
  return (
    <div className="certificates">
      <LongTable names={[...byKey.keys()]} head={HEAD} row={row} />
      {revoking && <RevokeCertificate {...revoking} close={() => setRevoking(undefined)} />}
    </div>
  );
}
