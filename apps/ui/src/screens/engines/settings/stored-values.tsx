import type { ReactElement } from 'react';
import type { ObjectKind, Values } from '../../../engines/layouts/object-kind.ts';
import { declaredFields, displayOf, groupsOf, textOf } from '../../../engines/setting.ts';
import type { SettingGroup } from '../../../engines/setting.ts';
import { useApiDocument } from '../../../engines/use-api-document.ts';
import { useStored } from '../../../engines/use-stored.ts';
import { Failure } from '../../../parts/failure.tsx';
import { Wait } from '../../../parts/wait.tsx';
import { Warnings } from './warnings.tsx';

interface StoredValuesProps {
  readonly mount: string;
  readonly kind: ObjectKind;
  readonly name?: string | undefined;
}

/** The settings of an object that have a value. The token must be allowed to read it. */
export function StoredValues({ mount, kind, name = '' }: StoredValuesProps): ReactElement {
  const path = mount + kind.path + name;
  const document = useApiDocument(mount);
  const { data, error, refetch } = useStored(path, kind);
  if (error) return <Failure error={error} path={path} retry={refetch} />;
  if (document.error)
    return <Failure error={document.error} path="sys/internal/specs/openapi" retry={document.refetch} />;
  if (!data || !document.data) return <Wait />;
  const { values, warnings } = data;
  if (!values)
    return <p className="read">{name === '' ? 'Not configured yet.' : `This ${kind.noun} does not exist.`}</p>;
  const groups = groupsOf(declaredFields(document.data, mount, kind), kind)
    .map((group) => ({
      ...group,
      settings: group.settings.filter((setting) => !setting.isSecret && textOf(setting, values[setting.name]) !== ''),
    }))
    .filter(({ settings }) => settings.length > 0);
  const main = groups.filter(({ isAdvanced }) => !isAdvanced);
  const more = groups.filter(({ isAdvanced }) => isAdvanced);
  return (
    <>
      <Warnings warnings={warnings} />
      {main.length > 0 ? (
        <ValueTable groups={main} values={values} />
      ) : (
        more.length === 0 && <p className="read">None set.</p>
      )}
      {more.length > 0 && (
        <details className="settings-more">
          <summary>More settings</summary>
          <ValueTable groups={more} values={values} />
        </details>
      )}
    </>
  );
}

const ValueTable = ({
  groups,
  values,
}: {
  readonly groups: readonly SettingGroup[];
  readonly values: Values;
}): ReactElement => (
  <table className="settings-table values">
    <colgroup>
      <col />
      <col />
    </colgroup>
    {groups.map(({ title, settings }) => (
      <tbody key={title}>
        {groups.length > 1 && (
          <tr>
            <th scope="rowgroup" colSpan={2}>
              {title}
            </th>
          </tr>
        )}
        {settings.map((setting) => (
          <tr key={setting.name}>
            <th scope="row">{setting.label}</th>
            <td>{displayOf(setting, textOf(setting, values[setting.name]))}</td>
          </tr>
        ))}
      </tbody>
    ))}
  </table>
);
