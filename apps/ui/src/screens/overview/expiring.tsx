import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import type { Data } from '@coffer/api-types';
import { namespace } from '../../api/namespace.ts';
import { isEnding } from '../../certificates/use-certificates.ts';
import { RenewLease } from '../../parts/renew-lease.tsx';
import { useNow } from '../../parts/use-now.ts';
import { Wait } from '../../parts/wait.tsx';
import { expiryMs } from '../../secrets/expiry-text.ts';
import { useDependents } from '../../session/dependents.ts';
import { count, lasts, listed } from '../../words/time.ts';
import { foundSecretsQuery } from './find-secrets.ts';
import type { FoundSecret } from './find-secrets.ts';
import { endingAuthorities } from './needs.ts';
import { fullPath } from './secret-rows.ts';
import { useEndingCertificates } from './use-ending-certificates.ts';

const SOON_MS = 30 * 86_400_000;
const SHOWN_FIRST = 6;

interface Entry {
  readonly key: string;
  readonly kind: string;
  readonly name: ReactNode;
  /** Undefined for a date that is not valid. */
  readonly endMs: number | undefined;
  readonly action?: ReactNode;
}

const endOf = (time: string | null): number => (time === null ? Infinity : Date.parse(time));

const ofSecret = (secret: FoundSecret): Entry | [] =>
  secret.expiresAt === undefined
    ? []
    : {
        key: fullPath(secret),
        kind: 'Secret',
        name: (
          <Link to="/secret/$" params={{ _splat: fullPath(secret) }}>
            {fullPath(secret)}
          </Link>
        ),
        endMs: expiryMs(secret.expiresAt),
      };

/** The token's credentials in other namespaces are on those namespaces' pages, where they can be renewed. */
const isOfPage = ({ namespace_path: path }: { readonly namespace_path: string }): boolean =>
  path === (namespace() && `${namespace()}/`);

const ofSession = ({ expire_time: end, dependents }: Data<'GET sys/internal/ui/session'>): readonly Entry[] => [
  { key: 'own', kind: 'Session', name: <Link to="/account">Your token</Link>, endMs: endOf(end) },
  ...dependents.filter(isOfPage).map(({ type, name, expire_time: time, lease_id: id }, at) => ({
    key: id ?? String(at),
    kind: type === 'lease' ? 'Lease' : 'Child token',
    name,
    endMs: endOf(time),
    action: id !== undefined && <RenewLease id={id} label={name} />,
  })),
];

interface ExpiringProps {
  /** The user has asked for the search that covers large mounts. */
  readonly searchesAll: boolean;
  readonly searchAll: () => void;
}

/** What expires within 30 days, and what the token could not check. */
export function Expiring({ searchesAll, searchAll }: ExpiringProps): ReactElement {
  const now = useNow();
  const kv = useQuery(foundSecretsQuery(searchesAll));
  const pki = useEndingCertificates();
  const session = useDependents();
  const certificates = [
    ...endingAuthorities(pki.authorities, now),
    ...pki.certificates.filter((one) => isEnding(one, now)),
  ];
  const entries = [
    ...(kv.data?.secrets.flatMap(ofSecret) ?? []),
    ...(session.data ? ofSession(session.data) : []),
    ...certificates.map((one) => ({
      key: one.mount + one.serial,
      kind: 'id' in one ? 'CA' : 'Certificate',
      name: (
        <Link to="/engine/$" params={{ _splat: one.mount }}>
          {one.name || one.serial}
        </Link>
      ),
      endMs: one.toMs,
    })),
  ]
    .filter(({ endMs = 0 }) => endMs - now < SOON_MS)
    .sort((a, b) => (a.endMs ?? 0) - (b.endMs ?? 0));
  const mounts = pki.unchecked.length > 3 ? count(pki.unchecked.length, 'mount') : listed(pki.unchecked);
  const unchecked = [
    kv.error ? 'secrets' : kv.data?.isPartial && 'some secrets',
    pki.error ? 'certificates' : mounts && `certificates in ${mounts}`,
    session.error ? 'your token and its leases' : session.data?.truncated && 'some leases',
  ].flatMap((part) => part || []);
  const isPending = kv.isPending || pki.isPending || session.isPending;
  return (
    <section aria-label="Expiring soon">
      <h2>
        Expiring soon <small>within 30 days</small>
      </h2>
      {entries.length > 0 ? (
        <Entries entries={entries} now={now} />
      ) : (
        !isPending && <p className="read">Found nothing due among what you may read.</p>
      )}
      {isPending && <Wait />}
      {!isPending && unchecked.length > 0 && (
        <p className="foot">
          Not checked: {listed(unchecked)}.{' '}
          {kv.data?.isPartial && !searchesAll && (
            <button type="button" className="link" onClick={searchAll}>
              Check all secrets
            </button>
          )}
        </p>
      )}
    </section>
  );
}

function Entries({ entries, now }: { readonly entries: readonly Entry[]; readonly now: number }): ReactElement {
  const [isWhole, setWhole] = useState(false);
  return (
    <>
      <ul className="entries">
        {(isWhole ? entries : entries.slice(0, SHOWN_FIRST)).map(({ key, kind, name, endMs, action }) => (
          <li key={key}>
            <span>
              {name} <small>{kind}</small>
            </span>
            {action}
            {endMs !== undefined && endMs > now ? (
              <span className="n">in {lasts((endMs - now) / 1000)}</span>
            ) : (
              <span className="warn">{endMs === undefined ? 'invalid date' : 'expired'}</span>
            )}
          </li>
        ))}
      </ul>
      {entries.length > SHOWN_FIRST && (
        <p className="foot">
          <button type="button" className="link" aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
            {isWhole ? 'Show fewer' : `Show all ${String(entries.length)}`}
          </button>
        </p>
      )}
    </>
  );
}
