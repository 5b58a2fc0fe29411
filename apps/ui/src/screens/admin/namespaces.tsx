import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Search } from '../../parts/search.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { NewButton, useDialog } from './actions.tsx';
import { Permitted } from './loaded.tsx';
import { NamespaceForm } from './namespace-dialogs.tsx';
import { NamespaceTree } from './namespace-tree.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { useShownOnce } from './shown-once.tsx';

const FOLDER = ADMIN_PATHS.namespaces;

/** The namespaces below that of this tab. */
export function Namespaces(): ReactElement {
  const { may } = useCapabilities([FOLDER, `${FOLDER}*`]);
  const [dialog, open] = useDialog();
  const [unlockKeys, show] = useShownOnce();
  const [text, setText] = useState('');
  const search = useSettled(text).trim();
  const mayScan = may(FOLDER, 'scan');
  const create = (): void => open((close) => <NamespaceForm parent="" close={close} />);
  return (
    <>
      <PageHead
        title="Namespaces"
        copies={copiesOf({ path: 'sys/namespaces', does: 'list' })}
        action={may(`${FOLDER}*`, 'update') && <NewButton label="New namespace" run={create} />}
      >
        <p>
          Isolated tenants below <code>{namespace() || 'root'}</code>, each with its own secrets, policies and
          identities.
        </p>
      </PageHead>
      {unlockKeys}
      <Permitted path={FOLDER}>
        <div className="bar">
          <Search label={mayScan ? 'Search all namespaces' : 'Search direct children'} text={text} type={setText} />
        </div>
        <NamespaceTree key={search} parent="" search={search} isScan={mayScan && search !== ''} host={{ open, show }} />
      </Permitted>
      {dialog}
    </>
  );
}
