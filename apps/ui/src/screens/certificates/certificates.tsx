import { useState } from 'react';
import type { ReactElement } from 'react';
import { copiesOf } from '../../api/copies.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';
import { isEnding, listPath, useCertificates } from '../../certificates/use-certificates.ts';
import { nowMs } from '../../clock.ts';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { count, dayName, dayOf, lasts } from '../../words/time.ts';
import { Calendar } from './calendar.tsx';
import './certificates.css';

const DAY_MS = 86_400_000;
const SHOWN_MAX = 150;

/** What ends when, first as a calendar of seven weeks, then as a list. */
export function Certificates(): ReactElement {
  const { certificates, mounts, isPartial, isPending, error } = useCertificates();
  const [day, setDay] = useState<number>();
  const now = nowMs();
  const [mount] = mounts;
  const living = certificates.filter(({ toMs }) => toMs > now);
  const shown = living.filter(({ toMs }) => day === undefined || dayOf(toMs) === day);
  return (
    <>
      <PageHead
        title="Certificates"
        copies={mount === undefined ? undefined : copiesOf({ path: listPath(mount), does: 'list' })}
      >
        {!isPending && !error && (
          <p>
            {mount === undefined
              ? 'There are no certificates that you have permission to list.'
              : living.length === 0
                ? 'There are no valid issued certificates.'
                : `${isPartial ? 'At least ' : ''}${count(living.length, 'certificate')} issued here ${living.length === 1 ? 'is' : 'are'} valid.`}
          </p>
        )}
      </PageHead>
      {error && <Failure error={error} path="certificates" operation="list" />}
      {isPending && <Wait />}
      {living.length > 0 && (
        <>
          <div className="pki">
            <h2>The next seven weeks</h2>
            <Calendar certificates={living} day={day} choose={setDay} />
          </div>
          <h2>
            {day === undefined ? 'Expiring first' : `On ${dayName(day)}`}
            {day !== undefined && (
              <button type="button" className="link" onClick={() => setDay(undefined)}>
                Show all
              </button>
            )}
          </h2>
          <CertificateTable certificates={shown.slice(0, SHOWN_MAX)} now={now} />
          {shown.length > SHOWN_MAX && (
            <p className="foot">
              The first {SHOWN_MAX} of {shown.length.toLocaleString('en-GB')}.
            </p>
          )}
        </>
      )}
    </>
  );
}

const CertificateTable = ({
  certificates,
  now,
}: {
  readonly certificates: readonly Certificate[];
  readonly now: number;
}): ReactElement => (
  <table className="certificates">
    <thead>
      <tr>
        <th>Name</th>
        <th className="wide">Issuer</th>
        <th className="wide lifetime">Lifetime, from a month ago to three months from now</th>
        <th className="n">Validity</th>
        <th className="n">Expires in</th>
      </tr>
    </thead>
    <tbody>
      {certificates.map((certificate) => {
        const { mount, serial, name, issuer, fromMs, toMs } = certificate;
        const isLate = isEnding(certificate, now);
        return (
          <tr key={mount + serial}>
            <th scope="row" title={`${mount} ${serial}`}>
              {name}
            </th>
            <td className="wide">{issuer}</td>
            <td className="wide">
              <Life fromMs={fromMs} toMs={toMs} now={now} isLate={isLate} />
            </td>
            <td className="n">{lasts((toMs - fromMs) / 1000)}</td>
            <td className={isLate ? 'n warn' : 'n'}>{lasts((toMs - now) / 1000)}</td>
          </tr>
        );
      })}
    </tbody>
  </table>
);

interface LifeProps {
  readonly fromMs: number;
  readonly toMs: number;
  readonly now: number;
  readonly isLate: boolean;
}

/** A life as a bar, on an axis of 120 days of which 30 are over. */
function Life({ fromMs, toMs, now, isLate }: LifeProps): ReactElement {
  const at = (ms: number): number => Math.max(0, Math.min(480, ((ms - now) / DAY_MS + 30) * 4));
  return (
    <svg className={isLate ? 'life ending' : 'life'} viewBox="0 0 480 16" preserveAspectRatio="none" aria-hidden="true">
      <path d="M120 0v16" />
      <rect x={at(fromMs)} y="5" width={Math.max(2, at(toMs) - at(fromMs))} height="6" rx="1" />
    </svg>
  );
}
