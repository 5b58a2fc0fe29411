import { useState } from 'react';
import type { CSSProperties, ReactElement } from 'react';
import { isValidPath } from '@coffer/secret-files';
import { mountOf } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { PageHead } from '../../parts/page-head.tsx';
import type { Column } from '../../secrets/comparison.ts';
import { useFound } from '../../secrets/use-found.ts';
import { KeyComparison } from './key-comparison.tsx';

const COLUMNS_MAX = 5;

interface ChosenSecretsProps {
  readonly stores: readonly Mount[];
  /** With its mount. The paths begin with it. */
  readonly folder: string;
}

/** Compares any secrets, whatever their names and mounts. */
export function ChosenSecrets({ stores, folder }: ChosenSecretsProps): ReactElement {
  const [typed, setTyped] = useState(folder);
  const [columns, setColumns] = useState<readonly Column[]>([]);
  const paths = columns.map(({ environment }) => environment.folder);
  const suggested = useFound(typed.slice(mountOf(stores, typed)?.path.length)).paths;
  const mount = isValidPath(typed) && !paths.includes(typed) ? mountOf(stores, typed) : undefined;
  const add = (): void => {
    if (!mount) return;
    const rank = (columns.at(-1)?.environment.rank ?? 0) + 1;
    const place = { mount, path: typed.slice(mount.path.length) };
    setColumns([...columns, { environment: { folder: typed, name: typed, stake: 'empty', rank }, place }]);
    setTyped(folder);
  };
  return (
    <>
      <PageHead title="Compare secrets" />
      <form
        role="search"
        className="bar chosen-paths"
        onSubmit={(event) => {
          event.preventDefault();
          add();
        }}
      >
        <label className="field">
          Path of a secret, with its mount
          <input
            list="found-secrets"
            spellCheck={false}
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
          />
        </label>
        <datalist id="found-secrets">
          {suggested.map((path) => (
            <option key={path} value={path} />
          ))}
        </datalist>
        <button type="submit" className="button primary" disabled={!mount || columns.length >= COLUMNS_MAX}>
          Add
        </button>
        {paths.map((path, at) => (
          <button
            key={path}
            type="button"
            className="button"
            aria-label={`Remove ${path}`}
            onClick={() => setColumns(columns.toSpliced(at, 1))}
          >
            {path} ×
          </button>
        ))}
      </form>
      {columns.length < 2 && <p className="hint">Add two to five secrets of KV mounts. Values stay hidden.</p>}
      <div className="grid compared" style={{ '--places': columns.length } as CSSProperties}>
        {columns.length > 1 && <KeyComparison key={paths.join()} label="these secrets" columns={columns} hasHeadings />}
      </div>
    </>
  );
}
