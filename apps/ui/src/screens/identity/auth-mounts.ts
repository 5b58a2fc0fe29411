import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';

export interface AuthMount {
  /** Such as `auth/ldap/`. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
}

/** All auth mounts if the token may read `sys/auth`; otherwise those in which it has any capability. */
export function useAuthMounts(): readonly AuthMount[] | undefined {
  const { may, known } = useCapabilities(['sys/auth']);
  const mayReadAll = may('sys/auth', 'read');
  const { data, isError } = useQuery({
    queryKey: ['mounts', 'auth-accessors', mayReadAll],
    enabled: known,
    queryFn: async (): Promise<readonly AuthMount[]> => {
      const mounts = mayReadAll ? await askData('GET sys/auth') : (await askData('GET sys/internal/ui/mounts')).auth;
      return Object.entries<{ readonly type: string; readonly accessor?: string }>(mounts)
        .flatMap(([path, { type, accessor }]) => (accessor ? [{ path: `auth/${path}`, type, accessor }] : []))
        .sort((a, b) => a.path.localeCompare(b.path));
    },
  });
  // Without mounts to choose from, forms take an accessor as text.
  return data ?? (isError ? [] : undefined);
}
