import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { May } from '../../api/capabilities.ts';
import { Failure } from '../../parts/failure.tsx';
import { moment } from '../../words/time.ts';
import { DismissMark } from './dismiss-mark.tsx';
import { EXPOSED } from './incident-api.ts';

const PAGE = 20;

const maySudo = (may: May, path: string, capability: 'list' | 'read'): boolean =>
  may(path, 'sudo') && may(path, capability);

/** The secrets that a leaked token has read. Nothing if there are none, or the session may not list them. */
export function ExposedSecrets(): ReactElement | null {
  const { may } = useCapabilities([`${EXPOSED}/`]);
  const list = useInfiniteQuery({
    queryKey: ['exposed'],
    queryFn: ({ pageParam: after, signal }) =>
      askData('LIST sys/incidents/exposed', { after, limit: PAGE }, { signal }),
    initialPageParam: '',
    getNextPageParam: ({ keys }) => (keys.length === PAGE ? keys.at(-1) : undefined),
    enabled: maySudo(may, `${EXPOSED}/`, 'list'),
    staleTime: 0,
  });
  if (list.error) return <Failure error={list.error} path={EXPOSED} operation="list" retry={list.refetch} />;
  const rows = list.data?.pages.flatMap((page) => Object.entries(page.key_info ?? {})) ?? [];
  if (rows.length === 0) return null;
  return (
    <section aria-label="Exposed secrets">
      <h2>Exposed secrets</h2>
      <p className="warn">These secrets hold leaked values. Change each value at its source.</p>
      <table>
        <thead>
          <tr>
            <th>Secret</th>
            <th className="n">Last read</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {rows.map(([path, { read_time: time }]) => (
            <tr key={path}>
              <td>
                <Link to="/secret/$" params={{ _splat: path }}>
                  {path}
                </Link>
              </td>
              <td className="n">{time === null ? 'A copy' : moment(time)}</td>
              <td>
                <DismissMark path={path} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {list.hasNextPage && (
        <p className="foot">
          <button type="button" className="button" onClick={() => void list.fetchNextPage()}>
            Show more exposed secrets
          </button>
        </p>
      )}
    </section>
  );
}

interface ExposedMarkProps {
  /** Mount and name, such as `secret/shop/stripe`. */
  readonly path: string;
  /** The mark is read again when this changes. */
  readonly version?: number | undefined;
}

/** A warning on the page of an exposed secret. Nothing for other secrets, or if the session may not read the mark. */
export function ExposedMark({ path, version }: ExposedMarkProps): ReactElement | null {
  const markPath = `${EXPOSED}/${path}`;
  const { may } = useCapabilities([markPath]);
  const { data, error } = useQuery({
    queryKey: ['exposed', path, version],
    queryFn: ({ signal }) => askData('GET sys/incidents/exposed/{path}', { path }, { signal }),
    enabled: maySudo(may, markPath, 'read'),
    staleTime: 0,
  });
  if (error || data?.exposed === null) return <p className="hint">Could not check whether this secret is exposed.</p>;
  if (data?.read_time === undefined) return null;
  const cause =
    data.read_time === null
      ? 'It holds a value that has leaked'
      : `A leaked token read this secret on ${moment(data.read_time)}`;
  return (
    <div className="row">
      <p className="warn" role="note">
        <b>Exposed.</b> {cause}. Change each value at its source, and write a new version.
      </p>
      <DismissMark path={path} />
    </div>
  );
}
