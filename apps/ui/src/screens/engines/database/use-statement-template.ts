import { useEffect, useEffectEvent } from 'react';
import { useCapabilities } from '../../../api/capabilities.ts';
import type { Draft } from '../../../engines/draft.ts';
import type { ObjectKind } from '../../../engines/layouts/object-kind.ts';
import { useStored } from '../../../engines/use-stored.ts';
import { useSettled } from '../../../parts/use-settled.ts';

/** By the first word of a plugin's name. Each creates a user with no privileges, or with placeholders for them. */
const TEMPLATES: ReadonlyMap<string, string> = new Map([
  ['postgresql', `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}';`],
  ['mysql', `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}';`],
  ['mssql', `CREATE LOGIN [{{name}}] WITH PASSWORD = '{{password}}';\nCREATE USER [{{name}}] FOR LOGIN [{{name}}];`],
  ['mongodb', '{ "db": "admin", "roles": [{ "role": "read", "db": "<DATABASE>" }] }'],
  ['influxdb', `CREATE USER "{{username}}" WITH PASSWORD '{{password}}';`],
  ['redis', '["~<PREFIX>:*", "+get"]'],
  ['valkey', '["~<PREFIX>:*", "+get"]'],
]);

const FIELD = 'creation_statements';

/**
 * Prefills the creation statements of a new database role for its connection's plugin, unless the user wrote some.
 *
 * @returns why the role cannot be saved, if so
 */
export function useStatementTemplate(
  mount: string,
  kind: ObjectKind,
  draft: Draft,
  edit: (name: string, text: string) => void,
): string | undefined {
  const isNewRole = !draft.stored && Object.values(kind.groups).flat().includes(FIELD);
  const connection = useSettled(isNewRole ? (draft.texts.get('db_name') ?? '') : '');
  const path = `${mount}config/${connection}`;
  const { may } = useCapabilities(connection === '' ? [] : [path]);
  const plugin = useStored(path, kind, may(path, 'read')).data?.values?.plugin_name;
  const template = typeof plugin === 'string' ? TEMPLATES.get(plugin.replace(/-.*/, '')) : undefined;
  const text = draft.texts.get(FIELD) ?? '';
  const prefill = useEffectEvent((statements: string) => {
    if (text === '' || [...TEMPLATES.values()].includes(text)) edit(FIELD, statements);
  });
  useEffect(() => {
    if (template !== undefined) prefill(template);
  }, [template]);
  const [placeholder] = /<(?:DATABASE|PREFIX)>/.exec(text) ?? [];
  if (isNewRole && placeholder) return `Creation statements: replace ${placeholder} with what the users may access.`;
  return template !== undefined && text.trim() === '' ? 'Creation statements: required for this database.' : undefined;
}
