import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { serialDigits, wholeSerial } from '../../certificates/names.ts';
import { STATUSES, readCertificate, useCertificates } from '../../certificates/use-certificates.ts';
import type { Certificate, Status } from '../../certificates/use-certificates.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Search } from '../../parts/search.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { Wait } from '../../parts/wait.tsx';
import { noMatch } from '../../words/searched.ts';
import { listed } from '../../words/time.ts';
import { CertificateTable } from './certificate-table.tsx';

function matches({ name, issuer, mount, serial }: Certificate, text: string): boolean {
  const digits = serialDigits(text);
  if (digits !== undefined && serial.replaceAll(':', '').includes(digits)) return true;
  return [name, issuer, mount].join(' ').toLowerCase().includes(text.trim().toLowerCase());
}

/** Asks the mounts for a serial number that is not listed: its certificate may be revoked, or expired. */
const useLookup = (mounts: readonly string[], serial: string | undefined) =>
  useQuery({
    queryKey: ['certificates', 'lookup', mounts, serial],
    queryFn: async ({ signal }) => {
      const found = await Promise.all(mounts.map((mount) => readCertificate(mount, serial ?? '', signal)));
      return found.filter((one) => one !== undefined);
    },
    enabled: serial !== undefined,
  });

/** The valid or the revoked certificates of one PKI mount or of all, with a search. */
export function CertificateSearch({ mount }: { readonly mount?: string }): ReactElement | null {
  const [status, setStatus] = useState<Status>('Valid');
  const [text, setText] = useState('');
  const search = useSettled(text);
  const { certificates, mounts, sources, unlisted, isPartial, isPending, error } = useCertificates(status, mount);
  const matching = certificates.filter((one) => matches(one, search));
  const lookup = useLookup(mounts, matching.length === 0 && !isPending ? wholeSerial(search) : undefined);
  const shown = lookup.data ?? matching;
  const failure = error ?? lookup.error;
  const isLoading = isPending || lookup.isLoading;
  const nouns = `${status.toLowerCase()} certificates`;
  if (mounts.length === 0 && !failure) return null;
  return (
    <>
      <div className="bar">
        <Search label="Search names and serial numbers" text={text} type={setText} />
        <ChoiceBar label="Status" choices={STATUSES} chosen={status} choose={setStatus} keepsDrafts />
      </div>
      {failure && <Failure error={failure} path={sources[0] ?? 'sys/internal/ui/mounts'} operation="list" />}
      {isLoading && <Wait />}
      {shown.length > 0 && <CertificateTable certificates={shown} />}
      {shown.length === 0 && !isLoading && !failure && (sources.length > 0 || lookup.data) && (
        <p className="read">{search.trim() === '' ? `Found no ${nouns}.` : noMatch(nouns, search)}</p>
      )}
      {isPartial && <p className="foot">There may be more. A search for a whole serial number finds any of them.</p>}
      {status === 'Revoked' && !isPending && unlisted.length > 0 && (
        <p className="foot">You may not list the revoked certificates in {listed(unlisted)}.</p>
      )}
    </>
  );
}
