import { useMemo } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { useGrantedNames } from '../../engines/granted-names.ts';
import { WRAP_PATH } from './wrapping.ts';

const TOOLS = [
  { id: 'share', name: 'Share once', note: 'wrap a secret in a one-time link' },
  { id: 'unwrap', name: 'Unwrap', note: 'open a wrapping token' },
  { id: 'token', name: 'Create a token', note: 'new token' },
  { id: 'cubbyhole', name: 'Cubbyhole', note: 'private storage of your token' },
  { id: 'seal', name: 'Seal', note: 'stop serving secrets' },
] as const;

/** A tab of the tools page. */
export type Tool = (typeof TOOLS)[number];

const CREATE = ['auth/token/create', 'auth/token/create-orphan', 'auth/token/create/*'];

/** The tools that the token may use, in a stable array; undefined until that is known. */
export function useTools(): readonly Tool[] | undefined {
  const { may, known, error } = useCapabilities([WRAP_PATH, ...CREATE, 'cubbyhole/', 'sys/seal']);
  const roles = useGrantedNames('auth/token/roles/');
  const allowed = {
    share: may(WRAP_PATH, 'update'),
    unwrap: true,
    token: CREATE.some((path) => may(path, 'update')) || roles.names.length > 0,
    cubbyhole: may('cubbyhole/', 'list'),
    seal: namespace() === '' && may('sys/seal', 'update') && may('sys/seal', 'sudo'),
  };
  const ids = TOOLS.flatMap(({ id }) => (allowed[id] ? id : [])).join();
  const tools = useMemo(() => TOOLS.filter(({ id }) => ids.split(',').includes(id)), [ids]);
  return (known || error) && !roles.isPending ? tools : undefined;
}
