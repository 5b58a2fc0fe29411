import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { queryOptions, useQuery } from '@tanstack/react-query';
import { askData, askList } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { factsOf } from '../../../certificates/certificate.ts';
import type { CertificateFacts } from '../../../certificates/certificate.ts';
import { nowMs } from '../../../clock.ts';
import { Failure } from '../../../parts/failure.tsx';
import { saveFile } from '../../../parts/save-file.ts';
import { Wait } from '../../../parts/wait.tsx';
import { lasts } from '../../../words/time.ts';

interface Authority extends CertificateFacts {
  readonly id: string;
  /** As people call it here; it may be empty. */
  readonly ownName: string;
  readonly isDefault: boolean;
  readonly serial: string;
  readonly certificate: string;
}

interface Listed {
  readonly keys: readonly string[];
  readonly key_info: Readonly<
    Record<string, { readonly issuer_name: string; readonly is_default: boolean; readonly serial_number: string }>
  >;
}

declare module '../../../api/ask.ts' {
  interface Answers {
    'LIST {pki}/issuers': { readonly data: Listed };
    'GET {pki}/issuer/{issuer_ref}/json': { readonly data: { readonly certificate: string } };
  }
}

async function readAuthorities(pki: string, signal: AbortSignal): Promise<readonly Authority[]> {
  const { keys = [], key_info: info = {} } = await askList('LIST {pki}/issuers', { pki }, { signal });
  return Promise.all(
    keys.map(async (id) => {
      const asked = { pki, issuer_ref: id };
      const { certificate } = await askData('GET {pki}/issuer/{issuer_ref}/json', asked, { signal });
      const { issuer_name: ownName = '', is_default: isDefault = false, serial_number: serial = '' } = info[id] ?? {};
      return { ...factsOf(certificate), id, ownName, isDefault, serial, certificate };
    }),
  );
}

export const authoritiesQuery = (mount: string) =>
  queryOptions({ queryKey: ['authorities', mount], queryFn: ({ signal }) => readAuthorities(mount, signal) });

/** The authorities of a mount. Anybody may see them. */
export function Authorities({ mount }: { readonly mount: string }): ReactElement {
  const { data, error, refetch } = useQuery(authoritiesQuery(mount));
  const generate = `${mount}intermediate/generate/internal`;
  const { may } = useCapabilities([generate]);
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
          <Link to="/engine/$" params={{ _splat: mount }} search={{ at: 'root/generate/{exported}' }}>
            {' '}
            Generate a root CA{' '}
          </Link>
        </p>
      )}
      {data && data.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th className="wide">Issued by</th>
              <th className="n">Expires in</th>
              <th>
                <span className="hide">Action</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {data.map(({ id, name, ownName, issuer, toMs, isDefault, certificate }) => (
              <tr key={id}>
                <th scope="row">
                  {name || id} <small>{[ownName, isDefault ? 'default issuer' : ''].filter(Boolean).join(', ')}</small>
                </th>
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
