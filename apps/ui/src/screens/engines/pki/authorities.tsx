import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../../api/capabilities.ts';
import { authoritiesQuery } from '../../../certificates/authorities.ts';
import { nowMs } from '../../../clock.ts';
import { Failure } from '../../../parts/failure.tsx';
import { saveFile } from '../../../parts/save-file.ts';
import { Wait } from '../../../parts/wait.tsx';
import { lasts } from '../../../words/time.ts';

/** Four bytes tell CAs of one name apart. */
const SERIAL_SHOWN = 11;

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
            {data.map(({ id, name, ownName, issuer, toMs, isDefault, serial, certificate }) => (
              <tr key={id}>
                <th scope="row">
                  {name || id} <small>{[ownName, isDefault ? 'default issuer' : ''].filter(Boolean).join(', ')}</small>
                </th>
                <td title={serial}>
                  <code>{serial.length > SERIAL_SHOWN ? `${serial.slice(0, SERIAL_SHOWN)}…` : serial}</code>
                </td>
                <td className="wide">{issuer === name ? 'self-signed' : issuer}</td>
                <td className="n">{toMs > nowMs() ? lasts((toMs - nowMs()) / 1000) : 'expired'}</td>
                <td className="n">
                  <button
                    type="button"
                    className="link"
                    aria-label={`Save the certificate of ${name || id}`}
                    onClick={() => saveFile(`${name || id}.pem`, certificate)}
                  >
                    Save
                  </button>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
