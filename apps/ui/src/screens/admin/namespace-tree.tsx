import { useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { May } from '../../api/capabilities.ts';
import { Icon } from '../../parts/icon.tsx';
import { say } from '../../parts/said.tsx';
import { noMatch } from '../../words/searched.ts';
import { switchNamespace } from '../../shell/switch-namespace.ts';
import { RowAction } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Loaded } from './loaded.tsx';
import { fullPath, locate, policyPaths } from './namespace-api.ts';
import type { NamespaceInfo, NamespaceLocation } from './namespace-api.ts';
import { DeleteNamespace, LockNamespace, NamespaceForm, UnlockNamespace, isEditable } from './namespace-dialogs.tsx';
import { usePages } from './pages.tsx';
import type { OneTimeSecret } from './shown-once.tsx';
import './admin.css';

/** How often a page with a namespace that is being deleted is read again. */
const DELETING_REFRESH_MS = 2000;

/** What the screen shows on behalf of a row. */
interface Host {
  readonly open: Open;
  readonly show: (key: OneTimeSecret) => void;
}

interface TreeProps {
  /** Relative path with a trailing slash; '' for the namespace of this tab. */
  readonly parent: string;
  readonly search?: string;
  /** Whether to list all descendants, and not only the children. */
  readonly isScan?: boolean;
  readonly host: Host;
}

/** One page of one level of the tree: a request for the namespaces, and one for the capabilities on them. */
export function NamespaceTree({ parent, search = '', isScan = false, host }: TreeProps): ReactElement {
  const { query, rows, pager } = usePages<NamespaceInfo>({
    queryKey: ['namespaces', isScan ? 'scan' : 'list', parent, search],
    list: (page, signal) => {
      const [fields, options] = [
        { ...page, search, detailed: true },
        { signal, namespace: fullPath(parent) },
      ];
      return isScan ? askList('SCAN sys/namespaces', fields, options) : askList('LIST sys/namespaces', fields, options);
    },
    refreshMs: (page) => page.some(({ info }) => info?.tainted) && DELETING_REFRESH_MS,
  });
  const { may } = useCapabilities(rows.flatMap(({ key }) => Object.values(policyPaths(locate(parent + key)))));
  return (
    <Loaded query={query} path={`${parent}sys/namespaces/`}>
      {() => (
        <>
          {rows.length === 0 && (
            <p className="read">{search ? noMatch('namespaces', search) : 'No child namespaces.'}</p>
          )}
          <ul className="admin-tree">
            {rows.map(
              ({ key, info }) =>
                info && (
                  <Branch
                    key={key}
                    label={key.slice(0, -1)}
                    at={locate(parent + key)}
                    info={info}
                    may={may}
                    host={host}
                  />
                ),
            )}
          </ul>
          {pager}
        </>
      )}
    </Loaded>
  );
}

interface RowProps {
  readonly at: NamespaceLocation;
  readonly info: NamespaceInfo;
  readonly may: May;
  readonly host: Host;
}

function Branch({ label, ...row }: RowProps & { readonly label: string }): ReactElement {
  const { at, info, may, host } = row;
  const [isExpanded, setExpanded] = useState(false);
  const isExpandable = info.has_children === true && !info.locked && may(policyPaths(at).children, 'list');
  const metadata = Object.entries(info.custom_metadata).map(([key, value]) => `${key}: ${value}`);
  return (
    <li>
      <div>
        {isExpandable ? (
          <button
            type="button"
            className="link twisty"
            aria-label={`Children of ${at.relativePath}`}
            aria-expanded={isExpanded}
            onClick={() => setExpanded(!isExpanded)}
          >
            <Icon name="right" />
          </button>
        ) : (
          <span className="twisty" />
        )}
        <span className="label">
          <b>{label}</b> {info.locked && <span className="warn">Locked</span>}{' '}
          {info.tainted && <span className="warn">Being deleted. {info.deletion_error}</span>}
          <small>{metadata.join(' · ')}</small>
        </span>
        {!info.tainted && <Actions {...row} expand={() => setExpanded(true)} />}
      </div>
      {isExpandable && isExpanded && <NamespaceTree parent={`${at.relativePath}/`} host={host} />}
    </li>
  );
}

function Actions({
  at,
  info,
  may,
  host: { open, show },
  expand,
}: RowProps & { readonly expand: () => void }): ReactElement {
  const paths = policyPaths(at);
  const of = at.relativePath;
  const enter = (): void =>
    void switchNamespace(fullPath(of)).catch((error: unknown) => say(`Not switched. ${sentenceOf(error)}`));
  const addChild = (): void => {
    expand();
    open((close) => <NamespaceForm parent={`${of}/`} close={close} />);
  };
  return (
    <span className="admin-actions">
      {!info.locked && <RowAction verb="Switch to" of={of} run={enter} />}
      {!info.locked && may(paths.newChild, 'update') && <RowAction verb="Add child" of={`to ${of}`} run={addChild} />}
      {may(paths.entry, 'update') && isEditable(info) && (
        <RowAction
          verb="Edit"
          of={of}
          run={() =>
            open((close) => <NamespaceForm parent={at.parent} edited={{ name: at.name, info }} close={close} />)
          }
        />
      )}
      {!info.locked && may(paths.lock, 'update') && (
        <RowAction
          verb="Lock"
          of={of}
          run={() => open((close) => <LockNamespace at={at} show={show} close={close} />)}
        />
      )}
      {info.locked && may(paths.unlock, 'update') && (
        <RowAction
          verb="Unlock"
          of={of}
          run={() => open((close) => <UnlockNamespace at={at} hasSudo={may(paths.unlock, 'sudo')} close={close} />)}
        />
      )}
      {!info.has_children && may(paths.entry, 'delete') && (
        <RowAction
          verb="Delete"
          of={of}
          isDestructive
          run={() => open((close) => <DeleteNamespace at={at} close={close} />)}
        />
      )}
    </span>
  );
}
