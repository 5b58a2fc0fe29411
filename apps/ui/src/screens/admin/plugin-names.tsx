import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { namesDeclared } from '../../engines/ask-declared.ts';
import { Needs } from '../../parts/needs.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { PLUGIN_TYPES } from './plugin-api.ts';
import { Table } from './table.tsx';

/** The catalog for a token that may only list it. */
export const PluginNames = (): ReactElement => (
  <>
    <Needs what="Seeing versions" capability="read" path={ADMIN_PATHS.catalog} />
    {Object.entries(PLUGIN_TYPES).map(([type, title]) => (
      <section key={type}>
        <h2>{title} plugins</h2>
        <Permitted path={`${ADMIN_PATHS.catalog}/${type}/`} needsSudo>
          <Names folder={`${ADMIN_PATHS.catalog}/${type}/`} />
        </Permitted>
      </section>
    ))}
  </>
);

function Names({ folder }: { readonly folder: string }): ReactElement {
  const query = useQuery({ queryKey: ['plugins', folder], queryFn: ({ signal }) => namesDeclared(folder, signal) });
  return (
    <Loaded query={query} path={folder}>
      {(names) => (
        <Table rows={names} keyOf={String} columns={[{ title: 'Name', cell: String }]} empty="No plugins found." />
      )}
    </Loaded>
  );
}
