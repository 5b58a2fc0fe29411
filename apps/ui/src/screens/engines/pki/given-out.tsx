import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { ask } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { authoritiesQuery } from '../../../certificates/authorities.ts';
import { LISTED_MAX, certificatesQuery, listPath } from '../../../certificates/use-certificates.ts';
import { LongTable } from '../../../parts/long-table.tsx';
import { Question } from '../../../parts/question.tsx';
import { say } from '../../../parts/said.tsx';
import { moment } from '../../../words/time.ts';
import { Named } from '../named.tsx';

/** Certificates that are good, with the way to take one back. */
export function GivenOut({ mount }: { readonly mount: string }): ReactElement | null {
  const queries = useQueryClient();
  const [path, revoke] = [listPath(mount), `${mount}revoke`];
  const { may } = useCapabilities([path, revoke]);
  const { data = [] } = useQuery({ ...certificatesQuery(mount), enabled: may(path, 'list') });
  const certificates = new Map(data.map((certificate) => [certificate.serial, certificate]));
  const nameOf = (serial: string): string => certificates.get(serial)?.name ?? serial;
  const [leaving, setLeaving] = useState<string>();
  const mayRevoke = may(revoke, 'update');
  const authorities = useQuery(authoritiesQuery(mount));
  // The server puts no authority on its own list.
  const isRevocable = (serial: string): boolean =>
    !authorities.isPending && !authorities.data?.some((one) => one.serial === serial);
  const ending = async (serial: string): Promise<void> => {
    await ask('POST {pki}/revoke', { pki: mount, serial_number: serial });
    say(`Revoked the certificate of ${nameOf(serial)}.`);
    await queries.invalidateQueries({ queryKey: ['certificates', mount] });
  };
  if (data.length === 0 && !mayRevoke) return null;
  return (
    <section>
      <h2>Issued certificates</h2>
      {data.length > 0 && (
        <LongTable
          names={[...certificates.keys()]}
          head={
            <>
              <th>Name</th>
              <th className="wide">Serial number</th>
              <th className="n">Expires</th>
              <th>
                <span className="hide">Action</span>
              </th>
            </>
          }
          row={(serial) => {
            const one = certificates.get(serial);
            return (
              <tr>
                <th scope="row">{nameOf(serial)}</th>
                <td className="wide">
                  <code>{serial}</code>
                </td>
                <td className="n">{one && moment(one.toMs)}</td>
                <td className="n">
                  {mayRevoke && isRevocable(serial) && (
                    <button
                      type="button"
                      className="link danger"
                      aria-label={`Revoke ${nameOf(serial)}, ${serial}`}
                      onClick={() => setLeaving(serial)}
                    >
                      Revoke
                    </button>
                  )}
                </td>
              </tr>
            );
          }}
        />
      )}
      {data.length === LISTED_MAX && <p className="foot">These expire first. There may be more.</p>}
      {mayRevoke && (data.length === 0 || data.length === LISTED_MAX) && (
        <Named label="Serial number of a certificate to revoke" open={setLeaving} />
      )}
      {leaving !== undefined && (
        <Question
          title={`Revoke the certificate of ${nameOf(leaving)}?`}
          action="Revoke"
          takesAway
          act={() => ending(leaving)}
          close={() => setLeaving(undefined)}
        >
          <p>
            The certificate is added to the CRL, and OCSP reports it as revoked. Clients that check neither accept it
            until it expires. This cannot be undone.
          </p>
        </Question>
      )}
    </section>
  );
}
