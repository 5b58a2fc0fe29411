import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Search } from '../../parts/search.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { Wait } from '../../parts/wait.tsx';
import { noMatch } from '../../words/searched.ts';
import { NewButton, RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Loaded } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { PINS, PLUGIN_TYPES, labelOf, pinnedVersion, readCatalog, readPins } from './plugin-api.ts';
import type { Plugin } from './plugin-api.ts';
import { DeregisterPlugin, PinPlugin, RegisterPlugin, ReloadPlugin } from './plugin-dialogs.tsx';
import { PluginNames } from './plugin-names.tsx';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';

const CATALOG = ADMIN_PATHS.catalog;
const ANY_PLUGIN = Object.keys(PLUGIN_TYPES).map((type) => `${CATALOG}/${type}/*`);
const ORIGINS = ['External', 'Built-in'] as const;

/** Keeps the request for their capabilities within the server's limit. */
const ROWS_MAX = 200;

type Origin = (typeof ORIGINS)[number];

export function Plugins(): ReactElement {
  const { may } = useCapabilities(ANY_PLUGIN);
  const mayRead = useMayTry(CATALOG, 'read');
  const [dialog, open] = useDialog();
  const mayRegister = namespace() === '' && ANY_PLUGIN.some((path) => may(path, 'update') && may(path, 'sudo'));
  const register = (): void => open((close) => <RegisterPlugin close={close} />);
  return (
    <>
      <PageHead
        title="Plugins"
        copies={copiesOf({ path: 'sys/plugins/catalog', does: 'read' })}
        action={mayRegister && <NewButton label="Register a plugin" run={register} />}
      >
        <p>The secrets engines, auth methods and database plugins that can be used.</p>
      </PageHead>
      {mayRead === undefined ? <Wait /> : mayRead ? <Catalog open={open} /> : <PluginNames />}
      {dialog}
    </>
  );
}

function Catalog({ open }: { readonly open: Open }): ReactElement {
  const query = useQuery({ queryKey: ['plugins', 'catalog'], queryFn: readCatalog });
  const [chosen, choose] = useState<Origin>();
  const [text, setText] = useState('');
  const search = useSettled(text).trim().toLowerCase();
  const plugins = query.data ?? [];
  const matching = (origin: Origin): readonly Plugin[] =>
    plugins.filter(({ builtin, name }) => builtin === (origin === 'Built-in') && name.toLowerCase().includes(search));
  const origin = chosen ?? (plugins.some(({ builtin }) => !builtin) ? 'External' : 'Built-in');
  return (
    <Loaded query={query} path={CATALOG}>
      {() => (
        <>
          <div className="bar">
            <Search label="Search plugins" text={text} type={setText} />
            <ChoiceBar
              label="Origin"
              choices={ORIGINS}
              chosen={origin}
              choose={choose}
              countOf={(each) => matching(each).length}
            />
          </div>
          <PluginTable plugins={matching(origin).slice(0, ROWS_MAX)} search={search} open={open} />
          {matching(origin).length > ROWS_MAX && (
            <p className="foot">The first {ROWS_MAX} are shown. Search for others.</p>
          )}
        </>
      )}
    </Loaded>
  );
}

const pathOf = (kind: 'catalog' | 'pins' | 'reload', { type, name }: Plugin): string =>
  `sys/plugins/${kind}/${type}/${name}`;

interface PluginTableProps {
  readonly plugins: readonly Plugin[];
  readonly search: string;
  readonly open: Open;
}

function PluginTable({ plugins, search, open }: PluginTableProps): ReactElement {
  const mayReadPins = useMayTry(PINS, 'read');
  const { data: pins, error } = useQuery({
    queryKey: ['plugins', 'pins'],
    queryFn: readPins,
    enabled: mayReadPins === true,
  });
  const { may } = useCapabilities([
    ...new Set(
      plugins.flatMap((plugin) => [pathOf('catalog', plugin), pathOf('pins', plugin), pathOf('reload', plugin)]),
    ),
  ]);
  const isPinned = (plugin: Plugin): boolean => pinnedVersion(pins ?? [], plugin) === plugin.version;
  const columns: readonly Column<Plugin>[] = [
    { title: 'Name', cell: ({ name }) => name },
    { title: 'Type', cell: ({ type }) => PLUGIN_TYPES[type] },
    {
      title: 'Version',
      cell: (plugin) => (
        <>
          {plugin.builtin ? 'Built-in' : plugin.version || 'None'} {isPinned(plugin) && <b>Pinned</b>}
        </>
      ),
    },
    ...(plugins.some(({ builtin }) => !builtin)
      ? [{ title: 'SHA-256', isWide: true, cell: ({ sha256 }: Plugin) => <code>{sha256}</code> }]
      : []),
  ];
  const actions = (plugin: Plugin): ReactElement => {
    const of = labelOf(plugin);
    const isManaged = !plugin.builtin && namespace() === '';
    const mayPin =
      isManaged && plugin.version !== '' && may(pathOf('pins', plugin), isPinned(plugin) ? 'delete' : 'update');
    const mayDeregister = may(pathOf('catalog', plugin), 'delete') && may(pathOf('catalog', plugin), 'sudo');
    return (
      <>
        {pins && mayPin && (
          <RowAction
            verb={isPinned(plugin) ? 'Unpin' : 'Pin'}
            of={of}
            run={() =>
              open((close) => <PinPlugin plugin={plugin} pinned={pinnedVersion(pins, plugin)} close={close} />)
            }
          />
        )}
        {may(pathOf('reload', plugin), 'update') && (
          <RowAction
            verb="Reload"
            of={plugin.name}
            run={() => open((close) => <ReloadPlugin plugin={plugin} close={close} />)}
          />
        )}
        {isManaged && mayDeregister && !isPinned(plugin) && (
          <RowAction
            verb="Deregister"
            of={of}
            isDestructive
            run={() => open((close) => <DeregisterPlugin plugin={plugin} close={close} />)}
          />
        )}
      </>
    );
  };
  return (
    <>
      {error && <Failure error={error} path={PINS} />}
      {mayReadPins === false && <Needs what="Seeing pinned versions" capability="read" path={PINS} />}
      <Table
        rows={plugins}
        keyOf={({ type, name, version }) => [type, name, version].join()}
        columns={columns}
        actions={actions}
        empty={search ? noMatch('plugins', search) : 'No plugins found.'}
      />
    </>
  );
}
