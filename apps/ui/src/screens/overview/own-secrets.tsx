import type { ReactElement } from 'react';
import { useQueries, useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { environmentPath } from '@coffer/projects';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions, mountOf, useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { Conditions } from '../../parts/conditions.tsx';
import { Wait } from '../../parts/wait.tsx';
import { projectQuery, useProjectNames } from '../../projects/queries.ts';
import { projectOf } from '../../secrets/environments.ts';
import { grantingRules, mayWriteIn, useRules } from '../../secrets/granted.ts';
import { dataPath, isGone, metadataQuery } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { ago, count, listed } from '../../words/time.ts';
import { START_PAGE_MAX } from '../projects/project-list.tsx';
import { folderSearch } from '../secrets/crumbs.tsx';
import { foundSecretsQuery } from './find-secrets.ts';
import { chooseRows, fullPath } from './secret-rows.ts';
import type { SecretRow } from './secret-rows.ts';

const MOUNTING = 'sys/mounts/secret';
const NAMED_MAX = 3;

/** The secret or the pattern whose values a rule is for, if any. */
function placeOf(mounts: readonly Mount[], rule: string): Place | [] {
  const mount = mountOf(mounts, rule);
  const root = mount ? dataPath({ mount, path: '' }) : '';
  return mount && rule.startsWith(root) ? { mount, path: rule.slice(root.length) } : [];
}

const folderOf = (place: Place): string => fullPath(place).replace(/[^/]*$/, '');

/** A few of the token's secrets, except those of the projects above. It reads no value. */
export function OwnSecrets(): ReactElement {
  const { rules = {}, prefix, isPending } = useRules();
  const mounts = (useMounts().data ?? []).filter(({ type }) => type === 'kv');
  const granted = grantingRules(rules).flatMap(([rule]) =>
    rule.startsWith(prefix) ? placeOf(mounts, rule.slice(prefix.length)) : [],
  );
  const found = useQuery(foundSecretsQuery());
  const names = useProjectNames();
  const projects = useQueries({ queries: (names.data ?? []).slice(0, START_PAGE_MAX).map(projectQuery) });
  const shown = projects.flatMap(({ data }) => data?.environments.map(({ name }) => environmentPath(data, name)) ?? []);
  const others = (places: readonly Place[] = []): readonly Place[] =>
    places.filter((place) => !shown.some((path) => `${fullPath(place)}/`.startsWith(`${path}/`)));
  const chosen = useQuery({
    queryKey: ['overview', 'secret rows', found.dataUpdatedAt, granted.map(fullPath), shown],
    queryFn: ({ client, signal }) => chooseRows(client, others(found.data?.secrets), others(granted), signal),
    enabled: found.isSuccess && !isPending && ![names, ...projects].some((query) => query.isPending),
    placeholderData: (previous) => previous,
    staleTime: Infinity,
  });
  const error = found.error ?? chosen.error;
  const { rows = [], total = 0 } = chosen.data ?? {};
  const isPartial = found.data?.isPartial ?? false;
  const isDated = rows.some(({ hasMetadata }) => hasMetadata);
  const isEmpty = chosen.data && !error && !isPartial && total === 0;
  const writable = mounts.find((mount) => mayWriteIn({ ...mount, path: prefix + mount.path }, rules));
  return (
    <section aria-label="Your secrets">
      <h2>
        Your secrets {shown.length > 0 && <small>outside these projects</small>}{' '}
        {rows.length > 0 && <Link to="/secrets">View all</Link>}
      </h2>
      {error ? <p className="warn">Your secrets could not be listed. {sentenceOf(error)}</p> : !chosen.data && <Wait />}
      {[...Map.groupBy(rows, folderOf)].map(([folder, group]) => (
        <SecretTable key={folder} folder={folder} rows={group} isDated={isDated} />
      ))}
      {rows.some(({ mount, hasMetadata }) => keepsVersions(mount) && !hasMetadata) && (
        <p className="foot">A secret whose metadata you may not read may have been deleted.</p>
      )}
      {total > rows.length && (
        <p className="foot">
          {rows.length} of {isPartial && 'at least '}
          {count(total, 'secret')}.
        </p>
      )}
      {chosen.data && isPartial && total === rows.length && <p className="warn">Not all mounts could be searched.</p>}
      {isEmpty && shown.length > 0 && <p className="read">None found.</p>}
      {isEmpty && shown.length === 0 && (
        <NoSecrets hasMount={mounts.length > 0} writable={writable} granted={granted} />
      )}
    </section>
  );
}

type SecretTableProps = Readonly<{ folder: string; rows: readonly SecretRow[]; isDated: boolean }>;

function SecretTable({ folder, rows, isDated }: SecretTableProps): ReactElement {
  const metadata = useQueries({ queries: rows.map((row) => ({ ...metadataQuery(row), enabled: row.hasMetadata })) });
  const [first] = rows;
  const project = first && projectOf(first.path);
  const versionOf = ({ mount }: SecretRow, at: number): string => {
    const { data, isLoading } = metadata[at] ?? {};
    if (!data) return isLoading ? '' : keepsVersions(mount) ? 'version unknown' : 'not versioned';
    const latest = data.versions[String(data.current_version)];
    if (!latest) return 'no version yet';
    return `v${String(data.current_version)}, ${latest.destroyed ? 'destroyed' : isGone(latest) ? 'deleted' : ago(latest.created_time)}`;
  };
  return (
    <ul className="entries in-folder">
      <li>
        <Link className="strong" to="/secrets" search={folderSearch(folder)}>
          {folder}
        </Link>
        {first && project !== undefined && (
          <Link to="/secrets" search={folderSearch(first.mount.path + project)}>
            Compare
          </Link>
        )}
      </li>
      {rows.map((row, at) => (
        <li key={fullPath(row)}>
          <span>
            <Link to="/secret/$" params={{ _splat: fullPath(row) }} aria-label={row.path}>
              {fullPath(row).slice(folder.length)}
            </Link>
          </span>
          <Conditions of={row.conditions} />
          {isDated && <span className="hint">{versionOf(row, at)}</span>}
        </li>
      ))}
    </ul>
  );
}

interface NoSecretsProps {
  readonly hasMount: boolean;
  readonly writable: Mount | undefined;
  readonly granted: readonly Place[];
}

function NoSecrets({ hasMount, writable, granted }: NoSecretsProps): ReactElement {
  const { may } = useCapabilities([MOUNTING]);
  return (
    <>
      <p className="read">
        {hasMount
          ? 'Found no secret that you may list, or read without approval or MFA.'
          : 'You have access to no KV mount in this namespace.'}{' '}
        {granted.length > 0 && `Your policies include ${listed(granted.slice(0, NAMED_MAX).map(fullPath))}.`}
      </p>
      <p className="row">
        {writable ? (
          <Link className="button primary" to="/secrets" search={folderSearch(writable.path)}>
            Add a secret or a .env file
          </Link>
        ) : !hasMount && may(MOUNTING, 'create', 'update') ? (
          <Link className="button primary" to="/secrets">
            Start with a KV engine
          </Link>
        ) : (
          "Ask an administrator for access, or switch to your team's namespace."
        )}
      </p>
    </>
  );
}
