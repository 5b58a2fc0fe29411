import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import type { Mount } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { joinPath, splitPath } from '../../secrets/environments.ts';
import type { Environment } from '../../secrets/environments.ts';
import { mergedSecrets, secretsBelow } from '../../secrets/folder-values.ts';
import type { FolderSource, FolderValues } from '../../secrets/folder-values.ts';
import { NAMES_MAX, listNames } from '../../secrets/folders.ts';
import { useDialog } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { readSnapshot } from '../secret/secret-store.ts';

// It shares a module with the YAML parser, which is large.
const ExportDialog = lazy(async () => ({ default: (await import('../secret/export-dialog.tsx')).ExportDialog }));

function sourceOf(mount: Mount): FolderSource {
  return {
    list: async (folder) => {
      const names: string[] = [];
      for (;;) {
        const after = names.at(-1);
        const page = await listNames(mount, folder, { limit: NAMES_MAX, ...(after !== undefined && { after }) }, {});
        names.push(...page);
        if (page.length < NAMES_MAX) return names;
      }
    },
    read: async (path) => {
      const { exists, values } = await readSnapshot({ mount, path });
      return exists ? values : undefined;
    },
  };
}

interface ExportFolderProps {
  readonly store: Mount;
  /** Within the mount, with its slash. */
  readonly folder: string;
  /** Those that the page shows side by side. */
  readonly environments: readonly Environment[];
  /** The environments that are secrets, and not only folders. */
  readonly ownSecrets: readonly string[];
}

/** Offers the keys of all secrets in a folder, or in one of its environments, as one file. */
export function ExportFolder(props: ExportFolderProps): ReactElement {
  const [dialog, open] = useDialog();
  const ask = (): void => open((close) => <ReadFolder {...props} open={open} close={close} />);
  return (
    <>
      <button type="button" className="button" onClick={ask}>
        Export folder
      </button>
      {dialog}
    </>
  );
}

function ReadFolder(props: ExportFolderProps & { readonly open: Open; readonly close: () => void }): ReactElement {
  const { store, folder, environments, ownSecrets, open, close } = props;
  const opened = splitPath(environments, folder.slice(0, -1));
  const [environment, setEnvironment] = useState(opened.folder || environments.at(-1)?.folder);
  const within = opened.folder === '' ? '' : opened.rest;
  const path = environment === undefined ? folder.slice(0, -1) : joinPath(environment, within);
  const read = async (): Promise<FolderValues> => {
    const source = sourceOf(store);
    const own = ownSecrets.includes(path) ? [path] : [];
    return mergedSecrets(source, [...own, ...(await secretsBelow(source, `${path}/`))]);
  };
  const offer = (found: FolderValues): void =>
    open((closeNext) => (
      <Suspense>
        <ExportDialog name={path.replaceAll('/', '-')} {...found} close={closeNext} />
      </Suspense>
    ));
  return (
    <Question
      title="Export a folder"
      action="Read the secrets"
      failed="Not exported."
      act={read}
      after={offer}
      close={close}
    >
      <div className="form">
        {environment !== undefined && (
          <label className="field">
            Environment
            <select value={environment} onChange={(event) => setEnvironment(event.target.value)}>
              {environments.map(({ folder: value, name }) => (
                <option key={value} value={value}>
                  {name}
                </option>
              ))}
            </select>
          </label>
        )}
        <p>
          Reads every secret in <code>{store.path + path}</code>, and puts their keys into one file.
        </p>
      </div>
    </Question>
  );
}
