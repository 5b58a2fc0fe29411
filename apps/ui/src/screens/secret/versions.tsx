import { Fragment, useState } from 'react';
import type { ReactElement } from 'react';
import { ActionButton } from '../../parts/action-button.tsx';
import { isGone, undelete } from '../../secrets/store.ts';
import type { Metadata, Place, VersionInfo } from '../../secrets/store.ts';
import { moment } from '../../words/time.ts';
import { Comparison } from './comparison.tsx';
import type { Known } from './use-secret.ts';
import { VersionQuestion } from './version-question.tsx';
import type { Asked } from './version-question.tsx';

interface VersionsProps {
  readonly place: Place;
  readonly secret: Known;
  readonly metadata: Metadata;
}

function stateOf(info: VersionInfo): string {
  if (info.destroyed) return 'destroyed';
  if (info.deletion_time === '') return '';
  return `${isGone(info) ? 'deleted' : 'will be deleted'} ${moment(info.deletion_time)}`;
}

export function Versions({ place, secret, metadata }: VersionsProps): ReactElement {
  const [compared, setCompared] = useState<number>();
  const [asked, setAsked] = useState<Asked>();
  const newest = metadata.current_version;
  const versions = Object.entries(metadata.versions)
    .map(([number, info]) => ({ version: Number(number), info }))
    .sort((a, b) => b.version - a.version);
  return (
    <>
      <h2>Versions</h2>
      <table className="versions">
        <thead>
          <tr>
            <th className="n">Version</th>
            <th>Written</th>
            <th>
              <span className="hide">State</span>
            </th>
            <th>
              <span className="hide">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {versions.map(({ version, info }, at) => {
            const isKept = !isGone(info);
            const before = versions.slice(at + 1).find((other) => !isGone(other.info))?.version;
            const act = (does: Asked['does'], isOffered: boolean): ReactElement | false =>
              isOffered && (
                <Act
                  name={does}
                  isDestructive={does !== 'Restore'}
                  version={version}
                  act={() => setAsked({ does, version })}
                />
              );
            return (
              <Fragment key={version}>
                <tr>
                  <td className="n">{version}</td>
                  <td>
                    {moment(info.created_time)}
                    <By author={info.created_by} />
                  </td>
                  <td>
                    {stateOf(info)}
                    {!info.destroyed && <By author={info.deleted_by} />}
                  </td>
                  <td className="n">
                    <span className="row">
                      {secret.mayRead && isKept && before !== undefined && (
                        <button
                          type="button"
                          className="link"
                          aria-expanded={compared === version}
                          onClick={() => setCompared(compared === version ? undefined : version)}
                        >
                          {compared === version ? 'Close' : `Compare with ${String(before)}`}
                        </button>
                      )}
                      {act('Restore', secret.mayRead && secret.mayReplace && isKept && version !== newest)}
                      {act('Delete', secret.mayDelete && isKept && version === newest)}
                      {secret.mayUndelete && !isKept && !info.destroyed && (
                        <ActionButton
                          verb="Undelete"
                          of={`version ${String(version)}`}
                          act={() => undelete(place, version, metadata)}
                          done={`Undeleted version ${String(version)}.`}
                          failed="Undelete failed."
                        />
                      )}
                      {act('Destroy', secret.mayDestroy && !info.destroyed)}
                    </span>
                  </td>
                </tr>
                {compared === version && before !== undefined && (
                  <Comparison place={place} from={before} to={version} />
                )}
              </Fragment>
            );
          })}
        </tbody>
      </table>
      {asked && <VersionQuestion place={place} metadata={metadata} asked={asked} close={() => setAsked(undefined)} />}
    </>
  );
}

/** Optional in stored versions: the author. */
const By = ({ author }: { readonly author: Metadata['last_updated_by'] }): ReactElement | null =>
  author && (
    <small>
      {' '}
      by {author.client_name ?? author.actor}
      {author.approved_by && `, approved by ${author.approved_by.join(', ')}`}
      {author.reason && <bdi>: {author.reason}</bdi>}
    </small>
  );

interface ActProps {
  readonly name: string;
  readonly isDestructive: boolean;
  readonly version: number;
  readonly act: () => void;
}

const Act = ({ name, isDestructive, version, act }: ActProps): ReactElement => (
  <button
    type="button"
    className={isDestructive ? 'link danger' : 'link'}
    aria-label={`${name} version ${String(version)}`}
    onClick={act}
  >
    {name}
  </button>
);
