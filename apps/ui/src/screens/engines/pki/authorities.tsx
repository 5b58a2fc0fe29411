import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../../api/capabilities.ts';
import { authoritiesQuery } from '../../../certificates/authorities.ts';
import type { Authority } from '../../../certificates/authorities.ts';
import { shortSerial } from '../../../certificates/names.ts';
import { nowMs } from '../../../clock.ts';
import { Failure } from '../../../parts/failure.tsx';
import { saveFile } from '../../../parts/save-file.ts';
import { Wait } from '../../../parts/wait.tsx';
import { lasts } from '../../../words/time.ts';
import { RowAction } from '../../admin/actions.tsx';
import { Crl } from './crl.tsx';

function AuthorityRow(authority: Authority): ReactElement {
  const { id, ownName, issuer, toMs, isDefault, hasKey, serial, certificate } = authority;
  const name = authority.name || id;
  const [showsCrl, setShowsCrl] = useState(false);
  return (
    <>
      <tr>
        <th scope="row">
          {name} <small>{[ownName, isDefault ? 'default issuer' : ''].filter(Boolean).join(', ')}</small>
        </th>
        <td title={serial}>
          <code>{shortSerial(serial)}</code>
        </td>
        <td className="wide">{issuer === authority.name ? 'self-signed' : issuer}</td>
        <td className="n">{toMs > nowMs() ? lasts((toMs - nowMs()) / 1000) : 'expired'}</td>
        <td>
          <span className="admin-actions">
            {hasKey && (
              <button
                type="button"
                className="link"
                aria-label={`CRL of ${name}`}
                aria-expanded={showsCrl}
                onClick={() => setShowsCrl(!showsCrl)}
              >
                CRL
              </button>
            )}
            <RowAction verb="Save" of={`the certificate of ${name}`} run={() => saveFile(`${name}.pem`, certificate)} />
          </span>
        </td>
      </tr>
      {showsCrl && (
        <tr className="below">
          <td colSpan={5}>
            <Crl {...authority} name={name} />
          </td>
        </tr>
      )}
    </>
  );
}

/** The authorities of a mount. Anybody may see them. */
export function Authorities({ mount }: { readonly mount: string }): ReactElement {
  const { data, error, refetch } = useQuery(authoritiesQuery(mount));
  const generate = `${mount}intermediate/generate/internal`;
  const generateRoot = `${mount}root/generate/internal`;
  const { may } = useCapabilities([generate, generateRoot]);
  const current = data?.find(({ isDefault }) => isDefault);
  return (
    <section>
      <h2>
        Certificate authorities
        {data && may(generate, 'update') && (!current || current.issuer !== current.name) && (
          <Link to="/setup" search={{ rotate: mount }}>
            {current ? 'Rotate intermediate CA' : 'New intermediate CA'}
          </Link>
        )}
      </h2>
      {error && <Failure error={error} path={`${mount}issuers`} operation="list" retry={refetch} />}
      {!data && !error && <Wait />}
      {data?.length === 0 && (
        <p className="read">
          There is no CA yet.{' '}
          {may(generateRoot, 'update') && (
            <Link to="/engine/$" params={{ _splat: mount }} search={{ at: 'root/generate/{exported}' }}>
              {' '}
              Generate a root CA{' '}
            </Link>
          )}
        </p>
      )}
      {data && data.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th>Serial number</th>
              <th className="wide">Issued by</th>
              <th className="n">Expires in</th>
              <th>
                <span className="hide">Action</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {data.map((authority) => (
              <AuthorityRow key={authority.id} {...authority} />
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
